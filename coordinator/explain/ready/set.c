/* Adds the rows about a service's MongoDB replica set to the output of `noctuactl ready`: how its
 * members are spread over the regions, and how the set is configured. The facts come from the
 * nodes' reports. The rows for the gates about the replica set are added by gates.c. */
#include <inttypes.h>

#include "base/advice.h"
#include "core/mongo_steer.h"
#include "explain/group.h"
#include "explain/replica_set.h"
#include "explain/words.h"
#include "rows.h"

/* A voter has fallen behind if it lags by more than this. A healthy member can seem to lag by the
 * time between two writes. That is at most 10 s while the nodes' test writes succeed, and otherwise
 * 20 s, because an idle primary writes an empty entry by itself. */
#define BEHIND_MS 15000
#define BEHIND_IF_IDLE_MS 30000

static bool has_electable(const struct mongo_facts *facts, uint32_t region) {
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_member *member = &facts->members[i];
        if (member->region == region && mongo_member_is_electable(member)) {
            return true;
        }
    }
    return false;
}

/* Returns a phrase that says what a person must do when the replica set has lost its majority. */
static const char *describe_majority_loss(const struct spec_mongo *mongo) {
    return spec_forbids_force(mongo) == NULL ? "a person must approve the move"
                                             : "a person must force a config by hand";
}

/* Returns advice on how to mend a replica set in which some voting members can't acknowledge a
 * write in time, because they are delayed members or arbiters. */
static const char *advice_for_stalled_writes(const struct mongo_facts *set) {
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (set->members[i].votes && set->members[i].delay_s > 0) {
            return "A delayed member acknowledges too late: give its vote to another member";
        }
    }
    return "Use a member with data for each arbiter";
}

/* Judges how the replica set's members are spread over the regions, whether or not they are alive
 * now. Each standby needs an electable member, and the set should survive the loss of any one
 * region. */
static void add_member_layout(struct ready *ready, const struct mongo_facts *set) {
    const struct state *state = ready->facts->state;
    const struct spec_service *spec = &state->spec.services[ready->service];
    for (uint32_t i = 0; i < spec->target_count; i++) {
        if (spec_promotes(&spec->mongo) && !has_electable(set, spec->targets[i])) {
            ready_add(ready, "mongo members",
                      document_format("none to elect in %s", region_name(state, spec->targets[i])),
                      "1 a target", READY_FAIL);
        }
    }
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        if (set_depends_on(set, r)) {
            ready_warn(ready, "mongo majority", "any region may go",
                       "without %s the replica set has no majority, and %s. Use three regions with "
                       "2, 2 and 1 voters",
                       region_name(state, r), describe_majority_loss(&spec->mongo));
        } else if (set_stalls_without(set, r)) {
            ready_warn(ready, "mongo majority", "any region may go",
                       "without %s too few members with data are left for majority "
                       "writes, and a person must approve the move. %s",
                       region_name(state, r), advice_for_stalled_writes(set));
        }
    }
}

/* Warns of members that a forced reconfiguration removed from the replica set, or left without a
 * vote. They don't count towards a majority, so the set survives fewer failures than its number of
 * servers suggests. */
static void add_kept_out(struct ready *ready, const struct mongo_view *view) {
    const struct service *s = &ready->facts->state->services[ready->service];
    const struct mongo_facts *set = &view->facts;
    const char *service = s->name;
    for (uint32_t i = 0; i < s->left_out_count; i++) {
        bool is_out = set_has_left_out(set, s->left_out[i].host);
        if (is_out) {
            ready_warn(ready, "mongo members", "every member",
                       "%s is out since a forced reconfiguration: %s", s->left_out[i].host,
                       ADVICE(mongo_readmit, service, s->left_out[i].host));
        }
        if (is_out && set_would_impose(&s->left_out[i], view)) {
            ready_warn(ready, "mongo old side", "no newer term",
                       "%s knew of term %" PRIu64 ", newer than the set's: its config "
                       "would win. Start it only with an empty data directory",
                       s->left_out[i].host, s->left_out[i].known_term);
        }
    }
    for (uint32_t i = 0; i < set->member_count; i++) {
        if (set->members[i].kept_out) {
            ready_warn(ready, "mongo votes", "every member",
                       "%s has no vote since a forced reconfiguration: %s", set->members[i].host,
                       ADVICE(mongo_readmit, service, set->members[i].host));
        }
    }
}

/* Adds a row on whether the replica set's default write concern has been set explicitly. If it
 * hasn't, a set with an arbiter may refuse a forced reconfiguration. The default must be set in
 * advance, because setting it needs a primary, and there is none when a reconfiguration has to be
 * forced. */
static void add_write_concern(struct ready *ready, const struct mongo_facts *set) {
    const struct facts *facts = ready->facts;
    const struct service *s = &facts->state->services[ready->service];
    const struct spec_mongo *mongo = &facts->state->spec.services[ready->service].mongo;
    struct mongo_count count = mongo_count(set, (struct mongo_premise){0});
    bool would_force =
        mongo->on_majority_lost != MONGO_LOST_NEVER && set_depends_on(set, s->active);
    switch (facts_read_target(facts, ready->service, NULL).write_concern) {
    case MONGO_CONCERN_UNNEEDED:
        break;
    case MONGO_CONCERN_SET:
        ready_add(ready, "mongo write concern", document_text("set"), "set", READY_PASS);
        break;
    case MONGO_CONCERN_UNSET:
        /* The advised command sets the default write concern to the value that MongoDB already uses
         * implicitly for this set. So running the command doesn't change how the application's
         * writes behave. */
        ready_add(
            ready, "mongo write concern",
            document_format("none: the set may refuse a forced config, as it has an arbiter. In "
                            "mongosh, now: db.adminCommand({setDefaultRWConcern: 1, "
                            "defaultWriteConcern: {w: %s}})",
                            mongo_implies_majority(&count) ? "\"majority\"" : "1"),
            "set", would_force ? READY_FAIL : READY_WARNING);
        break;
    case MONGO_CONCERN_UNKNOWN:
        ready_add(ready, "mongo write concern",
                  document_text("not known: give Noctua's user the action getDefaultRWConcern"),
                  "set", READY_WARNING);
        break;
    }
}

/* Warns if the loss of a region would leave too few members to acknowledge a write with the replica
 * set's default write concern. If that is true of several regions, the warning names only one: the
 * active region if it is among them, or else the first in the spec. */
static void add_default_concern(struct ready *ready, const struct mongo_facts *set) {
    const struct state *state = ready->facts->state;
    bool warned = false;
    for (uint32_t i = 0; i <= state->spec.region_count && !warned; i++) {
        uint32_t lost = i == 0 ? state->services[ready->service].active : i - 1;
        struct mongo_count count = set_count_without(set, lost);
        struct buffer text = {0};
        buffer_append_format(&text, "without %s ", region_name(state, lost));
        warned = count.copies > 0 && document_append_unmet_concern(set, &count, lost, &text);
        if (warned) {
            ready_add(ready, "mongo default writes", document_take_line(&text), "any region may go",
                      READY_WARNING);
        }
        buffer_finish(&text);
    }
}

/* A primary that is asked to step down waits only a limited time for its successor to catch up.
 * Warns if the member that the move would promote lags by more than that time, or has done so
 * within the last minute. The gate `replication_lag` may not catch this, because its limit can be
 * higher. */
static void add_lag(struct ready *ready, const struct spec_mongo *mongo,
                    const struct mongo_view *view) {
    struct mongo_verdict verdict;
    uint64_t hold_ms = UINT64_C(1000) * mongo_hold_s(&view->facts);
    mongo_judge(mongo, view, ready->rehearsal->to, &verdict);
    if (verdict.member == NONE_INDEX || verdict.lag_ms == UINT64_MAX) {
        return;
    }
    const struct mongo_member *member = &view->facts.members[verdict.member];
    uint64_t lag_ms = verdict.lag_ms > hold_ms ? verdict.lag_ms : member->recent_lag_ms;
    if (lag_ms > hold_ms) {
        ready_warn(ready, "mongo lag", DURATION_OF(hold_ms),
                   "%s has lagged by %s or more within the last minute. At such a lag, a primary "
                   "that takes writes doesn't step down for it, and the move would wait",
                   member->host, DURATION_OF(lag_ms));
    }
}

/* Returns how far a voter that should acknowledge writes has fallen behind, or 0 if it hasn't. */
static uint64_t behind_ms(const struct mongo_view *view, const struct mongo_member *member,
                          uint64_t limit_ms) {
    uint64_t lag_ms = mongo_lag_ms(&view->head, &member->optime);
    if (!member->votes || !mongo_member_has_data(member) || member->delay_s > 0 ||
        lag_ms == UINT64_MAX) {
        return 0;
    }
    /* The member may have gone on applying since its position was read. */
    uint64_t unseen_ms = elapsed_ms(view->head_age_ms, member->optime_age_ms);
    return lag_ms > unseen_ms + limit_ms ? lag_ms : 0;
}

/* Warns of voters that have fallen behind, if majority writes will need them after the active
 * region's death. Such a member answers as a secondary, so the gate `mongo_data` counts it. If that
 * gate fails in any case, it has its own row. `today` includes the test writes of the nodes that
 * would die. */
static void add_voters_behind(struct ready *ready, const struct mongo_facts *today) {
    const struct mongo_view *view = &ready->rehearsal->mongo;
    uint64_t limit_ms = today->write_age_ms <= MONGO_CANARY_MS ? BEHIND_MS : BEHIND_IF_IDLE_MS;
    struct mongo_premise premise = {0};
    struct mongo_count counted = mongo_count(&view->facts, premise);
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        premise.lost |= (uint32_t)(behind_ms(view, &view->facts.members[i], limit_ms) > 0) << i;
    }
    if (counted.data_alive < counted.data_need ||
        mongo_count(&view->facts, premise).data_alive >= counted.data_need) {
        return;
    }
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        if ((premise.lost >> i & 1) != 0) {
            ready_warn(ready, "mongo voter lag", "keeps up",
                       "%s lags by %s, and without %s majority writes and the move would wait "
                       "for it. Check its disk, its load and its sync source",
                       member->host, DURATION_OF(behind_ms(view, member, limit_ms)),
                       region_name(ready->facts->state, ready->rehearsal->lost));
        }
    }
}

/* Warns if a member with a higher priority would take over as primary again after a move to some
 * region. If that is true of several regions, the warning names only one: the destination if it is
 * among them, or else the first in the spec. */
static void add_priorities(struct ready *ready, const struct mongo_facts *set) {
    const struct state *state = ready->facts->state;
    json_t *warning = NULL;
    for (uint32_t i = 0; i <= state->spec.region_count && warning == NULL; i++) {
        uint32_t region = i == 0 ? ready->rehearsal->to : i - 1;
        if (spec_may_serve(&state->spec, ready->service, region)) {
            warning = document_priority_warning(state, ready->service, set, region);
        }
    }
    if (warning != NULL) {
        ready_add(ready, "mongo priorities", warning, "equal", READY_WARNING);
    }
}

/* Warns if another service uses the same replica set as this one, and its moves also promote
 * members there. Validating the spec can't always detect that. The spec names only the hosts in
 * each service's `uri`, whereas the running nodes know all members. */
static void add_shared_set(struct ready *ready) {
    const struct state *state = ready->facts->state;
    for (uint32_t other = 0; other < state->spec.service_count; other++) {
        if (other != ready->service && spec_promotes(&state->spec.services[other].mongo) &&
            service_is_managed(&state->services[other]) &&
            mongo_is_shared(state, ready->service, other)) {
            ready_warn(ready, "mongo steer", "one service",
                       "%s steers the same replica set: write `steer: none` in "
                       "`mongo` of one of the two services",
                       state->services[other].name);
            return;
        }
    }
}

/* Warns if none of the service's checks would notice the death of a region. This concerns services
 * with `steer: none` in the spec, for which Noctua promotes no member. The check of the replica set
 * then doesn't show whether a region is up, so the service needs another check. */
static void add_missing_own_check(struct ready *ready) {
    if (spec_has_own_check(&ready->facts->state->spec.services[ready->service])) {
        return;
    }
    ready_add(ready, "checks",
              document_text("with `steer: none`, the replica set doesn't show whether a region is "
                            "up, so the service would stay in a dead region: give it a critical "
                            "http or tcp check"),
              "1 of its own", READY_WARNING);
}

static void add_set_config(struct ready *ready, const struct mongo_facts *set) {
    char why[REASON_SIZE];
    json_t *value = set->member_total > 0 ? document_format("%s, %" PRIu32 " members",
                                                            set->set_name, set->member_total)
                    : facts_uri_names_no_member(ready->facts, ready->service, why, sizeof why)
                        ? document_text(why)
                        : document_text("never read");
    ready_add(ready, "mongo config", value, "read", ready_pass_if(set->member_total > 0));
    ready->unprobed += set->member_total == 0 && ready->is_probing;
}

static void add_logins(struct ready *ready) {
    json_t *troubles = json_array();
    document_append_login_troubles(ready->facts, ready->service, "on ", troubles);
    for (size_t i = 0; i < json_array_size(troubles); i++) {
        ready_add(ready, "mongo login", json_incref(json_array_get(troubles, i)), "every node",
                  READY_FAIL);
    }
    json_decref(troubles);
}

void ready_add_set(struct ready *ready) {
    const struct facts *facts = ready->facts;
    const struct spec_mongo *mongo = &facts->state->spec.services[ready->service].mongo;
    struct mongo_view view;
    if (!mongo->used) {
        return;
    }
    facts_view_set(facts, ready->service, &view);
    add_set_config(ready, &view.facts);
    add_logins(ready);
    if (view.facts.member_total > 0) {
        add_member_layout(ready, &view.facts);
        if (spec_writes_config(mongo)) {
            add_kept_out(ready, &view);
            add_write_concern(ready, &view.facts);
        }
        add_default_concern(ready, &view.facts);
        add_voters_behind(ready, &view.facts);
        add_priorities(ready, &view.facts);
    }
    if (spec_promotes(mongo)) {
        add_lag(ready, mongo, &view);
        add_shared_set(ready);
    } else {
        add_missing_own_check(ready);
    }
    if (mongo->write_check[0] == '\0') {
        ready_add(ready, "mongo write_check", document_text("none"), "a collection", READY_WARNING);
    } else {
        bool has_written = view.facts.write_age_ms != MONGO_AGE_NEVER;
        bool is_fresh = has_written && view.facts.write_age_ms <= mongo->max_lag_age_ms;
        const char *trouble = view.facts.write_trouble;
        ready_add(ready, "mongo write_check",
                  document_format(
                      "%s%s%s%s", has_written ? DURATION_OF(view.facts.write_age_ms) : "never",
                      has_written ? " ago" : "", trouble[0] == '\0' ? "" : ", ", trouble),
                  "w:majority", ready_warn_unless(is_fresh));
    }
}

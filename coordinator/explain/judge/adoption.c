/* Decides in which region a service should be adopted, and reports the progress of adoptions. Also
 * detects the concern about services that must be adopted again after a recovery of the group. See
 * explain/adoption.h. */
#include "explain/adoption.h"

#include <assert.h>
#include <inttypes.h>

#include "base/text.h"
#include "explain/concern.h"
#include "explain/databases.h"
#include "explain/shown_text.h"
#include "explain/operation.h"
#include "explain/words.h"

/* A clue is what one source shows about the region that serves a service. There is one clue for
 * each DNS zone and each watched database, and one each from the replica set, the name servers and
 * the latch. */
#define CLUE_MAX (ZONE_MAX + DATABASE_MAX + 3)

/* All clues about one service. The array `at` is sorted by importance. The databases come first,
 * because they show where the service's data is written. */
struct clues {
    const struct state *state;
    uint32_t service;
    const struct whereabouts *found;
    uint32_t allowed; /* the regions in which the service may run, as bits */
    struct clue watched[DATABASE_MAX];
    uint32_t count;
    struct named_clue {
        const struct clue *clue;
        /* The clue may contradict the others, but never settles a doubt that they leave. A watched
         * database has no fence, so its primary may be an old one that has come back. */
        bool is_unfenced;
        uint32_t silent; /* the regions whose watched database gives no answer, as bits */
        char name[NAME_SIZE + 16];
    } at[CLUE_MAX];
};

static struct named_clue *add_clue(struct clues *clues, const struct clue *clue, const char *name,
                                   const char *zone) {
    assert(clues->count < CLUE_MAX);
    struct named_clue *added = &clues->at[clues->count++];
    added->clue = clue;
    (void)TEXT_APPEND(added->name, "%s%s%.64s", name, zone[0] == '\0' ? "" : " in ", zone);
    return added;
}

static uint32_t find_silent_regions(const struct clues *clues,
                                    const struct service_database *database) {
    uint32_t silent = 0;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        enum database_role role = database->regions[r].role;
        if (role == DATABASE_UNREAD || role == DATABASE_UNKNOWN) {
            silent |= region_bit(r);
        }
    }
    return silent & clues->allowed;
}

/* A watched database without a primary gives no clue. */
static void add_database_clues(struct clues *clues, const struct service_databases *databases) {
    uint32_t watched_count = 0;
    for (uint32_t d = 0; d < databases->count; d++) {
        const struct service_database *database = &databases->each[d];
        if (database->kind == DATABASE_KIND_SET) {
            /* The finder's own reading of the set is newer than the reports, and has the fence. */
            add_clue(clues, &clues->found->set, "primary", "");
        } else if (database->primaries != 0) {
            struct clue *clue = &clues->watched[watched_count++];
            *clue = (struct clue){.is_read = true, .regions = database->primaries};
            struct named_clue *added = add_clue(clues, clue, "primary of ", "");
            (void)TEXT_APPEND(added->name, "%s", database->name);
            added->is_unfenced = true;
            added->silent = find_silent_regions(clues, database);
        }
    }
}

static void list_clues(struct clues *clues, const struct service_databases *databases) {
    const struct spec *spec = &clues->state->spec;
    const struct spec_service *service = &spec->services[clues->service];
    const struct whereabouts *found = clues->found;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        clues->allowed |= spec_may_serve(spec, clues->service, r) ? region_bit(r) : 0;
    }
    add_database_clues(clues, databases);
    if (found->answers.regions != CLUE_ANY_REGION) {
        add_clue(clues, &found->answers,
                 found->answers_may_be_old ? "name servers (perhaps out of date)" : "name servers",
                 "");
    }
    if (spec_has_latch(service)) {
        add_clue(clues, &found->latch, "latch", "");
    }
    for (uint32_t z = 0; z < service->zone_count; z++) {
        add_clue(clues, &found->zones[z], "records",
                 service->zone_count > 1 ? service->zones[z].id : "");
    }
}

/* Appends the name of one source of evidence, such as a zone's records, and the regions in which
 * that source says the service may be: "records: us-west-2". Regions in which the spec doesn't let
 * the service run are listed only if the source points to no other region. */
static void say_clue(const struct clues *clues, const struct named_clue *named,
                     char text[CONCERN_TEXT_SIZE]) {
    const struct clue *clue = named->clue;
    const char *before = "";
    concern_say(text, "%s%s: ", text[0] == '\0' ? "" : "; ", named->name);
    if (clue->regions == CLUE_ANY_REGION) {
        concern_say(text, "%s", clue->is_read ? "none" : "can't be read");
    } else if (clue->regions == 0) {
        concern_say(text, "no single region");
    }
    for (uint32_t r = 0; r < REGION_MAX && clue->regions != CLUE_ANY_REGION; r++) {
        uint32_t shown = (clue->regions & clues->allowed) != 0 ? clues->allowed : UINT32_MAX;
        if ((clue->regions & shown & region_bit(r)) != 0) {
            concern_say(text, "%s%s", before, region_name(clues->state, r));
            before = " or ";
        }
    }
}

/* Returns the region that best fits the clues, which are what DNS, the latch and the databases
 * show about where the service runs. Each clue, in order of importance, narrows the choice, but a
 * clue that would leave no region is ignored. If several regions remain, prefers `remembered`, the
 * active region before the group was recovered, and then the service's home region. */
static uint32_t choose_region(const struct clues *clues, uint32_t remembered) {
    uint32_t home = clues->state->spec.services[clues->service].home;
    uint32_t regions = clues->allowed;
    for (uint32_t i = 0; i < clues->count; i++) {
        uint32_t fitting = regions & clues->at[i].clue->regions;
        regions = fitting != 0 ? fitting : regions;
    }
    return (regions & region_bit(remembered)) != 0 ? remembered
           : (regions & region_bit(home)) != 0     ? home
                                                   : (uint32_t)__builtin_ctz(regions);
}

/* Checks whether somebody else has recovered the group of nodes too. Each recovery gives the group
 * a new incarnation number, which the group writes into its fences. So this function looks in the
 * service's targets for a fence whose incarnation is higher than ours, or comes from a separate
 * recovery. If there is such a fence, sets the verdict's `kind` and `why`, and returns true. */
static bool judge_foreign_fences(const struct clues *clues, struct adoption_verdict *verdict) {
    const struct state *state = clues->state;
    struct fence newest = {0}, fence;
    const char *text = NULL;
    uint64_t own = service_incarnation(state, clues->service);
    uint64_t successor = state->services[clues->service].successor;
    own = successor > own ? successor : own; /* a person has asked to take the service back */
    for (uint32_t i = 0; i < clues->count; i++) {
        const char *there = clues->at[i].clue->fence;
        if (fence_parse(there, state->cluster, &fence) && fence.incarnation > newest.incarnation &&
            (fence.incarnation > own || fence_is_of_stranger(state, clues->service, there))) {
            newest = fence;
            text = there;
        }
    }
    if (text == NULL) {
        return false;
    }
    bool is_newer = newest.incarnation > own;
    verdict->kind = is_newer ? ADOPTION_OVERTAKEN : ADOPTION_OF_STRANGER;
    concern_say(verdict->why,
                "somebody else has recovered the group too: the fence %.160s is of the incarnation "
                "%" PRIu64 ", and this group is %" PRIu64 ". %s",
                text, newest.incarnation, state->incarnation,
                is_newer ? "Use that newer group, and stop this one"
                         : "Keep only one group. If the other one is stopped for good");
    return true;
}

/* Returns whether the clues (the readings of DNS, the latch and the replica set) alone show to
 * which region users are sent, without help from the group's own state. For each zone, that must
 * follow from its records, from the name servers' answers, or from its records together with the
 * latch. For a service without zones, the replica set must tell the region. */
static bool users_are_found(const struct clues *clues) {
    const struct whereabouts *found = clues->found;
    const struct spec_service *spec = &clues->state->spec.services[clues->service];
    bool all = spec->zone_count > 0;
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        all = all && ((found->doubtful_zones >> z & 1) == 0 ||
                      (found->answers.is_read && found->answers.regions != CLUE_ANY_REGION) ||
                      (found->zones[z].is_read && found->latch.is_read));
    }
    return all || (spec->zone_count == 0 && found->set.regions != CLUE_ANY_REGION);
}

/* Returns the first clue whose source (such as a DNS zone) couldn't be read or points to no single
 * region, and whose `words` say why. Returns NULL if there is no such clue. */
static const struct named_clue *find_trouble(const struct clues *clues) {
    for (uint32_t i = 0; i < clues->count; i++) {
        const struct clue *clue = clues->at[i].clue;
        if ((!clue->is_read || clue->regions == 0) && clue->words[0] != '\0') {
            return &clues->at[i];
        }
    }
    return NULL;
}

/* A forced config can split a replica set in two: the members that it leaves out (the "old side")
 * may keep running, but lack all later writes. Before a recovered group adopts the service, this
 * function checks whether the members that answer may be that old side. If so, it writes the reason
 * to `why` and returns true. There are two cases:
 *
 * If the set's fence is newer than the recovered state, a move has happened that this group doesn't
 * know of, and that move may have forced a config. If the fence is older than a forced config that
 * the group does know of, the members are certainly the old side. */
static bool say_doubt_about_set(const struct clues *clues, bool has_stayed,
                                char why[CONCERN_TEXT_SIZE]) {
    const struct state *state = clues->state;
    const struct service *s = &state->services[clues->service];
    struct fence fence;
    if (!service_awaits_adoption(s) ||
        !fence_parse(clues->found->set.fence, state->cluster, &fence) ||
        !text_equal(fence.service, s->name) ||
        fence.incarnation == service_incarnation(state, clues->service)) {
        return false;
    }
    /* A person who takes a service back from where it was has vouched that it really runs there. */
    if (fence.epoch > s->before.epoch && !(service_is_given_up(s) && has_stayed)) {
        concern_say(why,
                    "the replica set's fence (epoch %" PRIu64 ") is newer than the %s (epoch "
                    "%" PRIu64 "), so a later move may have split the set. If this primary has "
                    "the newest data",
                    fence.epoch,
                    service_is_given_up(s)        ? "group's state"
                    : state->recovery.from_backup ? "backup"
                                                  : "survivor's state",
                    s->before.epoch);
    } else if (fence_is_of_old_side(&fence, s->forced_epoch)) {
        concern_say(why, "the members that answer were left out of a forced config, and lack all "
                         "later writes. If the other members are lost for good");
    }
    return why[0] != '\0';
}

static bool records_fit_no_region(const struct clues *clues) {
    bool fit_none = false;
    for (uint32_t z = 0; z < clues->state->spec.services[clues->service].zone_count; z++) {
        fit_none = fit_none || clues->found->zones[z].regions == 0;
    }
    return fit_none;
}

/* The suggested region is that of a watched database's primary. If the database is silent in
 * another region, the newer primary may be there, and the person has to know that. */
static void say_silent_databases(const struct clues *clues, char why[CONCERN_TEXT_SIZE]) {
    for (uint32_t i = 0; i < clues->count; i++) {
        if (clues->at[i].silent != 0) {
            concern_say(why,
                        ". The database doesn't answer in %s, so the %s may be an old one: check "
                        "which region has the newest data",
                        region_name(clues->state, (uint32_t)__builtin_ctz(clues->at[i].silent)),
                        clues->at[i].name);
            return;
        }
    }
}

/* If Noctua can't choose by itself in which region to adopt the service, writes the reason to
 * verdict->why. Otherwise leaves that text empty. The text is worded so that a suggested command
 * can follow it. */
static void find_doubt(const struct clues *clues, uint32_t remembered,
                       struct adoption_verdict *verdict) {
    const struct service *s = &clues->state->services[clues->service];
    const struct spec_service *spec = &clues->state->spec.services[clues->service];
    const struct named_clue *trouble = find_trouble(clues);
    bool awaits = service_awaits_adoption(s);
    uint32_t proven = clues->allowed, proof_count = 0;
    for (uint32_t i = 0; i < clues->count; i++) {
        if (!clues->at[i].is_unfenced) {
            proven &= clues->at[i].clue->regions;
            proof_count++;
        }
    }
    /* Even if DNS doesn't show where users go, accept the region that was active before the
     * recovery (`remembered`) if other sources, such as the replica set or the latch, rule out all
     * other regions. */
    bool is_confirmed = proven != clues->allowed && proven == region_bit(remembered);
    /* Any copy of the state may be stale, so it never chooses between regions that the clues leave
     * open. For a first adoption without any clue, the spec's `home` is the person's word. */
    bool is_open = (proven & (proven - 1)) != 0;
    bool is_shown = proof_count == 0 || users_are_found(clues) || is_confirmed;
    if (verdict->fitting == 0) {
        concern_say(verdict->why, "its targets don't agree on a region");
    } else if (!is_shown || (awaits && is_open)) {
        concern_say(verdict->why, "nothing shows where its users go");
    } else if (proof_count == 0 && !awaits && verdict->region != spec->home) {
        concern_say(verdict->why, "its database's primary isn't in its home region");
    } else {
        if (!say_doubt_about_set(clues, is_confirmed, verdict->why) &&
            spec->before_switch[0] != '\0' && s->before.other[0] != '\0') {
            concern_say(verdict->why,
                        "`before_switch` may have left stores writable in both %s and %s. Make one "
                        "side read-only, and name the other; this suggestion ignores the stores",
                        s->before.active, s->before.other);
        }
        return;
    }
    if (trouble != NULL) {
        concern_say(verdict->why, " (%s: %.200s)", trouble->name, trouble->clue->words);
    }
    say_silent_databases(clues, verdict->why);
    if (awaits) {
        concern_say(verdict->why, ". It was last known in %s", s->before.active);
    }
    if (awaits && !service_is_given_up(s) && records_fit_no_region(clues)) {
        concern_say(verdict->why, ". The recovered spec may be older than the records: if there is "
                                  "a newer spec, apply it first");
    }
    concern_say(verdict->why, ". %s",
                awaits ? "Name the region that should serve it"
                       : "Make sure that they all lead to one region, and name it");
}

bool adoption_awaits_readings(const struct facts *facts, uint32_t service) {
    struct service_databases databases;
    facts_view_databases(facts, service, &databases);
    for (uint32_t d = 0; d < databases.count; d++) {
        const struct service_database *database = &databases.each[d];
        if (database->kind != DATABASE_KIND_WATCHED || database->primaries != 0) {
            continue;
        }
        for (uint32_t r = 0; r < facts->state->spec.region_count; r++) {
            if (database->regions[r].role == DATABASE_UNREAD &&
                spec_may_serve(&facts->state->spec, service, r)) {
                return true;
            }
        }
    }
    return false;
}

void adoption_judge(const struct facts *facts, uint32_t service, const struct whereabouts *found,
                    bool takes_back, struct adoption_verdict *ret) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    struct clues clues = {.state = state, .service = service, .found = found};
    uint32_t remembered = spec_find_region(&state->spec, s->before.active);
    struct service_databases databases;
    facts_view_databases(facts, service, &databases);
    list_clues(&clues, &databases);
    *ret = (struct adoption_verdict){.fitting = clues.allowed,
                                     .region = choose_region(&clues, remembered)};
    for (uint32_t i = clues.count; i-- > 0;) {
        ret->fitting &= clues.at[i].clue->regions;
        say_clue(&clues, &clues.at[i], ret->found);
    }
    if (service_is_given_up(s) && state->spec.services[service].before_switch[0] != '\0') {
        concern_say(ret->found, "; check the stores: the other group may have run `before_switch`");
    }
    if (service_is_given_up(s) && !takes_back) {
        ret->kind = ADOPTION_OVERTAKEN;
        concern_say(ret->why, "a newer group has taken it over. If that group is a mistake, stop "
                              "its nodes, and then");
        (void)TEXT_COPY(ret->command, ADVICE(take_back, s->name));
    } else if (!judge_foreign_fences(&clues, ret)) {
        find_doubt(&clues, remembered, ret);
        ret->kind = ret->why[0] == '\0' ? ADOPTION_CLEAR : ADOPTION_UNCLEAR;
    }
    if (ret->kind == ADOPTION_UNCLEAR || ret->kind == ADOPTION_OF_STRANGER) {
        const char *skip = ret->kind == ADOPTION_UNCLEAR ? "" : gate_word(GATE_TARGET_READY);
        const char *row = service_is_given_up(s) ? advice_take_back : advice_adopt_to;
        (void)TEXT_COPY(ret->command,
                        ADVICE_ROW(row, s->name, region_name(state, ret->region), skip));
    }
}

/* --- progress --- */

/* Writes to `text` what holds up the adoption. If a step has failed, describes the first such step
 * and returns true. Otherwise describes the first step that still waits, if any, and returns
 * false. */
static bool say_obstacle(const struct facts *facts, uint32_t service,
                         char text[CONCERN_TEXT_SIZE]) {
    const struct execution *execution = &facts->state->services[service].execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step_is_ended(step->phase) && !step_satisfies(step)) {
            concern_say(text, "step %s is %s: %s", step->name, step_phase_text(step->phase),
                        DETAIL_OF(facts, service, step));
            return true;
        }
    }
    for (uint32_t i = 0; i < execution->step_count && text[0] == '\0'; i++) {
        const struct step *step = &execution->steps[i];
        if (!step_is_ended(step->phase) && step->phase != STEP_ACCEPTED) {
            concern_say(text, "step %s waits", step->name);
            (void)operation_say_trouble(facts, service, i, text);
        }
    }
    return false;
}

json_t *document_adoptions(const struct facts *facts) {
    json_t *document = json_object();
    json_t *rows = json_array();
    for (uint32_t service = 0; service < facts->state->spec.service_count; service++) {
        const struct service *s = &facts->state->services[service];
        char why[CONCERN_TEXT_SIZE] = "";
        if (s->execution.kind != EXECUTION_ADOPT) {
            continue;
        }
        bool has_failed = say_obstacle(facts, service, why);
        const char *word = has_failed                             ? "stopped"
                           : execution_owes_fences(&s->execution) ? "owes"
                           : execution_is_open(&s->execution)     ? "waits"
                                                                  : "adopted";
        json_t *row = json_object();
        document_set(row, "name", document_text(s->name));
        document_set(row, "epoch", document_number(s->execution.epoch));
        document_set(row, "state", document_text(word));
        document_set(row, "why", document_text(why));
        document_set(row, "command", has_failed ? document_text(ADVICE(status, s->name)) : NULL);
        document_append(rows, row);
    }
    document_set(document, "services", rows);
    return document;
}

/* --- the concerns --- */

/* Counts the services that await adoption, either after a recovery or because they were given up.
 * Writes their names to concern->text, as "shop and 2 more". */
static uint32_t name_awaiting(const struct state *state, bool are_given_up, struct concern *concern,
                              bool *ret_all_are_open) {
    uint32_t count = 0;
    *ret_all_are_open = true;
    for (uint32_t service = 0; service < state->spec.service_count; service++) {
        const struct service *s = &state->services[service];
        if (service_is_to_be_adopted_again(s) && service_is_given_up(s) == are_given_up) {
            concern_say(concern->text, "%s", count++ == 0 ? s->name : "");
            *ret_all_are_open = *ret_all_are_open && execution_is_open(&s->execution);
        }
    }
    if (count > 1) {
        concern_say(concern->text, " and %" PRIu32 " more", count - 1);
    }
    return count;
}

bool concern_superseded(const struct facts *facts, uint32_t service, struct concern *concern) {
    bool are_open;
    (void)service;
    uint32_t count = name_awaiting(facts->state, true, concern, &are_open);
    if (count == 0) {
        return false;
    }
    concern_say(concern->sentence,
                "A newer group, from `recover` or `restore`, has taken over %s. For "
                "%s, these nodes answer 503 and grant no lease",
                concern->text, count == 1 ? "that service" : "those services");
    concern_say(concern->text, ", by a newer group from `recover` or `restore`");
    concern_advise(concern, ADVICE(take_all_back));
    const char *offer = are_open
                            ? "Taking that back is under way. To wait for it"
                            : "If that group should serve, let it adopt all services, and stop "
                              "these nodes. If it is a mistake, stop its nodes, and then";
    concern_say(concern->text, ". %s", offer);
    concern_offer(concern, offer, concern->command);
    return true;
}

bool concern_not_adopted(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    bool are_open;
    (void)service;
    uint32_t count = name_awaiting(state, false, concern, &are_open);
    if (count == 0) {
        return false;
    }
    concern_say(concern->sentence,
                "The group was recovered. Until %s %s adopted again, %s can't move, and %s "
                "endpoints answer 503",
                concern->text, count == 1 ? "is" : "are", count == 1 ? "it" : "they",
                count == 1 ? "its" : "their");
    concern_say(concern->text, ", since the group was recovered");
    concern->since_wall_ms = state->recovery.wall_ms;
    concern_advise(concern, ADVICE(adopt_all));
    concern_offer(concern, are_open ? "That is under way. To wait for it" : "Next",
                  concern->command);
    return true;
}

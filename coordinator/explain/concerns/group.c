/* The concerns about the group itself (its quorum, clocks, certificates and observers), and about
 * the overrides that people have ordered: vetoes, pauses and maintenance. rows.h describes how
 * these functions are called. */
#include <assert.h>
#include <inttypes.h>

#include "base/advice.h"
#include "base/text.h"
#include "rows.h"
#include "explain/concern.h"
#include "explain/group.h"
#include "explain/past.h"
#include "explain/words.h"
#include "explain/node_file.h"
#include "explain/observers.h"

#define CERTIFICATE_DAYS 7
/* A node that is cut off alone can't tell that the others still grant leases, so it waits a little
 * longer than the lease. */
#define AFTER_LEASE_MS 10000
#define JOINS_MS 15000 /* from a node's start until it has heard of a leader, if there is one */
#define DAMAGE_TOLD_MS 300000
/* An alarm about clocks is only sent once the problem has lasted this long. The wait is needed
 * because a node's report that arrives late makes that node's clock look wrong for a second. */
#define CLOCKS_STEADY_MS 2000

/* Appends to `text` the names of the nodes from which this node doesn't hear, with the string
 * `before` in front of the list. Appends nothing if this node hears from all nodes. */
static void say_silent_nodes(const struct facts *facts, const char *before, char *text) {
    uint32_t silent = facts_silent_nodes(facts);
    if (silent != 0) {
        concern_say(text, "%s%s", before, NODES_OF(facts->state, silent));
    }
}

/* A node that refuses a link, or was refused one, runs already. */
static void say_how_to_regain_quorum(const struct facts *facts, char *text) {
    uint32_t silent = facts_silent_nodes(facts);
    uint32_t refused = silent & facts->refused_links;
    if (refused != 0) {
        concern_say(text, ". The link to %s is refused, and `%s` says why",
                    NODES_OF(facts->state, refused), ADVICE(nodes));
    }
    if (silent != refused) {
        concern_say(text, ". Start the silent nodes: %s",
                    NODES_OF(facts->state, silent & ~refused));
    }
}

/* Ends both texts with the command that prints the emergency script. With several services, the
 * reader must choose one. */
static void offer_script(const struct facts *facts, struct concern *concern) {
    static const char purpose[] = "If users can't wait";
    const struct state *state = facts->state;
    if (state->node_count == 0) {
        /* The group has never formed, and only `nodes` can tell what keeps its nodes apart. */
        concern_advise(concern, ADVICE(nodes));
        concern_say(concern->text, ". To see why links are down");
        concern_offer(concern, "To see why links are down", concern->command);
        return;
    }
    if (state->spec.service_count == 0) {
        concern_say(concern->sentence, ".");
        return;
    }
    concern_advise(
        concern, ADVICE(plan_shell, state->spec.service_count == 1 ? state->services[0].name : ""));
    concern_say(concern->text, ". %s, print a script that moves a service", purpose);
    concern_offer(concern, purpose, concern->command);
}

/* Returns UINT64_MAX if no service has a lease. */
static uint64_t find_shortest_lease_ms(const struct spec *spec) {
    uint64_t shortest_ms = UINT64_MAX;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        uint64_t ms = spec->services[s].policy.lease_ms;
        shortest_ms = ms > 0 && ms < shortest_ms ? ms : shortest_ms;
    }
    return shortest_ms;
}

/* Returns for how long the quorum may be lost before a person is paged. When a lease has run out,
 * its writers have stopped, so the page can't wait much longer than that. */
static uint32_t find_no_quorum_delay_ms(const struct facts *facts) {
    uint64_t lease_ms = find_shortest_lease_ms(&facts->state->spec);
    uint32_t usual_ms = facts->page_after.no_quorum_ms;
    bool is_earlier = lease_ms < usual_ms && lease_ms + AFTER_LEASE_MS < usual_ms;
    return is_earlier ? (uint32_t)lease_ms + AFTER_LEASE_MS : usual_ms;
}

bool concern_no_quorum(const struct facts *facts, uint32_t group, struct concern *concern) {
    (void)group;
    struct quorum quorum = facts_quorum(facts, NONE_INDEX);
    uint64_t age_ms = facts_age_ms(facts);
    uint32_t after_ms = find_no_quorum_delay_ms(facts);
    bool is_due = age_ms != UINT64_MAX && age_ms >= after_ms;
    if (!is_due && !facts_lacks_quorum(facts)) {
        return false;
    }
    /* A node that has just started has been without a quorum for as long as it was down. The group
     * may be well, so such a node first tries to join. */
    bool is_joining = facts->is_from_disk && facts->quorum_contact_ms != 0 &&
                      facts->now_ms - facts->quorum_contact_ms <= QUORUM_RECENT_MS;
    concern->page_after_ms = is_joining            ? facts->page_after.no_quorum_ms
                             : !is_due             ? after_ms
                             : facts->is_from_disk ? (after_ms < JOINS_MS ? after_ms : JOINS_MS)
                                                   : 0;
    if (age_ms == UINT64_MAX) {
        concern_say(concern->text, "since %s began", facts->node);
    } else {
        concern->since_wall_ms = facts->wall_ms > age_ms ? facts->wall_ms - age_ms : 0;
        concern_say(concern->text, "for %s", DURATION_OF(age_ms));
    }
    if (facts->is_told_removed) {
        concern_say(concern->sentence,
                    "%s was removed from the group, so it knows nothing of the present. Stop this "
                    "node, and ask the other nodes instead",
                    facts->node);
        concern_say(concern->text, ": %s", concern->sentence);
        return true;
    }
    concern_say(concern->text,
                ": %s sees %" PRIu32 " of %" PRIu32 " nodes. Nothing moves by itself, "
                "%s",
                facts->node, quorum.seen, quorum.total,
                facts_give_routes(facts) ? "and the endpoints keep their last answers"
                                         : "and this node's endpoints answer 503");
    const char *leases =
        find_shortest_lease_ms(&facts->state->spec) != UINT64_MAX
            ? ". Without a quorum, leases end, which stops their writers and workers"
            : "";
    concern_say(concern->text, "%s", leases);
    say_how_to_regain_quorum(facts, concern->text);
    concern_say(concern->sentence, "%s has no quorum, so nothing can move%s", facts->node, leases);
    say_how_to_regain_quorum(facts, concern->sentence);
    offer_script(facts, concern);
    return true;
}

bool concern_halted(const struct facts *facts, uint32_t group, struct concern *concern) {
    (void)group;
    if (!facts->state->halted || facts->state->recovery.is_halting) {
        return false;
    }
    const struct policy_input *policy = facts->policy; /* only the leader compares the states */
    bool differ = policy != NULL && policy->states_differ;
    if (differ) {
        concern_say(concern->text, "nodes hold different states, and no majority agrees. Start the "
                                   "silent nodes; when they agree");
    } else {
        concern_say(concern->text, "nodes' states have differed: see %s%s", ADVICE(history),
                    facts_is_cut_off(facts) ? ". First start the silent nodes" : ", then");
    }
    concern_advise(concern, ADVICE(resume_automation));
    concern_say(concern->sentence, "Nothing moves by itself: nodes hold different states.");
    return true;
}

bool concern_recovered(const struct facts *facts, uint32_t group, struct concern *concern) {
    (void)group;
    if (!facts->state->recovery.is_halting) {
        return false;
    }
    const char *adds = facts->state->node_count < VERDICT_REGIONS_MIN ? " and add nodes" : "";
    concern->since_wall_ms = facts->state->recovery.wall_ms;
    concern_say(concern->text,
                "the group was recovered, and may lack the newest spec and vetoes. "
                "Check those%s, then",
                adds);
    concern_advise(concern, ADVICE(resume_automation));
    concern_say(concern->sentence,
                "Nothing moves by itself: the group was recovered. Check its spec and vetoes%s",
                adds);
    concern_offer(concern, "Then", concern->command);
    return true;
}

/* Whether this node's state is damaged, or the leader has recently replaced a node's state. */
bool concern_state_damaged(const struct facts *facts, uint32_t group, struct concern *concern) {
    char names[CONCERN_TEXT_SIZE];
    (void)group;
    if (facts->is_damaged) {
        concern_say(concern->text,
                    "on %s, which acts on nothing until a leader replaces its state. Start the "
                    "other nodes, and finish any upgrade. If no node is sound, restore a backup",
                    facts->node);
        concern_say(concern->sentence, "The state of %s is damaged: ask another node.",
                    facts->node);
        return true;
    }
    const struct event *newest = facts_damaged_nodes(facts, DAMAGE_TOLD_MS, names, sizeof names);
    if (newest == NULL) {
        return false;
    }
    concern->news = newest->index;
    concern->since_wall_ms = newest->wall_ms;
    concern_say(concern->text, "on %s; the leader has replaced it. Check the disk and memory there",
                names);
    concern_say(concern->sentence, "The state of %s was damaged, and has been replaced.", names);
    return true;
}

/* Detects clocks that differ, or a single wrong clock. `concern->alarm` selects the problem. */
bool concern_clocks(const struct facts *facts, uint32_t group, struct concern *concern) {
    (void)group;
    enum clock_trouble wanted =
        concern->alarm == ALARM_CLOCKS_DIFFER ? CLOCKS_DIFFER : CLOCKS_WRONG;
    if (document_clock_line(facts, concern->text, sizeof concern->text) != wanted) {
        return false;
    }
    concern->page_after_ms = CLOCKS_STEADY_MS;
    concern_say(concern->sentence, "%s",
                wanted == CLOCKS_DIFFER ? "Nothing moves by itself: the nodes' clocks differ."
                                        : "A node's clock is wrong.");
    return true;
}

/* Whether a node's certificate or revocation list expires soon. The leader shows this concern for
 * every node, but each node sends the alarm only for its own certificate. */
bool concern_certificate(const struct facts *facts, uint32_t node, struct concern *concern) {
    const char *name = facts->state->nodes[node].name;
    const struct report *report = facts_node_report(facts, node);
    if (report == NULL || report->certificate_days >= CERTIFICATE_DAYS) {
        return false;
    }
    if (!text_equal(name, facts->node)) {
        concern->alarm = ALARM_NONE;
    }
    const char *what =
        report->expiring[0] != '\0' ? report->expiring : "certificate or revocation list";
    concern_say(concern->text, "of %s: %" PRIu32 " days left: renew its %s", name,
                report->certificate_days, what);
    concern_say(concern->sentence, "The %s of %s expires soon.", what, name);
    return true;
}

bool concern_misconfigured(const struct facts *facts, uint32_t node, struct concern *concern) {
    struct node_file_trouble trouble;
    if (!node_file_judge_for_list(facts, node, &trouble)) {
        return false;
    }
    bool must_wait =
        facts_is_cut_off(facts) && text_equal(trouble.command, ADVICE(nodes_accept_regions));
    concern_say(concern->text, "%s. %s", trouble.what,
                must_wait ? "First start the silent nodes" : trouble.cure);
    concern_advise(concern, trouble.command);
    concern_say(concern->sentence, "%s.", trouble.what);
    return true;
}

/* Whether a node has certificate files that it doesn't use. This pages nobody, because the node
 * still works; the concern above pages before its certificate expires. The cause quotes the files,
 * so the HTTP port doesn't show it. */
bool concern_certificate_files(const struct facts *facts, uint32_t node, struct concern *concern) {
    const char *name = facts->state->nodes[node].name;
    const struct report *report = facts_node_report(facts, node);
    if (report == NULL || report->certificate_trouble[0] == '\0') {
        return false;
    }
    concern_say(concern->text, "of %s aren't in use: %s", name,
                facts->for_http ? "its log says why" : report->certificate_trouble);
    concern_say(concern->sentence, "%s doesn't use its new certificate files.", name);
    return true;
}

bool concern_older_crl(const struct facts *facts, uint32_t node, struct concern *concern) {
    const char *name = facts->state->nodes[node].name;
    const struct report *report = facts_node_report(facts, node);
    /* The HTTP port has no login, and must not tell a revoked user which node lets them in. */
    if (report == NULL || !report->has_older_crl || facts->for_http) {
        return false;
    }
    concern_say(concern->text,
                "of %s is missing, or older than before: copy the newest crl.pem there", name);
    concern_say(concern->sentence, "Revoked certificates may work again on %s.", name);
    return true;
}

bool concern_broken_config(const struct facts *facts, uint32_t node, struct concern *concern) {
    const char *name = facts->state->nodes[node].name;
    const struct report *report = facts_node_report(facts, node);
    if (report == NULL || !report->has_broken_config) {
        return false;
    }
    concern_say(concern->text, "of %s can't be used: `noctuad --check-config` there says why",
                name);
    concern_say(concern->sentence, "%s would not start again with its configuration file.", name);
    return true;
}

/* Returns the entry of the node's report about a receiver that refuses its alarms, or NULL. */
static const struct reach_entry *find_refusal(const struct facts *facts, uint32_t node) {
    const struct report *report = facts_node_report(facts, node);
    for (uint32_t i = 0; report != NULL && i < report->route_count; i++) {
        const struct reach_entry *route = &report->routes[i];
        if (route->kind == ROUTE_PAGES && text_starts_with(route->cause, REACH_REFUSED)) {
            return route;
        }
    }
    return NULL;
}

/* Nodes usually share their receivers, so the first node with a refusal speaks for the others. */
bool concern_alarms_refused(const struct facts *facts, uint32_t group, struct concern *concern) {
    (void)group;
    const struct reach_entry *first = NULL;
    uint32_t nodes = 0;
    for (uint32_t n = 0; n < facts->state->node_count; n++) {
        const struct reach_entry *refusal = find_refusal(facts, n);
        first = first != NULL ? first : refusal;
        nodes |= (uint32_t)(refusal != NULL) << n;
    }
    if (first == NULL) {
        return false;
    }
    concern_say(concern->text, "on %s, by `%s`: %s. Correct that, then",
                NODES_OF(facts->state, nodes), first->name,
                facts->for_http ? "its answer isn't shown here" : first->cause);
    concern_advise(concern, ADVICE(alarm_test));
    concern_say(concern->sentence, "An outage may page nobody, because `%s` refuses alarms",
                first->name);
    concern_offer(concern, "Correct its key or URL, then", concern->command);
    return true;
}

bool concern_messages_refused(const struct facts *facts, uint32_t group, struct concern *concern) {
    (void)group;
    if (facts->trouble_count == 0 || facts->for_http) {
        return false;
    }
    const struct receiver_trouble *first = &facts->troubles[0];
    concern_say(concern->text, "%s: %s", first->receiver, first->words);
    concern_advise(concern, ADVICE(notify_test));
    concern_say(concern->sentence, "The receiver %s didn't get its last message", first->receiver);
    concern_offer(concern, "To try it", concern->command);
    return true;
}

bool concern_restart_needed(const struct facts *facts, uint32_t node, struct concern *concern) {
    const char *name = facts->state->nodes[node].name;
    const struct report *report = facts_node_report(facts, node);
    if (report == NULL || report->key_for_restart[0] == '\0') {
        return false;
    }
    concern_say(concern->text, "on %s, because a reload can't apply `%s`", name,
                report->key_for_restart);
    concern_say(concern->sentence, "%s needs a restart to apply the change of `%s`", name,
                report->key_for_restart);
    concern_offer(concern, "Before you restart it", ADVICE(nodes_prepare_stop, name));
    return true;
}

/* Returns true if the group has a quorum, but too few regions are voting on the health of an active
 * region. If that region died, the votes wouldn't be enough to start an automatic failover. */
bool concern_few_observers(const struct facts *facts, uint32_t group, struct concern *concern) {
    (void)group;
    if (facts_lacks_quorum(facts) || observers_least_spare(facts, true) >= 0) {
        return false;
    }
    char scope[CONCERN_TEXT_SIZE];
    concern->is_expected_after_failover = true;
    concern_say(concern->text, "to confirm an outage, so no failover%s starts by itself",
                observers_scope_of_missing_votes(facts, true, scope));
    say_silent_nodes(facts, ". Silent: ", concern->text);
    concern_advise(concern, ADVICE(nodes));
    concern_say(concern->sentence,
                "No failover%s would start by itself: too few regions have a node that votes.",
                scope);
    return true;
}

/* --- overrides --- */

static bool is_forgotten(const struct facts *facts, const struct override *override) {
    return facts->wall_ms > override->wall_ms + facts->page_after.pause_forgotten_ms;
}

/* Fills in the concern about an override, which is a veto, a pause or maintenance. The concern's
 * command is the one that ends the override. Its text says who ordered the override, until when and
 * why, for example: by alice until 04:10:00 UTC, "bad deploy" */
static void describe_override(const struct facts *facts, const struct override *override,
                              struct concern *concern) {
    bool of_all = override->service[0] == '\0';
    bool of_region = override->region[0] != '\0';
    const char *until =
        override->until_ms == 0 ? "somebody ends it" : CLOCK_OR_DATE_OF(facts, override->until_ms);
    concern->since_wall_ms = override->wall_ms;
    concern_say(concern->text, "%s%s%s%sby %s until %s", override->region,
                of_region && of_all ? ", " : "", of_all ? "all services" : "",
                of_region || of_all ? ": " : "", override->actor, until);
    if (override->reason[0] != '\0') {
        concern_say(concern->text, ", \"%s\"", override->reason);
    }
    (void)document_end_command(override, concern->command);
    if (override->kind == OVERRIDE_MAINTENANCE) {
        concern_say(concern->sentence, "%s is in maintenance until %s.", override->region, until);
    } else {
        concern_say(concern->sentence, "A %s blocks every move of %s until %s.",
                    override_kind_text(override->kind), of_all ? "all services" : override->service,
                    until);
    }
}

static bool override_holds(const struct facts *facts, uint32_t index, enum override_kind kind,
                           struct concern *concern) {
    assert(index < facts->state->override_count);
    const struct override *override = &facts->state->overrides[index];
    if (!override_applies(facts->state, override, kind, override->service, override->region)) {
        return false;
    }
    describe_override(facts, override, concern);
    return true;
}

bool concern_veto(const struct facts *facts, uint32_t index, struct concern *concern) {
    return override_holds(facts, index, OVERRIDE_VETO, concern);
}

bool concern_pause(const struct facts *facts, uint32_t index, struct concern *concern) {
    return !is_forgotten(facts, &facts->state->overrides[index]) &&
           override_holds(facts, index, OVERRIDE_PAUSE, concern);
}

bool concern_pause_forgotten(const struct facts *facts, uint32_t index, struct concern *concern) {
    return is_forgotten(facts, &facts->state->overrides[index]) &&
           override_holds(facts, index, OVERRIDE_PAUSE, concern);
}

bool concern_maintenance(const struct facts *facts, uint32_t index, struct concern *concern) {
    return override_holds(facts, index, OVERRIDE_MAINTENANCE, concern);
}

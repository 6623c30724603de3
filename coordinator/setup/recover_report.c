/* Prints the state that a recovery has found, and the conditions that the person must confirm
 * (setup/recover.h). */
#include "setup/recover.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/text.h"
#include "core/epoch.h"
#include "core/recovery.h"
#include "explain/words.h"

#define NAMES_SIZE ((size_t)2 * NODE_MAX * (NAME_SIZE + 2))

static void print_time(const char *label, uint64_t wall_ms, uint64_t now_ms) {
    char time[CLOCK_TEXT_SIZE], age[DURATION_TEXT_SIZE];
    bool is_past = wall_ms <= now_ms;
    (void)printf("  %-12s %s, %s %s\n", label, clock_format_utc(wall_ms, time),
                 duration_format_whole(is_past ? now_ms - wall_ms : wall_ms - now_ms, age),
                 is_past ? "ago" : "ahead of this machine's clock");
}

static void add_name(char names[NAMES_SIZE], const char *name) {
    (void)text_append(names, NAMES_SIZE, "%s%s", names[0] == '\0' ? "" : ", ", name);
}

static void print_service(const struct state *state, const struct service *service) {
    const struct execution *execution = &service->execution;
    (void)printf("  %-12s %s: ", "service", service->name);
    if (service_is_managed(service)) {
        (void)printf("active in %s", state->spec.regions[service->active].name);
    } else {
        (void)printf("%s", service->released ? "released" : "not adopted");
    }
    (void)printf(", epoch %" PRIu64 "%s", service->epoch,
                 service->half_moved ? ", half-moved" : "");
    if (execution_is_open(execution) && execution->to < state->spec.region_count) {
        (void)printf(", open %s to %s", execution_kind_text(execution->kind),
                     state->spec.regions[execution->to].name);
    }
    (void)printf("\n");
}

static void print_overrides_and_runs(const struct state *state) {
    for (uint32_t i = 0; i < state->override_count; i++) {
        struct override held = state->overrides[i];
        if (!override_is_of_run(state, &held)) {
            (void)printf("  %-12s %s%s%s, by %s: %s\n", override_kind_text(held.kind),
                         held.service[0] == '\0' ? "all services" : held.service,
                         held.region[0] == '\0' ? "" : " in ", held.region,
                         text_make_line(held.actor), text_make_line(held.reason));
        }
    }
    for (uint32_t i = 0; i < state->run_count; i++) {
        const struct run *run = &state->runs[i];
        if (run_is_open(run)) {
            (void)printf("  %-12s %s: %s, at step %" PRIu32 " of %" PRIu32 "\n", "open run",
                         run->service, run->runbook, run->step + 1, run->step_count);
        }
    }
}

void recover_print_source(const struct noctuad *node, const struct recover_source *source) {
    const struct state *state = source->state;
    const struct spec_revision *spec = state_find_revision(state, 0);
    uint64_t now_ms = clock_wall_ms(node->clock);
    char names[NAMES_SIZE] = "";
    if (source->backup != NULL) {
        (void)printf("%s is a backup of the group %s, from node %s:\n", source->backup,
                     state->cluster, source->backup_node);
    } else {
        (void)printf("Node %s holds this state of the group %s:\n", node->config.node,
                     state->cluster);
    }
    (void)printf("  %-12s term %" PRIu64 ", index %" PRIu64 "\n", "log", state->leader_term,
                 state->applied_index);
    print_time(source->backup != NULL ? "taken" : "last event", source->wall_ms, now_ms);
    for (uint32_t n = 0; n < state->node_count; n++) {
        add_name(names, state->nodes[n].name);
    }
    (void)printf("  %-12s %s\n", "nodes", names);
    if (spec != NULL) {
        print_time("spec applied", spec->wall_ms, now_ms);
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        print_service(state, &state->services[s]);
    }
    print_overrides_and_runs(state);
    if (state->halted && !state->recovery.is_halting) {
        (void)printf("Warning: automation had halted. If the reason was that the nodes' states\n"
                     "differed, this state may be the wrong one. Compare it with another node's,\n"
                     "or with a backup.\n");
    }
}

/* Lists the names of the group's other nodes. Takes them from both the state and the configuration,
 * because either may be out of date. */
static void list_other_nodes(const struct node_config *config, const struct state *state,
                             char names[NAMES_SIZE]) {
    for (uint32_t n = 0; n < state->node_count; n++) {
        if (!text_equal(state->nodes[n].name, config->node)) {
            add_name(names, state->nodes[n].name);
        }
    }
    for (uint32_t i = 0; i < config->peer_count; i++) {
        const char *name = config->peers[i].name;
        if (!text_equal(name, config->node) && state_find_node_name(state, name) == NONE_INDEX) {
            add_name(names, name);
        }
    }
}

static bool is_peer(const struct replica_options *options, const char *name) {
    bool is = false;
    for (uint32_t i = 0; i < options->peer_count; i++) {
        is = is || text_equal(options->peers[i].name, name);
    }
    return is;
}

void recover_warn_of_large_epochs(const struct recover_source *source) {
    const struct state *state = source->state;
    bool has_small_epoch = false;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        has_small_epoch = has_small_epoch || !epoch_is_large(state->services[s].epoch);
    }
    if (has_small_epoch && recovery_may_have_made_large_epochs(state)) {
        (void)printf(
            "If Noctua 0.6.0 has recovered this group or taken a service back since then,\n"
            "your writers have seen epochs of 13 digits. Add --large-epochs to exceed them.\n");
    }
}

void recover_print_terms(const struct noctuad *node, const struct recover_source *source) {
    char others[NAMES_SIZE] = "";
    struct replica_options options;
    node_replica_options(node, &options);
    list_other_nodes(&node->config, source->state, others);
    for (uint32_t n = 0; n < source->state->node_count; n++) {
        const char *name = source->state->nodes[n].name;
        if (!is_peer(&options, name)) {
            (void)printf("Warning: %s isn't in `peers`, so it wasn't asked whether it runs,\nand "
                         "won't be told to stop.\n",
                         name);
        }
    }
    (void)printf("\nMay be missing: all that the group did %s,\n"
                 "such as specs, vetoes, moves, runs, and forced configs of replica sets.\n",
                 source->backup != NULL ? "after this backup" : "without this node");
    if (source->backup == NULL) {
        (void)printf("The last entries count even if the group never confirmed them.\n");
    }
    (void)printf("An adoption waits only for the leases that this state knows. If a later spec\n"
                 "added or lengthened a `lease`, apply that spec before you adopt.\n");
    (void)printf(
        "\nNode %s becomes a new group by itself. Open moves and runs end, and\n"
        "automation halts. No service has an active region or a lease until you adopt it.\n"
        "\nYou vouch that:\n"
        "  - No other node of the old group%s%s%s runs, or will run on its old data.\n"
        "    An old majority that is only cut off grants leases until it reads a new\n"
        "    fence, and for good if a service has no fence.\n"
        "  - This is no trial. An adoption takes the services from any other group.\n"
        "  - No %ssurvivor has a higher term, or the same term and a higher index.\n"
        "    `noctuad recover --show` prints both. Recover on one node only.\n\n",
        node->config.node, others[0] == '\0' ? "" : " (", others, others[0] == '\0' ? "" : ")",
        source->backup != NULL ? "" : "other ");
}

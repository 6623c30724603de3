/* The driver's name_query.h, defined here instead: the simulated DNS provider answers, and no
 * socket opens. */
#include "name_servers.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "driver/name_query.h"
#include "world.h"

#define ANSWER_US (30 * SIM_MS)
#define TIMEOUT_US (2 * SIM_SECOND)

struct name_query {
    name_query_cb on_reply; /* NULL: the query was cancelled */
    void *context;
    uint32_t service, zone; /* NONE_INDEX: there is no such record */
    bool is_lost;
};

/* The seed chooses, and no chance is drawn, so that a world's faults don't depend on this. */
enum name_servers name_servers_of(const struct sim *sim) {
    const struct sim_options *options = &sim->options;
    bool is_ordinary = options->staging == STAGING_NONE && options->story == STORY_NONE &&
                       !options->month && !options->of_ready;
    uint64_t draw = options->staging == STAGING_STUCK_RECORDS ? options->seed % 3
                    : is_ordinary                             ? options->seed % 8
                                                              : 0;
    if (draw == 2) {
        return NAME_SERVERS_SILENT;
    }
    /* The leader asks for the address of `public_url`. */
    bool answer = draw == 1 || draw == 4 || world_with(sim, WITH_PUBLIC_URL);
    return answer ? NAME_SERVERS_ANSWER : NAME_SERVERS_UNASKED;
}

static void on_reply_due(void *context) {
    const struct name_query query = *(struct name_query *)context;
    struct sim *sim = sim_current()->sim;
    struct name_values values = {.count = 1};
    struct error error;
    free(context);
    if (query.on_reply == NULL) {
        return;
    }
    if (!query.is_lost && query.zone != NONE_INDEX) {
        const struct state *state = world_newest_state(sim);
        target_answer(sim->target, query.zone, world_services[query.service], values.items[0]);
        if (state != NULL && query.service < state->spec.service_count) {
            if (state->applied_index >= judge_last_index(sim)) {
                truth_look(sim, state); /* the last look may be from before the group was down */
            }
            judge_ledger_look(sim, state, query.service);
        }
    }
    if (values.items[0][0] != '\0') {
        query.on_reply(query.context, NULL, &values);
        return;
    }
    error_fill(&error, query.is_lost ? ERROR_TIMEOUT : ERROR_NOT_FOUND, "no answer");
    query.on_reply(query.context, &error, NULL);
}

struct name_query *name_query_start(uv_loop_t *loop, const char *server, const char *name,
                                    const char *type, name_query_cb on_reply, void *context) {
    struct sim_node *node = sim_current();
    struct sim *sim = node->sim;
    struct name_query *query = calloc(1, sizeof *query);
    (void)loop, (void)server;
    if (query == NULL || name_servers_of(sim) == NAME_SERVERS_UNASKED) {
        abort();
    }
    *query = (struct name_query){.on_reply = on_reply, .context = context, .zone = NONE_INDEX};
    for (uint32_t s = 0; s < sim->service_count; s++) {
        for (uint32_t z = 0; z < sim->zone_count; z++) {
            char known[DNS_NAME_SIZE];
            (void)snprintf(known, sizeof known, "%s.%s", world_services[s], target_domains[z]);
            if (text_equal(name, known) && text_equal(type, "A")) {
                query->service = s;
                query->zone = z;
            }
        }
    }
    query->is_lost = name_servers_of(sim) == NAME_SERVERS_SILENT ||
                     sim->now_us < sim->region_cut_until_us[world_region_of(node)];
    sim_at_node(node, sim->now_us + (query->is_lost ? TIMEOUT_US : ANSWER_US), on_reply_due, query,
                true);
    return query;
}

struct name_query *name_query_resolve(uv_loop_t *loop, const char *server, const char *name,
                                      const char *type, name_query_cb on_reply, void *context) {
    return name_query_start(loop, server, name, type, on_reply, context);
}

void name_query_cancel(struct name_query *query) {
    query->on_reply = NULL;
}

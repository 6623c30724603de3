#include "watching.h"

#include <stdio.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "driver/mongo.h"
#include "probing.h"
#include "soon.h"

static uint64_t applied_index(void *context) {
    const struct noctuad *node = context;
    return replica_state(node->replica)->applied_index;
}

static void on_result(void *context, uint32_t service, uint32_t region,
                      const struct probe_result *result) {
    const struct noctuad *node = context;
    probe_engine_feed(node->probes, service, region, MONGO_CHECK_NAME, result);
}

static void on_change(void *context, uint32_t service) {
    struct noctuad *node = context;
    (void)service;
    if (!node->stopping) {
        node_configure_checks(node);
        node_report_soon(node);
        node_publish_soon(node);
    }
}

static const struct address_book *find_addresses(void *context, const char *service) {
    const struct noctuad *node = context;
    return probe_mongo_addresses(node->sets, service);
}

enum error_code node_start_watching(struct noctuad *node, struct error *error) {
    enum error_code code = mongo_client_create(node->loop, 0, &node->mongo, error);
    struct probe_mongo_options options = {
        .applied_index = applied_index,
        .on_result = on_result,
        .on_change = on_change,
        .context = node,
        .client = node->mongo,
        .node = node->config.node,
        .secrets = node->config.secrets,
    };
    struct mongo_driver_options driver = {
        .loop = node->loop,
        .clock = node->clock,
        .client = node->mongo,
        .find_addresses = find_addresses,
        .context = node,
        .cluster = node->config.cluster,
        .secrets = node->config.secrets,
    };
    if (code == ERROR_OK) {
        code = mongo_driver_create(&driver, &node->drivers[KIND_MONGO], error);
    }
    if (code == ERROR_OK) {
        code = probe_mongo_create(node->loop, node->clock, node->entropy, &options, &node->sets,
                                  error);
    }
    return code;
}

/* Refused or lost: the next second proposes it again. */
static void on_roster_proposed(void *context, enum error_code error, enum core_error answer,
                               uint64_t index) {
    struct noctuad *node = context;
    node->watching->roster_proposals--;
    if (error == ERROR_OK && answer == CORE_OK) {
        LOG_EVENT(MONGO_MEMBERS_STORED, LOG_U64("index", index));
    }
}

static void propose_roster(struct noctuad *node, uint32_t service, const struct roster *roster) {
    struct command command;
    memset(&command, 0, sizeof command);
    command.kind = COMMAND_ROSTER;
    command.wall_ms = clock_wall_ms(node->clock);
    command.roster = (struct command_roster){service, node->probing->spec_index, *roster};
    node->watching->roster_proposals++;
    replica_propose(node->replica, &command, on_roster_proposed, node);
}

void node_share_rosters(struct noctuad *node) {
    const struct state *state = replica_state(node->replica);
    struct replica_status status;
    if (node->probing->spec_index != state->spec_index) {
        return;
    }
    replica_read_status(node->replica, &status);
    bool may_propose =
        status.leads && state->feature_level >= 3 && node->watching->roster_proposals == 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct roster *committed = &state->services[s].roster;
        struct roster read;
        probe_mongo_add_roster(node->sets, s, committed);
        if (!may_propose || !probe_mongo_read_roster(node->sets, s, &read)) {
            continue;
        }
        if (state->feature_level < 4) {
            memset(read.members, 0, sizeof read.members);
        }
        if (memcmp(&read, committed, sizeof read) != 0) {
            propose_roster(node, s, &read);
        }
    }
}

void node_notice_configs(struct noctuad *node) {
    const struct state *state = replica_state(node->replica);
    if (node->stopping || node->probing->spec_index != state->spec_index) {
        return;
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        struct mongo_facts facts;
        if (probe_mongo_facts(node->sets, s, &facts) && facts.config_committed) {
            inspector_see_config(node->inspector, s, facts.config_version);
        }
    }
}

void node_report_sets(const struct noctuad *node, struct report *ret) {
    uint32_t level = replica_state(node->replica)->feature_level;
    for (uint32_t s = 0; s < ret->service_count; s++) {
        if (!probe_mongo_facts(node->sets, s, &ret->mongo[s])) {
            memset(&ret->mongo[s], 0, sizeof ret->mongo[s]);
        }
        /* An older leader would refuse the report for them. */
        for (uint32_t i = 0; level < 3 && i < ret->mongo[s].member_count; i++) {
            ret->mongo[s].members[i].unheard = 0;
        }
        if (level < 3) {
            ret->mongo[s].default_w = 0;
            ret->mongo[s].fence_epoch = 0;
        }
    }
}

void node_primaries(const struct noctuad *node, struct primary_facts ret[SERVICE_MAX]) {
    const struct state *state = replica_state(node->replica);
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        ret[s] = (struct primary_facts){state->spec.services[s].mongo.used, NONE_INDEX, 0};
        /* Of a spec that isn't watched yet nothing is known. */
        if (ret[s].is_watched && node->probing->spec_index == state->spec_index) {
            ret[s].region = probe_mongo_primary(node->sets, s, &ret[s].until_ms);
        }
    }
}

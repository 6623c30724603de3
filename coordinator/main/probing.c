#include "probing.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "yaml/control.h"
#include "yaml/sources.h"
#include "core/capacity.h"
#include "cloudwatch_checks.h"

static bool is_probed(const struct spec_service *service, uint32_t region) {
    if (service->home == region) {
        return true;
    }
    for (uint32_t i = 0; i < service->target_count; i++) {
        if (service->targets[i] == region) {
            return true;
        }
    }
    return false;
}

/* Files that a spec names lie in the node's secrets directory unless they are absolute. */
static void secret_path(const struct noctuad *node, const char *name, char *path, size_t size) {
    bool relative = name[0] != '\0' && name[0] != '/';
    int length = relative ? snprintf(path, size, "%s/%s", node->config.secrets, name)
                          : snprintf(path, size, "%s", name);
    if (length < 0 || (size_t)length >= size) {
        /* No such file: the probe says that it can't be done here, which is no vote. */
        (void)snprintf(path, size, "/nonexistent");
    }
}

static void fill_source(const struct spec_check *check, const char *url, const char *region,
                        struct probe_target *target) {
    const struct check_source *source = &check->source;
    target->is_source = true;
    if (check->type == CHECK_CLOUDWATCH) {
        /* Fed by cloudwatch_checks.c. Its URL is there to tell checks apart. */
        (void)snprintf(target->url, sizeof target->url, "%.63s %.255s %.190s", region, url,
                       source->role);
        return;
    }
    (void)snprintf(target->url, sizeof target->url, "%s%sapi/v1/query", url,
                   url[strlen(url) - 1] == '/' ? "" : "/");
    target->expect[0] = (struct probe_status_range){200, 200};
    target->expect_count = 1;
    target->query.above = source->above[0] == '\0' ? INFINITY : strtod(source->above, NULL);
    target->query.below = source->below[0] == '\0' ? -INFINITY : strtod(source->below, NULL);
    if (!source_expand_query(source, region, target->query.text)) {
        target->query.text[0] = '\0';
        target->url[0] = '\0'; /* the probes log it, and leave it unknown */
    }
}

static void fill_target(const struct noctuad *node, const struct spec *spec,
                        const struct spec_check *check, uint32_t service, uint32_t region,
                        struct probe_target *ret) {
    static const enum probe_type types[CHECK_TYPE_COUNT] = {PROBE_TYPE_HTTP, PROBE_TYPE_HTTPS,
                                                            PROBE_TYPE_TCP, PROBE_TYPE_FED};
    memset(ret, 0, sizeof *ret);
    ret->service = service;
    ret->region = region;
    ret->type = types[check->type];
    (void)TEXT_COPY(ret->check, check->name);
    (void)TEXT_COPY(ret->url, check->url[region]);
    for (uint32_t i = 0; i < check->expect_count; i++) {
        ret->expect[i].low = check->expect[i].low;
        ret->expect[i].high = check->expect[i].high;
    }
    ret->expect_count = check->expect_count;
    (void)TEXT_COPY(ret->match, check->match);
    (void)TEXT_COPY(ret->headers, check->headers);
    ret->timeout_ms = check->timeout_ms;
    ret->interval_ms = check->interval_ms;
    ret->fall = check->fall;
    ret->rise = check->rise;
    ret->errors_percent = check->errors_percent;
    ret->errors_window_ms = check->errors_window_ms;
    ret->critical = check->critical;
    ret->keep_alive = check->keep_alive;
    ret->insecure = check->insecure;
    secret_path(node, check->ca_file, ret->ca_file, sizeof ret->ca_file);
    secret_path(node, check->cert_file, ret->cert_file, sizeof ret->cert_file);
    secret_path(node, check->key_file, ret->key_file, sizeof ret->key_file);
    (void)TEXT_COPY(ret->server_name, check->server_name);
    if (spec_check_is_source(check)) {
        fill_source(check, check->url[region], spec->regions[region].name, ret);
    }
}

/* Fed by the watcher of the replica set. Its URL is there to tell checks apart. */
static void fill_set_target(const struct state *state, uint32_t service, uint32_t region,
                            uint32_t active, struct probe_target *ret) {
    const struct spec_mongo *mongo = &state->spec.services[service].mongo;
    memset(ret, 0, sizeof *ret);
    ret->service = service;
    ret->region = region;
    ret->type = PROBE_TYPE_FED;
    (void)TEXT_COPY(ret->check, MONGO_CHECK_NAME);
    (void)snprintf(ret->url, sizeof ret->url, "%s %s %.300s", state->spec.services[service].name,
                   state->spec.regions[region].name, mongo->uri);
    ret->timeout_ms = mongo->timeout_ms;
    ret->interval_ms = mongo->interval_ms;
    ret->fall = mongo->fall;
    ret->rise = mongo->rise;
    ret->critical = true;
    /* The service would use the same set, with or without a primary, in any other region. */
    ret->is_common = state->feature_level >= 4 && !spec_promotes(mongo);
    /* While the primary is handed over, the region that is left has none to show. */
    ret->excused = region == active ? PROBE_OK : PROBE_NO_PRIMARY;
}

/* A check that says nothing about a standby is probed where the service is active, and in a cold
 * standby while a move leads to it or away from it. */
static uint32_t fill_targets(const struct noctuad *node, const struct state *state,
                             struct probe_target *targets) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct spec_service *service = &state->spec.services[s];
        uint32_t active = state->services[s].adopted ? state->services[s].active : service->home;
        uint32_t cold = capacity_probed_regions(state, s);
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            for (uint32_t c = 0; is_probed(service, r) && c < service->check_count; c++) {
                const struct spec_check *check = &service->checks[c];
                bool skipped =
                    check->standby == STANDBY_SKIP && r != active && (cold >> r & 1) == 0;
                if (check->url[r][0] == '\0' || skipped) {
                    continue;
                }
                if (targets != NULL) {
                    fill_target(node, &state->spec, check, s, r, &targets[count]);
                }
                count++;
            }
            if (is_probed(service, r) && probe_mongo_has_members(node->sets, s, r)) {
                if (targets != NULL) {
                    fill_set_target(state, s, r, active, &targets[count]);
                }
                count++;
            }
        }
    }
    return count;
}

static bool is_configured(const struct noctuad *node, const struct state *state) {
    if (node->probing->spec_index != state->spec_index ||
        node->probing->feature_level != state->feature_level) {
        return false;
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (node->probing->active[s] != state->services[s].active ||
            node->probing->cold[s] != capacity_probed_regions(state, s)) {
            return false;
        }
    }
    return true;
}

/* Once a spec. */
static void warn_of_control(const struct noctuad *node, const struct state *state) {
    char why[FINDING_MESSAGE_SIZE];
    if (node->probing->spec_index != state->spec_index &&
        control_warn(node->config.control, node->config.control_count, &state->spec, why,
                     sizeof why)) {
        LOG_EVENT(CONFIG_WARNING, LOG_TEXT("why", why));
    }
}

static void configure_sets(struct noctuad *node) {
    const struct state *state = replica_state(node->replica);
    uint32_t active[SERVICE_MAX] = {0};
    struct error error = {ERROR_OK, ""};
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *service = &state->services[s];
        active[s] = service->adopted ? service->active : state->spec.services[s].home;
    }
    if (probe_mongo_configure(node->sets, &state->spec, active, &error) != ERROR_OK) {
        LOG_EVENT(MONGO_NOT_WATCHED, LOG_TEXT("why", error.message));
    }
}

void node_init_probing(struct noctuad *node) {
    node->probing->spec_index = UINT64_MAX;
}

void node_configure_probes(struct noctuad *node) {
    if (is_configured(node, replica_state(node->replica))) {
        return;
    }
    warn_of_control(node, replica_state(node->replica));
    configure_sets(node); /* first: it knows which regions have members */
    node_configure_checks(node);
}

void node_configure_checks(struct noctuad *node) {
    const struct state *state = replica_state(node->replica);
    node->probing->is_from_disk = false;
    uint32_t count = fill_targets(node, state, NULL);
    struct probe_target *targets = calloc(count == 0 ? 1 : count, sizeof *targets);
    struct error error = {ERROR_NO_MEMORY, "out of memory"};
    if (targets != NULL) {
        (void)fill_targets(node, state, targets);
    }
    if (targets == NULL ||
        probe_engine_configure(node->probes, targets, count, &error) != ERROR_OK) {
        /* Nothing is known then: its opinions stay unknown, which moves nothing. */
        if (node->probing->failed_spec_index != state->spec_index) {
            LOG_EVENT(PROBES_NOT_CONFIGURED, LOG_TEXT("why", error.message),
                      LOG_U64("spec", state->spec_index));
        }
        node->probing->failed_spec_index = state->spec_index;
        node->probing->spec_index = UINT64_MAX;
        free(targets);
        return;
    }
    node_configure_cloudwatch(node, targets, count);
    free(targets);
    node->probing->spec_index = state->spec_index;
    node->probing->feature_level = state->feature_level;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        node->probing->active[s] = state->services[s].active;
        node->probing->cold[s] = capacity_probed_regions(state, s);
    }
}

void node_probe_by_disk(struct noctuad *node, const struct state *on_disk) {
    if (node->probing->is_from_disk || is_configured(node, on_disk)) {
        return;
    }
    uint32_t count = fill_targets(node, on_disk, NULL);
    struct probe_target *targets = calloc(count + 1, sizeof *targets);
    if (targets == NULL) {
        return;
    }
    (void)fill_targets(node, on_disk, targets);
    bool is_applied_spec = on_disk->spec_index == replica_state(node->replica)->spec_index;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        /* The watchers of replica sets and of CloudWatch go by the applied spec. */
        if (is_applied_spec || targets[i].type != PROBE_TYPE_FED) {
            targets[kept++] = targets[i];
        }
    }
    struct error error;
    node->probing->spec_index = UINT64_MAX;
    node->probing->is_from_disk =
        probe_engine_configure(node->probes, targets, kept, &error) == ERROR_OK;
    free(targets);
}

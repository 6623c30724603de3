/* Translates the checks of the spec into the probe engine's `struct probe_target`, and configures
 * the probes again whenever the state calls for other checks (see probe/observer.h). */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/text.h"
#include "config/control.h"
#include "config/sources.h"
#include "core/capacity.h"
#include "core/early_raise.h"
#include "core/move.h"
#include "probe/observer.h"

/* Returns whether the region is the service's home or one of its standbys. */
static bool is_probed(const struct spec_service *service, uint32_t region) {
    bool found = service->home == region;
    for (uint32_t i = 0; i < service->target_count; i++) {
        found = found || service->targets[i] == region;
    }
    return found;
}

/* Gives the path of a file that the spec names. A relative name refers to the node's secrets
 * directory. */
static void secret_path(const struct observer *observer, const char *name, char *path,
                        size_t size) {
    bool relative = name[0] != '\0' && name[0] != '/';
    int length = relative ? snprintf(path, size, "%s/%s", observer->config->secrets, name)
                          : snprintf(path, size, "%s", name);
    if (length < 0 || (size_t)length >= size) {
        /* The path is too long. With a missing file, the probe says that it can't run on this node,
         * and casts no vote. */
        (void)snprintf(path, size, "/nonexistent");
    }
}

static void fill_source(const struct spec_check *check, const char *url, const char *region,
                        struct probe_target *target) {
    const struct check_source *source = &check->source;
    target->is_source = true;
    if (check->type == CHECK_CLOUDWATCH) {
        /* cloudwatch_checks.c supplies the results of this check. The URL only serves to tell
         * checks apart. */
        (void)snprintf(target->url, sizeof target->url, "%.63s %.255s %.190s", region, url,
                       source->role);
        return;
    }
    (void)snprintf(target->url, sizeof target->url, "%s%sapi/v1/query", url,
                   url[strlen(url) - 1] == '/' ? "" : "/");
    target->expect[0] = (struct status_range){200, 200};
    target->expect_count = 1;
    target->query.above = source->above[0] == '\0' ? INFINITY : strtod(source->above, NULL);
    target->query.below = source->below[0] == '\0' ? -INFINITY : strtod(source->below, NULL);
    if (!source_expand_query(source, region, target->query.text)) {
        target->query.text[0] = '\0';
        target->url[0] = '\0'; /* the engine logs the bad URL, and the check stays unknown */
    }
}

void observer_fill_target(const struct observer *observer, const struct spec *spec,
                          const struct spec_check *check, uint32_t service, uint32_t region,
                          struct probe_target *ret) {
    static const enum probe_type types[CHECK_TYPE_COUNT] = {
#define X(number, NAME, scheme, PROBE) [CHECK_##NAME] = PROBE_TYPE_##PROBE,
#include "core/check_kinds.def"
    };
    ret->service = service;
    ret->region = region;
    ret->type = types[check->type];
    (void)TEXT_COPY(ret->check, check->name);
    (void)TEXT_COPY(ret->url, check->url[region]);
    memcpy(ret->expect, check->expect, sizeof ret->expect);
    ret->expect_count = check->expect_count;
    (void)TEXT_COPY(ret->match, check->match);
    (void)TEXT_COPY(ret->json, check->json);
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
    secret_path(observer, check->ca_file, ret->ca_file, sizeof ret->ca_file);
    secret_path(observer, check->cert_file, ret->cert_file, sizeof ret->cert_file);
    secret_path(observer, check->key_file, ret->key_file, sizeof ret->key_file);
    (void)TEXT_COPY(ret->server_name, check->server_name);
    if (spec_check_is_source(check)) {
        fill_source(check, check->url[region], spec->regions[region].name, ret);
    }
}

/* Describes the check of a replica set, whose results the set's watcher supplies. The URL only
 * serves to tell checks apart. */
static void fill_set_target(const struct state *state, uint32_t service, uint32_t region,
                            uint32_t active, struct probe_target *ret) {
    const struct spec_mongo *mongo = &state->spec.services[service].mongo;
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
    ret->is_common = !spec_promotes(mongo);
    /* While the primary is being handed over, the region that the service leaves has no primary to
     * show. */
    ret->excused = region == active ? PROBE_OK : PROBE_NO_PRIMARY;
}

/* Returns the regions in which checks with `standby: skip` are probed: the active region, and a
 * cold standby while it is tried or raised early, or a move leads to it or away from it. An active
 * region without users is a standby again while its move is replaced, because it then lacks its
 * parts. */
static uint32_t fully_probed_regions(const struct state *state, uint32_t service) {
    const struct service *s = &state->services[service];
    uint32_t active = state_active_or_home(state, service);
    bool is_replaced = execution_kind_moves(s->execution.kind) &&
                       execution_is_open(&s->execution) && s->users_behind != 0 &&
                       s->execution.turn != TURN_NONE && !move_has_switched(&s->execution) &&
                       !capacity_rests_cold(state, service, active);
    return (uint32_t)!is_replaced << active | capacity_probed_regions(state, service) |
           early_raise_probed_regions(state, service);
}

/* Lists the checks that must be probed, and returns their number. `targets` must be zeroed; if it
 * is NULL, the checks are only counted. */
static uint32_t fill_targets(const struct observer *observer, const struct state *state,
                             struct probe_target *targets) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct spec_service *service = &state->spec.services[s];
        uint32_t active = state_active_or_home(state, s);
        uint32_t full = fully_probed_regions(state, s);
        for (uint32_t r = 0; r < state->spec.region_count; r++) {
            for (uint32_t c = 0; is_probed(service, r) && c < service->check_count; c++) {
                const struct spec_check *check = &service->checks[c];
                bool skipped = check->standby == STANDBY_SKIP && (full >> r & 1) == 0;
                if (check->url[r][0] == '\0' || skipped) {
                    continue;
                }
                if (targets != NULL) {
                    observer_fill_target(observer, &state->spec, check, s, r, &targets[count]);
                }
                count++;
            }
            /* A member alone must not vote up a region that runs no copies. */
            bool is_resting = capacity_is_cold(state, s, r) && (full >> r & 1) == 0;
            if (is_probed(service, r) && !is_resting &&
                probe_mongo_has_members(observer->sets, s, r)) {
                if (targets != NULL) {
                    fill_set_target(state, s, r, active, &targets[count]);
                }
                count++;
            }
        }
    }
    return count;
}

/* The feature level counts, because it may change which standbys are cold. */
static bool is_configured(const struct observer *observer, const struct state *state) {
    if (observer->spec_index != state->spec_index ||
        observer->feature_level != state->feature_level) {
        return false;
    }
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        if (observer->active[s] != state->services[s].active ||
            observer->full[s] != fully_probed_regions(state, s)) {
            return false;
        }
    }
    return true;
}

/* Logs a warning about the `control` hosts, once for each spec. */
static void warn_of_control(const struct observer *observer, const struct state *state) {
    char why[FINDING_MESSAGE_SIZE];
    if (observer->spec_index != state->spec_index &&
        control_warn(observer->config->control, observer->config->control_count, &state->spec, why,
                     sizeof why)) {
        LOG_EVENT(CONFIG_WARNING, LOG_TEXT("why", why));
    }
}

static void configure_sets(struct observer *observer, const struct state *state) {
    uint32_t active[SERVICE_MAX] = {0};
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        active[s] = state_active_or_home(state, s);
    }
    probe_mongo_configure(observer->sets, &state->spec, active);
}

static void configure_checks(struct observer *observer) {
    const struct state *state = observer->state;
    observer->is_from_disk = false;
    free(observer->disk_report);
    observer->disk_report = NULL;
    uint32_t count = fill_targets(observer, state, NULL);
    struct probe_target *targets = calloc(count + 1, sizeof *targets);
    struct error error = ERROR_OF(ERROR_NO_MEMORY, "out of memory");
    (void)fill_targets(observer, state, targets);
    if (targets == NULL ||
        probe_engine_configure(observer->engine, targets, count, &error) != ERROR_OK) {
        /* This node's opinions stay unknown then, and unknown opinions move nothing. */
        if (observer->failed_spec_index != state->spec_index) {
            LOG_EVENT(PROBES_NOT_CONFIGURED, LOG_TEXT("why", error.message),
                      LOG_U64("spec", state->spec_index));
        }
        observer->failed_spec_index = state->spec_index;
        observer->spec_index = OBSERVER_NO_SPEC;
        free(targets);
        return;
    }
    cloudwatch_checks_configure(observer->cloudwatch, observer->engine, targets, count);
    free(targets);
    observer->spec_index = state->spec_index;
    observer->feature_level = state->feature_level;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        observer->active[s] = state->services[s].active;
        observer->full[s] = fully_probed_regions(state, s);
    }
}

void observer_configure(struct observer *observer) {
    if (is_configured(observer, observer->state)) {
        return;
    }
    warn_of_control(observer, observer->state);
    /* Must come first, because the checks depend on the sets' members. */
    configure_sets(observer, observer->state);
    configure_checks(observer);
}

void observer_configure_checks(struct observer *observer) {
    if (observer->is_from_disk) {
        /* The watchers of the replica sets follow the state on disk too, and can't be configured
         * from their own callback. So the probes must not return to the applied state here. */
        observer->disk_targets_are_stale = true;
    } else {
        configure_checks(observer);
    }
}

void observer_probe_by_disk(struct observer *observer, const struct state *on_disk) {
    if (observer->is_from_disk ? !observer->disk_targets_are_stale
                               : is_configured(observer, on_disk)) {
        return;
    }
    uint32_t count = fill_targets(observer, on_disk, NULL);
    struct probe_target *targets = calloc(count + 1, sizeof *targets);
    if (targets == NULL) {
        return;
    }
    (void)fill_targets(observer, on_disk, targets);
    bool is_applied_spec = on_disk->spec_index == observer->state->spec_index;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        /* The watchers of replica sets and of CloudWatch follow the applied spec, so their checks
         * are left out if the disk has another spec. */
        if (is_applied_spec || targets[i].type != PROBE_TYPE_FED) {
            targets[kept++] = targets[i];
        }
    }
    struct error error;
    observer->spec_index = OBSERVER_NO_SPEC;
    if (probe_engine_configure(observer->engine, targets, kept, &error) == ERROR_OK) {
        observer->is_from_disk = true;
        observer->disk_targets_are_stale = false;
        if (is_applied_spec) {
            configure_sets(observer, on_disk);
            cloudwatch_checks_configure(observer->cloudwatch, observer->engine, targets, kept);
        }
    }
    free(targets);
}

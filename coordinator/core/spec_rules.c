/* The rules that every committed spec keeps (spec_broken_rule in core/spec.h). The YAML reader
 * reports mistakes to people first, with their line numbers. These rules are checked again when
 * the spec is applied, so that the rest of core can rely on them whichever node parsed the spec.
 * Each function returns a sentence about the first broken rule, or NULL. */
#include "core/spec.h"

#include <string.h>

#include "base/text.h"
#include "core/tries.h"
#include "core/run.h"
#include "core/schedule.h"

static const char *check_rule(const struct spec_check *check) {
    if (!text_is_name(check->name, NAME_SIZE - 1)) {
        return "a check's name is not a name";
    }
    if ((unsigned)check->type >= CHECK_TYPE_COUNT ||
        (unsigned)check->standby >= CHECK_STANDBY_COUNT) {
        return "a check's type or standby is unknown";
    }
    if (check->expect_count > STATUS_RANGE_MAX) {
        return "a check expects too many ranges of statuses";
    }
    for (uint32_t i = 0; i < check->expect_count; i++) {
        if (check->expect[i].low > check->expect[i].high) {
            return "a check's range of statuses is empty";
        }
    }
    if (check->fall == 0 || check->rise == 0 || check->fall > CHECK_RUN_MAX ||
        check->rise > CHECK_RUN_MAX) {
        return "a check's fall or rise is out of range";
    }
    if (check->interval_ms == 0 || check->timeout_ms == 0) {
        return "a check's interval or timeout is zero";
    }
    if (check->errors_percent > 100 || check->errors_window_ms > ERRORS_WINDOW_MAX_MS ||
        (check->errors_percent == 0) != (check->errors_window_ms == 0)) {
        return "a check's errors is out of range";
    }
    return NULL;
}

/* An own zone is one with a `server`. Its server knows only plain records. */
static const char *own_zone_rule(const struct spec *spec, const struct spec_service *service,
                                 uint32_t index) {
    const struct spec_zone *zone = &service->zones[index];
    bool is_own = zone->server[0] != '\0';
    bool has_region = zone->server_region[0] != '\0';
    if (is_own != (zone->key[0] != '\0') ||
        (has_region && (!is_own || spec_find_region(spec, zone->server_region) == NONE_INDEX))) {
        return "a zone's server, its region and its key don't fit together";
    }
    if (!is_own && strlen(zone->id) >= CHANGE_ID_SIZE) {
        return "a hosted zone's id is too long"; /* nodes below feature level 4 can't store it */
    }
    for (uint32_t i = 0; is_own && i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        if (record->zone == index &&
            (record->kind == RECORD_ALIAS || record->routing != ROUTING_SIMPLE)) {
            return "a zone with a server has an alias, or a weighted or failover record";
        }
    }
    return is_own && spec_has_latch(service) ? "a service has a latch and a zone with a server"
                                             : NULL;
}

static const char *dns_rule(const struct spec *spec, const struct spec_service *service) {
    if (service->zone_count > ZONE_MAX || service->record_count > RECORD_MAX) {
        return "a service has too many zones or records";
    }
    if (strlen(service->latch.bucket.id) >= CHANGE_ID_SIZE) {
        return "the name of a latch's bucket is too long";
    }
    for (uint32_t i = 0; i < service->zone_count; i++) {
        if (service->zones[i].id[0] == '\0' || service->zones[i].fence_name[0] == '\0') {
            return "a zone has no id or no fence";
        }
        for (uint32_t j = 0; j < i; j++) {
            if (text_equal(service->zones[i].id, service->zones[j].id)) {
                /* The zone would be changed in two batches, which isn't atomic. */
                return "a service names a zone twice";
            }
        }
        if (spec_record_set_count(spec, (uint32_t)(service - spec->services), i) > ZONE_SET_MAX) {
            return "a zone has more record sets than one batch holds";
        }
        const char *broken = own_zone_rule(spec, service, i);
        if (broken != NULL) {
            return broken;
        }
    }
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        if (record->zone >= service->zone_count || record->name[0] == '\0') {
            return "a record is in no zone";
        }
        if ((unsigned)record->kind >= RECORD_KIND_COUNT ||
            (unsigned)record->routing >= RECORD_ROUTING_COUNT) {
            return "a record's kind or routing is unknown";
        }
        for (uint32_t r = 0; r < spec->region_count; r++) {
            uint32_t index = (uint32_t)(service - spec->services);
            if (spec_may_serve(spec, index, r) && record->value[r].text[0] == '\0') {
                return "a record has no value for a region that may serve";
            }
        }
    }
    return NULL;
}

/* If a service has a latch, Noctua turns each of its DNS records into a pair of Route 53 failover
 * records. So the spec's records must have simple routing. */
static const char *latch_rule(const struct spec *spec, const struct spec_service *service) {
    const struct spec_latch *latch = &service->latch;
    if (!spec_has_latch(service)) {
        return NULL;
    }
    if (latch->bucket.fence_name[0] == '\0' || latch->region == service->home ||
        !spec_may_serve(spec, (uint32_t)(service - spec->services), latch->region)) {
        return "a latch has no host, or its region is no target";
    }
    for (uint32_t i = 0; i < service->record_count; i++) {
        if (service->records[i].routing != ROUTING_SIMPLE) {
            return "a service with a latch has a weighted or failover record";
        }
    }
    return service->record_count == 0 ? "a service has a latch and no records" : NULL;
}

static const char *targets_rule(const struct spec *spec, const struct spec_service *service) {
    if (service->home >= spec->region_count || spec->regions[service->home].role != REGION_SERVE) {
        return "a service's home is no region that serves";
    }
    if (service->target_count > REGION_MAX) {
        return "a service has too many targets";
    }
    for (uint32_t i = 0; i < service->target_count; i++) {
        uint32_t target = service->targets[i];
        if (target >= spec->region_count || target == service->home ||
            spec->regions[target].role != REGION_SERVE) {
            return "a target is the home, or no region that serves";
        }
        for (uint32_t j = 0; j < i; j++) {
            if (service->targets[j] == target) {
                return "a target is named twice";
            }
        }
    }
    return NULL;
}

static const char *policy_rule(const struct spec_policy *policy) {
    if ((unsigned)policy->failback >= FAILBACK_COUNT ||
        (unsigned)policy->foreign_change >= FOREIGN_CHANGE_COUNT ||
        (unsigned)policy->prepare >= PREPARE_COUNT) {
        return "a policy's failback, foreign_change or prepare is unknown";
    }
    if (policy->max_moves > RECENT_MOVE_MAX) {
        return "max_moves is over its limit";
    }
    if (policy->confirm_ms > TIME_MAX_MS || policy->cooldown_ms > TIME_MAX_MS ||
        policy->max_moves_window_ms > TIME_MAX_MS) {
        return "a time in a policy is over its limit";
    }
    if (policy->lease_ms > LEASE_MAX_MS) {
        return "a lease is over its limit";
    }
    return NULL;
}

static const char *mongo_rule(const struct spec_service *service) {
    const struct spec_mongo *mongo = &service->mongo;
    if ((unsigned)mongo->on_majority_lost >= MONGO_LOST_COUNT ||
        (unsigned)mongo->on_own_election >= MONGO_ELECTION_COUNT ||
        (unsigned)mongo->steer >= MONGO_STEER_COUNT) {
        return "a replica set's on_majority_lost, on_own_election or steer is unknown";
    }
    if (!mongo->used) {
        return NULL;
    }
    if (mongo->uri[0] == '\0' || mongo->region_tag[0] == '\0') {
        return "a replica set has no uri or no region_tag";
    }
    if (mongo->max_lag_ms > TIME_MAX_MS || mongo->max_lag_age_ms > TIME_MAX_MS) {
        return "a replica set's max_lag or max_lag_age is over its limit";
    }
    if (mongo->fall == 0 || mongo->rise == 0 || mongo->fall > CHECK_RUN_MAX ||
        mongo->rise > CHECK_RUN_MAX) {
        return "a replica set's fall or rise is out of range";
    }
    if (mongo->timeout_ms == 0 || mongo->interval_ms <= mongo->timeout_ms) {
        return "a replica set's timeout is zero, or not below its interval";
    }
    if (service->mode != MODE_OBSERVE && mongo->interval_ms > QUICK_INTERVAL_MAX_MS) {
        return "a replica set is asked too rarely to decide on: its interval is over 5s";
    }
    if (spec_find_check(service, MONGO_CHECK_NAME) != NONE_INDEX) {
        return "a check has the name of the replica set's own";
    }
    return NULL;
}

static const char *capacity_rule(const struct spec_service *service) {
    if (service->capacity_count > CAPACITY_MAX) {
        return "a service has too many capacities";
    }
    for (uint32_t i = 0; i < service->capacity_count; i++) {
        const struct spec_capacity *capacity = &service->capacity[i];
        if (!text_is_name(capacity->name, NAME_SIZE - 1 - CAPACITY_STEP_PREFIX) ||
            (unsigned)capacity->kind >= TARGET_KIND_COUNT ||
            target_kinds[capacity->kind].family != FAMILY_CAPACITY ||
            capacity->settings[0] == '\0') {
            return "a capacity has no right name, kind or settings";
        }
        if (capacity->minimum == 0 || capacity->minimum > COPIES_MAX ||
            capacity->replicas > COPIES_MAX || capacity->standby > COPIES_MAX ||
            capacity->enough_percent > 100 || capacity->ready_within_ms > TIME_MAX_MS) {
            return "a number of a capacity is out of range";
        }
        if (service->policy.prepare == PREPARE_SUSPECTED && !capacity->has_standby) {
            return "`prepare: suspected` needs `standby` in each capacity";
        }
        if (spec_find_capacity(service, capacity->name) != i) {
            return "two capacities of a service have one name";
        }
    }
    return NULL;
}

/* Checks a runbook that is started by a move: `before_switch`, or a runbook with the key `after`.
 * Such a runbook must not start another move. `before_switch` also must not ask a person or have
 * `moves: hold`, because a move is waiting for it. */
static const char *runbook_of_moves_rule(const struct spec_service *service,
                                         const struct spec_runbook *runbook) {
    bool is_before = text_equal(runbook->name, service->before_switch);
    if (is_before != (runbook->timeout_ms != 0) || runbook->timeout_ms > DAY_MS) {
        return "a runbook's timeout is out of range, or the runbook isn't before_switch";
    }
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        const struct spec_run_step *step = &runbook->steps[i];
        if (spec_runbook_is_of_moves(runbook) && run_step_moves(step->kind)) {
            return "a runbook of moves has a step that moves";
        }
        if (is_before && (step->kind == RUN_APPROVE || step->on_failure == FAILURE_ASK ||
                          runbook->moves == MOVES_HOLD)) {
            return "before_switch asks a person, or holds moves";
        }
    }
    return NULL;
}

/* A step `try` comes first, and names a region or any standby. */
static const char *runbook_of_try_rule(const struct spec *spec, uint32_t service,
                                       const struct spec_runbook *runbook) {
    bool tries = runbook->steps[0].kind == RUN_TRY;
    for (uint32_t i = 1; i < runbook->step_count; i++) {
        enum run_step_kind kind = runbook->steps[i].kind;
        if (tries ? !run_step_may_follow_try(kind) : kind == RUN_TRY) {
            return "a runbook's try isn't its first step, or a step may not follow it";
        }
    }
    const char *region = runbook->steps[0].text;
    bool has_region = text_equal(region, TRY_ANY_STANDBY) ||
                      spec_may_serve(spec, service, spec_find_region(spec, region));
    bool may_try = has_region && runbook->moves != MOVES_HOLD && !spec_runbook_is_of_moves(runbook);
    return tries && !may_try ? "a runbook can't try that region" : NULL;
}

/* Checks one runbook. A runbook with `moves: hold` keeps moves from beginning. So it must have
 * `expect`, which limits that time, and none of its steps may move the service. */
static const char *runbook_rule(const struct spec *spec, const struct spec_service *service,
                                const struct spec_runbook *runbook) {
    uint32_t service_index = (uint32_t)(service - spec->services);
    if (!schedule_is_valid(&runbook->schedule)) {
        return "a runbook's schedule is none";
    }
    if ((unsigned)runbook->counts_as >= RUN_PURPOSE_COUNT ||
        (unsigned)runbook->moves >= RUN_MOVES_COUNT || runbook->expect_ms > TIME_MAX_MS / 4) {
        return "a runbook's counts_as, moves or expect is out of range";
    }
    if (runbook->moves == MOVES_HOLD && runbook->expect_ms == 0) {
        return "a runbook holds moves for ever";
    }
    struct run trial;
    if (runbook->input_count > RUN_INPUT_MAX ||
        (spec_runbook_begins_by_itself(runbook) && !run_fill(&trial, runbook, NULL, 0))) {
        return "a runbook has too many inputs, or begins by itself and lacks a default";
    }
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        const struct spec_run_step *step = &runbook->steps[i];
        if (run_step_moves(step->kind) &&
            (runbook->moves == MOVES_HOLD ||
             !spec_may_serve(spec, service_index, spec_find_region(spec, step->text)))) {
            return "a runbook's step can't move its service there";
        }
    }
    const char *broken = runbook_of_try_rule(spec, service_index, runbook);
    return broken != NULL ? broken : runbook_of_moves_rule(service, runbook);
}

static const char *run_step_rule(const struct spec_service *service,
                                 const struct spec_run_step *step) {
    bool of_capacity = step->kind == RUN_SCALE || step->kind == RUN_RESTART;
    if ((unsigned)step->kind >= RUN_STEP_KIND_COUNT ||
        (unsigned)step->on_failure >= RUN_FAILURE_COUNT ||
        (step->kind != RUN_WAIT && step->text[0] == '\0')) {
        return "a runbook's step has no right kind, text or on_failure";
    }
    if (of_capacity && spec_find_capacity(service, step->text) == NONE_INDEX) {
        return "a runbook's step names no capacity of its service";
    }
    if (step->expect_count > STATUS_RANGE_MAX || step->copies > COPIES_MAX ||
        step->for_ms > TIME_MAX_MS || step->timeout_ms > TIME_MAX_MS) {
        return "a number of a runbook's step is out of range";
    }
    return NULL;
}

static const char *runbooks_rule(const struct spec *spec, const struct spec_service *service) {
    if (service->runbook_count > RUNBOOK_MAX) {
        return "a service has too many runbooks";
    }
    if (service->before_switch[0] != '\0' &&
        spec_find_runbook(service, service->before_switch) == NONE_INDEX) {
        return "before_switch names no runbook";
    }
    for (uint32_t i = 0; i < service->runbook_count; i++) {
        const struct spec_runbook *runbook = &service->runbooks[i];
        if (!text_is_name(runbook->name, NAME_SIZE - 1) || runbook->step_count == 0 ||
            runbook->step_count > RUN_STEP_MAX) {
            return "a runbook has no right name, or no right number of steps";
        }
        for (uint32_t s = 0; s < runbook->step_count; s++) {
            const char *broken = run_step_rule(service, &runbook->steps[s]);
            if (broken != NULL) {
                return broken;
            }
        }
        if (spec_find_runbook(service, runbook->name) != i) {
            return "two runbooks of a service have one name";
        }
        const char *broken = runbook_rule(spec, service, runbook);
        if (broken != NULL) {
            return broken;
        }
    }
    return NULL;
}

static const char *public_url_rule(const struct spec_public_url *url) {
    bool is_in_range =
        url->expect_count <= STATUS_RANGE_MAX && (unsigned)url->standby < URL_STANDBY_COUNT;
    return is_in_range ? NULL : "a public URL's statuses or standby are out of range";
}

static const char *databases_rule(const struct spec_service *service) {
    if (service->database_count > DATABASE_MAX) {
        return "a service has too many databases";
    }
    bool is_promoted = service->database_count == 0 || service->before_switch[0] != '\0';
    return is_promoted ? NULL : "a service has databases, but no before_switch";
}

static const char *backups_rule(const struct spec_service *service) {
    if (service->backup_count > BACKUP_MAX) {
        return "a service has too many backups";
    }
    for (uint32_t i = 0; i < service->backup_count; i++) {
        const struct spec_backup *backup = &service->backups[i];
        bool has_schedule = backup->schedule.kind != SCHEDULE_NONE;
        if (!text_is_name(backup->name, NAME_SIZE - 1) ||
            !text_is_name(backup->bucket, NAME_SIZE - 1) ||
            (backup->every_ms != 0) == has_schedule || backup->schedule.kind == SCHEDULE_EVERY ||
            !schedule_is_valid(&backup->schedule)) {
            return "a backup has no right name, bucket or period";
        }
    }
    return NULL;
}

/* Whether two different capacities, one of service `a` and one of service `b`, name the same
 * target. The spec forbids that, because scaling one capacity would undo the scaling of the other.
 * Pass the same service twice to compare its own capacities. */
static bool capacity_is_shared(const struct spec_service *a, const struct spec_service *b) {
    for (uint32_t i = 0; i < a->capacity_count; i++) {
        for (uint32_t j = 0; j < b->capacity_count; j++) {
            if ((a != b || i != j) && a->capacity[i].kind == b->capacity[j].kind &&
                text_equal(a->capacity[i].settings, b->capacity[j].settings)) {
                return true;
            }
        }
    }
    return false;
}

/* Whether two services use the same fence record in the same zone. That is forbidden, because each
 * service would mistake the other's writes for changes by an outsider. */
static bool fences_are_shared(const struct spec_service *a, const struct spec_service *b) {
    for (uint32_t i = 0; i < a->zone_count; i++) {
        for (uint32_t j = 0; j < b->zone_count; j++) {
            if (text_equal(a->zones[i].id, b->zones[j].id) &&
                text_equal(a->zones[i].fence_name, b->zones[j].fence_name)) {
                return true;
            }
        }
    }
    return false;
}

static const char *service_rule(const struct spec *spec, const struct spec_service *service) {
    if (!text_is_name(service->name, NAME_SIZE - 1)) {
        return "a service's name is not a name";
    }
    if ((unsigned)service->mode >= SERVICE_MODE_COUNT) {
        return "a service's mode is unknown";
    }
    if (service->check_count > CHECK_MAX) {
        return "a service has too many checks";
    }
    bool critical = service->mongo.used;
    for (uint32_t i = 0; i < service->check_count; i++) {
        const char *broken = check_rule(&service->checks[i]);
        if (broken != NULL) {
            return broken;
        }
        critical = critical || spec_check_vouches(&service->checks[i]);
        if (service->mode != MODE_OBSERVE && service->checks[i].critical &&
            service->checks[i].interval_ms > CRITICAL_INTERVAL_MAX_MS) {
            return "a critical check is too slow to decide on: its interval is over 30s";
        }
        if (spec_find_check(service, service->checks[i].name) != i) {
            return "two checks of a service have one name";
        }
    }
    if (!critical) {
        return "a service has no critical check";
    }
    const char *broken = targets_rule(spec, service);
    broken = broken != NULL ? broken : dns_rule(spec, service);
    broken = broken != NULL ? broken : latch_rule(spec, service);
    broken = broken != NULL ? broken : mongo_rule(service);
    broken = broken != NULL ? broken : capacity_rule(service);
    broken = broken != NULL ? broken : databases_rule(service);
    broken = broken != NULL ? broken : backups_rule(service);
    broken = broken != NULL ? broken : public_url_rule(&service->public_url);
    broken = broken != NULL ? broken : runbooks_rule(spec, service);
    if (broken == NULL && capacity_is_shared(service, service)) {
        broken = "two capacities of a service are the same target";
    }
    return broken != NULL ? broken : policy_rule(&service->policy);
}

const char *spec_broken_rule(const struct spec *spec) {
    if (spec->region_count == 0 || spec->region_count > REGION_MAX ||
        spec->service_count > SERVICE_MAX) {
        return "there are too few or too many regions or services";
    }
    for (uint32_t i = 0; i < spec->region_count; i++) {
        if (!text_is_name(spec->regions[i].name, NAME_SIZE - 1) ||
            (unsigned)spec->regions[i].role >= REGION_ROLE_COUNT) {
            return "a region's name or role is wrong";
        }
        if (spec_find_region(spec, spec->regions[i].name) != i) {
            return "two regions have one name";
        }
    }
    for (uint32_t i = 0; i < spec->service_count; i++) {
        const char *broken = service_rule(spec, &spec->services[i]);
        if (broken != NULL) {
            return broken;
        }
        for (uint32_t j = 0; j < i; j++) {
            if (text_equal(spec->services[i].name, spec->services[j].name)) {
                return "two services have one name";
            }
            if (fences_are_shared(&spec->services[i], &spec->services[j])) {
                return "two services share a fence";
            }
            if (capacity_is_shared(&spec->services[i], &spec->services[j])) {
                return "two services share a capacity";
            }
        }
    }
    return NULL;
}

/* Replaces the engine's set of checks. A check whose target hasn't changed is carried over with its
 * state and its schedule. A target's "keys" are its indexes of service and region. */
#include "check.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/log.h"

/* The new set of checks. It is built completely before it replaces the old set. */
struct build {
    struct probe_check **checks;
    size_t check_count;
    struct probe_group *groups;
    size_t group_count;
    const struct probe_target **sorted; /* the targets, in the order of `checks` */
};

static int compare_targets(const void *a, const void *b) {
    return probe_target_compare(*(const struct probe_target *const *)a,
                                *(const struct probe_target *const *)b);
}

static int compare_hashes(const void *a, const void *b) {
    const struct probe_check *x = *(const struct probe_check *const *)a;
    const struct probe_check *y = *(const struct probe_check *const *)b;
    return (x->hash > y->hash) - (x->hash < y->hash);
}

/* Checks the target and parses its URL. A bad target is logged and marked as unusable, but it is no
 * error: one bad URL must not stop the other checks, nor keep the checks of an older spec. */
static struct probe_endpoint endpoint_of(const struct probe_target *target) {
    struct probe_endpoint endpoint = {.is_unusable = true};
    struct error why = {0};
    if (probe_target_check(target, &endpoint, &why) != ERROR_OK) {
        LOG_EVENT(PROBE_TARGET_UNUSABLE, LOG_TEXT("check", target->check),
                  LOG_TEXT("why", why.message));
    }
    return endpoint;
}

/* Fills in build->sorted, and finds the mistakes for which the whole set is refused. */
static enum error_code sort_targets(const struct probe_target *targets, size_t count,
                                    struct build *build, struct error *error) {
    for (size_t i = 0; i < count; i++) {
        enum error_code code = probe_target_check_texts(&targets[i], error);
        if (code != ERROR_OK) {
            return code;
        }
        build->sorted[i] = &targets[i];
    }
    qsort(build->sorted, count, sizeof build->sorted[0], compare_targets);
    for (size_t i = 0, in_group = 1; i + 1 < count; i++) {
        const struct probe_target *a = build->sorted[i];
        const struct probe_target *b = build->sorted[i + 1];
        if (probe_target_compare(a, b) == 0) {
            return error_set(error, ERROR_INVALID, "check '%s' is there twice", a->check);
        }
        in_group = a->service == b->service && a->region == b->region ? in_group + 1 : 1;
        if (in_group > PROBE_GROUP_CHECK_MAX) {
            return error_set(error, ERROR_LIMIT, "over %u checks for one service in one region",
                             PROBE_GROUP_CHECK_MAX);
        }
    }
    return ERROR_OK;
}

/* Returns the old check that has the target's keys and name, if its settings are the same too. */
static struct probe_check *find_same(const struct probe_engine *engine,
                                     const struct probe_target *target) {
    struct probe_check *check =
        probe_engine_find_check(engine, target->service, target->region, target->check);
    return check != NULL && probe_target_same(&check->target, target) ? check : NULL;
}

/* Returns an old check with the same settings under other keys, unless another target has taken
 * that check. A new revision of the spec may renumber services and regions without changing their
 * checks. `by_hash` has the old checks, sorted by hash. */
static struct probe_check *find_moved(const struct probe_engine *engine,
                                      struct probe_check *const *by_hash,
                                      const struct probe_target *target) {
    uint64_t hash = probe_target_hash(target);
    size_t low = 0;
    size_t high = engine->check_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        assert(by_hash[middle] != NULL);
        bool before = by_hash[middle]->hash < hash;
        *(before ? &low : &high) = before ? middle + 1 : middle;
    }
    for (; low < engine->check_count; low++) {
        struct probe_check *check = by_hash[low];
        assert(check != NULL);
        if (check->hash != hash) {
            break;
        }
        if (!check->kept && probe_target_same(&check->target, target)) {
            return check;
        }
    }
    return NULL;
}

/* Gives each target its check: an old one if possible, which keeps its state, or else a new one.
 * Targets with unchanged keys are served first, so that no other target takes their checks. */
static void fill_checks(struct probe_engine *engine, struct build *build) {
    struct probe_check **by_hash = allocate_zeroed((engine->check_count + 1) * sizeof by_hash[0]);
    for (size_t i = 0; i < engine->check_count; i++) {
        by_hash[i] = engine->checks[i];
    }
    qsort(by_hash, engine->check_count, sizeof by_hash[0], compare_hashes);
    for (size_t i = 0; i < build->check_count; i++) {
        build->checks[i] = find_same(engine, build->sorted[i]);
        if (build->checks[i] != NULL) {
            build->checks[i]->kept = true;
        }
    }
    for (size_t i = 0; i < build->check_count; i++) {
        const struct probe_target *target = build->sorted[i];
        struct probe_endpoint endpoint = endpoint_of(target);
        if (build->checks[i] == NULL) {
            build->checks[i] = find_moved(engine, by_hash, target);
        }
        if (build->checks[i] == NULL) {
            build->checks[i] = probe_check_create(engine, target, &endpoint);
        }
        build->checks[i]->kept = true;
    }
    free(by_hash);
}

static struct probe_group make_group(const struct probe_engine *engine,
                                     const struct probe_target *target, size_t first) {
    const struct probe_group *old =
        probe_engine_find_group(engine, target->service, target->region);
    return (struct probe_group){.service = target->service,
                                .region = target->region,
                                .first = first,
                                .value = old == NULL ? OPINION_UNKNOWN : old->value};
}

static void fill_groups(const struct probe_engine *engine, struct build *build) {
    for (size_t i = 0; i < build->check_count; i++) {
        const struct probe_target *it = build->sorted[i];
        const struct probe_target *before = i > 0 ? build->sorted[i - 1] : NULL;
        if (before == NULL || before->service != it->service || before->region != it->region) {
            build->groups[build->group_count++] = make_group(engine, it, i);
        }
        build->groups[build->group_count - 1].count++;
    }
}

/* Closes the old checks that weren't kept, starts the new checks, and forms all opinions again. */
static void take_over(struct probe_engine *engine, const struct build *build) {
    for (size_t i = 0; i < engine->check_count; i++) {
        if (!engine->checks[i]->kept) {
            probe_check_close(engine->checks[i]);
        }
    }
    free(engine->checks);
    free(engine->groups);
    engine->checks = build->checks;
    engine->check_count = build->check_count;
    engine->groups = build->groups;
    engine->group_count = build->group_count;
    for (size_t g = 0; g < engine->group_count; g++) {
        struct probe_group *group = &engine->groups[g];
        for (size_t i = group->first; i < group->first + group->count; i++) {
            struct probe_check *check = engine->checks[i];
            check->kept = false;
            check->group = g;
            check->target.service = group->service;
            check->target.region = group->region;
            check->target.excused = build->sorted[i]->excused;
            check->target.is_common = build->sorted[i]->is_common;
            if (check->target.excused != PROBE_OK) {
                (void)probe_debounce_excuse(&check->debounce, check->target.excused);
            }
            if (!check->started) {
                probe_check_start(check);
            }
        }
    }
    engine->in_callback = true;
    for (size_t g = 0; g < engine->group_count; g++) {
        probe_engine_refresh(engine, &engine->groups[g]);
    }
    engine->in_callback = false;
}

enum error_code probe_engine_configure(struct probe_engine *engine,
                                       const struct probe_target *targets, size_t count,
                                       struct error *error) {
    assert(!engine->in_callback && !engine->closing);
    if (count > PROBE_TARGET_MAX) {
        return error_set(error, ERROR_LIMIT, "%zu targets to probe; at most %u", count,
                         PROBE_TARGET_MAX);
    }
    (void)probe_engine_watch(engine);
    size_t room = count + 1; /* never zero */
    struct build build = {.check_count = count};
    build.sorted = allocate_zeroed(room * sizeof build.sorted[0]);
    enum error_code code = sort_targets(targets, count, &build, error);
    if (code == ERROR_OK) {
        build.checks = allocate_zeroed(room * sizeof build.checks[0]);
        build.groups = allocate_zeroed(room * sizeof build.groups[0]);
        fill_checks(engine, &build);
        fill_groups(engine, &build);
        take_over(engine, &build);
    }
    free((void *)build.sorted);
    return code;
}

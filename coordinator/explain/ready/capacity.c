/* Adds the rows about capacity to the output of `noctuactl ready`. They say how many copies users
 * would find in the standby, according to the leader's last readings (explain/copies.h). A move
 * goes on even if copies are missing, so these rows normally only warn. A row fails only if a cold
 * standby couldn't be scaled up, because it would then serve nobody. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "core/capacity.h"
#include "core/policy.h"
#include "explain/copies.h"
#include "explain/shown_text.h"
#include "explain/words.h"
#include "rows.h"

/* With `replicas: match` in the spec, the number of copies that a move starts depends on the
 * "peak". That is the highest number of copies that were lately ready in the active region. Adds a
 * warning if the peak was never recorded. Also warns if the leader can't read the active region's
 * capacity, because the peak may then be out of date. */
static void add_peak(struct ready *ready, uint32_t capacity, const char *what) {
    const struct state *state = ready->facts->state;
    const char *active = region_name(state, ready->rehearsal->lost);
    uint32_t peak = state->services[ready->service].peaks[capacity];
    struct copies_facts copies =
        facts_read_copies(ready->facts, ready->service, capacity, ready->rehearsal->lost);
    if (state->spec.services[ready->service].capacity[capacity].replicas != 0 ||
        (copies.known && (peak != 0 || copies.ready == 0 || copies.asked == 0))) {
        return;
    }
    if (peak == 0) {
        ready_warn(
            ready, what, "the peak",
            "the peak in %s was never recorded, so a move would ask for only %" PRIu32 "%s%s",
            active, capacity_wanted(state, ready->service, capacity), copies.known ? "" : ": ",
            copies.known ? "" : TEXT_OF(ready->facts, ready->service, copies.words));
    } else {
        ready_warn(ready, what, "the peak",
                   "the peak of %" PRIu32 " may be out of date, as %s can't be read: %s", peak,
                   active, TEXT_OF(ready->facts, ready->service, copies.words));
    }
}

/* Returns true if some capacity of the service may have ready copies in the active region. */
static bool has_any_copies(const struct ready *ready) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        struct copies_facts copies =
            facts_read_copies(ready->facts, ready->service, c, ready->rehearsal->lost);
        if (!copies.known || copies.lacks_ready || copies.ready > 0) {
            return true;
        }
    }
    return false;
}

/* Warns if the active region passes its checks while this capacity has no ready copy there.
 * Something else serves the users then, and a move would scale the wrong object.
 *
 * A worker that is scaled to zero while it is idle is no such case. So there is no warning if
 * another capacity has copies, and a move knows how many to ask for: from `replicas`, `minimum` or
 * the peak. */
static void add_empty_origin(struct ready *ready, uint32_t capacity, const char *what) {
    const struct state *state = ready->facts->state;
    const struct service *service = &state->services[ready->service];
    uint32_t active = ready->rehearsal->lost;
    struct copies_facts copies = facts_read_copies(ready->facts, ready->service, capacity, active);
    bool is_current = copies.known && !copies.lacks_ready &&
                      copies.epoch >= capacity_last_raise(state, ready->service).epoch;
    const struct spec_capacity *spec = &state->spec.services[ready->service].capacity[capacity];
    bool has_number = spec->replicas != 0 || spec->minimum > 1 || service->peaks[capacity] != 0;
    if (!is_current || copies.ready > 0 || !votes_say_alive(state, ready->service, active) ||
        (copies.asked == 0 && has_number && has_any_copies(ready))) {
        return;
    }
    ready_warn(ready, what, "what serves",
               "%s passes its checks with 0 of %" PRIu32 " copies ready, so something else may "
               "serve there, and a move would ask for %" PRIu32
               ". Name the object that runs the service%s",
               region_name(state, active), copies.asked,
               capacity_wanted(state, ready->service, capacity),
               has_number ? "" : ", or set `replicas` if this one is only idle");
}

/* Warns if a fixed `replicas` would leave the destination with less than half of the copies that
 * the active region has run lately. */
static void add_low_number(struct ready *ready, uint32_t capacity, const char *what) {
    const struct state *state = ready->facts->state;
    uint32_t peak = state->services[ready->service].peaks[capacity];
    uint32_t busiest = peak - peak / 11; /* the peak is 10 % above what was counted */
    uint32_t wanted = capacity_wanted(state, ready->service, capacity);
    struct copies_facts standby =
        facts_read_copies(ready->facts, ready->service, capacity, ready->rehearsal->to);
    if (2 * wanted < busiest && 2 * standby.asked < busiest) {
        ready_warn(ready, what, "what serves",
                   "a move would ask for %" PRIu32 ", but %s has lately run %" PRIu32
                   ", so the load may be too much. Raise `replicas`, or write `replicas: match`",
                   wanted, region_name(state, ready->rehearsal->lost), busiest);
    }
}

/* Returns true if this capacity would have no copies in the destination even after the move. That
 * is so if the destination is a cold standby without a ready copy, and the leader's last reading
 * shows that scaling it up would fail. */
static bool would_stay_empty(const struct ready *ready, uint32_t capacity) {
    const struct state *state = ready->facts->state;
    uint32_t to = ready->rehearsal->to;
    const struct spec_capacity *spec = &state->spec.services[ready->service].capacity[capacity];
    struct copies_facts copies = facts_read_copies(ready->facts, ready->service, capacity, to);
    return capacity_is_cold(state, ready->service, to) && spec->has_standby && spec->standby == 0 &&
           copies.read_ms != 0 && copies.ready == 0 && !marked_is_empty(&copies.words);
}

/* Adds the row that says how many copies users would find in the destination, such as "has 3 of
 * the 12 copies that it needs". Its limit is the number of copies that a move wants. */
static void add_copies(struct ready *ready, uint32_t capacity, const char *what) {
    const struct facts *facts = ready->facts;
    const struct spec_service *service = &facts->state->spec.services[ready->service];
    assert(capacity < service->capacity_count);
    const struct spec_capacity *spec = &service->capacity[capacity];
    const char *name = region_name(facts->state, ready->rehearsal->to);
    uint32_t wanted = capacity_wanted(facts->state, ready->service, capacity);
    struct copies_facts copies =
        facts_read_copies(facts, ready->service, capacity, ready->rehearsal->to);
    const char *count = copies.lacks_ready ? "?" : DIGITS_OF(copies.ready);
    char age[DURATION_TEXT_SIZE + 16] = "";
    json_t *value;
    if (copies.read_ms != 0) {
        uint64_t age_ms = (facts->now_ms - copies.read_ms) / 1000 * 1000;
        (void)snprintf(age, sizeof age, " (read %s ago)", DURATION_OF(age_ms));
    }
    if (!copies.known) {
        value = document_format("not known in %s: %s", name,
                                TEXT_OF(ready->facts, ready->service, copies.words));
    } else if (!marked_is_empty(&copies.words)) {
        value =
            document_format("%s has %s of the %" PRIu32 " copies that it needs%s: %s", name, count,
                            wanted, age, TEXT_OF(ready->facts, ready->service, copies.words));
    } else if (copies.ready >= wanted) {
        value = document_format("%s ready in %s%s", count, name, age);
    } else {
        value = document_format(
            "%s has %s of the %" PRIu32
            " copies that it needs%s; a failover scales it up, and waits up to %s for %" PRIu32,
            name, count, wanted, age, DURATION_OF(spec->ready_within_ms),
            capacity_enough(spec, wanted));
    }
    bool would_be_enough = copies.known && marked_is_empty(&copies.words);
    ready_add(ready, what, value, DIGITS_OF(wanted),
              would_stay_empty(ready, capacity) ? READY_FAIL : ready_warn_unless(would_be_enough));
}

/* Adds a row to the output of `noctuactl ready` for each thing that a person should check before
 * this capacity is scaled up in the destination. The rows only warn, because scaling up may well
 * work. */
static void add_cautions(struct ready *ready, uint32_t capacity, const char *what) {
    uint32_t to = ready->rehearsal->to;
    struct copies_facts copies = facts_read_copies(ready->facts, ready->service, capacity, to);
    for (const char *line = copies.caution; line != NULL && *line != '\0'; line += *line == '\n') {
        int length = (int)strcspn(line, "\n");
        ready_warn(ready, what, "no obstacle", "in %s, %.*s", region_name(ready->facts->state, to),
                   length, line);
        line += length;
    }
}

/* Warns if the destination runs copies of which none is ready, and its driver knows no reason. A
 * probe may depend on the active region in a way that no driver sees, such as in a script. */
static void add_unready_standby(struct ready *ready, uint32_t capacity, const char *what) {
    uint32_t to = ready->rehearsal->to;
    struct copies_facts copies = facts_read_copies(ready->facts, ready->service, capacity, to);
    bool is_tried = ready->facts->state->services[ready->service].lowering.region[0] != '\0';
    if (copies.known && !copies.lacks_ready && copies.asked > 0 && copies.ready == 0 &&
        marked_is_empty(&copies.words) && !is_tried) {
        ready_warn(ready, what, "no obstacle",
                   "in %s, none of %" PRIu32 " copies is ready, and a move would wait for them. "
                   "Check that they start, and that their probes don't depend on /active or /lease",
                   region_name(ready->facts->state, to), copies.asked);
    }
}

/* `standby: 0` suggests that these workers must run in one region only. But no move scales the old
 * region down, so only a lease can stop them there. */
static void add_workers(struct ready *ready, uint32_t capacity) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    const struct spec_capacity *own = &spec->capacity[capacity];
    bool is_leased = (ready->facts->leased_services >> ready->service & 1) != 0;
    if (own->has_standby && own->standby == 0 && !is_leased &&
        facts_read_copies(ready->facts, ready->service, capacity, ready->rehearsal->to)
            .are_workers) {
        ready_warn(ready, "workers", "one region",
                   "%s would run in both regions after a move or an early raise: %sstart it with "
                   "noctua-hold",
                   own->name,
                   spec->policy.lease_ms == 0 ? "set policy.lease, and "
                                              : "nobody polls the lease, so ");
    }
}

/* Warns if AWS lets the destination run fewer vCPUs than the active region. */
static void add_vcpu_quota(struct ready *ready, uint32_t capacity, const char *what) {
    const struct state *state = ready->facts->state;
    uint32_t from = ready->rehearsal->lost, to = ready->rehearsal->to;
    struct copies_facts active = facts_read_copies(ready->facts, ready->service, capacity, from);
    struct copies_facts standby = facts_read_copies(ready->facts, ready->service, capacity, to);
    if (active.vcpu_quota_name != NULL && standby.vcpu_quota_name != NULL &&
        text_equal(active.vcpu_quota_name, standby.vcpu_quota_name) &&
        standby.vcpu_quota < active.vcpu_quota) {
        ready_warn(ready, what, "as in the active region",
                   "AWS allows %" PRIu32 " on-demand vCPUs in %s and %" PRIu32 " in %s, so copies "
                   "that need them may fail to start. Raise \"%s\" in Service Quotas",
                   standby.vcpu_quota, region_name(state, to), active.vcpu_quota,
                   region_name(state, from), standby.vcpu_quota_name);
    }
}

void ready_add_capacity(struct ready *ready) {
    const struct spec_service *spec = &ready->facts->state->spec.services[ready->service];
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        char what[NAME_SIZE + 16];
        (void)snprintf(what, sizeof what, "capacity %s", spec->capacity[c].name);
        add_copies(ready, c, what);
        (void)snprintf(what, sizeof what, "raise %s", spec->capacity[c].name);
        add_cautions(ready, c, what);
        add_unready_standby(ready, c, what);
        (void)snprintf(what, sizeof what, "peak %s", spec->capacity[c].name);
        add_peak(ready, c, what);
        (void)snprintf(what, sizeof what, "replicas %s", spec->capacity[c].name);
        add_empty_origin(ready, c, what);
        add_low_number(ready, c, what);
        (void)snprintf(what, sizeof what, "vcpu quota %s", spec->capacity[c].name);
        add_vcpu_quota(ready, c, what);
        add_workers(ready, c);
    }
}

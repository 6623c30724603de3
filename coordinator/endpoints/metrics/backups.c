/* Watched backups, as metrics. Only the leader has them. */
#include <inttypes.h>

#include "explain/backups.h"
#include "metrics_private.h"

enum gauge { LISTED, LATE, SMALL, AGE, SIZE, GAUGE_COUNT };

static const struct {
    const char *name, *help;
} gauges[GAUGE_COUNT] = {
    [LISTED] = {"noctua_backup_listed", "Whether the last listing of the backups in S3 worked."},
    [LATE] = {"noctua_backup_late", "Whether the newest backup is too old, or there is none."},
    [SMALL] = {"noctua_backup_small", "Whether the newest backup is much smaller than usual."},
    [AGE] = {"noctua_backup_age_seconds", "Age of the newest backup."},
    [SIZE] = {"noctua_backup_size_bytes", "Size of the newest backup."},
};

/* False: not known. */
static bool read_gauge(const struct backup_verdict *verdict, enum gauge gauge, uint64_t *ret) {
    const uint64_t values[GAUGE_COUNT] = {[LISTED] = !verdict->is_unread,
                                          [LATE] = verdict->is_late,
                                          [SMALL] = verdict->is_small,
                                          [AGE] = verdict->found.age_ms / 1000,
                                          [SIZE] = verdict->found.size_bytes};
    *ret = values[gauge];
    return gauge >= AGE ? verdict->found.count > 0
                        : verdict->is_listed || (gauge == LISTED && verdict->is_unread);
}

static void render_gauge(const struct facts *facts, enum gauge gauge, struct buffer *out) {
    const struct spec *spec = &facts->state->spec;
    bool has_family = false;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        for (uint32_t i = 0; i < spec->services[s].backup_count; i++) {
            struct backup_verdict verdict;
            uint64_t value;
            backup_judge(facts, s, i, &verdict);
            if (!read_gauge(&verdict, gauge, &value)) {
                continue;
            }
            if (!has_family) {
                metrics_family(out, gauges[gauge].name, "gauge", gauges[gauge].help);
                has_family = true;
            }
            buffer_append_format(out, "%s{service=\"%s\",backup=\"%s\"} %" PRIu64 "\n",
                                 gauges[gauge].name, spec->services[s].name, verdict.spec->name,
                                 value);
        }
    }
}

void metrics_render_backups(const struct facts *facts, struct buffer *out) {
    for (enum gauge gauge = 0; gauge < GAUGE_COUNT; gauge++) {
        render_gauge(facts, gauge, out);
    }
}

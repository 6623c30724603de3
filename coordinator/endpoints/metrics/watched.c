/* The metrics about what this node watches outside its own process: the other nodes, the backups in
 * S3, and the services' databases. metrics.c has all other metrics. */
#include <inttypes.h>

#include "core/clocks.h"
#include "explain/backups.h"
#include "explain/databases.h"
#include "explain/replica_set.h"
#include "metrics_private.h"

/* --- the other nodes: their links, logs and clocks --- */

static void render_links(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    if (state->node_count == 0) {
        return;
    }
    metrics_family(out, "noctua_link_up", "gauge", "Whether the link to a node is up.");
    for (uint32_t n = 0; n < state->node_count; n++) {
        buffer_append_format(out, "noctua_link_up{peer=\"%s\",region=\"%s\"} %d\n",
                             state->nodes[n].name, state->nodes[n].region, facts->links[n].up);
    }
    metrics_family(out, "noctua_node_silent", "gauge",
                   "Whether a node's reports stopped, as committed.");
    for (uint32_t n = 0; n < state->node_count; n++) {
        buffer_append_format(out, "noctua_node_silent{peer=\"%s\"} %d\n", state->nodes[n].name,
                             state->nodes[n].expired);
    }
    if (facts->leads) {
        metrics_family(out, "noctua_match_index", "gauge",
                       "Raft's log index up to which a node has the leader's log.");
        for (uint32_t n = 0; n < state->node_count; n++) {
            buffer_append_format(out, "noctua_match_index{peer=\"%s\"} %" PRIu64 "\n",
                                 state->nodes[n].name, facts->links[n].match_index);
        }
    }
}

static void render_clocks(const struct facts *facts, struct buffer *out) {
    const struct state *state = facts->state;
    struct clocks clocks;
    if (facts->policy == NULL || state->node_count == 0) {
        return;
    }
    clocks_read(state, facts->policy, &clocks);
    metrics_family(out, "noctua_clock_offset_seconds", "gauge",
                   "How far a node's clock is ahead of those that a majority agrees on, as the "
                   "leader hears it.");
    for (uint32_t n = 0; n < state->node_count && clocks.agree; n++) {
        const struct clock_reading *clock = &clocks.nodes[n];
        if (clock->heard) {
            bool behind = !clock->ahead && clock->off_ms > 0;
            buffer_append_format(out, "noctua_clock_offset_seconds{peer=\"%s\"} %s",
                                 state->nodes[n].name, behind ? "-" : "");
            metrics_end_sample(out, clock->off_ms);
        }
    }
    metrics_gauge(out, "noctua_clocks_agree",
                  "Whether a majority's clocks agree, as the leader hears them.", clocks.agree);
}

/* --- backups, which only the leader lists --- */

enum backup_gauge { LISTED, LATE, SMALL, AGE, SIZE, BACKUP_GAUGE_COUNT };

static const struct gauge backup_gauges[BACKUP_GAUGE_COUNT] = {
    [LISTED] = {"noctua_backup_listed", "Whether the last listing of the backups in S3 worked."},
    [LATE] = {"noctua_backup_late", "Whether the newest backup is too old, or there is none."},
    [SMALL] = {"noctua_backup_small", "Whether the newest backup is much smaller than usual."},
    [AGE] = {"noctua_backup_age_seconds", "Age of the newest backup."},
    [SIZE] = {"noctua_backup_size_bytes", "Size of the newest backup."},
};

/* Stores the gauge's value in *ret. Returns false if the value isn't known. */
static bool read_backup_gauge(const struct backup_verdict *verdict, enum backup_gauge gauge,
                              uint64_t *ret) {
    const uint64_t values[BACKUP_GAUGE_COUNT] = {[LISTED] = !verdict->is_unread,
                                                 [LATE] = verdict->is_late,
                                                 [SMALL] = verdict->is_small,
                                                 [AGE] = verdict->found.age_ms / 1000,
                                                 [SIZE] = verdict->found.size_bytes};
    *ret = values[gauge];
    return gauge >= AGE ? verdict->found.count > 0
                        : verdict->is_listed || (gauge == LISTED && verdict->is_unread);
}

static void render_backup_gauge(const struct facts *facts, enum backup_gauge gauge,
                                struct buffer *out) {
    const struct spec *spec = &facts->state->spec;
    bool has_family = false;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        for (uint32_t i = 0; i < spec->services[s].backup_count; i++) {
            struct backup_verdict verdict;
            uint64_t value;
            backup_judge(facts, s, i, &verdict);
            if (!read_backup_gauge(&verdict, gauge, &value)) {
                continue;
            }
            if (!has_family) {
                metrics_family(out, backup_gauges[gauge].name, "gauge", backup_gauges[gauge].help);
                has_family = true;
            }
            buffer_append_format(out, "%s{service=\"%s\",backup=\"%s\"} %" PRIu64 "\n",
                                 backup_gauges[gauge].name, spec->services[s].name,
                                 verdict.spec->name, value);
        }
    }
}

/* --- replica sets --- */

enum set_gauge { MEMBERS, ANSWERING, HAS_PRIMARY, WRITE_AGE, WRITE_RATE, SET_GAUGE_COUNT };

static const struct gauge set_gauges[SET_GAUGE_COUNT] = {
    {"noctua_mongo_members", "Members of the replica set's config; 0: it was never read."},
    {"noctua_mongo_members_answering", "Members that answered this node's last question."},
    {"noctua_mongo_primary_known", "Whether this node sees a primary that takes writes."},
    {"noctua_mongo_write_age_seconds", "Since this node's last acknowledged majority write."},
    {"noctua_mongo_writes_per_second",
     "Inserts, updates and deletes that the last known primary took; no sample: unknown."},
};

/* Appends the gauge's sample for the replica set of service `s`, unless its value is unknown. */
static void sample_set(const struct facts *facts, uint32_t s, enum set_gauge gauge,
                       struct buffer *out) {
    const struct mongo_facts *set = &facts->own_report->mongo[s];
    uint64_t values[SET_GAUGE_COUNT] = {[MEMBERS] = set->member_total,
                                        [HAS_PRIMARY] = facts->primaries[s].region != NONE_INDEX,
                                        [WRITE_AGE] = set->write_age_ms,
                                        [WRITE_RATE] = set->write_rate_milli};
    for (uint32_t i = 0; i < set->member_count; i++) {
        values[ANSWERING] += set->members[i].answers;
    }
    bool has_rate = set->write_rate_milli != MONGO_RATE_UNKNOWN && set->member_total > 0;
    if ((gauge == WRITE_AGE && set->write_age_ms == MONGO_AGE_NEVER) ||
        (gauge == WRITE_RATE && !has_rate)) {
        return;
    }
    buffer_append_format(out, "%s{service=\"%s\"} ", set_gauges[gauge].name,
                         facts->state->services[s].name);
    if (gauge == WRITE_AGE || gauge == WRITE_RATE) {
        metrics_end_sample(out, values[gauge]);
    } else {
        buffer_append_format(out, "%" PRIu64 "\n", values[gauge]);
    }
}

/* The label `member` is the member's ID in the replica set's config. A label with its host name
 * could take any number of values over time. */
static void render_lags(const struct facts *facts, uint32_t s, struct buffer *out) {
    struct mongo_view view;
    facts_view_set(facts, s, &view);
    for (uint32_t i = 0; i < view.facts.member_count; i++) {
        const struct mongo_member *member = &view.facts.members[i];
        uint64_t lag_ms = mongo_lag_ms(&view.head, &member->optime);
        if (!member->arbiter && lag_ms != UINT64_MAX) {
            buffer_append_format(out,
                                 "noctua_mongo_lag_seconds{service=\"%s\",member=\"%" PRIu32
                                 "\",region=\"%s\"} ",
                                 facts->state->services[s].name, member->id,
                                 region_name(facts->state, member->region));
            metrics_end_sample(out, lag_ms);
        }
    }
}

/* The gauges show what this node has observed itself. The exception is the lag on the leader, which
 * is computed from all nodes' reports. */
static void render_sets(const struct facts *facts, struct buffer *out) {
    const struct spec *spec = &facts->state->spec;
    bool any = false;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        any = any || spec->services[s].mongo.used;
    }
    if (!any || facts->own_report == NULL ||
        facts->own_report->spec_index != facts->state->spec_index) {
        return;
    }
    for (enum set_gauge gauge = 0; gauge < SET_GAUGE_COUNT; gauge++) {
        metrics_family(out, set_gauges[gauge].name, "gauge", set_gauges[gauge].help);
        for (uint32_t s = 0; s < spec->service_count; s++) {
            if (spec->services[s].mongo.used) {
                sample_set(facts, s, gauge, out);
            }
        }
    }
    metrics_family(
        out, "noctua_mongo_lag_seconds", "gauge",
        "How far a member is behind the newest known place of a primary; no sample: unknown.");
    for (uint32_t s = 0; s < spec->service_count; s++) {
        if (spec->services[s].mongo.used) {
            render_lags(facts, s, out);
        }
    }
}

/* --- watched databases --- */

static const struct gauge database_gauges[] = {
    {"noctua_database_primary", "Whether a database is read as primary; no sample: unknown."},
    {"noctua_database_lag_seconds", "How far a database is behind; no sample: unknown."},
};

static void sample_database(const struct facts *facts, uint32_t s, uint32_t d, bool of_lag,
                            struct buffer *out) {
    const struct spec *spec = &facts->state->spec;
    struct database_view view;
    facts_view_database(facts, s, d, &view);
    for (uint32_t r = 0; r < spec->region_count; r++) {
        const struct database_reading *reading = &view.regions[r];
        if (of_lag ? !reading->has_lag : !database_answers(reading->role)) {
            continue;
        }
        buffer_append_format(out, "%s{service=\"%s\",database=\"%s\",region=\"%s\"} ",
                             database_gauges[of_lag].name, spec->services[s].name,
                             spec->services[s].databases[d].name, spec->regions[r].name);
        if (of_lag) {
            metrics_end_sample(out, reading->lag_ms);
        } else {
            buffer_append_format(out, "%d\n", reading->role == DATABASE_PRIMARY);
        }
    }
}

static void render_databases(const struct facts *facts, bool of_lag, struct buffer *out) {
    const struct spec *spec = &facts->state->spec;
    bool has_family = false;
    for (uint32_t s = 0; s < spec->service_count; s++) {
        for (uint32_t d = 0; d < spec->services[s].database_count; d++) {
            if (!has_family) {
                metrics_family(out, database_gauges[of_lag].name, "gauge",
                               database_gauges[of_lag].help);
                has_family = true;
            }
            sample_database(facts, s, d, of_lag, out);
        }
    }
}

void metrics_render_watched(const struct facts *facts, struct buffer *out) {
    render_links(facts, out);
    render_clocks(facts, out);
    for (enum backup_gauge gauge = 0; gauge < BACKUP_GAUGE_COUNT; gauge++) {
        render_backup_gauge(facts, gauge, out);
    }
    render_sets(facts, out);
    render_databases(facts, false, out);
    render_databases(facts, true, out);
}

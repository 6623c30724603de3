/* Encodes and decodes a node's report to the leader (codec/report_codec.h). The arrays by
 * service and region are mostly empty, so only their used elements are sent, each with its
 * indexes. The tables for a replica set are here too; commands and snapshots share them. */
#include "codec/report_codec.h"

#include <inttypes.h>

#include "noctua.pb-c.h"
#include "tables.h"

#define REPORT_MEMORY_MAX (16 * 1024 * 1024)

/* clang-format off */
static DEFINE_TABLE(report_program_table, struct report_program, report_program,
    ROW_INDEX(struct report_program, run),
    ROW_NUMBER(struct report_program, step, RUN_STEP_MAX - 1),
    ROW_ANY(struct report_program, retry),
    ROW_ENUM(struct report_program, phase, RUN_STEP_PHASE_COUNT),
    ROW_MARKED_TEXT(struct report_program, detail),
    ROW_OWN_LENGTH(struct report_program, detail),
);

static DEFINE_TABLE(report_program_fault_table, struct report_program_fault, report_program_fault,
    ROW_TEXT(struct report_program_fault, name),
    ROW_TEXT(struct report_program_fault, cause),
);

static DEFINE_TABLE(lost_link_table, struct lost_link, lost_link,
    ROW_ID(struct lost_link, node_id),
    ROW_TIME(struct lost_link, for_ms),
    ROW_BOOL(struct lost_link, is_not_in_peers),
);

static DEFINE_TABLE(report_route_table, struct reach_entry, report_route,
    ROW_ANY(struct reach_entry, id),       ROW_ENUM(struct reach_entry, kind, REACH_KIND_COUNT),
    ROW_ANY(struct reach_entry, services), ROW_PLACE(struct reach_entry, region, REGION_MAX),
    ROW_BOOL(struct reach_entry, works),   ROW_TIME(struct reach_entry, since_ms),
    ROW_TIME(struct reach_entry, last_ms), ROW_TEXT(struct reach_entry, name),
    ROW_TEXT(struct reach_entry, cause),
);

/* The head of a report: all members of struct report except `windows`, `opinions` and `mongo`. */
DEFINE_TABLE(report_head_table, struct report, report_head,
    ROW_ID(struct report, node_id),
    ROW_INDEX(struct report, boot),
    ROW_INDEX(struct report, sequence),
    ROW_INDEX(struct report, applied_index),
    ROW_INDEX(struct report, spec_index),
    ROW_TIME(struct report, wall_ms),
    ROW_INDEX(struct report, digest_index),
    ROW_OPAQUE(struct report, digest),
    ROW_ANY(struct report, feature_level),
    ROW_NAME_OR_NONE(struct report, region),
    ROW_OPAQUE(struct report, storage),
    ROW_TEXT(struct report, version),
    ROW_ANY(struct report, control_reachable),
    ROW_ANY(struct report, control_total),
    ROW_ANY(struct report, certificate_days),
    ROW_NUMBER(struct report, service_count, SERVICE_MAX),
    ROW_NUMBER(struct report, region_count, REGION_MAX),
    ROW_INDEX(struct report, lease_ask),
    ROW_ANY(struct report, lease_services),
    ROW_TEXT(struct report, unread_secret),
    ROW_COUNTED(struct report, programs, program_count, report_program_table),
    ROW_ANY(struct report, unwritable_latches),
    ROW_BOOL(struct report, tells_reach),
    ROW_BOOL(struct report, pages),
    ROW_COUNTED(struct report, lost_links, lost_link_count, lost_link_table),
    ROW_COUNTED(struct report, routes, route_count, report_route_table),
    ROW_BOOL(struct report, disk_is_full),
    ROW_ANY(struct report, abstains_without),
    ROW_PLACES_NUMBERS(struct report, lacking_programs, UINT16_MAX),
    ROW_COUNTED(struct report, program_faults, program_fault_count, report_program_fault_table),
    ROW_TEXT(struct report, certificate_trouble),
    ROW_BOOL(struct report, has_other_members),
    ROW_PLACES_NUMBERS(struct report, login_faults, UINT8_MAX),
    ROW_TEXT(struct report, expiring),
    ROW_BOOL(struct report, has_refused_files),
    ROW_BOOL(struct report, has_broken_config),
    ROW_BOOL(struct report, has_older_crl),
    ROW_TEXT(struct report, key_for_restart),
);

DEFINE_TABLE(report_window_table, struct report_window, observed_window,
    ROW_INDEX(struct report_window, suspect_index),
    ROW_TIME(struct report_window, age_ms),
);

static DEFINE_TABLE(report_checks_table, struct report_checks, observed_checks,
    ROW_OPAQUE(struct report_checks, silences),
    ROW_TIME(struct report_checks, certificate_end_wall_ms),
    ROW_NUMBER(struct report_checks, certificate_check, CHECK_MAX - 1),
    ROW_BOOL(struct report_checks, certificate_is_own),
);

static DEFINE_TABLE(url_finding_table, struct url_finding, url_finding,
    ROW_ENUM(struct url_finding, outcome, URL_OUTCOME_COUNT),
    ROW_NUMBER(struct url_finding, status, STATUS_CODE_MAX),
    ROW_NUMBER(struct url_finding, address, RECORD_VALUE_SIZE),
);

static DEFINE_TABLE(database_reading_table, struct database_reading, database_reading,
    ROW_ENUM(struct database_reading, role, DATABASE_ROLE_COUNT),
    ROW_INDEX(struct database_reading, began_index),
    ROW_TIME(struct database_reading, age_ms),
    ROW_ANY(struct database_reading, followers),
    ROW_BOOL(struct database_reading, has_lag),
    ROW_TIME(struct database_reading, lag_ms),
    ROW_TIME(struct database_reading, lag_age_ms),
    ROW_TEXT(struct database_reading, obstacle),
    ROW_TIME(struct database_reading, lag_since_ms),
    ROW_BOOL(struct database_reading, is_one_way),
    ROW_BOOL(struct database_reading, needs_primary),
    ROW_BOOL(struct database_reading, blocks_only_switchovers),
);

DEFINE_TABLE(report_opinion_table, struct report_opinion, observed_opinion,
    ROW_ENUM(struct report_opinion, value, OPINION_VALUE_COUNT),
    ROW_INDEX(struct report_opinion, first_index),
    ROW_INDEX(struct report_opinion, last_index),
    ROW_ANY(struct report_opinion, failing_ms),
    ROW_NAME_OR_NONE(struct report_opinion, worst_check),
    ROW_TEXT(struct report_opinion, worst_code),
    ROW_MESSAGE(struct report_opinion, checks, report_checks_table),
    ROW_ENUM(struct report_opinion, errors, OPINION_ERRORS_COUNT),
    ROW_BOOL(struct report_opinion, is_better),
    ROW_NUMBER(struct report_opinion, errors_check, CHECK_MAX),
    ROW_NUMBER(struct report_opinion, errors_percent, 100),
    ROW_NUMBER(struct report_opinion, errors_day_percent, 100),
    ROW_PLACES(struct report_opinion, public_url, url_finding_table),
    ROW_BOOL(struct report_opinion, began_unseen),
    ROW_PLACES(struct report_opinion, databases, database_reading_table),
    ROW_BOOL(struct report_opinion, fails_alone),
    ROW_BOOL(struct report_opinion, url_works),
);

static DEFINE_TABLE(mongo_optime_table, struct mongo_optime, mongo_optime,
    ROW_INDEX(struct mongo_optime, term),
    ROW_ANY(struct mongo_optime, seconds),
    ROW_ANY(struct mongo_optime, count),
    ROW_TIME(struct mongo_optime, wall_ms),
);

DEFINE_TABLE(mongo_member_table, struct mongo_member, mongo_member,
    ROW_ANY(struct mongo_member, id),
    ROW_TEXT(struct mongo_member, host),
    ROW_PLACE(struct mongo_member, region, REGION_MAX),
    ROW_ANY(struct mongo_member, priority_milli),
    ROW_BOOL(struct mongo_member, votes),
    ROW_BOOL(struct mongo_member, hidden),
    ROW_BOOL(struct mongo_member, arbiter),
    ROW_ANY(struct mongo_member, delay_s),
    ROW_BOOL(struct mongo_member, answers),
    ROW_BOOL(struct mongo_member, writable),
    ROW_ENUM(struct mongo_member, state, MONGO_STATE_COUNT),
    ROW_ANY(struct mongo_member, age_ms),
    ROW_INDEX(struct mongo_member, term),
    ROW_MESSAGE(struct mongo_member, optime, mongo_optime_table),
    ROW_ANY(struct mongo_member, optime_age_ms),
    ROW_INDEX(struct mongo_member, config_version),
    ROW_INDEX(struct mongo_member, config_term),
    ROW_ANY(struct mongo_member, sync_source),
    ROW_ANY(struct mongo_member, version),
    ROW_TEXT(struct mongo_member, trouble),
    ROW_BOOL(struct mongo_member, kept_out),
    ROW_ANY(struct mongo_member, rollback_age_ms),
    ROW_ANY(struct mongo_member, unheard),
    ROW_ANY(struct mongo_member, recent_lag_ms),
);

DEFINE_TABLE(mongo_facts_table, struct mongo_facts, mongo_facts,
    ROW_ANY(struct mongo_facts, member_total),
    ROW_TEXT(struct mongo_facts, set_name),
    ROW_INDEX(struct mongo_facts, config_version),
    ROW_INDEX(struct mongo_facts, config_term),
    ROW_BOOL(struct mongo_facts, config_committed),
    ROW_ANY(struct mongo_facts, election_timeout_ms),
    ROW_ANY(struct mongo_facts, heartbeat_ms),
    ROW_ANY(struct mongo_facts, oplog_window_s),
    ROW_ANY(struct mongo_facts, write_age_ms),
    ROW_ANY(struct mongo_facts, write_took_ms),
    ROW_TEXT(struct mongo_facts, write_trouble),
    ROW_COUNTED(struct mongo_facts, members, member_count, mongo_member_table),
    ROW_ANY(struct mongo_facts, primary),
    ROW_ANY(struct mongo_facts, primary_age_ms),
    ROW_INDEX(struct mongo_facts, primary_term),
    ROW_ANY(struct mongo_facts, write_rate_milli),
    ROW_ANY(struct mongo_facts, default_w),
    ROW_INDEX(struct mongo_facts, fence_epoch),
    ROW_ANY(struct mongo_facts, mode_needs),
);

DEFINE_TABLE(mongo_view_table, struct mongo_view, mongo_view,
    ROW_MESSAGE(struct mongo_view, facts, mongo_facts_table),
    ROW_PLACE(struct mongo_view, primary, MONGO_MEMBER_MAX),
    ROW_MESSAGE(struct mongo_view, head, mongo_optime_table),
    ROW_ANY(struct mongo_view, head_age_ms),
    ROW_ANY(struct mongo_view, dead),
    ROW_TEXT(struct mongo_view, readmit),
    ROW_ANY(struct mongo_view, feature_level),
);
/* clang-format on */

static enum error_code add_window(const struct report *report, uint32_t service,
                                  struct arena *arena, Noctua__NodeReport *wire,
                                  struct error *error) {
    const struct report_window *from = &report->windows[service];
    if (bind_is_default(&report_window_table, from)) {
        return ERROR_OK;
    }
    Noctua__ReportWindow *window = arena_alloc(arena, sizeof *window);
    if (window == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory to encode");
    }
    noctua__report_window__init(window);
    window->service = service;
    ProtobufCMessage *content = NULL;
    enum error_code code = bind_to_wire(&report_window_table, arena, from, true, &content, error);
    window->window = (Noctua__ObservedWindow *)content;
    wire->windows[wire->n_windows++] = window;
    return code;
}

static enum error_code add_opinion(const struct report *report, uint32_t service, uint32_t region,
                                   struct arena *arena, Noctua__NodeReport *wire,
                                   struct error *error) {
    const struct report_opinion *from = &report->opinions[service][region];
    if (bind_is_default(&report_opinion_table, from)) {
        return ERROR_OK;
    }
    Noctua__ReportOpinion *opinion = arena_alloc(arena, sizeof *opinion);
    if (opinion == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory to encode");
    }
    noctua__report_opinion__init(opinion);
    opinion->service = service;
    opinion->region = region;
    ProtobufCMessage *content = NULL;
    enum error_code code = bind_to_wire(&report_opinion_table, arena, from, true, &content, error);
    if (code != ERROR_OK) {
        error_add_prefix(error, "opinions[%" PRIu32 "][%" PRIu32 "]", service, region);
        return code;
    }
    opinion->opinion = (Noctua__ObservedOpinion *)content;
    wire->opinions[wire->n_opinions++] = opinion;
    return ERROR_OK;
}

static enum error_code add_mongo(const struct report *report, uint32_t service, struct arena *arena,
                                 Noctua__NodeReport *wire, struct error *error) {
    const struct mongo_facts *from = &report->mongo[service];
    if (bind_is_default(&mongo_facts_table, from)) {
        return ERROR_OK;
    }
    Noctua__ReportMongo *mongo = arena_alloc(arena, sizeof *mongo);
    if (mongo == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory to encode");
    }
    noctua__report_mongo__init(mongo);
    mongo->service = service;
    ProtobufCMessage *content = NULL;
    enum error_code code = bind_to_wire(&mongo_facts_table, arena, from, true, &content, error);
    if (code != ERROR_OK) {
        error_add_prefix(error, "mongo[%" PRIu32 "]", service);
        return code;
    }
    mongo->mongo = (Noctua__MongoFacts *)content;
    wire->mongo[wire->n_mongo++] = mongo;
    return ERROR_OK;
}

static enum error_code make_report(const struct report *report, struct arena *arena,
                                   Noctua__NodeReport *wire, struct error *error) {
    noctua__node_report__init(wire);
    wire->version = CODEC_REPORT_VERSION;
    ProtobufCMessage *head = NULL;
    /* This also checks service_count and region_count, on which the loops below rely. */
    enum error_code code = bind_to_wire(&report_head_table, arena, report, true, &head, error);
    if (code != ERROR_OK) {
        return code;
    }
    wire->head = (Noctua__ReportHead *)head;
    size_t row_bytes = report->service_count * sizeof(void *); /* one pointer for each service */
    wire->windows = arena_alloc(arena, row_bytes);
    wire->opinions = arena_alloc(arena, report->region_count * row_bytes);
    wire->mongo = arena_alloc(arena, row_bytes);
    if (wire->windows == NULL || wire->opinions == NULL || wire->mongo == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "no memory to encode");
    }
    for (uint32_t s = 0; s < report->service_count && code == ERROR_OK; s++) {
        code = add_window(report, s, arena, wire, error);
        for (uint32_t r = 0; r < report->region_count && code == ERROR_OK; r++) {
            code = add_opinion(report, s, r, arena, wire, error);
        }
        code = code == ERROR_OK ? add_mongo(report, s, arena, wire, error) : code;
    }
    return code;
}

enum error_code codec_encode_report(const struct report *report, struct buffer *out,
                                    struct error *error) {
    struct arena arena;
    arena_init(&arena, REPORT_MEMORY_MAX);
    Noctua__NodeReport wire;
    enum error_code code = make_report(report, &arena, &wire, error);
    code = code == ERROR_OK ? bind_pack(&wire.base, CODEC_REPORT_SIZE_MAX, out, error) : code;
    arena_finish(&arena);
    return code;
}

static enum error_code read_head(const Noctua__NodeReport *wire, struct report *ret,
                                 struct error *error) {
    if (wire->version > CODEC_REPORT_VERSION) {
        return error_set(error, ERROR_UNSUPPORTED,
                         "a report of a newer version (format %" PRIu32 ", this one knows %d)",
                         wire->version, CODEC_REPORT_VERSION);
    }
    enum error_code code = bind_check_known(&wire->base, error);
    if (code == ERROR_OK && (wire->version == 0 || wire->head == NULL)) {
        code = error_set(error, ERROR_PROTOCOL, "a report without a version or a head");
    }
    return code == ERROR_OK ? bind_from_wire(&report_head_table, &wire->head->base, ret, error)
                            : code;
}

static enum error_code read_window(const Noctua__ReportWindow *wire, struct report *ret,
                                   struct error *error) {
    enum error_code code = bind_check_known(&wire->base, error);
    if (code == ERROR_OK && (wire->service >= ret->service_count || wire->window == NULL)) {
        code = error_set(error, ERROR_INVALID, "a window of no service");
    }
    return code == ERROR_OK ? bind_from_wire(&report_window_table, &wire->window->base,
                                             &ret->windows[wire->service], error)
                            : code;
}

static enum error_code read_opinion(const Noctua__ReportOpinion *wire, struct report *ret,
                                    struct error *error) {
    enum error_code code = bind_check_known(&wire->base, error);
    if (code == ERROR_OK && (wire->service >= ret->service_count ||
                             wire->region >= ret->region_count || wire->opinion == NULL)) {
        code = error_set(error, ERROR_INVALID, "an opinion of no service or region");
    }
    return code == ERROR_OK ? bind_from_wire(&report_opinion_table, &wire->opinion->base,
                                             &ret->opinions[wire->service][wire->region], error)
                            : code;
}

static enum error_code read_mongo_facts(const Noctua__ReportMongo *wire, struct report *ret,
                                        struct error *error) {
    enum error_code code = bind_check_known(&wire->base, error);
    if (code == ERROR_OK && (wire->service >= ret->service_count || wire->mongo == NULL)) {
        code = error_set(error, ERROR_INVALID, "a replica set of no service");
    }
    return code == ERROR_OK ? bind_from_wire(&mongo_facts_table, &wire->mongo->base,
                                             &ret->mongo[wire->service], error)
                            : code;
}

static enum error_code read_report(const void *bytes, size_t size_bytes, struct arena *arena,
                                   struct report *ret, struct error *error) {
    const ProtobufCMessage *message = NULL;
    enum error_code code =
        bind_unpack(&noctua__node_report__descriptor, arena, bytes, size_bytes, &message, error);
    const Noctua__NodeReport *wire = (const Noctua__NodeReport *)message;
    code = code == ERROR_OK ? read_head(wire, ret, error) : code;
    for (size_t i = 0; code == ERROR_OK && i < wire->n_windows; i++) {
        code = read_window(wire->windows[i], ret, error);
    }
    for (size_t i = 0; code == ERROR_OK && i < wire->n_opinions; i++) {
        code = read_opinion(wire->opinions[i], ret, error);
    }
    for (size_t i = 0; code == ERROR_OK && i < wire->n_mongo; i++) {
        code = read_mongo_facts(wire->mongo[i], ret, error);
    }
    /* Encode the report again and compare the bytes. Among other things, this refuses a service
     * or region that was sent twice or out of order. */
    Noctua__NodeReport again;
    code = code == ERROR_OK ? make_report(ret, arena, &again, error) : code;
    return code == ERROR_OK ? bind_check_canonical(&again.base, bytes, size_bytes, error) : code;
}

enum error_code codec_decode_report(const void *bytes, size_t size_bytes, struct report *ret,
                                    struct error *error) {
    report_clear(ret);
    if (size_bytes > CODEC_REPORT_SIZE_MAX) {
        return error_set(error, ERROR_LIMIT, "a report of %zu bytes, at most %d", size_bytes,
                         CODEC_REPORT_SIZE_MAX);
    }
    struct arena arena;
    arena_init(&arena, REPORT_MEMORY_MAX);
    enum error_code code = read_report(bytes, size_bytes, &arena, ret, error);
    if (code != ERROR_OK) {
        report_clear(ret);
    }
    arena_finish(&arena);
    return code;
}

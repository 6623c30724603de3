/* Prints the output of `noctuactl report`, as tables or as Markdown, and the draft of a
 * post-mortem. explain/report.h describes the documents. */
#include <assert.h>
#include <inttypes.h>
#include <stdarg.h>
#include <string.h>

#include "base/text.h"
#include "core/execution.h"
#include "core/gate.h"
#include "views.h"

#define LINE_SIZE 1024
/* The main text of a post-mortem mentions at most this many events. The appendix lists them all. */
#define TOLD_EVENT_MAX 8

/* The stream to which a report is printed, and its format. */
struct page {
    FILE *out;
    bool markdown;
};

/* Prints a paragraph. The paragraph may contain text that a user wrote, but must not begin with
 * such text, because Markdown gives some characters a special meaning at the start of a line. */
__attribute__((format(printf, 2, 3))) static void say(const struct page *page, const char *format,
                                                      ...) {
    char line[LINE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    if (page->markdown) {
        (void)fputc('\n', page->out);
        markdown_print_text(text_clean(line), page->out);
        (void)fputc('\n', page->out);
    } else {
        prose_print(page->out, "%s", text_clean(line));
    }
}

/* Prints the table and frees it. If the table has no data rows, neither the table nor its heading
 * is printed. The heading appears only in Markdown, and may be NULL. */
static void show(const struct page *page, const char *heading, struct table table) {
    if (table.rows > 1 && page->markdown) {
        (void)fprintf(page->out, "%s%s%s\n", heading == NULL ? "" : "\n## ",
                      heading == NULL ? "" : heading, heading == NULL ? "" : "\n");
        table_print_markdown(&table, page->out);
    } else if (table.rows > 1) {
        (void)fputc('\n', page->out);
        table_print(&table, page->out);
    }
    table_finish(&table);
}

/* --- table cells; the string from a macro is valid until the end of the enclosing block --- */

/* Formats the timestamp under `key` like "2026-11-23 03:07:41". */
static const char *cell_time(const json_t *row, const char *key, char cell[CELL_SIZE]) {
    (void)snprintf(cell, CELL_SIZE, "%.19s", field_text(row, key));
    char *separator = strchr(cell, 'T');
    if (separator != NULL) {
        *separator = ' ';
    }
    return cell;
}

#define TIME(row, key) cell_time(row, key, (char[CELL_SIZE]){""})
#define EPOCH(move) (field_is_null(move, "epoch") ? "-" : NUMBER_TEXT(move, "epoch"))

/* --- the report --- */

static const char *as_time(struct cell *cell) {
    return cell_time(cell->row, cell->key, cell->text);
}

static const struct column service_columns[] = {
    {"SERVICE", "service", as_text},
    {"DATA FROM", "from_at", as_time},
    {"OUTAGES", "outages", as_number_or_none},
    {"DOWN", "down_ms", as_duration},
    {"MTTR", "mttr_ms", as_duration},
    {"MTBF", "mtbf_ms", as_duration},
    {0},
};

/* Prints a note for each service for which the report has no data, or has data for only part of the
 * period that it covers. */
static void say_reach(const struct page *page, const json_t *services) {
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *row = json_array_get(services, i);
        if (field_is_null(row, "from_at")) {
            say(page, "There are no data of %s. They begin when the service is adopted.",
                field_text(row, "service"));
        } else if (field_true(row, "is_cut")) {
            say(page, "The data of %s reach back only to %s.", field_text(row, "service"),
                TIME(row, "from_at"));
        }
    }
}

static const struct column objective_columns[] = {
    {"SERVICE", "service", as_parent_text},
    {"OBJECTIVE", "what", as_text},
    {"DECLARED", "declared_ms", as_duration},
    {"WORST", "real_ms", as_duration},
    {"RESULT", "result", as_text},
    {0},
};

static struct table table_of_objectives(const json_t *services) {
    struct table table = table_with_columns(objective_columns);
    for (size_t s = 0; s < json_array_size(services); s++) {
        const json_t *service = json_array_get(services, s);
        const json_t *rows = json_object_get(service, "objectives");
        for (size_t i = 0; i < json_array_size(rows); i++) {
            const json_t *row = json_array_get(rows, i);
            if (!field_is_null(row, "declared_ms") || !field_is_null(row, "real_ms")) {
                table_add_object(&table, objective_columns, row, service, i);
            }
        }
    }
    return table;
}

/* Returns true if the outage has ended, but neither a request for `public_url` nor a name server's
 * answer confirmed that users were served again. `verified` is null while the end isn't known. */
static bool is_unverified(const json_t *outage) {
    return json_is_false(json_object_get(outage, "verified"));
}

static const char *as_outage_ending(struct cell *cell) {
    const char *doubt = field_true(cell->row, "false_alarm") ? ", not counted: public_url worked"
                        : is_unverified(cell->row)           ? ", not verified"
                                                             : "";
    const char *start = field_true(cell->row, "began_unseen") ? ", may have begun earlier" : "";
    if (!text_equal(as_text(cell), "moved")) {
        return cell_printf(cell, "%s%s%s", field_text(cell->row, cell->key), doubt, start);
    }
    return cell_printf(cell, "move %s to %s%s%s", EPOCH(cell->row), field_text(cell->row, "to"),
                       doubt, start);
}

static void say_unverified(const struct page *page, const json_t *outages) {
    for (size_t i = 0; i < json_array_size(outages); i++) {
        if (is_unverified(json_array_get(outages, i))) {
            say(page, "Not verified: the outage's end wasn't confirmed by a request for public_url "
                      "or, if the service has none, by a name server. It may have lasted longer "
                      "than these figures say.");
            return;
        }
    }
}

static const struct column outage_columns[] = {
    {"SERVICE", "service", as_text},      {"OUTAGE BEGAN", "began_at", as_time},
    {"REGION", "region", as_text},        {"CAUSE", "cause", as_text},
    {"LASTED", "lasted_ms", as_duration}, {"+TTL", "ttl_ms", as_duration},
    {"END", "ending", as_outage_ending},  {0},
};

/* The keys under which a service's JSON object counts the good, bad and missed runs of its
 * runbooks. Each key becomes one row of the report's table "Backups and drills". */
static const char *const tally_keys[] = {"backups", "drills"};

static const char *as_tally_key(struct cell *cell) {
    assert(cell->index < ARRAY_LENGTH(tally_keys));
    return tally_keys[cell->index];
}

static const char *as_parent_time(struct cell *cell) {
    return cell_time(cell->parent, cell->key, cell->text);
}

static const char *as_percent(struct cell *cell) {
    return cell_printf(cell, "%" PRIu64 "%%", field_u64(cell->row, cell->key));
}

static const struct column rate_columns[] = {
    {"SERVICE", "service", as_parent_text},   {"RUNS", NULL, as_tally_key},
    {"FROM", "runs_from_at", as_parent_time}, {"GOOD", "good", as_number_or_none},
    {"BAD", "bad", as_number_or_none},        {"MISSED", "missed", as_number_or_none},
    {"SUCCESS", "percent", as_percent},       {0},
};

static struct table table_of_rates(const json_t *services) {
    struct table table = table_with_columns(rate_columns);
    for (size_t s = 0; s < json_array_size(services); s++) {
        const json_t *service = json_array_get(services, s);
        for (size_t i = 0; i < ARRAY_LENGTH(tally_keys); i++) {
            const json_t *tally = json_object_get(service, tally_keys[i]);
            if (!field_is_null(tally, "percent")) {
                table_add_object(&table, rate_columns, tally, service, i);
            }
        }
    }
    return table;
}

static const struct column backup_columns[] = {
    {"SERVICE", "service", as_text},
    {"BACKUP", "name", as_text},
    {"STATE", "state", as_text},
    {"DETAIL", "text", as_text},
    {0},
};

void view_backups(const json_t *document, FILE *out) {
    const json_t *backups = json_object_get(document, "backups");
    for (size_t i = 0; i < json_array_size(backups); i++) {
        const json_t *row = json_array_get(backups, i);
        const char *state = field_text(row, "state");
        if (text_equal(state, "ok") || text_equal(state, "unknown")) {
            prose_print(out, "Backup %s: %s", field_text(row, "name"), field_text(row, "text"));
        }
        if (json_is_string(json_object_get(row, "warning"))) {
            prose_print(out, "Backup %s", field_text(row, "warning"));
        }
    }
}

static void print_report(const struct page *page, const json_t *document) {
    const json_t *services = json_object_get(document, "services");
    if (field_is_null(document, "since_ms")) {
        say(page, "All that is kept, up to %s. Times are UTC.", TIME(document, "at"));
    } else {
        char since[TEXT_DURATION_SIZE];
        say(page, "The last %s, up to %s. Times are UTC.",
            text_from_duration_ms(field_u64(document, "since_ms"), since), TIME(document, "at"));
    }
    say_reach(page, services);
    show(page, "Services", table_of(service_columns, document, "services"));
    show(page, "Objectives", table_of_objectives(services));
    show(page, "Outages", table_of(outage_columns, document, "outages"));
    say_unverified(page, json_object_get(document, "outages"));
    show(page, "Backups and drills", table_of_rates(services));
    show(page, "Backups in S3 now", table_of(backup_columns, document, "backups"));
    show(page, "Runbooks, all runs ever", table_of_runbooks(document));
}

void view_report(const json_t *document, FILE *out) {
    print_report(&(struct page){out, false}, document);
}

void view_report_markdown(const json_t *document, FILE *out) {
    (void)fputs("# Disaster recovery report\n", out);
    print_report(&(struct page){out, true}, document);
}

/* --- the post-mortem --- */

/* A check's result code, such as "timeout", and its explanation for somebody who doesn't operate
 * the service. */
struct meaning {
    const char *code, *words;
};

/* Returns the `words` of the first row whose `code` is a prefix of the argument `code`, or NULL if
 * there is no such row. */
static const char *find_meaning(const struct meaning *rows, const char *code) {
    while (rows->code != NULL && !text_starts_with(code, rows->code)) {
        rows++;
    }
    return rows->words;
}

static const struct meaning check_results[] = {
    {"timeout", "the service didn't answer in time"},
    {"refused", "the connection was refused"},
    {"reset", "the connection broke off"},
    {"unreachable", "the network had no way to the service"},
    {"tls", "no secure connection could be made"},
    {"dns", "the service's address couldn't be looked up"},
    {"status", "the service answered with the HTTP status"},
    {"body", "the service's answer had the wrong content"},
    {"not_json", "the service's answer had the wrong content"},
    {"no_field", "the service's answer had the wrong content"},
    {"other_value", "the service reported that it wasn't well"},
    {"no_primary", "the database took no writes"},
    {"no_member", "no database server of the region worked"},
    {"threshold", "a metric was beyond its limit"},
    {"alarm", "a CloudWatch alarm was raised"},
    {0},
};

/* Returns a description of what the step with this name does, or NULL if the step's kind is
 * unknown. A step's name begins with the name of its kind. */
static const char *purpose_of_step(const char *name) {
    for (unsigned kind = 0; kind < STEP_KIND_COUNT; kind++) {
        if (text_starts_with(name, step_kinds[kind].word)) {
            return step_kinds[kind].purpose;
        }
    }
    return NULL;
}

static void heading(const struct page *page, const char *title) {
    (void)fprintf(page->out, "\n## %s\n", title);
}

static const char *actor_of(const json_t *move) {
    return field_is(move, "by", "auto") ? "Noctua" : field_text(move, "by");
}

static void say_failure(const struct page *page, const json_t *outage) {
    const char *code = field_text(outage, "check_code");
    const char *meaning = find_meaning(check_results, code);
    say(page, "From %s, %s %s in %s.", TIME(outage, "began_at"), field_text(outage, "service"),
        field_is(outage, "cause", "errors") ? "failed too many requests" : "was down",
        field_text(outage, "region"));
    if (field_true(outage, "began_unseen")) {
        say(page, "No running node saw the outage begin, so it may have begun earlier.");
    }
    if (!field_is_null(outage, "check")) {
        const char *number = strchr(code, ' '); /* as in "status 503" */
        say(page, "Its health check \"%s\" failed: %s%s.", field_text(outage, "check"),
            meaning == NULL ? code : meaning, meaning == NULL || number == NULL ? "" : number);
    }
}

static void say_decision(const struct page *page, const json_t *move) {
    const char *reason = field_text(move, "reason");
    const char *ending = field_text(move, "ending_text");
    const char *result = field_text(move, "result");
    say(page, "The %s to %s was decided at %s by %s.%s%s", field_text(move, "kind"),
        field_text(move, "to"), TIME(move, "at"), actor_of(move),
        reason[0] == '\0' ? "" : " Reason: ", reason);
    if (ending[0] != '\0') {
        say(page, "It ended after %s: %s.", DURATION_TEXT(move, "took_ms"), ending);
    } else if (text_equal(result, "done")) {
        say(page, "It was complete after %s.", DURATION_TEXT(move, "took_ms"));
    } else {
        say(page, "It ended after %s, and was not complete (%s).", DURATION_TEXT(move, "took_ms"),
            text_equal(result, "released") ? "a person gave up a step" : result);
    }
}

static bool has_known_end(const json_t *outage) {
    const char *ending = field_text(outage, "ending");
    return !text_equal(ending, "lasts") && !text_equal(ending, "released");
}

static void say_length(const struct page *page, const json_t *outage) {
    if (has_known_end(outage)) {
        say(page, "Users were served again at %s, after %s%s.", TIME(outage, "ended_at"),
            DURATION_TEXT(outage, "lasted_ms"), is_unverified(outage) ? " (not verified)" : "");
    } else if (field_is(outage, "ending", "lasts")) {
        say(page, "The outage is not over. It has lasted %s.", DURATION_TEXT(outage, "lasted_ms"));
    } else {
        say(page, "The service was released after %s. The end of the outage is not known.",
            DURATION_TEXT(outage, "lasted_ms"));
    }
    if (field_u64(outage, "ttl_ms") > 0) {
        uint64_t sum_ms = field_u64(outage, "lasted_ms") + field_u64(outage, "ttl_ms");
        json_t *sum = json_integer((json_int_t)sum_ms);
        say(page,
            "DNS caches may %s some users to the old address for %s more, which makes %s in all.",
            has_known_end(outage) ? "have sent" : "then send", DURATION_TEXT(outage, "ttl_ms"),
            cell_duration(sum, (char[CELL_SIZE]){""}));
        json_decref(sum);
    }
}

/* Only a failover of watched databases has this key, whether it is true or false. */
static bool has_watched_loss(const json_t *move) {
    return !field_is_null(move, "lost_assumes_death");
}

static void say_loss(const struct page *page, const json_t *move) {
    if (has_watched_loss(move)) {
        say(page, "The move may have lost acknowledged writes: %s.%s", field_text(move, "lost"),
            field_true(move, "lost_assumes_death") ? " " LOSS_IF_ONLY_CUT_OFF : "");
    } else if (field_is(move, "kind", "adopt")) {
        say(page, "An adoption moves nothing. If somebody had moved the service by hand, Noctua "
                  "doesn't know which writes were lost, and users may have been served earlier.");
    } else if (field_is_null(move, "case")) {
        say(page, "Noctua knows of no write that the move lost. It sees only the databases that "
                  "the spec names.");
    } else if (field_is(move, "case", "forced")) {
        say(page,
            "The surviving database servers were forced to go on alone. Lost writes, as estimated "
            "at the decision: %s.",
            field_text(move, "lost"));
    } else {
        say(page, "No write was lost that a majority of the database servers had acknowledged. "
                  "Writes that only one server had (w:1) may have been rolled back.");
    }
}

static void say_objectives(const struct page *page, const json_t *document) {
    const json_t *outage = json_object_get(document, "outage");
    const json_t *move = json_object_get(document, "move");
    bool has_rto = json_is_object(outage) && !field_is_null(document, "rto_ms");
    bool has_database = !field_is_null(move, "case") || has_watched_loss(move);
    bool has_rpo = has_database && !field_is_null(document, "rpo_ms");
    if (has_rto) {
        bool is_over = field_u64(outage, "lasted_ms") + field_u64(outage, "ttl_ms") >
                       field_u64(document, "rto_ms");
        bool is_known = has_known_end(outage) && !field_true(outage, "began_unseen");
        say(page, "The RTO (the longest outage allowed, with DNS caches) is %s%s.",
            DURATION_TEXT(document, "rto_ms"),
            is_over                 ? ", and it was missed"
            : !is_known             ? ". Whether this outage kept to it is not known"
            : is_unverified(outage) ? ", and it was met (not verified)"
                                    : ", and it was met");
    }
    if (has_rpo) {
        bool is_over = field_u64(move, "lost_ms") > field_u64(document, "rpo_ms");
        /* Of a watched database, Noctua knows only the most that can have been lost. */
        const char *verdict =
            has_watched_loss(move) ? ", and it may have been missed" : ", and it was missed";
        say(page, "The RPO (the longest span of writes that may be lost) is %s%s.",
            DURATION_TEXT(document, "rpo_ms"),
            is_over                          ? verdict
            : field_is_null(move, "lost_ms") ? ". Whether this move kept to it is not known"
                                             : ", and it was met");
    }
    if (!has_rto && !has_rpo) {
        say(page, "The spec sets no objective that applies here.");
    }
}

/* Writes to `words` a sentence for the post-mortem's main text, about how the event affected the
 * move. Returns false for the kinds of events that only the post-mortem's appendix lists. */
static bool describe_event(const json_t *event, char words[LINE_SIZE]) {
    const char *kind = field_text(event, "kind");
    const char *reason = field_text(event, "detail");
    words[0] = '\0';
    if (text_equal(kind, "approval-wanted")) {
        (void)text_append(words, LINE_SIZE, "Noctua asked for a person's approval of the move.");
    } else if (text_equal(kind, "raising")) {
        (void)text_append(words, LINE_SIZE, "Noctua asked the standby for its copies early.");
    } else if (text_equal(kind, "would-have")) {
        (void)text_append(words, LINE_SIZE, "Noctua didn't move the service: it only observes it.");
    } else if (text_equal(kind, "blocked")) {
        const char *why = NULL;
        for (enum gate gate = 0; gate < GATE_COUNT && why == NULL; gate++) {
            why = (field_u64(event, "value") & GATE_BIT(gate)) != 0 ? gate_lay_text(gate) : NULL;
        }
        (void)text_append(words, LINE_SIZE, "Noctua didn't move the service, because %s.",
                          why == NULL ? "one of its safety rules forbade that" : why);
    } else if (text_equal(kind, "approved") || text_equal(kind, "rejected") ||
               text_equal(kind, "cancel")) {
        (void)text_append(words, LINE_SIZE, "the move was %s %s",
                          text_equal(kind, "cancel") ? "cancelled" : kind,
                          field_text(event, "text"));
    } else if (text_equal(kind, "override")) {
        (void)text_append(words, LINE_SIZE, "moves were restricted: %s", field_text(event, "text"));
    } else if (text_equal(kind, "released")) {
        (void)text_append(words, LINE_SIZE, "%s gave up the step \"%s\"%s%s",
                          field_text(event, "actor"), field_text(event, "subject"),
                          reason[0] == '\0' ? "." : ". Reason: ", reason);
    }
    return words[0] != '\0';
}

static void say_holds(const struct page *page, const json_t *document) {
    const json_t *outage = json_object_get(document, "outage");
    const json_t *events = json_object_get(document, "timeline");
    bool was_held = !field_is_null(outage, "held_step");
    bool was_unserved = !field_is_null(outage, "unserved");
    if (was_held) {
        const char *purpose = purpose_of_step(field_text(outage, "held_step"));
        say(page, "The move was held at the step \"%s\"%s%s. The step reported: %s",
            field_text(outage, "held_step"), purpose == NULL ? "" : ", which ",
            purpose == NULL ? "" : purpose, field_text(outage, "held_error"));
    }
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        char words[LINE_SIZE];
        if (describe_event(event, words) && count++ < TOLD_EVENT_MAX) {
            say(page, "At %s, %s", TIME(event, "at"), words);
        }
    }
    if (count > TOLD_EVENT_MAX) {
        say(page, "The appendix has %zu more such events.", count - TOLD_EVENT_MAX);
    }
    if (was_unserved) {
        say(page, "Although the health checks passed, users were still not served: %s",
            field_text(outage, "unserved"));
    }
    if (!was_held && !was_unserved && count == 0) {
        say(page, "No error and no wait for a person is recorded.");
    }
}

static void say_end(const struct page *page, const json_t *document) {
    const json_t *outage = json_object_get(document, "outage");
    const json_t *mend = json_object_get(document, "mended_by");
    const char *proof = field_text(outage, "verified_by");
    const char *region = field_text(outage, field_is_null(outage, "to") ? "region" : "to");
    const char *reason = field_text(mend, "reason");
    if (!has_known_end(outage)) {
        say(page, "Noctua has not seen users served again.");
        return;
    }
    if (json_is_object(mend)) {
        bool is_other =
            field_u64(mend, "epoch") != field_u64(json_object_get(document, "move"), "epoch");
        bool tells_reason = is_other && reason[0] != '\0';
        say(page, "The %s that %s began at %s (epoch %s) %s %s.%s%s",
            field_is(mend, "kind", "adopt") ? "adoption" : field_text(mend, "kind"), actor_of(mend),
            TIME(mend, "at"), EPOCH(mend),
            field_is(mend, "kind", "adopt") ? "told Noctua that users are sent to"
                                            : "sent users to",
            region, tells_reason ? " Reason: " : "", tells_reason ? reason : "");
    } else if (!field_is_null(outage, "mended_epoch")) {
        say(page, "The operation with epoch %s sent users to %s.",
            NUMBER_TEXT(outage, "mended_epoch"), region);
    } else if (field_is_null(outage, "to")) {
        say(page, "The service recovered in %s.", region);
    } else {
        say(page, "The service had moved to %s. It isn't recorded which change sent users there.",
            region);
    }
    if (text_equal(proof, "request")) {
        say(page, "Noctua verified the end: a request for the service's public URL succeeded.");
    } else if (proof[0] != '\0') {
        say(page,
            "Noctua verified the end: the name servers answered with %s, and the health "
            "checks passed there.",
            region);
    } else if (is_unverified(outage)) {
        say(page,
            "The health checks passed in %s, but the end is not verified. That takes a successful "
            "request for the public URL or, if the service has none, the right answer from a name "
            "server.",
            region);
    }
}

static const struct column timeline_columns[] = {
    {"UTC", "at", as_time},
    {"EVENT", "kind", as_text},
    {"DETAIL", "text", as_text},
    {0},
};

static void print_appendix(const struct page *page, const json_t *document) {
    const json_t *move = json_object_get(document, "move");
    heading(page, "Appendix A: steps and gates");
    say(page, "The steps were: %s.", field_text(move, "plan"));
    if (json_array_size(json_object_get(move, "gates")) > 0) {
        say(page, "The decision rested on these readings:");
        show(page, NULL, table_of_gates(move));
    }
    heading(page, "Appendix B: log entries");
    if (field_true(document, "timeline_is_cut")) {
        say(page, "Earlier events are no longer kept. The nodes' logs have them.");
    }
    show(page, NULL, table_of(timeline_columns, document, "timeline"));
}

void view_post_mortem(const json_t *document, FILE *out) {
    const struct page page = {out, true};
    const json_t *outage = json_object_get(document, "outage");
    const json_t *move = json_object_get(document, "move");
    (void)fprintf(out, "# Post-mortem: %s, %s from %s to %s (epoch %s)\n",
                  field_text(move, "service"), field_text(move, "kind"), field_text(move, "from"),
                  field_text(move, "to"), EPOCH(move));
    say(&page, "A draft. Times are UTC.");
    heading(&page, "What happened");
    if (json_is_object(outage)) {
        say_failure(&page, outage);
    }
    say_decision(&page, move);
    heading(&page, "Impact");
    if (json_is_object(outage)) {
        say_length(&page, outage);
    } else {
        say(&page, "No outage is recorded for the time of this move.");
    }
    say_loss(&page, move);
    heading(&page, "Objectives");
    say_objectives(&page, document);
    heading(&page, "What held the move");
    say_holds(&page, document);
    if (json_is_object(outage)) {
        heading(&page, "What ended the outage");
        say_end(&page, document);
    }
    (void)fputs("\n## Root cause\n\nTo be written.\n\n## What we will change\n\nTo be written.\n",
                out);
    print_appendix(&page, document);
}

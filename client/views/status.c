/* `status`: one sentence, then what needs a person, then a line for each service. */
#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "views.h"

/* `object` is a concern, or a document whose summary has the level of its worst concern. */
static bool is_urgent(const json_t *object) {
    return field_is(object, "level", "now");
}

bool status_needs_person(const json_t *document) {
    return is_urgent(document);
}

/* The escape sequences around a text in a mood's colour. Both are "" on a screen without colours.
 */
struct paint {
    const char *begin, *end;
};

static struct paint paint_for(enum mood mood, FILE *out) {
    return screen_of(out).colour ? (struct paint){screen_colour(mood), SCREEN_PLAIN}
                                 : (struct paint){"", ""};
}

void view_summary(const json_t *document, FILE *out) {
    if (field_text(document, "summary")[0] != '\0') {
        enum mood mood = field_is_null(document, "level") ? MOOD_GOOD
                         : is_urgent(document)            ? MOOD_BAD
                                                          : MOOD_CARE;
        struct paint paint = paint_for(mood, out);
        prose_print(out, "%s%s%s", paint.begin, field_text(document, "summary"), paint.end);
    }
}

static int widest_word(const json_t *concerns) {
    size_t widest = 0;
    for (size_t i = 0; i < json_array_size(concerns); i++) {
        const json_t *concern = json_array_get(concerns, i);
        size_t width = field_is_null(concern, "service") ? 0 : strlen(field_text(concern, "title"));
        widest = width > widest ? width : widest;
    }
    return (int)widest;
}

/* Whether the summary above the concerns has already offered this concern's command. A text that
 * leads up to the command, as with "To stop it", would be incomplete without it. */
static bool repeats_summary(const json_t *concern, const json_t *document) {
    const json_t *summary = json_object_get(document, "summary_parts");
    const char *purpose = field_text(summary, "purpose");
    bool has_purpose =
        purpose[0] != '\0' && strcasestr(field_text(concern, "text"), purpose) != NULL;
    bool leads_to_command = has_purpose || field_true(concern, "leads_to_command");
    return !leads_to_command && field_is(concern, "command", field_text(summary, "command"));
}

/* "vetoed  reports: by alice until 04:10:00 UTC, "bad deploy": noctuactl unveto reports"; one about
 * the group is a sentence: "NO QUORUM for 3m12s: ..." */
static void print_concerns(const json_t *document, FILE *out) {
    const json_t *concerns = json_object_get(document, "concerns");
    int widest = widest_word(concerns);
    for (size_t i = 0; i < json_array_size(concerns); i++) {
        const json_t *concern = json_array_get(concerns, i);
        const char *service = field_text(concern, "service");
        bool of_service = service[0] != '\0';
        const char *command =
            repeats_summary(concern, document) ? "" : field_text(concern, "command");
        struct paint paint = paint_for(is_urgent(concern) ? MOOD_BAD : MOOD_CARE, out);
        prose_print(out, "%s%-*s%s%s%s%s%s%s%s", paint.begin, of_service ? widest : 0,
                    field_text(concern, "title"), paint.end, of_service ? "  " : " ", service,
                    of_service ? ": " : "", field_text(concern, "text"),
                    command[0] == '\0' ? "" : ": ", command);
    }
}

/* Counts the services from position `first` to before `end` that the same rows hold as `service`.
 */
static size_t count_held_alike(const json_t *services, const json_t *service, size_t first,
                               size_t end) {
    size_t count = 0;
    for (size_t i = first; i < end; i++) {
        count += json_equal(json_object_get(json_array_get(services, i), "rule_rows"),
                            json_object_get(service, "rule_rows"));
    }
    return count;
}

/* In a regional outage, the same rows may hold many services, so each line stands for all of them.
 */
static void print_rule_rows(const json_t *services, FILE *out) {
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        if (count_held_alike(services, service, 0, i) > 0) {
            continue;
        }
        char head[CELL_SIZE] = "";
        size_t others = count_held_alike(services, service, i + 1, json_array_size(services));
        if (others == 0) {
            (void)TEXT_APPEND(head, "%s: ", field_text(service, "name"));
        } else {
            (void)TEXT_APPEND(head, "%s and %zu more: ", field_text(service, "name"), others);
        }
        view_rule_rows(service, head, "holds", out);
    }
}

/* "users served in ~53s + scale-up", or why the service would stay. During a move, the summary
 * has the time. */
static const char *as_outlook(struct cell *cell) {
    const json_t *served = json_object_get(cell->row, "served");
    char on_top[CELL_SIZE] = "";
    if (!json_is_object(served) || field_is_null(cell->row, cell->key)) {
        return as_text(cell);
    }
    const json_t *parts = json_object_get(served, "on_top");
    for (size_t i = 0; i < json_array_size(parts); i++) {
        const char *part = line_of(json_array_get(parts, i));
        (void)TEXT_APPEND(on_top, " + %s", text_equal(part, "copies") ? "scale-up" : part);
    }
    return cell_printf(cell, "users served in ~%" PRIu64 "s%s", field_u64(served, "in_ms") / 1000,
                       on_top);
}

/* In the document, the state "moving" stands for any operation, and "confirming" lasts until the
 * failover begins. People get the more exact word. */
static const char *as_state(struct cell *cell) {
    const json_t *row = cell->row;
    const char *state = as_text(cell);
    const char *activity = view_activity(field_text(json_object_get(row, "move"), "kind"));
    const char *action = field_text(json_object_get(row, "next"), "action");
    if (text_equal(state, "moving") && activity != NULL) {
        return activity;
    }
    if (!text_equal(state, "confirming")) {
        return state;
    }
    return text_equal(action, "wait")   ? "waits for approval"
           : text_equal(action, "stay") ? "down"
                                        : state;
}

static const struct column service_columns[] = {
    {"SERVICE", "name", as_text},
    {"ACTIVE", "active", as_text},
    {"EPOCH", "epoch", as_number},
    {"MODE", "mode", as_text},
    {"STATE", "state", as_state},
    {"TARGET", "target", as_text},
    {"LAG", "lag_ms", as_duration},
    {"IF ACTIVE DIED NOW", "if_active_died", as_outlook},
    {0},
};

/* In the document, "on" only means that nothing stops the automation of the whole group. */
static const char *automation_words(const json_t *document) {
    const char *word = field_text(document, "automation");
    const json_t *services = json_object_get(document, "services");
    size_t observed = rows_count(services, "mode", "observe");
    if (observed == 0 || !text_equal(word, "on")) {
        return word;
    }
    return observed == json_array_size(services) ? "only observes" : "on, except in mode observe";
}

void view_status(const json_t *document, FILE *out) {
    const json_t *nodes = json_object_get(document, "nodes");
    const char *leader = field_text(document, "leader");
    view_summary(document, out);
    (void)fprintf(out, "%s  leader %s  nodes %" PRIu64 "/%" PRIu64 "  automation %s",
                  field_text(document, "cluster"), leader[0] == '\0' ? "none" : leader,
                  field_u64(nodes, "seen"), field_u64(nodes, "total"), automation_words(document));
    if (field_true(document, "stale")) {
        (void)fprintf(out, "  STALE: as of %s ago", DURATION_TEXT(document, "age_ms"));
    }
    (void)fputc('\n', out);
    view_line(document, "caches", out);
    print_concerns(document, out);
    print_rule_rows(json_object_get(document, "services"), out);
    table_show(table_of(service_columns, document, "services"), out);
    if (field_u64(nodes, "seen") < field_u64(nodes, "total") &&
        rows_count(json_object_get(document, "concerns"), "word", "too few observers") == 0) {
        view_line(document, "outlook", out);
    }
    if (json_array_size(json_object_get(document, "services")) == 0) {
        view_lack_of(document, "service", out);
    }
}

/* What runs a service in each region, and is scaled with its moves. What is the same for every kind
 * is read here; each kind's own section is in driver/KIND/section.c. */
#include "reader.h"

#define READY_MIN_MS (UINT64_C(10) * 1000)
#define READY_MAX_MS (UINT64_C(30) * 60 * 1000)

#define CAPACITY_KINDS_ONLY

static const struct capacity_section *const sections[] = {
#define X(number, NAME, word, ...) &word##_section,
#include "core/target_kinds.def"
};

#define AT(member) VALUE_AT(struct spec_capacity, member)

static const char *const ready_by_words[] = {"platform", "load_balancer", NULL};

/* The kinds come first, in the order of `sections`. */
static const struct value_row capacity_rows[] = {
#define X(number, NAME, word, what, ...) {#word, VALUE_OTHER, .doc = (what), .table = &word##_keys},
#include "core/target_kinds.def"
    {"replicas", VALUE_NUMBER_OR_WORD, AT(replicas), .low = 1, .high = COPIES_MAX,
     .zero_word = "match", .standard = "match",
     .doc = "how many copies a move asks for. `match`: the active region's 24-hour peak plus 10 %"},
    {"minimum", VALUE_NUMBER, AT(minimum), .low = 1, .high = COPIES_MAX, .standard = "1",
     .doc = "the fewest copies that a move asks for"},
    {"enough", VALUE_PERCENT, AT(enough_percent), .standard = "50%",
     .doc = "how many of the copies must be ready before a failover sends users there"},
    {"ready_within", VALUE_DURATION, AT(ready_within_ms), .low = READY_MIN_MS, .high = READY_MAX_MS,
     .standard = "3m",
     .doc = "the longest time that a failover waits for `enough`. A switchover that isn't ready by "
            "then doesn't begin"},
    {"ready_by", VALUE_WORD, AT(ready_by), .words = ready_by_words, .standard = "platform",
     .doc = "who says that a copy is ready"},
    {"standby", VALUE_NUMBER_OR_WORD, AT(standby), .high = COPIES_MAX, .zero_word = "none",
     .standard = "none",
     .doc = "how many copies `noctuactl capacity SERVICE --standby` leaves in a region where the "
            "service isn't active"},
    {"try", VALUE_OTHER, .schema = "{\"type\": \"boolean\"}",
     .doc = "whether a try raises this capacity; default: true, but workers with `standby: 0` need "
            "the key"},
};
const struct value_table spec_capacity_keys = {capacity_rows, ARRAY_LENGTH(capacity_rows),
                                               "a capacity"};

static void check_ready_by(const struct service_reader *s, const struct yaml_node *node,
                           const struct capacity_section *section, enum ready_by ready_by) {
    if (ready_by == READY_BY_LOAD_BALANCER && section->instead_of_balancer != NULL) {
        find_error_at_key(s->findings, yaml_find(node, "ready_by"),
                          "ready_by: `%s` can't ask a load balancer. %s", section->word,
                          section->instead_of_balancer);
    }
}

/* Reads the section that says what is to be scaled. A capacity must have exactly one. */
static void read_section(const struct service_reader *s, const struct yaml_node *node,
                         struct spec_capacity *capacity) {
    static const char words[] = ""
#define X(number, NAME, word, ...) " `" #word ": {...}`"
#include "core/target_kinds.def"
        ;
    struct value_choice kind =
        value_table_choose(&spec_capacity_keys, ARRAY_LENGTH(sections), node);
    if (kind.second != NULL) {
        find_error_at_key(s->findings, kind.second, "'%.64s' is %s already; make two of it",
                          node->key->text, sections[kind.row]->word);
    } else if (kind.chosen == NULL) {
        find_error_at_key(s->findings, node,
                          "'%.64s' doesn't say what is to be scaled: add one of%s", node->key->text,
                          words);
    } else {
        capacity->kind = sections[kind.row]->kind;
        sections[kind.row]->read(s, kind.chosen, capacity->settings);
        check_ready_by(s, node, sections[kind.row], capacity->ready_by);
    }
}

static void read_try(const struct service_reader *s, const struct yaml_node *node,
                     struct spec_capacity *capacity) {
    struct choice {
        bool is_tried;
    } choice = {false};
    const struct value_row row = {"try", VALUE_BOOL, VALUE_AT(struct choice, is_tried)};
    if (node == NULL || reader_text(s, node, "try") == NULL) {
        return;
    }
    value_read_text(&row, node, &choice, s->findings);
    capacity->tried = choice.is_tried ? TRIED_ALWAYS : TRIED_NEVER;
}

static void read_one(const struct service_reader *s, const struct yaml_node *node) {
    struct spec_service *service = s->service;
    if (service->capacity_count == CAPACITY_MAX) {
        find_error_at_key(s->findings, node, "more than %d capacities in one service",
                          CAPACITY_MAX);
        return;
    }
    s->places->capacity[service->capacity_count] = node;
    struct spec_capacity *capacity = &service->capacity[service->capacity_count++];
    if (!text_is_name(node->key->text, NAME_SIZE - 1 - CAPACITY_STEP_PREFIX) ||
        !TEXT_COPY(capacity->name, node->key->text)) {
        find_error_at_key(s->findings, node,
                          "'%.64s' is not a name: at most %d of a-z, 0-9 and inside - _ .",
                          node->key->text, NAME_SIZE - 1 - CAPACITY_STEP_PREFIX);
    }
    if (!value_table_read(&spec_capacity_keys, node, node, capacity, s->findings)) {
        return;
    }
    capacity->has_standby = !yaml_is_none(yaml_find(node, "standby"));
    read_try(s, yaml_find(node, "try"), capacity);
    read_section(s, node, capacity);
}

void read_capacity(const struct service_reader *s, const struct yaml_node *node) {
    if (yaml_is_none(node) || !reader_expect_mapping(s->findings, node)) {
        return;
    }
    for (const struct yaml_node *one = node->first; one != NULL; one = one->next) {
        read_one(s, one);
    }
}

/* What runs a service in each region, and is scaled with its moves. What is the same for every kind
 * is read here; each kind's own section is in driver/KIND/section.c. */
#include "reader.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define READY_MIN_MS (UINT64_C(10) * 1000)
#define READY_MAX_MS (UINT64_C(30) * 60 * 1000)

#define CAPACITY_KINDS_ONLY

static const struct capacity_section *const sections[] = {
#define X(number, NAME, word, ...) &word##_section,
#include "core/target_kinds.def"
};

#define AT(member) VALUE_AT(struct spec_capacity, member)

static const struct value_row capacity_rows[] = {
#define X(number, NAME, word, what) {#word, VALUE_OTHER, .doc = (what), .table = &word##_keys},
#include "core/target_kinds.def"
    {"replicas", VALUE_OTHER, .standard = "match",
     .doc =
         "how many replicas a move asks for. `match`: the active region's 24-hour peak plus 10 %",
     .schema = "{\"anyOf\": [{\"const\": \"match\"}, {\"type\": \"integer\", \"minimum\": 1}]}"},
    {"minimum", VALUE_NUMBER, AT(minimum), .low = 1, .high = COPIES_MAX, .standard = "1",
     .doc = "the fewest replicas that a move asks for"},
    {"enough", VALUE_OTHER, .standard = "50%",
     .doc = "how many of the replicas must be ready before a failover sends users there",
     .schema = "{\"type\": \"string\", \"pattern\": \"^[0-9]+%$\"}"},
    {"ready_within", VALUE_DURATION, AT(ready_within_ms), .low = READY_MIN_MS, .high = READY_MAX_MS,
     .standard = "3m",
     .doc = "the longest time that a failover waits for `enough`. A switchover that isn't ready by "
            "then doesn't begin"},
    {"standby", VALUE_OTHER, .standard = "none",
     .doc = "how many replicas `noctuactl capacity SERVICE --standby` leaves in a region where the "
            "service isn't active",
     .schema = "{\"anyOf\": [{\"const\": \"none\"}, {\"type\": \"integer\", \"minimum\": 0}]}"},
};
const struct value_table spec_capacity_keys = {capacity_rows, ARRAY_LENGTH(capacity_rows),
                                               "a capacity"};

static bool is_word(const struct yaml_node *node, const char *word) {
    return node == NULL || yaml_is_null(node) ||
           (node->kind == YAML_SCALAR && text_equal(node->text, word));
}

bool read_count(const struct service_reader *s, const struct yaml_node *node, const char *unit,
                uint32_t low, uint32_t high, uint32_t *ret) {
    const char *what = node->key->text;
    const char *text = reader_text(s->reader, node, what);
    if (text == NULL) {
        return false;
    }
    size_t digits = strspn(text, "0123456789");
    unsigned long value = digits > 0 && digits < 9 ? strtoul(text, NULL, 10) : 0;
    if (digits == 0 || digits > 8 || !text_equal(text + digits, unit) || value < low ||
        value > high) {
        find_error(s->reader->findings, node, "%s: '%.64s' is no number from %u%s to %u%s", what,
                   text, (unsigned)low, unit, (unsigned)high, unit);
        return false;
    }
    *ret = (uint32_t)value;
    return true;
}

static void read_numbers(const struct service_reader *s, const struct yaml_node *node,
                         struct spec_capacity *capacity) {
    const struct yaml_node *replicas = yaml_find(node, "replicas");
    const struct yaml_node *enough = yaml_find(node, "enough");
    const struct yaml_node *standby = yaml_find(node, "standby");
    capacity->enough_percent = 50;
    if (!is_word(replicas, "match")) {
        (void)read_count(s, replicas, "", 1, COPIES_MAX, &capacity->replicas);
    }
    if (enough != NULL && !yaml_is_null(enough)) {
        (void)read_count(s, enough, "%", 0, 100, &capacity->enough_percent);
    }
    if (!is_word(standby, "none")) {
        capacity->has_standby = read_count(s, standby, "", 0, COPIES_MAX, &capacity->standby);
    }
}

/* The one kind that it is of; NULL, with a finding: none, or several. */
static const struct yaml_node *find_section(const struct service_reader *s,
                                            const struct yaml_node *node,
                                            const struct capacity_section **ret_section) {
    const struct yaml_node *found = NULL;
    for (size_t i = 0; i < ARRAY_LENGTH(sections); i++) {
        const struct yaml_node *section = yaml_find(node, sections[i]->word);
        if (section != NULL && found != NULL) {
            find_error_at_key(s->reader->findings, section, "'%.64s' is %s already; make two of it",
                              node->key->text, found->key->text);
            return NULL;
        }
        if (section != NULL) {
            found = section;
            *ret_section = sections[i];
        }
    }
    if (found == NULL) {
        static const char words[] = ""
#define X(number, NAME, word, ...) " `" #word ": {...}`"
#include "core/target_kinds.def"
            ;
        find_error_at_key(s->reader->findings, node,
                          "'%.64s' doesn't say what is to be scaled: add one of%s", node->key->text,
                          words);
    }
    return found;
}

static void read_one(const struct service_reader *s, const struct yaml_node *node) {
    struct spec_service *service = s->service;
    if (service->capacity_count == CAPACITY_MAX) {
        find_error_at_key(s->reader->findings, node, "more than %d capacities in one service",
                          CAPACITY_MAX);
        return;
    }
    s->places->capacity[service->capacity_count] = node;
    struct spec_capacity *capacity = &service->capacity[service->capacity_count++];
    const struct capacity_section *section = NULL;
    if (!text_is_name(node->key->text, NAME_SIZE - 1 - CAPACITY_STEP_PREFIX) ||
        !TEXT_COPY(capacity->name, node->key->text)) {
        find_error_at_key(s->reader->findings, node,
                          "'%.64s' is not a name: at most %d of a-z, 0-9 and inside - _ .",
                          node->key->text, NAME_SIZE - 1 - CAPACITY_STEP_PREFIX);
    }
    if (!value_table_read(&spec_capacity_keys, node, node, capacity, s->reader->findings)) {
        return;
    }
    read_numbers(s, node, capacity);
    const struct yaml_node *own = find_section(s, node, &section);
    if (own != NULL) {
        capacity->kind = section->kind;
        section->read(s, own, capacity->settings);
    }
}

void read_capacity(const struct service_reader *s, const struct yaml_node *node) {
    if (node == NULL || yaml_is_null(node) || is_word(node, "none") ||
        !reader_is_mapping(s->reader, node, "capacity")) {
        return;
    }
    for (const struct yaml_node *one = node->first; one != NULL; one = one->next) {
        read_one(s, one);
    }
}

/* Reads the DNS records of a zone (dns.c): their kind, their types, and their value in each
 * region. */
#include "reader.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "config/alias_zone.h"
#include "config/control.h"

#define TTL_MAX_MS (24 * 60 * 60 * UINT64_C(1000))
#define TTL_WARNING_S 60
#define OWN_ZONE_TTL_MS 10000
#define SET_IDENTIFIER_MAX 128 /* Route 53 API reference, ResourceRecordSet */
#define TXT_STRING_MAX 255     /* RFC 1035, section 3.3 */

static_assert(RECORD_VALUE_SIZE >= DNS_NAME_SIZE, "reader_dns_name writes into a record's value");

static const char *const type_words[] = {"A", "AAAA", "TXT", NULL};
static const char *const routing_words[] = {"simple", "weighted", "failover", NULL};

/* Values of a record that the table reads, before they are converted for struct spec_record. */
struct record_text {
    uint64_t ttl_ms;
    enum record_routing routing;
};

/* The first three keys are in the order of enum record_kind. */
static const struct value_row record_rows[] = {
    {"alias", VALUE_OTHER, .doc = "the target for each region: a DNS name or {name, zone_id}",
     .by_name = true, .schema = SCHEMA_STRING_OR_MAPPING},
    {"cname", VALUE_OTHER, .doc = "the target for each region", .by_name = true},
    {"values", VALUE_OTHER, .doc = "the values for each region", .by_name = true,
     .schema = "{\"type\": [\"string\", \"number\", \"array\"]}"},
    {"type", VALUE_OTHER, .doc = "A, AAAA or TXT", .words = type_words},
    {"types", VALUE_OTHER,
     .doc = "[A, AAAA], for a name with records of both types; each of `values` goes to the type "
            "that it fits",
     .schema = "{\"type\": \"array\", \"items\": {\"enum\": [\"A\", \"AAAA\", \"TXT\"]}}"},
    {"ttl", VALUE_DURATION, VALUE_AT(struct record_text, ttl_ms), .low = 1000, .high = TTL_MAX_MS,
     .standard = "60s",
     .doc = "how long a resolver may cache the record; each move writes this TTL. The default in "
            "an own zone is `10s`"},
    {"routing", VALUE_WORD, VALUE_AT(struct record_text, routing), .words = routing_words,
     .standard = "simple",
     .doc = "the record's Route 53 routing policy; both records of a failover pair need a health "
            "check, unless they are aliases"},
    {"sets", VALUE_OTHER, .doc = "the set identifier for each region", .by_name = true,
     .schema = SCHEMA_TEXT},
};
const struct value_table spec_record_keys = {record_rows, ARRAY_LENGTH(record_rows), "a record"};

#define TYPE_MAX 2
struct record_reader {
    const struct service_reader *s;
    const struct yaml_node *node;
    struct spec_record record; /* without its type; a copy is stored for each of `types` */
    const char *types[TYPE_MAX];
    uint32_t type_count;
};

/* Finds the region in the name of a load balancer: NAME.REGION.elb.amazonaws.com or
 * NAME.elb.REGION.amazonaws.com. Returns false if the name has another form. */
static bool region_of_target(const char *target, char region[NAME_SIZE]) {
    static const char suffix[] = ".amazonaws.com";
    char head[DNS_NAME_SIZE] = "";
    size_t length = strlen(target);
    if (length <= strlen(suffix) || !text_ends_with(target, suffix)) {
        return false;
    }
    (void)snprintf(head, sizeof head, "%.*s", (int)(length - strlen(suffix)), target);
    char *dot = strrchr(head, '.');
    if (dot != NULL && text_equal(dot, ".elb")) {
        *dot = '\0';
        dot = strrchr(head, '.');
        return text_copy(region, NAME_SIZE, dot == NULL ? head : dot + 1);
    }
    return dot != NULL && text_copy(region, NAME_SIZE, dot + 1);
}

static void read_target(struct record_reader *r, uint32_t region, const struct yaml_node *node,
                        const char *what) {
    const char *text = reader_plain_text(r->s, node, what);
    const char *wanted = r->s->spec->regions[region].name;
    char *target = r->record.value[region].text;
    char found[NAME_SIZE];
    if (text == NULL || !reader_dns_name(r->s, node, text, target, what)) {
        return;
    }
    /* Released versions refuse this only in regions whose names begin with two letters, and a spec
     * that they accept must stay valid. */
    if (region_of_target(target, found) && control_is_aws_region(found) &&
        control_is_aws_region(wanted) && wanted[2] == '-' && !text_equal(found, wanted)) {
        find_error(r->s->findings, node, "%s points to a load balancer in %s", wanted, found);
    }
}

/* Route 53 needs the hosted zone of an alias's target. An unknown zone is refused now, so that it
 * can't make a move fail later. */
static void check_alias_zone(const struct record_reader *r, uint32_t region,
                             const struct yaml_node *node) {
    const char *name = r->record.value[region].text;
    if (name[0] != '\0' && alias_zone_find(name) == NULL) {
        find_error(r->s->findings, node,
                   "Noctua doesn't know the hosted zone of %.100s; write {name: %.100s, zone_id: "
                   "Z...}, with this zone's own id if the name lies in this zone",
                   name, name);
    }
}

/* Reads an alias's target, which is a DNS name or {name, zone_id}. */
static void read_alias(struct record_reader *r, uint32_t region, const struct yaml_node *node) {
    if (node->kind != YAML_MAPPING) {
        read_target(r, region, node, "alias");
        check_alias_zone(r, region, node);
        return;
    }
    const struct yaml_node *name = yaml_find(node, "name");
    const struct yaml_node *zone = yaml_find(node, "zone_id");
    for (const struct yaml_node *key = node->first; key != NULL; key = key->next) {
        if (key != name && key != zone) {
            find_error_at_key(r->s->findings, key,
                              "unknown key '%.64s' in an alias; there are name and zone_id",
                              key->key->text);
        }
    }
    if (name == NULL) {
        find_error_at_key(r->s->findings, node, "an alias needs 'name': the target's DNS name");
    } else {
        read_target(r, region, name, "name");
    }
    if (zone != NULL && !reader_is_zone_id(zone->text)) {
        find_error(r->s->findings, zone, "zone_id: the id of a hosted zone, as in Z1234567890ABC");
    } else if (zone != NULL) {
        (void)TEXT_COPY(r->record.value[region].zone_id, zone->text);
    } else if (name != NULL) {
        check_alias_zone(r, region, name);
    }
}

/* A TXT value without quotes is always valid, because Noctua quotes it when it is sent. A value
 * that begins with a quote must be a list of well-formed quoted strings. */
static bool is_text_value(const char *text) {
    if (text[0] != '"') {
        return true;
    }
    while (*text != '\0') {
        size_t length = 0;
        if (*text++ != '"') {
            return false;
        }
        for (; *text != '"'; length++) {
            bool octal = text[0] == '\\' && text[1] >= '0' && text[1] <= '3';
            for (int i = octal ? 4 : text[0] == '\\' ? 2 : 1; i > 0; i--) {
                if (*text++ == '\0') {
                    return false;
                }
            }
        }
        text++;
        text += strspn(text, " ");
        if (length > TXT_STRING_MAX) {
            return false;
        }
    }
    return true;
}

static bool is_address(const char *type, const char *text) {
    unsigned char binary[16];
    return inet_pton(text_equal(type, "A") ? AF_INET : AF_INET6, text, binary) == 1;
}

static const char *address_name(const char *type) {
    return text_equal(type, "A") ? "IPv4" : "IPv6";
}

/* Checks that the value is an address of one of the record's types. Any value passes for TXT. */
static bool check_address(const struct record_reader *r, const struct yaml_node *node,
                          const char *text) {
    const char *type = r->types[0];
    bool either = r->type_count == TYPE_MAX;
    if (text_equal(type, "TXT") || is_address(type, text) ||
        (either && is_address(r->types[1], text))) {
        return true;
    }
    if (either) {
        find_error(r->s->findings, node, "values: '%.60s' isn't an IPv4 or IPv6 address", text);
    } else {
        find_error(r->s->findings, node,
                   "values: '%.60s' isn't an %s address, and type %s needs one", text,
                   address_name(type), type);
    }
    return false;
}

static void add_value(struct record_reader *r, uint32_t region, const struct yaml_node *node) {
    const char *text = reader_plain_text(r->s, node, "values");
    if (text == NULL || !check_address(r, node, text)) {
        return;
    }
    if (strchr(text, '\n') != NULL) {
        find_error(r->s->findings, node, "values: one line each");
        return;
    }
    if (text_equal(r->types[0], "TXT") && !is_text_value(text)) {
        find_error(r->s->findings, node,
                   "values: a TXT value with its own quotes is one or more \"strings\" of at most "
                   "%d characters; without quotes, Noctua quotes and splits it",
                   TXT_STRING_MAX);
        return;
    }
    char *to = r->record.value[region].text;
    size_t used = strlen(to);
    if (!text_append(to, RECORD_VALUE_SIZE, "%s%s", used > 0 ? "\n" : "", text)) {
        to[used] = '\0';
        find_error(r->s->findings, node, "values: more than %d characters in all",
                   RECORD_VALUE_SIZE - 1);
    }
}

static void read_values(struct record_reader *r, uint32_t region, const struct yaml_node *node) {
    if (node->kind == YAML_SEQUENCE && node->first == NULL) {
        find_error(r->s->findings, node, "values: at least one");
        return;
    }
    for (const struct yaml_node *item = yaml_first_item(node); item != NULL;
         item = yaml_next_item(node, item)) {
        add_value(r, region, item);
    }
}

static void read_set(struct record_reader *r, uint32_t region, const struct yaml_node *node) {
    const char *text = reader_text(r->s, node, "sets");
    if (text != NULL && strlen(text) > SET_IDENTIFIER_MAX) {
        find_error(r->s->findings, node, "sets: at most %d characters", SET_IDENTIFIER_MAX);
    } else if (text != NULL) {
        memset(r->record.value[region].set_identifier, 0, REASON_SIZE);
        (void)TEXT_COPY(r->record.value[region].set_identifier, text);
    }
}

static void read_sets(struct record_reader *r) {
    const struct spec *spec = r->s->spec;
    const struct yaml_node *sets = yaml_find(r->node, "sets");
    if (r->record.routing == ROUTING_SIMPLE) {
        if (sets != NULL) {
            find_error_at_key(
                r->s->findings, sets,
                "sets: a simple record has none; write routing: weighted or failover");
        }
        return;
    }
    uint32_t count = 0;
    for (uint32_t region = 0; region < spec->region_count; region++) {
        if (reader_may_serve(r->s, region)) {
            (void)TEXT_COPY(r->record.value[region].set_identifier, spec->regions[region].name);
            count++;
        }
    }
    if (r->record.routing == ROUTING_FAILOVER && count != 2) {
        find_error(r->s->findings, yaml_find(r->node, "routing"),
                   "routing: failover is for two regions, one primary and one secondary; this "
                   "service has %u",
                   count);
    }
    if (sets != NULL && reader_expect_mapping(r->s->findings, sets)) {
        struct region_value values[REGION_MAX];
        for (uint32_t i = 0, given = reader_by_region(r->s, sets, values); i < given; i++) {
            read_set(r, values[i].region, values[i].node);
        }
    }
    for (uint32_t a = 0; a < spec->region_count; a++) {
        for (uint32_t b = 0; b < a; b++) {
            const char *id = r->record.value[a].set_identifier;
            if (id[0] != '\0' && text_equal(id, r->record.value[b].set_identifier)) {
                find_error(r->s->findings, sets, "sets: %s and %s have one identifier",
                           spec->regions[b].name, spec->regions[a].name);
            }
        }
    }
}

static void add_type(struct record_reader *r, const struct yaml_node *node) {
    const char *text = reader_text(r->s, node, "type");
    if (text == NULL) {
        return;
    }
    bool is_alias = r->record.kind == RECORD_ALIAS;
    bool is_txt = text_equal(text, "TXT") && !is_alias;
    /* A record may have two types only if they are A and AAAA. */
    bool makes_pair = r->type_count == 1 && !is_txt && !text_equal(r->types[0], "TXT") &&
                      !text_equal(r->types[0], text);
    if (text_equal(text, "CNAME")) {
        find_error(r->s->findings, node,
                   "type: for a CNAME write `cname: {REGION: target}`, without type and values");
    } else if (!is_txt && !text_equal(text, "A") && !text_equal(text, "AAAA")) {
        find_error(r->s->findings, node, "type: '%.20s' is not %s", text,
                   is_alias ? "A or AAAA" : "A, AAAA or TXT");
    } else if (r->type_count > 0 && !makes_pair) {
        find_error(r->s->findings, node, "types: %s is one too many", text);
    } else {
        r->types[r->type_count++] = text;
    }
}

/* Reads `type` or `types`. Returns false if the type stays unknown, so that the values can't be
 * checked. */
static bool read_types(struct record_reader *r) {
    const struct yaml_node *type = yaml_find(r->node, "type");
    const struct yaml_node *types = yaml_find(r->node, "types");
    const struct yaml_node *given = type != NULL ? type : types;
    if (type != NULL && types != NULL) {
        find_error_at_key(r->s->findings, types, "types: write either `type` or `types`");
        return false;
    }
    if (r->record.kind == RECORD_CNAME) {
        r->types[r->type_count++] = "CNAME";
        if (given != NULL) {
            find_error_at_key(r->s->findings, given, "type: a cname is of type CNAME");
        }
        return true;
    }
    if (given == NULL && r->record.kind == RECORD_ALIAS) {
        r->types[r->type_count++] = "A";
        return true;
    }
    if (given == NULL) {
        find_error_at_key(r->s->findings, r->node, "values need 'type': A, AAAA or TXT");
        return false;
    }
    for (const struct yaml_node *item = yaml_first_item(given); item != NULL;
         item = yaml_next_item(given, item)) {
        add_type(r, item);
    }
    return r->type_count > 0;
}

/* Reads the record's name, which may be a wildcard: "*.nocturnal.com", or "\052.nocturnal.com" as
 * Route 53 lists it. Returns false after a finding. */
static bool read_name(struct record_reader *r) {
    const struct yaml_node *key = r->node->key;
    bool is_wildcard = text_starts_with(key->text, "*.") || text_starts_with(key->text, "\\052.");
    char rest[DNS_NAME_SIZE];
    if (!reader_dns_name(r->s, key, is_wildcard ? strchr(key->text, '.') + 1 : key->text, rest,
                         "records")) {
        return false;
    }
    bool fits =
        text_append(r->record.name, DNS_NAME_MAX + 1, "%s%s", is_wildcard ? "*." : "", rest);
    if (!fits) {
        find_error(r->s->findings, key, "records: '%.100s' isn't a DNS name", key->text);
    }
    return fits;
}

/* Sets the record's kind, and returns the value of its `alias`, `cname` or `values`. Unless the
 * record has exactly one of these keys, adds a finding and returns NULL. */
static const struct yaml_node *find_kind(struct record_reader *r) {
    struct value_choice kind = value_table_choose(&spec_record_keys, RECORD_VALUES + 1, r->node);
    if (kind.second != NULL) {
        find_error_at_key(r->s->findings, kind.second,
                          "%s: a record has one of alias, cname and values; this one also has %s",
                          kind.second->key->text, record_rows[kind.row].key);
        return NULL;
    }
    if (kind.chosen == NULL) {
        find_error_at_key(r->s->findings, r->node,
                          "record '%.80s' needs alias, cname or values, by region",
                          r->node->key->text);
    }
    r->record.kind = (enum record_kind)kind.row;
    return kind.chosen;
}

static void check_ttl(const struct record_reader *r, const struct record_text *text) {
    const struct yaml_node *ttl = yaml_find(r->node, "ttl");
    if (ttl == NULL) {
        return;
    }
    if (r->record.kind == RECORD_ALIAS) {
        find_error_at_key(r->s->findings, ttl, "ttl: an alias has none of its own; take it out");
    } else if (text->ttl_ms % 1000 != 0) {
        find_error(r->s->findings, ttl, "ttl: whole seconds only");
    } else if (text->ttl_ms / 1000 > TTL_WARNING_S) {
        find_warning(r->s->findings, ttl,
                     "ttl: resolvers keep the old answer for %u s after a move; 60s or less",
                     (unsigned)(text->ttl_ms / 1000));
    }
}

/* With `types: [A, AAAA]`, the values mix IPv4 and IPv6. Keeps only the addresses that fit this
 * record's type. */
static void keep_own_values(const struct record_reader *r, struct spec_record *record) {
    const struct spec *spec = r->s->spec;
    for (uint32_t region = 0; region < spec->region_count; region++) {
        const char *from = r->record.value[region].text;
        char *to = record->value[region].text;
        memset(to, 0, RECORD_VALUE_SIZE);
        for (const char *at = from; *at != '\0'; at += *at == '\n') {
            int length = (int)strcspn(at, "\n");
            bool is_v6 = memchr(at, ':', (size_t)length) != NULL;
            if (is_v6 == text_equal(record->type, "AAAA")) {
                (void)text_append(to, RECORD_VALUE_SIZE, "%s%.*s", to[0] != '\0' ? "\n" : "",
                                  length, at);
            }
            at += length;
        }
        if (from[0] != '\0' && to[0] == '\0') {
            find_error(r->s->findings, yaml_find(r->node, "values"),
                       "values: %s has no %s address, and type %s needs one",
                       spec->regions[region].name, address_name(record->type), record->type);
        }
    }
}

static void store_record(const struct record_reader *r) {
    struct spec_service *service = r->s->service;
    for (uint32_t i = 0; i < r->type_count; i++) {
        if (service->record_count == RECORD_MAX) {
            find_error_at_key(r->s->findings, r->node, "more than %d records in a service",
                              RECORD_MAX);
            return;
        }
        r->s->places->records[service->record_count] = r->node;
        struct spec_record *record = &service->records[service->record_count++];
        memcpy(record, &r->record, sizeof *record);
        (void)TEXT_COPY(record->type, r->types[i]);
        if (r->record.kind == RECORD_VALUES && r->type_count > 1) {
            keep_own_values(r, record);
        }
    }
}

void read_record(const struct service_reader *s, uint32_t zone, const struct yaml_node *node) {
    struct record_reader r;
    memset(&r, 0, sizeof r); /* padding as well: records are compared as bytes */
    r.s = s;
    r.node = node;
    r.record.zone = zone;
    struct record_text text = {0};
    if (!read_name(&r) || !reader_expect_mapping(s->findings, node) ||
        !value_table_read(&spec_record_keys, node, node, &text, s->findings)) {
        return;
    }
    if (reader_is_own_zone(s, zone)) {
        if (!check_own_record(s, node, r.record.name, &s->service->zones[zone])) {
            return;
        }
        text.ttl_ms = yaml_find(node, "ttl") == NULL ? OWN_ZONE_TTL_MS : text.ttl_ms;
    }
    const struct yaml_node *values = find_kind(&r);
    if (values == NULL || !read_types(&r)) {
        return;
    }
    r.record.routing = text.routing;
    r.record.ttl_s = r.record.kind == RECORD_ALIAS ? 0 : (uint32_t)(text.ttl_ms / 1000);
    check_ttl(&r, &text);
    struct region_value list[REGION_MAX];
    uint32_t count =
        reader_expect_mapping(s->findings, values) ? reader_by_region(s, values, list) : 0;
    for (uint32_t i = 0; i < count; i++) {
        if (r.record.kind == RECORD_ALIAS) {
            read_alias(&r, list[i].region, list[i].node);
        } else if (r.record.kind == RECORD_CNAME) {
            read_target(&r, list[i].region, list[i].node, "cname");
        } else {
            read_values(&r, list[i].region, list[i].node);
        }
    }
    read_sets(&r);
    store_record(&r);
}

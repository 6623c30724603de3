#include "route53_parse.h"

#include <assert.h>
#include <expat.h>
#include <stdio.h>
#include <string.h>

#include "alloc.h"
#include "base/text.h"

#define ROUTE53_DEPTH_MAX 16
/* Between namespace and local name, as expat gives them. */
#define ROUTE53_SEPARATOR '|'

struct parser;

/* An element that a request may contain. No two elements have the same name. */
struct schema_row {
    const char *parent; /* "" for the root element */
    const char *name;
    bool required;
    bool repeated;
    bool (*read)(struct parser *parser, const char *text); /* NULL if the element has children */
};

struct parser {
    XML_Parser expat;
    struct change_batch batch;
    struct aws_refusal *refusal;
    bool refused;
    struct {
        const struct schema_row *row;
        uint64_t seen; /* bits of the rows of its children so far */
    } stack[ROUTE53_DEPTH_MAX];
    size_t depth;
    struct buffer text; /* of the leaf that is open */
    enum change_action action;
    struct record_set *set; /* the one that is being read */
};

/* Returns the innermost element that is open. */
static const struct schema_row *parser_open_row(const struct parser *parser) {
    return parser->stack[parser->depth - 1].row;
}

static bool parser_refuse(struct parser *parser, const char *code, const char *detail,
                          const char *text) {
    if (!parser->refused) {
        parser->refused = true;
        (void)aws_refuse(parser->refusal, 400, code, detail, text);
        (void)XML_StopParser(parser->expat, XML_FALSE);
    }
    return false;
}

static bool parser_refuse_value(struct parser *parser, const char *text) {
    char where[600];
    (void)snprintf(where, sizeof(where), "'%.300s' is not a valid value of '%s'", text,
                   parser_open_row(parser)->name);
    return parser_refuse(parser, "InvalidInput", "Invalid XML ; cvc-datatype-valid: %s", where);
}

static bool read_comment(struct parser *parser, const char *text) {
    if (strlen(text) > CHANGE_BATCH_COMMENT_MAX) {
        return parser_refuse(parser, "InvalidInput",
                             "1 validation error detected: Value '%.300s' at 'changeBatch.comment' "
                             "failed to satisfy constraint: Member must have length less than or "
                             "equal to 256",
                             text);
    }
    parser->batch.comment = alloc_text(text);
    return true;
}

static bool read_action(struct parser *parser, const char *text) {
    for (enum change_action action = CHANGE_CREATE; action <= CHANGE_UPSERT; action++) {
        if (text_equal(text, change_action_text(action))) {
            parser->action = action;
            return true;
        }
    }
    return parser_refuse_value(parser, text);
}

static bool read_domain(struct parser *parser, const char *text, char to[DNS_NAME_SIZE]) {
    struct error error;
    if (dns_name_canonicalize(text, to, &error) != ERROR_OK) {
        return parser_refuse(parser, "InvalidChangeBatch", "%s", error.message);
    }
    return true;
}

static bool read_name(struct parser *parser, const char *text) {
    return read_domain(parser, text, parser->set->name);
}

static bool read_type(struct parser *parser, const char *text) {
    return record_type_from_text(text, &parser->set->type) || parser_refuse_value(parser, text);
}

static bool read_text(struct parser *parser, enum record_field field, char *to, size_t to_size,
                      const char *text) {
    if (text[0] == '\0' || !text_copy(to, to_size, text)) {
        return parser_refuse_value(parser, text);
    }
    parser->set->fields |= field;
    return true;
}

static bool read_set_identifier(struct parser *parser, const char *text) {
    return read_text(parser, RECORD_FIELD_SET_IDENTIFIER, parser->set->set_identifier,
                     RECORD_SET_IDENTIFIER_MAX + 1, text);
}

static bool read_region(struct parser *parser, const char *text) {
    return read_text(parser, RECORD_FIELD_REGION, parser->set->region, sizeof(parser->set->region),
                     text);
}

static bool read_continent(struct parser *parser, const char *text) {
    return read_text(parser, RECORD_FIELD_GEO_LOCATION, parser->set->continent,
                     sizeof(parser->set->continent), text);
}

static bool read_country(struct parser *parser, const char *text) {
    return read_text(parser, RECORD_FIELD_GEO_LOCATION, parser->set->country,
                     sizeof(parser->set->country), text);
}

static bool read_subdivision(struct parser *parser, const char *text) {
    return read_text(parser, RECORD_FIELD_GEO_LOCATION, parser->set->subdivision,
                     sizeof(parser->set->subdivision), text);
}

static bool read_health_check(struct parser *parser, const char *text) {
    return read_text(parser, RECORD_FIELD_HEALTH_CHECK, parser->set->health_check_id,
                     sizeof(parser->set->health_check_id), text);
}

static bool read_number(struct parser *parser, enum record_field field, uint64_t high, uint32_t *to,
                        const char *text) {
    uint64_t number = 0;
    if (!text_to_u64(text, 0, high, &number)) {
        return parser_refuse_value(parser, text);
    }
    *to = (uint32_t)number;
    parser->set->fields |= field;
    return true;
}

static bool read_weight(struct parser *parser, const char *text) {
    return read_number(parser, RECORD_FIELD_WEIGHT, RECORD_WEIGHT_MAX, &parser->set->weight, text);
}

static bool read_ttl(struct parser *parser, const char *text) {
    return read_number(parser, RECORD_FIELD_TTL, RECORD_TTL_MAX_S, &parser->set->ttl_s, text);
}

static bool read_failover(struct parser *parser, const char *text) {
    if (!text_equal(text, "PRIMARY") && !text_equal(text, "SECONDARY")) {
        return parser_refuse_value(parser, text);
    }
    parser->set->failover = text[0] == 'P' ? RECORD_PRIMARY : RECORD_SECONDARY;
    parser->set->fields |= RECORD_FIELD_FAILOVER;
    return true;
}

static bool read_bool(struct parser *parser, bool *to, const char *text) {
    const bool yes = text_equal(text, "true") || text_equal(text, "1");
    if (!yes && !text_equal(text, "false") && !text_equal(text, "0")) {
        return parser_refuse_value(parser, text);
    }
    *to = yes;
    return true;
}

static bool read_multi_value(struct parser *parser, const char *text) {
    parser->set->fields |= RECORD_FIELD_MULTI_VALUE;
    return read_bool(parser, &parser->set->multi_value, text);
}

static bool read_value(struct parser *parser, const char *text) {
    return record_set_add_value(parser->set, text) || parser_refuse_value(parser, text);
}

static bool read_alias_zone(struct parser *parser, const char *text) {
    return read_text(parser, RECORD_FIELD_ALIAS, parser->set->alias.zone_id,
                     sizeof(parser->set->alias.zone_id), text);
}

static bool read_alias_name(struct parser *parser, const char *text) {
    return read_domain(parser, text, parser->set->alias.dns_name);
}

static bool read_alias_evaluate(struct parser *parser, const char *text) {
    return read_bool(parser, &parser->set->alias.evaluate_target_health, text);
}

/* Children may come in any order: the AWS SDK for Go, and so Terraform, sorts them by name. */
static const struct schema_row schema[] = {
    {"", "ChangeResourceRecordSetsRequest", true, false, NULL},
    {"ChangeResourceRecordSetsRequest", "ChangeBatch", true, false, NULL},
    {"ChangeBatch", "Comment", false, false, read_comment},
    {"ChangeBatch", "Changes", true, false, NULL},
    {"Changes", "Change", true, true, NULL},
    {"Change", "Action", true, false, read_action},
    {"Change", "ResourceRecordSet", true, false, NULL},
    {"ResourceRecordSet", "Name", true, false, read_name},
    {"ResourceRecordSet", "Type", true, false, read_type},
    {"ResourceRecordSet", "SetIdentifier", false, false, read_set_identifier},
    {"ResourceRecordSet", "Weight", false, false, read_weight},
    {"ResourceRecordSet", "Region", false, false, read_region},
    {"ResourceRecordSet", "GeoLocation", false, false, NULL},
    {"ResourceRecordSet", "Failover", false, false, read_failover},
    {"ResourceRecordSet", "MultiValueAnswer", false, false, read_multi_value},
    {"ResourceRecordSet", "TTL", false, false, read_ttl},
    {"ResourceRecordSet", "ResourceRecords", false, false, NULL},
    {"ResourceRecordSet", "AliasTarget", false, false, NULL},
    {"ResourceRecordSet", "HealthCheckId", false, false, read_health_check},
    {"GeoLocation", "ContinentCode", false, false, read_continent},
    {"GeoLocation", "CountryCode", false, false, read_country},
    {"GeoLocation", "SubdivisionCode", false, false, read_subdivision},
    {"ResourceRecords", "ResourceRecord", true, true, NULL},
    {"ResourceRecord", "Value", true, false, read_value},
    {"AliasTarget", "HostedZoneId", true, false, read_alias_zone},
    {"AliasTarget", "DNSName", true, false, read_alias_name},
    {"AliasTarget", "EvaluateTargetHealth", true, false, read_alias_evaluate},
};

static_assert(ARRAY_LENGTH(schema) <= 64, "a bit for each row");

static bool parser_has_seen(const struct parser *parser, int row) {
    return (parser->stack[parser->depth - 1].seen >> row & 1) != 0;
}

static bool parser_may_take(const struct parser *parser, int row) {
    return text_equal(schema[row].parent, parser_open_row(parser)->name) &&
           (schema[row].repeated || !parser_has_seen(parser, row));
}

/* "{"namespace":A, "namespace":B}": the children that may come next. */
static void parser_list_expected(const struct parser *parser, char *to, size_t to_size) {
    to[0] = '\0';
    for (int row = 0; row < (int)ARRAY_LENGTH(schema); row++) {
        if (parser_may_take(parser, row)) {
            (void)text_append(to, to_size, "%s\"" AWS_NAMESPACE_ROUTE53 "\":%s",
                              to[0] != '\0' ? ", " : "", schema[row].name);
        }
    }
}

static bool parser_refuse_element(struct parser *parser, const char *local) {
    char expected[1200];
    char text[1600];
    parser_list_expected(parser, expected, sizeof(expected));
    if (expected[0] == '\0') {
        (void)snprintf(text, sizeof(text),
                       "cvc-complex-type.2.4.d: Invalid content was found starting with element "
                       "'%.100s'. No child element is expected at this point.",
                       local);
    } else {
        (void)snprintf(text, sizeof(text),
                       "cvc-complex-type.2.4.a: Invalid content was found starting with element "
                       "'%.100s'. One of '{%s}' is expected.",
                       local, expected);
    }
    return parser_refuse(parser, "InvalidInput", "Invalid XML ; %s", text);
}

static bool parser_lacks_required(const struct parser *parser) {
    const char *parent = parser_open_row(parser)->name;
    for (int row = 0; row < (int)ARRAY_LENGTH(schema); row++) {
        if (text_equal(schema[row].parent, parent) && schema[row].required &&
            !parser_has_seen(parser, row)) {
            return true;
        }
    }
    return false;
}

static int parser_find_row(const struct parser *parser, const char *local) {
    for (int row = 0; row < (int)ARRAY_LENGTH(schema); row++) {
        if (text_equal(schema[row].parent, parser_open_row(parser)->name) &&
            text_equal(schema[row].name, local)) {
            return row;
        }
    }
    return -1;
}

static void XMLCALL parser_on_start(void *context, const XML_Char *name, const XML_Char **pairs) {
    struct parser *parser = context;
    const char *separator = strchr(name, ROUTE53_SEPARATOR);
    const char *local = separator != NULL ? separator + 1 : name;
    (void)pairs;
    if (parser->refused) {
        return;
    }
    const bool known_space = separator != NULL &&
                             strlen(AWS_NAMESPACE_ROUTE53) == (size_t)(separator - name) &&
                             strncmp(name, AWS_NAMESPACE_ROUTE53, (size_t)(separator - name)) == 0;
    int row = known_space ? parser_find_row(parser, local) : -1;
    if (parser->depth == 1 && row < 0) {
        (void)parser_refuse(parser, "MalformedInput",
                            "%.200s is not valid, expected ChangeResourceRecordSetsRequest in "
                            "namespace " AWS_NAMESPACE_ROUTE53,
                            local);
        return;
    }
    if (row < 0 || !parser_may_take(parser, row)) {
        (void)parser_refuse_element(parser, local);
        return;
    }
    parser->stack[parser->depth - 1].seen |= UINT64_C(1) << row;
    assert(parser->depth < ROUTE53_DEPTH_MAX); /* the schema is not that deep */
    parser->stack[parser->depth].row = &schema[row];
    parser->stack[parser->depth].seen = 0;
    parser->depth++;
    buffer_clear(&parser->text);
    if (text_equal(local, "ResourceRecordSet")) {
        assert(parser->set == NULL);
        parser->set = record_set_create();
    }
}

static void XMLCALL parser_on_end(void *context, const XML_Char *name) {
    struct parser *parser = context;
    (void)name;
    if (parser->refused) {
        return;
    }
    const struct schema_row *row = parser_open_row(parser);
    if (row->read != NULL) {
        (void)row->read(parser, parser->text.size_bytes > 0 ? parser->text.data : "");
    } else if (parser_lacks_required(parser)) {
        char expected[1200];
        char text[1600];
        parser_list_expected(parser, expected, sizeof(expected));
        (void)snprintf(text, sizeof(text),
                       "cvc-complex-type.2.4.b: The content of element '%s' is not complete. One "
                       "of '{%s}' is expected.",
                       row->name, expected);
        (void)parser_refuse(parser, "InvalidInput", "Invalid XML ; %s", text);
    } else if (text_equal(row->name, "Change")) {
        change_batch_add(&parser->batch, parser->action, parser->set);
        parser->set = NULL;
    }
    buffer_clear(&parser->text);
    parser->depth--;
}

static void XMLCALL parser_on_text(void *context, const XML_Char *text, int length) {
    struct parser *parser = context;
    if (parser->refused || parser->depth < 2) {
        return;
    }
    const struct schema_row *row = parser_open_row(parser);
    if (row->read != NULL) {
        buffer_append(&parser->text, text, (size_t)length);
        return;
    }
    for (int i = 0; i < length; i++) {
        if (strchr(" \t\r\n", text[i]) == NULL) {
            (void)parser_refuse(parser, "InvalidInput",
                                "Invalid XML ; cvc-complex-type.2.3: Element '%s' cannot have "
                                "character [children], because the type's content type is "
                                "element-only.",
                                row->name);
            return;
        }
    }
}

/* Entities of a document type are a way to grow without limit; no client of Route 53 has any. */
static void XMLCALL parser_on_doctype(void *context, const XML_Char *name, const XML_Char *system,
                                      const XML_Char *public, int internal) {
    (void)name;
    (void)system;
    (void)public;
    (void)internal;
    (void)parser_refuse(context, "MalformedInput", "%s", "A document type is not allowed.");
}

bool route53_parse_batch(const char *body, size_t body_bytes, struct change_batch *ret_batch,
                         struct aws_refusal *ret_refusal) {
    static const struct schema_row document = {.name = ""};
    struct parser parser = {.refusal = ret_refusal, .stack = {{.row = &document}}, .depth = 1};

    parser.expat = XML_ParserCreateNS(NULL, ROUTE53_SEPARATOR);
    assert(parser.expat != NULL);
    change_batch_init(&parser.batch);
    buffer_init(&parser.text, 0);
    XML_SetUserData(parser.expat, &parser);
    XML_SetElementHandler(parser.expat, parser_on_start, parser_on_end);
    XML_SetCharacterDataHandler(parser.expat, parser_on_text);
    XML_SetStartDoctypeDeclHandler(parser.expat, parser_on_doctype);

    if (XML_Parse(parser.expat, body, (int)body_bytes, XML_TRUE) != XML_STATUS_OK &&
        !parser.refused) {
        parser.refused = true;
        (void)aws_refuse(ret_refusal, 400, "MalformedInput", "Could not parse XML: %s",
                         XML_ErrorString(XML_GetErrorCode(parser.expat)));
    }
    XML_ParserFree(parser.expat);
    buffer_finish(&parser.text);
    record_set_unref(parser.set);
    if (parser.refused) {
        change_batch_finish(&parser.batch);
        return false;
    }
    *ret_batch = parser.batch;
    return true;
}

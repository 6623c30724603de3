/* Writes the commands that change a zone's records with the AWS CLI, for the script that moves a
 * service without Noctua (driver/by_hand.h). The commands list the zone's records, and turn that
 * list into a change batch with a JMESPath query. The batch deletes each affected record set, and
 * creates it again with only the fields changed that the move needs. So the records keep their
 * health checks, and a latch's failover pairs stay intact. The batch fails if somebody has changed
 * one of the records since they were listed. */
#include "driver/by_hand.h"

#include <assert.h>
#include <jansson.h>
#include <stdlib.h>

#include "base/text.h"
#include "config/alias_zone.h"
#include "record.h"

#define WEIGHT_OF_ACTIVE 100

/* Appends a JSON value as a JMESPath literal, and releases the value. */
static void write_literal(struct buffer *script, json_t *value) {
    char *text = json_dumps(value, JSON_ENCODE_ANY);
    script->failed = script->failed || text == NULL;
    buffer_append_text(script, "`");
    for (const char *at = text == NULL ? "" : text; *at != '\0'; at++) {
        buffer_append_format(script, *at == '`' ? "\\u%04x" : "%c", *at);
    }
    buffer_append_text(script, "`");
    free(text);
    json_decref(value);
}

/* Appends a JMESPath filter that selects record sets. If set_identifier is "", it selects every set
 * with that name and type. */
static void write_filter(struct buffer *script, const char *name, const char *type,
                         const char *set_identifier) {
    buffer_append_text(script, "  ResourceRecordSets[?Name==");
    write_literal(script, json_string(name));
    buffer_append_format(script, " && Type=='%s'", type);
    if (set_identifier[0] != '\0') {
        buffer_append_text(script, " && SetIdentifier==");
        write_literal(script, json_string(set_identifier));
    }
    buffer_append_text(script, "]\n");
}

static enum error_code write_alias(struct buffer *script, const struct spec_record_value *value,
                                   struct error *error) {
    char name[ZONE_NAME_SIZE];
    enum error_code code = zone_name_canonicalize(value->text, name, error);
    if (code != ERROR_OK) {
        return code;
    }
    const char *zone_id = value->zone_id[0] != '\0' ? value->zone_id : alias_zone_find(name);
    if (zone_id == NULL) {
        return error_set(error, ERROR_INVALID,
                         "the hosted zone of %.150s is not known here: give its `zone_id`", name);
    }
    buffer_append_text(script, "{AliasTarget: merge(AliasTarget, ");
    write_literal(script, json_pack("{ssss}", "HostedZoneId", zone_id, "DNSName", name));
    buffer_append_text(script, ")}");
    return ERROR_OK;
}

static enum error_code write_values(struct buffer *script, const struct spec_record *record,
                                    const char *text, struct error *error) {
    struct zone_record wanted = {.value_count = 0};
    (void)TEXT_COPY(wanted.name, record->name);
    (void)TEXT_COPY(wanted.type, record->type);
    /* zone_record_update_values needs a record with a value, so start with a placeholder. */
    enum error_code code = zone_record_set_values(&wanted, "?", error);
    code = code == ERROR_OK ? zone_record_update_values(&wanted, text, error) : code;
    if (code == ERROR_OK) {
        json_t *values = json_array();
        for (const char *value = zone_record_value(&wanted, NULL); value != NULL;
             value = zone_record_value(&wanted, value)) {
            script->failed =
                json_array_append_new(values, json_pack("{ss}", "Value", value)) != 0 ||
                script->failed;
        }
        write_literal(script, json_pack("{sIso}", "TTL", (json_int_t)record->ttl_s,
                                        "ResourceRecords", values));
    }
    zone_record_finish(&wanted);
    return code;
}

/* Appends a JMESPath object with the fields that the move changes in one record set, namely the set
 * of `record` that belongs to `region`. The script's query merges this object into the existing
 * record set. */
static enum error_code write_change(const struct by_hand *move, const struct spec_record *record,
                                    uint32_t region, struct error *error) {
    bool is_active = region == move->to;
    if (record->routing == ROUTING_WEIGHTED) {
        write_literal(move->script, json_pack("{si}", "Weight", is_active ? WEIGHT_OF_ACTIVE : 0));
    } else if (record->routing == ROUTING_FAILOVER) {
        write_literal(move->script,
                      json_pack("{ss}", "Failover", is_active ? "PRIMARY" : "SECONDARY"));
    } else if (record->kind == RECORD_ALIAS) {
        return write_alias(move->script, &record->value[region], error);
    } else {
        return write_values(move->script, record, record->value[region].text, error);
    }
    return ERROR_OK;
}

/* Appends the part of the JMESPath query that produces one record's entries in the change batch.
 * These are CREATE entries if `creates` is true, and otherwise DELETE entries.
 *
 * If the zone lacks the record, the query produces an error message in place of the entries. That
 * makes the batch invalid, so the AWS CLI shows the message and sends nothing. */
static enum error_code write_record(const struct by_hand *move, const struct spec_record *record,
                                    bool creates, struct error *error) {
    char name[ZONE_NAME_SIZE];
    bool is_simple = record->routing == ROUTING_SIMPLE;
    const struct spec_record_value *wanted = &record->value[move->to];
    if ((is_simple ? wanted->text : wanted->set_identifier)[0] == '\0') {
        return error_set(error, ERROR_INVALID, "record %.150s has no value for %s", record->name,
                         move->spec->regions[move->to].name);
    }
    enum error_code code = zone_name_canonicalize(record->name, name, error);
    for (uint32_t r = 0; r < move->spec->region_count && code == ERROR_OK; r++) {
        const char *set_identifier = is_simple ? "" : record->value[r].set_identifier;
        if (is_simple ? r != move->to : set_identifier[0] == '\0') {
            continue;
        }
        write_filter(move->script, name, record->type, set_identifier);
        if (creates) {
            buffer_append_text(move->script,
                               "    .{Action: 'CREATE', ResourceRecordSet: merge(@, ");
            code = write_change(move, record, r, error);
            buffer_append_text(move->script, ")},\n");
        } else {
            buffer_append_text(move->script, "    .{Action: 'DELETE', ResourceRecordSet: @} || ");
            write_literal(move->script, json_sprintf("the zone lacks %s %s", name, record->type));
            buffer_append_text(move->script, ",\n");
        }
    }
    return code;
}

enum error_code route53_by_hand(const struct by_hand *move, uint32_t target_number,
                                struct error *error) {
    assert(target_number < move->spec->services[move->service].zone_count);
    const struct spec_service *service = &move->spec->services[move->service];
    const struct spec_zone *zone = &service->zones[target_number];
    enum error_code code = ERROR_OK;
    by_hand_set(move, "zone", zone->id);
    by_hand_assume(move, zone->role, zone->external_id);
    buffer_append_text(move->script,
                       "    # One batch deletes the records as they are, and creates them anew.\n"
                       "    cat >\"$work/query\" <<'END'\n{Changes: [\n");
    for (int creates = 0; creates <= 1; creates++) {
        for (uint32_t i = 0; i < service->record_count && code == ERROR_OK; i++) {
            if (service->records[i].zone == target_number) {
                code = write_record(move, &service->records[i], creates == 1, error);
            }
        }
    }
    buffer_append_text(move->script,
                       "  `[]`\n][]}\nEND\n"
                       "    aws route53 list-resource-record-sets --hosted-zone-id \"$zone\" \\\n"
                       "      --query \"$(cat \"$work/query\")\" --output json >\"$work/batch\"\n"
                       "    aws route53 change-resource-record-sets --hosted-zone-id \"$zone\" \\\n"
                       "      --change-batch \"file://$work/batch\"\n");
    return code;
}

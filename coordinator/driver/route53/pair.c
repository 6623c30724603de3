/* Writes the change batch that replaces each simple record with a failover pair, so that a latch
 * can move the record's traffic. Noctua doesn't send this batch. It is part of the script that an
 * admin runs (latch/script.c), because the pairs need a health check that the script creates. */
#include <jansson.h>
#include <stdlib.h>

#include "base/text.h"
#include "record.h"
#include "driver/route53.h"

static void set_text(json_t *object, const char *key, const char *text) {
    if (text[0] != '\0') {
        (void)json_object_set_new(object, key, json_string(text));
    }
}

/* Returns a record set as JSON, with its keys in the order of the API's schema, which is also
 * their order in the request. `role` is "PRIMARY", "SECONDARY", or "" for the simple record. */
static json_t *record_json(const struct zone_record *record, const char *role,
                           const char *identifier, const char *health_check_id) {
    json_t *object = json_object();
    set_text(object, "Name", record->name);
    set_text(object, "Type", record->type);
    set_text(object, "SetIdentifier", identifier);
    set_text(object, "Failover", role);
    if (record->alias_zone[0] != '\0') {
        json_t *alias = json_object();
        set_text(alias, "HostedZoneId", record->alias_zone);
        set_text(alias, "DNSName", record->alias_name);
        /* Turn EvaluateTargetHealth off in both sets of a failover pair. If it were on, Route 53
         * would move traffic by itself when the load balancer fails, before the database has
         * moved. */
        bool evaluates = role[0] == '\0' && text_equal(record->alias_health, "true");
        (void)json_object_set_new(alias, "EvaluateTargetHealth", json_boolean(evaluates));
        (void)json_object_set_new(object, "AliasTarget", alias);
    } else {
        json_t *values = json_array();
        for (const char *v = zone_record_value(record, NULL); v != NULL;
             v = zone_record_value(record, v)) {
            (void)json_array_append_new(values, json_pack("{s:s}", "Value", v));
        }
        (void)json_object_set_new(object, "TTL",
                                  json_integer((json_int_t)strtoul(record->ttl, NULL, 10)));
        (void)json_object_set_new(object, "ResourceRecords", values);
    }
    set_text(object, "HealthCheckId", health_check_id);
    return object;
}

static void add_change(json_t *changes, const char *action, json_t *record) {
    json_t *change = json_pack("{s:s, s:o}", "Action", action, "ResourceRecordSet", record);
    (void)json_array_append_new(changes, change);
}

enum error_code route53_write_pairs(const struct blob *as_read, const char *health_check_id,
                                    struct buffer *ret_json, struct error *error) {
    struct zone_records *records = NULL;
    enum error_code code = zone_records_from_blob(as_read, &records, error);
    if (code != ERROR_OK) {
        return code;
    }
    json_t *changes = json_array();
    for (uint32_t i = 0; i < records->count; i++) {
        const struct zone_record *record = &records->items[i];
        if (record->failover[0] == '\0') {
            add_change(changes, "DELETE", record_json(record, "", "", record->health_check_id));
            add_change(changes, "CREATE",
                       record_json(record, "PRIMARY", "primary", health_check_id));
            /* The SECONDARY set gets no health check. If it had one and that check failed, Route 53
             * would send the traffic back to the PRIMARY set, although the latch has moved it
             * away. */
            add_change(changes, "CREATE", record_json(record, "SECONDARY", "secondary", ""));
        }
    }
    json_t *batch = json_pack("{s:o}", "Changes", changes);
    char *text = json_dumps(batch, JSON_INDENT(1) | JSON_PRESERVE_ORDER);
    code = text != NULL && buffer_append_text(ret_json, text)
               ? ERROR_OK
               : error_set(error, ERROR_NO_MEMORY, "out of memory");
    free(text);
    json_decref(batch);
    zone_records_destroy(records);
    return code;
}

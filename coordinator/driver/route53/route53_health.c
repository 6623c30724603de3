/* Whether Route 53 takes a record set for healthy. Its API tells what each checker saw; the check's
 * settings say what follows from that. Source: Route 53 API reference, GetHealthCheck and
 * GetHealthCheckStatus; developer guide, "How Route 53 determines whether a health check is
 * healthy". */
#include "driver/route53_in_force.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"
#include "../latch/checks.h"
#include "route53_call.h"

#define HEALTHY_ABOVE_PERCENT 18

/* The ID becomes part of a URL. */
static bool is_check_id(const char *text) {
    static const char allowed[] = "-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    return text[0] != '\0' && text[strspn(text, allowed)] == '\0';
}

/* The set's record and region in the spec. */
static bool find_in_spec(const struct spec_service *service, const struct route53_record *set,
                         struct route53_checked_set *ret) {
    char name[ROUTE53_NAME_SIZE];
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        if (record->routing == ROUTING_SIMPLE ||
            route53_name_canonicalize(record->name, name, NULL) != ERROR_OK) {
            continue;
        }
        for (uint32_t r = 0; r < REGION_MAX; r++) {
            const char *identifier = record->value[r].set_identifier;
            if (identifier[0] != '\0' && route53_record_is(set, name, record->type, identifier)) {
                *ret = (struct route53_checked_set){.record = i, .region = r};
                return true;
            }
        }
    }
    return false;
}

uint32_t route53_find_checked_sets(const struct spec_service *service,
                                   const struct driver_blob *as_read,
                                   struct route53_checked_set ret[DRIVER_RECORD_MAX]) {
    struct route53_records *sets = NULL;
    uint32_t count = 0;
    if (route53_records_from_blob(as_read, &sets, NULL) != ERROR_OK) {
        return 0;
    }
    for (uint32_t i = 0; i < sets->count; i++) {
        const struct route53_record *set = &sets->items[i];
        if (is_check_id(set->health_check_id) && find_in_spec(service, set, &ret[count])) {
            (void)TEXT_COPY(ret[count].check_id, set->health_check_id);
            count++;
        }
    }
    route53_records_destroy(sets);
    return count;
}

struct check_reading {
    struct route53 *route53;
    route53_check_cb on_read;
    void *context;
    struct driver_target zone;
    bool is_inverted;
    char id[ROUTE53_CHECK_ID_SIZE];
};

static void end(struct check_reading *reading, enum set_check_result result, const char *what) {
    struct set_check check = {.result = result};
    (void)snprintf(check.words, sizeof check.words, "health check %.40s %.200s", reading->id, what);
    reading->on_read(reading->context, NULL, &check);
    free(reading);
}

static void fail(struct check_reading *reading, const struct error *error) {
    char what[REASON_SIZE];
    if (error_retryable(error->code) || error->code == ERROR_CANCELLED) {
        reading->on_read(reading->context, error, NULL);
        free(reading);
        return;
    }
    (void)snprintf(what, sizeof what, "can't be read: %.200s",
                   error->code == ERROR_DENIED
                       ? "allow route53:GetHealthCheck and route53:GetHealthCheckStatus"
                       : error->message);
    end(reading, SET_CHECK_UNREAD, what);
}

static void judge(struct check_reading *reading, bool is_up, const char *why) {
    bool passes = is_up != reading->is_inverted;
    char what[REASON_SIZE];
    (void)snprintf(what, sizeof what, "%s (%s%s)", passes ? "passes" : "fails", why,
                   reading->is_inverted ? ", inverted" : "");
    end(reading, passes ? SET_CHECK_PASSES : SET_CHECK_FAILS, what);
}

static void on_status(void *context, const struct error *error, const struct buffer *body) {
    struct check_reading *reading = context;
    struct latch_check seen = {.reports = 0};
    struct error problem;
    char why[64];
    if (error != NULL ||
        latch_take_status(body->data, body->size_bytes, &seen, &problem) != ERROR_OK) {
        fail(reading, error != NULL ? error : &problem);
    } else if (seen.reports == 0) {
        end(reading, SET_CHECK_UNREAD, "has no report of a checker yet");
    } else {
        (void)snprintf(why, sizeof why, "%" PRIu32 " of %" PRIu32 " checkers succeed",
                       seen.successes, seen.reports);
        judge(reading, seen.successes * 100 > seen.reports * HEALTHY_ABOVE_PERCENT, why);
    }
}

static void get(struct check_reading *reading, const char *suffix, route53_get_cb on_got) {
    static const struct error cancelled = {ERROR_CANCELLED, "cancelled"};
    char path[ROUTE53_PATH_SIZE];
    if (reading->route53->closing) {
        fail(reading, &cancelled);
        return;
    }
    (void)snprintf(path, sizeof path, "healthcheck/%s%s", reading->id, suffix);
    route53_get(reading->route53, &reading->zone, path, on_got, reading);
}

static bool is_set(const struct xml_document *document, const struct xml_node *config,
                   const char *name) {
    const char *text = xml_child_text(document, config, name);
    return text != NULL && text_equal(text, "true");
}

static void on_settings(void *context, const struct error *error, const struct buffer *body) {
    struct check_reading *reading = context;
    struct xml_document document;
    struct error problem;
    char what[REASON_SIZE];
    if (error != NULL || xml_parse(body->data, body->size_bytes, &document, &problem) != ERROR_OK) {
        fail(reading, error != NULL ? error : &problem);
        return;
    }
    const struct xml_node *config = xml_child(
        &document, xml_child(&document, xml_root(&document), "HealthCheck"), "HealthCheckConfig");
    const char *type = xml_child_text(&document, config, "Type");
    reading->is_inverted = is_set(&document, config, "Inverted");
    if (type == NULL) {
        end(reading, SET_CHECK_UNREAD, "can't be read: the reply has no settings");
    } else if (is_set(&document, config, "Disabled")) {
        judge(reading, true, "disabled");
    } else if (text_starts_with(type, "HTTP") || text_equal(type, "TCP")) {
        get(reading, "/status", on_status);
    } else {
        (void)snprintf(what, sizeof what, "is not verified: its type is %.40s", type);
        end(reading, SET_CHECK_OPAQUE, what);
    }
    xml_finish(&document);
}

void route53_read_check(struct driver *driver, const struct driver_target *zone,
                        const char *check_id, route53_check_cb on_read, void *context) {
    struct check_reading *reading = allocate_zeroed(sizeof *reading);
    reading->route53 = (struct route53 *)driver;
    reading->on_read = on_read;
    reading->context = context;
    reading->zone = *zone;
    (void)TEXT_COPY(reading->id, check_id);
    get(reading, "", on_settings);
}

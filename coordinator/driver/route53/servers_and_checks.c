/* The zone_ops of Route 53 (driver/zone.h): fetches a zone's name servers, and finds out whether
 * Route 53 considers a record set healthy. The API doesn't give a health check's overall result,
 * but only what each of Route 53's checkers saw. So this file derives the result from those
 * observations and the check's settings. Source: Route 53 API reference, GetHealthCheck and
 * GetHealthCheckStatus; developer guide, "How Route 53 determines whether a health check is
 * healthy". */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/allocate.h"
#include "base/text.h"
#include "../latch/latch_private.h"
#include "call.h"

#define HEALTHY_ABOVE_PERCENT 18

/* --- name servers --- */

/* Stores in `zone` the name servers from the first NS record in Route 53's list of the zone's
 * records. Route 53 lists the records with the zone's own name first. So the first NS record names
 * the zone's own servers, and not those of a subdomain. */
static void store_name_servers(const struct route53_listing_part *page, struct zone_servers *zone) {
    const struct xml_document *document = &page->document;
    const struct xml_node *set = xml_first_child(document, page->sets);
    while (set != NULL && !xml_child_equals(document, set, "Type", "NS")) {
        set = xml_next(document, set);
    }
    const struct xml_node *value =
        xml_first_child(document, xml_child(document, set, "ResourceRecords"));
    char name[DNS_NAME_SIZE];
    (void)route53_copy_name(xml_child_text_or_empty(document, set, "Name"), zone->domain);
    for (; value != NULL; value = xml_next(document, value)) {
        const char *text = xml_child_text(document, value, "Value");
        if (text != NULL && route53_copy_name(text, name)) {
            zone->is_private = zone->is_private || route53_is_private_server(text);
            server_list_add(&zone->told, name, "");
        }
    }
}

static void on_listed(void *context, const struct error *error, const struct buffer *body) {
    struct zone_servers *zone = context;
    struct error problem = ERROR_OF(ERROR_PROTOCOL, "the zone has no NS record");
    struct route53_listing_part page;
    zone->is_being_read = false;
    if (error != NULL) {
        problem = *error;
    } else if (route53_read_listing_part(body->data, body->size_bytes, &page, &problem) ==
               ERROR_OK) {
        store_name_servers(&page, zone);
        route53_listing_part_finish(&page);
    }
    zone->trouble = zone->told.count == 0 ? error_marked(&problem) : MARKED_EMPTY;
}

/* Reads the zone's name servers from its NS record. This way needs no permission other than the one
 * to list records. */
static void read_name_servers(struct driver *driver, const struct zone_target *zone,
                              struct zone_servers *ret) {
    char path[ROUTE53_PATH_SIZE];
    (void)snprintf(path, sizeof path, "hostedzone/%s/rrset?maxitems=" ROUTE53_PAGE_ITEMS,
                   route53_zone_id(zone));
    route53_get((struct route53 *)driver, zone, path, on_listed, ret);
}

/* --- health checks --- */

struct check_reading {
    struct route53 *route53;
    zone_check_cb on_read;
    void *context;
    struct zone_target zone;
    bool is_inverted;
    char id[ZONE_CHECK_ID_SIZE];
};

static void finish_check_read(struct check_reading *reading, enum set_check_result result,
                              struct marked_text what) {
    struct set_check check = {.result = result};
    check.words = marked_format("health check %.40s " MARKED, reading->id, MARKED_ARGS(what));
    reading->on_read(reading->context, NULL, &check);
    free(reading);
}

/* Ends the read of a health check after a failure. If the error is temporary or a cancellation, the
 * callback gets the error. After a lasting error, such as a missing permission, the callback
 * instead gets the result SET_CHECK_UNREAD, with a text that says why the check can't be read. */
static void fail_check_read(struct check_reading *reading, const struct error *error) {
    if (error_retryable(error->code) || error->code == ERROR_CANCELLED) {
        reading->on_read(reading->context, error, NULL);
        free(reading);
        return;
    }
    struct marked_text why =
        error->code == ERROR_DENIED
            ? marked_format("allow route53:GetHealthCheck and route53:GetHealthCheckStatus")
            : error_marked(error);
    finish_check_read(reading, SET_CHECK_UNREAD,
                      marked_format("can't be read: " MARKED, MARKED_ARGS(why)));
}

/* Ends the read of a health check, and reports whether the check passes. `is_up` is true if
 * Route 53 considers the checked endpoint healthy. Normally the check then passes. But a check with
 * the setting Inverted passes only if `is_up` is false. */
static void finish_with_health(struct check_reading *reading, bool is_up, const char *why) {
    bool passes = is_up != reading->is_inverted;
    struct marked_text what = marked_format("%-s (%-s%-s)", passes ? "passes" : "fails", why,
                                            reading->is_inverted ? ", inverted" : "");
    finish_check_read(reading, passes ? SET_CHECK_PASSES : SET_CHECK_FAILS, what);
}

static void on_status(void *context, const struct error *error, const struct buffer *body) {
    struct check_reading *reading = context;
    struct latch_check seen = {.reports = 0};
    struct error problem;
    char why[64];
    if (error != NULL ||
        latch_parse_check_status(body->data, body->size_bytes, &seen, &problem) != ERROR_OK) {
        fail_check_read(reading, error != NULL ? error : &problem);
    } else if (seen.reports == 0) {
        finish_check_read(reading, SET_CHECK_UNREAD,
                          marked_format("has no report of a checker yet"));
    } else {
        (void)snprintf(why, sizeof why, "%" PRIu32 " of %" PRIu32 " checkers succeed",
                       seen.successes, seen.reports);
        finish_with_health(reading, seen.successes * 100 > seen.reports * HEALTHY_ABOVE_PERCENT,
                           why);
    }
}

static void request_health_check(struct check_reading *reading, const char *suffix,
                                 route53_get_cb on_got) {
    static const struct error cancelled = ERROR_OF(ERROR_CANCELLED, "cancelled");
    char path[ROUTE53_PATH_SIZE];
    if (reading->route53->closing) {
        fail_check_read(reading, &cancelled);
        return;
    }
    (void)snprintf(path, sizeof path, "healthcheck/%s%s", reading->id, suffix);
    route53_get(reading->route53, &reading->zone, path, on_got, reading);
}

/* Handles the reply to GetHealthCheck, which has the check's settings. If the check is disabled,
 * the read ends here, because Route 53 treats a disabled check as healthy. For an HTTP, HTTPS or
 * TCP check, the status of its checkers is requested next. Other types have no such status, so they
 * are reported as not verified. */
static void on_settings(void *context, const struct error *error, const struct buffer *body) {
    struct check_reading *reading = context;
    struct xml_document document;
    struct error problem;
    if (error != NULL || xml_parse(body->data, body->size_bytes, &document, &problem) != ERROR_OK) {
        fail_check_read(reading, error != NULL ? error : &problem);
        return;
    }
    const struct xml_node *config = xml_child(
        &document, xml_child(&document, xml_root(&document), "HealthCheck"), "HealthCheckConfig");
    const char *type = xml_child_text(&document, config, "Type");
    reading->is_inverted = xml_child_equals(&document, config, "Inverted", "true");
    if (type == NULL) {
        finish_check_read(reading, SET_CHECK_UNREAD,
                          marked_format("can't be read: the reply has no settings"));
    } else if (xml_child_equals(&document, config, "Disabled", "true")) {
        finish_with_health(reading, true, "disabled");
    } else if (text_starts_with(type, "HTTP") || text_equal(type, "TCP")) {
        request_health_check(reading, "/status", on_status);
    } else {
        finish_check_read(reading, SET_CHECK_OPAQUE,
                          marked_format("is not verified: its type is %.40s", type));
    }
    xml_finish(&document);
}

static void read_check(struct driver *driver, const struct zone_target *zone, const char *check_id,
                       zone_check_cb on_read, void *context) {
    struct check_reading *reading = allocate_zeroed(sizeof *reading);
    *reading = (struct check_reading){
        .route53 = (struct route53 *)driver, .on_read = on_read, .context = context, .zone = *zone};
    (void)TEXT_COPY(reading->id, check_id);
    request_health_check(reading, "", on_settings);
}

const struct zone_ops route53_zone_ops = {.name_servers = read_name_servers,
                                          .read_check = read_check,
                                          .is_private_server = route53_is_private_server};

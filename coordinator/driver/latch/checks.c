/* The two health checks in Route 53 that read a latch's object. This file finds them in the AWS
 * account's list of health checks, compares them with what they should be, and reads their
 * status. */
#include "latch_private.h"

#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/allocate.h"
#include "aws/text.h"
#include "aws/xml_document.h"

#define PAGE_MAX 50 /* read at most this many replies to ListHealthChecks, of 100 checks each */
#define ID_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"
#define REQUEST_TIMEOUT_MS 10000
#define CONNECT_TIMEOUT_MS 5000

/* --- the expected settings --- */

void latch_reference(const char *cluster, const struct latch_target *target, bool proves,
                     char reference[LATCH_REFERENCE_SIZE]) {
    char name[3 * NAME_SIZE];
    char hex[2 * SHA256_DIGEST_LENGTH + 1];
    unsigned char digest[SHA256_DIGEST_LENGTH];
    int length =
        snprintf(name, sizeof name, "%s/%s/%s", cluster, target->service, target->bucket.id);
    (void)SHA256((const unsigned char *)name, (size_t)length, digest);
    text_to_hex(digest, sizeof digest, hex);
    (void)snprintf(reference, LATCH_REFERENCE_SIZE, "noctua-%.32s-%s", hex,
                   proves ? "proof" : "move");
}

void latch_wanted(const char *cluster, const struct latch_target *target,
                  struct latch_wanted *ret) {
    char key[LATCH_KEY_SIZE];
    latch_reference(cluster, target, false, ret->move);
    latch_reference(cluster, target, true, ret->proof);
    latch_key(cluster, target->service, key);
    (void)snprintf(ret->path, sizeof ret->path, "/%s", key);
    (void)snprintf(ret->word, sizeof ret->word, "EVICT-%s", target->home);
    (void)TEXT_COPY(ret->host, target->bucket.fence_name);
}

struct latch_target latch_timer_target(const char *service, const struct spec_zone *bucket) {
    struct latch_target timer = {.home = "timer", .bucket = *bucket};
    /* No service's name begins with an underscore. */
    (void)snprintf(timer.service, sizeof timer.service, "_%.*s", NAME_SIZE - 2, service);
    return timer;
}

uint64_t latch_follows_ms(const struct latch_check *move) {
    return UINT64_C(1000) * move->interval_s * (move->threshold + 1);
}

/* Returns a numeric setting of a health check, or else Route 53's default. */
static uint32_t read_number(const struct xml_document *document, const struct xml_node *config,
                            const char *element, uint32_t highest, uint32_t otherwise) {
    uint64_t number;
    return text_to_u64(xml_child_text_or_empty(document, config, element), 1, highest, &number)
               ? (uint32_t)number
               : otherwise;
}

/* Returns the name of the health check's first setting that differs from what the latch's setup
 * script (script.c) creates, or "" if all settings match. */
static const char *find_wrong_setting(const struct xml_document *document,
                                      const struct xml_node *config,
                                      const struct latch_wanted *wanted, bool proves) {
    const struct {
        const char *element, *wanted;
        /* The value that Route 53 uses if the XML lacks the element. */
        const char *otherwise;
        bool is_move_only;
    } rows[] = {
        {"Disabled", "false", "false", false},
        {"Type", proves ? "HTTPS" : "HTTPS_STR_MATCH", "", false},
        {"FullyQualifiedDomainName", wanted->host, "", false},
        {"ResourcePath", wanted->path, "", false},
        {"SearchString", wanted->word, "", true},
        {"Inverted", "true", "false", true},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const char *there = xml_child_text(document, config, rows[i].element);
        if (!(rows[i].is_move_only && proves) &&
            !text_equal(there == NULL ? rows[i].otherwise : there, rows[i].wanted)) {
            return rows[i].element;
        }
    }
    return "";
}

/* --- parsing replies --- */

/* Examines one health check (`node`) from the AWS account's list, and stores it in `checks` if it
 * is one of the latch's two checks. The latch's checks are recognized by how their CallerReference
 * begins; that is the name which the setup script gave them. If several checks match, the first one
 * with the right settings is kept. */
static void store_listed_check(const struct xml_document *document, const struct xml_node *node,
                               const struct latch_wanted *wanted, struct latch_checks *checks) {
    const char *reference = xml_child_text(document, node, "CallerReference");
    const char *id = xml_child_text(document, node, "Id");
    /* The ID goes into paths of requests, and into scripts. */
    if (reference == NULL || id == NULL || id[strspn(id, ID_CHARACTERS)] != '\0') {
        return;
    }
    /* Compare only the beginning of the CallerReference, because the latch's setup script may have
     * appended a number. The script needs that number to recreate a deleted check: Route 53 refuses
     * the old CallerReference for days. */
    bool proves = text_starts_with(reference, wanted->proof);
    if (!proves && !text_starts_with(reference, wanted->move)) {
        return;
    }
    struct latch_check *check = proves ? &checks->proof : &checks->move;
    const struct xml_node *config = xml_child(document, node, "HealthCheckConfig");
    bool has_right_one = check->id[0] != '\0' && check->wrong[0] == '\0';
    if (!has_right_one && TEXT_COPY(check->id, id)) {
        (void)TEXT_COPY(check->wrong, find_wrong_setting(document, config, wanted, proves));
        check->interval_s = read_number(document, config, "RequestInterval", 30, 30);
        check->threshold = read_number(document, config, "FailureThreshold", 10, 3);
    }
}

enum error_code latch_parse_check_list(const char *body, size_t size_bytes,
                                       const struct latch_wanted *wanted,
                                       struct latch_checks *checks, char next[LATCH_MARKER_SIZE],
                                       struct error *error) {
    struct xml_document document;
    enum error_code code = xml_parse(body, size_bytes, &document, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct xml_node *root = xml_root(&document);
    const struct xml_node *list = xml_child(&document, root, "HealthChecks");
    const char *marker = xml_child_text_or_empty(&document, root, "NextMarker");
    if (list == NULL || strlen(marker) >= LATCH_MARKER_SIZE) {
        code = error_set(error, ERROR_PROTOCOL, "a reply that is no list of health checks");
    } else {
        const struct xml_node *node = xml_first_child(&document, list);
        for (; node != NULL; node = xml_next(&document, node)) {
            store_listed_check(&document, node, wanted, checks);
        }
        (void)text_copy(next, LATCH_MARKER_SIZE, marker);
    }
    xml_finish(&document);
    return code;
}

enum error_code latch_parse_check_status(const char *body, size_t size_bytes,
                                         struct latch_check *check, struct error *error) {
    struct xml_document document;
    enum error_code code = xml_parse(body, size_bytes, &document, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct xml_node *list =
        xml_child(&document, xml_root(&document), "HealthCheckObservations");
    if (list == NULL) {
        code = error_set(error, ERROR_PROTOCOL, "a reply without observations");
    }
    const struct xml_node *node = xml_first_child(&document, list);
    for (; node != NULL; node = xml_next(&document, node)) {
        const struct xml_node *report = xml_child(&document, node, "StatusReport");
        const char *status = xml_child_text(&document, report, "Status");
        check->reports += status != NULL;
        check->successes += status != NULL && text_starts_with(status, "Success");
    }
    xml_finish(&document);
    return code;
}

/* --- requests --- */

struct checks_read {
    struct aws_client *aws;
    char role_arn[ARN_SIZE], external_id[REASON_SIZE];
    struct latch_wanted wanted;
    struct latch_checks checks;
    /* The health check whose status is being fetched. NULL while the list of all health checks is
     * still being fetched. */
    struct latch_check *current_check;
    char marker[LATCH_MARKER_SIZE];
    uint32_t pages;
    latch_checks_cb on_read;
    void *context;
};

static void finish_checks_read(struct checks_read *reading, const struct error *error) {
    reading->on_read(reading->context, error, error == NULL ? &reading->checks : NULL);
    free(reading);
}

static void on_reply(void *context, const struct aws_reply *reply);

static enum error_code write_request(void *context, struct aws_call_request *request,
                                     struct error *error) {
    const struct checks_read *reading = context;
    const struct aws_parameter parameters[] = {{"maxitems", "100"}, {"marker", reading->marker}};
    (void)error;
    request->service = &aws_route53;
    request->timeout_ms = REQUEST_TIMEOUT_MS;
    request->connect_timeout_ms = CONNECT_TIMEOUT_MS;
    if (reading->current_check != NULL) {
        buffer_append_format(&request->path, "2013-04-01/healthcheck/%s/status",
                             reading->current_check->id);
    } else {
        buffer_append_text(&request->path, "2013-04-01/healthcheck?");
        (void)aws_append_query(&request->path, parameters, reading->marker[0] == '\0' ? 1 : 2);
    }
    return ERROR_OK;
}

static void send_request(struct checks_read *reading) {
    aws_call(reading->aws, reading->role_arn, reading->external_id, write_request, on_reply,
             reading);
}

/* Sends the next request of a read of the latch's health checks, or ends the read if no request is
 * left. The read first fetches the account's list of health checks, part by part. It then fetches
 * the status of the latch's two checks, checks->proof and checks->move. If one of the two isn't in
 * the list, it is skipped. */
static void continue_checks_read(struct checks_read *reading) {
    struct latch_checks *checks = &reading->checks;
    if (reading->current_check == NULL && reading->marker[0] != '\0' &&
        ++reading->pages < PAGE_MAX) {
        send_request(reading);
        return;
    }
    if (reading->current_check == NULL && checks->proof.id[0] != '\0') {
        reading->current_check = &checks->proof;
    } else if (reading->current_check != &checks->move && checks->move.id[0] != '\0') {
        reading->current_check = &checks->move;
    } else {
        finish_checks_read(reading, NULL);
        return;
    }
    send_request(reading);
}

static void on_reply(void *context, const struct aws_reply *reply) {
    struct checks_read *reading = context;
    const struct http_response *http = reply->http;
    struct error error = reply->error;
    if (reply->outcome == AWS_NO_KEYS || reply->outcome == AWS_NOT_TRIED) {
        finish_checks_read(reading, &error);
        return;
    }
    if (error.code == ERROR_OK && reading->current_check == NULL) {
        error.code = latch_parse_check_list(http->body, http->body_size_bytes, &reading->wanted,
                                            &reading->checks, reading->marker, &error);
    } else if (error.code == ERROR_OK) {
        error.code = latch_parse_check_status(http->body, http->body_size_bytes,
                                              reading->current_check, &error);
    }
    if (error.code != ERROR_OK) {
        error_add_prefix(&error, "Route 53's health checks");
        finish_checks_read(reading, &error);
        return;
    }
    continue_checks_read(reading);
}

void latch_read_checks(struct driver *driver, const struct latch_target *target,
                       latch_checks_cb on_read, void *context) {
    struct latch *latch = (struct latch *)driver;
    struct checks_read *reading = allocate_zeroed(sizeof *reading);
    reading->aws = latch->aws;
    (void)TEXT_COPY(reading->role_arn, target->bucket.role);
    (void)TEXT_COPY(reading->external_id, target->bucket.external_id);
    latch_wanted(latch->cluster, target, &reading->wanted);
    reading->on_read = on_read;
    reading->context = context;
    send_request(reading);
}

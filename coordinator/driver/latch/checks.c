/* The two health checks in Route 53 that read a latch's object. This file finds them in the
 * account's list, compares them with what they should be, and reads their status. */
#include "checks.h"

#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "base/allocate.h"
#include "aws/text.h"
#include "aws/xml_document.h"

#define PAGE_MAX 50 /* of 100 checks each */
#define REQUEST_TIMEOUT_MS 10000
#define CONNECT_TIMEOUT_MS 5000

/* --- what they should look like --- */

void latch_reference(const char *cluster, const struct driver_target *target, bool proves,
                     char reference[LATCH_REFERENCE_SIZE]) {
    char name[3 * NAME_SIZE];
    char hex[2 * SHA256_DIGEST_LENGTH + 1];
    unsigned char digest[SHA256_DIGEST_LENGTH];
    int length = snprintf(name, sizeof name, "%s/%s/%s", cluster, target->service, target->zone);
    (void)SHA256((const unsigned char *)name, (size_t)length, digest);
    text_to_hex(digest, sizeof digest, hex);
    (void)snprintf(reference, LATCH_REFERENCE_SIZE, "noctua-%.32s-%s", hex,
                   proves ? "proof" : "move");
}

void latch_wanted(const char *cluster, const struct driver_target *target,
                  struct latch_wanted *ret) {
    char key[LATCH_KEY_SIZE];
    latch_reference(cluster, target, false, ret->move);
    latch_reference(cluster, target, true, ret->proof);
    latch_key(cluster, target->service, key);
    (void)snprintf(ret->path, sizeof ret->path, "/%s", key);
    (void)snprintf(ret->word, sizeof ret->word, "EVICT-%s", target->home);
    (void)TEXT_COPY(ret->host, target->fence_name);
}

/* An element that isn't there says `otherwise`. */
static bool is_said(const struct xml_document *document, const struct xml_node *config,
                    const char *element, const char *wanted, const char *otherwise) {
    const char *there = xml_child_text(document, config, element);
    return text_equal(there == NULL ? otherwise : there, wanted);
}

/* The first element that is another one; "": all are as they were made. */
static const char *find_wrong(const struct xml_document *document, const struct xml_node *config,
                              const struct latch_wanted *wanted, bool proves) {
    const struct {
        const char *element, *wanted, *otherwise;
        bool of_move;
    } rows[] = {
        {"Disabled", "false", "false", false},
        {"Type", proves ? "HTTPS" : "HTTPS_STR_MATCH", "", false},
        {"FullyQualifiedDomainName", wanted->host, "", false},
        {"ResourcePath", wanted->path, "", false},
        {"SearchString", wanted->word, "", true},
        {"Inverted", "true", "false", true},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        if (!(rows[i].of_move && proves) &&
            !is_said(document, config, rows[i].element, rows[i].wanted, rows[i].otherwise)) {
            return rows[i].element;
        }
    }
    return "";
}

/* --- answers --- */

static void take_check(const struct xml_document *document, const struct xml_node *node,
                       const struct latch_wanted *wanted, struct latch_checks *checks) {
    const char *reference = xml_child_text(document, node, "CallerReference");
    const char *id = xml_child_text(document, node, "Id");
    if (reference == NULL || id == NULL) {
        return;
    }
    /* Behind it there may be a number: that of a deleted check stays taken for days. */
    bool proves = text_starts_with(reference, wanted->proof);
    if (!proves && !text_starts_with(reference, wanted->move)) {
        return;
    }
    struct latch_check *check = proves ? &checks->proof : &checks->move;
    const struct xml_node *config = xml_child(document, node, "HealthCheckConfig");
    bool has_right_one = check->id[0] != '\0' && check->wrong[0] == '\0';
    if (!has_right_one && TEXT_COPY(check->id, id)) {
        (void)TEXT_COPY(check->wrong, find_wrong(document, config, wanted, proves));
    }
}

enum error_code latch_take_list(const char *body, size_t size_bytes,
                                const struct latch_wanted *wanted, struct latch_checks *checks,
                                char next[LATCH_MARKER_SIZE], struct error *error) {
    struct xml_document document;
    enum error_code code = xml_parse(body, size_bytes, &document, error);
    if (code != ERROR_OK) {
        return code;
    }
    const struct xml_node *root = xml_root(&document);
    const struct xml_node *list = xml_child(&document, root, "HealthChecks");
    const char *marker = xml_child_text(&document, root, "NextMarker");
    if (list == NULL || (marker != NULL && strlen(marker) >= LATCH_MARKER_SIZE)) {
        code = error_set(error, ERROR_PROTOCOL, "a reply that is no list of health checks");
    } else {
        const struct xml_node *node = xml_first_child(&document, list);
        for (; node != NULL; node = xml_next(&document, node)) {
            take_check(&document, node, wanted, checks);
        }
        (void)text_copy(next, LATCH_MARKER_SIZE, marker == NULL ? "" : marker);
    }
    xml_finish(&document);
    return code;
}

enum error_code latch_take_status(const char *body, size_t size_bytes, struct latch_check *check,
                                  struct error *error) {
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

/* --- questions --- */

struct question {
    struct aws_client *aws;
    char role_arn[ARN_SIZE], external_id[REASON_SIZE];
    struct latch_wanted wanted;
    struct latch_checks checks;
    struct latch_check *asked; /* whose status; NULL: the list */
    char marker[LATCH_MARKER_SIZE];
    uint32_t pages;
    latch_checks_cb on_read;
    void *context;
};

static void end(struct question *q, const struct error *error) {
    struct question ended = *q;
    free(q);
    ended.on_read(ended.context, error, error == NULL ? &ended.checks : NULL);
}

static void on_reply(void *context, const struct aws_reply *reply);

static enum error_code write_request(void *context, struct aws_call_request *request,
                                     struct error *error) {
    const struct question *q = context;
    const struct aws_parameter parameters[] = {{"maxitems", "100"}, {"marker", q->marker}};
    (void)error;
    request->service = &aws_route53;
    request->timeout_ms = REQUEST_TIMEOUT_MS;
    request->connect_timeout_ms = CONNECT_TIMEOUT_MS;
    if (q->asked != NULL) {
        buffer_append_format(&request->path, "2013-04-01/healthcheck/%s/status", q->asked->id);
    } else {
        buffer_append_text(&request->path, "2013-04-01/healthcheck?");
        (void)aws_append_query(&request->path, parameters, q->marker[0] == '\0' ? 1 : 2);
    }
    return ERROR_OK;
}

static void send_request(struct question *q) {
    aws_call(q->aws, q->role_arn, q->external_id, write_request, on_reply, q);
}

/* The list, then the status of each check that there is. */
static void ask_next(struct question *q) {
    struct latch_checks *checks = &q->checks;
    if (q->asked == NULL && q->marker[0] != '\0' && ++q->pages < PAGE_MAX) {
        send_request(q);
        return;
    }
    struct latch_check *next = q->asked == NULL             ? &checks->proof
                               : q->asked == &checks->proof ? &checks->move
                                                            : NULL;
    if (next == &checks->proof && next->id[0] == '\0') {
        next = &checks->move;
    }
    if (next == NULL || next->id[0] == '\0') {
        end(q, NULL);
        return;
    }
    q->asked = next;
    send_request(q);
}

static void on_reply(void *context, const struct aws_reply *reply) {
    struct question *q = context;
    const struct http_response *http = reply->http;
    struct error error = reply->error;
    if (reply->outcome == AWS_NO_KEYS || reply->outcome == AWS_NOT_TRIED) {
        end(q, &error);
        return;
    }
    if (error.code == ERROR_OK && q->asked == NULL) {
        error.code = latch_take_list(http->body, http->body_size_bytes, &q->wanted, &q->checks,
                                     q->marker, &error);
    } else if (error.code == ERROR_OK) {
        error.code = latch_take_status(http->body, http->body_size_bytes, q->asked, &error);
    }
    if (error.code != ERROR_OK) {
        (void)error_prefix(&error, "Route 53's health checks");
        end(q, &error);
        return;
    }
    ask_next(q);
}

void latch_read_checks(struct driver *driver, const struct driver_target *target,
                       latch_checks_cb on_read, void *context) {
    struct latch *latch = (struct latch *)driver;
    struct question *q = allocate_zeroed(sizeof *q);
    q->aws = latch->aws;
    (void)TEXT_COPY(q->role_arn, target->role_arn);
    (void)TEXT_COPY(q->external_id, target->external_id);
    latch_wanted(latch->cluster, target, &q->wanted);
    q->on_read = on_read;
    q->context = context;
    send_request(q);
}

/* The operations of Route 53 on health checks, their tags, and where the checkers are. */
#include "aws_api.h"
#include "base/text.h"
#include "health_parse.h"
#include "route53_render.h"
#include "xml.h"

#define HEALTH_PAGE_MAX 100

uint64_t health_now_ms(const struct world *world) {
    const uint64_t passed_ms =
        clock_boottime_ms(&world->clock) - world->health_time.since_boottime_ms;
    const uint64_t speed = world->health_time.speed > 0 ? world->health_time.speed : 1;
    return world->health_time.then_ms + passed_ms * speed;
}

static void health_tell_change(struct world *world) {
    if (world->health_changed != NULL) {
        world->health_changed(world);
    }
}

static void health_render(struct buffer *out, const struct health_check *check) {
    buffer_append_text(out, "<HealthCheck>");
    xml_write_element(out, "Id", check->id);
    xml_write_element(out, "CallerReference", check->reference);
    health_render_config(out, &check->config);
    xml_write_number(out, "HealthCheckVersion", check->version);
    buffer_append_text(out, "</HealthCheck>");
}

static void health_reply(struct world *world, struct aws_request *request, int status,
                         const char *root, const struct health_check *check) {
    struct buffer document = {0};
    char location[128];
    route53_render_begin(&document, root);
    health_render(&document, check);
    route53_render_end(&document, root);
    (void)snprintf(location, sizeof(location),
                   "Location: https://route53.amazonaws.com/2013-04-01/healthcheck/%s\r\n",
                   check->id);
    aws_request_reply_with(world, request, status, "text/xml", status == 201 ? location : NULL,
                           &document);
}

static bool health_is_same(const struct health_config *a, const struct health_config *b) {
    struct buffer left = {0};
    struct buffer right = {0};
    health_render_config(&left, a);
    health_render_config(&right, b);
    const bool same = text_equal(left.data, right.data);
    buffer_finish(&left);
    buffer_finish(&right);
    return same;
}

static void health_create(struct world *world, struct aws_request *request) {
    const struct http_request *http = &request->exchange->request;
    struct health_creation creation;
    struct aws_refusal refusal;
    if (!health_parse_creation(http->body, http->body_bytes, &creation, &refusal)) {
        aws_request_refuse(world, request, &refusal);
        return;
    }
    struct health_check *check =
        health_checks_find_reference(&world->health_checks, creation.reference);
    if (check != NULL && (check->deleted || !health_is_same(&check->config, &creation.config))) {
        aws_request_fail(world, request, 409, "HealthCheckAlreadyExists",
                         "A health check with the caller reference %s already exists.",
                         creation.reference);
        return;
    }
    if (check == NULL) {
        check = health_checks_add(&world->health_checks, creation.reference, &creation.config,
                                  &world->entropy, health_now_ms(world));
        health_tell_change(world);
    }
    if (check == NULL) {
        aws_request_fail(
            world, request, 400, "TooManyHealthChecks",
            "This health check can't be created because the current account has reached "
            "the limit.");
        return;
    }
    health_reply(world, request, 201, "CreateHealthCheckResponse", check);
}

static void health_update(struct world *world, struct aws_request *request,
                          struct health_check *check) {
    const struct http_request *http = &request->exchange->request;
    struct health_config config = check->config;
    struct aws_refusal refusal;
    uint64_t version = check->version;
    if (!health_parse_update(http->body, http->body_bytes, &config, &version, &refusal)) {
        aws_request_refuse(world, request, &refusal);
        return;
    }
    if (version != check->version) {
        aws_request_fail(
            world, request, 409, "HealthCheckVersionMismatch",
            "The value of HealthCheckVersion in the request doesn't match the value of "
            "HealthCheckVersion in the health check.");
        return;
    }
    check->config = config;
    check->version++;
    health_tell_change(world);
    health_reply(world, request, 200, "UpdateHealthCheckResponse", check);
}

static void health_show_status(struct world *world, struct aws_request *request,
                               const struct health_check *check) {
    struct buffer document = {0};
    buffer_append_text(&document, "<HealthCheckObservations>");
    for (size_t i = 0; i < HEALTH_CHECKERS; i++) {
        const struct health_opinion *opinion = &check->opinions[i];
        char address[HEALTH_ADDRESS_SIZE];
        char at[CLOCK_TEXT_SIZE];
        if (opinion->looked_wall_ms == 0 ||
            world->health_checks.checkers[i] == HEALTH_CHECKER_SILENT) {
            continue;
        }
        health_checker_address(i, address);
        buffer_append_text(&document, "<HealthCheckObservation>");
        xml_write_element(&document, "Region", health_checker_region(i));
        xml_write_element(&document, "IPAddress", address);
        buffer_append_text(&document, "<StatusReport>");
        xml_write_element(&document, "Status", opinion->status);
        xml_write_element(&document, "CheckedTime", clock_format_utc(opinion->looked_wall_ms, at));
        buffer_append_text(&document, "</StatusReport></HealthCheckObservation>");
    }
    buffer_append_text(&document, "</HealthCheckObservations>");
    route53_reply(world, request, "GetHealthCheckStatusResponse", &document);
}

static void health_list(struct world *world, struct aws_request *request) {
    const struct health_checks *checks = &world->health_checks;
    const char *marker = uri_parameters_get(&request->parameters, "marker");
    const char *maximum = uri_parameters_get(&request->parameters, "maxitems");
    uint64_t left = HEALTH_PAGE_MAX;
    const struct health_check *next = NULL;
    bool begun = marker == NULL;
    struct buffer document = {0};
    if (maximum != NULL && !text_to_u64(maximum, 1, HEALTH_PAGE_MAX, &left)) {
        aws_request_fail(world, request, 400, "InvalidInput", "Invalid parameter : MaxItems: %s",
                         maximum);
        return;
    }
    const uint64_t page = left;
    buffer_append_text(&document, "<HealthChecks>");
    for (size_t i = 0; i < checks->count && next == NULL; i++) {
        const struct health_check *check = checks->checks[i];
        begun = begun || text_equal(check->id, marker);
        if (!begun || check->deleted) {
            continue;
        }
        if (left == 0) {
            next = check;
        } else {
            health_render(&document, check);
            left--;
        }
    }
    buffer_append_text(&document, "</HealthChecks>");
    xml_write_element(&document, "Marker", marker != NULL ? marker : "");
    xml_write_bool(&document, "IsTruncated", next != NULL);
    if (next != NULL) {
        xml_write_element(&document, "NextMarker", next->id);
    }
    xml_write_number(&document, "MaxItems", page);
    route53_reply(world, request, "ListHealthChecksResponse", &document);
}

static void health_remove_tag(struct health_check *check, const char *key) {
    size_t kept = 0;
    for (size_t i = 0; i < check->tag_count; i++) {
        if (!text_equal(check->tags[i].key, key)) {
            check->tags[kept++] = check->tags[i];
        }
    }
    check->tag_count = kept;
}

static void health_change_tags(struct world *world, struct aws_request *request,
                               struct health_check *check) {
    const struct http_request *http = &request->exchange->request;
    struct health_tag_changes changes;
    struct aws_refusal refusal;
    if (!health_parse_tags(http->body, http->body_bytes, &changes, &refusal)) {
        aws_request_refuse(world, request, &refusal);
        return;
    }
    for (size_t i = 0; i < changes.removed_count; i++) {
        health_remove_tag(check, changes.removed[i]);
    }
    for (size_t i = 0; i < changes.added_count; i++) {
        health_remove_tag(check, changes.added[i].key);
        if (check->tag_count < HEALTH_TAGS_MAX) {
            check->tags[check->tag_count++] = changes.added[i];
        }
    }
    route53_reply(world, request, "ChangeTagsForResourceResponse", &(struct buffer){0});
}

static void health_list_tags(struct world *world, struct aws_request *request,
                             const struct health_check *check) {
    struct buffer document = {0};
    buffer_append_text(&document, "<ResourceTagSet><ResourceType>healthcheck</ResourceType>");
    xml_write_element(&document, "ResourceId", check->id);
    buffer_append_text(&document, "<Tags>");
    for (size_t i = 0; i < check->tag_count; i++) {
        buffer_append_text(&document, "<Tag>");
        xml_write_element(&document, "Key", check->tags[i].key);
        xml_write_element(&document, "Value", check->tags[i].value);
        buffer_append_text(&document, "</Tag>");
    }
    buffer_append_text(&document, "</Tags></ResourceTagSet>");
    route53_reply(world, request, "ListTagsForResourceResponse", &document);
}

static void health_list_ranges(struct world *world, struct aws_request *request) {
    struct buffer document = {0};
    buffer_append_text(&document, "<CheckerIpRanges>");
    for (size_t i = 0; health_checker_range(i) != NULL; i++) {
        xml_write_element(&document, "member", health_checker_range(i));
    }
    buffer_append_text(&document, "</CheckerIpRanges>");
    route53_reply(world, request, "GetCheckerIpRangesResponse", &document);
}

static void health_execute_on(struct world *world, struct aws_request *request,
                              struct health_check *check) {
    switch (request->action) {
    case AWS_GET_HEALTH_CHECK:
        health_reply(world, request, 200, "GetHealthCheckResponse", check);
        return;
    case AWS_GET_HEALTH_STATUS:
        health_show_status(world, request, check);
        return;
    case AWS_UPDATE_HEALTH_CHECK:
        health_update(world, request, check);
        return;
    case AWS_CHANGE_TAGS:
        health_change_tags(world, request, check);
        return;
    case AWS_LIST_TAGS:
        health_list_tags(world, request, check);
        return;
    default: /* AWS_DELETE_HEALTH_CHECK */
        check->deleted = true;
        health_tell_change(world);
        route53_reply(world, request, "DeleteHealthCheckResponse", &(struct buffer){0});
        return;
    }
}

void health_execute(struct world *world, struct aws_request *request) {
    struct health_check *check = health_checks_find(&world->health_checks, request->health_id);
    if (request->action == AWS_CREATE_HEALTH_CHECK) {
        health_create(world, request);
    } else if (request->action == AWS_LIST_HEALTH_CHECKS) {
        health_list(world, request);
    } else if (request->action == AWS_LIST_CHECKER_RANGES) {
        health_list_ranges(world, request);
    } else if (check == NULL) {
        aws_request_fail(world, request, 404, "NoSuchHealthCheck",
                         "A health check with id: %s does not exist.", request->health_id);
    } else {
        health_execute_on(world, request, check);
    }
}

/* `prometheus:` and `cloudwatch:` of a check. */
#include "config/sources.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/control.h"
#include "config/query_window.h"
#include "section.h"

/* Sources have new data about once a minute, and may be slow to answer. */
#define SOURCE_INTERVAL_MS 4000
#define SOURCE_TIMEOUT_MS 2000

#define SCHEMA_THRESHOLD "{\"type\": [\"number\", \"string\"]}"

static const struct value_row prometheus_rows[] = {
    {"query", VALUE_OTHER, .required = true,
     .doc = "PromQL that gives numbers; `$region` and `$service` may stand in it",
     .schema = SCHEMA_TEXT},
    {"above", VALUE_OTHER, .doc = "the check fails when a value is above this number",
     .schema = SCHEMA_THRESHOLD},
    {"below", VALUE_OTHER, .doc = "the check fails when a value is below this number",
     .schema = SCHEMA_THRESHOLD},
};
const struct value_table spec_prometheus_keys = {prometheus_rows, ARRAY_LENGTH(prometheus_rows),
                                                 "a Prometheus check"};

static const struct value_row cloudwatch_rows[] = {
    {"alarm", VALUE_OTHER, .required = true,
     .doc = "the alarm's name in each region, or a mapping region: name; an ARN names an alarm in "
            "another region",
     .schema = SCHEMA_STRING_OR_MAPPING},
    AWS_ROLE_ROWS,
};
const struct value_table spec_cloudwatch_keys = {cloudwatch_rows, ARRAY_LENGTH(cloudwatch_rows),
                                                 "a CloudWatch check"};

bool source_expand_query(const struct check_source *source, const char *region,
                         char ret_query[QUERY_SIZE]) {
    return reader_expand(source->query, region, "", ret_query, QUERY_SIZE);
}

/* arn:PARTITION:cloudwatch:REGION:ACCOUNT:alarm:NAME; the name may have colons. */
bool source_parse_alarm(const char *text, const char *region, struct source_alarm *ret) {
    char arn[URL_SIZE];
    const char *parts[6];
    ret->account[0] = '\0';
    if (!text_starts_with(text, "arn:")) {
        return TEXT_COPY(ret->region, region) && TEXT_COPY(ret->name, text);
    }
    char *name = TEXT_COPY(arn, text) ? arn : NULL;
    for (size_t i = 0; i < ARRAY_LENGTH(parts); i++) {
        parts[i] = strsep(&name, ":");
    }
    /* An account that is too long is cut, and then matches no alarm. */
    (void)snprintf(ret->account, sizeof ret->account, "%s", name == NULL ? "" : parts[4]);
    return name != NULL && name[0] != '\0' && text_equal(parts[2], "cloudwatch") &&
           text_equal(parts[5], "alarm") && TEXT_COPY(ret->region, parts[3]) &&
           TEXT_COPY(ret->name, name);
}

static void set_pace(struct spec_check *check, const struct yaml_node *node) {
    if (yaml_find(node, "interval") == NULL && yaml_find(node, "timeout") == NULL) {
        check->interval_ms = SOURCE_INTERVAL_MS;
        check->timeout_ms = SOURCE_TIMEOUT_MS;
    }
}

/* --- Prometheus --- */

static void read_query(const struct service_reader *s, const struct yaml_node *node,
                       struct check_source *source) {
    char query[QUERY_SIZE];
    const char *text = reader_template(s, node, "query");
    if (text == NULL) {
        return;
    }
    bool fits =
        reader_expand(text, "$region", s->service->name, source->query, sizeof source->query);
    for (uint32_t r = 0; fits && r < s->spec->region_count; r++) {
        fits =
            !reader_may_serve(s, r) || source_expand_query(source, s->spec->regions[r].name, query);
    }
    if (!fits) {
        memset(source->query, 0, sizeof source->query);
        find_error(s->findings, node,
                   "query: over %d characters; make it a recording rule, and query that",
                   QUERY_SIZE - 1);
    }
}

/* Stores the threshold's text and returns its value. Returns NAN if the threshold is left out or
 * wrong. */
static double read_threshold(const struct service_reader *s, const struct yaml_node *node,
                             char to[THRESHOLD_SIZE]) {
    char *end = NULL;
    const char *text = node == NULL ? NULL : reader_text(s, node, node->key->text);
    if (text == NULL) {
        return NAN;
    }
    double number = strtod(text, &end);
    if (text[strspn(text, "0123456789+-.eE")] != '\0' || *end != '\0' || !isfinite(number) ||
        !text_copy(to, THRESHOLD_SIZE, text)) {
        find_error(s->findings, node,
                   "%s: a number in the query's unit is wanted here; a share of 20%% is 0.2",
                   node->key->text);
        return NAN;
    }
    return number;
}

void read_prometheus(const struct service_reader *s, struct spec_check *check,
                     const struct yaml_node *node) {
    static const char *const refused[] = {"expect", "match", "json", "errors", NULL};
    const struct yaml_node *section = yaml_find(node, "prometheus");
    reader_refuse_keys(s, node, refused, "not in a check with `prometheus`");
    set_pace(check, node);
    if (!value_table_read(&spec_prometheus_keys, section, section, NULL, s->findings) ||
        section->kind != YAML_MAPPING) {
        return;
    }
    const struct yaml_node *above = yaml_find(section, "above");
    const struct yaml_node *below = yaml_find(section, "below");
    read_query(s, yaml_find(section, "query"), &check->source);
    double most = read_threshold(s, above, check->source.above);
    double least = read_threshold(s, below, check->source.below);
    if (above == NULL && below == NULL) {
        find_error_at_key(s->findings, section,
                          "prometheus: say which values fail, with `above` or `below`");
    } else if (least > most) {
        find_error(s->findings, below,
                   "below: it is greater than `above`, so every value would fail");
    }
}

/* The advice adds the window to `confirm`, so that a burst must last about as long as any other
 * outage before the service moves. */
void check_query_windows(const struct spec_reader *reader, uint32_t service) {
    const struct spec_service *s = &reader->spec->services[service];
    uint64_t confirm_ms = s->policy.confirm_ms;
    for (uint32_t c = 0; c < s->check_count; c++) {
        uint64_t window_ms = query_window_ms(&s->checks[c].source);
        char window[TEXT_DURATION_SIZE];
        char time[TEXT_DURATION_SIZE];
        char longer[TEXT_DURATION_SIZE + 64] = "";
        if (!s->checks[c].critical || window_ms <= confirm_ms) {
            continue;
        }
        if (window_ms + confirm_ms <= CONFIRM_MAX_MS) {
            (void)TEXT_APPEND(longer, ", or `confirm: %s` in `policy`, which delays every failover",
                              text_from_duration_ms(window_ms + confirm_ms, time));
        }
        const struct yaml_node *check = reader->services[service].checks[c];
        find_warning(reader->findings, yaml_find(yaml_find(check, "prometheus"), "query"),
                     "query: its window of %s outlasts `confirm` (%s), so a short burst of errors "
                     "can move the service after the burst has ended; shorten the window, or "
                     "write `critical: false`%s",
                     text_from_duration_ms(window_ms, window),
                     confirm_ms == 0 ? "0s" : text_from_duration_ms(confirm_ms, time), longer);
    }
}

/* --- CloudWatch --- */

/* Expands, checks and stores the alarm for one region. */
static bool take_alarm(const struct service_reader *s, struct spec_check *check, uint32_t region,
                       const struct yaml_node *node) {
    const char *region_name = s->spec->regions[region].name;
    char expanded[URL_SIZE];
    struct source_alarm alarm;
    const char *wrong;
    if (!reader_expand(node->text, region_name, s->service->name, expanded, sizeof expanded) ||
        !text_is_line(expanded)) {
        wrong = "one line of at most 255 characters is wanted here";
    } else if (!source_parse_alarm(expanded, region_name, &alarm)) {
        wrong = "not an alarm's ARN, as in arn:aws:cloudwatch:us-east-1:111122223333:alarm:NAME";
    } else if (!control_is_aws_region(alarm.region)) {
        wrong = "its region is not one of AWS; write the ARN of the alarm";
    } else {
        return TEXT_COPY(check->url[region], expanded);
    }
    find_error(s->findings, node, "alarm of %s: %s", region_name, wrong);
    return false;
}

void read_aws_role(const struct service_reader *s, const struct yaml_node *section,
                   char ret_role[ARN_SIZE], char ret_external_id[EXTERNAL_ID_SIZE]) {
    const struct yaml_node *role = yaml_find(section, "role");
    const struct yaml_node *id = yaml_find(section, "external_id");
    const char *text = reader_plain_text(s, role, "role");
    if (text != NULL && (!aws_is_role(text) || !text_copy(ret_role, ARN_SIZE, text))) {
        find_error(s->findings, role,
                   "role: not a role's ARN, as in arn:aws:iam::111122223333:role/noctua-alarms");
    }
    text = reader_text(s, id, "external_id");
    if (text != NULL &&
        (!aws_is_external_id(text) || !text_copy(ret_external_id, EXTERNAL_ID_SIZE, text))) {
        find_error(s->findings, id,
                   "external_id: 2 to 127 letters, digits and _ + = , . @ : / - are wanted here");
    }
    settings_need(s, section, "external_id", "role");
}

void read_cloudwatch(const struct service_reader *s, struct spec_check *check,
                     const struct yaml_node *node) {
    static const char *const refused[] = {"url",     "prometheus",  "expect",   "match", "errors",
                                          "headers", "keep_alive",  "insecure", "ca",    "cert",
                                          "key",     "server_name", "json",     NULL};
    const struct yaml_node *section = yaml_find(node, "cloudwatch");
    check->type = CHECK_CLOUDWATCH;
    reader_refuse_keys(s, node, refused, "not in a check with `cloudwatch`");
    set_pace(check, node);
    if (!value_table_read(&spec_cloudwatch_keys, section, section, NULL, s->findings)) {
        return;
    }
    const struct yaml_node *alarm = yaml_find(section, "alarm");
    bool is_same_everywhere = alarm != NULL && reader_text_by_region(s, check, alarm, take_alarm);
    if (is_same_everywhere && text_starts_with(alarm->text, "arn:")) {
        find_warning(s->findings, alarm,
                     "alarm: it is the same for every region, so it can't tell them apart; use "
                     "$region, or a mapping region: alarm");
    }
    read_aws_role(s, section, check->source.role, check->source.external_id);
}

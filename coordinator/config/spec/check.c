/* Reads the checks of a service: their URLs, accepted statuses, headers and limit of errors.
 * sources.c reads the parts for Prometheus and CloudWatch. */
#include "reader.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#define INTERVAL_MIN_MS 200
#define INTERVAL_MAX_MS (10 * 60 * 1000)
#define TIMEOUT_MIN_MS 50
#define TIMEOUT_MAX_MS (30 * 1000)
#define NOTICE_WARNING_MS 60000
#define STATUS_LOW 100
#define STATUS_HIGH 599
#define URL_DOC "a URL with $region in it, or a mapping region: URL; http, https or tcp"

static const char *const standby_words[] = {"up", "skip", NULL};

#define AT(member) VALUE_AT(struct spec_check, member)

static const struct value_row check_rows[] = {
    {"url", VALUE_OTHER, .doc = URL_DOC ". Required, except with `cloudwatch`",
     .schema = SCHEMA_STRING_OR_MAPPING},
    {"prometheus", VALUE_OTHER, .doc = "queries the Prometheus at `url` instead of the service",
     .table = &spec_prometheus_keys},
    {"cloudwatch", VALUE_OTHER, .doc = "fails while a CloudWatch alarm is in the state ALARM",
     .table = &spec_cloudwatch_keys},
    {"expect", VALUE_OTHER, .doc = "accepted status: one, a range, or a list; default: 200-399",
     .schema = SCHEMA_STATUSES},
    {"match", VALUE_TEXT, AT(match),
     .doc = "text that the response body must contain; the probe asks for an uncompressed body"},
    {"json", VALUE_OTHER,
     .doc =
         "fields of a JSON body and their values, as in `{status: UP}` or `{status: [pass, warn]}`",
     .schema = "{\"type\": \"object\"}"},
    {"headers", VALUE_OTHER,
     .doc = "`NAME: VALUE`, sent with each request, as in `{Host: shop.example.com}`; a secret by "
            "its `file:NAME` or `env:NAME`",
     .by_name = true, .schema = SCHEMA_TEXT},
    {"interval", VALUE_DURATION, AT(interval_ms), .low = INTERVAL_MIN_MS, .high = INTERVAL_MAX_MS,
     .standard = "2s",
     .doc = "time between the starts of two probes. A Prometheus or CloudWatch check with "
            "neither this key nor `timeout` has 4s and 2s. A critical check may have at most 30s, "
            "unless the mode is `observe`"},
    {"timeout", VALUE_DURATION, AT(timeout_ms), .low = TIMEOUT_MIN_MS, .high = TIMEOUT_MAX_MS,
     .standard = "1s",
     .doc = "timeout of one probe. A probe that "
            "outlasts `interval` delays the next probe, and [the "
            "failover](../topics/checks.md#choose-confirm)"},
    {"fall", VALUE_NUMBER, AT(fall), .low = 1, .high = CHECK_RUN_MAX, .standard = "3",
     .doc = "down after this many failures in a row"},
    {"rise", VALUE_NUMBER, AT(rise), .low = 1, .high = CHECK_RUN_MAX, .standard = "2",
     .doc = "up after this many successes in a row"},
    {"errors", VALUE_OTHER,
     .doc = "as in `20% in 2m`: this share of failed probes moves the service to a region that is "
            "clearly better; without the key, 20% in 2m only raises an alarm"},
    {"critical", VALUE_BOOL, AT(critical), .standard = "true",
     .doc = "when the check fails, the region is down (`true`) or only degraded (`false`)"},
    {"standby", VALUE_WORD, AT(standby), .words = standby_words, .standard = "up",
     .doc = "`up`: standby regions must pass the check, too; `skip`: only the active region is "
            "probed, and a cold standby while a move scales it up"},
    {"keep_alive", VALUE_BOOL, AT(keep_alive), .standard = "true",
     .doc = "use one connection for many probes; a node still reconnects every 30 s, and after "
            "each failure"},
    {"insecure", VALUE_BOOL, AT(insecure), .standard = "false",
     .doc = "don't verify the server's certificate"},
    {"ca", VALUE_FILE, AT(ca_file), .doc = "certificates to trust instead of the system's"},
    {"cert", VALUE_FILE, AT(cert_file), .doc = "client certificate"},
    {"key", VALUE_FILE, AT(key_file), .doc = "the key of `cert`, without a passphrase"},
    {"server_name", VALUE_TEXT, AT(server_name),
     .doc = "the server's name in TLS (SNI), if it isn't the URL's host"},
};
const struct value_table spec_check_keys = {check_rows, ARRAY_LENGTH(check_rows), "a check"};

/* --- url and expect --- */

/* Whether a URL has been stored for any region. Only then is the check's type known. */
static bool has_url(const struct spec_check *check) {
    bool has = false;
    for (uint32_t region = 0; region < REGION_MAX; region++) {
        has = has || check->url[region][0] != '\0';
    }
    return has;
}

/* Returns the kind of check whose URLs have this scheme, or NONE_INDEX. */
static uint32_t find_kind(const char *wanted) {
    static const char *const schemes[] = {
#define X(number, NAME, scheme, PROBE) [CHECK_##NAME] = (scheme),
#include "core/check_kinds.def"
    };
    for (uint32_t kind = 0; kind < CHECK_TYPE_COUNT; kind++) {
        if (schemes[kind][0] != '\0' && text_equal(schemes[kind], wanted)) {
            return kind;
        }
    }
    return NONE_INDEX;
}

/* Expands, checks and stores the URL for one region. */
static bool take_url(const struct service_reader *s, struct spec_check *check, uint32_t region,
                     const struct yaml_node *node) {
    char text[URL_SIZE];
    if (!reader_expand(node->text, s->spec->regions[region].name, s->service->name, text,
                       sizeof text)) {
        find_error(s->findings, node, "url: over %d characters", URL_SIZE - 1);
        return false;
    }
    struct url url;
    const char *wrong = url_parse(text, &url);
    uint32_t type = find_kind(url.scheme);
    if (wrong != NULL) {
        find_error(s->findings, node, "url: %.120s %s", text, wrong);
    } else if (text_equal(url.scheme, "mongodb") || text_equal(url.scheme, "mongodb+srv")) {
        find_error(s->findings, node,
                   "url: to watch a replica set, write `mongo:` beside `checks`");
    } else if (type == NONE_INDEX) {
        find_error(s->findings, node, "url: '%s' can't be probed; there are http, https and tcp",
                   url.scheme);
    } else if (spec_check_is_source(check) && (type == CHECK_TCP || strpbrk(text, "?#") != NULL ||
                                               strstr(text, "/api/v1") != NULL)) {
        find_error(s->findings, node,
                   "url: write the address of Prometheus, as in http://prometheus:9090; Noctua "
                   "adds /api/v1/query");
    } else if (type == CHECK_TCP && url.port == 0) {
        find_error(s->findings, node, "url: tcp needs a port, as in tcp://%.80s:6379", url.host);
    } else if (type == CHECK_TCP && url.has_path) {
        find_error(s->findings, node, "url: tcp has no path");
    } else if (has_url(check) && type != check->type) {
        find_error(s->findings, node, "url: a check needs the same scheme in all regions");
    } else {
        check->type = (enum check_type)type;
        (void)TEXT_COPY(check->url[region], text);
        return true;
    }
    return false;
}

static void read_url(const struct service_reader *s, struct spec_check *check,
                     const struct yaml_node *node) {
    if (node->kind != YAML_MAPPING && reader_text(s, node, "url") == NULL) {
        return;
    }
    bool is_same_everywhere = reader_text_by_region(s, check, node, take_url);
    if (is_same_everywhere && strstr(check->source.query, "$region") == NULL) {
        find_warning(s->findings, node,
                     "url: it is the same for every region, so it can't tell them apart; use "
                     "$region, or a mapping region: URL");
    }
}

static bool parse_range(const char *text, struct status_range *ret) {
    size_t length = strcspn(text, "-");
    uint64_t from, to;
    if (!value_parse_digits(text, length, STATUS_LOW, STATUS_HIGH, &from) ||
        !text_to_u64(text[length] == '-' ? text + length + 1 : text, from, STATUS_HIGH, &to)) {
        return false;
    }
    *ret = (struct status_range){(uint16_t)from, (uint16_t)to};
    return true;
}

static void add_range(const struct service_reader *s, const struct yaml_node *node,
                      struct status_range expect[STATUS_RANGE_MAX], uint32_t *count) {
    struct status_range range;
    if (!parse_range(node->text, &range)) {
        find_error(s->findings, node,
                   "expect: a status or a range from %d to %d, as in 200-399, or a list of them: "
                   "[200, 204]",
                   STATUS_LOW, STATUS_HIGH);
    } else if (*count == STATUS_RANGE_MAX) {
        find_error(s->findings, node, "expect: more than %d ranges", STATUS_RANGE_MAX);
    } else {
        expect[(*count)++] = range;
    }
}

void read_expect(const struct service_reader *s, const struct yaml_node *node,
                 struct status_range expect[STATUS_RANGE_MAX], uint32_t *count) {
    if (node == NULL) {
        expect[0] = (struct status_range){200, 399};
        *count = 1;
        return;
    }
    uint32_t tried = 0;
    for (const struct yaml_node *item = yaml_first_item(node);
         item != NULL && tried <= STATUS_RANGE_MAX; item = yaml_next_item(node, item), tried++) {
        add_range(s, item, expect, count);
    }
    if (*count == 2 && expect[0].low == expect[0].high && expect[1].low == expect[1].high &&
        expect[0].low < expect[1].low && expect[0].low % 100 == 0 && expect[1].low % 100 == 99) {
        find_warning(s->findings, node,
                     "expect: this list takes only these two statuses; for all between them, "
                     "write %u-%u",
                     expect[0].low, expect[1].low);
    }
}

/* --- headers: those that an HTTP check sends besides ours, or instead of them --- */

#define NAME_MAX_BYTES 64

/* Headers that control the connection or the response's encoding. With a value from the spec, the
 * request could break, or `match` could miss its text. */
static const char *const own_headers[] = {
    "Accept-Encoding",   "Connection", "Content-Length",   "Expect",
    "HTTP2-Settings",    "Keep-Alive", "Proxy-Connection", "TE",
    "Transfer-Encoding", "Trailer",    "Upgrade",
};

static const char *const secret_headers[] = {"Authorization", "Cookie", "Proxy-Authorization"};

static bool is_among(const char *name, const char *const *names, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* A header's name is a token (RFC 9110, section 5.6.2). */
static bool is_header_name(const char *text) {
    size_t length = strlen(text);
    return length > 0 && length <= NAME_MAX_BYTES &&
           strspn(text, LETTERS DIGITS "!#$%&'*+-.^_`|~") == length;
}

static bool is_header_value(const char *text) {
    for (const char *at = text; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~') { /* also refuses bytes outside ASCII */
            return false;
        }
    }
    return text[0] != ' ' && text[strlen(text) - 1] != ' ';
}

static bool stands_before(const struct yaml_node *mapping, const struct yaml_node *node) {
    for (const struct yaml_node *at = mapping->first; at != node; at = at->next) {
        if (strcasecmp(at->key->text, node->key->text) == 0) {
            return true;
        }
    }
    return false;
}

/* No message repeats the value, which may be a secret that was written here by mistake. */
static bool value_is_good(const struct service_reader *s, const struct yaml_node *node) {
    const char *name = node->key->text;
    const char *value = reader_plain_text(s, node, name);
    bool is_secret = is_among(name, secret_headers, ARRAY_LENGTH(secret_headers));
    if (value == NULL) {
        return false;
    }
    if (!is_header_value(value)) {
        find_error(s->findings, node,
                   "%s: a header's value is one line of ASCII, without blanks around it", name);
    } else if (text_starts_with(value, "file:") || text_starts_with(value, "env:")) {
        return value_check_secret(node, s->findings);
    } else if (strcasecmp(name, "Host") == 0 && strpbrk(value, " /@?#") != NULL) {
        find_error(s->findings, node, "%s: a name alone, or with a port: shop.example.com", name);
    } else if (is_secret && (strstr(value, " file:") != NULL || strstr(value, " env:") != NULL)) {
        find_error(s->findings, node,
                   "%s: write file:NAME alone; the file holds the whole value, also a word like "
                   "Bearer",
                   name);
    } else {
        if (is_secret) {
            find_warning(s->findings, node,
                         "%s can be read by everybody who may read the spec; put it in a file and "
                         "write file:NAME",
                         name);
        }
        return true;
    }
    return false;
}

static bool header_is_good(const struct service_reader *s, const struct yaml_node *mapping,
                           const struct yaml_node *node) {
    const char *name = node->key->text;
    if (!is_header_name(name)) {
        find_error_at_key(s->findings, node,
                          "headers: '%.64s' is not a header's name: letters, digits and -", name);
    } else if (is_among(name, own_headers, ARRAY_LENGTH(own_headers))) {
        find_error_at_key(s->findings, node,
                          "headers: %s is set by Noctua, for the request and `match` to work",
                          name);
    } else if (stands_before(mapping, node)) {
        find_error_at_key(s->findings, node, "headers: %s is here twice", name);
    } else {
        return value_is_good(s, node);
    }
    return false;
}

static void read_headers(const struct service_reader *s, struct spec_check *check,
                         const struct yaml_node *node) {
    if (node == NULL) {
        return;
    }
    if (node->kind != YAML_MAPPING || node->first == NULL) {
        find_error(s->findings, node,
                   "headers: names and values are wanted here: {X-Probe: noctua}");
        return;
    }
    for (const struct yaml_node *at = node->first; at != NULL; at = at->next) {
        if (header_is_good(s, node, at) &&
            !TEXT_APPEND(check->headers, "%s: %s\n", at->key->text, at->text)) {
            find_error(s->findings, node, "headers: over %d characters together", HEADERS_SIZE - 1);
            return;
        }
    }
}

/* --- errors: 20% in 2m --- */

static bool parse_errors(const char *text, uint64_t *ret_percent, uint64_t *ret_window_ms) {
    static const char middle[] = "% in ";
    const char *found = strstr(text, middle);
    if (found == NULL || found - text > VALUE_DIGITS_MAX) {
        return false;
    }
    size_t length = (size_t)(found - text);
    length -= length > 0 && text[length - 1] == ' '; /* "20 %" */
    return value_parse_digits(text, length, 1, 100, ret_percent) &&
           text_to_duration_ms(found + strlen(middle), ret_window_ms);
}

static void read_errors(const struct service_reader *s, struct spec_check *check,
                        const struct yaml_node *node) {
    char limit[TEXT_DURATION_SIZE];
    uint64_t percent;
    uint64_t window_ms;
    if (node == NULL) {
        return;
    }
    if (!parse_errors(node->text, &percent, &window_ms)) {
        find_error(s->findings, node,
                   "errors: a share from 1%% to 100%% and a time, as in 20%% in 2m");
        return;
    }
    uint64_t probes = window_ms / check->interval_ms;
    if (!check->critical) {
        find_error(s->findings, node, "errors: only a critical check moves the service");
    } else if (window_ms > ERRORS_WINDOW_MAX_MS) {
        find_error(s->findings, node, "errors: the time is at most %s",
                   text_from_duration_ms(ERRORS_WINDOW_MAX_MS, limit));
    } else if (probes < ERRORS_PROBES_MIN ||
               probes * percent < UINT64_C(100) * ERRORS_FAILURES_MIN) {
        find_error(s->findings, node,
                   "errors: %" PRIu64 "%% of %" PRIu64
                   " probes can't be told from chance; at least "
                   "%d failures in %d probes can, so choose a longer time or a shorter interval",
                   percent, probes, ERRORS_FAILURES_MIN, ERRORS_PROBES_MIN);
    } else {
        check->errors_percent = (uint32_t)percent;
        check->errors_window_ms = (uint32_t)window_ms;
    }
    if (check->standby == STANDBY_SKIP) {
        find_warning(s->findings, node,
                     "errors: with `standby: skip` this check can't show that the standby is "
                     "better, so a bad release in all regions moves the service, too");
    }
}

/* --- the whole check --- */

/* Refuses the keys that mean nothing for the check's scheme. */
static void check_scheme_keys(const struct service_reader *s, const struct spec_check *check,
                              const struct yaml_node *node) {
    static const char *const http_keys[] = {"expect", "match", "json", "headers", NULL};
    static const char *const https_keys[] = {"insecure", "ca", "cert", "key", "server_name", NULL};
    if (check->type == CHECK_TCP) {
        reader_refuse_keys(s, node, http_keys, "a tcp check sends no request");
    }
    if (check->type != CHECK_HTTPS) {
        reader_refuse_keys(s, node, https_keys, "only for https");
    }
}

static void check_times(const struct spec_check *check, const struct yaml_node *node,
                        struct spec_findings *findings) {
    char notice[TEXT_DURATION_SIZE];
    bool by_timeout = check->timeout_ms > check->interval_ms;
    const char *key = by_timeout ? "timeout" : "interval";
    const struct yaml_node *fall = yaml_find(node, "fall");
    uint64_t notice_ms =
        (uint64_t)check->fall * (by_timeout ? check->timeout_ms : check->interval_ms);
    if (check->critical && notice_ms > NOTICE_WARNING_MS) {
        find_warning(findings, fall != NULL ? fall : yaml_find(node, key),
                     "fall x %s is %s: %s is noticed only after that time", key,
                     text_from_duration_ms(notice_ms, notice),
                     by_timeout ? "a region that hangs" : "a failure");
    }
}

static void check_values(const struct service_reader *s, const struct spec_check *check,
                         const struct yaml_node *node) {
    size_t match_length = strlen(check->match);
    check_times(check, node, s->findings);
    if (match_length > 0 && check->match[match_length - 1] == '\n') {
        find_warning(s->findings, yaml_find(node, "match"),
                     "match: it ends with a line end, which the answer must have there, too; "
                     "delete the \\n if it isn't meant");
    }
    if (check->insecure) {
        find_warning(s->findings, yaml_find(node, "insecure"),
                     "insecure: the server's certificate isn't verified, so anybody in between can "
                     "answer for the server");
    }
    if ((check->cert_file[0] == '\0') != (check->key_file[0] == '\0')) {
        bool has_key = check->key_file[0] != '\0';
        find_error_at_key(s->findings, yaml_find(node, has_key ? "key" : "cert"),
                          "%s needs %s beside it", has_key ? "key" : "cert",
                          has_key ? "cert" : "key");
    }
}

/* Reads the URL of a check, and the keys whose meaning depends on the URL's scheme. */
static void read_request(const struct service_reader *s, struct spec_check *check,
                         const struct yaml_node *node) {
    const struct yaml_node *url = yaml_find(node, "url");
    if (url == NULL) {
        find_error_at_key(s->findings, node, "a check needs 'url': " URL_DOC);
        return;
    }
    if (yaml_find(node, "prometheus") != NULL) {
        read_prometheus(s, check, node);
    }
    read_url(s, check, url);
    if (!has_url(check)) {
        return; /* the meaning of the other keys depends on the scheme */
    }
    const struct yaml_node *expect = yaml_find(node, "expect");
    if (check->type != CHECK_TCP || expect != NULL) {
        read_expect(s, expect, check->expect, &check->expect_count);
    }
    read_json_fields(s, check, yaml_find(node, "json"));
    read_headers(s, check, yaml_find(node, "headers"));
    check_scheme_keys(s, check, node);
}

static void read_check(const struct service_reader *s, const struct yaml_node *node) {
    uint32_t place = s->service->check_count;
    if (place == CHECK_MAX) {
        find_error_at_key(s->findings, node, "more than %d checks", CHECK_MAX);
        return;
    }
    s->service->check_count++;
    struct spec_check *check = &s->service->checks[place];
    s->places->checks[place] = node;
    if (!text_is_name(node->key->text, NAME_SIZE - 1) || !TEXT_COPY(check->name, node->key->text)) {
        find_error_at_key(s->findings, node,
                          "'%.64s' is not a check's name: a-z, 0-9, inside - _ .", node->key->text);
    }
    if (s->service->mongo.used && text_equal(check->name, MONGO_CHECK_NAME)) {
        find_error_at_key(s->findings, node, "'%s' is the name of the replica set's own check",
                          check->name);
    }
    uint32_t errors_before = s->findings->error_count;
    if (!value_table_read(&spec_check_keys, node, node, check, s->findings)) {
        check->critical = true; /* avoids a second error that no check is critical */
        return;
    }
    if (yaml_find(node, "cloudwatch") != NULL) {
        read_cloudwatch(s, check, node);
    } else {
        read_request(s, check, node);
    }
    if (s->findings->error_count == errors_before) {
        check_values(s, check, node);
        read_errors(s, check, yaml_find(node, "errors"));
    }
}

void read_checks(const struct service_reader *s, const struct yaml_node *node) {
    bool has_set = s->service->mongo.used;
    if (node == NULL) {
        if (!has_set) {
            find_error_at_key(
                s->findings, s->places->node,
                "a service needs `checks`: at least one that is critical, or `mongo`");
        }
        return;
    }
    if (node->kind != YAML_MAPPING || node->first == NULL) {
        find_error_at_key(s->findings, node, "checks: at least one is needed, as NAME: {url: ...}");
        return;
    }
    bool critical = has_set;
    for (const struct yaml_node *check = node->first; check != NULL; check = check->next) {
        read_check(s, check);
    }
    for (uint32_t i = 0; i < s->service->check_count; i++) {
        critical = critical || s->service->checks[i].critical;
    }
    if (!critical) {
        find_error_at_key(s->findings, node,
                          "checks: no check is critical, so no region could count as down");
    } else if (!has_set && !spec_has_own_check(s->service)) {
        find_error_at_key(
            s->findings, node,
            "checks: a dead region has no metrics, so Prometheus and CloudWatch can't "
            "tell that it died; add a critical check of the service's own URL");
    }
}

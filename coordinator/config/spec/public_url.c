/* Reads a service's `public_url`, the URL that its users open, and determines which of the
 * service's DNS records directs that URL to a region (docs/topics/http.md#the-public-url). */
#include <string.h>

#include "reader.h"

#define NO_RECORD "none"

static const char *const standby_words[] = {"up", "tls", "skip", NULL};

#define AT(member) VALUE_AT(struct spec_public_url, member)

static const struct value_row url_rows[] = {
    {"url", VALUE_OTHER, .required = true, .doc = "http or https"},
    {"expect", VALUE_OTHER, .doc = "accepted status; default: 200-299", .schema = SCHEMA_STATUSES},
    {"match", VALUE_TEXT, AT(match), .doc = "text that the body's first 64 KiB must contain"},
    {"ca", VALUE_FILE, AT(ca_file), .doc = "certificates to trust instead of the system's"},
    {"record", VALUE_OTHER, .doc = "the record to which the URL's host is a CNAME, or `none`"},
    {"standby", VALUE_WORD, AT(standby), .words = standby_words,
     .doc = "a standby must answer, only needs its certificate, or isn't tried"},
};
const struct value_table spec_public_url_keys = {url_rows, ARRAY_LENGTH(url_rows), "`public_url`"};

/* Parses the URL, and stores it and its host in the service. Returns false if the URL is invalid,
 * after reporting an error. The error messages don't quote the URL, because it may contain a
 * password. */
static bool read_url(const struct service_reader *s, const struct yaml_node *node,
                     struct url *ret_parts) {
    struct spec_public_url *url = &s->service->public_url;
    const char *text = reader_plain_text(s, node, "public_url");
    if (text == NULL) {
        return false;
    }
    const char *wrong = url_parse(text, ret_parts);
    bool is_web = text_equal(ret_parts->scheme, "http") || text_equal(ret_parts->scheme, "https");
    if (strstr(text, "://") == NULL || (wrong == NULL && !is_web)) {
        wrong = "must begin with https:// or http://";
    }
    if (wrong != NULL) {
        find_error(s->findings, node, "public_url: the URL %s", wrong);
        return false;
    }
    if (!TEXT_COPY(url->url, text)) {
        find_error(s->findings, node, "public_url: over %d characters", URL_SIZE - 1);
        return false;
    }
    size_t length = strlen(ret_parts->host);
    length -= length > 1 && ret_parts->host[length - 1] == '.';
    memcpy(url->host, ret_parts->host, length);
    return true;
}

/* Returns true if the service has a DNS record with this name whose type isn't TXT. If `name` is
 * NULL, any name matches. */
static bool has_address_record(const struct spec_service *service, const char *name) {
    bool has = false;
    for (uint32_t i = 0; i < service->record_count; i++) {
        const struct spec_record *record = &service->records[i];
        has = has || (spec_record_directs_users(record) &&
                      (name == NULL || text_equal(record->name, name)));
    }
    return has;
}

/* Finds the service's record that DNS would use to answer a query for `name`, and stores its name
 * in public_url.record. That is the record with exactly this name, or else the closest wildcard
 * record that covers it. Returns false if there is neither. */
static bool take_record(const struct service_reader *s, const char *name) {
    char candidate[DNS_NAME_SIZE];
    (void)TEXT_COPY(candidate, name);
    for (const char *dot = strchr(name, '.'); !has_address_record(s->service, candidate);
         dot = strchr(dot + 1, '.')) {
        if (dot == NULL) {
            return false;
        }
        candidate[0] = '\0';
        (void)TEXT_APPEND(candidate, "*%s", dot);
    }
    return TEXT_COPY(s->service->public_url.record, candidate);
}

static void read_record_key(const struct service_reader *s, const struct yaml_node *node) {
    char name[DNS_NAME_SIZE];
    const char *text = reader_plain_text(s, node, "record");
    if (text == NULL || text_equal(text, NO_RECORD)) {
        return;
    }
    const char *parent = reader_wildcard_parent(text);
    char rest[DNS_NAME_SIZE];
    if (!reader_dns_name(s, node, parent != NULL ? parent : text, rest, "record")) {
        return;
    }
    name[0] = '\0';
    (void)TEXT_APPEND(name, "%s%s", parent != NULL ? "*." : "", rest);
    if (!take_record(s, name)) {
        find_error(s->findings, node,
                   "record: the service's `dns` has no A, AAAA or CNAME record '%.100s'", name);
    }
}

/* Returns true if the spec implies that a standby doesn't serve users until it becomes active: the
 * service uses leases (which let only the active region serve), keeps no copies (pods, tasks or
 * instances) running in the standby, or has a critical check that skips the standby. */
static bool has_idle_standby(const struct spec_service *service) {
    bool is_idle = service->policy.lease_ms > 0;
    for (uint32_t i = 0; i < service->capacity_count; i++) {
        is_idle =
            is_idle || (service->capacity[i].has_standby && service->capacity[i].standby == 0);
    }
    for (uint32_t i = 0; i < service->check_count; i++) {
        const struct spec_check *check = &service->checks[i];
        is_idle = is_idle || (spec_check_vouches(check) && check->standby == STANDBY_SKIP);
    }
    return is_idle;
}

void read_public_url(const struct service_reader *s, const struct yaml_node *node) {
    static const char *const https_keys[] = {"ca", NULL};
    struct spec_public_url *url = &s->service->public_url;
    struct url parts;
    if (node == NULL) {
        return;
    }
    const struct yaml_node *mapping = node->kind == YAML_MAPPING ? node : NULL;
    if (mapping != NULL) {
        (void)value_table_read(&spec_public_url_keys, mapping, mapping, url, s->findings);
    }
    const struct yaml_node *text = mapping != NULL ? yaml_find(mapping, "url") : node;
    if (!read_url(s, text, &parts)) {
        return;
    }
    if (!text_equal(parts.scheme, "https")) {
        reader_refuse_keys(s, mapping, https_keys, "only for https");
    }
    if (yaml_find(mapping, "expect") != NULL) {
        read_expect(s, yaml_find(mapping, "expect"), url->expect, &url->expect_count);
    } else {
        url->expect[url->expect_count++] = (struct status_range){200, 299};
    }
    if (yaml_find(mapping, "standby") == NULL && has_idle_standby(s->service)) {
        url->standby = URL_STANDBY_TLS;
    }
    if (yaml_find(mapping, "record") != NULL) {
        read_record_key(s, yaml_find(mapping, "record"));
    } else if (!take_record(s, url->host) && has_address_record(s->service, NULL)) {
        find_warning(s->findings, text,
                     "public_url: %.80s is none of the service's records, so no standby is tried; "
                     "if it is a CNAME to one, write {url: URL, record: NAME}, else `record: none`",
                     url->host);
    }
}

/* Reads the spec's keys for an "own zone": a zone on the user's own name server, which accepts
 * signed dynamic updates (docs/topics/dns.md#an-own-zone). Keys that only Route 53 supports are
 * refused. dns.c reads the keys that all kinds of zones share. */
#include "reader.h"

#include <arpa/inet.h>
#include <string.h>

#include "base/text.h"
#include "config/name_findings.h"

#define DNS_PORT 53
#define OUTSIDE "outside"

static void read_name(const struct service_reader *s, const struct yaml_node *node,
                      struct spec_zone *zone) {
    const char *text = reader_plain_text(s, node, "zone");
    char name[DNS_NAME_SIZE];
    if (text == NULL) {
        return;
    }
    if (reader_is_zone_id(text)) {
        find_error(s->findings, node,
                   "zone: with `server`, write the zone's name, as in go.example.com; for a hosted "
                   "zone of Route 53, take `server` out");
    } else if (reader_dns_name(s, node, text, name, "zone")) {
        (void)TEXT_COPY(zone->id, name);
    }
}

/* Reads the key `server`, and stores it as HOST:PORT. In the spec, an IPv6 address needs brackets
 * only if a port follows it. */
static void read_server(const struct service_reader *s, const struct yaml_node *node,
                        struct spec_zone *zone) {
    const char *text = reader_plain_text(s, node, "server");
    char as_url[URL_SIZE] = "";
    struct in6_addr address;
    struct url url;
    if (text == NULL) {
        return;
    }
    bool lacks_brackets = inet_pton(AF_INET6, text, &address) == 1;
    if (!TEXT_APPEND(as_url, lacks_brackets ? "tcp://[%s]" : "tcp://%s", text) ||
        url_parse(as_url, &url) != NULL || url.has_path) {
        find_error(s->findings, node,
                   "server: the one primary server as HOST or HOST:PORT, as in 10.2.0.53");
        return;
    }
    bool is_ipv6 = strchr(url.host, ':') != NULL;
    (void)TEXT_APPEND(zone->server, is_ipv6 ? "[%s]:%d" : "%s:%d", url.host,
                      url.port == 0 ? DNS_PORT : url.port);
}

static void read_region(const struct service_reader *s, const struct yaml_node *node,
                        struct spec_zone *zone) {
    const char *text = reader_plain_text(s, node, "server_region");
    if (text != NULL && spec_find_region(s->spec, text) != NONE_INDEX) {
        (void)TEXT_COPY(zone->server_region, text);
    } else if (text != NULL && !text_equal(text, OUTSIDE)) {
        find_error(s->findings, node,
                   "server_region: '%.64s' is no region of the spec; write one of them, or "
                   "`" OUTSIDE "`",
                   text);
    }
}

void read_own_zone(const struct service_reader *s, const struct yaml_node *node,
                   struct spec_zone *zone) {
    static const char *const of_route53[] = {"role", "external_id", NULL};
    const struct yaml_node *region = yaml_find(node, "server_region");
    const struct yaml_node *key = yaml_find(node, "key");
    reader_refuse_keys(s, node, of_route53,
                       "only Route 53 needs it; a zone with `server` has a `key` instead");
    read_name(s, yaml_find(node, "zone"), zone);
    read_server(s, yaml_find(node, "server"), zone);
    read_region(s, region, zone);
    if (region == NULL) {
        find_error_at_key(s->findings, yaml_find(node, "server"),
                          "`server` needs 'server_region': the server's region, or `" OUTSIDE "`");
    }
    if (key == NULL) {
        find_error_at_key(s->findings, yaml_find(node, "server"),
                          "`server` needs 'key': the TSIG key, as file:NAME or env:NAME");
    } else if (reader_text(s, key, "key") != NULL && value_check_secret(key, s->findings)) {
        (void)TEXT_COPY(zone->key, key->text);
    }
}

bool check_own_record(const struct service_reader *s, const struct yaml_node *node,
                      const char *name, const struct spec_zone *zone) {
    static const char *const of_route53[] = {"alias", "routing", "sets", NULL};
    const struct yaml_node *cname = yaml_find(node, "cname");
    uint32_t errors_before = s->findings->error_count;
    reader_refuse_keys(s, node, of_route53,
                       "only Route 53 has it; a zone with `server` takes plain records with "
                       "`cname` or `values`");
    if (zone->id[0] != '\0' && !name_is_within(name, zone->id)) {
        find_error_at_key(s->findings, node,
                          "%.100s isn't in the zone %s; write the whole name, which ends with the "
                          "zone's",
                          name, zone->id);
    } else if (cname != NULL && text_equal(name, zone->id)) {
        find_error_at_key(s->findings, cname,
                          "cname: %s is the zone's apex, which can't be a CNAME; write `values`, "
                          "or move a name below it",
                          name);
    }
    return s->findings->error_count == errors_before;
}

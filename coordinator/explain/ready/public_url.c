/* Adds the rows about `public_url` to the output of `noctuactl ready`. They say what the nodes got
 * when they requested the URL in each region, as users would after a move there. The rows can warn,
 * but never fail, because no move depends on these requests. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "explain/group.h"
#include "explain/words.h"
#include "rows.h"

#define WHAT "public url"
#define LIMIT "every region"

/* The advice that `noctuactl ready` gives for each way in which a request for `public_url` can
 * fail. Most of these texts are used only if the URL fails for every node that tried the region. */
static const char *const remedies[URL_OUTCOME_COUNT] = {
    [URL_NO_CA] = "put the file on every node, in PEM format",
    [URL_NO_LOOKUP] = "check the nodes' resolvers and `inspect.name_server`",
    [URL_NO_ADDRESS] = "correct the record's value, or create its target",
    [URL_NO_CONNECTION] = "check the record's value, the listener and its firewall",
    [URL_NO_HANDSHAKE] = "give the listener a certificate for this name",
    [URL_UNTRUSTED] = "install the whole chain, or name a private authority with `ca`",
    [URL_EXPIRED] = "renew the certificate",
    [URL_OTHER_NAME] = "give the listener a certificate for this name",
    [URL_NO_ANSWER] = "check the load balancer's targets",
    [URL_REDIRECTED] = "check the load balancer's rule for this host",
    [URL_STATUS] = "check the load balancer's rule for this host, its targets, and `expect`",
    [URL_BODY] = "check the load balancer's rule for this host, and `match`",
};

static const struct spec_service *spec_of(const struct ready *ready) {
    return &ready->facts->state->spec.services[ready->service];
}

static struct url_finding finding_of(const struct ready *ready, uint32_t node, uint32_t region,
                                     enum url_family family) {
    const struct report *report = facts_current_report(ready->facts, node);
    return report == NULL ? (struct url_finding){.outcome = URL_NOT_TRIED}
                          : report->opinions[ready->service][region].public_url[family];
}

static bool are_alike(struct url_finding a, struct url_finding b) {
    return a.outcome == b.outcome && a.status == b.status && a.address == b.address;
}

/* Returns a bit mask of the nodes whose request to the region got at least as far as `outcome`. The
 * values of enum url_outcome are ordered by how far a request got. */
static uint32_t nodes_that_reach(const struct ready *ready, uint32_t region, enum url_family family,
                                 enum url_outcome outcome) {
    uint32_t nodes = 0;
    for (uint32_t n = 0; n < ready->facts->state->node_count; n++) {
        nodes |= (uint32_t)(finding_of(ready, n, region, family).outcome >= outcome) << n;
    }
    return nodes;
}

/* Returns what the region must do with a request for `public_url`. The active region
 * (rehearsal->lost) must answer the request. For a standby, the spec's key `public_url.standby`
 * decides. */
static enum url_standby demand_of(const struct ready *ready, uint32_t region) {
    return region == ready->rehearsal->lost ? URL_STANDBY_UP : spec_of(ready)->public_url.standby;
}

/* --- which failures count --- */

/* Returns whether IPv6 works for the node, that is, whether it has connected over IPv6 to a region
 * other than its own. Its own region proves nothing, because a node often reaches that region over
 * IPv6 without having a route to any other. */
static bool node_has_ipv6(const struct ready *ready, uint32_t node) {
    const struct state *state = ready->facts->state;
    bool has = false;
    for (uint32_t r = 0; r < state->spec.region_count; r++) {
        has = has || (finding_of(ready, node, r, URL_IPV6).outcome > URL_NO_CONNECTION &&
                      !text_equal(state->nodes[node].region, state->spec.regions[r].name));
    }
    return has;
}

static bool some_region_has_address(const struct ready *ready, uint32_t node,
                                    enum url_family family) {
    bool has = false;
    for (uint32_t r = 0; r < ready->facts->state->spec.region_count; r++) {
        has = has || finding_of(ready, node, r, family).outcome > URL_NO_ADDRESS;
    }
    return has;
}

/* Whether the node's request for `public_url` in the region failed in a way that `noctuactl ready`
 * should warn about. */
static bool is_fault(const struct ready *ready, uint32_t node, uint32_t region,
                     enum url_family family) {
    struct url_finding finding = finding_of(ready, node, region, family);
    struct url_finding other =
        finding_of(ready, node, region, family == URL_IPV4 ? URL_IPV6 : URL_IPV4);
    enum url_outcome outcome = finding.outcome;
    if (!url_outcome_fails(outcome) || (family == URL_IPV6 && are_alike(finding, other))) {
        return false;
    }
    if (outcome == URL_NO_LOOKUP || outcome == URL_NO_ADDRESS) {
        /* It is fine for a service to have only IPv4 or only IPv6 addresses. So a missing address
         * is a fault only if the region has no address of the other IP version either, or if
         * another region does have an address of this version. */
        return other.outcome <= URL_NO_ADDRESS || some_region_has_address(ready, node, family);
    }
    if (demand_of(ready, region) != URL_STANDBY_UP) {
        /* The spec says that this standby needn't serve `public_url` until it becomes active. So it
         * may refuse the connection or fail the TLS handshake. But if it presents a certificate,
         * that certificate must be valid. */
        return outcome != URL_NO_CONNECTION && outcome != URL_NO_HANDSHAKE;
    }
    if (family == URL_IPV6 && outcome == URL_NO_CONNECTION) {
        /* The node itself may lack a route for IPv6. Blame the region only if IPv6 works for this
         * node elsewhere, and no node could connect to the region. */
        return node_has_ipv6(ready, node) &&
               nodes_that_reach(ready, region, family, URL_NO_HANDSHAKE) == 0;
    }
    return true;
}

/* --- the rows --- */

/* Appends the destination that a node's request went to: the DNS name in the region's record or, if
 * the record lists addresses, the address at `position`. */
static void append_value(const struct ready *ready, uint32_t region, enum url_family family,
                         uint32_t position, struct buffer *line) {
    const char *value = url_destination(spec_of(ready), region, ready->rehearsal->lost, family);
    for (uint32_t i = 0; i < position && strchr(value, '\n') != NULL; i++) {
        value = strchr(value, '\n') + 1;
    }
    buffer_append_format(line, "%.*s", (int)strcspn(value, "\n"), value);
}

/* Returns whether a failed request for `public_url` may just show the site's normal behaviour: the
 * site asks for a login, refuses or throttles the nodes, or redirects them. Returns false if a
 * request for the URL succeeds in any region, because such an answer then isn't normal. */
static bool may_be_intended(const struct ready *ready, struct url_finding finding) {
    bool works = false;
    for (uint32_t r = 0; r < ready->facts->state->spec.region_count; r++) {
        works = works || nodes_that_reach(ready, r, URL_IPV4, URL_WORKS) != 0 ||
                nodes_that_reach(ready, r, URL_IPV6, URL_WORKS) != 0;
    }
    bool is_refusal = finding.status == 401 || finding.status == 403 || finding.status == 429;
    return !works &&
           (finding.outcome == URL_REDIRECTED || (finding.outcome == URL_STATUS && is_refusal));
}

/* Adds a warning to `noctuactl ready` that `public_url` fails in the region for the nodes in the
 * bit mask `nodes`, such as "example.com in us-west-2 (192.0.2.2) answers 404, as seen by n1, n2:
 * ...". */
static void add_fault(struct ready *ready, uint32_t region, enum url_family family,
                      struct url_finding finding, uint32_t nodes) {
    const struct state *state = ready->facts->state;
    assert(nodes != 0 && url_outcome_fails(finding.outcome));
    uint32_t working = nodes_that_reach(ready, region, family, URL_CONNECTED);
    char text[URL_FINDING_SIZE];
    struct buffer line = {0};
    buffer_append_format(&line, "%s in %s (", spec_of(ready)->public_url.host,
                         region_name(state, region));
    append_value(ready, region, family, finding.address, &line);
    buffer_append_format(&line, "%s) %s, as seen by %s", family == URL_IPV6 ? ", IPv6" : "",
                         url_describe_finding(&finding, text), NODES_OF(state, nodes));
    if (working != 0) {
        buffer_append_format(&line, ", but it works for %s", NODES_OF(state, working));
    }
    if (finding.outcome == URL_NO_CA || finding.outcome == URL_NO_LOOKUP) {
        buffer_append_format(&line, ": %s", remedies[finding.outcome]);
    } else if (working != 0) {
        buffer_append_text(&line, ": check the failing nodes' network, and what filters them");
    } else if (may_be_intended(ready, finding)) {
        buffer_append_text(&line, ". That doesn't show whether users are served: write a URL that "
                                  "the application answers, or accept the status with `expect`");
    } else {
        bool is_active = region == ready->rehearsal->lost;
        buffer_append_format(&line, ". Users %s there: %s", is_active ? "may fail" : "would fail",
                             remedies[finding.outcome]);
        if (!is_active && (finding.outcome == URL_NO_CONNECTION || finding.status >= 500)) {
            buffer_append_text(&line, ". If it answers only when active, write `standby: tls`");
        }
    }
    ready_add(ready, WHAT, document_take_line(&line), LIMIT, READY_WARNING);
}

/* Adds a warning for each way in which the requests for `public_url` fail in the region. Nodes with
 * the same result share one warning. */
static void add_faults(struct ready *ready, uint32_t region, enum url_family family) {
    uint32_t node_count = ready->facts->state->node_count;
    uint32_t told = 0;
    for (uint32_t first = 0; first < node_count; first++) {
        struct url_finding finding = finding_of(ready, first, region, family);
        uint32_t nodes = 0;
        for (uint32_t n = first; n < node_count; n++) {
            bool is_same = are_alike(finding_of(ready, n, region, family), finding);
            nodes |= (uint32_t)(is_same && is_fault(ready, n, region, family)) << n;
        }
        if ((nodes & ~told) != 0) {
            add_fault(ready, region, family, finding, nodes);
            told |= nodes;
        }
    }
}

/* Appends the result for a region in which `public_url` needs no warning, such as "us-west-2 works
 * over IPv4". Returns false if the region should be tested, but no node has tried it yet. */
static bool append_good_region(const struct ready *ready, uint32_t region, struct buffer *line) {
    const struct spec_public_url *url = &spec_of(ready)->public_url;
    enum url_standby demand = demand_of(ready, region);
    bool has_ipv4 = nodes_that_reach(ready, region, URL_IPV4, URL_CONNECTED) != 0;
    bool has_ipv6 = nodes_that_reach(ready, region, URL_IPV6, URL_CONNECTED) != 0;
    bool is_tried = (nodes_that_reach(ready, region, URL_IPV4, URL_NO_CA) |
                     nodes_that_reach(ready, region, URL_IPV6, URL_NO_CA)) != 0;
    bool has_way = url->record[0] != '\0' || region == ready->rehearsal->lost;
    const char *words = !has_way                     ? "can't be tried without a record"
                        : demand == URL_STANDBY_SKIP ? "is skipped"
                        : !is_tried                  ? "is not tried yet"
                        : demand == URL_STANDBY_TLS  ? "answers only when active"
                        : has_ipv4 && has_ipv6       ? "works over IPv4 and IPv6"
                        : has_ipv4                   ? "works over IPv4"
                        : has_ipv6                   ? "works over IPv6"
                                                     : "can't be tried without IPv6";
    buffer_append_format(line, "%s %s", region_name(ready->facts->state, region), words);
    return is_tried || !has_way || demand == URL_STANDBY_SKIP;
}

void ready_add_public_url(struct ready *ready) {
    const struct spec *spec = &ready->facts->state->spec;
    if (!spec_has_public_url(spec_of(ready))) {
        return;
    }
    struct buffer good = {0};
    bool is_complete = true;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        size_t rows_before = json_array_size(ready->rows);
        if (!spec_may_serve(spec, ready->service, r)) {
            continue;
        }
        add_faults(ready, r, URL_IPV4);
        add_faults(ready, r, URL_IPV6);
        if (json_array_size(ready->rows) == rows_before) {
            buffer_append_text(&good, good.size_bytes == 0 ? "" : "; ");
            is_complete = append_good_region(ready, r, &good) && is_complete;
        }
    }
    if (good.size_bytes > 0) {
        ready_add(ready, WHAT, document_take_line(&good), LIMIT, ready_warn_unless(is_complete));
    }
    buffer_finish(&good);
}

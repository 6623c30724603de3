/* What the nodes find when they request a service's `public_url`, the URL that its users open
 * (docs/topics/http.md#the-public-url). These findings are observations. They are never a vote, but
 * see `url_works` in core/rule.h. */
#ifndef CORE_PUBLIC_URL_H
#define CORE_PUBLIC_URL_H

#include <stdint.h>

#include "base/marked_text.h"
#include "core/spec.h"

/* How far a request got. A later value means that the request got further. Nodes send these values
 * to the leader as numbers. */
enum url_outcome {
    URL_NOT_TRIED,
    URL_NO_CA,      /* the node can't use the file that `ca` names */
    URL_NO_LOOKUP,  /* the node's resolver doesn't answer */
    URL_NO_ADDRESS, /* the resolver says that the name has no address */
    URL_NO_CONNECTION,
    URL_NO_HANDSHAKE,
    URL_UNTRUSTED, /* this and the next two are faults of the server's certificate */
    URL_EXPIRED,
    URL_OTHER_NAME,
    URL_NO_ANSWER,
    URL_REDIRECTED, /* redirected to another host, or too often */
    URL_STATUS,
    URL_BODY,
    URL_CONNECTED, /* only the connection and the certificate were tested, and they are good */
    URL_WORKS,
    URL_OUTCOME_COUNT
};

enum url_family { URL_IPV4, URL_IPV6, URL_FAMILY_COUNT };

/* The result of requesting the URL over one family of addresses. */
struct url_finding {
    enum url_outcome outcome;
    uint16_t status; /* the status code of the last HTTP answer, or 0 if there was none */
    /* If the URL's DNS record lists addresses, the index in that list of the address that this
     * finding is about. */
    uint16_t address;
};

static inline bool url_outcome_fails(enum url_outcome outcome) {
    return outcome != URL_NOT_TRIED && outcome < URL_CONNECTED;
}

static inline bool spec_has_public_url(const struct spec_service *service) {
    return service->public_url.url[0] != '\0';
}

/* Whether this is the DNS record through which users reach `public_url` over this address family. A
 * CNAME record serves both families. */
bool url_record_leads_users(const struct spec_service *service, const struct spec_record *record,
                            enum url_family family);

/* Returns where users of the family are sent while the region is active. That is either a DNS name,
 * or addresses with one on each line. It is "" if no record has that family. If the URL has no
 * record at all, only the active region can be reached, and the result is the URL's host. */
const char *url_destination(const struct spec_service *service, uint32_t region, uint32_t active,
                            enum url_family family);

/* Returns the address family whose finding best shows what users experience. That is usually IPv4.
 * It is IPv6 if IPv4 wasn't tried or has no address, or if the request over IPv4 didn't fail but
 * the request over IPv6 failed after connecting. A failure to connect over IPv6 doesn't count,
 * because browsers then use IPv4, and because many nodes have no IPv6. */
enum url_family url_deciding_family(const struct url_finding findings[URL_FAMILY_COUNT]);

/* Describes the finding in words that follow the URL's host, such as "answers 404". Returns
 * `text`. */
#define URL_FINDING_SIZE 96
const char *url_describe_finding(const struct url_finding *finding, char text[URL_FINDING_SIZE]);

/* Whether users are served, as the leader has found by requesting `public_url` at the addresses
 * that DNS really answers with. */
enum served_result {
    SERVED_OFF,     /* the service has no `public_url`, or it is not managed */
    SERVED_NOT_YET, /* no request has ended since the service's situation last changed */
    SERVED_YES,     /* DNS leads to the active region, as far as is known, and the request works */
    SERVED_NO,      /* DNS leads to another region, or the request fails */
    SERVED_UNKNOWN, /* this node can't tell, for example because a firewall blocks its request */
};

struct served_facts {
    enum served_result result;
    /* The service's epoch and the index of its active region, for which the request was made. */
    uint64_t epoch;
    uint32_t active;
    uint64_t asked_ms; /* when the request began, by CLOCK_BOOTTIME; 0 if there was none */
    /* The result as text for people, such as "example.com answers 200 in us-west-2". The text never
     * has the URL's path, which may hold a token. */
    struct marked_text words;
};

/* Where this node's earlier requests of the URL have worked: in no region, only in other regions,
 * or in the region that is being judged. */
enum url_history { URL_WORKED_NOWHERE, URL_WORKED_ELSEWHERE, URL_WORKED_THERE };

/* Concludes from the finding of one node whether users are served. A failure may be the node's own:
 * a firewall may drop its packets or refuse its requests, and its list of certificate authorities
 * may differ from a browser's. So most failures count only if the node's requests have worked
 * before. */
enum served_result url_judge_finding(const struct url_finding *finding, enum url_history before);

#endif

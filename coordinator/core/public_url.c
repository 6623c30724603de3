/* The rules about requests of a service's `public_url`: where they go, and what their results mean
 * (see core/public_url.h). */
#include "core/public_url.h"

#include "base/text.h"

#define TOO_MANY_REQUESTS 429
#define FIRST_SERVER_ERROR 500

bool url_record_leads_users(const struct spec_service *service, const struct spec_record *record,
                            enum url_family family) {
    return text_equal(record->name, service->public_url.record) &&
           (record->kind == RECORD_CNAME ||
            text_equal(record->type, family == URL_IPV4 ? "A" : "AAAA"));
}

const char *url_destination(const struct spec_service *service, uint32_t region, uint32_t active,
                            enum url_family family) {
    for (uint32_t i = 0; i < service->record_count; i++) {
        if (url_record_leads_users(service, &service->records[i], family)) {
            return service->records[i].value[region].text;
        }
    }
    return service->public_url.record[0] == '\0' && region == active ? service->public_url.host
                                                                     : "";
}

enum url_family url_deciding_family(const struct url_finding findings[URL_FAMILY_COUNT]) {
    enum url_outcome ipv4 = findings[URL_IPV4].outcome, ipv6 = findings[URL_IPV6].outcome;
    bool is_alone = ipv4 == URL_NOT_TRIED || (ipv4 == URL_NO_ADDRESS && ipv6 > URL_NO_ADDRESS);
    bool fails_alone =
        !url_outcome_fails(ipv4) && url_outcome_fails(ipv6) && ipv6 > URL_NO_CONNECTION;
    return is_alone || fails_alone ? URL_IPV6 : URL_IPV4;
}

const char *url_describe_finding(const struct url_finding *finding, char text[URL_FINDING_SIZE]) {
    static const struct {
        bool has_status;
        const char *words;
    } rows[URL_OUTCOME_COUNT] = {
        [URL_NOT_TRIED] = {false, "was not tried"},
        [URL_NO_CA] = {false, "can't be tried without a usable file `ca`"},
        [URL_NO_LOOKUP] = {false, "can't be looked up"},
        [URL_NO_ADDRESS] = {false, "has no address"},
        [URL_NO_CONNECTION] = {false, "takes no connection"},
        [URL_NO_HANDSHAKE] = {false, "fails the TLS handshake"},
        [URL_UNTRUSTED] = {false, "has a certificate that isn't trusted"},
        [URL_EXPIRED] = {false, "has a certificate that has expired or isn't valid yet"},
        [URL_OTHER_NAME] = {false, "has a certificate for another name"},
        [URL_NO_ANSWER] = {false, "gives no answer"},
        [URL_REDIRECTED] = {true, " with a redirect to another host or in a circle"},
        [URL_STATUS] = {true, ""},
        [URL_BODY] = {true, " without the text of `match`"},
        [URL_CONNECTED] = {false, "takes connections"},
        [URL_WORKS] = {true, ""},
    };
    text[0] = '\0';
    if (rows[finding->outcome].has_status) {
        (void)text_append(text, URL_FINDING_SIZE, "answers %u", (unsigned)finding->status);
    }
    (void)text_append(text, URL_FINDING_SIZE, "%s", rows[finding->outcome].words);
    return text;
}

enum served_result url_judge_finding(const struct url_finding *finding, enum url_history before) {
    enum url_outcome outcome = finding->outcome;
    if (outcome == URL_WORKS) {
        return SERVED_YES;
    }
    /* Status 429 (too many requests) is a rate limit on this node's address, and so doesn't show
     * whether users are served. */
    if (outcome <= URL_NO_LOOKUP || finding->status == TOO_MANY_REQUESTS) {
        return SERVED_UNKNOWN;
    }
    bool fails_everybody = outcome == URL_EXPIRED || outcome == URL_OTHER_NAME ||
                           (outcome == URL_STATUS && finding->status >= FIRST_SERVER_ERROR);
    /* A firewall may keep this node from connecting or from getting an answer, and each region has
     * its own firewall. So such an outcome counts as a failure for users only if this node's
     * requests have worked in the same region before. */
    bool may_be_blocked = outcome <= URL_NO_HANDSHAKE || outcome == URL_NO_ANSWER;
    bool has_worked = may_be_blocked ? before == URL_WORKED_THERE : before != URL_WORKED_NOWHERE;
    return fails_everybody || has_worked ? SERVED_NO : SERVED_UNKNOWN;
}

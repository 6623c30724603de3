/* A doubt is a reason to believe that a passing check would also pass if the application were dead.
 * The probes look for such reasons in the answers that they get (probe/doubt.h), and `noctuactl
 * ready` warns about them. A doubt never changes a node's vote. */
#ifndef READINGS_CHECK_DOUBT_H
#define READINGS_CHECK_DOUBT_H

#include <stdint.h>

enum check_doubt_kind {
    DOUBT_NOT_PASSING, /* the check doesn't pass now, or has no result yet */
    DOUBT_NONE,        /* the answer seems to come from a healthy application */
    DOUBT_CDN,         /* a cache or a CDN answered without asking the region */
    DOUBT_BALANCER,    /* a load balancer or a web server made the answer itself */
    DOUBT_REDIRECT,
    /* The check's key `expect` accepts an HTTP error status that a proxy sends when the application
     * behind it is down, so the check could pass without the application. */
    DOUBT_ERROR_STATUS,
    DOUBT_UNHEALTHY,  /* the JSON body says that the application is unhealthy */
    DOUBT_MATCH,      /* a failing answer would contain the text of `match` too */
    DOUBT_PAGE,       /* an HTML page whose content the check doesn't test */
    DOUBT_CONNECTION, /* a TCP check of a load balancer or a web server */
    CHECK_DOUBT_COUNT
};

struct check_doubt {
    enum check_doubt_kind kind;
    /* The HTTP status that the probe received, or the error status that the check's key `expect`
     * would accept; 0 for a TCP check. */
    uint32_t http_status;
};

#endif

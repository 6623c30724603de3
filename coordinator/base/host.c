/* Recognizes loopback addresses without a name lookup. See base/host.h. */
#include "base/host.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>
#include <strings.h>

#define HOST_SIZE 64 /* a longer text can't be a loopback address */

bool host_is_loopback(const char *host) {
    struct in_addr v4;
    struct in6_addr v6;
    char plain[HOST_SIZE];
    size_t length = strlen(host);
    if (length > 2 && length < sizeof plain && host[0] == '[' && host[length - 1] == ']') {
        memcpy(plain, host + 1, length - 2);
        plain[length - 2] = '\0';
        return inet_pton(AF_INET6, plain, &v6) == 1 && IN6_IS_ADDR_LOOPBACK(&v6);
    }
    return strcasecmp(host, "localhost") == 0 ||
           (inet_pton(AF_INET, host, &v4) == 1 && ntohl(v4.s_addr) >> 24 == 127);
}

bool host_is_loopback_url(const char *url) {
    char host[HOST_SIZE];
    const char *from = strstr(url, "://");
    from = from == NULL ? url : from + strlen("://");
    size_t authority = strcspn(from, "/?#\\");
    size_t length = from[0] == '[' ? strcspn(from, "]") + 1 : strcspn(from, ":/?#\\");
    /* Refuse a URL with a user name. In "127.0.0.1:x@example.org", the host is example.org. */
    if (length >= sizeof host || length > authority || memchr(from, '@', authority) != NULL) {
        return false;
    }
    memcpy(host, from, length);
    host[length] = '\0';
    return host_is_loopback(host);
}

const char *host_listen_failure(int reason) {
    switch (reason) {
    case EADDRINUSE:
        return "address already in use by another process";
    case EADDRNOTAVAIL:
        return "this machine doesn't have that address; 0.0.0.0 stands for all that it has";
    case EACCES:
        return "permission denied; a port below 1024 needs the capability CAP_NET_BIND_SERVICE";
    default:
        return strerror(reason);
    }
}

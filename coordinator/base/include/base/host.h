/* Tells whether a host is this machine itself. Nobody else can read unencrypted traffic to such
 * a host. Also explains why this machine can't listen on an address. */
#ifndef BASE_HOST_H
#define BASE_HOST_H

/* Whether the host is `localhost`, an address in 127.0.0.0/8, or ::1 in brackets. No name is
 * looked up. */
bool host_is_loopback(const char *host);
/* Like host_is_loopback, for the host of a URL. Returns false if the URL has a user name. */
bool host_is_loopback_url(const char *url);

/* Returns the cause of a failure of bind(2) or listen(2) with this errno, in words. */
const char *host_listen_failure(int reason);

#endif

#include "closed_port.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

static bool refuses(const struct addrinfo *address, uint32_t timeout_ms) {
    const struct timeval limit = {.tv_sec = timeout_ms / 1000,
                                  .tv_usec = (suseconds_t)(timeout_ms % 1000) * 1000};
    int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return errno == EAFNOSUPPORT;
    }
    bool is_refused = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
                      connect(fd, address->ai_addr, address->ai_addrlen) != 0 &&
                      (errno == ECONNREFUSED || errno == EHOSTUNREACH || errno == ENETUNREACH);
    (void)close(fd);
    return is_refused;
}

bool port_is_closed(const char *host, uint16_t port, uint32_t timeout_ms) {
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *addresses = NULL;
    char service[8];
    (void)snprintf(service, sizeof service, "%u", port);
    if (getaddrinfo(host, service, &hints, &addresses) != 0) {
        return false;
    }
    const struct addrinfo *address = addresses;
    while (address != NULL && refuses(address, timeout_ms)) {
        address = address->ai_next;
    }
    freeaddrinfo(addresses);
    return address == NULL;
}

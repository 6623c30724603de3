/* Sockets on 127.0.0.1, for the world's HTTP, DNS and MongoDB servers. */
#include "listener.h"

#include <unistd.h>

#define LISTENER_BACKLOG 128

int listener_bind(int type, uint16_t *port) {
    struct sockaddr_in address;
    socklen_t address_bytes = sizeof(address);
    int reuse = type == SOCK_STREAM;
    int bound = socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

    if (bound < 0) {
        return -1;
    }
    (void)uv_ip4_addr("127.0.0.1", *port, &address);
    if (setsockopt(bound, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof(reuse)) != 0 ||
        bind(bound, (struct sockaddr *)&address, sizeof(address)) != 0 ||
        getsockname(bound, (struct sockaddr *)&address, &address_bytes) != 0) {
        (void)close(bound);
        return -1;
    }
    *port = ntohs(address.sin_port);
    return bound;
}

int listener_start(uv_tcp_t *listener, uint16_t port, uv_connection_cb on_connection) {
    struct sockaddr_in address;

    (void)uv_ip4_addr("127.0.0.1", port, &address);
    int status = uv_tcp_bind(listener, (struct sockaddr *)&address, 0);
    return status != 0 ? status
                       : uv_listen((uv_stream_t *)listener, LISTENER_BACKLOG, on_connection);
}

/* Sockets on 127.0.0.1, for the world's HTTP, DNS and MongoDB servers. */
#ifndef WORLD_LISTENER_H
#define WORLD_LISTENER_H

#include <uv.h>

/* Returns a socket of this type (SOCK_STREAM or SOCK_DGRAM) that is bound to *port, or -1. If *port
 * is 0, the kernel chooses a port, which is stored there.
 *
 * A stream socket that never listens reserves its port: connections are refused while no listener
 * shares the port, and the kernel gives the port to no other process. */
int listener_bind(int type, uint16_t *port);

/* Listens on a port that listener_bind has reserved. Returns 0 or an error code of libuv. */
int listener_start(uv_tcp_t *listener, uint16_t port, uv_connection_cb on_connection);

#endif

/* Under TLS, libmongoc reports a refused connection as a closed one. A server that rejects this
 * node's certificate gives the same text, so only another connection tells the two apart. */
#ifndef MONGO_CLOSED_PORT_H
#define MONGO_CLOSED_PORT_H

#include <stdbool.h>
#include <stdint.h>

/* Whether every address of the host refuses a TCP connection, or can't be reached. Sends no byte.
 * Blocks for the look-up of the name, and for at most `timeout_ms` at each address. */
bool port_is_closed(const char *host, uint16_t port, uint32_t timeout_ms);

#endif

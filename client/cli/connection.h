/* noctuactl's connection to the group. It finds a node that answers, and repeats a request until
 * there is an answer or the timeout is over. A command keeps its ID and sequence number in all
 * attempts, so the group applies it only once. The functions block, and run their own libuv
 * loop. */
#ifndef CLIENT_CONNECTION_H
#define CLIENT_CONNECTION_H

#include <stdint.h>

#include "base/error.h"
#include "noctua.pb-c.h"

#define CONNECTION_ENDPOINT_MAX 16
#define CONNECTION_ID_SIZE 56 /* "<known index>-<32 hexadecimal digits>" */

struct connection;

/* `endpoints` is "host:port,host:port". `tls` is the directory with ca.pem, user.pem and user.key.
 * `id` is NULL, or the ID that an interrupted command printed. `timeout_ms` applies to each
 * call. */
enum error_code connection_create(const char *endpoints, const char *tls, const char *id,
                                  uint64_t timeout_ms, struct connection **ret_connection,
                                  struct error *error);
void connection_destroy(struct connection *connection); /* accepts NULL */

/* Fills in the request's version and IDs, sends it, and waits for the reply. A `command` changes
 * something, so only the leader answers it. With `allow_stale`, any node may answer from its own
 * state if no leader is found. The caller frees *ret_reply with noctua__reply__free_unpacked. */
enum error_code connection_call(struct connection *connection, Noctua__Request *request,
                                bool command, bool allow_stale, Noctua__Reply **ret_reply,
                                struct error *error);

/* The group takes all commands of a connection for repetitions of the first one. Call this before
 * sending a different command. */
void connection_next_command(struct connection *connection);

/* Sends a request that has a series of replies. `on_reply` returns false to end the series. Returns
 * ERROR_TIMEOUT if the series lasts longer than `timeout_ms` (0 means no limit). If the node is
 * lost after the series has begun, the request is sent again. Before that, `resume` can set the
 * request's from_index, so that the series continues where it was. */
enum error_code connection_watch(struct connection *connection, Noctua__Request *request,
                                 uint64_t timeout_ms,
                                 bool (*on_reply)(void *context, const Noctua__Reply *reply),
                                 void (*resume)(void *context, Noctua__Request *request),
                                 void *context, struct error *error);

/* Returns the JSON with which the leader has greeted this connection, or NULL. */
const char *connection_greeting(const struct connection *connection);

/* Returns the ID with which --id repeats the connection's first command, or "" if no command can
 * have been sent yet. */
const char *connection_id(const struct connection *connection);

#endif

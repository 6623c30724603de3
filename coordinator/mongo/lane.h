/* A lane is the libmongoc connection of one link. Its functions connect, log in and ask. They
 * block, so they run on the threads of client.c, and only one thread uses a lane at a time. */
#ifndef MONGO_LANE_H
#define MONGO_LANE_H

#include <mongoc/mongoc.h>

#include "mongo/client.h"

struct mongo_lane {
    struct mongo_target target;
    mongoc_client_t *client; /* NULL: the next question connects */
    bool is_anonymous;       /* the server holds no users, so the lane connects without a login */
};

/* The outcome of a question. It belongs to the thread until the thread hands it to the loop. */
struct mongo_outcome {
    bson_t *document; /* on the heap, because bson_t needs a special alignment; NULL: none */
    enum mongo_result result;
    int32_t server_code;
    enum mongo_login_fault login_fault;
    bool is_anonymous;
    char detail[MONGO_DETAIL_SIZE];
};

/* Closes the connection, if there is one. With TLS this may block for a moment. */
void mongo_lane_disconnect(struct mongo_lane *lane);

/* Each blocking step is limited by the target's timeout. With MONGO_ONCE, the wait for the answer
 * is limited by `timeout_ms` instead. */
void mongo_lane_ask(struct mongo_lane *lane, const char *database, const bson_t *command,
                    enum mongo_manner manner, uint32_t timeout_ms, struct mongo_outcome *ret);
/* Looks up the seeds. Only the resolver's own timeouts (resolv.conf) limit how long this takes. */
void mongo_lane_look_up(struct mongo_lane *lane, struct mongo_outcome *ret);

#endif

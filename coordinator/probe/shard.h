/* A shard is a libcurl multi handle that some HTTP checks share, with its kept connections. */
#ifndef PROBE_SHARD_H
#define PROBE_SHARD_H

#include "check.h"
#include "files.h"
#include "http/multi.h"

struct probe_shard {
    struct probe_engine *engine;
    struct probe_shard *next;
    struct http_multi multi;
    uint32_t check_count;
    char ca_file[PROBE_FILE_SIZE], cert_file[PROBE_FILE_SIZE], key_file[PROBE_FILE_SIZE];
    struct probe_files files;
};

/* A shard with room, of the target's files: libcurl takes up a connection that another check left,
 * and doesn't know whom that one trusts and what it has shown. Made when there is none. NULL: no
 * memory. */
struct probe_shard *probe_shard_acquire(struct probe_engine *engine,
                                        const struct probe_target *target);
/* The last check's release closes it. */
void probe_shard_release(struct probe_shard *shard);

/* Of http.c: the transfer of this handle is over and out of its shard. */
void probe_http_done(struct probe_check *check, CURLcode rc);

#endif

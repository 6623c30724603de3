/* HTTP and HTTPS checks through libcurl's multi-socket interface on the engine's loop. A shard is
 * one multi handle with its connection cache and what was read of the files that its checks name,
 * for up to targets_per_shard checks that name the same. */
#ifndef PROBE_HTTP_H
#define PROBE_HTTP_H

#include "files.h"
#include "http/multi.h"
#include "check.h"

/* Makes the check's handle, with all that is the same in every probe, and finds it a shard. False:
 * no memory. */
bool probe_http_open(struct probe_check *check);
/* After probe_http_stop, if a probe was in flight. */
void probe_http_close(struct probe_check *check);

/* Before each probe: PROBE_OK, or the void code of a file or secret that the check names and that
 * can't be used on this node. Logs why not, once, and when it can again. */
enum probe_result_code probe_http_look(struct probe_check *check);
/* PROBE_OK: under way, probe_check_finish follows. Else it ended at once with that code. */
enum probe_result_code probe_http_start(struct probe_check *check);
void probe_http_stop(struct probe_check *check);
/* What a timeout now would be called. */
enum probe_result_code probe_http_timeout_code(const struct probe_check *check);
uint32_t probe_http_shard_count(const struct probe_engine *engine);

/* shard.c: the multi handles. */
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

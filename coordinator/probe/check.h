/* What the files of the probe engine share. A check is one target with its timer, its probe in
 * flight and its debounced state. engine.c keeps the opinions, set.c replaces the set of checks,
 * check.c runs one check, and http.c and tcp.c talk to the target. */
#ifndef PROBE_CHECK_H
#define PROBE_CHECK_H

#include <curl/curl.h>
#include <sys/queue.h>

#include "base/buffer.h"
#include "doubt.h"
#include "target.h"

/* The checks of one service in one region, from which one opinion is formed. */
struct probe_group {
    uint32_t service, region;
    size_t first, count; /* its checks in engine->checks */
    enum opinion_value value;
};

struct probe_engine {
    uv_loop_t *loop;
    const struct clock *clock;
    const struct entropy *entropy;
    struct probe_engine_options options;
    struct probe_check **checks; /* sorted by probe_target_compare */
    size_t check_count;
    struct probe_group *groups; /* sorted by service, region */
    size_t group_count;
    SLIST_HEAD(, probe_shard) shards;
    struct resolver *resolver;
    uv_timer_t watch;
    uint64_t last_seen_ms;  /* CLOCK_BOOTTIME when we last knew the loop to run */
    uint32_t open_handles;  /* the engine is freed when all of them are closed */
    uint64_t stalled_at_ms; /* CLOCK_BOOTTIME when the last stall was over; 0: none yet */
    bool in_callback, closing;
    void (*on_closed)(void *context);
    void *closed_context;
};

/* Count the open libuv handles. After probe_engine_destroy, the last drop frees the engine. */
void probe_engine_hold(struct probe_engine *engine);
void probe_engine_drop(struct probe_engine *engine);
/* Returns the current time (CLOCK_BOOTTIME). If the loop has stood still since the last call, all
 * probes in flight become void. The engine must read the clock only through this function. */
uint64_t probe_engine_watch(struct probe_engine *engine);
/* Tells the owner of the check's new result, and forms the opinion of its group again. */
void probe_engine_report(struct probe_engine *engine, struct probe_check *check);

/* Forms the opinion of a group anew, and tells the owner when its value has changed. */
void probe_engine_refresh(struct probe_engine *engine, struct probe_group *group);
/* Returns NULL if the service has no checks in the region. */
struct probe_group *probe_engine_find_group(const struct probe_engine *engine, uint32_t service,
                                            uint32_t region);
/* Returns NULL if the service has no check of that name in the region. */
struct probe_check *probe_engine_find_check(const struct probe_engine *engine, uint32_t service,
                                            uint32_t region, const char *name);

enum probe_phase { PROBE_IDLE, PROBE_RESOLVING, PROBE_RUNNING };

struct probe_http {
    CURL *easy;                /* NULL: not an HTTP check */
    struct probe_shard *shard; /* see http.c */
    struct curl_slist *resolve, *connect_to, *headers;
    struct buffer body; /* empty unless `keeps_body` is set */
    size_t body_bytes, header_bytes;
    uint64_t examine_at_ms;       /* from then on, the next passing answer is examined for doubts */
    bool is_examined, keeps_body; /* of the probe in flight */
    bool body_full, header_full;
    bool connected;                     /* this probe has begun its handshake or request */
    enum probe_result_code looked_code; /* the last result of the transport's `prepare` */
    struct probe_certificate certificate;
    char message[CURL_ERROR_SIZE];
};

struct probe_check {
    struct probe_engine *engine;
    struct probe_target target;
    struct probe_endpoint endpoint;
    uint64_t hash;
    bool kept;    /* while set.c replaces the checks: the new set has this one */
    bool started; /* probe_check_start was called */
    struct probe_debounce debounce;
    struct doubt_memory doubt;
    size_t group;
    uv_timer_t timer; /* fires at the next start, or at the timeout of the probe in flight */
    enum probe_phase phase;
    bool is_void;   /* the loop has stood still during the probe in flight */
    bool last_look; /* the probe has timed out, and the sockets are read once more */
    uint64_t start_ms, start_index; /* of the probe in flight */
    uint64_t start_loop_ms;         /* start_ms by the loop's clock */
    struct resolver_host *host;     /* NULL if the URL has an IP address */
    struct resolver_wait wait;
    struct sockaddr_storage addresses[RESOLVER_ADDRESSES_MAX]; /* of the probe in flight */
    size_t address_count;
    struct probe_http http;
    SLIST_HEAD(, probe_connect) connects; /* tcp: attempts in flight */
    enum probe_result_code connect_code;
};

/* `endpoint` is what probe_target_check has made of the target. The check sends no probe before
 * probe_check_start. */
struct probe_check *probe_check_create(struct probe_engine *engine,
                                       const struct probe_target *target,
                                       const struct probe_endpoint *endpoint);
/* Opens its timer and plans the first probe. */
void probe_check_start(struct probe_check *check);
/* Plans the next probe at a random moment of one interval from now. */
void probe_check_spread(struct probe_check *check);
/* Drops the probe in flight without a result, and frees the check when its handles are closed. */
void probe_check_close(struct probe_check *check);
/* Records the result of the probe in flight, and plans the next probe. The transfer or the
 * connection attempts must have been stopped already. */
void probe_check_finish(struct probe_check *check, enum probe_result_code code,
                        uint32_t http_status);

/* How the probes of a check reach its target. probe_types.def names a transport for each type. */
struct probe_transport {
    /* Makes what all probes of the check share. False: the check's options can't be used. */
    bool (*open)(struct probe_check *check);
    /* Frees that, also if `open` has failed or wasn't called. No probe is in flight. May be NULL.
     */
    void (*close)(struct probe_check *check);
    /* Reads the files and secrets that the check names, before each probe. Returns PROBE_OK, or the
     * void code that tells what this node can't use. May be NULL. */
    enum probe_result_code (*prepare)(struct probe_check *check);
    /* Returns PROBE_OK if the probe is under way; probe_check_finish is then called later. Any
     * other code is the result of a probe that has ended at once. */
    enum probe_result_code (*start)(struct probe_check *check);
    void (*stop)(struct probe_check *check);
    /* Returns the result of the probe in flight if it timed out now. */
    enum probe_result_code (*timeout_code)(const struct probe_check *check);
};

extern const struct probe_transport probe_http_transport, probe_tcp_transport;

/* Returns the result of a probe whose connect(2) has failed with this errno (tcp.c). */
enum probe_result_code probe_connect_result(int error_number);

struct probe_check_view probe_check_view_of(const struct probe_check *check);

#endif

/* Probes targets over HTTP, HTTPS and TCP on one libuv loop, and keeps each check's debounced state
 * and one opinion per (service, region).
 *
 * Each target is probed every interval (+-10 %), the first time at a random moment of its first
 * interval, and never twice at once. HTTP goes through libcurl's multi-socket interface, sharded
 * (one multi handle for everything gets slow at some hundreds of targets); no redirects, no proxy,
 * HTTP/1.1 only. Names are resolved by threads of our own: a name server that hangs costs its own
 * targets their timeout and nobody else anything; libuv's pool, which Raft's disk uses, is not
 * touched. The timeout covers all of a probe, the resolving too.
 *
 * A result is void (debounce.h) when the loop didn't run for `stall_ms` while it was in flight, by
 * CLOCK_BOOTTIME: a stopped process or a suspended machine can't pass old results off as new.
 *
 * One thread: the loop's. Creating an engine ignores SIGPIPE in the process. */
#ifndef PROBE_ENGINE_H
#define PROBE_ENGINE_H

#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <uv.h>

#include "base/clock.h"
#include "base/entropy.h"
#include "base/error.h"
#include "core/spec.h"
#include "readings/check_doubt.h"
#include "net/resolver.h"
#include "probe/debounce.h"
#include "probe/result.h"

/* Each probe in flight or kept alive takes a descriptor. */
#define PROBE_TARGET_MAX 10000
#define PROBE_GROUP_CHECK_MAX (CHECK_MAX + 1) /* one more for the check of the replica set */
#define PROBE_URL_SIZE 512
#define PROBE_MATCH_SIZE 256
#define PROBE_FILE_SIZE 256
#define PROBE_INTERVAL_MIN_MS 50
#define PROBE_INTERVAL_MAX_MS 3600000
#define PROBE_TIMEOUT_MIN_MS 10
#define PROBE_TIMEOUT_MAX_MS 60000
#define PROBE_BODY_MAX (64 * 1024) /* read and searched of an answer's body */
#define PROBE_HEADERS_SIZE 1024
#define PROBE_HEADER_MAX (64 * 1024) /* of an answer's headers, together */
#define PROBE_SHARD_TARGETS 50       /* default of targets_per_shard */
#define PROBE_STALL_MS 1000          /* default of stall_ms */

enum probe_type {
#define X(NAME, scheme, transport) PROBE_TYPE_##NAME,
#include "probe/probe_types.def"
    PROBE_TYPE_COUNT
};

/* A PromQL query for the Prometheus whose query API is at the target's URL. */
struct probe_query {
    char text[QUERY_SIZE]; /* "": the target is no Prometheus */
    double above, below;   /* values beyond these fail; INFINITY and -INFINITY mean no bound */
};

struct probe_target {
    struct probe_query query; /* of a source */
    uint32_t service, region; /* the caller's keys */
    char check[NAME_SIZE];    /* unique within (service, region) */
    enum probe_type type;
    char url[PROBE_URL_SIZE]; /* http://, https:// or tcp://host:port as the type says; FED: any */
    struct status_range expect[STATUS_RANGE_MAX];
    uint32_t expect_count;            /* 0: 200-399 */
    char match[PROBE_MATCH_SIZE];     /* "": any body */
    char json[JSON_FIELDS_SIZE];      /* as in struct spec_check; "": any body */
    char headers[PROBE_HEADERS_SIZE]; /* "NAME: VALUE" or "NAME: file:SECRET", a line each */
    uint32_t timeout_ms, interval_ms;
    uint32_t fall, rise;
    uint32_t errors_percent, errors_window_ms; /* share.h */
    bool critical;
    bool is_source;                /* debounce.h */
    bool keep_alive;               /* else each probe takes a fresh connection */
    bool insecure;                 /* https: the server's certificate isn't checked */
    char ca_file[PROBE_FILE_SIZE]; /* https; "": the machine's own authorities */
    char cert_file[PROBE_FILE_SIZE], key_file[PROBE_FILE_SIZE]; /* https; both or none */
    char server_name[DNS_NAME_SIZE]; /* https: SNI and the name to verify; "": the URL's host */
    /* Failures with this code are forgotten (debounce.h); OK: none. */
    enum probe_result_code excused;
    bool is_common; /* the check tests something that all regions share (debounce.h) */
};

struct probe_check_view {
    const struct probe_target *target;
    const struct probe_debounce *debounce; /* state, runs, counts, last result with its times */
    struct check_doubt doubt; /* why the check may hide a dead application, if it is up */
};

struct probe_engine_options {
    /* The log index that is applied now; asked when each probe starts. */
    uint64_t (*applied_index)(void *context);
    /* The opinion of (service, region) has another value than before. May be NULL. */
    void (*on_change)(void *context, uint32_t service, uint32_t region,
                      const struct probe_opinion *opinion);
    /* A probe ended; the opinion may have newer evidence. Comes before on_change. May be NULL. */
    void (*on_result)(void *context, const struct probe_check_view *check);
    /* A probe got the status 429. Returns whether a recent request shows that the region serves
     * users all the same. May be NULL. */
    bool (*verify_served)(void *context, uint32_t service, uint32_t region);
    void *context;
    uint32_t targets_per_shard; /* 0: PROBE_SHARD_TARGETS */
    uint32_t stall_ms;          /* 0: PROBE_STALL_MS */
    const char *secrets;        /* the directory, for `headers`; NULL: none */
    bool starts_at_once;        /* the first probes aren't spread over their intervals */
    resolver_function resolve;  /* NULL: getaddrinfo(3) */
};

struct probe_engine;

/* clock and entropy must outlive the engine. ERROR_NO_MEMORY, ERROR_INTERNAL. */
enum error_code probe_engine_create(uv_loop_t *loop, const struct clock *clock,
                                    const struct entropy *entropy,
                                    const struct probe_engine_options *options,
                                    struct probe_engine **ret_engine, struct error *error);

/* Replaces the set of targets, which are copied. A target keeps its state and schedule if it is
 * unchanged apart from `service`, `region`, `excused` and `is_common`. A target that can't be
 * probed (a bad URL, a number out of range) is logged and stays unknown, without harm to the
 * others. This function may call on_change, and must not be called from a callback.
 *
 * After ERROR_INVALID (a check is there twice) or ERROR_LIMIT nothing has changed: the old targets
 * go on with their old indexes of service and region. */
enum error_code probe_engine_configure(struct probe_engine *engine,
                                       const struct probe_target *targets, size_t count,
                                       struct error *error);

/* Counts a result for the check of type FED with that name. The result's start_index is the log
 * index that was applied when its probe began. The result is void if the probe began before this
 * loop last stood still, and is dropped if there is no such check. Calls on_result and on_change,
 * and must not be called from a callback. */
void probe_engine_feed(struct probe_engine *engine, uint32_t service, uint32_t region,
                       const char *check, const struct probe_result *result);

/* False, ret_opinion untouched: there is no target of this (service, region). */
bool probe_engine_opinion(const struct probe_engine *engine, uint32_t service, uint32_t region,
                          struct probe_opinion *ret_opinion);

/* Visits every check, in the order of service, region and name. A view is valid only during its
 * visit. */
void probe_engine_each(const struct probe_engine *engine,
                       void (*visit)(void *context, const struct probe_check_view *check),
                       void *context);

/* Returns how many checks probe_engine_each visits. */
uint32_t probe_engine_check_count(const struct probe_engine *engine);

/* Ends all probes without results, closes every handle, frees the engine and then calls on_closed
 * once, from the loop. If `engine` is NULL, on_closed is called at once. Must not be called from a
 * callback of the engine. A resolver thread that is stuck inside `resolve` ends later, by
 * itself. */
void probe_engine_destroy(struct probe_engine *engine, void (*on_closed)(void *context),
                          void *context);

#endif

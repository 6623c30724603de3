/* Turns names into addresses without stopping the loop. getaddrinfo(3) runs on the resolver's own
 * threads: it blocks for up to half a minute when name servers are dead, and Raft's disk needs
 * libuv's pool.
 *
 * A host has one lookup at a time, which all its waiters share. A waiter cancels at its own
 * deadline. The lookup can't be cancelled, so its thread may be stuck; the host keeps a late answer
 * for the next waiter. Stuck threads get substitutes up to RESOLVER_THREAD_MAX; beyond that the
 * queue stands still. */
#ifndef NET_RESOLVER_H
#define NET_RESOLVER_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>
#include <uv.h>

#include "base/clock.h"
#include "base/error.h"

#define RESOLVER_NAME_SIZE 256
#define RESOLVER_ADDRESSES_MAX 8 /* of a name; more are ignored */
#define RESOLVER_THREAD_MAX 16
#define RESOLVER_STUCK_MS 2000

struct resolver;
struct resolver_job;

/* Runs on a thread of the resolver and may block, also past the resolver's end. Fills at most `max`
 * addresses, with port 0. Returns 0 or an EAI_ code. */
typedef int (*resolver_function)(const char *host, struct sockaddr_storage *addresses, size_t max,
                                 size_t *ret_count);

struct resolver_options {
    resolver_function resolve; /* NULL: getaddrinfo(3) */
    uint32_t thread_count;     /* lookups at once; a thread starts when a lookup needs it */
};

struct resolver_wait {
    void (*on_done)(struct resolver_wait *wait); /* the host has the result; may wait again */
    struct resolver_host *host;                  /* NULL: not waiting */
    LIST_ENTRY(resolver_wait) in_host;
};
LIST_HEAD(resolver_wait_list, resolver_wait);

struct resolver_host {
    struct resolver *resolver;
    LIST_ENTRY(resolver_host) in_bucket;
    uint32_t reference_count;
    char name[RESOLVER_NAME_SIZE];
    int status;            /* of the last lookup: 0 or an EAI_ code */
    uint64_t completed_ms; /* CLOCK_BOOTTIME; 0: never */
    struct sockaddr_storage addresses[RESOLVER_ADDRESSES_MAX]; /* with port 0 */
    size_t address_count;
    struct resolver_wait_list waits;
    struct resolver_job *job; /* NULL: no lookup under way */
};

/* Never fails. */
struct resolver *resolver_create(uv_loop_t *loop, const struct clock *clock,
                                 const struct resolver_options *options);
/* Frees the resolver, then calls on_closed from the loop. Release all hosts first, and don't call
 * this from on_done. A stuck thread ends later, by itself. */
void resolver_destroy(struct resolver *resolver, void (*on_closed)(void *context), void *context);

/* Returns a new reference to the host of that name. */
struct resolver_host *resolver_acquire(struct resolver *resolver, const char *name);
void resolver_host_release(struct resolver_host *host);

/* The last lookup succeeded, at most ttl_ms ago. */
bool resolver_host_is_fresh(const struct resolver_host *host, uint64_t now_ms, uint64_t ttl_ms);
/* Starts a lookup, or joins the one under way. on_done fires once, later, from the loop, unless the
 * wait is cancelled. Returns false, without waiting, if no thread can be started. */
bool resolver_wait(struct resolver_host *host, struct resolver_wait *wait);
void resolver_wait_cancel(struct resolver_wait *wait); /* fine when it doesn't wait */

/* Starts substitutes for stuck threads. An owner that may have more lookups at once than
 * thread_count calls this several times a second. */
void resolver_tick(struct resolver *resolver, uint64_t now_ms);

struct resolver_answer {
    struct error error; /* code ERROR_OK: at least one address */
    size_t count;
    struct sockaddr_storage addresses[RESOLVER_ADDRESSES_MAX]; /* with the lookup's port */
};

typedef void (*resolver_callback)(const struct resolver_answer *answer, void *context);

/* For a caller that wants one answer and keeps no host. Zeroed, a lookup is idle. */
struct resolver_lookup {
    struct resolver_wait wait;  /* first: its address is the lookup's */
    struct resolver_host *host; /* NULL: idle */
    resolver_callback callback;
    void *context;
    uint16_t port;
};

/* Calls back once, from the loop, unless the lookup is cancelled. A lookup that is under way goes
 * on unchanged. Returns ERROR_UNAVAILABLE if no thread can be started. */
enum error_code resolver_lookup_start(struct resolver *resolver, struct resolver_lookup *lookup,
                                      const char *name, uint16_t port, resolver_callback callback,
                                      void *context, struct error *error);
void resolver_lookup_cancel(struct resolver_lookup *lookup); /* fine when it is idle */

/* A numeric address with port. False: `host` is a name. */
bool resolver_parse_numeric(const char *host, uint16_t port, struct sockaddr_storage *ret_address);
void resolver_set_port(struct sockaddr_storage *address, uint16_t port);

#endif

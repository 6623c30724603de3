/* Memory that runs out: the Nth allocation of a scenario fails, for every N, until none is left to
 * fail (SQLite's "OOM testing", sqlite.org/testing.html, 3.1). malloc and its kin are replaced for
 * the whole program, the shared libraries with it.
 *
 * Not tested:
 * - What ends the process on purpose: allocate_zeroed, allocate_text, http_client_create and
 *   codec_state_digest. A node that starts again is what the group is made for.
 * - libraft frees an entry twice when it can't begin to write it: its own lack of memory ends the
 *   process as well (replica/heap.c).
 * - libbson aborts: so all of `mongo`, and what of `probe` and `driver` speaks to a replica set.
 * - libuv aborts where its table of descriptors can't grow.
 * - OpenSSL 3.0 may call a good certificate wrong: only identities are tested, no handshakes.
 * - libcurl loses memory, and may forget a request, which then ends at its time-out.
 * - What stands above libcurl (credentials from the network, STS, the pager, the Route 53 driver's
 *   queue), resolvers, and the disk. */
#ifndef TEST_ALLOC_FAILING_H
#define TEST_ALLOC_FAILING_H

#include <stddef.h>
#include <stdint.h>

/* Runs once, from start to end, and frees all it has made. True: it has done what it should, and
 * has checked that; false: it was given a clean error. Anything else is a failed assertion. */
typedef bool (*scenario)(void);

/* Fails the test unless: without a failure the scenario is true; with any one it is true or false,
 * and never leaves memory behind; after all of them it is true again. Returns how many allocations
 * it makes. */
uint64_t check_scenario(const char *name, scenario run);
/* The same, but for the memory that is left: of a library that loses some by itself. */
uint64_t check_leaky_scenario(const char *name, scenario run);

/* What the test itself allocates in between is always there. */
void failing_pause(bool pause);
/* Zeroed memory that is always there, to free: in the place of a function whose lack of memory ends
 * the process on purpose (--wrap). */
void *spared_allocate(size_t size_bytes);

#endif

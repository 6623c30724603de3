/* Moves the system call io_destroy(2) off the event loop. raft_uv makes that call whenever it
 * closes a segment of the log: after each 8 MiB, and at each snapshot. The kernel then waits for
 * an RCU grace period, which would block the loop for tens of milliseconds.
 *
 * Nobody needs to wait for the call. libraft destroys an AIO context only when it has no request
 * under way, and the kernel frees any contexts that are left when the process ends.
 *
 * libraft makes the call through syscall(3), so io_destroy.c defines that function. All other
 * system calls pass through unchanged. */
#ifndef REPLICA_IO_DESTROY_H
#define REPLICA_IO_DESTROY_H

#include <stdbool.h>
#include <stdint.h>

/* Turns the offloading on or off; only benchmarks turn it off. Calling this function also makes
 * the linker include io_destroy.c. */
void io_destroy_offload(bool on);

#endif

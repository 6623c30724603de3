/* Keeps raft_uv's use of the kernel's asynchronous I/O from blocking the event loop, in three
 * places:
 *
 *   - raft_uv submits writes on the loop if the file system accepts RWF_NOWAIT. But such a write
 *     still waits for a frozen file system, and on ext4 for the journal. So RWF_NOWAIT is refused
 *     here, and raft_uv writes from libuv's thread pool instead.
 *   - raft_uv calls io_destroy(2) whenever it closes a segment of the log: after each 8 MiB, and at
 *     each snapshot. The kernel then waits tens of milliseconds for an RCU grace period. So a
 *     thread makes that call. Nobody needs to wait for it: the context has no request under way,
 *     and the kernel frees any contexts that are left when the process ends.
 *   - The last close(2) of a file may wait for the disk. So each segment gets a second descriptor,
 *     which the same thread closes after raft_uv has closed the first.
 *
 * libraft makes its calls through syscall(3), so kernel_aio.c defines that function. All other
 * system calls pass through unchanged. */
#ifndef REPLICA_KERNEL_AIO_H
#define REPLICA_KERNEL_AIO_H

/* Turns on or off the measures that keep libraft's disk I/O from blocking the event loop (listed at
 * the top of this file). Only benchmarks turn them off. Calling this function also makes the linker
 * include kernel_aio.c. */
void kernel_aio_offload(bool on);

#endif

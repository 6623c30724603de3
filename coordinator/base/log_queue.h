/* Between the threads that log and a standard error that may block: a pipe, a socket or a terminal
 * whose reader has stopped. One thread of its own writes; a line that finds no room is dropped. */
#ifndef BASE_LOG_QUEUE_H
#define BASE_LOG_QUEUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Called on the writing thread, when the reader reads again after `count` lines were dropped. */
typedef void (*log_queue_gap_cb)(uint64_t count);

/* Once for a process. If no thread can be started, the queue stays unused. */
void log_queue_start(log_queue_gap_cb on_gap);

/* Never waits for the reader. False: the queue isn't in use, and the caller writes the line. */
bool log_queue_add(const char *line, size_t size_bytes);

void log_queue_flush(void);
uint64_t log_queue_dropped_count(void);

#endif

/* The log. Each event is listed in log_events.def, and becomes one line, either as text
 * (`event=move_started service=nocturnal epoch=7 why="..."`) or as a JSON object. Any thread may
 * log. Each line goes to standard error in one write(2), so the lines of different threads don't
 * mix.
 *
 * A long text is truncated. Fields that don't fit into the line are left out, and the field
 * `left_out` counts them. Never pass a secret. */
#ifndef BASE_LOG_H
#define BASE_LOG_H

#include <stddef.h>
#include <stdint.h>

enum log_level { LOG_LEVEL_DEBUG, LOG_LEVEL_INFO, LOG_LEVEL_WARNING, LOG_LEVEL_ERROR };
enum log_format { LOG_FORMAT_TEXT, LOG_FORMAT_JSON };

enum log_event {
#define X(name, level, doc) LOG_##name,
#include "base/log_events.def"
#undef X
    LOG_EVENT_COUNT
};

struct log_field {
    const char *key;
    enum { LOG_FIELD_TEXT, LOG_FIELD_U64, LOG_FIELD_BOOL } type;
    union {
        const char *text; /* NULL is written as "" */
        uint64_t u64;
        bool boolean;
    };
};

#define LOG_TEXT(k, v) ((struct log_field){.key = (k), .type = LOG_FIELD_TEXT, .text = (v)})
#define LOG_U64(k, v) ((struct log_field){.key = (k), .type = LOG_FIELD_U64, .u64 = (v)})
#define LOG_BOOL(k, v) ((struct log_field){.key = (k), .type = LOG_FIELD_BOOL, .boolean = (v)})

/* Logs an event, which needs at least one field. For example:
 *
 * LOG_EVENT(MOVE_STARTED, LOG_TEXT("service", name), LOG_U64("epoch", epoch)); */
#define LOG_EVENT(name, ...)                                                                       \
    log_write(LOG_##name, (const struct log_field[]){__VA_ARGS__},                                 \
              sizeof((const struct log_field[]){__VA_ARGS__}) / sizeof(struct log_field))

/* Call once at the start. Sets the lowest level that is written, the format, and the name of
 * this node, which every line shows. `node` may be NULL. */
void log_configure(enum log_level level, enum log_format format, const char *node);
void log_write(enum log_event event, const struct log_field *fields, size_t field_count);
/* Writes lines that aren't events, such as the mistakes in a configuration, as they are. */
void log_write_plain(const char *lines, size_t size_bytes);

/* A daemon calls log_never_block once at its start. From then on, logging never waits for the
 * reader of standard error. Up to LOG_QUEUE_BYTES of lines are queued for a slow reader; further
 * lines are dropped and counted. */
#define LOG_QUEUE_BYTES (1 << 20)
void log_never_block(void);
uint64_t log_dropped_count(void);
/* If standard error is a file, waits until the queued lines are in it. log_write does so after each
 * warning and error. On a stalled disk, the function waits only once, for 250 ms. */
void log_await_file(void);
/* Waits up to a second until the queued lines are written. Call it before _exit(2); exit(3)
 * calls it automatically. */
void log_flush(void);

#endif

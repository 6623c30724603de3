/* The key `notify` of a spec, which says who gets messages about moves, and with which texts. The
 * leader parses it from the committed text of the spec. No decision depends on it, so it is no part
 * of `struct spec`, and state_apply never sees it. */
#ifndef CONFIG_NOTIFY_H
#define CONFIG_NOTIFY_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "core/message.h"

#define NOTIFY_TEXT_SIZE 1024
#define NOTIFY_EMAIL_SIZE 544   /* 512, and a blank behind each comma */
#define NOTIFY_EMAIL_MAX 16     /* addresses of one receiver */
#define NOTIFY_COMPONENT_MAX 64 /* of one Statuspage */

enum receiver_kind {
    RECEIVER_SLACK,
    RECEIVER_STATUSPAGE,
    RECEIVER_EMAIL,
    RECEIVER_WEBHOOK,
    RECEIVER_KIND_COUNT
};

/* As disaster-recovery plans rank incidents; P0 is the worst. */
enum severity { SEVERITY_P0, SEVERITY_P1, SEVERITY_P2, SEVERITY_P3, SEVERITY_COUNT };

struct notify_component {
    char service[NAME_SIZE]; /* whose incidents name the component; "": those of every service */
    char id[32];
};

struct notify_receiver {
    char name[NAME_SIZE];
    enum receiver_kind kind;
    /* By kind. Secrets are references (config/secret.h); a webhook's URL may stand here itself. */
    char slack[URL_SIZE], statuspage[URL_SIZE], webhook[URL_SIZE];
    char email[NOTIFY_EMAIL_SIZE]; /* "a@x.org, b@x.org" */
    char page[NAME_SIZE];
    char server[URL_SIZE];
    char from[DNS_NAME_SIZE];
    char login[URL_SIZE];   /* USER:PASSWORD; "": none */
    enum severity severity; /* gets messages of this severity or worse */
    uint32_t delay_ms[SEVERITY_COUNT];
    bool observes; /* gets the failovers that mode `observe` would have made */
    struct notify_component components[NOTIFY_COMPONENT_MAX];
    uint32_t component_count;
};

struct notify_service {
    char name[NAME_SIZE];
    enum severity severity; /* of a failover */
    uint64_t every_ms;
    char texts[MESSAGE_KIND_COUNT][NOTIFY_TEXT_SIZE]; /* "": the standard one */
};

struct notify {
    struct notify_receiver receivers[RECEIVER_MAX];
    uint32_t receiver_count;
    bool has_observe_key;
    struct notify_service services[SERVICE_MAX];
    uint32_t service_count;
};

/* Parses `notify` from the text of a spec that spec_parse has accepted. `ret` is too large for the
 * stack. On failure `ret` is empty, and the result is ERROR_INVALID or ERROR_NO_MEMORY. */
enum error_code notify_parse(const char *text, size_t size_bytes, struct notify *ret);

const char *severity_text(enum severity severity); /* "P0" */
const char *receiver_kind_text(enum receiver_kind kind);

/* X(name, what it stands for). The closed list: no other $name may stand in a text. */
#define NOTIFY_VARIABLES(X)                                                                        \
    X(service, "the service")                                                                      \
    X(region, "where it is active")                                                                \
    X(from, "the region that it leaves")                                                           \
    X(to, "the region that it moves to")                                                           \
    X(severity, "P0 to P3")                                                                        \
    X(cause, "why it moves, without a person's words")                                             \
    X(reason, "the same as `history` has it, with the operator's words")                           \
    X(status, "how far the move is, or how it ended")                                              \
    X(eta, "when it should be over, by `objectives: rto`")                                         \
    X(every, "the time between two updates")

struct notify_values {
#define X(name, doc) const char *name;
    NOTIFY_VARIABLES(X)
#undef X
};

enum occasion { OCCASION_OUTAGE, OCCASION_PLANNED, OCCASION_DRILL, OCCASION_COUNT };

/* Returns the service's own text for the message, or else the standard text. A drill always gets
 * the standard text, because a service's own texts describe a real outage. */
const char *notify_text(const struct notify_service *service, enum message_kind kind,
                        enum occasion occasion);
/* Appends the text with its variables replaced. */
void notify_write(const char *text, const struct notify_values *values, struct buffer *out);

#endif

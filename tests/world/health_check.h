/* Route 53's health checks: 16 checkers all over the world look at an endpoint, each at its own
 * moments; enough equal results in a row turn a checker's opinion, and the opinions together are
 * the check's state, by which DNS answers. Pure: the caller brings the time, and says what an
 * endpoint answers. A zeroed table is an empty one. Source: Route 53 developer guide, "How Amazon
 * Route 53 determines whether a health check is healthy"; API reference, HealthCheckConfig. */
#ifndef WORLD_HEALTH_CHECK_H
#define WORLD_HEALTH_CHECK_H

#include <stddef.h>
#include <stdint.h>

#include "base/entropy.h"

#define HEALTH_CHECKERS 16
#define HEALTH_CHECKS_MAX 256
#define HEALTH_TAGS_MAX 10
#define HEALTH_ID_SIZE 37
#define HEALTH_REFERENCE_SIZE 65
#define HEALTH_TEXT_SIZE 256
#define HEALTH_ADDRESS_SIZE 16
#define HEALTH_STATUS_SIZE 160
#define HEALTH_SEARCHED_BYTES 5120
/* More than so many per cent of the checkers must find it healthy. */
#define HEALTH_PERCENT 18
#define HEALTH_NEVER_MS UINT64_MAX

struct health_config {
    char type[16]; /* HTTP, HTTPS, HTTP_STR_MATCH, HTTPS_STR_MATCH */
    char host[HEALTH_TEXT_SIZE];
    char path[HEALTH_TEXT_SIZE];
    char search[HEALTH_TEXT_SIZE]; /* "": none */
    uint32_t port, interval_s, threshold;
    bool latency, inverted, disabled, sni;
};

/* What one checker has seen. It begins healthy: that is how a new check counts. */
struct health_opinion {
    bool unhealthy;
    unsigned against; /* results in a row that say otherwise */
    uint64_t next_ms;
    uint64_t looked_wall_ms; /* 0: not yet */
    char status[HEALTH_STATUS_SIZE];
};

struct health_tag {
    char key[129], value[257];
};

struct health_check {
    char id[HEALTH_ID_SIZE];
    char reference[HEALTH_REFERENCE_SIZE];
    struct health_config config;
    uint64_t version;
    bool deleted; /* its reference stays taken */
    struct health_tag tags[HEALTH_TAGS_MAX];
    size_t tag_count;
    uint64_t looks; /* of all checkers together */
    struct health_opinion opinions[HEALTH_CHECKERS];
};

enum health_checker_mode {
    HEALTH_CHECKER_UP,
    HEALTH_CHECKER_BLIND,  /* reaches no endpoint, so it finds everything unhealthy */
    HEALTH_CHECKER_SILENT, /* nobody hears of it: it doesn't count */
};

/* What an endpoint answers to a checker; status 0: nothing, and `body` says why not. */
struct health_answer {
    int status;
    const char *reason; /* "OK" */
    const char *body;
    size_t body_bytes;
};

typedef struct health_answer (*health_endpoint)(void *context, const struct health_config *config,
                                                const char *checker_ip);

struct health_checks {
    struct health_check *checks[HEALTH_CHECKS_MAX];
    size_t count;
    enum health_checker_mode checkers[HEALTH_CHECKERS];
    health_endpoint endpoint; /* NULL: nothing answers */
    void *context;
};

void health_checks_finish(struct health_checks *checks);

/* A new one; its checkers look for the first time within its interval. NULL: too many. */
struct health_check *health_checks_add(struct health_checks *checks, const char *reference,
                                       const struct health_config *config,
                                       const struct entropy *entropy, uint64_t now_ms);
/* Not the deleted ones. */
struct health_check *health_checks_find(const struct health_checks *checks, const char *id);
/* Also the deleted ones. */
struct health_check *health_checks_find_reference(const struct health_checks *checks,
                                                  const char *reference);

/* Does what is due; when the next thing is (HEALTH_NEVER_MS: never). */
void health_checks_run(struct health_checks *checks, uint64_t now_ms, uint64_t wall_ms);
uint64_t health_checks_next_ms(const struct health_checks *checks);

/* The state that DNS goes by, inversion and all. A check that isn't there counts as healthy. */
bool health_checks_is_healthy(const struct health_checks *checks, const char *id);

/* Where the checkers are: two in each of eight regions. */
const char *health_checker_region(size_t checker);
void health_checker_address(size_t checker, char text[HEALTH_ADDRESS_SIZE]);
/* The ranges that GetCheckerIpRanges publishes, one a region; NULL behind the last. */
const char *health_checker_range(size_t index);

#endif

/* A service's outlook answers "what happens next?": the stage of an outage or move, what Noctua
 * will do, where to, when, what stands in the way, and what a person could do.
 *
 * outlook_judge is the only code that works this out, and an outlook holds no text. `status`,
 * `explain`, the alarms, the metrics, the web page and the answers to commands only put it into
 * words (explain/outlook_words.h), so they can't contradict each other. */
#ifndef EXPLAIN_OUTLOOK_H
#define EXPLAIN_OUTLOOK_H

#include "core/promise.h"
#include "explain/advised_move.h"
#include "explain/course.h"
#include "explain/decision.h"
#include "explain/facts.h"
#include "explain/held_move.h"
#include "explain/outage.h"
#include "explain/ready.h"

/* A service is in the first of these states that applies. Scripts read the words. */
#define SERVICE_STATE_TABLE(X)                                                                     \
    X(MOVING, "moving")                                                                            \
    X(NOT_ADOPTED, "not-adopted")                                                                  \
    X(RELEASED, "released")                                                                        \
    X(HALF_MOVED, "half-moved")                                                                    \
    X(RECORDS_ELSEWHERE, "records-elsewhere")                                                      \
    X(VETOED, "vetoed")                                                                            \
    X(PAUSED, "paused")                                                                            \
    X(BLOCKED, "blocked")                                                                          \
    X(CONFIRMING, "confirming")                                                                    \
    X(SUSPECT, "suspect")                                                                          \
    X(LOOKS_DOWN, "looks-down")                                                                    \
    X(ERRORS, "errors")                                                                            \
    X(MAINTENANCE, "maintenance")                                                                  \
    X(UNKNOWN, "unknown")                                                                          \
    X(OK, "ok")

enum service_state : uint8_t {
#define X(name, word) SERVICE_STATE_##name,
    SERVICE_STATE_TABLE(X)
#undef X
};

/* What can keep a service from failing over by itself. A screen with room for one obstacle shows
 * the first that applies. The columns are the code in JSON, the words in the table of `status`, and
 * those on the web page. A gate brings its own code and words (core/gate.h). */
/* clang-format off */
#define OBSTACLE_TABLE(X) \
    X(NOT_ADOPTED, "not_adopted", "would only watch: not adopted", "not adopted") \
    X(RELEASED,    "released",    "nothing: released",             "released") \
    X(NO_QUORUM,   "no_quorum",   "nothing: no quorum",            "no quorum") \
    X(OBSERVE,     "observe",     "nothing: observe",              "mode observe only watches") \
    X(MAINTENANCE, "maintenance", "nothing: in maintenance",       "in maintenance") \
    X(NO_TARGET,   "no_target",   "stays: no region can take over", "no region can take over") \
    X(NO_CHECK,    "no_check",    "stays: no check would notice",  "no check would notice") \
    X(FEW_NODES,   "quorum",      "blocked: quorum",               "the group would have no quorum") \
    X(GATE,        NULL,          NULL,                            NULL) \
    X(FEW_VOTES,   "verdict",     "blocked: verdict",              "too few regions vote") \
    X(NO_REACH,    "reach",       "blocked: reach",                "the next leader can't reach its targets")
/* clang-format on */

enum obstacle : uint8_t {
#define X(name, ...) OBSTACLE_##name,
    OBSTACLE_TABLE(X)
#undef X
};

enum next_action : uint8_t {
    NEXT_UNJUDGED, /* there is no outage, and no forecast was made */
    NEXT_STAYS,
    NEXT_MOVES, /* the failover begins when the confirm window ends */
    NEXT_ASKS,  /* Noctua asks for approval when the confirm window ends */
    NEXT_WAITS  /* the outage is confirmed, and only the approval is missing */
};

/* The automatic failover: the one that the present outage causes, or else, as a forecast, the one
 * that the death of the active region would cause. */
struct next {
    enum next_action action;
    bool is_forecast;
    uint32_t to; /* NONE_INDEX if no region could take the service */
    /* Bit n stands for the obstacle n. The action is NEXT_STAYS exactly if there is one. */
    uint32_t obstacles;
    uint32_t failing; /* the gates behind OBSTACLE_GATE, as bits */
    /* The time until the action. In an outage it is a range, because the confirm window lasts
     * longer if the probes hang than if they are refused. A veto must arrive before `soonest_ms`.
     * Both times are 0 if this node doesn't know them. */
    uint64_t soonest_ms, latest_ms;
    bool knows_time;
    uint64_t window_ms; /* the shortest time that the whole confirm window can last */
    /* The rows of `ready` that fail although no gate does, such as a zone that refuses changes.
     * Noctua begins the move all the same. Only a leader that has read the targets knows them. */
    char faults[REASON_SIZE];
    /* Whether a time can be promised after which the move serves the users, and that time. */
    bool serves;
    struct promise served;
};

/* Whether a service that stays in an outage will move without a person later. */
enum later : uint8_t {
    LATER_NEVER,
    LATER_ANY_MOMENT,  /* as soon as a gate passes, or a standby recovers */
    LATER_AFTER_HOLD,  /* at outlook->held.end_ms */
    LATER_AFTER_VOTES, /* when more regions vote */
    LATER_HELD         /* a person holds the move, without an end */
};

/* A reason to doubt that a move would end the service's trouble. Pages and `status` then advise no
 * move, but `explain` still lists the moves. */
struct doubt {
    enum : uint8_t {
        MOVE_DOUBT_NONE,
        MOVE_DOUBT_URL_WORKS,
        MOVE_DOUBT_RUNBOOK_RUNS,      /* a run of `before_switch` may be the cause */
        MOVE_DOUBT_SWITCHOVER_FAILED, /* `failed` is that switchover */
        MOVE_DOUBT_RESTLESS           /* the service has moved `move_count` times lately */
    } kind;
    uint32_t move_count;
    const struct move *failed;
};

/* What can be done about an active region that answers, but fails many of its probes. */
struct errors_outlook {
    bool are_seen;
    uint32_t better; /* a standby that would serve users better, or NONE_INDEX */
    /* True if no move to that standby is open or coming, so that a person must order it. */
    bool needs_order;
    struct advised_move switchover; /* that order, unless there is a doubt */
};

struct outlook { /* NOLINT(clang-analyzer-optin.performance.Padding): grouped by subject */
    uint32_t service;
    enum service_state state;

    /* --- the open move --- */
    bool has_course;
    struct course course;
    bool has_move_time;
    struct promise move_time; /* from now until the move serves all users */

    /* --- the outage, and the failover that follows --- */
    bool has_outage;
    struct outage outage;
    struct next next;
    enum later later;
    /* The move that follows by itself when vetoes, pauses, maintenances and waits have ended. */
    bool has_held;
    struct held_move held;
    struct errors_outlook errors;

    /* --- what a person could do --- */
    /* The regions that a move leads from and to if it lacks only a person's approval, which nobody
     * has declined. Otherwise both are NONE_INDEX. */
    uint32_t approval_from, approval_to;
    /* Whether Noctua may still move the service, or ask for approval, before a person acts. */
    bool is_worth_waiting;
    /* The move that ends a blocked outage, risks no data, and has a living destination. */
    struct advised_move way_out;
    struct doubt doubt;
    struct decision decision;

    /* What `ready` finds. It is known only after outlook_add_forecast, and only on the leader. */
    struct readiness readiness;
};

void outlook_judge(const struct facts *facts, uint32_t service, struct outlook *ret);

/* Adds outlook->readiness and, if there is no outage, outlook->next. That is far more work than
 * outlook_judge, because it rehearses a failover and tests all rows of `ready`. */
void outlook_add_forecast(const struct facts *facts, struct outlook *outlook);

static inline bool next_has_obstacle(const struct next *next, enum obstacle obstacle) {
    return (next->obstacles >> obstacle & 1) != 0;
}

/* Whether an outage leads to a failover, or to a request for approval, that nothing blocks. */
static inline bool outlook_counts_down(const struct outlook *outlook) {
    return outlook->has_outage && outlook->next.action != NEXT_STAYS;
}

/* Returns the destination of the open operation, or else that of the next failover. */
uint32_t outlook_destination(const struct state *state, const struct outlook *outlook);

/* Previews the next failover, to show its gates and its plan. If it has no destination, this works
 * like preview_automatic_or_held, and returns its result. */
bool outlook_preview(const struct facts *facts, const struct outlook *outlook,
                     struct move_preview *ret);

/* Returns the time until the next action as people are shown it: in whole seconds, and the lower
 * end of a range. Returns UINT64_MAX if the time is unknown, or if nothing happens by itself. */
uint64_t next_shown_ms(const struct next *next);

#endif

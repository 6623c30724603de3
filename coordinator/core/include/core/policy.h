/* The leader's judgement, pure: committed state and what the nodes report in, commands to propose
 * out. It may be wrong or differ between versions: state_apply has the last word. */
#ifndef CORE_POLICY_H
#define CORE_POLICY_H

#include <stdbool.h>
#include <stdint.h>

#include "core/command.h"
#include "core/mongo.h"
#include "core/reach.h"
#include "core/state.h"

#define REPORT_INTERVAL_MS 1000
#define REPORT_EXPIRE_MS 5000 /* silent for so long: EXPIRE */
#define CLOCK_SPREAD_MAX_MS 5000

/* What one node says each second, and at each result while a window stands. Never committed as it
 * is. */
/* Why a node leaves a source out of its opinion. Reports carry these numbers. */
enum source_silence {
    SILENCE_NONE,
    SILENCE_NO_DATA,
    SILENCE_NO_ANSWER,
    SILENCE_BAD_ANSWER,
    SILENCE_BAD_QUESTION, /* the query, or the alarm's name */
    SILENCE_TLS,
    SILENCE_DENIED,
    SILENCE_OWN, /* the node can't ask: it lacks credentials, or a file */
    SOURCE_SILENCE_COUNT
};

/* What `ready` warns of in the checks of one region. From feature level 3 on. Checks are named by
 * their places in the service. */
struct report_checks {
    uint8_t silences[CHECK_MAX]; /* enum source_silence; a later version may have more */
    /* The certificate that ends first, if it ends within CHECK_CERTIFICATE_WARNING_MS: */
    uint64_t certificate_end_wall_ms; /* 0: there is none */
    uint32_t certificate_check;
    bool certificate_is_own; /* the check's `cert`; else the server's, or one of its chain */
};

#define CHECK_CERTIFICATE_WARNING_MS (UINT64_C(7) * 24 * 3600 * 1000)

struct report_opinion {
    enum opinion_value value;
    /* Down: what was applied when the first and the last of `fall` failed probes started. From
     * feature level 4 on, last_index is what is applied now, while the last failure stands
     * (probe/opinions.c). */
    uint64_t first_index, last_index;
    uint32_t failing_ms; /* how long the worst check has failed */
    char worst_check[NAME_SIZE];
    char worst_code[24]; /* of probe's table of results */
    /* From feature level 3 on: */
    enum opinion_errors errors;
    bool is_better;              /* core/errors.h */
    uint32_t errors_check;       /* place of the check with the next; CHECK_MAX: the set's */
    uint32_t errors_percent;     /* the highest share of failures among the critical checks */
    uint32_t errors_day_percent; /* the same, at its worst in the last 24 hours */
    struct report_checks checks;
};

struct report_window {      /* by service: the open window as this node knows it */
    uint64_t suspect_index; /* 0: none */
    uint64_t age_ms;        /* CLOCK_BOOTTIME since it applied that SUSPECT */
};

/* A program of a runbook that this node was to start. */
struct report_program {
    uint64_t run;
    uint32_t step, retry;
    /* STARTED: it runs; DONE, FAILED, UNKNOWN. WAITING, from feature level 3 on: it never began,
     * and won't without a new start in the log. */
    enum run_step_phase phase;
    char detail[REASON_SIZE];
};

#define REPORT_PROGRAM_MAX RUN_MAX

struct report {
    uint64_t node_id, boot, sequence;
    uint64_t applied_index, spec_index; /* service and region places are of this spec */
    uint64_t wall_ms;
    uint64_t digest_index; /* `digest` is of the state right after this entry; 0: none yet */
    uint8_t digest[32];
    uint32_t feature_level; /* highest that it supports */
    char region[NAME_SIZE];
    uint8_t storage[16];
    char version[24];
    uint32_t control_reachable, control_total;
    uint32_t certificate_days;
    char unread_secret[32];  /* the key of its configuration whose secret it can't read; or "" */
    uint64_t lease_ask;      /* rising by boot; 0: doesn't ask for leases now */
    uint64_t lease_services; /* bits of places: for which */
    uint64_t unwritable_latches; /* likewise: whose latch it couldn't write */
    struct report_program programs[REPORT_PROGRAM_MAX];
    uint32_t program_count;
    /* From feature level 3 on: bits of the steps whose programs this node can't start, at the place
     * service * RUNBOOK_MAX + runbook. */
    uint32_t lacking_programs[SERVICE_MAX * RUNBOOK_MAX];
    bool disk_is_full; /* from feature level 3 on: no room for another segment of the log */
    bool tells_reach;  /* from feature level 3 on; without it the next five are empty */
    bool pages;        /* its configuration names a receiver of pages */
    struct lost_link lost_links[NODE_MAX]; /* to nodes of the group */
    uint32_t lost_link_count;
    struct report_route routes[REPORT_ROUTE_MAX];
    uint32_t route_count;
    /* From feature level 3 on: bits of regions that hold too many of its control hosts. */
    uint32_t abstains_without;
    uint32_t service_count, region_count; /* of `opinions` used */
    struct report_window windows[SERVICE_MAX];
    struct report_opinion opinions[SERVICE_MAX][REGION_MAX];
    struct mongo_facts mongo[SERVICE_MAX]; /* of services that have a replica set */
};

/* The whole, without going over what neither of them has: a report is large and mostly empty. Both
 * must be empty (zero) beyond their service_count; so is *to afterwards. */
void report_copy(struct report *to, const struct report *from);
/* Makes it empty (zero), without going over what it hasn't. */
void report_clear(struct report *report);

/* The leader's memory of one term; lost with the term. */
struct policy_input {
    uint64_t term, self_id;
    uint64_t now_ms;                        /* CLOCK_BOOTTIME of this process */
    uint64_t wall_ms;                       /* CLOCK_REALTIME */
    const struct report *reports[NODE_MAX]; /* by place in state->nodes; NULL: none this term */
    uint64_t received_ms[NODE_MAX];         /* now_ms when the report came in */
    uint64_t term_start_ms;                 /* now_ms when the barrier was applied */
    uint64_t tick_proposed_ms; /* now_ms when the last applied TICK was proposed; 0: none */
    uint64_t tick_index;       /* its index */
    /* By service: the newest epoch that a fence at its targets names, as this leader has read them.
     * 0: none was read. */
    uint64_t fence_epochs[SERVICE_MAX];
    /* By service and region: bits of the zones whose wrong records all point to that region, as
     * this leader has read them since the service's last operation. */
    uint8_t stray_zones[SERVICE_MAX][REGION_MAX];
    /* Bits of places. Only a rehearsal has any: the gates count the committed opinions of these
     * nodes as expired. */
    uint32_t absent_nodes;
};

#define POLICY_COMMAND_MAX 32

struct policy_output {
    struct command *commands; /* the caller's array of POLICY_COMMAND_MAX */
    uint32_t count;
    uint64_t again_ms; /* call again after so long at the latest, also when nothing happens */
};

/* Everything a leader should propose now. Call it when a report or an apply came in and when
 * again_ms have passed, but not while an earlier output is still uncommitted. */
void policy_next(const struct state *state, const struct policy_input *input,
                 struct policy_output *out);

/* The regions that say one thing about a region. */
struct vote_tally {
    uint32_t regions; /* node regions configured */
    uint32_t others;  /* of them, those that say so, without the judged region */
    uint32_t own;     /* 1: the judged region says so */
};

/* The one count of votes: a region says what more than half of its configured nodes say.
 * saying: the nodes that say so, as bits of their places in NODES. */
struct vote_tally votes_tally(const struct state *state, uint32_t region, uint32_t saying);

/* Votes on one (service, region). */
struct votes {
    uint32_t regions;                     /* node regions configured */
    uint32_t need;                        /* majority of them */
    uint32_t up, degraded, down, unknown; /* other regions' votes; the region's own in `own` */
    enum opinion_value own;               /* UNKNOWN where it has no node */
};

void votes_count(const struct state *state, uint32_t service, uint32_t region, struct votes *ret);
/* The same, were the opinions of some nodes (bits of places) expired. */
void votes_count_without(const struct state *state, uint32_t service, uint32_t region,
                         uint32_t absent_nodes, struct votes *ret);
/* Down as needed for SUSPECT; up or degraded by a majority, the own vote included; else unknown. */
enum opinion_value votes_verdict(const struct votes *votes);
/* Whether the verdict on (service, region) is up or degraded. */
bool votes_say_alive(const struct state *state, uint32_t service, uint32_t region);

/* The region to move to, or NONE_INDEX; why_not[] tells for each target the first gate that it
 * fails (GATE_COUNT: none). Order: the spec's, but regions that share the lost one's risk group
 * come last; a tie is the lower place. */
uint32_t policy_choose_target(const struct state *state, const struct policy_input *input,
                              uint32_t service, enum gate why_not[REGION_MAX]);

/* Reads all gates of a move of `service` to region `to` (NONE_INDEX: none was found). `automatic`
 * false: an operator's; the gates in `skip` read GATE_SKIPPED where they fail. view: of the
 * service's replica set, with a person's word on it; NULL: as policy_view_set has it. Returns the
 * bits of the failing ones. */
uint32_t policy_read_gates(const struct state *state, const struct policy_input *input,
                           uint32_t service, uint32_t to, bool automatic, uint32_t skip,
                           const struct mongo_view *view, struct gate_reading gates[GATE_COUNT]);

/* The region to which the open move should be undone or redirected (core/move.h); NONE_INDEX: no
 * TURN is due. Returns the first gate that holds the TURN, as move_turn_gate does, but with the
 * gates of the replica set. `gates` has the readings if none holds it. */
enum gate policy_choose_turn(const struct state *state, const struct policy_input *input,
                             uint32_t service, uint32_t *ret_to,
                             struct gate_reading gates[GATE_COUNT]);

/* The targets have seen epochs of this service that the group doesn't know: its nodes run on older
 * copies of their disks. Until the service is adopted again, the targets refuse whatever is sent.
 */
bool policy_lacks_history(const struct state *state, const struct policy_input *input,
                          uint32_t service);

/* When (committed time) `cooldown` and `flapping` open again; 0: nothing closes them. */
uint64_t policy_cooldown_end_ms(const struct state *state, uint32_t service);
uint64_t policy_flapping_end_ms(const struct state *state, uint32_t service);

/* What all reports together say of the service's replica set (all zero: it has none). */
void policy_view_set(const struct state *state, const struct policy_input *input, uint32_t service,
                     struct mongo_view *ret);

/* The same from the facts of one: a member whose answer is older than fresh_ms doesn't answer. */
void mongo_view_of(const struct mongo_facts *facts, uint64_t fresh_ms, struct mongo_view *ret);

/* What a promotion in region `to` comes to, by a view. */
void mongo_judge(const struct spec_mongo *mongo, const struct mongo_view *view, uint32_t to,
                 struct mongo_verdict *ret);

/* Whether a move proves its primary by a w:1 write: no majority write can succeed, and a person
 * has skipped the gate mongo_data (invariant 15). Automation skips no gate. */
bool mongo_writes_alone(const struct spec_mongo *mongo, const struct mongo_view *view, uint32_t to,
                        uint32_t skipped_gates);

/* Whether the view shows the members that a forced config left out, as a set of their own. */
bool mongo_is_old_side(const struct service *service, const struct mongo_view *view);

/* Why the member of view->readmit can't come back now, for people; NULL: it can. One that is in the
 * config gets its vote; one that a forced config left out is put into it, without one. */
const char *mongo_readmit_refusal(const struct state *state, uint32_t service,
                                  const struct mongo_view *view);

/* The plan for a move (or adoption) of a service to a region, by spec and debts; without the debts
 * where `skipped_gates` waives them by name. view: of the service's replica set, by which a move's
 * inner steps are chosen; may be NULL for a service without one. CORE_GATE: nobody there can be
 * promoted by what a plan may do. */
enum core_error policy_plan(const struct state *state, uint32_t service, enum execution_kind kind,
                            uint32_t to, uint32_t skipped_gates, const struct mongo_view *view,
                            struct plan *ret);

#endif

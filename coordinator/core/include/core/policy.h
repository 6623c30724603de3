/* The leader's policy: pure functions that take the committed state and the nodes' reports, and
 * return the commands to propose. This header also declares a node's report to the leader, the
 * counting of votes and the making of plans. The gates are in core/gates.h.
 *
 * The policy may be wrong, or differ between versions, without harm to safety, because state_apply
 * checks every command again. */
#ifndef CORE_POLICY_H
#define CORE_POLICY_H

#include <stdint.h>

#include "base/marked_text.h"
#include "core/command.h"
#include "core/database.h"
#include "core/mongo.h"
#include "core/mongo_login.h"
#include "core/public_url.h"
#include "core/reach.h"
#include "core/state.h"

#define REPORT_INTERVAL_MS 1000
/* If a node sends no report for this long, the leader proposes an EXPIRE entry, which makes that
 * node's opinions unknown. */
#define REPORT_EXPIRE_MS 5000
#define CLOCK_SPREAD_MAX_MS 5000

/* Why a node gets no usable answer from a check that asks Prometheus or CloudWatch. The node then
 * forms its opinion without that check. Nodes send these values to the leader as numbers. */
enum source_silence : uint8_t {
    SILENCE_NONE,
    SILENCE_NO_DATA,
    SILENCE_NO_ANSWER,
    SILENCE_BAD_ANSWER,
    SILENCE_BAD_QUESTION, /* the Prometheus query or the CloudWatch alarm's name is wrong */
    SILENCE_TLS,
    SILENCE_DENIED,
    SILENCE_OWN, /* the node can't send the query, because it lacks credentials or a file */
    SILENCE_OTHER_ACCOUNT, /* the alarm that the node finds isn't in the account of the ARN */
    SILENCE_NO_NUMBER,
    SILENCE_NO_RIGHT,
    SILENCE_QUERY_REFUSED,
    SILENCE_LONG_ANSWER,
    SOURCE_SILENCE_COUNT
};

/* Problems with the checks of one region, about which `noctuactl ready` warns. Checks are
 * identified by their index in the service. */
struct report_checks {
    /* For each check, why the node ignores it. A node of a later version may send values that this
     * version doesn't know. */
    enum source_silence silences[CHECK_MAX];
    /* The next three fields describe one TLS certificate: of all certificates that these checks
     * use, the one that expires first. They are set only if it expires within
     * CHECK_CERTIFICATE_WARNING_MS. */
    uint64_t certificate_end_wall_ms; /* 0 if there is no such certificate */
    uint32_t certificate_check;
    /* True if the expiring certificate is the check's client certificate (`cert`), and not a
     * certificate of the server. */
    bool certificate_is_own;
};

#define CHECK_CERTIFICATE_WARNING_MS (UINT64_C(7) * 24 * 3600 * 1000)

struct report_opinion {
    enum opinion_value value;
    /* These two log indexes tell the leader how recent the evidence for the opinion "down" is. The
     * evidence is a series of failed probes, whose length is the check's setting `fall`. When a
     * probe starts, the node notes the last log index that it has applied. `first_index` was noted
     * for the first probe of the series, and `last_index` for the last.
     *
     * The last failed probe is treated as current until the next probe's
     * result is overdue. During that time, `last_index` is the node's newest applied index
     * (probe/opinions.c). */
    uint64_t first_index, last_index;
    uint32_t failing_ms; /* how long the check `worst_check` has been failing */
    /* That check has failed since the node's first probe, and so perhaps for longer than
     * `failing_ms`. */
    bool began_unseen;
    /* The region's other critical checks pass. */
    bool fails_alone;
    char worst_check[NAME_SIZE];
    /* Why the check `worst_check` failed, as a short word from probe_result_text. */
    char worst_code[24];
    enum opinion_errors errors;
    /* True if far fewer probes fail in this opinion's region than in the active region
     * (core/errors.h). */
    bool is_better;
    /* The index of the critical check with the highest share of failed probes. CHECK_MAX means the
     * replica set's check. */
    uint32_t errors_check;
    /* The percentage of failed probes of the check `errors_check`. */
    uint32_t errors_percent;
    uint32_t errors_day_percent; /* the highest errors_percent of the last 24 hours */
    struct report_checks checks;
    /* What the node got when it requested `public_url` in this region. */
    struct url_finding public_url[URL_FAMILY_COUNT];
    /* The users' region is voted down, but a request for `public_url` at its own address has begun
     * since then, and has worked within the last seconds. */
    bool url_works;
    /* What the node has read from the service's watched databases here. */
    struct database_reading databases[DATABASE_MAX];
};

struct report_window {      /* A service's open confirm window, as this node knows it. */
    uint64_t suspect_index; /* log index of the SUSPECT entry; 0 if no window is open */
    uint64_t age_ms;        /* time since the node applied that entry, by CLOCK_BOOTTIME */
};

/* The status of a runbook's program that this node was chosen to start. */
struct report_program {
    uint64_t run;
    uint32_t step, retry;
    /* The phase is RUN_STEP_STARTED while the program runs, and afterwards DONE, FAILED or UNKNOWN.
     * The node may also report RUN_STEP_WAITING. It then promises that the
     * program never began, and that only a new log entry can start it. */
    enum run_step_phase phase;
    struct marked_text detail;
};

#define REPORT_PROGRAM_MAX RUN_MAX

/* A program that is installed on this node, but can't be started there. */
struct report_program_fault {
    char name[URL_SIZE];
    char cause[REASON_SIZE]; /* for people: what is wrong, and how to correct it */
};

#define REPORT_PROGRAM_FAULT_MAX 8

/* What a node sends to the leader every second, and after each probe result while a confirm window
 * is open. A report itself is never committed. */
struct report {
    uint64_t node_id, boot, sequence;
    /* The node's last applied log index, and the revision of its spec. The report's indexes of
     * services and regions refer to that revision. */
    uint64_t applied_index, spec_index;
    uint64_t wall_ms;
    /* Nothing sets or reads these two. But a node of 0.7.0 that once ran below level 4 keeps
     * sending them, and the codec refuses a report with a field that it doesn't know. */
    uint64_t digest_index;
    uint8_t digest[32];
    uint32_t feature_level; /* the highest level that the node supports */
    char region[NAME_SIZE];
    uint8_t storage[16];
    char version[24];
    uint32_t control_reachable, control_total;
    uint32_t certificate_days;
    /* Why the node doesn't use the certificate files on its disk, or "".
     */
    char certificate_trouble[REASON_SIZE];
    char expiring[24];      /* what ends after `certificate_days`, such as "revocation list" */
    bool has_refused_files; /* `certificate_trouble` is about files that a restart would load */
    bool has_broken_config; /* the configuration file is missing, or has an error */
    bool has_older_crl;     /* the node has used a newer revocation list than its present list */
    /* A changed configuration key that the last reload couldn't apply, or "". */
    char key_for_restart[32];
    char unread_secret[32]; /* the configuration key whose secret the node can't read, or "" */
    /* A node asks the leader for leases through its reports. This number identifies the request,
     * and is 0 if the report contains none. Each new request has a higher number, until the daemon
     * restarts. */
    uint64_t lease_ask;
    uint64_t lease_services;     /* bitmask of the services whose leases the node asks for */
    uint64_t unwritable_latches; /* bitmask of the services whose latch the node couldn't write */
    struct report_program programs[REPORT_PROGRAM_MAX];
    uint32_t program_count;
    /* For each runbook, a bitmask of the steps whose programs this node can't start. The index is
     * service * RUNBOOK_MAX + runbook. */
    uint32_t lacking_programs[SERVICE_MAX * RUNBOOK_MAX];
    /* The causes for the first of those programs, unless they are simply missing. */
    struct report_program_fault program_faults[REPORT_PROGRAM_FAULT_MAX];
    uint32_t program_fault_count;
    enum mongo_login_fault login_faults[SERVICE_MAX];
    /* True if the node's disk has no room for another segment of the Raft log. */
    bool disk_is_full;
    /* True if the node was bootstrapped with other members than the group has. */
    bool has_other_members;
    /* True if the report says which nodes and outside systems the node can reach (core/reach.h).
     * Only a report that is made from the disk's state doesn't; its next five fields are empty. */
    bool tells_reach;
    bool pages; /* the node's configuration names a receiver for alarms */
    /* The other nodes of the group to which this node has no connection. */
    uint32_t lost_link_count;
    struct lost_link lost_links[NODE_MAX];
    struct reach_entry routes[REPORT_REACH_MAX];
    uint32_t route_count;
    /* A bitmask of the regions in which this node has so many control hosts that it depends on
     * them. If such a region died, the node would reach too few control hosts. It would then
     * distrust its own network, and abstain (vote "unknown"). */
    uint32_t abstains_without;
    uint32_t service_count, region_count; /* how much of the following arrays is used */
    struct report_window windows[SERVICE_MAX];
    struct report_opinion opinions[SERVICE_MAX][REGION_MAX];
    /* What the node has read from each service's replica set, if the service has one. */
    struct mongo_facts mongo[SERVICE_MAX];
};

/* Copies a report. A report is large and mostly empty, so its per-service arrays are copied only up
 * to the larger `service_count` of the two reports. Each report's arrays must therefore be zero
 * beyond its own `service_count`. The copy meets that condition too. */
void report_copy(struct report *to, const struct report *from);
/* Sets a report to zero. Its per-service arrays are cleared only up to service_count, so they must
 * already be zero beyond that. */
void report_clear(struct report *report);

/* The leader's readings for the rule for moves. All zero means that nothing speaks against a
 * move. */
struct service_readings {
    bool zones_fail;       /* the leader can't reach a zone's API */
    bool zones_are_unread; /* a zone's API hasn't answered within the last seconds */
    /* As in struct dns_answers. The leader's own reading of a zone counts too. */
    uint32_t left_regions;
    bool latch_fails; /* the leader can't write the latch */
    bool cannot_sign; /* a zone is signed (DNSSEC), but its primary doesn't sign changes */
    /* Bitmasks of the regions to which DNS wouldn't send users for another reason, such as a
     * missing fence, of those in which all copies are ready, and of those whose platform failed
     * when it was last asked about them. */
    uint32_t refused_regions, ready_regions, unread_regions;
};

/* What the leader knows besides the committed state. It is discarded when the leader's Raft term
 * ends. */
struct policy_input {
    uint64_t term, self_id;
    uint64_t now_ms;  /* CLOCK_BOOTTIME of this process */
    uint64_t wall_ms; /* CLOCK_REALTIME */
    /* Each node's newest report, indexed like state->nodes. NULL if the node has sent no report in
     * this Raft term. */
    const struct report *reports[NODE_MAX];
    /* For each node, the value of `now_ms` when its newest report arrived. */
    uint64_t received_ms[NODE_MAX];
    /* The value of now_ms when this leader applied the first entry of its Raft term (the
     * barrier). */
    uint64_t term_start_ms;
    uint64_t tick_proposed_ms; /* now_ms when the last applied TICK was proposed, or 0 */
    /* The log index of the TICK entry that `tick_proposed_ms` refers to. */
    uint64_t tick_index;
    /* For each service, the newest epoch that this leader has read in a fence at the service's
     * targets, or 0 if it has read no fence. */
    uint64_t fence_epochs[SERVICE_MAX];
    /* For each service, the fence with the highest incarnation that this leader has read. */
    struct newest_fence {
        uint64_t incarnation, epoch;
    } newest_fences[SERVICE_MAX];
    /* stray_zones[s][r] is a bitmask of the DNS zones in which records of service s wrongly point
     * to region r, instead of the active region. A zone's bit is set only if all its wrong records
     * point to r. Only zones that this leader has read since the service's last operation are
     * included. */
    uint8_t stray_zones[SERVICE_MAX][REGION_MAX];
    struct service_readings readings[SERVICE_MAX];
    /* A bitmask of the nodes that the gates treat as silent, as if their committed opinions had
     * expired. It is 0, except when the module `explain` works out in advance what would happen
     * after a failure. */
    uint32_t absent_nodes;
    /* True if this is no leader's input, but a screen's stand-in for one, as on a follower. It then
     * lacks a majority's clocks, so the gate `clock` doesn't apply. Nor do the gates about
     * databases hold a turn, because they need the other nodes' reports. */
    bool is_stand_in;
    /* If `states_differ`, the nodes' states differed after the entry `difference_index`, and no
     * majority agrees. */
    bool states_differ;
    uint64_t difference_index;
};

/* Returns the node's report, and sets *ret_late_ms to the time since it arrived. Returns NULL if
 * there is no report, or if the report is about another spec or older than REPORT_EXPIRE_MS. */
const struct report *policy_current_report(const struct state *state,
                                           const struct policy_input *input, uint32_t node,
                                           uint64_t *ret_late_ms);

#define POLICY_COMMAND_MAX 32

struct policy_output {
    struct command *commands; /* the caller's array of POLICY_COMMAND_MAX */
    uint32_t count;
    uint64_t again_ms; /* call policy_next again within this time, even if nothing happens */
};

/* Computes all commands that the leader should propose now. Call it after a report has arrived,
 * after an entry was applied, and when again_ms have passed. Don't call it while commands of an
 * earlier call are still uncommitted. */
void policy_next(const struct state *state, const struct policy_input *input,
                 struct policy_output *out);

/* Like policy_next, but takes the committed opinions and rulings as current. Given the reports that
 * a DECIDE entry cites, it makes that decision again (invariant 21). */
void policy_replay(const struct state *state, const struct policy_input *input,
                   struct policy_output *out);

/* How many regions agree with a statement about one region (the "judged" region), such as "it is
 * down". */
struct vote_tally {
    uint32_t regions; /* regions that have configured nodes */
    uint32_t others;  /* regions that agree, not counting the judged region */
    uint32_t own;     /* 1 if the judged region itself agrees, else 0 */
};

/* All votes are counted by this function. A region agrees if more than half of its configured nodes
 * agree. `saying` is a bitmask of the nodes that agree, by index in state->nodes. */
struct vote_tally votes_tally(const struct state *state, uint32_t region, uint32_t saying);

/* The votes on the health of one service in one region. */
struct votes {
    uint32_t regions; /* regions that have configured nodes */
    uint32_t need;    /* how many regions make a majority */
    /* How many regions cast each kind of vote, not counting the region that is being judged. */
    uint32_t up, degraded, down, unknown;
    /* The vote of the judged region on itself. It is OPINION_UNKNOWN if that region has no node. */
    enum opinion_value own;
};

void votes_count(const struct state *state, uint32_t service, uint32_t region, struct votes *ret);
/* Like votes_count, but as if the opinions of the nodes in the bitmask had expired. */
void votes_count_without(const struct state *state, uint32_t service, uint32_t region,
                         uint32_t absent_nodes, struct votes *ret);
/* Returns DOWN if enough other regions vote "down" to open a suspicion. Returns UP if a majority of
 * the regions votes "up", and otherwise DEGRADED if a majority votes "up" or "degraded". For these
 * two results, the judged region's own vote is counted too. In all other cases, returns UNKNOWN. */
enum opinion_value votes_verdict(const struct votes *votes);
/* Whether the verdict on (service, region) is up or degraded. */
bool votes_say_alive(const struct state *state, uint32_t service, uint32_t region);

/* Whether the region has nodes, and all of them have stopped reporting. */
bool region_is_silent(const struct state *state, uint32_t region);

/* Returns the destination that the rule (rule_choose) gives an automatic move, or NONE_INDEX. If it
 * gives none, a region that must only stay up a little longer is returned. why_not[r] is the gate
 * that stands for what region r lacks, or GATE_COUNT. */
uint32_t policy_choose_destination(const struct state *state, const struct policy_input *input,
                                   uint32_t service, enum gate why_not[REGION_MAX]);
/* The same for a new move out of the active region, such as a person orders or `ready` rehearses.
 * The two differ between a move's switch and its change of DNS. The rule then still looks for a way
 * out of the users' region, so policy_choose_destination may return the active region, and never
 * returns the region that the move has left. */
uint32_t policy_choose_standby(const struct state *state, const struct policy_input *input,
                               uint32_t service, enum gate why_not[REGION_MAX]);

/* Decides whether to undo or redirect the open move (a turn; see core/move.h). Sets *ret_to to the
 * move's new destination, or to NONE_INDEX if no turn is due.
 *
 * Returns the first gate that forbids the turn, or GATE_COUNT if none does. The results of all
 * gates are in the array `gates`. */
enum gate policy_choose_turn(const struct state *state, const struct policy_input *input,
                             uint32_t service, uint32_t *ret_to,
                             struct gate_reading gates[GATE_COUNT]);

/* Whether a target of the service has a fence with a newer epoch than the committed state has. That
 * means that the nodes were restored from old copies of their disks, and have forgotten later
 * operations. The targets then refuse every request until the service is adopted again. */
bool policy_lacks_history(const struct state *state, const struct policy_input *input,
                          uint32_t service);

/* These two functions return the committed time at which the gates `cooldown` and `flapping` pass
 * again, or 0 if no earlier move makes the gate fail. */
uint64_t policy_cooldown_end_ms(const struct state *state, uint32_t service);
uint64_t policy_flapping_end_ms(const struct state *state, uint32_t service);

/* Merges what all nodes' reports say about the service's replica set into one view, *ret. The view
 * is all zero if the service has no replica set. */
void policy_merge_set_view(const struct state *state, const struct policy_input *input,
                           uint32_t service, struct mongo_view *ret);

/* Makes a view of a replica set from the facts of a single node, without merging other nodes'
 * reports. A member whose last answer is older than fresh_ms is treated as not answering. */
void mongo_view_of(const struct mongo_facts *facts, uint64_t fresh_ms, struct mongo_view *ret);

/* Works out from a view (the merged facts about a replica set) what it takes to get a primary in
 * the region `to`. */
void mongo_judge(const struct spec_mongo *mongo, const struct mongo_view *view, uint32_t to,
                 struct mongo_verdict *ret);

/* Whether a move tests its new primary with a w:1 write instead of a majority write. It does so
 * only if no majority write can succeed and a person has skipped the gate mongo_data; automatic
 * moves never skip a gate. See invariant 15 (docs/internals/protocol.md). */
bool mongo_writes_alone(const struct spec_mongo *mongo, const struct mongo_view *view, uint32_t to,
                        uint32_t skipped_gates);

/* Whether `view` (the merged facts about the replica set) describes the "old side" instead of the
 * real set. The old side consists of the members that a forced reconfiguration left out, which may
 * still run as a separate replica set. */
bool mongo_is_old_side(const struct service *service, const struct mongo_view *view);

/* Returns a sentence that says why the member view->readmit can't be readmitted now, or NULL if it
 * can. A member that a forced config left out needs two readmissions. The first adds the member to
 * the config without a vote, and the second gives it its vote back. */
const char *mongo_readmit_refusal(const struct state *state, uint32_t service,
                                  const struct mongo_view *view);

/* Makes the plan for an execution that takes the service to the region `to`. The plan follows from
 * the spec and the service's debts. It doesn't settle the debts if the bitmask `skipped_gates`
 * contains the gate `debts`. `view` describes the replica set, and determines the steps that change
 * the set. It may be NULL for a service without a replica set.
 *
 * Returns CORE_GATE if no member in the region `to` can be promoted. It also does so if the
 * execution is to readmit a member or to prepare the latch, and that isn't possible now. */
enum core_error policy_plan(const struct state *state, uint32_t service, enum execution_kind kind,
                            uint32_t to, uint32_t skipped_gates, const struct mongo_view *view,
                            struct plan *ret);

#endif

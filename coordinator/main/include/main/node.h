/* One running node: its configuration and its modules. Only main/ and setup/ see this structure;
 * a module receives the few members that it needs.
 *
 * wiring.c creates the modules and connects them, round.c says what happens when, and shutdown.c
 * ends them. The rest of this header lists what the files of main/ offer each other. */
#ifndef MAIN_NODE_H
#define MAIN_NODE_H

#include <uv.h>

#include "endpoints/publisher.h"
#include "executor/early_raise.h"
#include "executor/executor.h"
#include "executor/leader.h"
#include "executor/leases.h"
#include "executor/local_programs.h"
#include "executor/runs.h"
#include "explain/node_file.h"
#include "explain/waiting_steps.h"
#include "handover/handover.h"
#include "net/tls.h"
#include "notify/alarms.h"
#include "notify/messages.h"
#include "operators/server.h"
#include "probe/check_trial.h"
#include "probe/observer.h"
#include "replica/replica.h"
#include "watch/backup_watch.h"
#include "watch/capacity_watch.h"
#include "watch/database_watch.h"
#include "watch/dns_watch.h"
#include "watch/fence_watch.h"
#include "watch/finder.h"
#include "watch/inspector.h"
#include "watch/latch_watch.h"
#include "watch/reach_watch.h"
#include "watch/selftest.h"
#include "watch/rehearsal_watch.h"
#include "watch/served_watch.h"

#define NODE_POLLER_COUNT 19

/* Times are CLOCK_BOOTTIME. */
struct noctuad { /* NOLINT(clang-analyzer-optin.performance.Padding): grouped by subject */
    /* The caller of node_run sets these members. */
    uv_loop_t *loop;
    struct node_config config;
    const char *config_path;
    const struct clock *clock;
    const struct entropy *entropy;
    /* The answers of the HTTP port for /status and /metrics are rebuilt at most once in this
     * time. */
    uint64_t documents_every_ms;
    /* The highest feature level that this version of noctuad supports. */
    uint32_t feature_level;
    /* True in the trial start of `--check-config` (check.c). The modules are created, but the loop
     * never runs. No module may contact another system before the loop runs. */
    bool is_trial;

    /* The process. */
    uint64_t began_ms;
    /* True once SIGTERM or SIGINT has arrived. The node then gives up the leadership, if it has it,
     * and does no more of a leader's work. */
    bool ending;
    /* True in the last stage of the shutdown, while the modules close. No new work may begin
     * then. */
    bool stopping;
    uv_signal_t terminate, interrupt, hangup;

    /* The modules that work on every node. */
    struct tls_identity *identity;
    struct replica *replica;
    /* The state that results from the log entries applied so far. `replica` owns it, and updates it
     * in place, so the pointer stays the same. */
    const struct state *state;
    /* This node's ID in the group, and its boot number, which rises with each start of the
     * daemon. */
    uint64_t id, boot;
    struct aws_session *aws; /* the credentials that all callers of AWS share */
    struct mongo_client *mongo;
    struct driver *drivers[TARGET_KIND_COUNT];
    struct readings *readings; /* the pollers write it on every node, but only a leader shows it */
    struct observer observer;
    struct local_programs programs;
    struct waiting_steps waiting_steps;
    struct alarms alarms;
    struct publisher publisher;
    struct lease_asks lease_asks;
    struct operator_server *server;

    /* The modules that work while the node leads. */
    struct leader *leader;
    struct executor *executor;
    struct runs *runs;
    struct leases leases;
    struct messages messages;
    struct handover handover;

    /* The next members are the pollers, which read outside systems periodically. The array
     * `pollers` points to each of them. It also points to one more poller, which reads CloudWatch
     * checks and is part of the member `observer`. */
    struct inspector *inspector;
    struct fence_watch *fence_watch;
    struct name_watch *name_watch;
    struct finder *finder;
    struct capacity_watch *capacity_watch;
    struct vcpu_watch *vcpu_watch;
    struct early_raiser *early_raiser;
    struct latch_watch *latch_watch;
    struct dns_watch *dns_watch;
    struct rehearsal_watch *rehearsal_watch;
    struct selftest *selftest;
    struct url_watch *url_watch;
    struct check_trials check_trials;
    struct database_watch *database_watch;
    struct served_watch *served_watch;
    struct reach_watch *reach_watch;
    struct receiver_reach *receiver_reach;
    struct backup_watch *backup_watch;
    struct outage_watch *outage_watch;
    struct poller *pollers[NODE_POLLER_COUNT];

    /* round.c */
    uv_timer_t observe_timer, report_timer, publish_timer, prepare_timer, tell_timer;
    /* The HTTP port's thread wakes the main loop through these handles. It signals `lease_polled`
     * when an application asks for a lease that must be requested from the leader. It signals
     * `page_opened` when a browser opens the web page. */
    uv_async_t lease_polled, page_opened;

    /* report.c */
    struct report report; /* the last report that was built */
    /* For each peer in the configuration, the time at which this node's link to that peer went
     * down. The value is 0 while the link is up. */
    uint64_t link_lost_ms[NODE_MAX];

    /* facts.c */
    /* The input of the leader's policy. The struct facts that facts.c fills in points to this
     * member, so it can't be a local variable there. */
    struct policy_input policy;
    bool was_caught_up;

    /* event_log.c */
    /* The index of the last entry that the Raft log had at startup. Applying the entries up to that
     * index only repeats what an earlier process did. The member is set to 0 once they have all
     * been applied. */
    uint64_t replay_end_log_index;
    /* How many events of the group's history this process, or an earlier one, has written to the
     * node's log. */
    uint64_t logged_event_count;
    char logged_trouble[NODE_FILE_TEXT_SIZE]; /* what was last logged about this node's file */

    /* certificate_watch.c */
    /* Why the node doesn't use the certificate files on its disk, or "". */
    char certificate_trouble[REASON_SIZE];
    bool has_refused_files, has_broken_config, has_older_crl; /* as in struct report */
    char key_for_restart[32];                                 /* likewise */

    /* supervisor.c */
    uv_timer_t watchdog_timer;
    char told_status[128];

    /* shutdown.c */
    uv_timer_t drain_timer;
    uint64_t drain_end_ms;
    bool has_begun_last_snapshot;
    /* During the shutdown, the number of modules that haven't finished closing. */
    int open_module_count;
};

/* --- wiring.c --- */

/* Creates and starts all modules. Every step of the start that can fail belongs here or in
 * node_first_start, because `--check-config` runs these two. */
enum error_code node_create_modules(struct noctuad *node, struct error *error);
/* Starts the node, and runs it until a signal or a failure ends it. Returns the exit status. */
int node_run(struct noctuad *node);
/* Fills in all options of the replica (this node's part of Raft) except the callbacks. */
void node_replica_options(const struct noctuad *node, struct replica_options *ret);

/* --- failure.c --- */

#define NODE_FAILURE_SIZE 640

/* Writes the error's message, and what a person should do if the node's data is damaged. */
void node_describe_failure(const struct noctuad *node, const struct error *error,
                           char ret_text[NODE_FAILURE_SIZE]);
/* Logs why the node can't go on, and starts a separate process that sends an alarm about the
 * failure. */
void node_log_and_page_failure(const struct noctuad *node, const struct error *error);

/* --- round.c --- */

void node_begin_pollers(struct noctuad *node);
void node_begin_rounds(struct noctuad *node);
/* Starts or stops all the work that only a leader does. */
void node_lead(struct noctuad *node, bool leads, uint64_t term);
/* node_report_soon schedules an extra call of act_and_report in round.c, which sends this node's
 * report. node_publish_soon schedules an extra update of the HTTP port's answers. Several requests
 * in one iteration of the event loop are served together. */
void node_report_soon(struct noctuad *node);
void node_publish_soon(struct noctuad *node);

/* These functions are the members of struct replica_callbacks. */
void node_on_applied(void *context, uint64_t index, const struct command *command,
                     enum core_error result, uint64_t proposed_ms);
void node_on_restored(void *context, bool was_damaged);
void node_on_leadership(void *context, bool leads, uint64_t term);
void node_on_report(void *context, const struct report *report);
void node_on_leader_report(void *context, const struct report *report);
void node_on_lease(void *context, const struct lease_answer *answer);
/* Runs on the main loop when the HTTP port's thread signals node->lease_polled. That happens when
 * an application asks the HTTP port for a lease which this node must request from the leader. */
void node_on_lease_polled(uv_async_t *async);

/* --- report.c --- */

/* Notes that this node knows a working leader now (leases_see_leader). */
void node_see_leader(struct noctuad *node);
/* Builds node->report and sends it to the leader. */
void node_send_report(struct noctuad *node);
/* If this node is the leader and its last report names a target that it can't reach, sends that
 * report to the followers. The followers then test whether they can reach the target. */
void node_spread_reach_failures(struct noctuad *node);
/* On the leader, grants the leases that a node asks for in its report. Does nothing on a
 * follower. */
void node_grant_leases(struct noctuad *node, const struct report *report);

/* --- facts.c; `context` is the node --- */

void node_facts(void *context, struct facts *ret);
/* Like node_facts, but for the state `on_disk`, which was built from the whole log on this node's
 * disk and may include uncommitted entries. */
void node_disk_facts(void *context, const struct state *on_disk, struct facts *ret);

/* --- operator_calls.c --- */

struct operator_calls node_operator_calls(struct noctuad *node);

/* --- outage_watch.c --- */

struct outage_watch *outage_watch_create(const struct poller_options *options,
                                         struct noctuad *node);
/* Call this function twice a second on every node, so that a new leader knows for how long the
 * group had no quorum. */
void outage_watch_note_quorum(struct outage_watch *watch, const struct facts *facts);

/* --- drivers.c --- */

enum error_code node_create_drivers(struct noctuad *node, struct error *error);
/* Fetches the credentials that the spec's targets need. */
void node_prepare_drivers(struct noctuad *node);

/* --- event_log.c --- */

void node_begin_event_log(struct noctuad *node);
void node_log_applied(struct noctuad *node, uint64_t index, const struct command *command,
                      enum core_error result);
/* Logs that this node's file disagrees with the group, once for each disagreement. */
void node_log_file_trouble(struct noctuad *node, const struct facts *facts);

/* --- data_directory.c --- */

/* How the status that a node sends to systemd begins while `first_start` waits for peers. */
#define STATUS_WAITS_FOR "to make a new group, waits for "

/* Makes the data directory, for a new group if `bootstrap` is set, else for joining a group. */
enum error_code node_make_directory(const struct noctuad *node, bool bootstrap,
                                    struct error *error);
/* Prepares the data directory before the node starts. If the directory is empty, the
 * configuration's key `first_start` decides whether to initialize it, either for a new group or for
 * joining a group. The function blocks until the node may open the directory. replica/first_start.h
 * lists the errors. */
enum error_code node_first_start(const struct noctuad *node, struct error *error);

/* --- authorities.c --- */

/* Writes the CAs of the identity into the data directory. A failure is only logged. Returns
 * false, and writes nothing, if the node has already used a newer revocation list of these CAs. */
bool node_note_authorities(const char *data, const struct tls_identity *identity);
/* Returns ERROR_EXISTS, with the reason, if a node has run in `data` without any of the identity's
 * CAs. Other errors are failures to read. */
enum error_code node_check_authorities(const char *data, const struct tls_identity *identity,
                                       struct error *error);

/* --- reload.c --- */

/* Loads the certificate and keys that the configuration names, and checks that the certificate was
 * issued for this node. */
enum error_code node_load_identity(const struct node_config *config,
                                   struct tls_identity **ret_identity, struct error *error);
/* Makes new connections use `identity`, and closes the open ones that it doesn't trust. Takes over
 * the caller's reference. */
void node_use_identity(struct noctuad *node, struct tls_identity *identity);
void node_on_reload_signal(uv_signal_t *signal, int number);

/* --- certificate_watch.c --- */

/* Makes the node load changed certificate files by itself. Call this once, before node_run. */
void node_watch_certificates(struct noctuad *node);

/* --- supervisor.c --- */

/* Sends lines such as "READY=1" to systemd. */
void supervisor_notify(const char *state);
/* Tells systemd that the node is ready, and starts the watchdog's timer. */
void node_notify_ready(struct noctuad *node);
/* Tells systemd whether this node leads or whom it follows, if that has changed since the last
 * call. */
void node_notify_status(struct noctuad *node);

/* --- shutdown.c, shutdown_deadline.c --- */

void node_on_end_signal(uv_signal_t *signal, int number);
/* Limits the time from the first SIGTERM or SIGINT to the end of the process. Call this after the
 * loop's handlers of these signals have been installed. */
void shutdown_set_deadline(void);

/* --- container_init.c --- */

/* Forks the daemon, so call this function before any thread is started. Returns only in the child,
 * which is the daemon. The parent exits with the daemon's status, or with 128 plus the number of
 * the signal that ended the daemon. */
void container_init_fork_daemon(void);

#endif

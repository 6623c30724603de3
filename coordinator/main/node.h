/* One running node: everything of it wired together on one loop. Decides nothing. */
#ifndef MAIN_NODE_H
#define MAIN_NODE_H

#include <stdbool.h>
#include <uv.h>

#include "explain/heir.h"
#include "endpoints/endpoints.h"
#include "endpoints/metrics.h"
#include "operators/server.h"
#include "endpoints/view.h"
#include "base/clock.h"
#include "base/entropy.h"
#include "yaml/config.h"
#include "core/policy.h"
#include "driver/driver.h"
#include "notify/pager.h"
#include "executor/capacity_watch.h"
#include "executor/latch_watch.h"
#include "executor/executor.h"
#include "executor/inspector.h"
#include "executor/leader.h"
#include "executor/leases.h"
#include "executor/route_watch.h"
#include "executor/runs.h"
#include "incidents.h"
#include "mongo/client.h"
#include "net/tls.h"
#include "probe/control.h"
#include "probe/engine.h"
#include "probe/mongo.h"
#include "replica/replica.h"

/* A window as this node's own stopwatch knows it. */
struct seen_window {
    uint64_t suspect_index;
    uint64_t seen_ms; /* CLOCK_BOOTTIME when its SUSPECT was applied here */
};

/* A step of an open execution on a zone, for as long as it doesn't get on. */
struct waiting_step {
    uint64_t epoch; /* 0: there is none */
    uint32_t step;
    uint64_t since_ms; /* CLOCK_BOOTTIME when this node saw it first */
};

/* alarms.c. Times are CLOCK_BOOTTIME. */
struct paging {
    struct incidents incidents;
    uint64_t readiness_ms; /* of the last look at `not_ready` */
    uint64_t last_word_ms; /* of the last look for one */
    uint64_t upgrade_ms;   /* when the version before may last have paged; 0: it hasn't */
    uint64_t old_keys;     /* alarms whose key of that version may be open, as bits */
};

/* incident_memory.c */
struct incident_memory {
    struct buffer saved, shared; /* the last texts */
    uint64_t shared_ms;
    bool fails;                 /* the last write */
    struct incident_list heard; /* the leader's */
    uint64_t heard_from;        /* its id; 0: nobody */
    uint64_t heard_ms;
};

struct messenger; /* notify/messenger.h */
struct cloudwatch_checks;
struct errand;
struct receiver_routes;
struct notify;
struct restart;

#define LEASE_ASKS_KEPT 8 /* asks whose answer still counts */

struct noctuad { /* NOLINT(clang-analyzer-optin.performance.Padding): by subject, and only one */
    uv_loop_t *loop;
    struct node_config config;
    const char *config_path;
    const struct clock *clock;
    const struct entropy *entropy;

    struct tls_identity *identity;
    struct driver *drivers[TARGET_KIND_COUNT];
    struct replica *replica;
    struct leader *leader;
    struct executor *executor;
    struct inspector *inspector;
    struct capacity_watch *capacity_watch;
    struct latch_watch *latch_watch;
    struct route_watch *route_watch;
    struct receiver_routes *receiver_routes;
    struct runs *runs;
    struct api_server *server;
    struct http_endpoints *endpoints;
    struct metrics *metrics;
    struct view *view; /* the last one, for its documents */
    struct probe_engine *probes;
    struct probe_control *control;
    struct cloudwatch_checks *cloudwatch_checks; /* NULL: no spec has had one */
    struct mongo_client *mongo;
    struct probe_mongo *sets;  /* the replica sets, watched */
    uint32_t roster_proposals; /* under way */
    struct pager *pager;
    struct paging paging;
    struct incident_memory incident_memory;
    struct messenger *messenger;
    struct errand *errands; /* messages.c: who is being told of moves, */
    struct notify *notify;  /* as the spec of this index says; NULL: not read yet */
    uint64_t notify_spec_index;
    struct receiver_trouble troubles[RECEIVER_MAX];
    uint32_t trouble_count;
    struct heir_memory heir_memory, reach_memory;
    /* By place in config.peers: CLOCK_BOOTTIME since when the link is down; 0: it is up. */
    uint64_t link_lost_ms[NODE_MAX];
    struct waiting_step waiting[SERVICE_MAX]; /* by place */

    uv_timer_t report_timer;  /* each second */
    uv_timer_t soon_timer;    /* a report out of turn, coalesced */
    uv_timer_t publish_timer; /* the view, coalesced */
    uv_timer_t prepare_timer; /* credentials, kept fresh */
    uv_timer_t end_timer;     /* the drain's */
    uv_timer_t watchdog_timer;
    uv_timer_t alarm_timer;
    uint64_t began_ms; /* CLOCK_BOOTTIME of the start */
    uv_signal_t terminate, interrupt, hangup;

    struct leases leases;    /* granted, while it leads */
    uv_async_t lease_polled; /* by the endpoint thread */
    uint64_t lease_ask, lease_answered;
    uint64_t lease_services,
        lease_spec_index;                  /* of the last ask: bits of places, and of which spec */
    uint64_t lease_wanted_ms[SERVICE_MAX]; /* CLOCK_BOOTTIME of the last ask, by place */
    uint64_t lease_asked_ms[LEASE_ASKS_KEPT]; /* CLOCK_BOOTTIME, by number */
    struct lease_facts held[SERVICE_MAX];     /* for this node's pollers; in no order */

    struct report report; /* the last one sent */
    struct seen_window windows[SERVICE_MAX];
    struct report_program refused[REPORT_PROGRAM_MAX]; /* programs that couldn't be started; ring */
    uint32_t refused_count;
    char unread_secret[32];       /* a key of the configuration; "": none */
    uint64_t probed_spec_index;   /* what the probes are configured for; UINT64_MAX: nothing */
    uint64_t unprobed_spec_index; /* the one that couldn't be, and was complained of */
    uint32_t probed_active[SERVICE_MAX];
    uint32_t probed_warming[SERVICE_MAX];
    uint32_t feature_level;        /* that this version knows */
    uint64_t documents_every_ms;   /* least time between two renderings of /status and /metrics */
    uint64_t documents_ms;         /* CLOCK_BOOTTIME when /status and /metrics were rendered */
    uint64_t replay_end_log_index; /* last entry of the own log at the start; 0: behind us */
    uint64_t logged_count;         /* events of history that the log has, or had before */
    bool was_caught_up;
    struct restart *restart;
    bool repeats_routes;        /* api_facts */
    api_barrier_cb transferred; /* of the one that is under way; else NULL */
    void *transferred_context;
    api_barrier_cb changed; /* of the change of nodes under way */
    void *changed_context;
    uint64_t end_ms; /* CLOCK_BOOTTIME when draining is over, whatever waits */
    bool ending;     /* a signal came: leadership goes first */
    bool stopping;
    char told_status[128]; /* the supervisor */
    int open_parts;        /* that still have to close */

    struct policy_input policy; /* for api_facts */
    struct probe_facts *probe_facts;
    uint32_t probe_count, probe_max;
    uint64_t probes_ms; /* when they were gathered */
};

/* Starts everything; runs until a signal or a failure ends the loop. Returns the exit status. */
int node_run(struct noctuad *node);

/* Hands leadership over (0: to whoever is close). False, and no callback: one is under way. */
bool node_transfer(struct noctuad *node, uint64_t to, api_barrier_cb callback, void *context);

/* ending.c */
void node_on_end_signal(uv_signal_t *signal, int number);

/* bound.c: from the first end signal on, the process has so many seconds, whatever hangs in it. For
 * once the loop's handlers of SIGTERM and SIGINT stand. */
void node_bound_end(void);

/* programs.c: starts what runs of runbooks give to this process, and reports how it gets on. */
void node_report_programs(struct noctuad *node, struct report *report);

/* reload.c */
/* The certificate and keys of the config, checked to be this node's. */
enum error_code node_load_identity(const struct node_config *config,
                                   struct tls_identity **ret_identity, struct error *error);
void node_on_reload_signal(uv_signal_t *signal, int number);

/* supervisor.c: what systemd (or whoever set NOTIFY_SOCKET) is told, sd_notify(3). */
void node_tell_ready(struct noctuad *node);
void node_tell_status(struct noctuad *node);
void node_tell(const char *state);

/* receivers.c */
#define NODE_SECRET_MAX 4 /* texts of the configuration that may name one */
struct node_secret {
    const char *key; /* "alarm.pagerduty" */
    struct error error;
};
/* Where this node's pages and heartbeats go. Returns how many secrets can't be used; the receiver
 * of such a one is empty. */
uint32_t node_read_receivers(const struct node_config *config, struct pager_receivers *ret,
                             struct node_secret unread[NODE_SECRET_MAX]);
/* The same; logs the secrets that can't be used, and returns the key of the first, or "". */
const char *node_load_receivers(const struct node_config *config, struct pager_receivers *ret);
void node_configure_alarms(struct noctuad *node);

/* alarms.c */
void node_begin_alarms(struct noctuad *node);
void node_on_alarm_timer(uv_timer_t *timer);

/* incident_memory.c */
/* Inherits what the last process left open. False: that was of a version which kept no list. */
bool node_recall_incidents(struct noctuad *node);
void node_hear_incidents(struct noctuad *node, uint64_t from, const uint8_t *bytes,
                         size_t size_bytes);
/* Inherits the incidents of a leader whose office has ended. */
void node_inherit_incidents(struct noctuad *node, const struct api_facts *facts);
enum leaders_word { LEADER_IS_SILENT, LEADER_SAYS_OPEN, LEADER_SAYS_OVER };
enum leaders_word node_leaders_word(const struct noctuad *node, const struct incident_key *key,
                                    uint64_t now_ms);
/* Saves the open incidents; a leader also sends them to the other nodes. */
void node_keep_incidents(struct noctuad *node, const struct api_facts *facts);
void node_forget_incidents(struct noctuad *node);

/* incident_file.c */
/* ERROR_NOT_FOUND: there is no file. */
enum error_code node_read_incidents(const struct node_config *config, struct buffer *out,
                                    struct error *error);
enum error_code node_write_incidents(const struct node_config *config, const struct buffer *text,
                                     struct error *error);
/* An empty list, in a new data directory. */
enum error_code node_create_incidents(const struct node_config *config, struct error *error);

/* last_word.c */
/* Makes the file for the mark while the disk has room. */
void node_prepare_last_word(const struct node_config *config);
/* Starts a process that pages for this one, which ends. */
void node_spawn_last_word(const struct noctuad *node, const char *why);
/* What that process does: pages that the node has stopped, and ends. */
int node_say_last_word(const struct node_config *config, const char *why);
/* Whether `stopped` was paged since the last call, also by an earlier process. */
bool node_take_last_word(const struct node_config *config);

/* messages.c */
void node_look_at_messages(struct noctuad *node, const struct api_facts *facts);
/* node->notify becomes that of the committed spec. False: there is none. */
bool node_read_notify(struct noctuad *node);
/* What is wrong with a receiver; "": it is well. */
void node_note_receiver(struct noctuad *node, const char *name, const char *words);
/* latching.c */
bool node_watch_latches(struct noctuad *node);
/* api_calls.look_at_latch */
void node_look_at_latch(void *context, uint32_t service, api_latch_cb callback,
                        void *callback_context);
/* api_facts.latch */
void node_latch_facts(const void *context, uint32_t service, struct latch_facts *ret);

/* announce.c */
/* api_calls.try_messages */
bool node_try_messages(void *context, const char *service, api_tried_cb callback,
                       void *callback_context);
/* runs_options.tell */
bool node_tell_for_run(void *context, const struct run *run, runs_told_cb on_told,
                       void *told_context);
/* waiting_steps.c: for how long a step on a zone doesn't get on */
void node_note_waiting_steps(struct noctuad *node, const struct api_facts *facts);

/* leasing.c */
/* Asks the leader for what was polled since the last ask; `switched`: for what was polled lately,
 * since it may be had now. */
void node_ask_for_leases(struct noctuad *node, bool switched);
void node_on_lease_polled(uv_async_t *async);
void node_on_lease(struct noctuad *node, const struct lease_answer *answer);
void node_answer_lease(struct noctuad *node, const struct report *report);
uint64_t node_lease_wait_ms(void *context, uint32_t service);

/* facts.c */
void node_target_facts(const struct inspection *found, struct target_facts *ret);
void node_facts(struct noctuad *node, struct api_facts *ret);
/* The same beside another state than the applied one. */
void node_facts_of(struct noctuad *node, const struct state *state, struct api_facts *ret);
/* Builds the view and hands it to the endpoint thread. False: a change of the routing answers is
 * left out, and waits for the disk. */
bool node_publish(struct noctuad *node);
/* ... in this turn of the loop, once. */
void node_publish_soon(struct noctuad *node);

/* node.c */
/* A report out of turn, coalesced. */
void node_report_soon(struct noctuad *node);

/* handing_over.c: each second */
void node_look_for_heir(struct noctuad *node);

/* receiver_routes.c */
enum error_code node_watch_receivers(struct noctuad *node, struct error *error);
/* Starts the tests that are due. */
void node_test_receivers(struct noctuad *node);
void node_report_receivers(struct noctuad *node, struct report *report);
/* node->receiver_routes is to be freed afterwards. */
void node_close_receivers(struct noctuad *node, void (*on_closed)(void *context), void *context);

/* reaching.c */
/* ret_drivers: those through which the leader's work goes, so that its failures are noticed. */
enum error_code node_watch_routes(struct noctuad *node,
                                  struct driver *ret_drivers[TARGET_KIND_COUNT],
                                  struct error *error);
/* Each second: starts the tests that are due. */
void node_test_routes(struct noctuad *node);
/* Each second: the followers test the routes that fail on the leader. */
void node_spread_failures(struct noctuad *node);
/* replica_callbacks.on_leader_report */
void node_on_leader_report(void *context, const struct report *report);
void node_report_reach(struct noctuad *node, const struct replica_status *status,
                       struct report *report);

/* restart.c */
enum error_code node_open_restart(struct noctuad *node, struct error *error);
/* node_facts; until the node has caught up, with the state that its disk holds. */
void node_shown_facts(struct noctuad *node, struct api_facts *ret);
/* What the endpoints go by. Decides whether they repeat the stored answers. */
void node_endpoint_facts(struct noctuad *node, struct api_facts *ret);
/* Stores the routing answers of these facts. False: they must not be given yet. */
bool node_store_routes(struct noctuad *node, const struct api_facts *facts);
/* At the end: the endpoints have answered until now. */
void node_store_last_routes(struct noctuad *node);
void node_close_restart(struct noctuad *node);

/* reporting.c */
void node_build_report(struct noctuad *node);
void node_send_report(struct noctuad *node);
/* A SUSPECT (or a restored state with one) is seen: its stopwatch starts. */
void node_note_windows(struct noctuad *node);

/* probing.c */
/* Brings the probes in line with spec and active regions. */
void node_configure_probes(struct noctuad *node);
/* ... when other regions than before have members of a replica set. */
void node_configure_checks(struct noctuad *node);

/* cloudwatch_checks.c */
/* From now on asks for the alarms among these targets of the committed spec. */
enum error_code node_configure_cloudwatch(struct noctuad *node, const struct probe_target *targets,
                                          uint32_t count, struct error *error);
void node_close_cloudwatch(struct noctuad *node, void (*on_closed)(void *context), void *context);

/* drivers.c */
enum error_code node_create_drivers(struct noctuad *node, struct error *error);
void node_prepare_drivers(struct noctuad *node);

/* watching.c */
enum error_code node_start_watching(struct noctuad *node, struct error *error);
/* Brings the watched replica sets in line with spec and active regions. */
void node_configure_sets(struct noctuad *node);
/* Each second: gives the watchers the members that the group knows; a leader commits new ones. */
void node_share_rosters(struct noctuad *node);
/* What this node knows of them, for its report and its endpoints. */
void node_report_sets(const struct noctuad *node, struct report *ret);
void node_primaries(const struct noctuad *node, struct primary_facts ret[SERVICE_MAX]);

#endif

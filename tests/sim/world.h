/* The world around the nodes: what fails when, what is up, who commands; and what must hold. */
#ifndef SIM_WORLD_H
#define SIM_WORLD_H

#include "outside/clusters.h"
#include "outside/database.h"
#include "core/command.h"
#include "core/spec.h"
#include "judge/judge.h"
#include "judge/users.h"
#include "judge/last_failure.h"
#include "kinds/loss.h"
#include "judge/name_servers.h"
#include "nights/bad_rule.h"
#include "nights/night.h"
#include "machine/node.h"
#include "judge/pages.h"
#include "probe/engine.h"
#include "machine/queue.h"
#include "nights/random_rule.h"
#include "kinds/ready.h"
#include "paces.h"
#include "outside/runbooks.h"
#include "nights/score.h"
#include "outside/store.h"
#include "kinds/story.h"
#include "outside/target.h"
#include "judge/truth.h"
#include "world_features.h"

#define WORLD_CLUSTER SIM_CLUSTER
#define WORLD_START_WALL_MS UINT64_C(1790000000000)
#define WORLD_REGION_MAX 5
#define WORLD_FALL 3
#define WORLD_CHECK_MAX 3
#define WORLD_OWNER "platform" /* of every service */

/* What operators may want. */
#define PEOPLE_WISH_TABLE(X)                                                                       \
    X(ADOPT, "adopt")                                                                              \
    X(FAILOVER, "failover")                                                                        \
    X(SWITCHOVER, "switchover")                                                                    \
    X(VETO, "veto")                                                                                \
    X(PAUSE, "pause")                                                                              \
    X(MAINTENANCE, "maintenance")                                                                  \
    X(END, "end-override")                                                                         \
    X(CANCEL, "cancel")                                                                            \
    X(RELEASE_STEP, "release-step")                                                                \
    X(APPROVE, "approve")                                                                          \
    X(REJECT, "reject")                                                                            \
    X(REPAIR, "repair")                                                                            \
    X(PREPARE, "prepare")                                                                          \
    X(RELEASE, "release")                                                                          \
    X(SPEC, "spec")                                                                                \
    X(READ, "read")                                                                                \
    X(OF_SET, "force-or-readmit")                                                                  \
    X(STANDBY, "capacity-standby")                                                                 \
    X(RUN, "run-runbook")                                                                          \
    X(RUN_CHOICE, "decide-about-run")

enum people_wish {
#define X(name, text) WISH_##name,
    PEOPLE_WISH_TABLE(X)
#undef X
        WISH_COUNT
};

struct wish_count {
    uint64_t asked, accepted;
};

struct sim_options {
    uint64_t seed;
    uint64_t seconds; /* with faults; then as long as it takes to come to rest */
    bool trace;
    bool traces_all; /* in a night, whose trace otherwise leaves the nodes' work out */
    bool traces_screens, judges_agreement; /* screens.h */
    /* a smaller world, as --shrink finds it */
    bool without[SIM_FAULT_COUNT];
    bool small;             /* three nodes, one service, one zone */
    bool of_set;            /* the replica set fails, its majority too, and hardly anything else */
    uint32_t with;          /* bits of the features that each world has */
    bool has_old_features;  /* `databases` and the later features are never drawn */
    bool wild;              /* no world is calm */
    bool without_standings; /* the judge doesn't compare standings with its count of the votes */
    bool has_random_rule;   /* random_rule.h */
    bool month;             /* month.h */
    bool of_ready;          /* ready.h */
    bool of_loss;           /* loss.h */
    bool of_rivals;         /* rivals.c */
    bool of_night;          /* night.h */
    bool has_on_call;       /* a night in which somebody types what the pages say */
    uint64_t cooldown_s;    /* of nights; 0 means the default */
    bool has_long_lag;      /* a night whose `max_lag` is longer than a step-down waits */
    /* Nights with capacity, in which a standby may be cold beside a replica set. Somebody tries it
     * every `tries_s` seconds, or never if that is 0. */
    bool has_tries;
    uint64_t tries_s;
    bool is_plain;     /* a night in which home only dies, or nothing happens */
    bool lists_limits; /* a line for every fault of a night, also for one that a limit forces */
    uint32_t level;    /* at which the group begins; 0: drawn, or in a night the newest real one */
    enum bad_rule bad_rule;
    enum story_kind story;
    enum sim_staging staging;
    uint32_t salt; /* another course of the same world; 0: the usual one */
};

struct judged; /* judge.c */
struct sim_poll;
struct http_answer;

enum recovery_phase {
    RECOVERY_IDLE,
    RECOVERY_FENCING, /* sees to it that the lost members stay dead, and declares them so */
    RECOVERY_ASKED,
    RECOVERY_RETURNING, /* lets them in again */
};

/* When the members that were declared dead come back. */
enum recovery_return {
    RECOVERY_BEFORE_END, /* of the move */
    RECOVERY_AFTER_END,
    RECOVERY_NEVER, /* while faults go on */
    RECOVERY_RETURN_COUNT
};

/* Of a lost majority: recovery.c. */
struct sim_recovery {
    struct chance chance;
    enum recovery_phase phase;
    enum recovery_return returns;
    bool mistaken; /* declares dead without seeing to it */
    bool careless; /* lets in all at once, and what is late come */
    bool cancels, hasty;
    bool elected; /* the old side has, in a staging */
    uint64_t since_us, patience_us, acts_us, epoch;
    uint64_t emptied_epoch; /* of the refused readmission whose member was emptied */
    uint32_t tries;
};

/* What becomes of the moves in a calm world with `setbacks`: setbacks.c. */
enum setback_course {
    SETBACKS_BY_CHANCE,
    SETBACKS_WANDER, /* the origin stays dead, and each destination dies as the last one recovers */
    SETBACKS_SICKEN, /* the origin recovers, and the destination gets errors */
    SETBACKS_WAY_HOME, /* failovers succeed, and people switch back during the cooldown */
    SETBACKS_RELAPSE,  /* failovers succeed, the origin recovers, and its records come back */
    SETBACK_COURSE_COUNT
};

struct sim {
    struct sim_options options;
    struct chance chance;
    struct sim_queue queue;
    uint64_t now_us;

    struct sim_node nodes[SIM_NODE_MAX];
    uint32_t node_count, member_count; /* places; those that begin the group */
    struct sim_target *target;
    struct sim_set *set;           /* service 0's replica set; NULL: it has none */
    struct sim_clusters *clusters; /* NULL: services have no capacity */
    struct sim_runbooks *runbooks; /* NULL: they have no runbooks */
    struct sim_pages *pages;
    struct sim_outage outages[WORLD_SERVICE_MAX];
    struct sim_ledger ledgers[WORLD_SERVICE_MAX];
    struct judged *judged;
    struct sim_store stores[WORLD_SERVICE_MAX];
    struct sim_database databases[WORLD_SERVICE_MAX];
    struct sim_truth truth;
    struct sim_users users;
    struct random_rule random_rule;

    /* what this world is like: for each kind of fault, how often; 0: never */
    uint64_t every_us[SIM_FAULT_COUNT];
    uint32_t per_million[SIM_FAULT_COUNT]; /* of requests */
    uint64_t counts[SIM_FAULT_COUNT];
    struct wish_count wishes[WISH_COUNT];
    uint32_t features; /* bits of enum world_feature */
    uint32_t snapshot_threshold;
    uint32_t service_count, zone_count;
    uint32_t check_count; /* of each service: the first of world_checks */
    uint64_t interval_ms; /* of the checks, unless paces are drawn */
    struct world_pace paces[WORLD_SERVICE_MAX][WORLD_CHECK_MAX];
    struct world_pace set_pace; /* all zero: the usual one */
    enum world_failing failing;
    uint32_t errors_percent; /* of their `errors`; 0: they have none */
    enum service_mode usual; /* mode of the services, unless somebody changes it */
    uint64_t lease_ms, confirm_ms, cooldown_ms;
    uint32_t max_moves; /* in an hour */
    bool faults_on;
    bool must_be_accepted;     /* the command that people_ask gets is Noctua's own advice */
    uint32_t unwished;         /* what operators never do here, a bit an enum people_wish */
    uint32_t oldest_level;     /* feature level of all nodes in the beginning */
    uint64_t errors_window_ms; /* of `errors`, at least; a slow check gets more */
    uint64_t moments_until_us; /* what waits for a moment of a move may come after the faults */
    uint64_t lateness_ms;      /* of late requests, at most */
    uint64_t disk_most_us;     /* that a sync takes, usually */
    uint64_t distance_us;      /* one way between two regions */
    bool is_calm;      /* nodes, disks, links and requests seldom fail, so that moves get far */
    bool is_storm;     /* every fault comes, so that the rare ones meet */
    bool has_rarities; /* a calm world in which the faults come that need a working group */
    bool has_spec_in_faults;                 /* somebody has sent a spec before the faults ended */
    bool has_old_records[WORLD_SERVICE_MAX]; /* somebody has pointed them to another region */
    bool falls_often;                        /* the active region does */
    bool has_lost_storage;                   /* a node has, once */
    enum setback_course setback_course;
    enum mongo_steer set_steer;
    bool has_set, set_checks_writes; /* write_check of its spec */
    struct chance set_chance;        /* of what is decided about it: other worlds draw as before */
    uint64_t set_max_lag_ms, set_max_lag_age_ms;
    struct sim_recovery recovery;
    struct chance poll_chance, plan_chance; /* of who polls, of plans: others draw as before */
    struct sim_last_failure last_failure;
    struct sim_lasting lasting;
    struct sim_loss loss;
    struct ready_counts ready;
    struct story_counts stories;
    struct sim_night night;
    struct score_counts score;

    /* how it is now */
    uint64_t cut_until_us[SIM_NODE_MAX][SIM_NODE_MAX];       /* from, to */
    uint64_t slow_link_until_us[SIM_NODE_MAX][SIM_NODE_MAX]; /* from, to */
    uint64_t slow_disk_until_us[SIM_NODE_MAX];
    uint64_t target_dead_until_us;
    uint64_t healed_us;
    uint64_t region_down_until_us[WORLD_REGION_MAX]; /* what serves there */
    uint64_t nodes_down_until_us[WORLD_REGION_MAX];
    uint64_t region_cut_until_us[WORLD_REGION_MAX]; /* from all others */
    uint64_t region_slow_until_us[WORLD_REGION_MAX];
    uint64_t region_sick_since_us[WORLD_REGION_MAX], region_sick_until_us[WORLD_REGION_MAX];
    uint32_t sick_percent[WORLD_REGION_MAX]; /* of its requests fail; its machines are well */
    uint32_t slow_checks[WORLD_REGION_MAX];  /* a bit a check */
    uint32_t slow_percent[WORLD_REGION_MAX]; /* of the timeout: the fastest answer */
    uint64_t unseen_until_us[SIM_NODE_MAX][WORLD_REGION_MAX];
    uint64_t control_lost_until_us[SIM_NODE_MAX]; /* although its links to its peers work */
    struct seen {                                 /* by one node of one service in one region */
        /* of each check: starts of the last bad probes in a row, newest first; 0: fewer */
        uint64_t failed_us[WORLD_CHECK_MAX][CHECK_RUN_MAX];
        /* start of the first of the last `fall` of them, in any such run of a critical check */
        uint64_t down_us;
        /* of each critical check: the last bad probe, also when a good one has come since */
        struct seen_failure {
            uint64_t start_us;
            uint64_t until_us; /* the result of the next probe was due by then */
        } last_bad[WORLD_CHECK_MAX];
        bool is_failing; /* the newest probe of the first check has failed, or will */
    } seen[SIM_NODE_MAX][WORLD_SERVICE_MAX][WORLD_REGION_MAX];
    struct seen seen_of_set[SIM_NODE_MAX][WORLD_REGION_MAX]; /* of service 0's, by its own check */
    uint32_t crash_countdown[SIM_NODE_MAX]; /* crash points left; 0: none is armed */
    uint64_t forbidden_calls;
};

extern const char *const world_regions[WORLD_REGION_MAX];
extern const char *const world_addresses[WORLD_SERVING_MAX]; /* in the records of each region */
extern const char *const world_services[WORLD_SERVICE_MAX];

struct world_check {
    const char *name;
    bool critical;
};

extern const struct world_check world_checks[WORLD_CHECK_MAX];

/* The configuration that begins the group. */
void world_first_members(const struct sim *sim, struct raft_configuration *ret);
void world_create(struct sim *sim, const struct sim_options *options);
/* The whole run: faults, healing, and the last check. sim_broken() ends it early. */
void world_run(struct sim *sim);
void world_destroy(struct sim *sim);
void world_run_until(struct sim *sim, uint64_t until_us);

uint32_t world_node_count(const struct sim *sim);
struct sim_node *world_node(struct sim *sim, uint32_t place);
struct sim_target *world_target(struct sim *sim);
bool world_tells(const struct sim *sim);
/* Not left out by --without. */
bool world_has(const struct sim *sim, enum sim_fault fault);

/* chances of one request, message, probe */
uint64_t world_disk_us(const struct sim_node *node);
/* How long work on small files takes. It ends in the page cache, unless the disk is slow. */
uint64_t world_file_us(const struct sim_node *node);
uint64_t world_delay_us(struct sim *sim, const struct sim_node *from, const struct sim_node *to);
bool world_is_slow(const struct sim_node *from, const struct sim_node *to);
bool world_is_cut(const struct sim *sim, const struct sim_node *from, const struct sim_node *to);
bool world_loses_message(struct sim *sim, const struct sim_node *from, const struct sim_node *to);
bool world_crashes_here(struct sim_node *node);
enum probe_result_code world_probe(struct sim_node *node, const struct probe_target *target,
                                   uint64_t *ret_took_us);
/* A probe that began at start_us has ended. */
void world_probed(struct sim_node *node, const struct probe_target *target,
                  enum probe_result_code code, uint64_t start_us);
/* The replica set's own check was fed with this. */
void world_fed(struct sim_node *node, const struct probe_target *target,
               const struct probe_result *result);
/* The group as the node that has applied most knows it; NULL: nobody runs. */
const struct state *world_newest_state(struct sim *sim);
struct sim_node *world_find_node(struct sim *sim, uint64_t id); /* NULL: no such node */
bool world_reaches_control(const struct sim_node *node);

/* what nodes do */
void world_on_death(struct sim_node *node);
void world_on_applied(struct sim_node *node);
void world_on_published(struct sim_node *node);

/* faults_draw.c */
void faults_draw(struct sim *sim);

/* faults.c */
/* The faults that come at times of their own. */
size_t faults_timed_count(void);
enum sim_fault faults_timed(size_t place);
void faults_begin(struct sim *sim);
/* No new fault comes, and the nodes are well again, but for those of fallen regions. */
void faults_stop(struct sim *sim);
void faults_heal(struct sim *sim);
/* Something has just been committed: perhaps its leader dies now, or is cut off. */
void faults_at_moment(struct sim *sim, uint32_t one_in);
void faults_at_suspicion(struct sim *sim);
/* The members are about to change. */
void faults_at_change(struct sim *sim, const struct sim_node *leader);
/* It has written a change of the members: perhaps whom it gives a vote doesn't hear of it, and it
 * dies soon; or all die. */
void faults_at_written_change(struct sim_node *leader);

/* SIGSTOP; SIGCONT at that time. */
void faults_stop_node(struct sim_node *node, uint64_t until_us);

/* regions.c */
uint32_t world_region_of(const struct sim_node *node);
/* NONE_INDEX: no region has that address, or that name. */
uint32_t world_region_at(const char *address);
uint32_t world_region_named(const char *name);
uint32_t world_serving_count(const struct sim *sim);
/* The region that the spec prefers for a service that leaves this one. */
uint32_t world_standby_of(uint32_t region);
/* Any serving region but this one. */
uint32_t world_draw_other(struct sim *sim, uint32_t region);
/* The share of its requests that fail although it runs. */
uint32_t regions_failing_percent(const struct sim *sim, uint32_t region);
bool regions_are_apart(const struct sim *sim, uint32_t a, uint32_t b);
/* Until the latest of the times that its falls ask for. */
void region_falls(struct sim *sim, uint32_t region, enum region_fall how, uint64_t until_us);
/* Its fall ends now. */
void region_returns(struct sim *sim, uint32_t region);
bool regions_kill_one(struct sim *sim);
bool regions_kill_two(struct sim *sim);
bool regions_flap_one(struct sim *sim);
bool regions_slow_one(struct sim *sim);
/* Something of a move has just been committed: soon its two regions fall. */
void regions_fall_in_move(struct sim *sim);
bool regions_sicken_one(struct sim *sim);
bool regions_break_standby(struct sim *sim);
/* Its machines and members stay well. */
void regions_fail_in_part(struct sim *sim, uint32_t region, uint32_t percent, uint64_t until_us);
/* If the region fails, it goes on failing until then. */
void regions_prolong(struct sim *sim, uint32_t region, uint64_t until_us);
/* Whether the faults that wait for a moment of a move may still come. */
bool regions_have_moments(const struct sim *sim);
/* A step of a move to that region has just begun: perhaps the region fails now. */
void regions_at_step(struct sim *sim, uint32_t service, enum step_kind kind, uint32_t to);
/* A service has just left that region: perhaps somebody's tool writes the old records again. */
void regions_at_end_of_move(struct sim *sim, uint32_t service, uint32_t from);

/* setbacks.c */
void setbacks_draw(struct sim *sim);
/* A world with a course begins with an outage at home. */
void setbacks_open(struct sim *sim);
/* A step of the service's move has just begun. Returns whether the world's course has decided what
 * becomes of the move; otherwise chance does. */
bool setbacks_at_step(struct sim *sim, const struct service *service, enum step_kind kind);
void setbacks_at_end_of_move(struct sim *sim, uint32_t service, const struct execution *execution);
/* The destination of the service's move has just begun to fail, until then. */
void setbacks_follow(struct sim *sim, uint32_t service, uint32_t destination, uint64_t until_us);

/* standstill.c: between the faults and the healing */
void standstill(struct sim *sim);

/* storage_faults.c */
bool storage_wipe_one(struct sim *sim);
bool storage_lose_log(struct sim *sim);
/* Copies a directory; it is put back once all others know that it has changed (true never comes).
 */
bool storage_put_back(struct sim *sim);
bool storage_fill_one(struct sim *sim);
bool storage_fail_files(struct sim *sim);
bool storage_has_spare(const struct sim *sim);
/* A process has ended: if it was refused for its storage, rightly. */
void storage_on_end(struct sim_node *node);

/* stagings.c */
void staging_draw(struct sim *sim); /* after all others */
bool staging_is_of_set(const struct sim *sim);
/* Whether the staging is only a fixed mix of a few frequent faults (staging_mixes.c). */
bool staging_is_mix(enum sim_staging staging);
void staging_draw_mix(struct sim *sim);
/* The first attempt of a readmission has been committed. */
void staging_at_readmission(struct sim *sim);
uint32_t staging_snapshot_threshold(const struct sim_node *node);
/* A change of the members goes into its log. */
void staging_at_change(struct sim_node *node);
/* The routing answers of its endpoints have just changed. */
void staging_at_routes(struct sim_node *node);
/* The node has died: for how long it stays away. */
uint64_t staging_away_us(const struct sim_node *node, uint64_t drawn_us);

/* old_records.c: worlds with `foreign_change: repair` */
void old_records_draw(struct sim *sim);
/* The whole world, from the moment at which it has a leader. */
void old_records_run(struct sim *sim);
/* An automatic repair has just been committed. */
void old_records_at_repair(struct sim *sim);
/* judge/repairs.c: the service's automatic repairs since then; when the last one began, 0: never */
uint32_t judge_repairs_since(const struct sim *sim, uint32_t service, uint64_t since_us);
uint64_t judge_last_repair_us(const struct sim *sim, uint32_t service);

/* world_spec.c: the caller frees it */
struct spec *world_make_spec(struct sim *sim);

/* set/world.c: whether this world has a replica set, and what it is like */
void set_draw(struct sim *sim);
void set_begin(struct sim *sim);
void set_fill_spec(const struct sim *sim, struct spec_mongo *ret);

/* recovery.c */
void recovery_draw(struct sim *sim);
void recovery_begin(struct sim *sim);

/* people.c, people_on_call.c */
/* What is asked for counts when it is accepted (true never comes of these). */
bool people_act(struct sim *sim);
/* That step of `before_switch` has begun: somebody may get doubts. */
void people_hear_of_run(struct sim *sim, uint32_t service, uint32_t step);
/* The destination of a move fails: somebody sets an override before Noctua gives the move up. */
void people_hear_of_setback(struct sim *sim, uint32_t service);
/* Whoever has let a step go, or has cancelled, wants the service somewhere, and soon. */
void people_follow_up(struct sim *sim, const char *service_name);
/* Unless nobody ever does in this world. */
void people_ask_for(struct sim *sim, enum people_wish wish, uint32_t service);
/* An admin asks for a move of service 0 to the region, or sets or ends its maintenance. He skips no
 * gate, and changes no plan. */
void people_order(struct sim *sim, enum people_wish wish, uint32_t region);
/* typing.c: some seconds after each new page, types its command. */
void people_type_newest_page(struct sim *sim);
#define ADVICE_IS_ACCEPTED "a command that Noctua advises is accepted"
/* Of service 0's move. */
void people_cancel(struct sim *sim);
void people_release_step(struct sim *sim);
/* Somebody asks for a switchover of the service, up to 10 s later than after_us from now. */
void people_plan_switchover(struct sim *sim, uint32_t service, uint64_t after_us);
void people_first_spec(struct sim *sim);
bool people_change_spec(struct sim *sim);
/* Somebody adopts it, having made what is there agree. */
void people_adopt(struct sim *sim, uint32_t service);
/* An admin arms its latch; before that, he may have to repair what its object says. */
void people_prepare(struct sim *sim, uint32_t service, bool repairs);
/* The page says that the replica set's primary isn't where the service is, and no move sees to it.
 */
void people_lead_back(struct sim *sim);
/* People approve what waits for that, and run the runbook for a store that is wrong. */
void people_heed_pages(struct sim *sim);
/* Adopts what isn't, or has stopped, and puts somebody's records right: who is on call. */
void people_look_after(struct sim *sim);
/* The same, and ends every override; in the healing. */
void people_tidy(struct sim *sim);
/* A window has opened: somebody may want to stop it, or approve of it, while it stands. */
void people_hear_of(struct sim *sim, uint32_t service);
/* It moves by itself; somebody may be just in time, before anything is sent. */
void people_hear_of_decision(struct sim *sim, uint32_t service);
/* Orders a try of the standby, by this runbook or, with NULL, by the command. */
void people_try(struct sim *sim, const char *runbook);
struct sim_node *people_leader(struct sim *sim); /* NULL: nobody leads */

/* pollers.c */
void pollers_begin(struct sim *sim);
/* asking.c: in the node that leads; takes the command and the spec (NULL: none). Who tidies is an
 * admin; others may be somebody who may not. */
void people_ask(struct sim_node *node, enum people_wish wish, bool tidies, struct command *command,
                struct spec *spec);

/* judge/port.c: at each look, which comes every look_us */
void judge_port(struct sim *sim, uint64_t look_us);

/* judge/words.c: inside a node that has just paged about the service */
void judge_reasons(struct sim_node *node, const char *service);

/* members.c */
void people_look_after_nodes(struct sim *sim);
/* They count when the group has done it. */
bool people_add_node(struct sim *sim);
bool people_remove_node(struct sim *sim);
bool people_transfer(struct sim *sim);
void people_transfer_to(struct sim_node *node);

/* judge.c */
struct judged *judged_create(void);
void judged_destroy(struct judged *judged);
void judge_applied(struct sim_node *node);
/* Whether a service's last automatic move holds the next one up. */
bool judged_is_cooling(const struct judged *judged, const struct state *state, uint32_t service);
/* How long a suspicion must last: `confirm`, or longer after false alarms. */
uint64_t judged_window_ms(const struct judged *judged, const struct state *state, uint32_t service);
/* What it hears from another node, before it does; and what it says to one. */
void judge_heard(struct sim_node *node, const struct sim_node *from, const uint8_t *bytes,
                 size_t size_bytes);
void judge_said(struct sim_node *node, const struct sim_node *to, const uint8_t *bytes,
                size_t size_bytes);
/* After each event of a node. */
void judge_ran(struct sim_node *node);
void judge_snapshot(struct sim_node *node, uint64_t index, uint64_t term);
/* It has just been taken of its own state. */
void judge_own_snapshot(struct sim_node *node, const void *bytes, size_t size_bytes);
/* A snapshot up to there has these members. */
void judge_members(struct sim_node *node, uint64_t index, const struct raft_configuration *members);
/* A change of the members goes into a log: those before it have counted there. */
void judge_change(struct sim_node *node, uint64_t index);
/* A leader writes an entry of its own, before anything else is applied. */
void judge_proposed(struct sim_node *node, const void *bytes, size_t size_bytes);
void judge_view(struct sim_node *node);
/* What somebody who polls was told (parts.h). */
void judge_told(struct sim_node *node, const struct sim_poll *poll,
                const struct http_answer *answer);
/* The last command that anybody has applied. */
uint64_t judge_last_index(const struct sim *sim);
/* What a person who asks now has been told of. */
uint64_t judge_answered_index(const struct sim *sim);
void judge_answer(struct sim *sim, uint64_t asked_after, uint64_t index);
void judge_read(struct sim *sim, uint64_t asked_after, uint64_t index);
void judge_command_result(struct sim *sim, const uint8_t client_id[16], uint32_t result);
/* When an last execution of the service was first seen; 0: never. */
uint64_t judge_opened_us(const struct sim *sim, uint32_t service);
/* Whether what was released, stopped or ended half-way may have left its records anywhere, and
 * nothing has written all of them since. */
bool judge_left_open(const struct sim *sim, uint32_t service);
/* Everything has come to an end; if not, what hasn't. */
bool judge_is_over(struct sim *sim, struct error *why);
/* All that it has begun was about capacity: nothing else is touched. */
bool judge_is_of_capacity(const struct execution *execution);
/* Its open execution is a switchover that waits for copies. */
bool judge_is_prepared(struct sim *sim, uint32_t service);
/* Somebody who polls may think that the region holds the service's lease. */
bool judge_holds_lease(const struct sim *sim, uint32_t service, uint32_t region);
/* With everything well for minutes: what is due has begun. */
void judge_progress(struct sim *sim);
/* After the healing: it must be over. */
void judge_end(struct sim *sim);

#endif

/* Worlds that lose their group for good (--loss). Each is an ordinary world in which, under the
 * usual faults, a survivor runs `noctuad recover`, or somebody runs `noctuad restore`.
 *
 *   loss.c            the loss, and what people do afterwards
 *   loss_command.c    the two commands on a simulated disk
 *   rivals.c          worlds in which several groups live at once (--rivals)
 *   judge/recovery.c  what the judges keep and forget */
#ifndef SIM_LOSS_H
#define SIM_LOSS_H

#include "base/buffer.h"
#include "core/state.h"
#include "judge/judge.h"

struct facts;

struct sim_loss {
    struct sim_node *founder;  /* the new group's first node; NULL until the group is lost */
    struct buffer backup;      /* empty if a survivor recovers */
    bool has_rivals;           /* only the judges of rivals.c look */
    bool is_founded;           /* the command has ended well */
    uint64_t joins_us;         /* when new nodes may start */
    struct sim_node *returned; /* an old node that runs again, or NULL */
    uint64_t unmet_us;         /* when it last couldn't reach the leader */
    uint64_t asked_us[WORLD_SERVICE_MAX]; /* since when people wait for a verdict, or 0 */
    uint64_t led_us[WORLD_SERVICE_MAX][WORLD_SERVING_MAX]; /* when DNS last named each region */
};

/* --- loss.c --- */

void loss_draw(struct sim *sim);
/* Lets the group live for a while, loses it, and returns when the command has made a new one. */
void loss_run(struct sim *sim);
/* In the leader: does what `noctuactl adopt --all`, or the command that it advises, does for a
 * service that awaits adoption. */
void loss_adopt(struct sim_node *leader, const struct facts *facts, uint32_t service);

/* --- rivals.c --- */

void rivals_draw(struct sim *sim);
void rivals_run(struct sim *sim);
/* A zone has got this fence; a node has answered that the region holds the lease. */
void rivals_note_fence(struct sim *sim, const char *text, bool is_in_set);
void rivals_note_lease(struct sim_node *node, uint32_t service, uint32_t region, const char *body);

/* --- loss_command.c --- */

/* The founder's process, instead of the daemon. */
void loss_run_command(struct sim_node *node);

/* --- judge/recovery.c --- */

/* The command has read the survivor's log, which gives this state. */
void judge_read_log(const struct sim_node *node, const struct state *copy);
/* RECOVER is about to be applied to this state. */
void judge_copy(struct sim *sim, const struct state *copy);
/* The new group's log is on the founder's disk. */
void judge_recovered(struct sim_node *founder);
/* Without a person's choice, the leader wants to adopt the service in that region. */
void judge_adoption(struct sim *sim, const struct state *state, uint32_t service, uint32_t region);
/* The longest lease that the lost group may have granted. */
uint64_t judge_lost_lease_ms(const struct sim *sim, uint32_t service);

#endif

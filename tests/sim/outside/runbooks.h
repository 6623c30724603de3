/* The runbooks of a world's services, what their steps meet outside, and the people who start runs
 * and decide about them. What becomes of runs is judged in judge/runs.c. */
#ifndef SIM_RUNBOOKS_H
#define SIM_RUNBOOKS_H

#include "core/spec.h"
#include "target.h"

#define RUNBOOK_URL "https://users." /* and behind it the service's name */
#define RUNBOOK_ANSWER "all is well" /* what users get there, unless something is wrong */

#define RUNBOOK_BACKUP "last night's" /* what people set the input `backup` to */

struct sim_runbooks;

/* NULL: this world's services have no runbooks. */
struct sim_runbooks *runbooks_create(struct sim *sim);
void runbooks_destroy(struct sim_runbooks *runbooks);
/* The service's runbooks, in a group that knows of them; its capacity is there already. */
void runbooks_fill_spec(const struct sim_runbooks *runbooks, struct spec_service *service);
/* The faults begin: people start runs and decide about them, and machines go down. */
void runbooks_begin(struct sim_runbooks *runbooks);
/* Somebody starts every runbook of the service that lets others move it. */
void runbooks_start_all(struct sim_runbooks *runbooks, uint32_t service);

/* Somebody runs the runbook `before_switch` for the active region. */
void runbooks_mend_store(struct sim_runbooks *runbooks, uint32_t service);

/* As target_send: what users of a service see. */
void runbooks_send(struct sim_runbooks *runbooks, struct sim_node *node,
                   const struct sim_request *request, sim_reply_function function, void *context);

/* The course of a program that starts now. */
struct runbook_fate {
    uint64_t sync_us, runs_us;
    bool fails, is_lost, ignores_signals;
};

void runbooks_draw_fate(struct sim_runbooks *runbooks, uint64_t timeout_us,
                        struct runbook_fate *ret);
/* Whoever was to install it there has forgotten it. */
bool runbooks_lacks_program(struct sim_runbooks *runbooks);
/* The same for as long as the faults last: the node's reports tell of it. */
bool runbooks_node_lacks(const struct sim_runbooks *runbooks, const struct sim_node *node,
                         const char *command);

/* For how long `before_switch` may hold a failover's switch. NULL: a world without runbooks. */
uint64_t runbooks_hold_switch_us(const struct sim_runbooks *runbooks);
/* People answer each switchover or undo whose `before_switch` asks them. NULL is fine. */
void runbooks_answer_switchovers(struct sim_runbooks *runbooks);

#endif

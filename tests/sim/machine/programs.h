/* The machine of each node as far as programs of runbooks know it, in place of program/program.h:
 * they outlive the node's process, die with the machine, and leave a result there, or none. */
#ifndef SIM_PROGRAMS_H
#define SIM_PROGRAMS_H

#include "sim.h"

struct sim_machine;

/* The machine goes down; its node's process is dead. */
void programs_power_cut(struct sim_node *node);
/* Their results are gone from its directory. */
void programs_forget(struct sim_node *node);
/* Somebody deletes the whole folder of results. */
void programs_lose_folder(struct sim_node *node);
/* It was started on some machine, and no power cut came before it began. */
bool programs_has_begun(const struct sim *sim, const char *id);
/* It runs on some machine, or is about to. */
bool programs_is_running(const struct sim *sim, const char *id);
/* It has ended by itself, with status 0. */
bool programs_has_succeeded(const struct sim *sim, const char *id);
/* The service's programs that run now change its store no more. */
void programs_disarm(struct sim *sim, uint32_t service);
void programs_destroy(struct sim_machine *machine); /* takes NULL */

#endif

/* A move that a test takes step by step, and the alarms that the move raises. */
#ifndef TEST_EXPLAIN_MOVE_SCENE_H
#define TEST_EXPLAIN_MOVE_SCENE_H

#include "shown.h"

#define NORTH 3
#define HELP (ALARM_BIT(ALARM_MOVE_STOPPED))
#define TURNED ALARM_BIT(ALARM_MOVE_TURNED)

/* How long the move and its step have waited, as look() reports it. */
extern uint64_t stalled_ms, step_waits_ms;

enum { WITH_RUNBOOK = 1, WITH_COPIES = 2, WITH_NORTH = 4 };

/* The service has a lease. */
void open_with(unsigned features);
void pass(const enum opinion_value seen[REGION_MAX], uint32_t seconds);
/* Carries the move out, up to the first step of that kind. */
void carry_on_until(enum step_kind kind);
void begin_step(enum step_kind kind);
void end_lease(void);
void tell_of_program(enum run_step_phase phase);
void finish_runbook(void);
void begin_switchover(enum step_kind until);
void begin_failover(const enum opinion_value seen[REGION_MAX]);
void look(struct facts *ret, uint32_t node);
/* Of those that a move can cause, without `moving`. */
void expect_alarms(uint64_t expected);
/* The first sentence of `status`, and the word of its first concern. */
void expect_status(const char *word, const char *summary);

#endif

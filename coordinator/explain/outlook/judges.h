/* The parts of outlook_judge. Each function fills its members of the outlook, and may read those
 * that the functions above it have filled. */
#ifndef EXPLAIN_OUTLOOK_JUDGES_H
#define EXPLAIN_OUTLOOK_JUDGES_H

#include "explain/outlook.h"
#include "explain/preview.h"

/* decision.c: `decision` */
void outlook_judge_decision(const struct facts *facts, struct outlook *outlook);

/* next.c: `next`, in an outage. `failover` is the move that the policy would make. */
void outlook_judge_next(const struct facts *facts, const struct move_preview *failover,
                        struct outlook *outlook);

/* held_move.c: `held` and `later`. `failover` is NULL if there is no outage. */
void outlook_judge_held_move(const struct facts *facts, const struct move_preview *failover,
                             struct outlook *outlook);

/* advice.c: `doubt`, `way_out`, `errors`, `is_worth_waiting` and the approval */
void outlook_judge_advice(const struct facts *facts, struct outlook *outlook);

/* next.c: `next`, without an outage. It reads `readiness`. */
void outlook_judge_forecast(const struct facts *facts, struct outlook *outlook);

#endif

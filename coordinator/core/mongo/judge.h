/* The functions of core/mongo/ that only the rest of core uses: core/apply/ and the leader's policy
 * evaluate the gates about a replica set with them. The public functions are declared in
 * core/policy.h and core/mongo.h. */
#ifndef CORE_MONGO_JUDGE_H
#define CORE_MONGO_JUDGE_H

#include "core/policy.h"

/* Returns how long a member's answer counts as fresh: two polling intervals, one timeout, and the
 * time that a report takes to reach the leader. */
uint64_t mongo_fresh_ms(const struct spec_mongo *mongo);

/* Fills in the gates about the replica set for a move to the region `to`, and leaves the other
 * gates unchanged. Without a replica set, these gates read GATE_NOT_APPLICABLE. */
void mongo_read_gates(const struct spec_mongo *mongo, const struct mongo_view *view, uint32_t to,
                      struct gate_reading gates[GATE_COUNT]);

#endif

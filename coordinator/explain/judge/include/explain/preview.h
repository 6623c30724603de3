/* Previews a move as it would be proposed now: its plan, the results of its gates, and a short hash
 * of the plan. An operator's confirmation carries the hash, so it is valid only for exactly the
 * plan that the operator was shown.
 *
 * The JSON output of commands such as `noctuactl plan` shows previews, and the operators' API turns
 * a preview into the command that it proposes for the Raft log. The functions are pure, and rely on
 * core/order.h and core/gates.h. */
#ifndef EXPLAIN_PREVIEW_H
#define EXPLAIN_PREVIEW_H

#include <stdint.h>

#include "explain/facts.h"
#include "core/command.h"

/* The size of the string that identifies a plan: the first six hexadecimal digits of the plan's
 * SHA-256 hash, and the terminating NUL. */
#define PLAN_HASH_SIZE 7

struct move_preview {
    uint32_t service, from, to; /* indexes in the spec; a region may be NONE_INDEX */
    enum execution_kind kind;
    uint32_t skipped_gates;
    uint64_t epoch; /* the epoch that the move would get */
    struct plan plan;
    struct gate_reading gates[GATE_COUNT];
    struct mongo_view mongo; /* what the nodes know of the service's replica set */
    struct database_finding databases[DATABASE_MAX];
    /* If a person has declared members dead, the move forces a new config on the replica set. This
     * field is the index, in the view `mongo`, of the member to which that config would be sent.
     * Otherwise it is NONE_INDEX. */
    uint32_t forced_member;
    /* A bit mask of the gates that fail. If the preview has no plan, at least one bit is set. */
    uint32_t failing;
    char hash[PLAN_HASH_SIZE];
    bool overrules; /* see struct execution */
};

/* Returns the destination that the policy would choose now, or NONE_INDEX if no region is fit. */
uint32_t preview_choose_destination(const struct facts *facts, uint32_t service);
/* The same, and stores the gate that each region fails, or GATE_COUNT, in `why_not`. */
uint32_t preview_judge_regions(const struct facts *facts, uint32_t service,
                               enum gate why_not[REGION_MAX]);
/* The same for a person who asks for a move without naming a destination. The result is never the
 * active region, not even in the middle of a move (policy_choose_standby). */
uint32_t preview_choose_standby(const struct facts *facts, uint32_t service,
                                enum gate why_not[REGION_MAX]);
/* Returns the region of a try that names none: a failover's destination, or the first standby. */
uint32_t preview_choose_tried(const struct facts *facts, uint32_t service);

/* Previews a move or an adoption that an operator asks for, with region `to` as the destination. A
 * failing gate isn't an error; it is recorded in *ret.
 *
 * Returns CORE_NO_SERVICE if the service doesn't exist, and CORE_NOT_ADOPTED if it must be adopted
 * first. Returns CORE_NO_REGION if the service may not run in region `to`, or is there already.
 * After an error, *ret is undefined. */
enum core_error preview_move(const struct facts *facts, uint32_t service, enum execution_kind kind,
                             uint32_t to, uint32_t skipped_gates, struct move_preview *ret);

/* Works like preview_move, for an operation in which a person declares members of the replica set
 * dead or readmits a member. The caller names those members in `view`: it gets the view from
 * policy_merge_set_view, and then sets view->dead or view->readmit. */
enum core_error preview_move_of_set(const struct facts *facts, uint32_t service,
                                    enum execution_kind kind, uint32_t to, uint32_t skipped_gates,
                                    const struct mongo_view *view, struct move_preview *ret);
/* Previews a person's failover for the day when the active region is lost. A zone that can't sign
 * is no obstacle then, because it closes a gate only while that region serves. */
enum core_error preview_failover_if_lost(const struct facts *facts, uint32_t service, uint32_t to,
                                         struct move_preview *ret);

/* Notes that a person has named the region of an adoption although its targets disagree. */
void preview_overrule(const struct facts *facts, struct move_preview *preview);

/* Fills in the command for the Raft log that starts the previewed move. The preview must have a
 * destination. */
void preview_to_command(const struct state *state, const struct move_preview *preview,
                        struct command_move *ret);

/* Previews an automatic failover to region `to`, whether or not the policy would choose it. */
void preview_automatic_to(const struct facts *facts, uint32_t service, uint32_t to,
                          struct move_preview *ret);

/* Previews the automatic failover that the policy would choose now. If it finds no destination,
 * ret->to is NONE_INDEX and there is no plan. */
void preview_automatic(const struct facts *facts, uint32_t service, struct move_preview *ret);

/* Previews the automatic failover that the policy would choose now, like preview_automatic. The
 * difference shows when the policy finds no destination, and has rejected a standby because of its
 * replication lag or a maintenance. This function then previews the failover to that standby, and
 * returns true. A person wants to see that gate, and may decide to move there anyway. */
bool preview_automatic_or_held(const struct facts *facts, uint32_t service,
                               struct move_preview *ret);

#endif

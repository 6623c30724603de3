/* What the target asks of the world, and tells it; apart from world.h, since tests/world and the
 * coordinator have structs of the same names. */
#ifndef SIM_JUDGE_H
#define SIM_JUDGE_H

#include "sim.h"

#define SIM_CLUSTER "sim"
#define WORLD_SERVICE_MAX 2
#define WORLD_SERVING_MAX 3 /* regions with nodes; the last one serves, or is a witness */
#define WORLD_ZONE_MAX 2
#define PLACE_OF_OBJECT 3  /* of latches */
#define WORLD_TARGET_MAX 4 /* the zones; behind them the replica set, and latches */

/* What happens to one request on its way. */
enum judge_request {
    REQUEST_FINE,
    REQUEST_NOT_SENT,
    REQUEST_LOST,
    REQUEST_LATE,
    REQUEST_TWICE,
    REQUEST_REFUSED,
    REPLY_LOST
};

enum judge_request judge_request_fate(struct sim *sim, const struct sim_node *node, bool effect);
/* Likewise to S3, which dies with its region. */
enum judge_request judge_object_fate(struct sim *sim, bool effect);
uint64_t judge_request_us(struct sim *sim);  /* one way */
uint64_t judge_lateness_us(struct sim *sim); /* of a request that nobody waits for */
/* A change was accepted: whether it will be forgotten, and when. 0: never. */
uint64_t judge_forgets_us(struct sim *sim, uint64_t pending_us);
/* The present life of a node; 0: it doesn't live. */
uint64_t judge_life(const struct sim_node *node);
/* A fence was written, or (after "") deleted, by the change of that comment: invariants 11 to 14.
 */
void judge_fence(struct sim *sim, uint32_t zone, const char *before, const char *after,
                 const char *comment);
/* Beside the fence, as it is now, the batch has changed that record's values ("": none): invariants
 * 11 and 12. Only a step that writes records does, those of its own service and zone, to what its
 * region is to have. */
void judge_records(struct sim *sim, uint32_t zone, const char *fence, const char *record);
/* What put this fence there ("": none was there) was forgotten, and may come again; its service's
 * chain there goes on from what stands there again. */
void judge_forgotten(struct sim *sim, uint32_t zone, const char *was, const char *is);
/* A change of that comment (an eid, where it is ours) was forgotten: if it deleted the fence, it
 * may do so again. */
void judge_deletion_forgotten(struct sim *sim, uint32_t zone, const char *comment);
/* Somebody else sets the service's record in the zone. */
void judge_users_note_edit(struct sim *sim, uint32_t zone, const char *service,
                           const char *address);
/* A person has deleted the fence of that service: what an adoption wrote can't be told from what it
 * hasn't written (docs/reference/limits.md), and the chain begins anew. */
void judge_edited(struct sim *sim, uint32_t zone, const char *service);

/* --- of clusters (clusters.h) --- */

struct copies {
    uint32_t service, capacity, region;
    bool scaler; /* what its autoscaler keeps at least */
};

/* A node's request was accepted, which carries this eid. */
void judge_scaled(struct sim *sim, const struct copies *copies, const char *eid, uint32_t before,
                  uint32_t after);
/* A node is told how many are ready. */
void judge_copies_told(struct sim *sim, const struct copies *copies, uint32_t ready);
/* A request there failed, or was refused; or no more copies come. */
void judge_cluster_failed(struct sim *sim, uint32_t region);

/* --- of runbooks (runbooks.h, programs.h) --- */

/* The node's process has just started the program of that id. */
void judge_program(struct sim_node *node, const char *id, const char *command);
/* Users of the service get what they want, and a step that asks is told so. */
void judge_users_served(struct sim *sim, const char *service);
/* People are told something, for the current step of that run. */
void judge_run_told(struct sim *sim, uint64_t number);
/* A change of copies or a restart was carried out, which carries the id of a run's step. */
void judge_run_acted(struct sim *sim, const char *id, uint32_t before, uint32_t after);

/* --- of the replica set (set.h) --- */

/* What happens to one question of a node; `once`: it may come late, and twice. */
enum judge_request judge_question_fate(struct sim *sim, struct chance *chance, bool once);
/* One way, to a member in that region or from it. */
uint64_t judge_question_us(const struct sim_node *node, uint32_t region, struct chance *chance);
/* How often such a fault comes in this world; 0: never. */
uint64_t judge_every_us(const struct sim *sim, enum sim_fault fault);
bool judge_is_up(const struct sim *sim, uint32_t region);
uint32_t judge_place(const struct sim_node *node);
bool judge_is_staged(const struct sim *sim, enum sim_staging staging);
/* Of what people do about a lost majority. */
uint64_t judge_draw(struct sim *sim, uint64_t below);
/* The node's packets get to that region, and back. */
bool judge_reaches(struct sim *sim, const struct sim_node *node, uint32_t region);
/* A member has a config with this fence ("": without any): invariant 11. */
void judge_set_accepted(struct sim *sim, const char *text);
/* A majority has a config with another fence than the last: 11 to 14. `edited`: somebody has
 * written it. `let_come`: it may be an older one. People have let those in again whom they had
 * declared dead, or have not restarted the member that a forced config was sent to; or the old side
 * has imposed its own. */
void judge_set_fence(struct sim *sim, const char *before, const char *after, bool edited,
                     bool let_come);
/* A member has carried out a forced config with this fence; the places in `out` were left out by
 * it. A forced config is the word of a person about just those, and is carried out once. True: its
 * step had ended as unknown by then. Nothing can refuse it; a person should have restarted the
 * member (docs/topics/mongodb-recovery.md, "If force ends as unknown"). */
bool judge_set_forced(struct sim *sim, const char *fence, const char *const *out,
                      uint32_t out_count);
/* Another side has imposed its config, by an election in a term that nobody of the one in force had
 * heard of: a limit (docs/topics/mongodb-recovery.md, "Bring members back"). */
void judge_set_undone(struct sim *sim);
/* A survivor that had followed the old side has aborted. */
void judge_set_followed_old_side(struct sim *sim);
/* The last thing that anybody did to its service was to adopt it, and the config is of that. */
bool judge_set_is_adopted(struct sim *sim, const char *text);
/* One more member votes by the config of this fence. */
void judge_set_voter(struct sim *sim, const char *fence, const char *host);
/* Members came into the config of this fence without a vote. */
void judge_set_kept(struct sim *sim, const char *fence, const char *host);
[[noreturn]] void judge_set_broken(struct sim *sim, const char *invariant, const char *words);

#endif

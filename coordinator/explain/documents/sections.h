/* The parts that several JSON documents have in common, and that only the module `explain` uses.
 * Each heading names the file that implements the functions below it. The parameters `service`,
 * `capacity` and `region` are indexes in the spec's lists. */
#ifndef EXPLAIN_DOCUMENTS_SECTIONS_H
#define EXPLAIN_DOCUMENTS_SECTIONS_H

#include "explain/concerns.h"
#include "explain/document_mongo.h"

/* --- checks.c: what the nodes report about a service's checks --- */

/* Returns the JSON object {check, code, http_status, failing_ms} for the check of this region that
 * has been failing longest on any node. If no check fails, but some node can't make a check at all
 * (for example, because a certificate is missing), returns that check with failing_ms 0. Otherwise
 * returns JSON null. */
json_t *document_worst_check(const struct facts *facts, uint32_t service, uint32_t region);

/* Appends a sentence for each check that some node can't carry out, for example because a file is
 * missing, a login fails, or the answer is unreadable. The sentence says which nodes are affected,
 * why, and what to do. If `with_set` is true, the check `mongo`, which tests the replica set, is
 * included. */
void document_append_unmade_checks(const struct facts *facts, uint32_t service, bool with_set,
                                   json_t *sentences);

/* Finds the region's worst check, and returns the opinion, from a node's report, that names it. The
 * worst check is the one that has been failing longest on any node. If no check fails, it is a
 * check that some node can't carry out at all. Returns NULL if there is neither. */
const struct report_opinion *document_worst_opinion(const struct facts *facts, uint32_t service,
                                                    uint32_t region);

/* Whether the node has an opinion of the region, or is making the probes that lead to one. */
bool document_node_is_probing(const struct facts *facts, uint32_t node, uint32_t service,
                              uint32_t region);
/* Whether some node has no committed opinion of the region, but will have one without anybody's
 * help. */
bool document_awaits_probes(const struct facts *facts, uint32_t service, uint32_t region);

/* Returns the JSON array [{region, check, percent, day_percent}], with an entry for each region in
 * which a critical check has failed in the last 24 hours. `percent` is the current share of failed
 * probes, and `day_percent` is the worst share of those 24 hours. Each is the median of the shares
 * that the nodes report. */
json_t *document_errors(const struct facts *facts, uint32_t service);

/* Appends to `text` how many of the region's probes fail, for example "us-east-1 fails 38% of its
 * probes (check api: status 503)". */
void document_say_errors(const struct facts *facts, uint32_t service, uint32_t region,
                         char text[CONCERN_TEXT_SIZE]);

/* --- capacity.c: how many copies (pods, tasks or instances) run, and how many a move needs --- */

/* Returns the leader's last reading of how many copies of this capacity run in the region. A
 * follower has no readings. On a follower, the result's member `known` is therefore false, and its
 * member `words` has a text that says why. */
struct copies_facts document_read_copies(const struct facts *facts, uint32_t service,
                                         uint32_t capacity, uint32_t region);
/* Returns the number of copies that the region is currently set to run, whether they are ready or
 * not. The result is a JSON string such as "3", or "?" if the leader hasn't read that number. */
json_t *document_copies_now(const struct facts *facts, uint32_t service, uint32_t capacity,
                            uint32_t region);
/* Returns, as a JSON string, the number of copies that a step of a plan will set. A step of the
 * kind STEP_LOWER scales a standby down to the number in the spec's key `standby`. For any other
 * kind, the result is the number of copies that a move wants in its destination. */
json_t *document_copies_then(const struct facts *facts, uint32_t service, enum step_kind kind,
                             uint32_t capacity);

/* Returns a JSON array with an object for each capacity of the service. The object has the number
 * of copies that a move would want in its destination. For each region, it also has how many copies
 * the region is set to run, and how many of them are ready. */
json_t *document_capacities(const struct facts *facts, uint32_t service);

/* The line that `noctuactl ready` prints about the copies of one capacity in one region, such as
 * "would serve with 3 of today's 12". */
struct copies_line {
    json_t *value;
    /* The number of copies that a move wants, as text. `noctuactl ready` shows it as the line's
     * limit. */
    char limit[16];
    /* True if the leader could read the region's number of copies, and found no obstacle to scaling
     * it up. */
    bool would_be_enough;
};
struct copies_line document_copies_line(const struct facts *facts, uint32_t service,
                                        uint32_t capacity, uint32_t region);

/* --- forced.c and choices.c: a replica set that has lost its majority --- */

/* Appends the hosts of some of the replica set's members, separated by commas. `bits` selects the
 * members by their positions in `facts`. */
void document_list_hosts(const struct mongo_facts *facts, uint32_t bits, struct buffer *text);

/* Appends "May be lost: ..." to `line`. The text says which writes would be lost if
 * `verdict->member`, the member chosen for promotion, became primary. */
void document_loss_line(const struct mongo_view *view, const struct mongo_verdict *verdict,
                        struct buffer *line);

/* Returns the warnings about a move that leaves out members which a person has declared dead.
 * Returns JSON null for any other move. */
json_t *document_forced(const struct facts *facts, const struct move_preview *preview);

/* Appends a list of the replica set's members in the form that an operator types: "us-east-1,
 * db-x1:27017". `bits` selects the members by their positions in `facts`. If all members of a
 * region are selected, the region's name replaces their host names. Returns the number of names
 * appended. */
uint32_t document_members_by_region(const struct state *state, const struct mongo_facts *facts,
                                    uint32_t bits, const char *separator, struct buffer *text);

/* If the replica set keeps the service from moving, appends to `choices` what a person can do: for
 * each region a command to paste, and the writes that may be lost. Otherwise returns false, and
 * appends nothing.
 *
 * A set that has lost its majority always keeps the service from moving. A second case is only
 * considered if `is_calm` is false, which means that a move is wanted now. In that case the
 * destination of `move` has no member that is up to date enough to be promoted. */
bool document_append_set_choices(const struct facts *facts, const struct move_preview *move,
                                 bool is_calm, json_t *choices);

/* Appends to `choices` what a person can do when the only members that answer are those that an
 * earlier forced reconfiguration left out of the set (the "old side"). `view` is what the nodes see
 * of the replica set. Returns false, and appends nothing, in any other situation. */
bool document_append_old_side_choices(const struct facts *facts, uint32_t service,
                                      const struct mongo_view *view, json_t *choices);

/* If the service's last operation sent a forced reconfiguration whose result is unknown, appends to
 * `choices` how a person can find out whether it took effect, and how to continue in either case.
 * Returns false, and appends nothing, if that operation is still open or had no such step. */
bool document_append_choices_after_force(const struct facts *facts, uint32_t service,
                                         json_t *choices);

/* Appends to `choices` what a person can do while the group has no quorum. Every command that
 * changes something would be refused then. */
void document_append_choices_without_quorum(const struct facts *facts, uint32_t service,
                                            json_t *choices);

/* --- plan.c --- */

/* Returns how long a step on this target number usually takes, if no earlier operation tells. */
uint64_t document_usual_step_ms(const struct spec_service *spec, enum step_kind kind,
                                uint32_t target);

/* --- status.c --- */

/* Whether `status` predicts that the service would fail over to region `to` without a person, if
 * its active region died now. */
bool document_would_fail_over(const struct facts *facts, uint32_t service, uint32_t to);

/* --- calm.c and failed_over.c: the parts of the summary that aren't concerns --- */

/* Writes calm->sentence, the summary of a group that has no concern. `rows` are the services' rows
 * of `status`. Returns true if the sentence tells of something that isn't well. */
bool document_say_calm(const struct facts *facts, const json_t *rows, struct concern *calm);

/* The sentences with which a summary opens: at most one for each region, and one more. */
#define OPENING_SIZE ((REGION_MAX + 1) * CONCERN_TEXT_SIZE)

/* Appends a sentence and a blank for each region from which services have failed over lately: "shop
 * failed over to us-west-2 3m ago, and us-east-1 is still down. " `only` is a service, or
 * NONE_INDEX for all. */
void document_say_failovers(const struct facts *facts, uint32_t only, char text[OPENING_SIZE]);

/* Returns the region from which the service has failed over if it still looks down, or else
 * NONE_INDEX. */
uint32_t document_dead_region_left(const struct facts *facts, uint32_t service);

/* --- by_region.c: many services in one outage --- */

/* Completes a `status` that has its services, concerns and summary. Adds these keys:
 * - `approvals` [{region, command, services [{name, to, epoch, lag_ms}]}]: the failovers that wait
 *   for approval, by the region that they leave. `epoch` is the one that the move would get.
 * - in each concern, `alike`: the position of the concern that stands for all that say the same
 *   of a service. It is the first of them, or the one with the shortest countdown.
 * - in each concern, `command_for_all`: the approval or the veto for several services, or null.
 * If an outage has many services, replaces the summary by one that counts them. */
void document_group_by_region(const struct facts *facts, json_t *status);

/* --- summary.c: the concerns at the top of `noctuactl status` --- */

/* Sets the keys `summary`, `level` and `concerns` in the JSON object `status`. */
void document_summarize(const struct facts *facts, json_t *status);

/* Sets the keys `summary` and `level` in `object`, the JSON output about one service. Returns that
 * service's concerns as a JSON array of lines of text. */
json_t *document_summarize_service(const struct facts *facts, uint32_t service, json_t *object);

/* Returns a sentence that says whether enough regions are able to vote, so that a failover could
 * start automatically. It also says how many of those regions could drop out before too few are
 * left. Returns NULL if Noctua manages no service, or if the group has no quorum. */
json_t *document_outlook(const struct facts *facts);

#endif

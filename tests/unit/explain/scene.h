/* What the api is shown in tests: core's test group as one node of it sees it. */
#ifndef TEST_EXPLAIN_SCENE_H
#define TEST_EXPLAIN_SCENE_H

#include "explain/facts.h"
#include "group.h"
#include "readings/table.h"

/* Facts as node `node` (place) has them; it leads when it is the group's leader. A quorum was seen
 * 20 ms ago. Valid as long as the group isn't changed. */
void scene_facts(struct group *group, uint32_t node, struct facts *ret);

/* Returns the first service's row in the table of readings that the facts point to. Facts that have
 * no table get an empty one, which replaces that of all earlier facts. */
struct service_row *scene_row(struct facts *facts);

/* Each of these writes a reading of the first service into that row, as if it had been made in the
 * service's present state. scene_read_targets does so for all zones, the set and the latch. */
void scene_read_targets(struct facts *facts, struct target_facts target);
void scene_read_latch_object(struct facts *facts, struct target_facts object);
/* Call this after scene_read_targets. */
void scene_read_latch(struct facts *facts, struct latch_facts latch);
void scene_read_answers(struct facts *facts, struct dns_answers answers);
/* Gives the service a `public_url` if it needs one for the reading. */
void scene_read_served(struct facts *facts, struct served_facts served);
/* A `region` of NONE_INDEX stands for all regions. */
void scene_read_copies(struct facts *facts, uint32_t capacity, uint32_t region,
                       struct copies_facts copies);
void scene_read_backup(struct facts *facts, struct backup_facts listed);
/* Gives every step of the service's last operation this trouble. */
void scene_trouble_steps(struct facts *facts, uint32_t service, const char *words);
void scene_trouble_run(struct facts *facts, uint64_t number, const char *words);

#endif

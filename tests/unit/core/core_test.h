/* What every test of core includes: cmocka, the group, and the helpers that several tests share. */
#ifndef TEST_CORE_TEST_H
#define TEST_CORE_TEST_H

#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "group.h"

/* Fixtures whose state is a `struct group`. setup_with_spec() adopts the services of `spec`, and
 * frees it. */
int setup_open(void **state);
int setup_adopted(void **state);
int setup_with_spec(void **state, struct spec *spec);
int teardown_group(void **state);
#define ADOPTED setup_adopted, teardown_group
#define OPENED setup_open, teardown_group

/* Conditions for group_run(). */
bool has_suspect(const struct group *group);
bool has_decided(const struct group *group);
bool was_blocked(const struct group *group);

/* The step with this name in the current execution, and its index. The step must exist. */
const struct step *group_find_step(const struct group *group, const char *name);
uint32_t group_place_of(const struct group *group, const char *name);
uint32_t blobs_used(const struct state *state);

/* Advances the wall clock, and lets the leader propose what is due while all regions are up. */
void group_pass(struct group *group, uint64_t time_ms);
void group_reach_level(struct group *group, uint32_t level);

/* These return commands that are not applied yet. group_do() applies and frees one. */
struct command *group_copy_command(const struct command *command);
/* A NODES command that lists the first `count` nodes as they are now. */
struct command *group_new_nodes(const struct group *group, uint32_t count);
struct command *group_new_override_end(enum override_kind kind, const char *region);
/* A RUN command for a runbook of service 0. */
struct command *group_new_run(const struct group *group, const char *runbook);

const struct run *group_start_run(struct group *group, const char *runbook);
/* These apply a RUN_STEP or a RUN_CHOICE command for the run's current step. */
enum core_error group_tell_run(struct group *group, const struct run *run,
                               enum run_step_phase phase, uint64_t node_id);
enum core_error group_choose(struct group *group, const struct run *run, enum run_choice choice);

/* Asserts that the spec keeps every rule, and that it breaks one after the expression `change`.
 * The spec is then restored. A failure names the line of the change. */
#define ASSERT_BREAKS(spec, change)                                                                \
    do {                                                                                           \
        assert_null(spec_broken_rule(spec));                                                       \
        spec_before_change = *(spec);                                                              \
        change;                                                                                    \
        assert_non_null(spec_broken_rule(spec));                                                   \
        *(spec) = spec_before_change;                                                              \
    } while (0)
extern struct spec spec_before_change;

#endif

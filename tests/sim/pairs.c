#include "pairs.h"

#include <stdio.h>

#include "base/text.h"
#include "world.h"

#define LISTED_MAX 10

/* The faults from `first` to `last` can befall only a world with that feature. */
static const struct {
    enum sim_fault first, last;
    uint32_t needs;
} prerequisites[] = {
    {SIM_MEMBER_KILLED, SIM_MEMBER_READMITTED, WITH(SET)},
    {SIM_CLUSTER_DEAD, SIM_COPIES_SET_BACK, WITH(CAPACITY)},
    {SIM_DIES_IN_PREPARATION, SIM_DIES_IN_PREPARATION, WITH(CAPACITY)},
    {SIM_MACHINE_DOWN, SIM_PROGRAM_LOST, WITH(RUNBOOKS)},
};

static enum sim_fault fault_of(int item) {
    return (enum sim_fault)(item - WITH_COUNT);
}

static uint32_t needs_of(int item) {
    if (item < WITH_COUNT) {
        return UINT32_C(1) << item;
    }
    for (size_t i = 0; i < ARRAY_LENGTH(prerequisites); i++) {
        if (fault_of(item) >= prerequisites[i].first && fault_of(item) <= prerequisites[i].last) {
            return prerequisites[i].needs;
        }
    }
    return 0;
}

/* What only comes of other faults isn't drawn, so no number of worlds promises it. A crash decides
 * by itself what becomes of the writes that were under way. Only a staging damages states. */
static bool is_drawn(int item) {
    enum sim_fault fault = fault_of(item);
    if (item < WITH_COUNT) {
        return (needs_of(item) & FEATURES_OF_NIGHTS_ONLY) == 0;
    }
    return !(sim_fault_is_outcome(fault) || fault == SIM_DISK_LOST || fault == SIM_DISK_TORN ||
             fault == SIM_STATE_DAMAGED);
}

/* A group doesn't promise to bear two of these, so a world has at most one. */
static bool loses_storage(int item) {
    return item >= WITH_COUNT && fault_of(item) >= SIM_NODE_WIPED && fault_of(item) <= SIM_PUT_BACK;
}

static bool is_possible(int a, int b) {
    return is_drawn(a) && is_drawn(b) && features_fit(needs_of(a) | needs_of(b)) &&
           !(loses_storage(a) && loses_storage(b));
}

static const char *word_of(int item) {
    return item < WITH_COUNT ? feature_word((enum world_feature)item)
                             : sim_fault_text(fault_of(item));
}

/* A feature counts only if the spec came before the faults ended. */
static bool has_had(const struct sim *sim, int item) {
    return item < WITH_COUNT ? sim->has_spec_in_faults && world_with(sim, (enum world_feature)item)
                             : sim->counts[fault_of(item)] > 0;
}

void pairs_add_world(struct pairs *pairs, const struct sim *sim) {
    for (int a = 0; a < PAIRS_ITEM_COUNT; a++) {
        for (int b = 0; b < a; b++) {
            pairs->have_met[a][b] |= has_had(sim, a) && has_had(sim, b);
        }
    }
}

void pairs_add(struct pairs *sum, const struct pairs *part) {
    for (int a = 0; a < PAIRS_ITEM_COUNT; a++) {
        for (int b = 0; b < a; b++) {
            sum->have_met[a][b] |= part->have_met[a][b];
        }
    }
}

uint64_t pairs_print(const struct pairs *pairs, bool is_demanded) {
    uint64_t possible = 0;
    uint64_t unmet = 0;
    for (int a = 0; a < PAIRS_ITEM_COUNT; a++) {
        for (int b = 0; b < a; b++) {
            if (!is_possible(a, b)) {
                continue;
            }
            possible++;
            unmet += !pairs->have_met[a][b];
            if (!pairs->have_met[a][b] && (is_demanded || unmet <= LISTED_MAX)) {
                (void)printf("%s %s and %s\n", is_demanded ? "unmet pair:" : "no world had",
                             word_of(b), word_of(a));
            }
        }
    }
    (void)printf("%llu of %llu possible pairs of features and faults have not met\n",
                 (unsigned long long)unmet, (unsigned long long)possible);
    return unmet;
}

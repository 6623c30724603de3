/* Counts what the judge for users has seen and excused, for the table at the end of a run. */
#include <stdio.h>

#include "world.h"

static const char *const excuse_words[] = {
#define X(name, word) word,
    USERS_EXCUSE_TABLE(X)
#undef X
};

void judge_users_excuse(struct sim *sim, uint32_t service, enum users_excuse excuse) {
    sim_say(sim, "judge", "svc%u is excused: %s", service + 1, excuse_words[excuse]);
    sim->users.counts.excuses[excuse]++;
}

void judge_users_add_counts(struct users_counts *sum, const struct users_counts *part) {
    for (int i = 0; i < EXCUSE_COUNT; i++) {
        sum->excuses[i] += part->excuses[i];
    }
    for (int i = 0; i < SIGHT_COUNT; i++) {
        sum->sights[i] += part->sights[i];
    }
}

void judge_users_print(const struct users_counts *counts) {
    static const char *const sight_words[] = {
#define X(name, word) word,
        USERS_SIGHT_TABLE(X)
#undef X
    };
    (void)printf("%-21s %8s\n", "THE USERS' JUDGE SAW", "TIMES");
    for (int i = 0; i < SIGHT_COUNT; i++) {
        (void)printf("%-21s %8llu\n", sight_words[i], (unsigned long long)counts->sights[i]);
    }
    (void)printf("%-21s %8s\n", "EXCUSE", "TIMES");
    for (int i = 0; i < EXCUSE_COUNT; i++) {
        (void)printf("%-21s %8llu\n", excuse_words[i], (unsigned long long)counts->excuses[i]);
    }
}

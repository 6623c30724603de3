/* Forced configs: who is left out, what is lost with them, and which side wins where those that
 * were left out go on as well. A forced config begins a side; every later config belongs to the
 * side of whoever made it. */
#include "private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

/* --- sides --- */

/* UINT32_MAX: nobody has had that config yet. */
static uint32_t find_side(const struct sim_set *set, const struct mongo_view *view) {
    for (uint32_t i = 0; i < SET_SIDES_KEPT && i < set->side_count; i++) {
        const struct set_side *kept = &set->sides[(set->side_count - 1 - i) % SET_SIDES_KEPT];
        if (kept->version == view->config_version && kept->term == view->config_term) {
            return kept->side;
        }
    }
    return UINT32_MAX;
}

/* Its maker may be looked at only afterwards. */
static uint32_t side_of_maker(const struct sim_set *set, uint32_t place,
                              const struct mongo_view *view) {
    uint32_t side = set->members[place].side;
    for (uint32_t i = 0; i < set->member_count && !view->writable; i++) {
        struct mongo_view other;
        set_view_member(set, i, &other);
        if (other.writable && other.config_version == view->config_version &&
            other.config_term == view->config_term) {
            side = set->members[i].side;
        }
    }
    return side;
}

/* --- forced configs --- */

static int64_t number_in(const bson_t *config, const char *name) {
    bson_iter_t iter;
    return bson_iter_init_find(&iter, config, name) ? bson_iter_as_int64(&iter) : 0;
}

static int64_t version_of(const bson_t *config) {
    return number_in(config, "version");
}

/* What none of those has that are left: nobody can save it. */
static void count_lost_writes(struct sim_set *set, uint32_t named) {
    uint32_t lost = 0;
    for (uint32_t n = 0; n < set->write_count; n++) {
        struct set_write *write = &set->writes[n];
        char id[24];
        bool held = false;
        (void)snprintf(id, sizeof id, "%u", n);
        for (uint32_t i = 0; i < set->member_count && !held; i++) {
            held = (named >> i & 1) != 0 && mongo_set_holds(set->core, i, "app", "orders", id);
        }
        if (write->acknowledged && !write->lost && !held) {
            write->lost = true;
            lost++;
            sim_count(set->sim, SIM_WRITE_LOST);
        }
    }
    if (lost > 0) {
        sim_say(set->sim, "set", "%u writes that were acknowledged are on no survivor", lost);
    }
}

static const char *host_of(const struct sim_set *set, uint32_t places) {
    uint32_t i = 0;
    while (i + 1 < set->member_count && (places >> i & 1) == 0) {
        i++;
    }
    return set->members[i].host;
}

static void see_forced(struct sim_set *set, uint32_t place, const bson_t *before) {
    const struct set_member *at = &set->members[place];
    uint32_t named = set_named(set, at->config);
    uint32_t out = set_named(set, before) & ~named;
    uint32_t came = named & ~set_named(set, before);
    uint32_t voted = set_voters(set, at->config) & ~set_voters(set, before);
    const char *hosts[SET_MEMBER_MAX];
    char fence[SET_FENCE_SIZE];
    uint32_t count = 0;
    set->forced_count++;
    set->side = at->side;
    set->forced_holds = true;
    set->forced_wrong = false;
    set->forced_term = 0;
    for (uint32_t i = 0; i < set->member_count; i++) {
        struct set_member *member = &set->members[i];
        member->has_forced = i == place; /* the others hear of it, if that one lives */
        if ((named >> i & 1) != 0) {
            struct mongo_view view;
            set_view_member(set, i, &view);
            set->forced_term = view.term > set->forced_term ? view.term : set->forced_term;
            continue;
        }
        if ((out >> i & 1) != 0) {
            hosts[count++] = member->host;
            member->mistaken = !member->fenced;
            set->forced_wrong = set->forced_wrong || member->mistaken;
        }
        member->unaware = true;
        member->was_out = true;
    }
    if ((came | voted) != 0) {
        judge_set_broken(set->sim, "a forced config only leaves members out",
                         host_of(set, came | voted));
    }
    set_read_fence(at->config, fence);
    sim_say(set->sim, "set", "%s carries out a forced config, version %lld: %s", at->host,
            (long long)at->config_version, fence);
    sim_count(set->sim, SIM_SET_FORCED);
    if (set->forced_wrong) {
        sim_count(set->sim, SIM_SET_FORCED_WRONG);
    }
    if (judge_set_forced(set->sim, fence, hosts, count)) {
        sim_count(set->sim, SIM_SET_FORCED_LATE);
        set->forced_wrong = true;
    }
    count_lost_writes(set, named);
    /* Terms go on from what the survivors know. */
    set->acked_term = 0;
    set->acked_us = 0;
    set->primary_term = 0;
}

/* --- which side wins --- */

/* What was acknowledged so far goes with the side that loses, and so does what that one
 * acknowledges until it hears of it. */
static void see_win(struct sim_set *set, uint32_t side) {
    sim_count(set->sim, SIM_SET_FORCED_UNDONE);
    judge_set_undone(set->sim);
    set->side = side;
    set->has_returned = true;
    set->forced_wrong = true;
    set->forced_holds = false;
    set->acked_term = 0;
    set->acked_us = 0;
    set->primary_term = 0;
    for (uint32_t i = 0; i < set->member_count; i++) {
        struct set_member *member = &set->members[i];
        member->has_forced = member->side == side;
        member->unaware = !member->has_forced;
        member->mistaken = member->unaware;
        member->was_out = true; /* may have to roll back what a majority had */
    }
    for (uint32_t n = 0; n < set->write_count; n++) {
        set->writes[n].lost = true;
    }
}

struct abandoned {
    struct sim_set *set;
    uint32_t place;
};

static void on_abandoned(void *context) {
    struct abandoned abandoned = *(struct abandoned *)context;
    free(context);
    set_empty(abandoned.set, abandoned.set->members[abandoned.place].host);
}

/* A person may adopt an old side, and is told what that gives up (explain/documents/loss.c). Now
 * the forced side is the one whose data nobody wants: it may have elected in the same term. */
static void see_adopted(struct sim_set *set, uint32_t side) {
    sim_say(set->sim, "somebody", "has adopted the old side");
    for (uint32_t i = 0; i < set->member_count; i++) {
        struct abandoned *abandoned =
            set->members[i].side == set->side ? malloc(sizeof *abandoned) : NULL;
        if (abandoned != NULL) {
            *abandoned = (struct abandoned){set, i};
            sim_at(set->sim, set_now_us(set) + SIM_SECOND, on_abandoned, abandoned);
        }
    }
    see_win(set, side);
    set->has_returned = false; /* its fence is new */
}

/* The config of another side than the one in force is the newest. A forced one is undone only by a
 * person, or by an election in a term that no survivor had heard of: configs are ordered by their
 * terms first. Once that has happened, both sides can elect in turn, and win. */
static void see_other_side(struct sim_set *set, const struct set_member *by) {
    char fence[SET_FENCE_SIZE];
    set_read_fence(by->config, fence);
    if (set->forced_holds && judge_set_is_adopted(set->sim, fence)) {
        see_adopted(set, by->side);
        return;
    }
    if (set->forced_holds && by->config_term <= set->forced_term) {
        judge_set_broken(set->sim, "a forced config is not undone (13)", by->host);
    }
    sim_say(set->sim, "set", "%s has a config of another side, of term %lld, which wins", by->host,
            (long long)by->config_term);
    see_win(set, by->side);
}

void set_see_side(struct sim_set *set, uint32_t place, const struct mongo_view *view,
                  const bson_t *before) {
    struct set_member *member = &set->members[place];
    uint32_t side = find_side(set, view);
    bool is_new = side == UINT32_MAX;
    bool is_forced = is_new && before != NULL && version_of(before) > 0 && view->config_forced;
    if (view->config_version <= 0) { /* an empty one: it takes the config that it hears first */
        return;
    }
    if (is_new) {
        side = is_forced ? ++set->last_side : side_of_maker(set, place, view);
        set->sides[set->side_count++ % SET_SIDES_KEPT] =
            (struct set_side){view->config_version, view->config_term, side};
    }
    member->side = side;
    if (is_forced) {
        see_forced(set, place, before);
    }
    if (side == set->side) {
        member->unaware = false;
        member->mistaken = false;
        member->has_forced = true;
    } else if (member->has_forced) {
        see_other_side(set, member);
    }
}

/* --- who votes --- */

static uint32_t bits(uint32_t places) {
    uint32_t count = 0;
    for (; places != 0; places &= places - 1) {
        count++;
    }
    return count;
}

void set_see_voters(struct sim_set *set, const bson_t *before, const struct set_member *by) {
    char fence[SET_FENCE_SIZE];
    const bson_t *after = by->config;
    uint32_t voted = set_voters(set, before);
    uint32_t votes = set_voters(set, after);
    uint32_t came = set_named(set, after) & ~set_named(set, before);
    bool is_other = by->side != set->committed_side;
    set->committed_side = by->side;
    if (is_other && by->side != set->side) {
        see_other_side(set, by);
    }
    if (before == NULL || is_other) {
        return; /* see_forced: it goes by what its member had, which may not be the committed one */
    }
    set_read_fence(after, fence);
    if ((voted & ~votes) != 0) {
        judge_set_broken(set->sim, "nobody's vote is taken", host_of(set, voted & ~votes));
    }
    if (bits(votes & ~voted) > 1) {
        judge_set_broken(set->sim, "one voter changes at a time", host_of(set, votes & ~voted));
    }
    for (uint32_t i = 0; i < set->member_count; i++) {
        struct set_member *member = &set->members[i];
        if ((came >> i & 1) != 0) {
            if ((votes >> i & 1) != 0) {
                judge_set_broken(set->sim, "kept without a vote", member->host);
            }
            judge_set_kept(set->sim, fence, member->host);
            sim_count(set->sim, SIM_MEMBER_KEPT);
        }
        if ((votes & ~voted & ~came) >> i & 1) {
            judge_set_voter(set->sim, fence, member->host);
            sim_count(set->sim, SIM_MEMBER_READMITTED);
            member->was_out = false;
        }
    }
}

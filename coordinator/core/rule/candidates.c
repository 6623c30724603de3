/* The second part of the rule for moves (rule.c): it chooses the region in which the service should
 * be, by the tables MOTIVE, LACK and FLAW of rows.def. */
#include <assert.h>

#include "core/errors.h"
#include "judging.h"

/* --- MOTIVE: is there a reason to leave the users' region? --- */

/* Whether a person has paused an automatic failover that has taken only the lease from the users'
 * region. That person doubts the failure. */
static bool is_paused_without_lease(const struct situation *is) {
    const struct move_facts *move = &is->move;
    bool is_failover = move->mover == MOVER_NOCTUA && is_leaving(is);
    bool took_only_lease = is->is_deprived && !move->has_promoted && !move->has_switched;
    return move->is_paused && is_failover && took_only_lease;
}

/* Returns the reason to report for a users' region that is lost. If the region is up, a gate says
 * why its database can't return. */
static enum reason why_lost(const struct situation *is) {
    return is_voted_down(is, is->users) ? REASON_DOWN : is->regions[is->users].gate;
}

struct motive {
    bool holds;
    enum { STAY, LEAVE } decision;
    enum reason reason;
    enum row row;
};

/* Returns the first row of MOTIVE that holds. */
static struct motive find_motive(const struct judging *j) {
    const struct situation *is = j->is;
    const struct move_facts *move = &is->move;
    const struct motive rows[] = {
#define MOTIVE(number, name, serving, condition, decision, reason, sentence)                       \
    {applies(j, serving) && (condition), decision, reason, ROW_##name},
#include "rows.def"
    };
    size_t i = 0;
    while (!rows[i].holds) {
        i++;
        assert(i < sizeof rows / sizeof rows[0]); /* the last row always holds */
    }
    return rows[i];
}

/* --- LACK: what rules a region out? --- */

/* Whether there is an open move, which would have to be redirected to reach the region. */
static bool is_redirection(const struct situation *is, uint32_t r) {
    return is->move.mover != MOVER_NONE && is->move.to != r;
}

/* Whether the region would be a new destination, to which users can't be sent now. */
static bool is_new_without_dns(const struct situation *is, uint32_t r) {
    return !is_destination(is, r) && !is->regions[r].can_get_users;
}

/* Whether the users' region may become able to serve without passing its checks, provided that it
 * has its lease and its database. */
static bool may_recover_unseen(const struct judging *j) {
    return j->notes->url_has_worked && j->is->has_parts && !j->is->cannot_return;
}

/* Whether two more cut-overs were fruitless since the wait that note_backoff has set. */
static bool have_retries_failed(const struct judging *j) {
    return j->notes->retry_ms != 0 && j->is->fruitless_ms > j->notes->retry_ms;
}

/* Whether region `r` fails far fewer probes than the users' region. Once a cut-over to `r` has
 * begun, it is enough that `r` fails no more of them. Measured rates vary by chance, and an undo
 * would interrupt the users again only to leave them in the worse region. */
static bool is_clearly_better(const struct situation *is, uint32_t r) {
    bool has_begun = is_destination(is, r) && is->move.has_cut_over;
    uint32_t factor = has_begun ? 1 : ERRORS_BETTER_FACTOR;
    return is->regions[r].errors_percent * factor <= is->regions[is->users].errors_percent;
}

/* Whether region `r` fails too many probes to be the destination. Its error rate must be clearly
 * below that of the users' region in two cases: `r` is sick (it fails many probes), or the users'
 * region is sick and `r` isn't already the move's destination. */
static bool has_too_many_errors(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    bool are_users_sick = is->regions[is->users].standing == STANDING_SICK;
    bool must_compare = is_sick(j, r) || (are_users_sick && !is_destination(is, r));
    return must_compare && !is_clearly_better(is, r);
}

/* Whether a step of a cut-over to the region has failed, in the open move or within the hour. */
static bool has_failed(const struct judging *j, uint32_t r) {
    bool fails_now = is_destination(j->is, r) && j->is->move.has_failed;
    return fails_now || j->notes->regions[r].failed_ms != 0;
}

/* Whether the death of the users' region will still be in doubt when this time has passed. */
static bool stays_in_doubt_for(const struct judging *j, uint64_t time_ms) {
    return j->is->now_ms + time_ms < j->notes->certain_ms;
}

static bool is_ready_now(const struct judging *j, uint32_t r) {
    return is_steady_or_accepted(j, r) && has_copies(j, r);
}

/* Fills `ret_rows`, which is indexed by reason, with the first row of LACK that holds and gives
 * that reason. Returns the reasons as find_lacks does. */
static uint32_t find_lack_rows(const struct judging *j, uint32_t r,
                               enum row ret_rows[REASON_COUNT]) {
    const struct situation *is = j->is;
    const struct move_facts *move = &is->move;
    const struct region_facts *region = &is->regions[r];
    const struct {
        bool holds;
        enum reason reason;
        enum row row;
    } rows[] = {
#define LACK(number, name, serving, condition, reason, sentence)                                   \
    {applies(j, serving) && (condition), reason, ROW_##name},
#include "rows.def"
    };
    uint32_t lacks = 0;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].holds && (lacks & REASON_BIT(rows[i].reason)) == 0) {
            lacks |= REASON_BIT(rows[i].reason);
            ret_rows[rows[i].reason] = rows[i].row;
        }
    }
    return lacks;
}

uint32_t find_lacks(const struct judging *j, uint32_t r) {
    enum row rows[REASON_COUNT];
    return find_lack_rows(j, r, rows);
}

uint32_t find_waived(const struct judging *j) {
    const uint32_t shown = REASON_BIT(REASON_RETURNED) | REASON_BIT(REASON_ERRORS);
    const struct move_facts *move = &j->is->move;
    if (move->mover != MOVER_ORDER || !move->was_previewed) {
        return 0;
    }
    if (j->is->last->epoch == move->epoch) {
        return j->is->last->waived;
    }
    uint32_t waived = find_lacks(j, move->to) & shown;
    for (unsigned reason = 0; reason < REASON_COUNT; reason++) {
        bool is_of_gate = reason_kind(reason) == REASON_KIND_GATE;
        if (is_of_gate && (move->skipped_gates & GATE_BIT(reason_gate(reason))) != 0) {
            waived |= REASON_BIT(reason);
        }
    }
    if (move->was_warned_of_dns) {
        waived |= REASON_BIT(REASON_NO_DNS);
    }
    return waived;
}

/* Returns the first reason, in the order of reasons.def, that rules the region out and isn't
 * waived, or REASON_NONE. */
static struct objection find_first_lack(const struct judging *j, uint32_t r) {
    enum row rows[REASON_COUNT] = {ROW_NONE};
    uint32_t lacks = find_lack_rows(j, r, rows);
    if (is_destination(j->is, r)) {
        lacks &= ~j->waived;
    }
    enum reason first = lacks == 0 ? REASON_NONE : (enum reason)__builtin_ctz(lacks);
    return (struct objection){first, rows[first]};
}

/* --- FLAW: which region is the best? --- */

/* Returns the rank of the region as a destination; a lower number is better. Each row of FLAW is
 * one bit of the rank, so a flaw outweighs all the flaws that are listed after it. */
static uint32_t rank_of(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    const struct move_facts *move = &is->move;
    const struct region_facts *region = &is->regions[r];
    const bool flaws[] = {
#define FLAW(name, serving, condition, sentence) applies(j, serving) && (condition),
#include "rows.def"
    };
    uint32_t rank = 0;
    for (size_t i = 0; i < sizeof flaws / sizeof flaws[0]; i++) {
        rank = rank << 1 | flaws[i];
    }
    return rank;
}

/* --- the choice --- */

/* Whether the tables consider the region at all. A switchover may lead only to the region that was
 * ordered, unless it has switched away from a dead region whose users still need a way out. */
static bool is_candidate(const struct judging *j, uint32_t r) {
    const struct move_facts *move = &j->is->move;
    if (r == j->is->users) {
        return false;
    }
    if (move->mover != MOVER_ORDER || r == move->ordered) {
        return true;
    }
    return j->serving != ANSWERS && move->has_left_dead_region;
}

uint32_t choose_candidate(const struct judging *j, struct objection lacks[REGION_MAX]) {
    uint32_t best = NONE_INDEX;
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        lacks[r] = (struct objection){REASON_NONE, ROW_NONE};
    }
    for (uint32_t i = 0; i < j->is->order_count; i++) {
        uint32_t r = j->is->order[i];
        if (!is_candidate(j, r)) {
            continue;
        }
        lacks[r] = find_first_lack(j, r);
        if (lacks[r].reason != REASON_NONE) {
            continue;
        }
        if (best == NONE_INDEX || rank_of(j, r) < rank_of(j, best)) {
            best = r;
        }
    }
    return best;
}

struct choice choose_region(const struct judging *j) {
    const struct situation *is = j->is;
    assert(is->move.mover != MOVER_NONE);
    if (is->move.mover == MOVER_PERSON) {
        return (struct choice){.to = is->move.to, .has_motive = true};
    }
    const struct motive motive = find_motive(j);
    struct objection lacks[REGION_MAX] = {{REASON_NONE, ROW_NONE}};
    struct choice choice = {.to = is->users, .has_motive = motive.decision == LEAVE};
    if (choice.has_motive) {
        uint32_t best = choose_candidate(j, lacks);
        choice.to = best == NONE_INDEX ? is->users : best;
    }
    if (choice.to == is->move.to) {
        return choice;
    }
    /* The move is to be replaced. Either it leaves although the service should stay, or it stays
     * although the service should leave, or its destination is ruled out or isn't the best. */
    if (choice.has_motive != is_leaving(is)) {
        choice.reason = motive.reason;
        choice.row = motive.row;
    } else if (lacks[is->move.to].reason != REASON_NONE) {
        choice.reason = lacks[is->move.to].reason;
        choice.row = lacks[is->move.to].row;
    } else {
        choice.reason = REASON_OUTRANKED;
    }
    return choice;
}

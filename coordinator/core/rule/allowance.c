/* The third part of the rule for moves (rule.c): it says how far the open move may go now, by the
 * table ALLOWANCE of rows.def. In this file, `r` is always the move's destination. */
#include <assert.h>

#include "core/errors.h"
#include "judging.h"

/* A cold standby that is still starting must fail this many times fewer probes than the users'
 * region. That is twice the usual margin, because a rate from few probes often dips below a limit
 * by chance. */
#define NEWLY_BETTER_FACTOR 6

/* --- a move that doesn't lead to the chosen region --- */

/* Whether to begin an automatic failover again, because its runbook has left a watched database
 * read-only, and nothing else speaks against its destination. */
static bool is_worth_repeating(const struct judging *j) {
    const struct situation *is = j->is;
    bool is_failover = is->move.mover == MOVER_NOCTUA && is_leaving(is);
    if (!is_failover || !is->move.may_repeat || is->was_fruitless) {
        return false;
    }
    bool is_doubt_over = is->now_ms >= j->notes->certain_ms;
    return is_doubt_over && find_lacks(j, is->move.to) == REASON_BIT(REASON_FAILED);
}

static bool lacks_only_dns(const struct judging *j, uint32_t r) {
    return find_lacks(j, r) == REASON_BIT(REASON_NO_DNS);
}

/* --- a move that Noctua never replaces, such as a person's failover --- */

static bool is_persons(const struct situation *is) {
    return is->move.mover == MOVER_PERSON;
}

/* A person's failover goes by the votes alone, and ignores what the notes excuse or doubt. */
static bool are_users_voted_dead(const struct situation *is) {
    return is->regions[is->users].standing == STANDING_DEAD;
}

/* Whether a person's failover must wait because its destination is down. It needn't if the person
 * has skipped the gate `target_healthy`, or if the users' region is dead and the destination is a
 * cold standby that has had its time to start. */
static bool awaits_recovery(const struct situation *is) {
    const struct move_facts *move = &is->move;
    bool is_skipped = (move->skipped_gates & GATE_BIT(GATE_TARGET_HEALTHY)) != 0;
    bool is_only_hope =
        is->regions[move->to].is_cold && move->has_waited && are_users_voted_dead(is);
    return is_voted_down(is, move->to) && !is_skipped && !is_only_hope;
}

/* Whether a person's failover may take the steps before `switch` while its destination is down. */
static bool may_promote(const struct situation *is) {
    bool is_still_starting = is->regions[is->move.to].is_cold && !is->move.has_waited;
    return are_users_voted_dead(is) || is_still_starting;
}

/* --- a move out of a region that answers --- */

/* Whether an automatic move out of a region with errors, or with a working `public_url`, leads to a
 * cold standby that may be no better. A standby that has just been scaled up from zero has had too
 * few probes to be rated as sick, so its error rate must be far below that of the users' region. */
static bool may_be_as_sick(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    bool may_serve_most = is->had_errors || is->url_works;
    if (is->move.mover != MOVER_NOCTUA || !is->regions[r].is_cold || !may_serve_most) {
        return false;
    }
    uint32_t factor = is_starting(j, r) ? NEWLY_BETTER_FACTOR : ERRORS_BETTER_FACTOR;
    return is->regions[r].errors_percent * factor > is->regions[is->users].errors_percent;
}

/* Whether the leader lacks a current reading of the databases, of DNS, or of the destination's
 * checks. A service without parts needs no reading of DNS, because its switch takes nothing from
 * users. */
static bool lacks_readings(const struct judging *j, uint32_t r) {
    const struct situation *is = j->is;
    bool needs_dns = is->has_parts && (j->waived & REASON_BIT(REASON_NO_DNS)) == 0;
    bool lacks_dns_reading = needs_dns && is->is_dns_unread;
    return is->is_set_unread || lacks_dns_reading || !is->regions[r].is_voted_alive;
}

/* --- a move out of a region that is lost --- */

/* Whether the users' region still has a lease or a database that a cut-over would take. */
static bool has_parts_to_lose(const struct situation *is) {
    return is->has_parts && !is->is_deprived;
}

/* Whether the destination is down, and isn't worth trying as the last resort. */
static bool is_down_for_users(const struct judging *j, uint32_t r) {
    return is_voted_down(j->is, r) && !is_last_resort(j, r);
}

static enum reason why_down(const struct judging *j, uint32_t r) {
    return is_excused(j->notes, r) ? REASON_RESTARTING : why_unsteady(j, r);
}

/* Whether the step `capacity` still waits for `enough` copies, and their time hasn't run out. */
static bool awaits_copies(const struct judging *j, uint32_t r) {
    return !j->is->move.has_waited && !is_overdue(j, r);
}

/* --- a move whose runbook has ended --- */

/* Whether the only readings that show a primary in the users' region are older than that end. */
static bool was_read_as_primary(const struct situation *is) {
    const struct move_facts *move = &is->move;
    return (move->other_primaries >> is->users & 1) != 0 && !move->keeps_other_primary &&
           !move->has_switched;
}

/* --- the table --- */

struct permit find_permit(const struct judging *j, const struct choice *choice) {
    const struct situation *is = j->is;
    const struct move_facts *move = &is->move;
    const uint32_t r = move->to;
    const struct region_facts *region = &is->regions[r];
    const struct {
        bool holds;
        struct permit permit;
    } rows[] = {
#define ALLOWANCE(number, name, serving, condition, allowance, reason, sentence)                   \
    {applies(j, serving) && (condition), {ALLOW_##allowance, reason, ROW_##name}},
#include "rows.def"
    };
    size_t i = 0;
    while (!rows[i].holds) {
        i++;
        assert(i < sizeof rows / sizeof rows[0]); /* the last row always holds */
    }
    return rows[i].permit;
}

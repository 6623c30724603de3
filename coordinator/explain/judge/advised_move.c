/* Finds out whether a move may be suggested to a person (see explain/advised_move.h). */
#include "explain/advised_move.h"

#include "base/advice.h"
#include "base/text.h"
#include "readings/dns_follows.h"
#include "explain/outage.h"
#include "explain/preview.h"
#include "explain/words.h"

/* The suggested command may skip the gates `vetoed` and `paused`, which stand for people's earlier
 * decisions. Every other gate protects users or data, and may be skipped only if it is in `risks`.
 */
static struct advised_move advise(const struct facts *facts, uint32_t service,
                                  enum execution_kind kind, uint32_t to, uint32_t risks) {
    const uint32_t skippable = GATE_BIT(GATE_VETOED) | GATE_BIT(GATE_PAUSED) | risks;
    struct move_preview move;
    if (outage_standby_is_silent(facts, service, to) ||
        preview_move(facts, service, kind, to, 0, &move) != CORE_OK ||
        (move.failing & ~skippable) != 0) {
        return (struct advised_move){};
    }
    return (struct advised_move){true, kind, to, move.failing};
}

struct advised_move advise_failover_to(const struct facts *facts, uint32_t service, uint32_t to) {
    return advise(facts, service, EXECUTION_FAILOVER, to, 0);
}

struct advised_move advise_lossy_failover_to(const struct facts *facts, uint32_t service,
                                             uint32_t to) {
    return advise(facts, service, EXECUTION_FAILOVER, to, GATE_BIT(GATE_REPLICATION_LAG));
}

struct advised_move advise_switchover_to(const struct facts *facts, uint32_t service, uint32_t to) {
    struct advised_move move = advise(facts, service, EXECUTION_SWITCHOVER, to, 0);
    move.is_possible =
        move.is_possible && readings_dns_can_follow(facts->readings, facts->state, service, to);
    return move;
}

bool advised_move_write(const struct state *state, uint32_t service, struct advised_move move,
                        char command[CONCERN_TEXT_SIZE]) {
    if (!move.is_possible) {
        return false;
    }
    const char *name = state->services[service].name;
    const char *region = region_name(state, move.to);
    char skips[GATE_TEXT_SIZE];
    (void)document_gate_list(move.skipped_gates, skips, sizeof skips);
    return text_copy(command, CONCERN_TEXT_SIZE,
                     move.kind == EXECUTION_FAILOVER ? ADVICE(failover, name, region, "", skips)
                     : skips[0] == '\0' ? ADVICE(switchover, name, region)
                                        : ADVICE(switchover_skipping, name, region, skips));
}

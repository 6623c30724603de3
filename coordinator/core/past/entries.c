/* The kinds of entries, and their fields, that apply refused below the level that added them. */
#include "past/past.h"

static bool names_a_row(const struct ruling *ruling) {
    for (uint32_t r = 0; r < REGION_MAX; r++) {
        if (ruling->regions[r].lack_row != 0) {
            return true;
        }
    }
    return ruling->row != 0;
}

static bool refuses_ruling(const struct state *state, const struct ruling *ruling) {
    bool has_url = ruling->url_works || ruling->url_has_worked || ruling->url_outlives_database ||
                   ruling->may_have_unseen_writes;
    bool has_loss = ruling->has_old_primary || ruling->was_down_to_promote || ruling->loss_ms != 0;
    return !state_has(state, FEATURE_RULINGS) ||
           (names_a_row(ruling) && !state_has(state, FEATURE_RULE_ROWS)) ||
           (has_url && !state_has(state, FEATURE_URL_EVIDENCE)) ||
           (has_loss && !state_has(state, FEATURE_OLD_PRIMARIES));
}

bool past_refuses_entry(const struct state *state, const struct command *command) {
    switch (command->kind) {
    case COMMAND_PEAK:
        return !state_has(state, FEATURE_CAPACITY);
    case COMMAND_TOLD:
        return command->told.run == 0 ? !state_has(state, FEATURE_MOVE_MESSAGES)
                                      : !state_has(state, FEATURE_RUN_MESSAGES);
    case COMMAND_RUN:
    case COMMAND_SLOT:
        return !state_has(state, FEATURE_RUNBOOKS);
    case COMMAND_REPAIR:
        return !state_has(state, FEATURE_REPAIR);
    case COMMAND_TURN:
        return !state_has(state, FEATURE_MOVE_RULE);
    case COMMAND_OUTAGE:
        return !state_has(state, FEATURE_SERVED_OUTAGES) ||
               (command->outage.notes.url != OUTAGE_URL_UNTRIED &&
                !state_has(state, FEATURE_OUTAGE_DOUBTS));
    case COMMAND_RAISE:
        return !state_has(state, FEATURE_EARLY_RAISE);
    case COMMAND_RECOVER:
        return !state_has(state, FEATURE_RECOVER);
    case COMMAND_DAMAGE:
        return !state_has(state, FEATURE_DAMAGE);
    case COMMAND_RULING:
        return refuses_ruling(state, &command->ruling.ruling);
    case COMMAND_SUPERSEDED:
        return !state_has(state, FEATURE_SUCCESSORS);
    case COMMAND_LOWER:
        return !state_has(state, FEATURE_TRIES);
    default:
        return false;
    }
}

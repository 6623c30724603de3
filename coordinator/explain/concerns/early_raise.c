/* Detects the concern about a standby that Noctua has scaled up ("raised") because it suspected an
 * outage, before any failover was decided (core/early_raise.h). This concern has no alarm. rows.h
 * describes how the function that detects a concern is called. */
#include "core/early_raise.h"
#include "explain/concern.h"
#include "explain/copies.h"
#include "explain/preview.h"
#include "explain/shown_text.h"
#include "rows.h"

/* Returns true if the region looks scaled down: in the leader's last readings, each of its
 * workloads is set to run at most as many copies (pods, tasks or instances) as the spec's key
 * `standby` says. A standby can look like that even after Noctua has decided to scale it up, if the
 * requests failed, or if somebody has scaled it down by hand. */
static bool looks_lowered(const struct facts *facts, uint32_t service, uint32_t region) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    bool is_low = true;
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        struct copies_facts copies = facts_read_copies(facts, service, c, region);
        is_low = is_low && copies.known && copies.asked <= spec->capacity[c].standby;
    }
    return is_low;
}

/* Writes the concern about a standby that was scaled up for a failover which never came. Suggests
 * the command that scales the standby down, unless a gate would refuse that command. */
static void say_still_raised(const struct facts *facts, uint32_t service, uint32_t region,
                             struct concern *concern) {
    const char *name = facts->state->services[service].name;
    const char *standby = region_name(facts->state, region);
    bool is_low = looks_lowered(facts, service, region);
    struct move_preview lowering;
    concern_say(concern->text,
                is_low
                    ? "%s was to be raised for a failover that didn't come, but was last read at "
                      "its `standby` count"
                    : "%s is still raised for a failover that didn't come",
                standby);
    uint32_t failing =
        preview_move(facts, service, EXECUTION_STANDBY, region, 0, &lowering) == CORE_OK
            ? lowering.failing
            : 0;
    bool is_blocked = failing != 0;
    if (is_blocked) {
        concern_say(concern->text, ", and can't be lowered while the gate %s fails",
                    gate_word((enum gate)__builtin_ctz(failing)));
    }
    concern_advise(concern, is_blocked ? ADVICE(capacity, name) : ADVICE(standby, name, standby));
    concern_say(concern->sentence, "%s's standby ", name);
    concern_end_sentence(concern, concern->text,
                         is_blocked ? "To see its size"
                         : is_low   ? "To clear this note"
                                    : "To lower it");
}

/* Writes the concern about a standby that is being scaled up now. The text names the first capacity
 * (such as a Deployment or an ECS service) that has a problem, such as a refused request or an
 * exhausted quota. */
static void say_rising(const struct facts *facts, uint32_t service, uint32_t region,
                       struct concern *concern) {
    const struct spec_service *spec = &facts->state->spec.services[service];
    concern_say(concern->text, "%s is being scaled up ahead of a failover",
                region_name(facts->state, region));
    for (uint32_t c = 0; c < spec->capacity_count; c++) {
        struct copies_facts copies = facts_read_copies(facts, service, c, region);
        if (copies.read_ms != 0 && !marked_is_empty(&copies.words)) {
            concern_say(concern->text, ", but %s has trouble: %s", spec->capacity[c].name,
                        TEXT_OF(facts, service, copies.words));
            break;
        }
    }
    concern_say(concern->sentence, "%s's standby %s.", spec->name, concern->text);
    concern_advise(concern, ADVICE(capacity, spec->name));
}

bool concern_standby_raised(const struct facts *facts, uint32_t service, struct concern *concern) {
    const struct state *state = facts->state;
    const struct service *s = &state->services[service];
    uint32_t rising = early_raise_regions(state, service);
    if (rising != 0) {
        say_rising(facts, service, (uint32_t)__builtin_ctz(rising), concern);
        return true;
    }
    /* While the active region is suspected of being down, or an operation is open, the standby's
     * extra copies (pods, tasks or instances) may still be needed. So don't suggest scaling
     * down. */
    if (s->raised_early == 0 || s->suspect.open || execution_is_open(&s->execution)) {
        return false;
    }
    say_still_raised(facts, service, (uint32_t)__builtin_ctz(s->raised_early), concern);
    return true;
}

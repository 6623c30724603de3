/* Writes the summary of `status` when there is no concern. Only the leader says "All is well", and
 * only if none of the remarks in this file applies. A remark mentions a problem that is too small
 * for an alarm, but that would make "All is well" untrue, such as a silent node. See sections.h. */
#include "sections.h"

#include <inttypes.h>

#include "base/json.h"
#include "base/text.h"
#include "explain/concern.h"
#include "explain/group.h"
#include "explain/operation.h"
#include "explain/outage.h"
#include "explain/words.h"
#include "explain/observers.h"
#include "explain/checks.h"

/* Half of the rate at which the alarm `errors` fires by default. A few lost probes are normal. */
#define REMARKABLE_ERRORS_PERCENT 10

/* The argument of the remark_on_ functions, each of which checks one service for a minor problem
 * that the summary of `status` should mention. */
struct subject {
    const struct facts *facts;
    uint32_t service;
    const struct service *s;
    const char *active;
    const struct outlook *outlook;
};

/* A function that checks the service for one kind of minor problem. If the service has that
 * problem, the function describes it in calm->sentence and returns true. */
typedef bool remark(const struct subject *subject, struct concern *calm);

static bool remark_on_open_operation(const struct subject *subject, struct concern *calm) {
    char words[CONCERN_TEXT_SIZE] = "The ";
    if (!execution_is_open(&subject->s->execution)) {
        return false;
    }
    operation_say_under_way(subject->facts, subject->service, words);
    concern_advise(calm, ADVICE(watch, subject->s->name));
    concern_end_sentence(calm, words, "To follow it");
    return true;
}

static bool remark_on_debt(const struct subject *subject, struct concern *calm) {
    const struct service *s = subject->s;
    if (!service_is_managed(s) || s->debt_count == 0) {
        return false;
    }
    concern_say(calm->sentence,
                "A step of %s was given up in epoch %" PRIu64
                ", so Noctua doesn't know whether its change was made",
                s->name, s->debts[0].epoch);
    concern_offer(calm, "To check", ADVICE(ready, s->name));
    return true;
}

static bool remark_on_silent_nodes(const struct subject *subject, struct concern *calm) {
    uint32_t silent = facts_silent_nodes(subject->facts);
    if (silent != 0) {
        struct quorum quorum = facts_quorum(subject->facts, NONE_INDEX);
        char scope[CONCERN_TEXT_SIZE];
        concern_say(calm->sentence, "%s %s silent, ", NODES_OF(subject->facts->state, silent),
                    __builtin_popcount(silent) == 1 ? "is" : "are");
        if (quorum.seen < quorum.need) {
            concern_say(calm->sentence, "so the group is losing its quorum");
        } else if (observers_least_spare(subject->facts, false) < 0) {
            concern_say(calm->sentence,
                        "so no failover%s would start by itself; your commands still work",
                        observers_scope_of_missing_votes(subject->facts, false, scope));
        } else {
            concern_say(calm->sentence, "but the group has a quorum");
        }
        concern_offer(calm, "The nodes", ADVICE(nodes));
    }
    return silent != 0;
}

static bool remark_on_unwell_region(const struct subject *subject, struct concern *calm) {
    const struct state *state = subject->facts->state;
    const char *name = subject->s->name;
    struct votes votes;
    if (!service_is_managed(subject->s)) {
        return false;
    }
    outage_count_votes(subject->facts, subject->service, subject->s->active, &votes);
    if (votes_verdict(&votes) == OPINION_DEGRADED) {
        concern_say(calm->sentence, "%s serves from %s, but a check fails there", name,
                    subject->active);
    }
    for (uint32_t r = 0; r < state->spec.region_count && calm->sentence[0] == '\0'; r++) {
        if (spec_may_serve(&state->spec, subject->service, r) &&
            outage_looks_down(subject->facts, subject->service, r)) {
            concern_say(calm->sentence, "%s serves from %s, but its standby %s is down", name,
                        subject->active, region_name(state, r));
        }
    }
    if (calm->sentence[0] == '\0') {
        return false;
    }
    concern_offer(calm, "The checks", ADVICE(status, name));
    return true;
}

/* The web page shows every error rate, and must not say "All is well" beside a high one. */
static bool remark_on_errors(const struct subject *subject, struct concern *calm) {
    json_t *rates = document_errors(subject->facts, subject->service);
    for (size_t i = 0; i < json_array_size(rates) && service_is_managed(subject->s); i++) {
        const json_t *rate = json_array_get(rates, i);
        json_int_t percent = json_integer_value(json_object_get(rate, "percent"));
        if (percent >= REMARKABLE_ERRORS_PERCENT) {
            concern_say(calm->sentence,
                        "%s serves from %s, but %" JSON_INTEGER_FORMAT
                        "%% of its recent probes in %s have failed",
                        subject->s->name, subject->active, percent,
                        json_member_text(rate, "region"));
            concern_offer(calm, "The checks", ADVICE(status, subject->s->name));
            break;
        }
    }
    json_decref(rates);
    return calm->sentence[0] != '\0';
}

/* Writes a remark and returns true if something would keep the service from failing over
 * automatically. The mode `observe` doesn't count, because a person has chosen that mode on
 * purpose. */
static bool remark_on_obstacle(const struct subject *subject, struct concern *calm) {
    const struct next *next = &subject->outlook->next;
    if (!service_is_managed(subject->s) || next->action != NEXT_STAYS ||
        next_has_obstacle(next, OBSTACLE_OBSERVE)) {
        return false;
    }
    concern_say(calm->sentence, "%s serves from %s, but would not fail over by itself now",
                subject->s->name, subject->active);
    concern_offer(calm, "The reason", ADVICE(ready, subject->s->name));
    return true;
}

/* Describes in calm->sentence the most important minor problem of any service, such as an open
 * operation or a silent node. Returns false if there is no such problem. */
static bool find_remark(const struct facts *facts, const struct outlook *outlooks,
                        struct concern *calm) {
    static remark *const remarks[] = {remark_on_open_operation, remark_on_debt,
                                      remark_on_silent_nodes,   remark_on_unwell_region,
                                      remark_on_obstacle,       remark_on_errors};
    const struct state *state = facts->state;
    for (size_t i = 0; i < ARRAY_LENGTH(remarks); i++) {
        for (uint32_t service = 0; service < state->spec.service_count; service++) {
            const struct service *s = &state->services[service];
            const struct subject subject = {facts, service, s, region_name(state, s->active),
                                            &outlooks[service]};
            if (remarks[i](&subject, calm)) {
                return true;
            }
        }
    }
    return false;
}

bool document_say_calm(const struct facts *facts, const struct outlook *outlooks,
                       struct concern *calm) {
    const struct state *state = facts->state;
    uint32_t total = state->spec.service_count;
    uint32_t managed = 0;
    if (find_remark(facts, outlooks, calm)) {
        return true;
    }
    for (uint32_t s = 0; s < total; s++) {
        managed += service_is_managed(&state->services[s]);
    }
    if (total == 0) {
        concern_say(calm->sentence, "The group runs, and has no service yet.");
    } else if (managed == 0) {
        operation_advise_adoption(facts, 0, NONE_INDEX, calm->command);
        concern_end_sentence(calm, "No service is adopted, so Noctua only watches", "Next");
    } else if (managed < total) {
        concern_say(calm->sentence,
                    "Noctua manages %" PRIu32 " of %" PRIu32
                    " services, and would not move the others.",
                    managed, total);
    } else if (!facts->leads) {
        /* A follower can't say that all is well: its log may be behind without its knowing, and
         * only the leader reads the targets (DNS zones, capacity and so on). */
        concern_say(calm->sentence,
                    "%s knows of no problem, but it isn't the leader, which knows more.",
                    facts->node);
    } else if (total == 1) {
        concern_say(calm->sentence, "All is well: %s serves from %s.", state->services[0].name,
                    region_name(state, state->services[0].active));
    } else {
        concern_say(calm->sentence, "All is well with all %" PRIu32 " services.", total);
    }
    return false;
}

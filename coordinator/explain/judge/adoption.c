/* The verdict on a service's whereabouts, the progress of adoptions, and the concern about services
 * that a recovery has left to be adopted (see explain/adoption.h). */
#include "explain/adoption.h"

#include <inttypes.h>

#include "base/text.h"
#include "explain/concern.h"
#include "explain/open_facts.h"
#include "explain/operation.h"
#include "explain/words.h"

#define CLUE_MAX (ZONE_MAX + 3)

/* A service's clues, the one that matters most for its data first. */
struct clues {
    const struct state *state;
    uint32_t service;
    const struct whereabouts *found;
    uint32_t allowed; /* the regions in which the service may run, as bits */
    uint32_t count;
    struct named_clue {
        const struct clue *clue;
        char name[NAME_SIZE + 16];
    } at[CLUE_MAX];
};

static uint32_t region_bit(uint32_t region) {
    return region < REGION_MAX ? UINT32_C(1) << region : 0;
}

static void add_clue(struct clues *clues, const struct clue *clue, const char *name,
                     const char *zone) {
    struct named_clue *added = &clues->at[clues->count++];
    added->clue = clue;
    (void)TEXT_APPEND(added->name, "%s%s%.64s", name, zone[0] == '\0' ? "" : " in ", zone);
}

static void list_clues(struct clues *clues) {
    const struct spec *spec = &clues->state->spec;
    const struct spec_service *service = &spec->services[clues->service];
    const struct whereabouts *found = clues->found;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        clues->allowed |= spec_may_serve(spec, clues->service, r) ? region_bit(r) : 0;
    }
    if (spec_promotes(&service->mongo)) {
        add_clue(clues, &found->set, "primary", "");
    }
    if (found->answers.regions != CLUE_ANY_REGION) {
        add_clue(clues, &found->answers,
                 found->answers_may_be_old ? "name servers (perhaps out of date)" : "name servers",
                 "");
    }
    if (spec_has_latch(service)) {
        add_clue(clues, &found->latch, "latch", "");
    }
    for (uint32_t z = 0; z < service->zone_count; z++) {
        add_clue(clues, &found->zones[z], "records",
                 service->zone_count > 1 ? service->zones[z].id : "");
    }
}

static void say_clue(const struct clues *clues, const struct named_clue *named,
                     char text[CONCERN_TEXT_SIZE]) {
    const struct clue *clue = named->clue;
    const char *before = "";
    concern_say(text, "%s%s: ", text[0] == '\0' ? "" : "; ", named->name);
    if (clue->regions == CLUE_ANY_REGION) {
        concern_say(text, "%s", clue->is_read ? "none" : "can't be read");
    } else if (clue->regions == 0) {
        concern_say(text, "no single region");
    }
    for (uint32_t r = 0; r < REGION_MAX && clue->regions != CLUE_ANY_REGION; r++) {
        uint32_t shown = (clue->regions & clues->allowed) != 0 ? clues->allowed : UINT32_MAX;
        if ((clue->regions & shown & region_bit(r)) != 0) {
            concern_say(text, "%s%s", before, document_region_name(clues->state, r));
            before = " or ";
        }
    }
}

/* Returns the region that fits the most important clues. Among several, the region that the group
 * remembers is preferred, and then home. */
static uint32_t choose_region(const struct clues *clues, uint32_t remembered) {
    uint32_t home = clues->state->spec.services[clues->service].home;
    uint32_t regions = clues->allowed;
    for (uint32_t i = 0; i < clues->count; i++) {
        uint32_t fitting = regions & clues->at[i].clue->regions;
        regions = fitting != 0 ? fitting : regions;
    }
    return (regions & region_bit(remembered)) != 0 ? remembered
           : (regions & region_bit(home)) != 0     ? home
                                                   : (uint32_t)__builtin_ctz(regions);
}

static bool finds_stranger(const struct clues *clues, struct adoption_verdict *verdict) {
    const struct state *state = clues->state;
    struct fence newest = {0}, fence;
    const char *text = NULL;
    for (uint32_t i = 0; i < clues->count; i++) {
        const char *there = clues->at[i].clue->fence;
        if (fence_parse(there, state->cluster, &fence) && fence.incarnation > newest.incarnation &&
            (fence.incarnation > state->incarnation || fence_is_of_stranger(state, there))) {
            newest = fence;
            text = there;
        }
    }
    if (text == NULL) {
        return false;
    }
    bool is_newer = newest.incarnation > state->incarnation;
    verdict->kind = is_newer ? ADOPTION_OVERTAKEN : ADOPTION_OF_STRANGER;
    concern_say(verdict->why,
                "somebody else has recovered the group too: the fence %.160s is of the incarnation "
                "%" PRIu64 ", and this group is %" PRIu64 ". %s",
                text, newest.incarnation, state->incarnation,
                is_newer ? "Use that newer group, and stop this one"
                         : "Keep only one group. If the other one is stopped for good");
    return true;
}

/* Whether the clues show where the users go, apart from anything that the group remembers. */
static bool users_are_found(const struct clues *clues) {
    const struct whereabouts *found = clues->found;
    const struct spec_service *spec = &clues->state->spec.services[clues->service];
    bool all = spec->zone_count > 0;
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        all = all && ((found->doubtful_zones >> z & 1) == 0 ||
                      (found->answers.is_read && found->answers.regions != CLUE_ANY_REGION) ||
                      (found->zones[z].is_read && found->latch.is_read));
    }
    return all || (spec->zone_count == 0 && found->set.regions != CLUE_ANY_REGION);
}

/* Returns the first target that can't be read or fits no region, with a reason; or NULL. */
static const struct named_clue *find_trouble(const struct clues *clues) {
    for (uint32_t i = 0; i < clues->count; i++) {
        const struct clue *clue = clues->at[i].clue;
        if ((!clue->is_read || clue->regions == 0) && clue->words[0] != '\0') {
            return &clues->at[i];
        }
    }
    return NULL;
}

/* A move that the group doesn't know may have forced a config. The members that answer may then be
 * the old side, and so may those of a fence from before a forced config that the group knows. */
static bool doubts_set(const struct clues *clues, char why[CONCERN_TEXT_SIZE]) {
    const struct state *state = clues->state;
    const struct service *s = &state->services[clues->service];
    struct fence fence;
    if (!service_awaits_adoption(s) ||
        !fence_parse(clues->found->set.fence, state->cluster, &fence) ||
        !text_equal(fence.service, s->name) || fence.incarnation == state->incarnation) {
        return false;
    }
    if (fence.epoch > s->before.epoch) {
        concern_say(why,
                    "the replica set's fence (epoch %" PRIu64 ") is newer than the %s (epoch "
                    "%" PRIu64 "), so a later move may have split the set. If this primary has "
                    "the newest data",
                    fence.epoch, state->recovery.from_backup ? "backup" : "survivor's state",
                    s->before.epoch);
    } else if (fence_is_of_old_side(&fence, s->forced_epoch)) {
        concern_say(why, "the members that answer were left out of a forced config, and lack all "
                         "later writes. If the other members are lost for good");
    }
    return why[0] != '\0';
}

/* Writes why a person must name the region, or leaves `why` empty. The text leads to a command. */
static void find_doubt(const struct clues *clues, uint32_t remembered,
                       struct adoption_verdict *verdict) {
    const struct service *s = &clues->state->services[clues->service];
    const struct spec_service *spec = &clues->state->spec.services[clues->service];
    const struct named_clue *trouble = find_trouble(clues);
    bool awaits = service_awaits_adoption(s);
    /* A replica set or a latch confirms the remembered region if it rules all others out. */
    bool is_confirmed =
        verdict->fitting != clues->allowed && verdict->fitting == region_bit(remembered);
    /* No target can ever tell where a service without targets runs. Only a backup is so old that
     * its word isn't enough. */
    bool needs_no_clue = clues->count == 0 && !s->before.was_half_moved &&
                         !(awaits && clues->state->recovery.from_backup);
    if (verdict->fitting == 0) {
        concern_say(verdict->why, "its targets don't agree on a region");
    } else if (!users_are_found(clues) && !is_confirmed && !needs_no_clue) {
        concern_say(verdict->why, "nothing shows where its users go");
    } else {
        if (!doubts_set(clues, verdict->why) && spec->before_switch[0] != '\0' &&
            s->before.other[0] != '\0') {
            concern_say(verdict->why,
                        "`before_switch` may have left stores writable in both %s and %s. Make one "
                        "side read-only, and name the other",
                        s->before.active, s->before.other);
        }
        return;
    }
    if (trouble != NULL) {
        concern_say(verdict->why, " (%s: %.200s)", trouble->name, trouble->clue->words);
    }
    if (awaits) {
        concern_say(verdict->why, ". It was last known in %s", s->before.active);
    }
    concern_say(verdict->why, ". %s",
                awaits ? "Name the region that should serve it"
                       : "Make sure that they all lead to one region, and name it");
}

void adoption_judge(const struct state *state, uint32_t service, const struct whereabouts *found,
                    struct adoption_verdict *ret) {
    const struct service *s = &state->services[service];
    struct clues clues = {.state = state, .service = service, .found = found};
    uint32_t remembered = spec_find_region(&state->spec, s->before.active);
    list_clues(&clues);
    *ret = (struct adoption_verdict){.fitting = clues.allowed,
                                     .region = choose_region(&clues, remembered)};
    for (uint32_t i = clues.count; i-- > 0;) {
        ret->fitting &= clues.at[i].clue->regions;
        say_clue(&clues, &clues.at[i], ret->found);
    }
    if (!finds_stranger(&clues, ret)) {
        find_doubt(&clues, remembered, ret);
        ret->kind = ret->why[0] == '\0' ? ADOPTION_CLEAR : ADOPTION_UNCLEAR;
    }
    if (ret->kind == ADOPTION_UNCLEAR || ret->kind == ADOPTION_OF_STRANGER) {
        const char *skip = ret->kind == ADOPTION_UNCLEAR ? "" : gate_word(GATE_TARGET_READY);
        (void)TEXT_COPY(ret->command,
                        ADVICE(adopt_to, s->name, document_region_name(state, ret->region), skip));
    }
}

/* --- progress --- */

/* Says what the first step that has failed, or else the first open step, has run into. Returns
 * whether a step has failed. */
static bool say_obstacle(const struct facts *facts, uint32_t service,
                         char text[CONCERN_TEXT_SIZE]) {
    const struct execution *execution = &facts->state->services[service].execution;
    for (uint32_t i = 0; i < execution->step_count; i++) {
        const struct step *step = &execution->steps[i];
        if (step_is_ended(step->phase) && !step_satisfies(step)) {
            concern_say(text, "step %s is %s: %s", step->name, step_phase_text(step->phase),
                        DETAIL_OF(facts, service, step));
            return true;
        }
    }
    for (uint32_t i = 0; i < execution->step_count && text[0] == '\0'; i++) {
        const struct step *step = &execution->steps[i];
        if (!step_is_ended(step->phase) && step->phase != STEP_ACCEPTED) {
            concern_say(text, "step %s waits", step->name);
            (void)operation_say_trouble(facts, service, i, text);
        }
    }
    return false;
}

json_t *document_adoptions(const struct facts *facts) {
    json_t *document = json_object();
    json_t *rows = json_array();
    for (uint32_t service = 0; service < facts->state->spec.service_count; service++) {
        const struct service *s = &facts->state->services[service];
        char why[CONCERN_TEXT_SIZE] = "";
        if (s->execution.kind != EXECUTION_ADOPT) {
            continue;
        }
        bool has_failed = say_obstacle(facts, service, why);
        const char *word = has_failed                             ? "stopped"
                           : execution_owes_fences(&s->execution) ? "owes"
                           : execution_is_open(&s->execution)     ? "waits"
                                                                  : "adopted";
        json_t *row = json_object();
        document_set(row, "name", document_text(s->name));
        document_set(row, "epoch", document_number(s->execution.epoch));
        document_set(row, "state", document_text(word));
        document_set(row, "why", document_text(why));
        document_set(row, "command", has_failed ? document_text(ADVICE(status, s->name)) : NULL);
        document_append(rows, row);
    }
    document_set(document, "services", rows);
    return document;
}

/* --- the concern --- */

bool concern_not_adopted(const struct facts *facts, uint32_t group, struct concern *concern) {
    const struct state *state = facts->state;
    const char *first = "";
    uint32_t count = 0, open_count = 0;
    (void)group;
    for (uint32_t service = 0; service < state->spec.service_count; service++) {
        const struct service *s = &state->services[service];
        if (service_awaits_adoption(s) && !s->before.was_released) {
            first = count++ == 0 ? s->name : first;
            open_count += execution_is_open(&s->execution);
        }
    }
    if (count == 0) {
        return false;
    }
    concern_say(concern->text, "%s", first);
    if (count > 1) {
        concern_say(concern->text, " and %" PRIu32 " more", count - 1);
    }
    concern_say(concern->sentence,
                "The group was recovered. Until %s %s adopted again, %s can't move, and %s "
                "endpoints answer 503",
                concern->text, count == 1 ? "is" : "are", count == 1 ? "it" : "they",
                count == 1 ? "its" : "their");
    concern_say(concern->text, ", since the group was recovered");
    concern->since_wall_ms = state->recovery.wall_ms;
    concern_advise(concern, ADVICE(adopt_all));
    concern_offer(concern, open_count == count ? "That is under way. To wait for it" : "Next",
                  concern->command);
    return true;
}

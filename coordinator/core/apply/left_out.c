/* Maintains service->left_out, the list of members that forced reconfigurations have left out of
 * a service's replica set. The list keeps each member's part of the set's config, so that the
 * member can be readmitted later. step.c calls these functions while it applies the steps
 * `force` and `readmit`. */
#include "apply.h"
#include "base/text.h"

static void left_out_remove(struct service *service, const char *host) {
    for (uint32_t i = 0; i < service->left_out_count; i++) {
        if (text_equal(service->left_out[i].host, host)) {
            array_remove(service->left_out, sizeof service->left_out[0], &service->left_out_count,
                         i);
            return;
        }
    }
}

static bool is_left_out(const struct command_step *c, const char *host) {
    bool found = false;
    for (uint32_t i = 0; i < c->left_out_count; i++) {
        found = found || text_equal(c->left_out[i].host, host);
    }
    return found;
}

/* Checks the INTENT entry's list of the members that a forced reconfiguration leaves out of the
 * replica set. The list must name exactly the members that were declared dead. Each must come with
 * its part of the set's config, in a valid size. For any step other than `force`, the list must be
 * empty. */
enum core_error left_out_check(const struct service *service, const struct step *step,
                               const struct command_step *c) {
    if (step->kind != STEP_FORCE) {
        return c->left_out_count == 0 && c->forced_version == 0 ? CORE_OK : CORE_MALFORMED;
    }
    /* Each forced config must have a higher version than the previous one. MongoDB adds a random
     * number below MONGO_FORCE_JUMP to the version that is requested for a forced config. So the
     * version requested now must exceed the previously requested one by more than
     * MONGO_FORCE_JUMP. */
    uint64_t earlier = service->forced_version;
    if (c->forced_version <= (earlier == 0 ? 0 : earlier + MONGO_FORCE_JUMP)) {
        return CORE_MALFORMED;
    }
    const struct mongo_view *view = &service->execution.mongo;
    uint32_t dead = 0;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        bool declared = (view->dead >> i & 1) != 0;
        dead += declared;
        if (is_left_out(c, view->facts.members[i].host) != declared) {
            return CORE_MALFORMED;
        }
    }
    for (uint32_t i = 0; i < c->left_out_count; i++) {
        uint32_t size = c->left_out[i].size_bytes;
        if (size == 0 || size > LEFT_OUT_SIZE || c->left_out[i].term != 0 ||
            c->left_out[i].known_term != 0) {
            return CORE_MALFORMED;
        }
    }
    return dead == c->left_out_count ? CORE_OK : CORE_MALFORMED;
}

/* Returns the lowest MongoDB election term in which the members that survive a forced
 * reconfiguration can elect a primary. A candidate uses the term that it knows plus one, even if
 * the members that were left out have already used higher terms. Any surviving voter may be elected
 * first. So the result is the lowest term that any surviving voter knows, plus one. */
static uint64_t first_term_without(const struct mongo_view *view) {
    uint64_t known = UINT64_MAX;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        bool survives = (view->dead >> i & 1) == 0;
        if (survives && member->votes && member->term < known) {
            known = member->term;
        }
    }
    return known == UINT64_MAX ? 1 : known + 1;
}

static uint64_t newest_known_term(const struct mongo_facts *facts) {
    uint64_t known = facts->primary_term;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_member *member = &facts->members[i];
        known = member->term > known ? member->term : known;
        known = member->config_term > known ? member->config_term : known;
    }
    return known;
}

/* Adds the members that this forced reconfiguration leaves out to service->left_out, so that they
 * can be readmitted later. If the list is full, its oldest records are dropped.
 *
 * Any old record about a member of the current config is removed first. Such a member either stays
 * in the config and needs no record, or gets a new record now. */
void left_out_remember(struct service *service, const struct command_step *c) {
    const struct mongo_facts *facts = &service->execution.mongo.facts;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        left_out_remove(service, facts->members[i].host);
    }
    while (service->left_out_count + c->left_out_count > MONGO_MEMBER_MAX) {
        left_out_remove(service, service->left_out[0].host);
    }
    for (uint32_t i = 0; i < c->left_out_count; i++) {
        struct left_out *taken = &service->left_out[service->left_out_count++];
        *taken = c->left_out[i];
        taken->term = first_term_without(&service->execution.mongo);
        taken->known_term = newest_known_term(facts);
    }
}

/* A member that was left out needs two readmissions: the first adds it to the config without a
 * vote, and the second gives it the vote. The member's record must stay until the second one. So
 * the record is dropped only if the member was in the config before this readmission. */
void left_out_note_readmission(struct service *service) {
    const struct mongo_view *view = &service->execution.mongo;
    if (mongo_find_member(&view->facts, view->readmit) != NULL) {
        left_out_remove(service, view->readmit);
    }
}

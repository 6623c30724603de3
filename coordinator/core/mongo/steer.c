/* Finds out whether anything besides the service itself controls the service's replica set. Another
 * service may keep its fence in the same set, or the members' priorities may make MongoDB move the
 * primary to another region. See core/mongo_steer.h. */
#include "core/mongo_steer.h"

#include <assert.h>

#include "base/text.h"
#include "core/mongo_count.h"

static bool is_known(const struct roster *roster) {
    return roster->hosts[0][0] != '\0';
}

/* Two services share a replica set if their recorded lists of members have a host in common, since
 * a host is a member of at most one set. Comparing the sets' names would not work, because many
 * sets are called rs0. */
bool mongo_is_shared(const struct state *state, uint32_t service, uint32_t other) {
    assert(service < SERVICE_MAX);
    assert(other < SERVICE_MAX);
    const struct roster *a = &state->services[service].roster;
    const struct roster *b = &state->services[other].roster;
    for (uint32_t i = 0; i < MONGO_MEMBER_MAX; i++) {
        for (uint32_t j = 0; j < MONGO_MEMBER_MAX && a->hosts[i][0] != '\0'; j++) {
            if (text_equal(a->hosts[i], b->hosts[j])) {
                return true;
            }
        }
    }
    return false;
}

uint32_t mongo_fence_keeper(const struct state *state, uint32_t service, const char *fence) {
    struct fence there;
    if (!fence_parse(fence, state->cluster, &there)) {
        return NONE_INDEX;
    }
    uint32_t other = spec_find_service(&state->spec, there.service);
    if (other == NONE_INDEX || other == service || state->services[other].released ||
        !spec_writes_config(&state->spec.services[other].mongo)) {
        return NONE_INDEX;
    }
    /* Another service has written the fence in this replica set. But that service's `uri` may since
     * have been changed to a different set. has_left is true in that case: the fence is then a
     * leftover that the other service no longer needs. */
    bool has_left = is_known(&state->services[service].roster) &&
                    is_known(&state->services[other].roster) &&
                    !mongo_is_shared(state, service, other);
    return has_left ? NONE_INDEX : other;
}

uint32_t mongo_priority_rival(const struct mongo_facts *facts, uint32_t region) {
    uint32_t inside_milli = 0;
    uint32_t outside_milli = 0;
    uint32_t rival = NONE_INDEX;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_member *member = &facts->members[i];
        uint32_t priority_milli = mongo_member_is_electable(member) ? member->priority_milli : 0;
        if (member->region == region && priority_milli > inside_milli) {
            inside_milli = priority_milli;
        } else if (member->region != region && priority_milli > outside_milli) {
            outside_milli = priority_milli;
            rival = i;
        }
    }
    return inside_milli > 0 && outside_milli > inside_milli ? rival : NONE_INDEX;
}

/* Converts between a replica set and the committed list of its members (see mongo/roster.h). */
#include "mongo/roster.h"

#include <string.h>
#include <strings.h>

#include "base/text.h"

void roster_of_set(const struct replica_set *set, const char *auth_source, struct roster *ret) {
    memset(ret, 0, sizeof *ret);
    (void)TEXT_COPY(ret->set_name, set->name);
    (void)TEXT_COPY(ret->auth_source, auth_source);
    for (uint32_t i = 0; i < set->member_count && i < MONGO_MEMBER_MAX; i++) {
        const struct mongo_config_member *member = &set->members[i].config;
        (void)TEXT_COPY(ret->hosts[i], member->host);
        (void)TEXT_COPY(ret->members[i].tag, member->tag);
        for (uint32_t h = 0; h < MONGO_HORIZON_MAX; h++) {
            (void)TEXT_COPY(ret->members[i].horizons[h], member->horizons[h]);
        }
        ret->members[i].electable = set_member_is_electable(&set->members[i]);
    }
}

void roster_add_to_book(const struct roster *roster, struct address_book *book) {
    for (uint32_t i = 0; i < MONGO_MEMBER_MAX && roster->hosts[i][0] != '\0'; i++) {
        struct mongo_config_member member = {.id = NONE_INDEX};
        memcpy(member.host, roster->hosts[i], sizeof member.host);
        memcpy(member.horizons, roster->members[i].horizons, sizeof member.horizons);
        address_book_add(book, &member);
    }
}

static bool has_seed(const struct mongo_seeds *seeds, const char *host) {
    for (uint32_t i = 0; i < seeds->count; i++) {
        if (strcasecmp(seeds->hosts[i], host) == 0) {
            return true;
        }
    }
    return false;
}

void roster_add_to_seeds(const struct roster *roster, struct mongo_seeds *seeds) {
    if (seeds->set_name[0] == '\0') { /* the look-up failed */
        (void)TEXT_COPY(seeds->set_name, roster->set_name);
        (void)TEXT_COPY(seeds->auth_source, roster->auth_source);
    }
    for (uint32_t i = 0; i < MONGO_MEMBER_MAX && seeds->count < MONGO_SET_MEMBER_MAX; i++) {
        if (roster->hosts[i][0] != '\0' && !has_seed(seeds, roster->hosts[i])) {
            (void)TEXT_COPY(seeds->hosts[seeds->count], roster->hosts[i]);
            seeds->count++;
        }
    }
}

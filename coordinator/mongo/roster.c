#include "mongo/roster.h"

#include <string.h>
#include <strings.h>

#include "base/text.h"

void roster_of_set(const struct replica_set *set, const char *auth_source, struct roster *ret) {
    memset(ret, 0, sizeof *ret);
    (void)TEXT_COPY(ret->set_name, set->name);
    (void)TEXT_COPY(ret->auth_source, auth_source);
    for (uint32_t i = 0; i < set->member_count && i < MONGO_MEMBER_MAX; i++) {
        (void)TEXT_COPY(ret->hosts[i], set->members[i].config.host);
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

/* Computes the changes that Noctua makes to a replica set's config: giving a region's members the
 * highest priorities ("preferring" the region), leaving dead members out, and readmitting them.
 * set_config.h documents the functions, which driver.c calls. The copying itself is done by
 * config_write in set_config.c. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "config_rewrite.h"

enum { FIRST_PRIORITY = 10, WAS_SIZE = 32 };

/* --- preferring a region --- */

struct ranked {
    uint32_t count;
    double priorities[CONFIG_MEMBER_MAX];
    bool preferred[CONFIG_MEMBER_MAX];
    char hosts[CONFIG_MEMBER_MAX][128];
};

static bool read_ranks(const bson_t *members, const char *region_tag,
                       const struct mongo_region *region, struct ranked *ret) {
    bson_iter_t iter;
    memset(ret, 0, sizeof *ret);
    if (!bson_iter_init(&iter, members)) {
        return false;
    }
    while (bson_iter_next(&iter)) {
        bson_t member;
        if (ret->count == CONFIG_MEMBER_MAX || !config_view_inner(&iter, &member)) {
            return false;
        }
        const char *tag = config_tag(&member, region_tag);
        const char *host = config_text(&member, "host");
        ret->priorities[ret->count] = config_priority(&member);
        ret->preferred[ret->count] = mongo_region_has_tag(region, tag);
        (void)TEXT_COPY(ret->hosts[ret->count], host == NULL ? "?" : host);
        ret->count++;
    }
    return true;
}

/* Returns the rank of the member at `position`: how many distinct positive priorities in its group
 * are lower than its own. The members of the preferred region form one group, and all other members
 * form a second group. */
static uint32_t rank_of(const struct ranked *ranked, uint32_t position) {
    assert(position < ranked->count);
    uint32_t rank = 0;
    for (uint32_t i = 0; i < ranked->count; i++) {
        bool below = ranked->preferred[i] == ranked->preferred[position] &&
                     ranked->priorities[i] > 0 &&
                     ranked->priorities[i] < ranked->priorities[position];
        for (uint32_t j = 0; j < i && below; j++) { /* count equal priorities only once */
            below = ranked->preferred[j] != ranked->preferred[i] ||
                    ranked->priorities[j] < ranked->priorities[i] ||
                    ranked->priorities[j] > ranked->priorities[i];
        }
        rank += below;
    }
    return rank;
}

static void append_priority_change(char *diff, size_t size, const char *host, double from,
                                   double to) {
    size_t length = strlen(diff);
    if (from < to || from > to) {
        (void)snprintf(diff + length, size - length, "%s%s %g -> %g", length == 0 ? "" : ", ", host,
                       from, to);
    }
}

/* Copies `config` with the changes in `how`, and stores the copy's bytes in *ret. `config` has no
 * fence, because mongo_config_split has removed it. */
static enum error_code rewrite_state(const bson_t *config, const struct rewrite *how,
                                     struct driver_blob *ret, struct error *error) {
    bson_t written = BSON_INITIALIZER;
    enum error_code code = config_write(config, how, &written)
                               ? config_keep_state(&written, ret, error)
                               : config_unreadable_error(error);
    bson_destroy(&written);
    return code;
}

enum error_code mongo_config_prefer(const struct driver_blob *state, const char *region_tag,
                                    const struct mongo_region *region, struct driver_blob *ret,
                                    char *diff, size_t diff_size, struct error *error) {
    bson_t config;
    bson_t members;
    struct ranked ranked;
    struct member_rewrite wanted[CONFIG_MEMBER_MAX];
    bool any = false;
    diff[0] = '\0';
    memset(wanted, 0, sizeof wanted);
    if (!config_view_state(state, &config) || !config_view_members(&config, &members) ||
        !read_ranks(&members, region_tag, region, &ranked)) {
        return config_unreadable_error(error);
    }
    for (uint32_t i = 0; i < ranked.count; i++) {
        bool electable = ranked.priorities[i] > 0;
        uint32_t base = ranked.preferred[i] ? FIRST_PRIORITY : 1;
        wanted[i].sets_priority = true;
        wanted[i].priority = electable ? base + rank_of(&ranked, i) : ranked.priorities[i];
        any = any || (electable && ranked.preferred[i]);
        append_priority_change(diff, diff_size, ranked.hosts[i], ranked.priorities[i],
                               wanted[i].priority);
    }
    if (!any) {
        return error_set(error, ERROR_NOT_FOUND,
                         "no member with a priority above 0 has the tag %s: %s", region_tag,
                         region->name);
    }
    const struct rewrite how = {.keeps_fence = true, .keeps_term = true, .members = wanted};
    return rewrite_state(&config, &how, ret, error);
}

/* --- leaving members out, and readmitting them --- */

static bool is_one_of(const char *host, const struct mongo_hosts *hosts) {
    for (uint32_t i = 0; host != NULL && i < hosts->count; i++) {
        if (text_equal(host, hosts->hosts[i])) {
            return true;
        }
    }
    return false;
}

static void append_to_diff(char *diff, size_t size, const char *host, const char *what) {
    size_t length = strlen(diff);
    (void)snprintf(diff + length, size - length, "%s%s %s", length == 0 ? "" : ", ", host, what);
}

/* Gives the members of `region` the highest priorities (mongo_config_prefer) in a config that has
 * other changes already. `diff` describes those changes, and the changes of priority are appended
 * to it. */
static enum error_code prefer_in(const struct driver_blob *changed, const char *region_tag,
                                 const struct mongo_region *region, struct driver_blob *ret,
                                 char *diff, size_t diff_size, struct error *error) {
    char more[512];
    enum error_code code =
        mongo_config_prefer(changed, region_tag, region, ret, more, sizeof more, error);
    if (code == ERROR_OK && more[0] != '\0') {
        size_t length = strlen(diff);
        (void)snprintf(diff + length, diff_size - length, "%s%s", length == 0 ? "" : ", ", more);
    }
    return code;
}

enum error_code mongo_config_force(const struct driver_blob *state, const struct mongo_hosts *dead,
                                   const char *region_tag, const struct mongo_region *region,
                                   struct driver_blob *ret, char *diff, size_t diff_size,
                                   struct error *error) {
    bson_t config;
    bson_t members;
    bson_iter_t iter;
    struct member_rewrite wanted[CONFIG_MEMBER_MAX];
    struct driver_blob survivors;
    uint32_t position = 0;
    diff[0] = '\0';
    memset(wanted, 0, sizeof wanted);
    if (!config_view_state(state, &config) || !config_view_members(&config, &members) ||
        !bson_iter_init(&iter, &members)) {
        return config_unreadable_error(error);
    }
    for (; bson_iter_next(&iter); position++) {
        bson_t member;
        if (position == CONFIG_MEMBER_MAX || !config_view_inner(&iter, &member)) {
            return config_unreadable_error(error);
        }
        const char *host = config_text(&member, "host");
        wanted[position].left_out = is_one_of(host, dead);
        if (wanted[position].left_out) {
            append_to_diff(diff, diff_size, host, "out");
        }
    }
    const struct rewrite how = {.keeps_fence = true, .keeps_term = true, .members = wanted};
    enum error_code code = rewrite_state(&config, &how, &survivors, error);
    return code != ERROR_OK
               ? code
               : prefer_in(&survivors, region_tag, region, ret, diff, diff_size, error);
}

/* Fills in a change that sets the vote and priority of a member with data to 0. The old values go
 * into the tag MONGO_WAS_TAG, whose text is stored in `was`. */
static void take_vote(const bson_t *member, char was[WAS_SIZE], struct member_rewrite *ret) {
    int32_t votes = config_votes(member);
    double priority = config_priority(member);
    /* The member has the tag already if an earlier readmission added it, and it was left out again
     * before it got its vote back. That tag has the original values, so it is kept. */
    bool has_tag = config_tag(member, MONGO_WAS_TAG) != NULL;
    (void)snprintf(was, WAS_SIZE, "%" PRId32 "/%g", votes, priority);
    ret->sets_votes = true;
    ret->sets_priority = true;
    ret->sets_was = (votes != 0 || priority > 0) && !has_tag;
    ret->was = was;
}

enum error_code mongo_config_take_votes(const struct driver_blob *state,
                                        const struct mongo_hosts *hosts, struct driver_blob *ret,
                                        struct error *error) {
    bson_t config;
    bson_t members;
    bson_iter_t iter;
    struct member_rewrite wanted[CONFIG_MEMBER_MAX];
    char was[CONFIG_MEMBER_MAX][WAS_SIZE];
    memset(wanted, 0, sizeof wanted);
    if (!config_view_state(state, &config) || !config_view_members(&config, &members) ||
        !bson_iter_init(&iter, &members)) {
        return config_unreadable_error(error);
    }
    for (uint32_t position = 0; position < CONFIG_MEMBER_MAX && bson_iter_next(&iter); position++) {
        bson_t member;
        if (config_view_inner(&iter, &member) && !config_is_arbiter(&member) &&
            is_one_of(config_text(&member, "host"), hosts)) {
            take_vote(&member, was[position], &wanted[position]);
        }
    }
    const struct rewrite how = {.keeps_fence = true, .keeps_term = true, .members = wanted};
    return rewrite_state(&config, &how, ret, error);
}

enum error_code mongo_config_left_out(const struct driver_blob *state,
                                      const struct mongo_hosts *dead,
                                      struct left_out list[MONGO_MEMBER_MAX], uint32_t *ret_count,
                                      struct error *error) {
    bson_t config;
    bson_t members;
    bson_iter_t iter;
    *ret_count = 0;
    if (!config_view_state(state, &config) || !config_view_members(&config, &members) ||
        !bson_iter_init(&iter, &members)) {
        return config_unreadable_error(error);
    }
    while (bson_iter_next(&iter)) {
        bson_t member;
        const char *host = config_view_inner(&iter, &member) ? config_text(&member, "host") : NULL;
        if (!is_one_of(host, dead)) {
            continue;
        }
        if (*ret_count == MONGO_MEMBER_MAX || member.len > LEFT_OUT_SIZE) {
            return error_set(error, ERROR_LIMIT, "%.128s has %u bytes in the config, at most %d",
                             host, member.len, LEFT_OUT_SIZE);
        }
        struct left_out *at = &list[(*ret_count)++];
        memset(at, 0, sizeof *at);
        (void)TEXT_COPY(at->host, host);
        at->size_bytes = member.len;
        memcpy(at->document, bson_get_data(&member), member.len);
    }
    return ERROR_OK;
}

/* Parses the value of MONGO_WAS_TAG. Returns false unless the text has the form
 * "votes/priority". */
static bool parse_was(const char *text, int32_t *ret_votes, double *ret_priority) {
    char *end = NULL;
    if (text == NULL || (text[0] != '0' && text[0] != '1') || text[1] != '/') {
        return false;
    }
    *ret_votes = text[0] - '0';
    *ret_priority = strtod(text + 2, &end);
    return end != text + 2 && *end == '\0' && *ret_priority >= 0 && *ret_priority <= 1000;
}

/* Whether the set has an arbiter, and exactly one voter with data. */
static bool has_lone_writer(const bson_t *members) {
    bson_iter_t iter;
    uint32_t writers = 0;
    uint32_t arbiters = 0;
    bool ok = bson_iter_init(&iter, members);
    while (ok && bson_iter_next(&iter)) {
        bson_t member;
        if (config_view_inner(&iter, &member) && config_votes(&member) != 0) {
            arbiters += config_is_arbiter(&member);
            writers += !config_is_arbiter(&member);
        }
    }
    return writers == 1 && arbiters > 0;
}

bool mongo_config_owes_priority(const struct driver_blob *state, const char *host) {
    bson_t config;
    bson_t members;
    bson_iter_t iter;
    bool ok = config_view_state(state, &config) && config_view_members(&config, &members) &&
              bson_iter_init(&iter, &members);
    while (ok && bson_iter_next(&iter)) {
        bson_t member;
        const char *member_host =
            config_view_inner(&iter, &member) ? config_text(&member, "host") : NULL;
        if (member_host != NULL && text_equal(member_host, host)) {
            return config_votes(&member) != 0 && config_tag(&member, MONGO_WAS_TAG) != NULL;
        }
    }
    return false;
}

/* Returns the name of the field for a member's replication delay in the current config (slaveDelay
 * or secondaryDelaySecs), or NULL if the config doesn't show it. A member's saved entry may have
 * the older name, because the set may have been upgraded while the member was left out. */
static const char *find_delay_name(const bson_t *members) {
    bson_iter_t iter;
    bson_t first;
    bool ok = bson_iter_init(&iter, members) && bson_iter_next(&iter) &&
              config_view_inner(&iter, &first) && bson_iter_init(&iter, &first);
    while (ok && bson_iter_next(&iter)) {
        if (config_is_delay_name(bson_iter_key(&iter))) {
            return bson_iter_key(&iter);
        }
    }
    return NULL;
}

/* If `host` is in the config, fills in the change that restores the vote and priority from its tag
 * MONGO_WAS_TAG, and returns true. *ret_known then tells whether the tag could be parsed. */
static bool plan_restored_vote(const bson_t *members, const char *host,
                               struct member_rewrite wanted[CONFIG_MEMBER_MAX], bool *ret_known) {
    bson_iter_t iter;
    bool found = false;
    if (!bson_iter_init(&iter, members)) {
        return false;
    }
    for (uint32_t position = 0; position < CONFIG_MEMBER_MAX && bson_iter_next(&iter); position++) {
        bson_t member;
        const char *member_host =
            config_view_inner(&iter, &member) ? config_text(&member, "host") : NULL;
        struct member_rewrite *change = &wanted[position];
        if (member_host != NULL && text_equal(member_host, host)) {
            found = true;
            *ret_known =
                parse_was(config_tag(&member, MONGO_WAS_TAG), &change->votes, &change->priority);
            bool vote_first =
                config_votes(&member) == 0 && change->priority > 0 && has_lone_writer(members);
            change->sets_votes = true;
            change->sets_priority = !vote_first;
            change->sets_was = !vote_first; /* removes the tag, since `was` is NULL */
        }
    }
    return found;
}

/* Makes *member point to the saved config entry of a left-out member. Fills in *ret with the change
 * that the entry gets when it is added again: unless the member is an arbiter, it has no vote and
 * no priority at first. Returns false if the entry is malformed. */
static bool plan_added_member(const struct left_out *left_out, bson_t *member, char was[WAS_SIZE],
                              struct member_rewrite *ret) {
    if (!bson_init_static(member, left_out->document, left_out->size_bytes) ||
        !bson_validate(member, BSON_VALIDATE_NONE, NULL)) {
        return false;
    }
    memset(ret, 0, sizeof *ret);
    if (!config_is_arbiter(member)) {
        take_vote(member, was, ret);
    }
    return true;
}

enum error_code mongo_config_readmit(const struct driver_blob *state, const char *host,
                                     const struct left_out *left_out, const char *region_tag,
                                     const struct mongo_region *region, struct driver_blob *ret,
                                     char *diff, size_t diff_size, struct error *error) {
    bson_t config;
    bson_t members;
    bson_t member;
    bson_t others = BSON_INITIALIZER;
    struct member_rewrite wanted[CONFIG_MEMBER_MAX];
    struct member_rewrite coming;
    struct driver_blob changed;
    char was[WAS_SIZE];
    bool known = false;
    diff[0] = '\0';
    memset(wanted, 0, sizeof wanted);
    if (!config_view_state(state, &config) || !config_view_members(&config, &members)) {
        bson_destroy(&others);
        return config_unreadable_error(error);
    }
    struct rewrite how = {.keeps_fence = true, .keeps_term = true, .members = wanted};
    bool comes_in = left_out->size_bytes > 0;
    bool is_in = plan_restored_vote(&members, host, wanted, &known);
    if (is_in && comes_in) {
        bson_destroy(&others);
        return error_set(error, ERROR_CONFLICT,
                         "%.128s is in the set's config already: try again in a moment", host);
    }
    if (is_in) {
        append_to_diff(diff, diff_size, host, "has its vote back");
    } else if (comes_in && plan_added_member(left_out, &member, was, &coming)) {
        known = BSON_APPEND_DOCUMENT(&others, "0", &member);
        coming.delay_name = find_delay_name(&members);
        how.others = &others;
        how.others_rewrite = &coming;
        append_to_diff(diff, diff_size, host,
                       config_is_arbiter(&member) ? "in" : "in without a vote");
    }
    enum error_code code = known
                               ? rewrite_state(&config, &how, &changed, error)
                               : error_set(error, ERROR_NOT_FOUND,
                                           "what %.128s had in the set isn't known any more", host);
    bson_destroy(&others);
    return code != ERROR_OK ? code
                            : prefer_in(&changed, region_tag, region, ret, diff, diff_size, error);
}

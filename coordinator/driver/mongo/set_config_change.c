/* Computes the changes that Noctua makes to a replica set's config: giving a region's members the
 * highest priorities ("preferring" the region), leaving dead members out, and readmitting them.
 * set_config.h documents the functions, which driver.c calls. The copying itself is done by
 * config_rewrite in set_config.c. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "config_rewrite.h"
#include "mongo/field.h"

enum { FIRST_PRIORITY = 10, WAS_SIZE = 32 };

/* A replica set's config, without its fence, together with the changes that are planned for it.
 * `config` and `members` point into the bytes that were given to open_draft. changes[i] is the
 * change for members[i], and is empty at first. */
struct draft {
    bson_t config;
    bson_t members[CONFIG_MEMBER_MAX];
    struct member_rewrite changes[CONFIG_MEMBER_MAX];
    /* The argument for config_rewrite that describes all planned changes. It points to the array
     * `changes` above. */
    struct rewrite how;
    uint32_t count;
};

/* Parses the config in `state` into *ret, with no changes planned yet. Returns false if the config
 * is malformed or has too many members. */
static bool open_draft(const struct blob *state, struct draft *ret) {
    bson_t members;
    bson_iter_t iter;
    *ret = (struct draft){.how = {.keeps_fence = true, .members = ret->changes}};
    bool ok = config_view_state(state, &ret->config) &&
              config_view_members(&ret->config, &members) && bson_iter_init(&iter, &members);
    while (ok && bson_iter_next(&iter)) {
        ok = ret->count < CONFIG_MEMBER_MAX && field_document(&iter, &ret->members[ret->count++]);
    }
    return ok;
}

static bool has_host(const bson_t *member, const char *host) {
    const char *own = config_text(member, "host");
    return own != NULL && text_equal(own, host);
}

/* --- preferring a region --- */

struct ranked {
    uint32_t count;
    double priorities[CONFIG_MEMBER_MAX];
    bool preferred[CONFIG_MEMBER_MAX];
};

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

static const char *diff_separator(const char *diff) {
    return diff[0] == '\0' ? "" : ", ";
}

enum error_code mongo_config_prefer(const struct blob *state, const char *region_tag,
                                    const struct mongo_region *region, struct blob *ret, char *diff,
                                    size_t diff_size, struct error *error) {
    struct draft draft;
    bool any = false;
    diff[0] = '\0';
    if (!open_draft(state, &draft)) {
        return config_unreadable_error(error);
    }
    struct ranked ranked = {.count = draft.count};
    for (uint32_t i = 0; i < draft.count; i++) {
        ranked.priorities[i] = config_priority(&draft.members[i]);
        ranked.preferred[i] =
            mongo_region_has_tag(region, config_tag(&draft.members[i], region_tag));
    }
    for (uint32_t i = 0; i < draft.count; i++) {
        const char *host = config_text(&draft.members[i], "host");
        uint32_t base = ranked.preferred[i] ? FIRST_PRIORITY : 1;
        double from = ranked.priorities[i];
        double to = from > 0 ? base + rank_of(&ranked, i) : from;
        draft.changes[i] = (struct member_rewrite){.sets_priority = true, .priority = to};
        any = any || (from > 0 && ranked.preferred[i]);
        if (from < to || from > to) {
            (void)text_append(diff, diff_size, "%s%s %g -> %g", diff_separator(diff),
                              host == NULL ? "?" : host, from, to);
        }
    }
    if (!any) {
        return error_set(error, ERROR_NOT_FOUND,
                         "no member with a priority above 0 has the tag %s: %s", region_tag,
                         region->name);
    }
    return config_rewrite(&draft.config, &draft.how, ret, error);
}

/* --- leaving members out, and readmitting them --- */

static bool is_one_of(const bson_t *member, const struct mongo_hosts *hosts) {
    for (uint32_t i = 0; i < hosts->count; i++) {
        if (has_host(member, hosts->hosts[i])) {
            return true;
        }
    }
    return false;
}

/* Applies the changes that are planned in `draft`, then gives the members of `region` the highest
 * priorities (mongo_config_prefer), and writes the resulting config into `ret`. The caller has
 * already described the planned changes in `diff`. This function appends the changes of priority to
 * that text. */
static enum error_code apply_and_prefer(const struct draft *draft, const char *region_tag,
                                        const struct mongo_region *region, struct blob *ret,
                                        char *diff, size_t diff_size, struct error *error) {
    struct blob changed;
    char more[512];
    enum error_code code = config_rewrite(&draft->config, &draft->how, &changed, error);
    if (code == ERROR_OK) {
        code = mongo_config_prefer(&changed, region_tag, region, ret, more, sizeof more, error);
    }
    if (code == ERROR_OK && more[0] != '\0') {
        (void)text_append(diff, diff_size, "%s%s", diff_separator(diff), more);
    }
    return code;
}

enum error_code mongo_config_force(const struct blob *state, const struct mongo_hosts *dead,
                                   const char *region_tag, const struct mongo_region *region,
                                   struct blob *ret, char *diff, size_t diff_size,
                                   struct error *error) {
    struct draft draft;
    diff[0] = '\0';
    if (!open_draft(state, &draft)) {
        return config_unreadable_error(error);
    }
    for (uint32_t i = 0; i < draft.count; i++) {
        if (is_one_of(&draft.members[i], dead)) {
            draft.changes[i].left_out = true;
            (void)text_append(diff, diff_size, "%s%s out", diff_separator(diff),
                              config_text(&draft.members[i], "host"));
        }
    }
    return apply_and_prefer(&draft, region_tag, region, ret, diff, diff_size, error);
}

/* Plans in *ret that `member` gets 0 votes and priority 0. The member must not be an arbiter. Its
 * old votes and priority are saved in its tag MONGO_WAS_TAG, so that a readmission can restore
 * them. `was` is the caller's buffer for the tag's text. */
static void take_vote(const bson_t *member, char was[WAS_SIZE], struct member_rewrite *ret) {
    int32_t votes = config_votes(member);
    double priority = config_priority(member);
    /* The member may already have the tag. That happens if an earlier readmission added the member
     * without a vote, and the member was left out again before it got its vote back. The existing
     * tag then has the original votes and priority, so it must not be overwritten. */
    bool has_tag = config_tag(member, MONGO_WAS_TAG) != NULL;
    (void)snprintf(was, WAS_SIZE, "%" PRId32 "/%g", votes, priority);
    ret->sets_votes = true;
    ret->sets_priority = true;
    ret->sets_was = (votes != 0 || priority > 0) && !has_tag;
    ret->was = was;
}

enum error_code mongo_config_take_votes(const struct blob *state, const struct mongo_hosts *hosts,
                                        struct blob *ret, struct error *error) {
    struct draft draft;
    char was[CONFIG_MEMBER_MAX][WAS_SIZE];
    if (!open_draft(state, &draft)) {
        return config_unreadable_error(error);
    }
    for (uint32_t i = 0; i < draft.count; i++) {
        if (!config_is_arbiter(&draft.members[i]) && is_one_of(&draft.members[i], hosts)) {
            take_vote(&draft.members[i], was[i], &draft.changes[i]);
        }
    }
    return config_rewrite(&draft.config, &draft.how, ret, error);
}

enum error_code mongo_config_left_out(const struct blob *state, const struct mongo_hosts *dead,
                                      struct left_out list[MONGO_MEMBER_MAX], uint32_t *ret_count,
                                      struct error *error) {
    struct draft draft;
    *ret_count = 0;
    if (!open_draft(state, &draft)) {
        return config_unreadable_error(error);
    }
    for (uint32_t i = 0; i < draft.count; i++) {
        const bson_t *member = &draft.members[i];
        const char *host = config_text(member, "host");
        if (!is_one_of(member, dead)) {
            continue;
        }
        if (*ret_count == MONGO_MEMBER_MAX || member->len > LEFT_OUT_SIZE) {
            return error_set(error, ERROR_LIMIT, "%.128s has %u bytes in the config, at most %d",
                             host, member->len, LEFT_OUT_SIZE);
        }
        struct left_out *at = &list[(*ret_count)++];
        memset(at, 0, sizeof *at);
        (void)TEXT_COPY(at->host, host);
        at->size_bytes = member->len;
        memcpy(at->document, bson_get_data(member), member->len);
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
static bool has_lone_writer(const struct draft *draft) {
    uint32_t writers = 0;
    uint32_t arbiters = 0;
    for (uint32_t i = 0; i < draft->count; i++) {
        if (config_votes(&draft->members[i]) != 0) {
            arbiters += config_is_arbiter(&draft->members[i]);
            writers += !config_is_arbiter(&draft->members[i]);
        }
    }
    return writers == 1 && arbiters > 0;
}

/* Returns the index of the member `host` in the draft, or NONE_INDEX if there is no such member. */
static uint32_t find_host(const struct draft *draft, const char *host) {
    for (uint32_t i = 0; i < draft->count; i++) {
        if (has_host(&draft->members[i], host)) {
            return i;
        }
    }
    return NONE_INDEX;
}

bool mongo_config_owes_priority(const struct blob *state, const char *host) {
    struct draft draft;
    uint32_t at = open_draft(state, &draft) ? find_host(&draft, host) : NONE_INDEX;
    return at != NONE_INDEX && config_votes(&draft.members[at]) != 0 &&
           config_tag(&draft.members[at], MONGO_WAS_TAG) != NULL;
}

/* Returns the name that the current config uses for a member's replication delay: slaveDelay before
 * MongoDB 5.0, and secondaryDelaySecs from then on. Returns NULL if the config doesn't show the
 * name. When a member is readmitted, its saved config entry must be changed to this name, because
 * MongoDB may have been upgraded while the member was left out. */
static const char *find_delay_name(const struct draft *draft) {
    bson_iter_t iter;
    bool ok = draft->count > 0 && bson_iter_init(&iter, &draft->members[0]);
    while (ok && bson_iter_next(&iter)) {
        if (config_is_delay_name(bson_iter_key(&iter))) {
            return bson_iter_key(&iter);
        }
    }
    return NULL;
}

/* Plans that the member with the index `at` gets its former votes and priority back. These values
 * were saved in the member's tag MONGO_WAS_TAG. Returns false if the tag is missing or can't be
 * parsed. */
static bool plan_restored_vote(struct draft *draft, uint32_t at) {
    const bson_t *member = &draft->members[at];
    struct member_rewrite *change = &draft->changes[at];
    bool known = parse_was(config_tag(member, MONGO_WAS_TAG), &change->votes, &change->priority);
    bool vote_first = config_votes(member) == 0 && change->priority > 0 && has_lone_writer(draft);
    change->sets_votes = true;
    change->sets_priority = !vote_first;
    /* Remove the tag MONGO_WAS_TAG, unless a second config still needs it to restore the priority.
     * Setting sets_was removes the tag, because change->was is NULL. */
    change->sets_was = !vote_first;
    return known;
}

/* Prepares the draft to add a left-out member to the config again, from its saved entry `left_out`.
 * Unless the member is an arbiter, it is added without a vote and with priority 0. `member` and
 * `was` are the caller's storage, to which the draft will point. Returns false if the saved entry
 * is malformed. */
static bool plan_added_member(struct draft *draft, const struct left_out *left_out, bson_t *member,
                              char was[WAS_SIZE]) {
    if (!bson_init_static(member, left_out->document, left_out->size_bytes) ||
        !bson_validate(member, BSON_VALIDATE_NONE, NULL)) {
        return false;
    }
    if (!config_is_arbiter(member)) {
        take_vote(member, was, &draft->how.added_change);
    }
    draft->how.added_change.delay_name = find_delay_name(draft);
    draft->how.added = member;
    return true;
}

enum error_code mongo_config_readmit(const struct blob *state, const char *host,
                                     const struct left_out *left_out, const char *region_tag,
                                     const struct mongo_region *region, struct blob *ret,
                                     char *diff, size_t diff_size, struct error *error) {
    struct draft draft;
    bson_t member;
    char was[WAS_SIZE];
    diff[0] = '\0';
    if (!open_draft(state, &draft)) {
        return config_unreadable_error(error);
    }
    bool comes_in = left_out->size_bytes > 0;
    uint32_t at = find_host(&draft, host);
    if (at != NONE_INDEX && comes_in) {
        return error_set(error, ERROR_CONFLICT,
                         "%.128s is in the set's config already: try again in a moment", host);
    }
    if (at != NONE_INDEX && plan_restored_vote(&draft, at)) {
        (void)snprintf(diff, diff_size, "%s has its vote back", host);
    } else if (comes_in && plan_added_member(&draft, left_out, &member, was)) {
        (void)snprintf(diff, diff_size, "%s %s", host,
                       config_is_arbiter(&member) ? "in" : "in without a vote");
    } else {
        return error_set(error, ERROR_NOT_FOUND, "what %.128s had in the set isn't known any more",
                         host);
    }
    return apply_and_prefer(&draft, region_tag, region, ret, diff, diff_size, error);
}

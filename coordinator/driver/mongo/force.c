/* Checks the conditions for a forced config (replSetReconfig with `force`, which leaves dead
 * members out), and for readmitting a member that was left out. driver.c calls these checks after a
 * scan. A config may be forced only if the majority is lost, and a person has named the dead
 * members. MongoDB checks neither of these, so the driver checks all conditions again right before
 * it sends the request. */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "base/text.h"
#include "config_rewrite.h"
#include "core/mongo_count.h"
#include "op.h"

#define NO_LOGIN                                                                                   \
    "refuses Noctua's login, so its old writes can't be checked. Empty its data directory first"

static bool is_left_out(const struct mongo_op *op, const char *host) {
    for (uint32_t i = 0; i < op->target.host_count; i++) {
        if (text_equal(op->target.hosts[i], host)) {
            return true;
        }
    }
    return false;
}

static bool member_answers(const struct mongo_op *op, const char *host) {
    const struct scan_member *member = scan_find(&op->scan, host);
    return member != NULL && member->answer.result == MONGO_RESULT_OK &&
           set_answer_stranger(&member->answer, op->scan.set.name) == NULL;
}

struct marked_text mongo_op_find_obstacle_to_force(const struct mongo_op *op) {
    const struct mongo_config *config = &op->scan.set.config;
    const struct scan_member *primary = scan_primary(&op->scan, NULL);
    if (primary != NULL) {
        return marked_format("%-.120s is primary: no config has to be forced", primary->host);
    }
    if (config->member_count > MONGO_MEMBER_MAX) {
        return marked_format("the set has more than %d members: force it by hand",
                             MONGO_MEMBER_MAX);
    }
    for (uint32_t i = 0; i < config->member_count; i++) {
        const char *host = config->members[i].host;
        bool left_out = is_left_out(op, host);
        if (member_answers(op, host) == left_out) {
            return marked_format("%-.120s %-s", host,
                                 left_out ? "answers: it isn't dead"
                                          : "doesn't answer, and wasn't declared dead");
        }
    }
    if (!member_answers(op, op->target.pinned)) {
        return marked_format("%-.120s, which is to be asked, doesn't answer", op->target.pinned);
    }
    return MARKED_EMPTY;
}

/* --- readmission --- */

/* Whether the member's own copy of the replica set's config lists `host`.
 *
 * If Noctua couldn't log in to the member, it can't read that config. It then uses the list of
 * hosts in the member's reply to `hello`. That list may have the names by which clients in another
 * network know the members (MongoDB's "horizons"). So `book` first translates each name to the name
 * that the config uses. */
static bool config_names_host(const struct scan_member *member, const struct address_book *book,
                              const char *host) {
    const struct set_answer *answer = &member->answer;
    bool named = false;
    for (uint32_t i = 0; answer->has_config && i < answer->config.member_count; i++) {
        named = named || strcasecmp(answer->config.members[i].host, host) == 0;
    }
    for (uint32_t i = 0; answer->is_anonymous && i < answer->hello.host_count; i++) {
        named = named || strcasecmp(address_book_host(book, answer->hello.hosts[i]), host) == 0;
    }
    return named;
}

/* Checks whether one member of the old config is still running with that config. `wanted` is that
 * member's entry in the old config. The old config is recognized by the fact that it lists
 * `returning`, the left-out member that is to be readmitted. Returns the scan's record of the
 * running member, or NULL.
 *
 * A member can have several names, so all names in `wanted` are tried. The scan may have reached
 * the member under a name from the spec's `uri`, which it couldn't translate to the name in the
 * config. */
static const struct scan_member *find_running(const struct mongo_scan *scan,
                                              const struct mongo_config_member *wanted,
                                              const struct scan_member *returning) {
    for (const struct scan_member *member = scan->members; member != NULL; member = member->next) {
        if (mongo_member_has_name(wanted, member->host) &&
            config_names_host(member, &scan->book, returning->host)) {
            return member;
        }
    }
    return NULL;
}

/* Checks whether the members that a forced config left out could elect a primary among themselves.
 * Such members still run with the old config, which lists `returning`, the member that is to be
 * readmitted. They could elect a primary if a majority of the old config's voters is running with
 * that config. In that case, returns the host of one of these voters other than `returning`.
 * Otherwise returns NULL. */
static const char *find_partner(const struct mongo_op *op, const struct scan_member *returning) {
    const struct mongo_config *config = &returning->answer.config;
    const char *partner = NULL;
    uint32_t voters = 0;
    uint32_t running_voters = 0;
    for (uint32_t i = 0; returning->answer.has_config && i < config->member_count; i++) {
        const struct scan_member *member = find_running(&op->scan, &config->members[i], returning);
        bool runs = config->members[i].votes && member != NULL;
        voters += config->members[i].votes;
        running_voters += runs;
        partner = runs && member != returning ? member->host : partner;
    }
    return running_voters >= mongo_vote_majority(voters) ? partner : NULL;
}

/* Checks whether a left-out member may safely rejoin the set, and writes any obstacle to `ret`. The
 * caller has checked that the member answers, because a member that hangs would delay the
 * reconfiguration for up to 90 s. There are two more conditions.
 *
 * First, the member's last write must be from an election term before the terms in which the set
 * ran without this member. MongoDB orders oplog entries by term and then by time, and assumes that
 * the same term and time mean the same entry on all members. So it would mistake the member's later
 * writes for the set's own entries, or regard them as newer than everything that the set has
 * acknowledged. Then either the member would keep writes that it must roll back, or other members
 * would roll back to match it. That can happen even if the member has no vote.
 *
 * Second, the left-out members that are running must not be able to elect a primary among
 * themselves. The writes of such a primary would have a newer term, and would replace the writes
 * that the set has acknowledged. So operators must start left-out members one at a time. That also
 * applies to a member with an empty data directory: it accepts the first config that it hears of,
 * even the old config of another left-out member. */
static void check_returning_member(const struct mongo_op *op, const struct scan_member *primary,
                                   struct driver_reading *ret) {
    const char *host = op->target.hosts[0];
    bool has_data = !mongo_driver_is_arbiter(&op->target.left_out);
    const struct scan_member *member = scan_find(&op->scan, host);
    uint64_t term_without_member = op->target.left_out.term;
    uint64_t term = primary->answer.status.term;
    assert(member != NULL); /* the caller has seen the member answer */
    const char *partner = find_partner(op, member);
    term = term_without_member != 0 && term_without_member < term ? term_without_member : term;
    if (has_data && !member->tells_oplog && member->answer.is_anonymous) {
        ret->obstacle = marked_format("%-.120s " NO_LOGIN, host);
    } else if (has_data && !member->tells_oplog) {
        ret->obstacle =
            marked_format("%-.120s doesn't report the end of its oplog (local.oplog.rs)", host);
        ret->obstacle_is_temporary = true; /* the member may be starting */
    } else if (has_data && member->oplog_term >= term) {
        ret->obstacle =
            marked_format("%-.100s has writes of term %" PRIu64 ", and the set was in term %" PRIu64
                          " without it: they can't be told apart. Empty its data directory first",
                          host, member->oplog_term, term);
    } else if (partner != NULL) {
        ret->obstacle =
            marked_format("%-.85s runs with the old config as well: with %-.85s it can elect a "
                          "primary. Stop it first",
                          partner, host);
    }
}

bool mongo_driver_is_arbiter(const struct left_out *left_out) {
    bson_t member;
    return bson_init_static(&member, left_out->document, left_out->size_bytes) &&
           config_is_arbiter(&member);
}

/* Whether this step of the readmission adds a voter to the set. */
static bool gives_a_vote(const struct mongo_op *op) {
    const struct left_out *left_out = &op->target.left_out;
    /* A readmission has two steps: the first adds the member, and the second restores its vote.
     * `left_out` is empty in the second step. An arbiter is added with its vote, so in its case the
     * first step adds a voter. */
    return left_out->size_bytes == 0 || mongo_driver_is_arbiter(left_out);
}

static void explain_silent_member(const struct mongo_op *op, struct driver_reading *ret) {
    const char *host = op->target.hosts[0];
    const struct scan_member *member = scan_find(&op->scan, host);
    const char *trouble =
        member == NULL ? "" : set_answer_trouble(&member->answer, op->scan.set.name);
    const char *why = mongo_non_member_text(trouble);
    if (why == NULL && member != NULL && member->answer.result == MONGO_RESULT_AUTH) {
        why = NO_LOGIN;
    }
    ret->obstacle =
        marked_format("%-.120s %-s", host, why != NULL ? why : "doesn't answer: start it first");
}

void mongo_op_find_obstacle_to_return(const struct mongo_op *op, const struct scan_member *primary,
                                      struct driver_reading *ret) {
    if (!member_answers(op, op->target.hosts[0])) {
        explain_silent_member(op, ret);
    } else if (primary != NULL && op->target.left_out.size_bytes > 0) {
        check_returning_member(op, primary, ret);
    }
    if (marked_is_empty(&ret->obstacle) && primary != NULL && gives_a_vote(op) &&
        !scan_commits_hold(&op->scan, primary)) {
        ret->obstacle = marked_format("no majority of the voters has all acknowledged writes yet: "
                                      "try again once they have caught up");
        ret->obstacle_is_temporary = true;
    }
}

/* What must be so for a forced reconfiguration, and for one that was left out to come back: the
 * majority is lost, and a person said with whom. Nothing at the set refuses it, so everything is
 * looked at right before. */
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

static bool answers(const struct mongo_op *op, const char *host) {
    const struct scan_member *member = scan_find(&op->scan, host);
    return member != NULL && member->answer.result == MONGO_RESULT_OK &&
           set_answer_stranger(&member->answer, op->scan.set.name) == NULL;
}

/* What stands against forcing it now; "": nothing. */
static void find_obstacle(const struct mongo_op *op, char *words, size_t size) {
    const struct mongo_config *config = &op->scan.set.config;
    uint32_t region;
    const struct scan_member *primary = scan_primary(&op->scan, &region);
    words[0] = '\0';
    if (primary != NULL) {
        (void)snprintf(words, size, "%.120s is primary: no config has to be forced", primary->host);
        return;
    }
    if (config->member_count > MONGO_MEMBER_MAX) {
        (void)snprintf(words, size, "the set has more than %d members: force it by hand",
                       MONGO_MEMBER_MAX);
    }
    for (uint32_t i = 0; i < config->member_count && words[0] == '\0'; i++) {
        const char *host = config->members[i].host;
        bool left_out = is_left_out(op, host);
        if (answers(op, host) == left_out) {
            (void)snprintf(words, size, "%.120s %s", host,
                           left_out ? "answers: it isn't dead"
                                    : "doesn't answer, and wasn't declared dead");
        }
    }
    if (words[0] == '\0' && !answers(op, op->target.pinned)) {
        (void)snprintf(words, size, "%.120s, which is to be asked, doesn't answer",
                       op->target.pinned);
    }
}

enum error_code mongo_op_read_survivors(const struct mongo_op *op, struct driver_reading *ret,
                                        struct error *error) {
    bool committed;
    memset(ret, 0, sizeof *ret);
    const bson_t *config = scan_newest_config(&op->scan, &committed, error);
    if (config == NULL) {
        return error->code;
    }
    const struct scan_member *primary = scan_primary(&op->scan, &ret->database.primary_region);
    ret->sync = committed ? DRIVER_SYNC_INSYNC : DRIVER_SYNC_PENDING;
    (void)snprintf(ret->summary, sizeof ret->summary, "%.60s config %" PRIu64 ", primary %.120s",
                   op->scan.set.name, op->scan.set.config.version,
                   primary == NULL ? "none" : primary->host);
    find_obstacle(op, ret->obstacle, sizeof ret->obstacle);
    return mongo_config_split(config, ret, error);
}

/* --- who comes back --- */

/* Whether the member's config names the host. Without a login only hello tells, and hello
 * speaks in the horizon of the connection. */
static bool names(const struct scan_member *member, const struct address_book *book,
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

/* The `uri` may have a left-out member under a name that the book doesn't know. NULL: the member
 * doesn't run with a config that names `coming`. */
static const struct scan_member *find_running(const struct mongo_scan *scan,
                                              const struct mongo_config_member *wanted,
                                              const struct scan_member *coming) {
    for (const struct scan_member *member = scan->members; member != NULL; member = member->next) {
        if (mongo_member_has_name(wanted, member->host) &&
            names(member, &scan->book, coming->host)) {
            return member;
        }
    }
    return NULL;
}

/* Whoever else still names it has the old config, too; NULL: with those that run it can't elect
 * anybody. */
static const char *find_partner(const struct mongo_op *op, const struct scan_member *coming) {
    const struct mongo_config *config = &coming->answer.config;
    const char *partner = NULL;
    uint32_t voters = 0;
    uint32_t there = 0;
    for (uint32_t i = 0; coming->answer.has_config && i < config->member_count; i++) {
        const struct scan_member *member = find_running(&op->scan, &config->members[i], coming);
        bool runs = config->members[i].votes && member != NULL;
        voters += config->members[i].votes;
        there += runs;
        partner = runs && member != coming ? member->host : partner;
    }
    return there >= mongo_vote_majority(voters) ? partner : NULL;
}

/* Optimes are ordered by term before time, and one of a term is taken for the same entry wherever
 * it is. So writes of a term that the set has had without it are not what the set has at that
 * place, or ahead of everything that was acknowledged since: the member would keep what it must
 * roll back, or others would roll back to it, vote or no vote. And one that hangs would hold the
 * reconfiguration up, for up to a minute and a half. An empty member takes the config that it hears
 * first, also the old one of another that was left out: so people start one at a time. Those that
 * run together may elect a primary in a newer term, whose writes would win against what the set has
 * acknowledged. */
static void find_against_coming(const struct mongo_op *op, const struct scan_member *primary,
                                struct driver_reading *ret) {
    const char *host = op->target.hosts[0];
    char *words = ret->obstacle;
    const size_t size = sizeof ret->obstacle;
    bool has_data = !mongo_driver_is_arbiter(&op->target.left_out);
    const struct scan_member *member = scan_find(&op->scan, host);
    uint64_t without = op->target.left_out.term;
    uint64_t term = primary->answer.status.term;
    const char *partner = find_partner(op, member);
    term = without != 0 && without < term ? without : term;
    if (has_data && !member->tells_oplog && member->answer.is_anonymous) {
        (void)snprintf(words, size, "%.120s " NO_LOGIN, host);
    } else if (has_data && !member->tells_oplog) {
        (void)snprintf(words, size, "%.120s doesn't report the end of its oplog (local.oplog.rs)",
                       host);
        ret->obstacle_is_temporary = true; /* it may be starting */
    } else if (has_data && member->oplog_term >= term) {
        (void)snprintf(words, size,
                       "%.100s has writes of term %" PRIu64 ", and the set was in term %" PRIu64
                       " without it: they can't be told apart. Empty its data directory first",
                       host, member->oplog_term, term);
    } else if (partner != NULL) {
        (void)snprintf(words, size,
                       "%.85s runs with the old config as well: with %.85s it can elect a "
                       "primary. Stop it first",
                       partner, host);
    }
}

bool mongo_driver_is_arbiter(const struct left_out *left_out) {
    bson_t member;
    return bson_init_static(&member, left_out->document, left_out->size_bytes) &&
           config_is_arbiter(&member);
}

static bool gives_a_vote(const struct mongo_op *op) {
    const struct left_out *left_out = &op->target.left_out;
    return left_out->size_bytes == 0 || /* it is in the set already */
           mongo_driver_is_arbiter(left_out);
}

static void say_why_silent(const struct mongo_op *op, struct driver_reading *ret) {
    const char *host = op->target.hosts[0];
    const struct scan_member *member = scan_find(&op->scan, host);
    const char *trouble =
        member == NULL ? "" : set_answer_trouble(&member->answer, op->scan.set.name);
    const char *why = mongo_stranger_text(trouble);
    if (why == NULL && member != NULL && member->answer.result == MONGO_RESULT_AUTH) {
        why = NO_LOGIN;
    }
    (void)snprintf(ret->obstacle, sizeof ret->obstacle, "%.120s %s", host,
                   why != NULL ? why : "doesn't answer: start it first");
}

void mongo_op_find_obstacle_to_return(const struct mongo_op *op, const struct scan_member *primary,
                                      struct driver_reading *ret) {
    if (!answers(op, op->target.hosts[0])) {
        say_why_silent(op, ret);
    } else if (primary != NULL && op->target.left_out.size_bytes > 0) {
        find_against_coming(op, primary, ret);
    }
    if (ret->obstacle[0] == '\0' && primary != NULL && gives_a_vote(op) &&
        !scan_commits_hold(&op->scan, primary)) {
        (void)TEXT_COPY(ret->obstacle, "no majority of the voters has all acknowledged writes yet: "
                                       "try again once they have caught up");
        ret->obstacle_is_temporary = true;
    }
}

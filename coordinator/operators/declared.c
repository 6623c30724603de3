/* Checks what a move's request says about members of a replica set: that some are dead
 * (--declare-dead), or that one is to vote again (`mongo readmit`). The names are looked up in the
 * set as it is seen now, and a mistake is refused before anything is proposed. state_apply checks
 * them again. */
#include <inttypes.h>
#include <strings.h>

#include "base/text.h"
#include "explain/group.h"
#include "explain/replica_set.h"
#include "server_private.h"

#define WORD_MAX (REGION_MAX + MONGO_MEMBER_MAX)

struct declared {
    struct operator_request *request;
    const struct state *state;
    uint32_t service, to;
    struct mongo_view *view;
};

static const char *set_of(const struct declared *d) {
    return d->view->facts.set_name[0] != '\0' ? d->view->facts.set_name : "the replica set";
}

static const char *region_of(const struct declared *d, uint32_t region) {
    return region < d->state->spec.region_count ? d->state->spec.regions[region].name : "no region";
}

/* Returns the members that the word names, with one bit for each index. The word is a region, or
 * one member's host. */
static uint32_t find_members(const struct declared *d, const char *word) {
    uint32_t region = spec_find_region(&d->state->spec, word);
    uint32_t bits = 0;
    for (uint32_t i = 0; i < d->view->facts.member_count; i++) {
        const struct mongo_member *member = &d->view->facts.members[i];
        bool named =
            region != NONE_INDEX ? member->region == region : strcasecmp(member->host, word) == 0;
        bits |= named ? UINT32_C(1) << i : 0;
    }
    return bits;
}

static bool refuse_word(const struct declared *d, const char *word) {
    char members[ANSWER_MESSAGE_SIZE] = "";
    for (uint32_t i = 0; i < d->view->facts.member_count; i++) {
        const struct mongo_member *member = &d->view->facts.members[i];
        (void)TEXT_APPEND(members, "%s%s in %s", i == 0 ? "" : ", ", member->host,
                          region_of(d, member->region));
    }
    return request_fail(d->request, EXIT_CODE_USAGE, "NO_MEMBER",
                        "%s has no member '%.64s', and none in a region of that name. It has: %s",
                        set_of(d), word, members[0] == '\0' ? "-" : members);
}

static bool take_words(struct declared *d) {
    const Noctua__MoveRequest *move = d->request->message->move;
    if (move->n_dead > WORD_MAX) {
        return request_fail(d->request, EXIT_CODE_USAGE, "MALFORMED",
                            "at most %d regions and members are declared dead", WORD_MAX);
    }
    for (size_t i = 0; i < move->n_dead; i++) {
        uint32_t bits = find_members(d, move->dead[i]);
        if (bits == 0) {
            return refuse_word(d, move->dead[i]);
        }
        d->view->dead |= bits;
    }
    return true;
}

__attribute__((format(printf, 2, 3))) static bool refuse(const struct declared *d,
                                                         const char *format, ...) {
    char text[ANSWER_MESSAGE_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    return request_fail(d->request, EXIT_CODE_REFUSED, "DECLARED", "%s", text);
}

/* Checks that the set has lost its majority. Otherwise no config needs to be forced. */
static bool majority_is_lost(const struct declared *d) {
    const struct spec_mongo *mongo = &d->state->spec.services[d->service].mongo;
    const struct mongo_view *view = d->view;
    struct mongo_verdict verdict;
    struct mongo_view undeclared = *view;
    undeclared.dead = 0;
    mongo_judge(mongo, &undeclared, d->to, &verdict);
    if (verdict.voters_alive >= verdict.need) {
        return refuse(d,
                      "%" PRIu32 " of %" PRIu32
                      " voters of %s answer: nothing needs to be forced; leave "
                      "--declare-dead out",
                      verdict.voters_alive, verdict.voters, set_of(d));
    }
    if (verdict.kind == MONGO_CASE_THERE) {
        return refuse(d, "%s still reports itself writable: wait until it steps down",
                      view->facts.members[view->primary].host);
    }
    return true;
}

/* Checks that the members declared dead are exactly the members that don't answer. */
static bool the_silent_are_declared(const struct declared *d) {
    const struct mongo_facts *facts = &d->view->facts;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_member *member = &facts->members[i];
        if (member->answers && (d->view->dead >> i & 1) != 0) {
            return refuse(d,
                          "%s answers: it isn't dead. Stop it, or cut it off from the others, "
                          "first",
                          member->host);
        }
    }
    for (uint32_t i = 0; i < facts->member_count; i++) {
        const struct mongo_member *member = &facts->members[i];
        if (!member->answers && (d->view->dead >> i & 1) == 0) {
            return refuse(d, "%s in %s doesn't answer either: declare it too, or wait for it",
                          member->host, region_of(d, member->region));
        }
    }
    return true;
}

static bool has_known_members(const struct declared *d) {
    return d->view->facts.member_total > 0 ||
           refuse(
               d,
               "no node has read the config of the replica set of %s, so its members aren't known",
               d->state->spec.services[d->service].name);
}

static bool take_dead(struct declared *d, enum execution_kind kind) {
    const struct mongo_facts *facts = &d->view->facts;
    if (kind != EXECUTION_FAILOVER) {
        return request_fail(d->request, EXIT_CODE_USAGE, "MALFORMED",
                            "only a failover takes members that are declared dead");
    }
    if (!has_known_members(d) || !take_words(d)) {
        return false;
    }
    const char *forbidden = spec_forbids_force(&d->state->spec.services[d->service].mongo);
    if (forbidden != NULL) {
        return refuse(d,
                      "the spec says %s, so Noctua forces nothing on %s. By "
                      "hand: docs/topics/mongodb-recovery.md, \"By hand\"",
                      forbidden, set_of(d));
    }
    if (facts->member_total > facts->member_count) {
        return refuse(d,
                      "%s has %" PRIu32 " members, but Noctua reports only %" PRIu32
                      ", so it can't name all that stay. "
                      "By hand: docs/topics/mongodb-recovery.md, \"By hand\"",
                      set_of(d), facts->member_total, facts->member_count);
    }
    return majority_is_lost(d) && the_silent_are_declared(d);
}

/* Finds a member that a forced config has removed from the set. Such a member is in no node's
 * report. */
static const char *find_left_out(const struct declared *d, const char *word) {
    const struct service *s = &d->state->services[d->service];
    for (uint32_t i = 0; i < s->left_out_count; i++) {
        if (strcasecmp(s->left_out[i].host, word) == 0) {
            return s->left_out[i].host;
        }
    }
    return NULL;
}

static bool take_member(struct declared *d) {
    const char *word = d->request->message->move->member;
    const struct mongo_facts *facts = &d->view->facts;
    if (!has_known_members(d)) {
        return false;
    }
    bool is_region = spec_find_region(&d->state->spec, word) != NONE_INDEX;
    uint32_t bits = is_region ? 0 : find_members(d, word);
    const char *host = bits != 0 ? NULL : find_left_out(d, word);
    for (uint32_t i = 0; i < facts->member_count && host == NULL; i++) {
        host = (bits >> i & 1) != 0 ? facts->members[i].host : NULL;
    }
    if (host == NULL) {
        return refuse_word(d, word);
    }
    (void)TEXT_COPY(d->view->readmit, host);
    const char *why = mongo_readmit_refusal(d->state, d->service, d->view);
    return why == NULL || refuse(d, "%s can't come back now: %s", word, why);
}

bool declared_take(struct operator_request *request, const struct facts *facts, uint32_t service,
                   enum execution_kind kind, uint32_t to, struct mongo_view *ret) {
    const Noctua__MoveRequest *move = request->message->move;
    const struct state *state = facts->state;
    struct declared d = {request, state, service, to, ret};
    bool readmits = kind == EXECUTION_READMIT;
    struct policy_input nothing;
    policy_merge_set_view(state, facts_policy_input(facts, &nothing), service, ret);
    if ((move->member[0] != '\0') != readmits) {
        return request_fail(request, EXIT_CODE_USAGE, "MALFORMED",
                            readmits ? "name the member to readmit"
                                     : "only a readmission takes the name of a member");
    }
    if ((move->n_dead > 0 || readmits) && !state->spec.services[service].mongo.used) {
        return request_fail(request, EXIT_CODE_USAGE, "NO_MEMBER",
                            "%s has no replica set in its spec",
                            state->spec.services[service].name);
    }
    char why[REASON_SIZE];
    if (kind == EXECUTION_ADOPT && facts_uri_names_no_member(facts, service, why, sizeof why)) {
        return request_fail(request, EXIT_CODE_REFUSED, "NO_MEMBER", "%s", why);
    }
    return (move->n_dead == 0 || take_dead(&d, kind)) && (!readmits || take_member(&d));
}

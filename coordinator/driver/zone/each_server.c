/* Asks all name servers of a zone at once, and merges their answers (see each_server.h). If any
 * server points to the wrong region, so does the merged result, because some resolvers will use
 * that server. A server that doesn't answer is tolerated, because resolvers then ask another
 * server. */
#include "each_server.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <uv.h>

#include "base/allocate.h"

/* How long to wait for a zone's other name servers after the first server has answered. That is
 * long enough to resend a query whose datagram was lost (name_query.c). */
#define GRACE_MS 2200
/* If a name server hasn't answered in time (GRACE_MS), then for this long, later queries still ask
 * that server but don't wait for its answer. Otherwise a dead server would delay the check of every
 * record of every service. */
#define SILENT_KEPT_MS 10000
#define OPTIONAL_SILENT_KEPT_MS 300000 /* likewise for zone_server.is_optional */

struct one_server {
    struct each_server *each;
    struct zone_answer_query *query; /* NULL once the query has ended */
    struct dns_answers answers;      /* zeroed until the query has ended */
    bool is_awaited;
};

struct each_server {
    uv_timer_t grace;
    const struct server_list *servers;
    uint64_t *silent_until_ms;
    zone_answered_cb on_answered;
    void *context;
    uint32_t open_count, awaited_count;
    bool has_answer;
    struct one_server asked[ZONE_SERVER_MAX];
};

static bool is_silent(const struct dns_answers *answers) {
    return answers->values[0] == '\0' && !answers->is_empty;
}

/* Ranks one name server's answer for a record. From highest to lowest: the answer points to the
 * wrong region, it points to the right region, it says anything else, or the server gave no answer.
 * The answer with the highest rank becomes the result for the whole zone. */
static int rank_of(const struct dns_answers *answers) {
    return answers->result == ANSWERS_ELSEWHERE ? 3
           : answers->result == ANSWERS_RIGHT   ? 2
                                                : !is_silent(answers);
}

static struct dns_answers merge_answers(const struct each_server *each) {
    const struct server_list *servers = each->servers;
    uint32_t highest = 0, lowest = 0;
    for (uint32_t i = 1; i < servers->count; i++) {
        int rank = rank_of(&each->asked[i].answers);
        highest = rank > rank_of(&each->asked[highest].answers) ? i : highest;
        bool counts = rank > 0 || !servers->items[i].is_optional;
        lowest = counts && rank < rank_of(&each->asked[lowest].answers) ? i : lowest;
    }
    const struct dns_answers *chosen = &each->asked[highest].answers;
    const struct dns_answers *worst = &each->asked[lowest].answers;
    struct dns_answers merged = *chosen;
    char name[ZONE_SERVER_TEXT_SIZE];
    uint32_t needed_count = 0;
    static_assert(ZONE_SERVER_MAX <= 8 * sizeof merged.wrong_servers, "each server has a bit");
    for (uint32_t i = 0; i < servers->count; i++) {
        const struct dns_answers *answers = &each->asked[i].answers;
        merged.wrong_servers |= (uint16_t)((answers->result == ANSWERS_ELSEWHERE) << i);
        merged.silent_servers |= (uint16_t)(is_silent(answers) << i);
        merged.ttl_s = answers->ttl_s > merged.ttl_s ? answers->ttl_s : merged.ttl_s;
        needed_count += !servers->items[i].is_optional;
    }
    if (chosen->result != ANSWERS_RIGHT) {
        merged.words = marked_format(MARKED " at %s", MARKED_ARGS(marked_cut(chosen->words, 140)),
                                     server_list_describe(servers, highest, name));
    } else if (!merged.may_lag) {
        /* A provider looks after its own servers, and each may give other addresses of an alias. */
    } else if (worst->result != ANSWERS_RIGHT) {
        merged.has_weakness = true;
        merged.words =
            marked_format(MARKED ", but %s %s", MARKED_ARGS(marked_cut(chosen->words, 94)),
                          server_list_describe(servers, lowest, name),
                          is_silent(worst) ? "gives no answer: check that name server"
                                           : "has other records: check its zone transfers");
    } else if (needed_count == 1) {
        merged.has_weakness = true;
        merged.words = marked_format(
            MARKED ", as it should. Consider a secondary: %.60s is the zone's only name server",
            MARKED_ARGS(marked_cut(chosen->words, 120)), servers->items[0].name);
    }
    return merged;
}

static void free_each(uv_handle_t *grace) {
    free(grace->data);
}

void each_server_cancel(struct each_server *each) {
    for (uint32_t i = 0; i < ZONE_SERVER_MAX; i++) {
        if (each->asked[i].query != NULL) {
            zone_query_cancel(each->asked[i].query);
        }
    }
    uv_close((uv_handle_t *)&each->grace, free_each);
}

static void finish(uv_timer_t *grace) {
    struct each_server *each = grace->data;
    const struct dns_answers merged = merge_answers(each);
    for (uint32_t i = 0; i < each->servers->count; i++) {
        if (each->asked[i].query == NULL) {
            each->silent_until_ms[i] = 0;
        } else if (each->asked[i].is_awaited) {
            each->silent_until_ms[i] =
                uv_now(grace->loop) +
                (each->servers->items[i].is_optional ? OPTIONAL_SILENT_KEPT_MS : SILENT_KEPT_MS);
        }
    }
    each_server_cancel(each); /* frees `each` only in a later iteration of the loop */
    each->on_answered(each->context, &merged);
}

static void on_server_answered(void *context, const struct dns_answers *answers) {
    struct one_server *server = context;
    struct each_server *each = server->each;
    assert(server->query != NULL && each->open_count > 0);
    server->query = NULL;
    server->answers = *answers;
    each->awaited_count -= server->is_awaited;
    each->has_answer = each->has_answer || !is_silent(answers);
    if (--each->open_count == 0 || (each->awaited_count == 0 && each->has_answer)) {
        finish(&each->grace);
    } else if (each->has_answer && !uv_is_active((uv_handle_t *)&each->grace)) {
        (void)uv_timer_start(&each->grace, finish, GRACE_MS, 0);
    }
}

struct each_server *each_server_ask(uv_loop_t *loop, const struct server_list *servers,
                                    uint64_t silent_until_ms[ZONE_SERVER_MAX], ask_server_cb ask,
                                    zone_answered_cb on_answered, void *context) {
    assert(servers->count <= ZONE_SERVER_MAX);
    struct each_server *each = allocate_zeroed(sizeof *each);
    each->servers = servers;
    each->silent_until_ms = silent_until_ms;
    each->on_answered = on_answered;
    each->context = context;
    each->open_count = servers->count;
    (void)uv_timer_init(loop, &each->grace);
    each->grace.data = each;
    for (uint32_t i = 0; i < servers->count; i++) {
        each->asked[i].each = each;
        each->asked[i].is_awaited = uv_now(loop) >= silent_until_ms[i];
        each->awaited_count += each->asked[i].is_awaited;
        each->asked[i].query = ask(context, i, on_server_answered, &each->asked[i]);
    }
    return each;
}

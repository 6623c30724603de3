/* Answers queries. The leader answers after a barrier, so its answers are linearizable. If no
 * leader is reachable and the client allows a stale answer, this node answers from its own
 * state. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/json.h"
#include "base/advice.h"
#include "base/guess.h"
#include "base/text.h"
#include "explain/adoption.h"
#include "explain/documents.h"
#include "explain/group.h"
#include "explain/past.h"
#include "explain/preview.h"
#include "explain/ready.h"
#include "explain/words.h"
#include "explain/report.h"
#include "server_private.h"

bool request_only_asks(const Noctua__Request *message) {
    switch (message->body_case) {
    case NOCTUA__REQUEST__BODY_BACKUP:
    case NOCTUA__REQUEST__BODY_HELLO:
    case NOCTUA__REQUEST__BODY_QUERY:
    case NOCTUA__REQUEST__BODY_SPEC_GET:
    case NOCTUA__REQUEST__BODY_WATCH:
        return true;
    case NOCTUA__REQUEST__BODY_MOVE:
        return message->move->dry_run;
    case NOCTUA__REQUEST__BODY_SPEC_APPLY:
        return message->spec_apply->dry_run;
    case NOCTUA__REQUEST__BODY_RUN:
        return message->run->dry_run;
    default:
        return false;
    }
}

bool request_fail_unknown(struct operator_request *request, const char *error_code,
                          const char *kind, const char *wrong, const char *const *known,
                          uint32_t count) {
    char words[GUESS_SIZE];
    return request_fail(request, EXIT_CODE_USAGE, error_code, "%s",
                        guess_sentence(kind, wrong, known, count, words));
}

uint32_t request_find_region(struct operator_request *request, const struct facts *facts,
                             const char *name) {
    const struct spec *spec = &facts->state->spec;
    const char *names[REGION_MAX];
    for (uint32_t i = 0; i < spec->region_count; i++) {
        names[i] = spec->regions[i].name;
        if (text_equal(names[i], name)) {
            return i;
        }
    }
    request_fail_unknown(request, core_error_name(CORE_NO_REGION), "region", name, names,
                         spec->region_count);
    return NONE_INDEX;
}

uint32_t request_find_service(struct operator_request *request, const struct facts *facts,
                              const char *name) {
    const struct state *state = facts->state;
    uint32_t service = state_find_service(state, name);
    if (service != NONE_INDEX) {
        return service;
    }
    if (name[0] != '\0') {
        const char *names[SERVICE_MAX];
        for (uint32_t i = 0; i < state->spec.service_count; i++) {
            names[i] = state->spec.services[i].name;
        }
        request_fail_unknown(request, "NO_SERVICE", "service", name, names,
                             state->spec.service_count);
    } else if (state->spec.service_count == 1) {
        return 0;
    } else if (state->spec.service_count == 0) {
        request_fail(request, EXIT_CODE_USAGE, "NO_SERVICE", "there is no service yet. First: %s",
                     ADVICE(spec_apply));
    } else {
        request_fail(request, EXIT_CODE_USAGE, "NO_SERVICE",
                     "there are %" PRIu32 " services: name one", state->spec.service_count);
    }
    return NONE_INDEX;
}

bool request_check_service(struct operator_request *request, const struct facts *facts,
                           const char *name) {
    return name[0] == '\0' || request_find_service(request, facts, name) != NONE_INDEX;
}

static json_t *address_text(const char *host, int port) {
    return document_format(strchr(host, ':') != NULL ? "[%s]:%d" : "%s:%d", host, port);
}

/* Lists the nodes' addresses. `region` is null for a node outside the group. `endpoint` assumes
 * that every node's two ports lie as far apart as this node's. */
static json_t *list_peers(const struct facts *facts) {
    json_t *rows = json_array();
    for (uint32_t i = 0; i < facts->peer_count; i++) {
        const struct peer_facts *peer = &facts->peers[i];
        uint32_t n = state_find_node_name(facts->state, peer->name);
        json_t *row = json_object();
        document_set(row, "name", document_text(peer->name));
        document_set(row, "region",
                     n == NONE_INDEX ? NULL : json_string(facts->state->nodes[n].region));
        document_set(row, "address", address_text(peer->host, peer->port));
        document_set(row, "endpoint",
                     address_text(peer->host, peer->port + facts->api_port_offset));
        (void)json_array_append_new(rows, row);
    }
    return rows;
}

static void answer_version(struct operator_request *request, const struct facts *facts) {
    struct answer answer = {.document = document_version(facts),
                            .index = facts->state->applied_index,
                            .stale = request->is_stale};
    document_set(answer.document, "peers", list_peers(facts));
    request_answer(request, &answer);
}

static void note_age(struct operator_request *request, const struct facts *facts) {
    char age[DURATION_TEXT_SIZE] = "";
    uint64_t age_ms = facts_age_ms(facts);
    bool is_known = age_ms != UINT64_MAX;
    request->lacks_quorum = facts_lacks_quorum(facts);
    (void)duration_format(age_ms, age);
    (void)snprintf(request->age, sizeof request->age, "%s: this is what %s %s %s%s",
                   request->lacks_quorum ? "no quorum" : "no leader answered", facts->node,
                   facts->is_from_disk ? "has on its disk from" : "knew",
                   is_known ? age : "before it started", is_known ? " ago" : "");
}

static void say_age(const struct operator_request *request, const struct facts *facts,
                    struct answer *answer) {
    json_t *document = answer->document;
    bool says_itself = json_object_get(document, "concerns") != NULL &&
                       json_object_get(document, "services") != NULL;
    document_set(document, "stale", document_bool(true));
    document_set(document, "age_ms", document_known(facts_age_ms(facts)));
    if (!says_itself || facts->is_from_disk) {
        (void)TEXT_COPY(answer->message, request->age);
    }
}

/* Sends a document that people read. A stale answer says how old it is; the document of `status`
 * says that itself. Without a quorum, the exit code is a failure. */
static void answer_people(struct operator_request *request, const struct facts *facts,
                          json_t *document) {
    struct answer answer = {
        .document = document, .index = facts->state->applied_index, .stale = request->is_stale};
    if (request->is_stale) {
        say_age(request, facts, &answer);
    }
    if (request->lacks_quorum) {
        answer.exit_code = EXIT_CODE_UNREACHABLE;
        answer.error_code = "NO_QUORUM";
    }
    request_answer(request, &answer);
}

static void answer_history(struct operator_request *request, const struct facts *facts) {
    const Noctua__QueryRequest *query = request->message->query;
    if (!request_check_service(request, facts, query->service)) {
        return;
    }
    struct history_query wanted = {.service = query->service,
                                   .epoch = query->epoch,
                                   .with_events = true,
                                   .limit = query->limit};
    answer_people(request, facts, document_history(facts, &wanted));
}

static void answer_explain(struct operator_request *request, const struct facts *facts) {
    const Noctua__QueryRequest *query = request->message->query;
    uint32_t service = request_find_service(request, facts, query->service);
    if (service == NONE_INDEX) {
        return;
    }
    uint64_t kept = facts->state->services[service].execution.epoch;
    if (query->epoch != 0 && query->epoch != kept) {
        char epoch[24];
        (void)snprintf(epoch, sizeof epoch, "%" PRIu64, query->epoch);
        request_fail(request, EXIT_CODE_USAGE, "NOT_OPEN",
                     "only the gates of the last move are kept (epoch %" PRIu64 "). Its events: %s",
                     kept, ADVICE(history, facts->state->services[service].name, epoch));
        return;
    }
    answer_people(request, facts, document_explain(facts, service, NULL));
}

static void answer_ready(struct operator_request *request, const struct facts *facts) {
    const Noctua__QueryRequest *query = request->message->query;
    const struct state *state = facts->state;
    uint32_t service = request_find_service(request, facts, query->service);
    if (service == NONE_INDEX) {
        return;
    }
    if (request_fail_under_way(request, facts, service)) {
        return;
    }
    struct move_preview preview;
    uint32_t to = NONE_INDEX;
    if (query->to[0] != '\0') {
        to = request_find_region(request, facts, query->to);
        if (to == NONE_INDEX) {
            return;
        }
    }
    enum core_error error = document_ready_move(facts, service, to, &preview);
    if (error == CORE_NO_REGION && to == state->services[service].active) {
        request_fail(request, outcome_exit_code(error), core_error_name(error),
                     "%s is active in %s already: name another region, or leave --to out",
                     state->services[service].name, query->to);
        return;
    }
    if (error != CORE_OK) {
        request_fail(request, outcome_exit_code(error), core_error_name(error),
                     "%s is not ready: %s", state->services[service].name, core_error_text(error));
        return;
    }
    bool ready = false;
    struct answer answer = {.document = document_ready(facts, &preview, &ready),
                            .index = state->applied_index,
                            .stale = request->is_stale};
    answer.exit_code = ready ? EXIT_CODE_DONE : EXIT_CODE_REFUSED;
    answer.error_code = ready ? "" : "NOT_READY";
    (void)TEXT_COPY(answer.message, json_member_text(answer.document, "summary"));
    request_answer(request, &answer);
}

static void answer_service(struct operator_request *request, const struct facts *facts) {
    uint32_t service = request_find_service(request, facts, request->message->query->service);
    if (service != NONE_INDEX) {
        answer_people(request, facts, document_service(facts, service));
    }
}

static void answer_runs(struct operator_request *request, const struct facts *facts) {
    const Noctua__QueryRequest *query = request->message->query;
    if (!request_check_service(request, facts, query->service)) {
        return;
    }
    if (query->epoch != 0 && state_find_run(facts->state, query->epoch) == NULL) {
        request_fail(request, EXIT_CODE_USAGE, core_error_name(CORE_NO_RUN),
                     "no run %" PRIu64 " is kept. See %s", query->epoch, ADVICE(runs));
        return;
    }
    answer_people(request, facts, document_runs(facts, query->service, query->epoch));
}

static void answer_post_mortem(struct operator_request *request, const struct facts *facts) {
    const Noctua__QueryRequest *query = request->message->query;
    uint32_t service = request_find_service(request, facts, query->service);
    if (service == NONE_INDEX) {
        return;
    }
    const struct service *s = &facts->state->services[service];
    const struct move *move = past_find_move(facts->state, s->name, query->epoch);
    char epoch[24];
    (void)snprintf(epoch, sizeof epoch, "%" PRIu64, query->epoch);
    if (move != NULL) {
        answer_people(request, facts, document_post_mortem(facts, service, move));
    } else if (query->epoch == s->execution.epoch) {
        request_fail(request, EXIT_CODE_USAGE, "NO_MOVE",
                     "history has no end of move %s of %s. Its events: %s", epoch, s->name,
                     ADVICE(history, s->name, epoch));
    } else {
        request_fail(request, EXIT_CODE_USAGE, "NO_MOVE",
                     "no move of %s with epoch %s is kept. See %s", s->name, epoch,
                     ADVICE(history, s->name));
    }
}

static void answer_report(struct operator_request *request, const struct facts *facts) {
    const Noctua__QueryRequest *query = request->message->query;
    if (query->epoch != 0) {
        answer_post_mortem(request, facts);
    } else if (request_check_service(request, facts, query->service)) {
        uint64_t since_ms = query->since_ms < TIME_MAX_MS ? query->since_ms : TIME_MAX_MS;
        answer_people(request, facts, document_report_since(facts, query->service, since_ms));
    }
}

/* Each failover that waits for approval gets the key `may_not`: why this user may not approve it.
 */
static void answer_status(struct operator_request *request, const struct facts *facts) {
    json_t *status = document_status(facts);
    size_t i, k;
    json_t *region, *row;
    json_array_foreach(json_object_get(status, "approvals"), i, region) {
        json_array_foreach(json_object_get(region, "services"), k, row) {
            document_set(row, "may_not",
                         request_why_not_allowed(request, facts, COMMAND_APPROVE,
                                                 json_member_text(row, "name")));
        }
    }
    answer_people(request, facts, status);
}

static void answer_nodes(struct operator_request *request, const struct facts *facts) {
    answer_people(request, facts, document_nodes(facts));
}

static void answer_adoptions(struct operator_request *request, const struct facts *facts) {
    answer_people(request, facts, document_adoptions(facts));
}

static void answer_query(struct operator_request *request, const struct facts *facts) {
    static const struct {
        const char *what;
        void (*answer)(struct operator_request *request, const struct facts *facts);
    } questions[] = {{"status", answer_status},       {"service", answer_service},
                     {"explain", answer_explain},     {"history", answer_history},
                     {"ready", answer_ready},         {"nodes", answer_nodes},
                     {"version", answer_version},     {"runs", answer_runs},
                     {"report", answer_report},       {"adoption", operator_adoption_answer},
                     {"adoptions", answer_adoptions}, {"taking-back", operator_adoption_answer}};
    const char *what = request->message->query->what;
    for (size_t i = 0; i < ARRAY_LENGTH(questions); i++) {
        if (text_equal(what, questions[i].what)) {
            questions[i].answer(request, facts);
            return;
        }
    }
    request_fail(request, EXIT_CODE_USAGE, "NOT_SUPPORTED",
                 "this node can't answer '%.32s': status, service, explain, history, ready, "
                 "nodes, version, runs or report",
                 what);
}

/* A stale spec is answered with success even without a quorum, because saving the spec is the first
 * step of a recovery. */
static void answer_spec(struct operator_request *request, const struct facts *facts) {
    const Noctua__SpecGetRequest *wanted = request->message->spec_get;
    const struct spec_revision *revision = state_find_revision(facts->state, wanted->index);
    struct answer answer = {.index = facts->state->applied_index, .stale = request->is_stale};
    if (!wanted->history && revision == NULL && wanted->index != 0) {
        request_fail(request, EXIT_CODE_USAGE, "NO_REVISION",
                     "there is no revision %" PRIu64 " (the last %d are kept). See %s",
                     wanted->index, SPEC_REVISION_MAX, ADVICE(spec_history));
        return;
    }
    if (!wanted->history && revision == NULL && request->is_stale) { /* the group may have a spec */
        request_fail(request, EXIT_CODE_REFUSED, "NO_REVISION", "there is no spec yet");
        return;
    }
    answer.document = wanted->history    ? document_revisions(facts)
                      : revision == NULL ? NULL
                                         : document_spec(revision);
    if (request->is_stale) {
        say_age(request, facts, &answer);
    }
    request_answer(request, &answer);
}

static void answer_now(struct operator_request *request, bool stale) {
    const struct operator_calls *calls = &request->server->calls;
    struct facts facts;
    request->is_stale = stale;
    /* A watch and a command's ID need a committed index, so these two requests never use the state
     * on disk. */
    bool is_old = stale && request->message->body_case != NOCTUA__REQUEST__BODY_WATCH &&
                  request->message->body_case != NOCTUA__REQUEST__BODY_HELLO;
    (is_old ? calls->shown_facts : calls->facts)(calls->context, &facts);
    if (is_old) {
        note_age(request, &facts);
    }
    /* Queries show the damage. People would keep or act on any other answer, such as a spec. */
    if (facts.is_damaged && request->message->body_case != NOCTUA__REQUEST__BODY_HELLO &&
        request->message->body_case != NOCTUA__REQUEST__BODY_QUERY) {
        request_fail(request, EXIT_CODE_UNREACHABLE, "NOT_LEADER",
                     "the state of %s is damaged: ask another node", facts.node);
        return;
    }
    switch (request->message->body_case) {
    case NOCTUA__REQUEST__BODY_HELLO:
        answer_version(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_QUERY:
        answer_query(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_SPEC_GET:
        answer_spec(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_BACKUP:
        operator_backup_answer(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_WATCH:
        watch_begin(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_MOVE:
        operator_move_preview(request, &facts);
        break;
    case NOCTUA__REQUEST__BODY_RUN:
        operator_run_preview(request, &facts);
        break;
    default:
        operator_spec_preview(request, &facts);
        break;
    }
}

static void on_barrier(void *context, enum error_code error) {
    struct operator_request *request = context;
    if (!request_resume(request)) {
        return;
    }
    if (error == ERROR_OK) {
        answer_now(request, false);
    } else if (request->message->allow_stale) {
        answer_now(request, true);
    } else {
        request_fail_not_leader(request);
    }
    request_end(request);
}

void query_begin(struct operator_request *request) {
    struct facts facts = server_facts(request->server);
    if (facts.leads) {
        request->waiting = true;
        request->server->calls.barrier(request->server->calls.context, on_barrier, request);
    } else if (pass_on(request, &facts)) {
        return;
    } else if (request->message->allow_stale) {
        answer_now(request, true);
    } else {
        request_fail_not_leader(request);
    }
}

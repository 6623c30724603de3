/* The person on call in a night with --on-call, who types exactly the command of the newest page.
 * If that command only shows something, the person types the first choice of `explain`, unless that
 * choice is to wait, or demands knowledge that Noctua lacks. As docs/3am.md says, a move is stopped
 * only if users are served, and the two overrides that can lose data need more than a page's word.
 *
 * A command that Noctua still advises must be accepted. The score judges what follows. */
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "explain/concerns.h"
#include "explain/documents.h"
#include "machine/parts.h"
#include "people_private.h"

#define READING_US (8 * SIM_SECOND) /* from a page to its command */
#define HOLD_MS 1800000             /* --for 30m */
#define RERUN_MAX 2 /* the page says that the old region must stay up, and it may flap for ever */
#define WORD_MAX 24

struct typed {
    struct sim_node *node;
    char line[CONCERN_TEXT_SIZE];
    bool is_advised; /* the leader gives the same advice now */
    char copy[CONCERN_TEXT_SIZE];
    const char *words[WORD_MAX]; /* behind "noctuactl"; "" behind the last */
};

static void split(struct typed *typed) {
    char *rest;
    (void)TEXT_COPY(typed->copy, typed->line);
    (void)strtok_r(typed->copy, " ", &rest);
    for (size_t i = 0; i < WORD_MAX; i++) {
        const char *word = strtok_r(NULL, " ", &rest);
        typed->words[i] = word == NULL ? "" : word;
    }
}

static bool is_one_of(const struct typed *typed, const char *list) {
    char word[NAME_SIZE] = "";
    (void)TEXT_APPEND(word, " %s ", typed->words[0]);
    return strstr(list, word) != NULL;
}

static const char *value_of(const struct typed *typed, const char *option) {
    for (size_t i = 0; i + 1 < WORD_MAX; i++) {
        if (text_equal(typed->words[i], option)) {
            return typed->words[i + 1];
        }
    }
    return "";
}

static void look_for_advice(void *context, const struct concern *concern) {
    struct typed *typed = context;
    typed->is_advised |= !concern->hidden && (text_equal(concern->command, typed->line) ||
                                              strstr(concern->sentence, typed->line) != NULL);
}

/* Replaces the line by the first choice of `explain`. False: there is nothing to type. */
static bool ask_explain(struct typed *typed, const struct facts *facts) {
    json_t *explain = document_explain(facts, 0, NULL);
    const json_t *first = json_array_get(json_object_get(explain, "choice_parts"), 0);
    const char *command = json_string_value(json_object_get(first, "command"));
    const char *words = json_string_value(json_object_get(first, "words"));
    bool needs_knowledge = words != NULL && text_starts_with(words, "only if you know");
    (void)TEXT_COPY(typed->line, command == NULL || needs_knowledge ? "" : command);
    json_decref(explain);
    typed->is_advised = true;
    split(typed);
    return typed->line[0] != '\0';
}

static void send_command(const struct typed *typed, enum people_wish wish,
                         const struct command *command) {
    struct sim *sim = typed->node->sim;
    struct command *copy = malloc(sizeof *copy);
    if (copy == NULL) {
        abort();
    }
    *copy = *command;
    sim->night.changed_us = sim->now_us;
    sim->must_be_accepted = typed->is_advised;
    people_ask(typed->node, wish, true, copy, NULL);
    sim->must_be_accepted = false;
}

static void type_operation(const struct typed *typed, const struct facts *facts,
                           enum execution_kind kind, struct command *command) {
    struct sim *sim = typed->node->sim;
    struct move_preview preview;
    const char *name = value_of(typed, "--to");
    uint32_t to = name[0] != '\0' ? spec_find_region(&facts->state->spec, name)
                                  : facts->state->services[0].active;
    uint32_t skip = 0;
    for (size_t i = 0; i + 1 < WORD_MAX; i++) {
        bool skips = text_equal(typed->words[i], "--skip");
        skip |= skips ? GATE_BIT(gate_from_word(typed->words[i + 1])) : 0;
    }
    if (preview_move(facts, 0, kind, to, skip, &preview) != CORE_OK || preview.failing != 0) {
        if (typed->is_advised) {
            sim_broken(sim, ADVICE_IS_ACCEPTED, "the preview refuses %s", typed->line);
        }
        return;
    }
    command->kind = execution_kind_is_of_admin(kind) ? COMMAND_ADOPT : COMMAND_MOVE;
    preview_to_command(facts->state, &preview, &command->move);
    sim->night.orders += execution_kind_moves(kind);
    send_command(typed, kind == EXECUTION_SWITCHOVER ? WISH_SWITCHOVER : WISH_FAILOVER, command);
}

static void type_override(const struct typed *typed, const struct facts *facts,
                          enum override_kind kind, bool ends, struct command *command) {
    bool has_region = kind == OVERRIDE_MAINTENANCE;
    const char *service = typed->words[1 + has_region];
    command->kind = ends ? COMMAND_OVERRIDE_END : COMMAND_OVERRIDE;
    command->override.kind = kind;
    command->override.until_ms = ends || kind == OVERRIDE_PAUSE ? 0 : facts->wall_ms + HOLD_MS;
    (void)TEXT_COPY(command->override.service, service[0] == '-' ? "" : service);
    (void)TEXT_COPY(command->override.region, has_region ? typed->words[1] : "");
    send_command(typed, ends ? WISH_END : WISH_VETO, command);
}

/* Returns false if the simulator doesn't know the command. */
static bool type_line(const struct typed *typed, const struct facts *facts,
                      struct command *command) {
    static const struct {
        const char *word;
        enum execution_kind kind;
    } operations[] = {{"failover", EXECUTION_FAILOVER},
                      {"switchover", EXECUTION_SWITCHOVER},
                      {"repair", EXECUTION_REPAIR},
                      {"adopt", EXECUTION_ADOPT}};
    static const char *const overrides[OVERRIDE_KIND_COUNT][2] = {
        [OVERRIDE_VETO] = {"veto", "unveto"},
        [OVERRIDE_PAUSE] = {"pause", "resume"},
        [OVERRIDE_MAINTENANCE] = {"maintenance", "unmaintenance"}};
    const struct service *s = &facts->state->services[0];
    for (size_t i = 0; i < ARRAY_LENGTH(operations); i++) {
        if (text_equal(typed->words[0], operations[i].word)) {
            type_operation(typed, facts, operations[i].kind, command);
            return true;
        }
    }
    for (unsigned i = 0; i < 2 * OVERRIDE_KIND_COUNT; i++) {
        if (text_equal(typed->words[0], overrides[i / 2][i % 2])) {
            type_override(typed, facts, (enum override_kind)(i / 2), i % 2 == 1, command);
            return true;
        }
    }
    if (is_one_of(typed, " approve ")) {
        command->kind = COMMAND_APPROVE;
        command->choice.epoch = s->epoch + 1;
        (void)TEXT_COPY(command->choice.service, typed->words[1]);
        (void)TEXT_COPY(command->choice.to, value_of(typed, "--to"));
        send_command(typed, WISH_APPROVE, command);
        return true;
    }
    if (is_one_of(typed, " cancel ")) {
        command->kind = COMMAND_CANCEL;
        command->choice.epoch = s->execution.epoch;
        (void)TEXT_COPY(command->choice.service, typed->words[1]);
        send_command(typed, WISH_CANCEL, command);
        return true;
    }
    if (is_one_of(typed, " run ")) {
        const struct spec_service *spec = &facts->state->spec.services[0];
        command->kind = COMMAND_RUN;
        command->run.spec_index = facts->state->spec_index;
        command->run.hold_until_ms = run_hold_end_ms(
            &spec->runbooks[spec_find_runbook(spec, typed->words[2])], facts->wall_ms);
        (void)TEXT_COPY(command->run.service, typed->words[1]);
        (void)TEXT_COPY(command->run.runbook, typed->words[2]);
        send_command(typed, WISH_RUN, command);
        return true;
    }
    return false;
}

static void heed(struct typed *typed, const struct facts *facts) {
    static const char shows[] = " status explain watch capacity runs ready nodes history ";
    static struct command command;
    struct sim *sim = typed->node->sim;
    concerns_each(facts, look_for_advice, typed);
    split(typed);
    sim_say(sim, "night", "the person on call reads: %s", typed->line);
    if (is_one_of(typed, shows) && (!ask_explain(typed, facts) || is_one_of(typed, shows))) {
        return;
    }
    if ((is_one_of(typed, " veto pause maintenance ") && !score_serves_all()) ||
        strstr(typed->line, "--declare-dead") != NULL ||
        strstr(typed->line, "--skip replication_lag") != NULL) {
        return;
    }
    /* Such a page says to move the service only if users aren't served. */
    if (facts->state->services[0].ruling.url_works && is_one_of(typed, " failover ") &&
        score_serves_all()) {
        return;
    }
    if (is_one_of(typed, " run ") && sim->night.reruns++ >= RERUN_MAX) {
        return;
    }
    sim_say(sim, "night", "the person on call types: %s", typed->line);
    memset(&command, 0, sizeof command);
    if (!type_line(typed, facts, &command)) {
        sim_broken(sim, ADVICE_IS_ACCEPTED, "typing.c must learn to type %s", typed->line);
    }
}

static void on_typed(void *context) {
    struct typed typed = *(struct typed *)context;
    struct facts facts;
    const struct operator_calls *calls = &typed.node->api->calls;
    free(context);
    calls->facts(calls->context, &facts);
    if (facts.leads) {
        heed(&typed, &facts);
    }
}

void people_type_newest_page(struct sim *sim) {
    struct sim_node *leader = people_leader(sim);
    uint64_t sent_us;
    const char *command = pages_newest_command(sim->pages, &sent_us);
    if (leader == NULL || sent_us <= sim->night.heeded_us || sim->now_us < sent_us + READING_US) {
        return;
    }
    struct typed *typed = calloc(1, sizeof *typed);
    if (typed == NULL) {
        abort();
    }
    sim->night.heeded_us = sent_us;
    typed->node = leader;
    (void)TEXT_COPY(typed->line, command);
    sim_at_node(leader, sim->now_us, on_typed, typed, true);
}

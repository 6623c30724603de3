#include "pages.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "main/node.h"
#include "world.h"

#define KEY_MAX 128
#define ANSWER_US (50 * SIM_MS)
#define LISTED_US (3 * SIM_SECOND)      /* a leader sends its open alarms every 2 s */
#define PAGED_AGAIN_US (5 * SIM_SECOND) /* from a late end to the next beginning */
#define ANNOUNCED_US (100 * SIM_SECOND)
#define AWAKE_US (610 * SIM_SECOND)
#define NO_ANSWER_US (3 * SIM_SECOND)
/* A retry after a minute; or a node that has just started waits for its probes. */
#define ENDS_WITHIN_US (70 * SIM_SECOND)

struct received {
    char key[KEY_MAX], service[NAME_SIZE];
    char summary[2 * REASON_SIZE]; /* of its first beginning */
    char said[8 * REASON_SIZE];    /* the summaries since it was last closed, as far as they fit */
    char command[2 * REASON_SIZE]; /* with which its last beginning ended */
    uint64_t command_us;           /* when that command was first sent in this incident */
    enum alarm alarm;
    bool is_open;
    uint64_t epoch;                /* of the service when the last beginning arrived */
    const struct sim_node *lister; /* the last leader that held the alarm */
    uint64_t heirs[SIM_NODE_MAX];  /* the life in which each node heard of it from a leader */
    uint32_t senders;  /* bits of the nodes that have sent its beginning since it was last closed */
    uint64_t begun_us; /* when the last beginning arrived; 0: none has */
    uint64_t ended_us; /* when the end of an open incident last arrived; 0: none has */
    uint64_t held_us;  /* when a node last held its alarm, or faults were on */
};

struct sim_pages {
    struct sim *sim;
    struct received received[ALARM_COUNT * (WORLD_SERVICE_MAX + SIM_NODE_MAX)];
    uint32_t count;
    uint64_t woken_us; /* when an urgent incident last opened */
};

struct sim_pages *pages_create(struct sim *sim) {
    struct sim_pages *pages = calloc(1, sizeof *pages);
    if (pages == NULL) {
        abort();
    }
    pages->sim = sim;
    return pages;
}

void pages_destroy(struct sim_pages *pages) {
    free(pages);
}

bool pages_are_reached(const struct sim_node *node) {
    return node->sim->now_us >= node->sim->region_cut_until_us[world_region_of(node)];
}

static const char *text_of(const json_t *body, const char *key) {
    const char *text = json_string_value(json_object_get(body, key));
    return text == NULL ? "" : text;
}

static struct received *find(struct sim_pages *pages, const char *key) {
    for (uint32_t i = 0; i < pages->count; i++) {
        if (text_equal(pages->received[i].key, key)) {
            return &pages->received[i];
        }
    }
    return NULL;
}

static struct received *add(struct sim_pages *pages, const json_t *body) {
    if (pages->count == ARRAY_LENGTH(pages->received)) {
        abort();
    }
    struct received *received = &pages->received[pages->count++];
    (void)TEXT_COPY(received->key, text_of(body, "key"));
    (void)TEXT_COPY(received->service, text_of(body, "service"));
    (void)TEXT_COPY(received->summary, text_of(body, "summary"));
    received->alarm = ALARM_NONE + 1;
    while (!text_equal(alarm_word(received->alarm), text_of(body, "alarm"))) {
        received->alarm++;
    }
    return received;
}

static const struct execution *find_execution(struct sim *sim, const struct received *received) {
    const struct state *state = world_newest_state(sim);
    uint32_t s = state == NULL ? NONE_INDEX : state_find_service(state, received->service);
    return s == NONE_INDEX ? NULL : &state->services[s].execution;
}

static void note_beginning(struct received *received, const struct sim_node *node,
                           const char *summary) {
    const struct execution *execution = find_execution(node->sim, received);
    size_t used = strlen(received->said);
    const char *command = "";
    for (const char *at = summary; (at = strstr(at, "noctuactl ")) != NULL; at++) {
        command = at;
    }
    if (!received->is_open || !text_equal(command, received->command)) {
        (void)TEXT_COPY(received->command, command);
        received->command_us = node->sim->now_us;
    }
    (void)snprintf(received->said + used, sizeof received->said - used, "%s\n", summary);
    received->senders |= UINT32_C(1) << node->place;
    received->begun_us = node->sim->now_us;
    received->epoch = execution == NULL ? 0 : execution->epoch;
}

static void note_end(struct received *received, uint64_t now_us) {
    received->ended_us = received->is_open ? now_us : received->ended_us;
    received->said[0] = '\0';
    received->senders = 0;
    memset(received->heirs, 0, sizeof received->heirs);
}

/* A pager calls a person only for an incident that opens as urgent. In a night, all nodes reach the
 * receiver, so a page about an outage may wait only if that person was called lately. */
static void judge_urgency(struct sim_pages *pages, const struct received *received,
                          const json_t *body) {
    struct sim *sim = pages->sim;
    const struct execution *execution = find_execution(sim, received);
    if (received->is_open || !sim->night.is_scored || execution == NULL) {
        return;
    }
    if (text_equal(text_of(body, "urgency"), "now")) {
        pages->woken_us = sim->now_us;
        return;
    }
    bool is_move = received->alarm == ALARM_MOVING && execution->automatic;
    bool is_call = (ALARM_BIT(received->alarm) & CALLS_FOR_HELP) != 0;
    uint64_t asleep_us = pages->woken_us == 0 ? UINT64_MAX : sim->now_us - pages->woken_us;
    bool is_known = (pages_about(pages, received->service, sim->now_us) & CALLS_FOR_HELP) != 0;
    if ((is_move && asleep_us > ANNOUNCED_US) || (is_call && !is_known && asleep_us > AWAKE_US)) {
        sim_broken(sim, "somebody is woken", "%s isn't urgent, and nobody was woken lately",
                   received->key);
    }
}

/* A node knows only that it has tried to send a beginning, so a try counts as one. */
static void receive(struct sim_pages *pages, const struct sim_node *node, const json_t *body) {
    struct sim *sim = pages->sim;
    struct received *received = find(pages, text_of(body, "key"));
    bool begins = text_equal(text_of(body, "action"), "trigger");
    if (received == NULL && !begins) {
        sim_broken(sim, "no end of an alarm that never began", "%s ends %s", node->name,
                   text_of(body, "key"));
    }
    received = received == NULL ? add(pages, body) : received;
    /* A person resolves the incidents that an old node opens before it is told to stop. */
    if (!pages_are_reached(node) || (node->is_of_lost_group && begins)) {
        return;
    }
    sim_say(sim, "pages", "%s %s: %s", text_of(body, "action"), received->key,
            text_of(body, "summary"));
    if (begins) {
        judge_urgency(pages, received, body);
        note_beginning(received, node, text_of(body, "summary"));
        if (text_equal(received->service, world_services[0])) {
            score_hear_page(sim, text_of(body, "summary"));
        }
    } else {
        note_end(received, sim->now_us);
    }
    received->is_open = begins;
    received->held_us = sim->now_us;
}

struct answer {
    bool has_arrived;
    sim_reply_function function;
    void *context;
};

static void on_answer(void *context) {
    const struct answer answer = *(struct answer *)context;
    struct sim_reply reply = {.body = "", .etag = ""};
    free(context);
    if (answer.has_arrived) {
        reply.sent = true;
        reply.status = 202;
    } else {
        error_fill(&reply.error, ERROR_TIMEOUT, "no connection");
    }
    answer.function(answer.context, &reply);
}

void pages_send(struct sim_pages *pages, struct sim_node *node, const struct sim_request *request,
                sim_reply_function function, void *context) {
    json_t *body = json_loadb(request->body, request->body_bytes, 0, NULL);
    struct answer *answer = malloc(sizeof *answer);
    if (body == NULL || answer == NULL) {
        abort();
    }
    receive(pages, node, body);
    judge_reasons(node, text_of(body, "service"));
    json_decref(body);
    *answer = (struct answer){pages_are_reached(node), function, context};
    sim_at_node(node, pages->sim->now_us + (answer->has_arrived ? ANSWER_US : NO_ANSWER_US),
                on_answer, answer, true);
}

uint64_t pages_last_us(const struct sim_pages *pages, const char *service, enum alarm alarm) {
    for (uint32_t i = 0; i < pages->count; i++) {
        if (pages->received[i].alarm == alarm && text_equal(pages->received[i].service, service)) {
            return pages->received[i].begun_us;
        }
    }
    return 0;
}

uint64_t pages_about(const struct sim_pages *pages, const char *service, uint64_t since_us) {
    uint64_t alarms = 0;
    for (uint32_t i = 0; i < pages->count; i++) {
        const struct received *received = &pages->received[i];
        bool is_recent = received->ended_us > since_us;
        if (text_equal(received->service, service) && (received->is_open || is_recent)) {
            alarms |= ALARM_BIT(received->alarm);
        }
    }
    return alarms;
}

uint64_t pages_of_outage(const struct sim_pages *pages, const char *service, uint64_t since_us) {
    uint64_t lately_us = pages->sim->now_us - PAGED_AGAIN_US;
    bool is_young = pages->sim->now_us < since_us + PAGED_AGAIN_US;
    uint64_t alarms = pages_about(pages, service, is_young ? since_us : lately_us);
    for (uint32_t i = 0; i < pages->count; i++) {
        const struct received *received = &pages->received[i];
        if (text_equal(received->service, service) && received->begun_us >= since_us) {
            alarms |= ALARM_BIT(received->alarm);
        }
    }
    return alarms;
}

static bool is_held_by(const struct sim_node *node, const char *service, enum alarm alarm) {
    return node_state(node) != NULL &&
           (incidents_alarms(&node->daemon->alarms.incidents, service) & ALARM_BIT(alarm)) != 0;
}

bool pages_is_held(const struct sim *sim, const char *service, enum alarm alarm) {
    for (uint32_t n = 0; n < sim->node_count; n++) {
        if (is_held_by(&sim->nodes[n], service, alarm)) {
            return true;
        }
    }
    return false;
}

bool pages_mention(const struct sim_pages *pages, const char *service, const char *words) {
    for (uint32_t i = 0; i < pages->count; i++) {
        const struct received *received = &pages->received[i];
        if (text_equal(received->service, service) && strstr(received->said, words) != NULL) {
            return true;
        }
    }
    return false;
}

const char *pages_text(const struct sim_pages *pages, enum alarm alarm) {
    for (uint32_t i = 0; i < pages->count; i++) {
        if (pages->received[i].alarm == alarm) {
            return pages->received[i].summary;
        }
    }
    return "";
}

const char *pages_newest_command(const struct sim_pages *pages, uint64_t *ret_sent_us) {
    const char *command = "";
    *ret_sent_us = 0;
    for (uint32_t i = 0; i < pages->count; i++) {
        const struct received *received = &pages->received[i];
        if (received->is_open && received->command[0] != '\0' &&
            received->command_us >= *ret_sent_us) {
            *ret_sent_us = received->command_us;
            command = received->command;
        }
    }
    return command;
}

void pages_forget_sender(struct sim_pages *pages, const struct sim_node *node) {
    for (uint32_t i = 0; i < pages->count; i++) {
        struct received *received = &pages->received[i];
        if (received->senders == UINT32_C(1) << node->place) {
            note_end(received, pages->sim->now_us);
            received->is_open = false;
        }
        received->senders &= ~(UINT32_C(1) << node->place);
    }
}

/* The followers inherit an alarm that the leader lists, until that leader stops listing it. */
static void note_heirs(struct sim *sim, struct received *received, const struct sim_node *leader) {
    if (!is_held_by(leader, received->service, received->alarm)) {
        if (received->lister == leader) {
            memset(received->heirs, 0, sizeof received->heirs);
        }
        return;
    }
    received->lister = leader;
    if (sim->now_us - received->begun_us < LISTED_US) {
        return;
    }
    for (uint32_t n = 0; n < sim->node_count; n++) {
        const struct sim_node *node = &sim->nodes[n];
        if (node != leader && sim->now_us - sim->truth.unwell_us[n] >= LISTED_US) {
            received->heirs[n] = node->life;
        }
    }
}

/* Limits (docs/reference/alarms.md): an alarm stays open while every node that knows of it is down,
 * or can't reach the receiver. */
static bool may_stay_open(const struct sim *sim, const struct received *received) {
    bool can_end = false;
    for (uint32_t n = 0; n < sim->node_count; n++) {
        const struct sim_node *node = &sim->nodes[n];
        bool is_running = node_state(node) != NULL;
        bool is_heir = is_running && received->heirs[n] != 0 && received->heirs[n] == node->life;
        /* The next leader ends what a leader judges. Other alarms wait for their node's return. */
        bool is_sender = (received->senders >> n & 1) != 0 &&
                         (is_running || alarm_judge(received->alarm) == ALARM_BY_LEADER);
        bool can_send = node->wanted && !node->has_lost_storage && pages_are_reached(node);
        can_end = can_end || ((is_sender || is_heir) && can_send);
    }
    return !can_end || pages_is_held(sim, received->service, received->alarm);
}

/* The leader reads a service's targets again only after its move, and only if they answer. */
static bool waits_for_reading(struct sim *sim, const struct received *received) {
    const struct state *state = world_newest_state(sim);
    uint32_t s = state_find_service(state, received->service);
    uint64_t of_records = ALARM_BIT(ALARM_RECORDS_ELSEWHERE) | ALARM_BIT(ALARM_FOREIGN_CHANGE) |
                          ALARM_BIT(ALARM_NOT_READY);
    bool is_silent = (ALARM_BIT(received->alarm) & of_records) != 0 &&
                     (sim->now_us < sim->target_dead_until_us ||
                      (world_with(sim, WITH_LATCH) && !judge_is_up(sim, LATCH_REGION)));
    return alarm_judge(received->alarm) == ALARM_BY_LEADER && s != NONE_INDEX &&
           (is_silent || execution_is_open(&state->services[s].execution));
}

/* `move_stopped` may stay open until its move ends (docs/reference/alarms.md). An undo or a
 * redirection belongs to that move. */
static bool waits_for_move(struct sim *sim, const struct received *received) {
    const struct execution *execution = find_execution(sim, received);
    if (received->alarm != ALARM_MOVE_STOPPED || execution == NULL) {
        return false;
    }
    bool is_turn = execution->turn == TURN_UNDO || execution->turn == TURN_REDIRECT;
    return execution_kind_moves(execution->kind) && execution_is_moving(execution) &&
           (execution->epoch == received->epoch || is_turn);
}

void pages_judge_ends(struct sim_pages *pages) {
    struct sim *sim = pages->sim;
    /* Only a node with a quorum ends an incident, and it must reach the receiver for that. */
    const struct sim_node *leader = people_leader(sim);
    bool is_calm = !sim->faults_on && leader != NULL && pages_are_reached(leader);
    for (uint32_t i = 0; i < pages->count; i++) {
        struct received *received = &pages->received[i];
        if (received->is_open && leader != NULL) {
            note_heirs(sim, received, leader);
        }
        if (!received->is_open || !is_calm || may_stay_open(sim, received) ||
            waits_for_reading(sim, received) || waits_for_move(sim, received)) {
            received->held_us = sim->now_us;
        } else if (sim->now_us - received->held_us > ENDS_WITHIN_US) {
            sim_broken(sim, "every alarm ends", "%s is open, and no node has held it for %llu s",
                       received->key, (unsigned long long)(ENDS_WITHIN_US / SIM_SECOND));
        }
    }
}

/* --- notify's alarm_receivers.c, incident_file.c, incident_saver.c and last_word.c --- */

void alarms_configure(struct alarms *alarms) {
    static const struct pager_receivers receivers = {.webhook_url = PAGES_URL};
    pager_configure(alarms->pager, &receivers);
}

enum error_code incident_file_read(const struct node_config *config, struct buffer *out,
                                   struct error *error) {
    const char *text = disk_own()->incidents;
    (void)config, (void)error;
    if (text[0] == '\0') { /* a new directory */
        codec_begin_incidents(out);
        codec_end_incidents(out);
    } else {
        buffer_append_text(out, text);
    }
    return ERROR_OK;
}

enum error_code incident_file_save(const struct node_config *config, const struct buffer *text,
                                   struct error *error) {
    (void)config, (void)error;
    if (!TEXT_COPY(disk_own()->incidents, text->data)) {
        abort();
    }
    return ERROR_OK;
}

void last_word_prepare(const struct node_config *config) {
    (void)config;
}

void last_word_clear_mark(const struct node_config *config) {
    (void)config;
}

bool last_word_has_mark(const struct node_config *config) {
    (void)config;
    return false;
}

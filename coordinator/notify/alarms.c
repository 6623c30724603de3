/* A node's round of paging. The concerns that have an alarm (explain/concerns.h) become incidents
 * (notify/incidents.h). An incident ends when this node can tell that its cause is gone. */
#include "notify/alarms.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "explain/concern.h"
#include "explain/concerns.h"
#include "explain/group.h"
#include "explain/users.h"

/* A node can judge these alarms without a quorum, and before it has caught up. */
#define OWN_ALARMS                                                                                 \
    (ALARM_BIT(ALARM_NO_QUORUM) | ALARM_BIT(ALARM_DOWN) | ALARM_BIT(ALARM_CERTIFICATE) |           \
     ALARM_BIT(ALARM_STATE_DAMAGED))

struct alarm_round {
    struct alarms *alarms;
    const struct facts *facts;
    uint64_t judged; /* the alarms that this round looks for, as bits */
};

static bool has_quorum(const struct facts *facts) {
    return facts_quorum_state(facts) != QUORUM_LOST;
}

/* Returns whether this node can judge the alarm for the group and for every service. */
static bool can_judge_all_services(const struct facts *facts, enum alarm alarm) {
    bool can = concerns_can_tell(facts, alarm, NONE_INDEX);
    for (uint32_t s = 0; can && s < facts->state->spec.service_count; s++) {
        can = concerns_can_tell(facts, alarm, s);
    }
    return can;
}

/* --- the causes that hold now --- */

/* Returns whether so many services may run in the region that they could share one incident. */
static bool is_crowded(const struct state *state, uint32_t region) {
    uint32_t count = 0;
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        count += service_is_managed(&state->services[s]) && spec_may_serve(&state->spec, s, region);
    }
    return count > INCIDENTS_ALONE_MAX;
}

/* Begins a page with what users get, and returns the length of that sentence. */
static size_t say_users(const struct alarm_round *round, const struct concern *concern,
                        char line[PAGER_DETAIL_SIZE]) {
    const struct facts *facts = round->facts;
    const struct incident_list *leaders = &round->alarms->memory.heard;
    uint64_t alarms[SERVICE_MAX] = {0};
    for (uint32_t i = 0; i < leaders->count; i++) { /* only the leader sees some troubles */
        uint32_t service = state_find_service(facts->state, leaders->items[i].key.subject);
        if (service != NONE_INDEX && leaders->items[i].holds) {
            alarms[service] |= ALARM_BIT(leaders->items[i].key.alarm);
        }
    }
    if (concern->service != NONE_INDEX) {
        alarms[concern->service] |= ALARM_BIT(concern->alarm);
    }
    if (alarm_judge(concern->alarm) != ALARM_BY_ONE) {
        users_say(facts, concern->service, alarms, line, PAGER_DETAIL_SIZE);
    }
    return strlen(line);
}

static void note_concern(void *context, const struct concern *concern) {
    const struct alarm_round *round = context;
    const struct state *state = round->facts->state;
    bool of_service = concern->service != NONE_INDEX;
    const char *service = of_service ? state->services[concern->service].name : "";
    if (concern->is_undecided) {
        incidents_skip_service(&round->alarms->incidents, concern->alarm, service);
        return;
    }
    struct incident_cause cause = {.concern = *concern, .leads = round->facts->leads};
    cause.concern.outlook = NULL; /* a cause outlasts the round */
    (void)TEXT_COPY(cause.service, service);
    if (of_service) {
        const struct service *s = &state->services[concern->service];
        cause.url_works = has_quorum(round->facts) && outage_url_works(&s->outage);
        cause.may_have_unseen_writes = s->ruling.may_have_unseen_writes;
    }
    if (of_service && concern->region < state->spec.region_count) {
        (void)TEXT_COPY(cause.region, region_name(state, concern->region));
        cause.is_crowded = is_crowded(state, concern->region);
    }
    size_t length = say_users(round, concern, cause.line);
    cause.statement_length = length + concern_line(round->facts, concern, cause.line + length,
                                                   sizeof cause.line - length);
    incidents_note(&round->alarms->incidents, &cause, round->facts->now_ms);
}

/* Returns the alarms that this round judges, as bits. `not_ready` is expensive to judge, so most
 * rounds skip it. */
static uint64_t choose_alarms(struct alarms *alarms, const struct facts *facts) {
    uint64_t judged = OWN_ALARMS;
    for (enum alarm alarm = ALARM_NONE + 1; alarm < ALARM_COUNT; alarm++) {
        judged |= concerns_can_tell(facts, alarm, NONE_INDEX) ? ALARM_BIT(alarm) : 0;
    }
    uint64_t since_ms = facts->now_ms - alarms->readiness_ms;
    if (since_ms >= PAGING_READINESS_EVERY_MS || since_ms >= facts->page_after.not_ready_ms / 2) {
        alarms->readiness_ms = facts->now_ms;
    } else if ((judged & ALARM_BIT(ALARM_NOT_READY)) != 0) {
        incidents_skip(&alarms->incidents, ALARM_NOT_READY);
        judged &= ~ALARM_BIT(ALARM_NOT_READY);
    }
    return judged;
}

/* --- the end of incidents --- */

/* Decides whether an incident that has no cause on this node may end. All nodes use the same key,
 * so an end from this node would also close an incident whose cause the other nodes still see. */
static bool is_incident_over(void *context, const struct incident_key *key) {
    const struct alarm_round *round = context;
    const struct facts *facts = round->facts;
    uint64_t running_ms = facts->now_ms - round->alarms->incidents.began_ms;
    if (key->alarm == ALARM_TEST) {
        return facts->now_ms >= round->alarms->test_end_ms;
    }
    if (alarm_judge(key->alarm) == ALARM_BY_ONE) {
        return concerns_can_tell(facts, key->alarm, NONE_INDEX);
    }
    if (!facts->leads) {
        enum leaders_word word =
            incident_memory_leaders_word(&round->alarms->memory, key, facts->now_ms);
        if (word == LEADER_SAYS_OPEN || alarm_judge(key->alarm) == ALARM_BY_LEADER) {
            return word == LEADER_SAYS_OVER;
        }
        if (word == LEADER_IS_SILENT && running_ms < PAGING_HEARS_LEADER_MS) {
            return false;
        }
    }
    if ((round->judged & ALARM_BIT(key->alarm)) == 0 ||
        (!has_quorum(facts) && key->alarm != ALARM_DOWN)) {
        return false;
    }
    if (key->alarm == ALARM_DOWN && has_quorum(facts) && running_ms >= PAGING_HAS_PROBED_MS) {
        return concerns_can_tell(facts, key->alarm, NONE_INDEX);
    }
    return text_starts_with(key->subject, INCIDENT_REGION_PREFIX)
               ? can_judge_all_services(facts, key->alarm)
               : concerns_can_tell(facts, key->alarm,
                                   state_find_service(facts->state, key->subject));
}

static void end_stopped(struct alarms *alarms) {
    const struct incident stopped = {
        .key = {ALARM_STOPPED, ""},
        .holds = true,
        .known = {INCIDENT_MAYBE_TOLD, INCIDENT_MAYBE_TOLD, INCIDENT_MAYBE_TOLD}};
    pager_inherit(alarms->pager, &stopped);
    pager_end(alarms->pager, &stopped.key);
}

/* Runs on another thread, since the disk may hang. Reads the mark, or clears the mark that the last
 * call has found. */
static void handle_mark(uv_work_t *work) {
    struct alarms *alarms = work->data;
    if (alarms->was_paged) {
        last_word_clear_mark(alarms->config);
    }
    alarms->was_paged = !alarms->was_paged && last_word_has_mark(alarms->config);
}

static void on_mark_handled(uv_work_t *work, int status) {
    struct alarms *alarms = work->data;
    (void)status;
    alarms->is_checking = false;
}

/* Ends the alarm `stopped` if that alarm was paged (last_word.c). The check is repeated, because a
 * second process that was started by mistake pages too. */
static void check_last_word(struct alarms *alarms, uint64_t now_ms) {
    if (alarms->is_checking ||
        (!alarms->was_paged && now_ms - alarms->last_word_ms < PAGING_RUNS_ON_MS)) {
        return;
    }
    if (alarms->was_paged) {
        end_stopped(alarms);
    }
    alarms->last_word_ms = now_ms;
    alarms->is_checking = true;
    alarms->last_word_work.data = alarms;
    (void)uv_queue_work(alarms->loop, &alarms->last_word_work, handle_mark, on_mark_handled);
}

/* --- the round --- */

static void save_incidents(void *context) {
    incident_memory_save(context);
}

void alarms_begin(struct alarms *alarms, uint64_t now_ms) {
    alarms_configure(alarms);
    incidents_init(&alarms->incidents, alarms->pager, now_ms);
    last_word_prepare(alarms->config);
    alarms->last_word_ms = now_ms;
    incident_memory_recall(alarms);
    pager_set_saver(alarms->pager, save_incidents, alarms);
}

/* A node that was frozen, as a paused virtual machine is, knows only the past. It would take the
 * others' moves for foreign changes, and its own silence for a lost quorum. Returns true while such
 * a node must first listen. */
static bool is_thawing(struct alarms *alarms, uint64_t now_ms) {
    bool has_judged = alarms->round_ms != 0 && alarms->round_ms >= alarms->thawed_ms;
    if (has_judged && now_ms - alarms->round_ms >= PAGING_FROZEN_MS) {
        alarms->thawed_ms = now_ms + PAGING_HEARS_LEADER_MS;
    }
    alarms->round_ms = now_ms;
    return now_ms < alarms->thawed_ms;
}

void alarms_judge(struct alarms *alarms, const struct facts *facts) {
    if (is_thawing(alarms, facts->now_ms)) {
        return;
    }
    bool has_just_begun = facts->now_ms - alarms->incidents.began_ms < PAGING_HEARS_LEADER_MS;
    pager_set_follows(alarms->pager, !facts->leads && (has_quorum(facts) || has_just_begun));
    struct alarm_round round = {alarms, facts, choose_alarms(alarms, facts)};
    incident_memory_inherit(alarms, facts);
    /* Some concerns depend on which alarms are open, and that includes those just inherited. */
    struct facts inherited = *facts;
    alarms_fill_facts(alarms, &inherited);
    concerns_of_alarms(&inherited, round.judged, note_concern, &round);
    incidents_settle(&alarms->incidents, facts->now_ms, is_incident_over, &round);
    check_last_word(alarms, facts->now_ms);
    pager_send(alarms->pager);
    if (facts->leads) {
        incident_memory_share(alarms, facts);
    }
    pager_set_well(alarms->pager, facts->caught_up && has_quorum(facts) && !facts->state->halted);
}

uint32_t alarms_test(struct alarms *alarms, const char *actor, uint64_t for_ms,
                     struct receiver_answer answers[ALARM_ANSWER_MAX]) {
    static_assert(ALARM_ANSWER_MAX == INCIDENT_RECEIVER_COUNT + 1, "one more for a secret");
    const struct incident_key key = {ALARM_TEST, ""};
    if (for_ms != 0) {
        char detail[PAGER_DETAIL_SIZE] = "", time[TEXT_DURATION_SIZE];
        (void)TEXT_APPEND(detail, "%s tests the pager. The alarm resolves itself after %s", actor,
                          text_from_duration_ms(for_ms, time));
        alarms->test_end_ms = clock_boottime_ms(alarms->clock) + for_ms;
        pager_begin_again(alarms->pager, &key, detail, NULL);
        pager_send(alarms->pager);
    }
    struct pager_answer got[INCIDENT_RECEIVER_COUNT];
    uint32_t count = pager_answers(alarms->pager, &key, got);
    for (uint32_t i = 0; i < count; i++) {
        answers[i] = (struct receiver_answer){.kind = got[i].receiver, .is_good = got[i].is_good};
        answers[i].words = marked_format("%s", got[i].words);
    }
    if (text_starts_with(alarms->unread_secret, "alarm.")) {
        answers[count++] = (struct receiver_answer){
            .kind = alarms->unread_secret,
            .words =
                marked_format("its secret can't be used: `noctuad --check-config` there says why")};
    }
    return count;
}

void alarms_fill_facts(const struct alarms *alarms, struct facts *facts) {
    facts->group_alarms = incidents_alarms(&alarms->incidents, "");
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        facts->service_alarms[s] =
            incidents_alarms(&alarms->incidents, facts->state->services[s].name);
    }
    facts->alarms_told = pager_is_told(alarms->pager);
}

void alarms_finish(struct alarms *alarms) {
    incidents_finish(&alarms->incidents);
    buffer_finish(&alarms->memory.saved);
    buffer_finish(&alarms->memory.shared);
    free(alarms->memory.heard.items);
}

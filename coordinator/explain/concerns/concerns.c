/* The table of all kinds of concerns, and the search that evaluates the table against the facts
 * (see explain/concerns.h). The other files of this folder have the functions that the rows name.
 *
 * To add a kind of concern, add one row here, and declare the row's function in rows.h. */
#include "explain/concerns.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "explain/concern.h"
#include "explain/adoption.h"
#include "explain/checks.h"
#include "explain/copies.h"
#include "explain/dns.h"
#include "explain/served.h"
#include "explain/backups.h"
#include "explain/group.h"
#include "explain/target_readings.h"
#include "rows.h"

/* What a row of the table of concerns is about: the group, a service, a run of a runbook, an
 * override (a veto, pause or maintenance) or a node. The row's function is called once for each
 * such subject, for example once for each service. */
enum subject { OF_GROUP, OF_SERVICE, OF_RUN, OF_OVERRIDE, OF_NODE };

struct row {
    struct concern_kind kind;
    enum subject subject;
    concern_test *holds;
    /* The end of the concern's sentence, such as "is between two regions". The service's name is
     * put in front of it. If it is NULL, the row's function writes the whole sentence itself. */
    const char *predicate;
};

/* The table of all kinds of concerns, with the most urgent kinds first. After a change, run `make
 * reference` to regenerate the table in docs/reference/alarms.md. */
/* clang-format off */
static const struct row rows[] = {
#define ROW(word, subject, level, alarm, test, predicate, meaning, remedy) \
    {{word, CONCERN_##level, ALARM_##alarm, meaning, remedy}, OF_##subject, concern_##test, predicate}
    ROW("NO QUORUM",           GROUP,    NOW,  NO_QUORUM,         no_quorum,         NULL,
        "This node sees no majority of the nodes. Nothing moves, and commands are "
        "refused. The alarm fires after `alarm.no_quorum_after`, or earlier if a lease runs out.", NULL),
    ROW("TAKEN OVER",          GROUP,    NOW,  SUPERSEDED,        superseded,        NULL,
        "A newer group has adopted these services, so this group has given them up.", NULL),
    ROW("NOT ADOPTED",         GROUP,    NOW,  NONE,              not_adopted,       NULL,
        "Services await adoption after a recovery.",
        "{adopt_all}"),
    ROW("AUTOMATION HALTED",   GROUP,    NOW,  DIGESTS_DIFFER,    halted,            NULL,
        "Nodes hold different states, and the leader can't mend that. Nothing moves automatically.", NULL),
    ROW("AUTOMATION HALTED",   GROUP,    NOW,  RECOVERED,         recovered,         NULL,
        "Also shown after a recovery.", NULL),
    ROW("MOVES SOON",          SERVICE,  NOW,  MOVE_SOON,         move_soon,         NULL,
        "A veto, pause, maintenance or wait that holds a move ends within `confirm`.", NULL),
    ROW("BLOCKED",             SERVICE,  NOW,  BLOCKED,           blocked,           NULL,
        "The active region is confirmed down, but a [gate](cli.md#gates) forbids the move.", NULL),
    ROW("DOWN",                SERVICE,  NOW,  DOWN,              down,              NULL,
        "The active region looks down, and no move is coming: votes or the quorum are "
        "missing, the region is in maintenance, or another operation is open. The alarm "
        "fires after 30 s. It also fires if an expected move is overdue by at least 5 s, "
        "and the outage has lasted 55 s.", NULL),
    ROW("WAITS FOR APPROVAL",  SERVICE,  NOW,  APPROVAL_WANTED,   approval,          NULL,
        "Mode `advise` asks you to approve a failover.", NULL),
    ROW("BLOCKED",             SERVICE,  NOW,  BLOCKED,           turn_blocked,      NULL,
        "Also shown when a gate blocks the undo or redirection of a move.", NULL),
    ROW("WAITS FOR APPROVAL",  SERVICE,  NOW,  APPROVAL_WANTED,   turn_approval,     NULL,
        "It also asks before it undoes or redirects a move.", NULL),
    ROW("SUSPECT",             SERVICE,  NOW,  SUSPECT,           suspect,           NULL,
        "Enough regions see the active region down, and the confirm window runs.", NULL),
    ROW("DOWN",                SERVICE,  NOW,  NONE,              observed,          NULL,
        "The active region is down, and the mode is `observe`.",
        "{explain}"),
    ROW("ERRORS",              SERVICE,  NOW,  ERRORS,            errors,            NULL,
        "[Many probes](../topics/checks.md#regions-that-fail-in-part) of the active "
        "region fail.", NULL),
    ROW("HALF MOVED",          SERVICE,  NOW,  MOVE_STOPPED,      half_moved,        "is between two regions",
        "A move ended between two regions.", NULL),
    ROW("STOPPED",             SERVICE,  NOW,  MOVE_STOPPED,      stopped,           "has an operation that stopped",
        "A step was refused, or its result is unknown.", NULL),
    ROW("SWITCH WAITS",        SERVICE,  NOW,  MOVE_STOPPED,      switch_waits,      NULL,
        "A [move waits](#a-move-that-waits) before its switch.", NULL),
    ROW("RECORDS WAIT",        SERVICE,  NOW,  MOVE_STOPPED,      records_wait,      NULL,
        "A move waits for DNS after its switch.", NULL),
    ROW("STEP WAITS",          SERVICE,  NOW,  MOVE_STOPPED,      step_waits,        NULL,
        "A step has made no progress for 30 s.", NULL),
    ROW("TWO PRIMARIES",       SERVICE,  NOW,  TWO_PRIMARIES,     database_roles,    "has a database with two primaries",
        "Two regions are read as primary.", NULL),
    ROW("STORE WRITABLE",      SERVICE,  NOW,  STORE_WRITABLE,    store_writable,    NULL,
        "`before_switch` may have left a data store writable outside the active region.", NULL),
    ROW("TOO LITTLE CAPACITY", SERVICE,  NOW,  CAPACITY,          capacity,          "runs fewer copies than its move wanted",
        "The new region runs fewer copies than the move wanted, or was a cold standby and fails "
        "its checks.", NULL),
    ROW("RECORDS ELSEWHERE",   SERVICE,  NOW,  RECORDS_ELSEWHERE, records_elsewhere, "has DNS records that send users to another region",
        "DNS records point to a region that isn't active.", NULL),
    ROW("ANSWERS ELSEWHERE",   SERVICE,  NOW,  RECORDS_ELSEWHERE, answers_elsewhere, "has name servers that send users to another region",
        "The records are right, but name servers answer with another region (alarm after "
        "30 s).", NULL),
    ROW("RECORDS UNSIGNED",    SERVICE,  NOW,  UNSIGNED,          unsigned_records,  "has DNS records that validating resolvers refuse",
        "A move has changed a signed zone whose primary doesn't sign.", NULL),
    ROW("FOREIGN CHANGE",      SERVICE,  NOW,  FOREIGN_CHANGE,    foreign_change,    "has a record or a fence that somebody else changed",
        "Somebody else changed a record or a fence. The alarm stays open while a zone can't be "
        "read.", NULL),
    ROW("RECORDS REPAIRED",    SERVICE,  NOW,  RECORDS_REPAIRED,  records_repaired,  "had DNS records that somebody pointed to a region that is down",
        "Somebody pointed records to a dead region, and Noctua rewrites them. The alarm "
        "clears after 5 minutes.", NULL),
    ROW("RUNBOOK WAITS",       RUN,      NOW,  RUN_WAITS,         run_waits,         "has a runbook that waits for a person",
        "A run waits for a person, or for its program's silent node. The alarm fires "
        "after 20 s.", NULL),
    ROW("RUNBOOK FAILED",      RUN,      NOW,  RUN_FAILED,        run_failed,        "has a runbook that failed",
        "A run has failed, or a failover went on without its `before_switch`. The alarm "
        "clears after an hour, or with the runbook's next run.", NULL),
    ROW("RUNBOOK LATE",        RUN,      NOW,  RUN_LATE,          run_late,          "has a runbook that takes longer than expected",
        "A run takes longer than its `expect`.", NULL),
    ROW("MOVE ENDED",          SERVICE,  NOW,  MOVE_TURNED,       move_ended,        NULL,
        "Noctua [ended a move](#a-move-that-noctua-gave-up).", NULL),
    ROW("MOVE UNDONE",         SERVICE,  NOW,  MOVE_TURNED,       move_undone,       NULL,
        "Noctua moved the service back.", NULL),
    ROW("MOVE REDIRECTED",     SERVICE,  NOW,  MOVE_TURNED,       move_redirected,   NULL,
        "Noctua chose a third region, or began the move again.", NULL),
    ROW("BACKUP MISSING",      SERVICE,  NOW,  BACKUP_MISSING,    backup_missing,    "has missed two backups in a row",
        "No runbook with `counts_as: backup` has succeeded for two periods.", NULL),
    ROW("BACKUP LATE",         SERVICE,  NOW,  BACKUP_LATE,       backup_bad,        "has no recent backup in S3",
        "The newest backup in S3 is too old, or there is none.", NULL),
    ROW("BACKUP SMALL",        SERVICE,  NOW,  BACKUP_SMALL,      backup_bad,        "has a backup that is much smaller than usual",
        "The newest backup is empty or below `min_size`.", NULL),
    ROW("CLOCKS DIFFER",       GROUP,    NOW,  CLOCKS_DIFFER,     clocks,            NULL,
        "No majority of clocks agrees within 5 s, so nothing moves automatically.", NULL),
    ROW("CLOCK WRONG",         GROUP,    NOW,  CLOCK_WRONG,       clocks,            NULL,
        "One node's clock is more than 5 s off.", NULL),
    ROW("CERTIFICATE",         NODE,     NOW,  CERTIFICATE,       certificate,       NULL,
        "A node's certificate, CA or revocation list expires within 7 days. After that, the "
        "node can't connect to the others.", NULL),
    ROW("REVOCATION LIST",     NODE,     NOW,  NONE,              older_crl,         NULL,
        "A node was started or reloaded without the newest list that it had.",
        "Copy the newest `crl.pem` there."),
    ROW("STATE DAMAGED",       GROUP,    NOW,  STATE_DAMAGED,     state_damaged,     NULL,
        "A node's state [is damaged](../operate.md#damaged-data), or was within 5 minutes.", NULL),
    ROW("PAUSE FORGOTTEN",     OVERRIDE, NOW,  PAUSE_FORGOTTEN,   pause_forgotten,   NULL,
        "A pause is older than `alarm.pause_forgotten_after`.", NULL),
    ROW("NO PRIMARY",          SERVICE,  SOON, NO_PRIMARY,        no_primary,        "has a replica set without a primary, and moving won't help",
        "With `steer: none`, the replica set has no primary. The alarm fires after 15 s.", NULL),
    ROW("DATABASE DOWN",       SERVICE,  SOON, NO_PRIMARY,        database_roles,    "has a database without a known primary",
        "No node reads a primary of one of `databases` (alarm after 45 s).", NULL),
    ROW("DATABASE ELSEWHERE",  SERVICE,  SOON, PRIMARY_ELSEWHERE, database_roles,    "has a database's primary in another region",
        "Its primary isn't in the active region (alarm after 45 s).", NULL),
    ROW("WRITES FAIL",         SERVICE,  SOON, WRITES_FAIL,       writes_fail,       "has a primary that finishes no write",
        "The primary answers, but `write_check` fails. The alarm fires after about 30 s.", NULL),
    ROW("NOT WATCHED",         SERVICE,  SOON, NOT_READY,         unwatched,         "is not watched: no node can probe its active region",
        "No node can probe the active region (alarm after 45 s).", NULL),
    ROW("CHECK UNTESTED",      SERVICE,  SOON, NOT_READY,         check_untested,    "has a check that can't test its answers",
        "A check [can't test its answers](../topics/checks.md#write-a-good-http-check) (alarm after 45 s).", NULL),
    ROW("NOT SERVED",          SERVICE,  SOON, NONE,              not_served,        "passes its checks, but its public URL fails",
        "The checks pass, but `public_url` fails.",
        "{ready}"),
    ROW("CAN'T MOVE",          SERVICE,  SOON, NONE,              immovable,         "has DNS records that a move could not change",
        "The zone would refuse to change the records.",
        "{ready}"),
    ROW("PRIMARY ELSEWHERE",   SERVICE,  SOON, PRIMARY_ELSEWHERE, primary_elsewhere, "has its primary in another region",
        "The replica set's primary is outside the active region, and the service doesn't "
        "follow. The alarm fires after `alarm.primary_elsewhere_after`.", NULL),
    ROW("BACKUP UNREAD",       SERVICE,  SOON, BACKUP_UNREAD,     backup_unread,     "has backups that the leader can't list",
        "The leader can't list the backups. The alarm fires after 15 minutes.", NULL),
    ROW("moving",              SERVICE,  KNOW, MOVING,            moving,            NULL,
        "A failover or switchover is under way. The alarm stays for at least 5 s after "
        "its end.", NULL),
    ROW("vetoed",              OVERRIDE, KNOW, NONE,              veto,              NULL,
        "A veto is in force, so no move may begin.",
        "{unveto}"),
    ROW("paused",              OVERRIDE, KNOW, NONE,              pause,             NULL,
        "A pause is in force, so no move or step may begin.",
        "{resume}"),
    ROW("maintenance",         OVERRIDE, KNOW, NONE,              maintenance,       NULL,
        "A region's failures are ignored.",
        "{unmaintenance}"),
    ROW("standby raised",      SERVICE,  KNOW, NONE,              standby_raised,    NULL,
        "A suspicion has scaled up a standby.",
        "{standby}"),
    ROW("standby tried",       SERVICE,  KNOW, NONE,              tried,             NULL,
        "A [try](../topics/tries.md) has scaled up a standby, which Noctua lowers again.",
        "{capacity}"),
    ROW("left raised",         SERVICE,  SOON, LEFT_RAISED,       left_raised,       "has a standby that a try has left raised",
        "A standby hasn't been lowered an hour after its try.", NULL),
    ROW("apart",               SERVICE,  SOON, NONE,              apart,             "is in another region than its primary",
        "This service [shares a replica set](../topics/mongodb-managed.md#several-services-one-set), and another service has moved the set's primary away.",
        "{switchover}"),
    ROW("misconfigured",       NODE,     SOON, NONE,              misconfigured,     NULL,
        "A node disagrees with the group.",
        "[Correct it](../operate.md#correct-a-node)."),
    ROW("too few observers",   GROUP,    SOON, NONE,              few_observers,     NULL,
        "Shown as `too few regions vote`. No failover would start by itself.",
        "Start the silent nodes."),
    ROW("region is back",      SERVICE,  SOON, REGION_BACK,       region_back,       NULL,
        "A standby that was down is up again, but still in maintenance.", NULL),
    ROW("alarms refused",      GROUP,    SOON, NONE,              alarms_refused,    NULL,
        "A receiver has refused a node's last alarm, so an outage may page nobody.",
        "Correct the key or URL, reload the node, and run {alarm_test}."),
    ROW("message not sent",    GROUP,    SOON, NONE,              messages_refused,  NULL,
        "A receiver didn't get its last [message](../topics/messages.md).",
        "Correct the receiver, and run {notify_test}."),
    ROW("not ready",           SERVICE,  SOON, NOT_READY,         not_ready,         NULL,
        "A failover would fail (alarm after `alarm.not_ready_after`, unless vetoed or "
        "paused).", NULL),
    ROW("standby errors",      SERVICE,  SOON, NONE,              standby_errors,    "has a standby that fails many probes",
        "Many probes of a standby fail.",
        "Fix the standby."),
    ROW("not prepared",        SERVICE,  SOON, NONE,              unprepared,        "would need Route 53's control plane for its next move",
        "The [latch](../topics/latch.md) isn't armed.",
        "{dns_prepare}"),
    ROW("missed run",          SERVICE,  SOON, NONE,              run_missed,        "has missed a run of a runbook",
        "A scheduled run didn't begin.",
        "{runs}"),
    ROW("certificate files",   NODE,     SOON, NONE,              certificate_files, NULL,
        "A node doesn't use its new files.",
        "[Correct them](../security.md#certificates)."),
    ROW("configuration file",  NODE,     SOON, NONE,              broken_config,     NULL,
        "A node would not start again.",
        "Run `noctuad --check-config` there."),
    ROW("restart needed",      NODE,     KNOW, NONE,              restart_needed,    NULL,
        "A reload has found a changed key that only a restart applies.",
        "[Restart that node](../operate.md#upgrade)."),
#undef ROW
};
/* clang-format on */
static_assert(ARRAY_LENGTH(rows) <= CONCERN_KIND_MAX, "a number for each kind");

const char *concern_title(const char *word) {
    return text_equal(word, "too few observers") ? "too few regions vote" : word;
}

const struct concern_kind *concern_kind_at(uint32_t kind) {
    return kind < ARRAY_LENGTH(rows) ? &rows[kind].kind : NULL;
}

struct search {
    const struct facts *facts;
    /* A bit mask (see ALARM_BIT) that limits the search to the concerns that have one of these
     * alarms. To include the concerns that have no alarm, set the bit of ALARM_NONE. */
    uint64_t alarms;
    uint32_t service;               /* NONE_INDEX to search all services */
    const struct outlook *outlooks; /* of all services, or only of that service */
    concern_visit visit;
    void *context;
};

/* Returns the index of the service to which a concern's subject belongs. Returns NONE_INDEX if the
 * subject is the group, a node, an override (a veto, pause or maintenance) of all services, or a
 * run whose service is no longer in the spec. */
static uint32_t service_of_subject(const struct state *state, enum subject subject,
                                   uint32_t index) {
    switch (subject) {
    case OF_SERVICE:
        return index;
    case OF_RUN:
        return state_find_service(state, state->runs[index].service);
    case OF_OVERRIDE:
        return state_find_service(state, state->overrides[index].service);
    default:
        return NONE_INDEX;
    }
}

static const char *service_name(const struct facts *facts, const struct concern *concern) {
    return concern->service == NONE_INDEX ? "" : facts->state->services[concern->service].name;
}

/* Without a quorum, the group refuses every command that changes something. A concern that matters
 * then points to the silent nodes instead, and the others advise nothing. */
static void withdraw_advice(struct concern *concern) {
    bool matters = concern->level != CONCERN_KNOW;
    if (concern->alarm == ALARM_NO_QUORUM || !text_starts_with(concern->command, "noctuactl ")) {
        return;
    }
    concern_advise(concern, matters ? ADVICE(nodes) : "");
    if (concern->purpose != NULL) {
        concern->sentence[concern->statement_length] = '\0';
        concern_offer(concern, "The silent nodes", ADVICE(nodes));
    }
}

/* Tests one subject, such as a service or a node, for one kind of concern. `kind` is the number of
 * a row in the table of concerns, and `index` selects the subject. If the subject has that concern,
 * and the concern passes the filters in `search`, calls search->visit with it. */
static void evaluate_row(const struct search *search, uint32_t kind, uint32_t index) {
    assert(kind < ARRAY_LENGTH(rows));
    const struct facts *facts = search->facts;
    const struct row *row = &rows[kind];
    struct concern concern = {.kind = kind,
                              .word = row->kind.word,
                              .level = row->kind.level,
                              .service = service_of_subject(facts->state, row->subject, index),
                              .region = NONE_INDEX,
                              .alarm = row->kind.alarm};
    bool is_wanted = search->service == NONE_INDEX || concern.service == NONE_INDEX ||
                     search->service == concern.service;
    if (is_wanted && concern.service != NONE_INDEX) {
        concern.outlook = &search->outlooks[search->service == NONE_INDEX ? concern.service : 0];
    }
    /* The search wants only concerns with certain alarms. The caller has already tested the row's
     * default alarm. But the row's function (`row->holds`) may choose a different alarm, so test
     * the alarm again after that call. */
    if (!is_wanted || !row->holds(facts, index, &concern) ||
        (search->alarms & ALARM_BIT(concern.alarm)) == 0) {
        return;
    }
    if (row->predicate != NULL) {
        concern_say(concern.sentence, "%s %s.", service_name(facts, &concern), row->predicate);
    }
    /* A concern of level SOON rises to level NOW once its alarm has woken a person. */
    if (concern.level == CONCERN_SOON && concern.alarm != ALARM_NONE &&
        concern.urgency == URGENCY_NOW && facts_has_alarm(facts, concern.alarm, concern.service)) {
        concern.level = CONCERN_NOW;
    }
    if (facts_is_cut_off(facts)) {
        withdraw_advice(&concern);
    }
    search->visit(search->context, &concern);
}

static void visit_concerns(const struct search *search) {
    const struct state *state = search->facts->state;
    const uint32_t counts[] = {[OF_GROUP] = 1,
                               [OF_SERVICE] = state->spec.service_count,
                               [OF_RUN] = state->run_count,
                               [OF_OVERRIDE] = state->override_count,
                               [OF_NODE] = state->node_count};
    for (uint32_t kind = 0; kind < ARRAY_LENGTH(rows); kind++) {
        bool is_wanted = (search->alarms & ALARM_BIT(rows[kind].kind.alarm)) != 0;
        for (uint32_t index = 0; is_wanted && index < counts[rows[kind].subject]; index++) {
            evaluate_row(search, kind, index);
        }
    }
}

static void judge_and_visit(const struct facts *facts, uint64_t alarms, concern_visit visit,
                            void *context) {
    struct outlook outlooks[SERVICE_MAX];
    for (uint32_t s = 0; s < facts->state->spec.service_count; s++) {
        outlook_judge(facts, s, &outlooks[s]);
        if ((alarms & ALARM_BIT(ALARM_NOT_READY)) != 0) {
            outlook_add_forecast(facts, &outlooks[s]);
        }
    }
    visit_concerns(&(struct search){facts, alarms, NONE_INDEX, outlooks, visit, context});
}

void concerns_each(const struct facts *facts, concern_visit visit, void *context) {
    judge_and_visit(facts, UINT64_MAX, visit, context);
}

void concerns_of_alarms(const struct facts *facts, uint64_t alarms, concern_visit visit,
                        void *context) {
    judge_and_visit(facts, alarms & ~ALARM_BIT(ALARM_NONE), visit, context);
}

void concerns_of_outlooks(const struct facts *facts, const struct outlook *outlooks,
                          concern_visit visit, void *context) {
    visit_concerns(&(struct search){facts, UINT64_MAX, NONE_INDEX, outlooks, visit, context});
}

void concerns_of_service(const struct facts *facts, const struct outlook *outlook,
                         concern_visit visit, void *context) {
    visit_concerns(&(struct search){facts, UINT64_MAX, outlook->service, outlook, visit, context});
}

/* Returns true if this node doesn't know enough yet to decide whether the service should have this
 * alarm. It may not have read the service's targets or backups yet, or may have no probe results.
 * It may also have watched a waiting move only briefly: a node that has just started measures every
 * waiting time from 0. */
static bool lacks_facts_for_alarm(const struct facts *facts, enum alarm alarm, uint32_t service) {
    assert(service < SERVICE_MAX);
    const struct service *s = &facts->state->services[service];
    const struct report *own = facts->own_report;
    if (alarm == ALARM_BACKUP_LATE || alarm == ALARM_BACKUP_SMALL || alarm == ALARM_BACKUP_UNREAD) {
        return backups_are_pending(facts, service, alarm);
    }
    if (!service_is_managed(s)) {
        return false;
    }
    switch (alarm) {
    case ALARM_RECORDS_ELSEWHERE:
        return !targets_are_read(facts, service) ||
               dns_find_facts(facts, service).answers.result == ANSWERS_NOT_YET;
    case ALARM_FOREIGN_CHANGE:
        return !targets_are_read(facts, service) || !targets_are_readable(facts, service);
    case ALARM_NOT_READY:
        return !targets_are_read(facts, service);
    case ALARM_MOVE_STOPPED:
        return facts->waiting[service].for_ms > 0 || facts->waiting[service].stalled_ms > 0;
    case ALARM_DOWN:
        return !execution_is_moving(&s->execution) &&
               (own == NULL || own->spec_index != facts->state->spec_index ||
                own->opinions[service][s->active].value == OPINION_UNKNOWN);
    default:
        return false;
    }
}

bool concerns_can_tell(const struct facts *facts, enum alarm alarm, uint32_t service) {
    const struct policy_input *policy = facts->policy;
    if (!facts->was_caught_up) {
        return false;
    }
    /* For some alarms, only the leader decides whether they are due. A new leader must wait
     * REPORT_EXPIRE_MS before it does so. Only after that time can it be sure to have a report from
     * every living node. */
    if (alarm_judge(alarm) == ALARM_BY_LEADER &&
        (policy == NULL || facts->now_ms < policy->term_start_ms + REPORT_EXPIRE_MS)) {
        return false;
    }
    return service == NONE_INDEX || !lacks_facts_for_alarm(facts, alarm, service);
}

size_t concern_line(const struct facts *facts, const struct concern *concern, char *line,
                    size_t size) {
    const char *name = service_name(facts, concern);
    char end[2 * CONCERN_TEXT_SIZE] = "";
    bool has_purpose = concern->purpose != NULL && concern->purpose[0] != '\0' &&
                       concern->page[0] != '\0' &&
                       text_equal(concern->sentence + concern->command_offset, concern->command);
    if (concern->announces || has_purpose) {
        (void)TEXT_APPEND(end, "%s", concern->sentence + concern->statement_length);
    } else if (concern->command[0] != '\0') {
        (void)TEXT_APPEND(end, "; %s", concern->command);
    }
    bool has_end = strlen(end) + strlen(name) < size;
    size_t room = size - (has_end ? strlen(end) : 0);
    if (concern->page[0] != '\0') {
        (void)snprintf(line, room, "%.*s", (int)concern_page_length(concern, room - 1),
                       concern->page);
    } else if (alarm_judge(concern->alarm) == ALARM_BY_ONE) {
        (void)snprintf(line, room, "%s", concern->text); /* the pager adds the alarm's words */
    } else {
        (void)snprintf(line, room, "%s%s%s: %s", name, name[0] == '\0' ? "" : ": ",
                       alarm_doc(concern->alarm), concern->text);
    }
    size_t length = strlen(text_clean(line));
    (void)text_append(line, size, "%s", has_end ? end : "");
    return length;
}

const char *concern_level_text(enum concern_level level) {
    assert(level <= CONCERN_NOW);
    static const char *const words[] = {"know", "soon", "now"};
    return words[level];
}

/* The table of concerns. A new kind of concern is one row, and the function that the row names. */
#include "explain/concerns.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "dns.h"
#include "explain/backups.h"
#include "rows.h"

/* What a row's function is asked about, one at a time. */
enum subject { OF_GROUP, OF_SERVICE, OF_RUN, OF_OVERRIDE, OF_NODE };

struct row {
    const char *word;
    enum subject subject;
    enum concern_level level;
    enum alarm alarm;
    concern_test *holds;
    const char *predicate; /* of the sentence, behind the service's name; NULL: `holds` writes it */
};

/* Loudest first. */
/* clang-format off */
static const struct row rows[] = {
#define ROW(word, subject, level, alarm, test, predicate) \
    {word, OF_##subject, CONCERN_##level, ALARM_##alarm, concern_##test, predicate}
    ROW("NO QUORUM",           GROUP,    NOW,  NO_QUORUM,         no_quorum,         NULL),
    ROW("AUTOMATION HALTED",   GROUP,    NOW,  DIGESTS_DIFFER,    halted,            NULL),
    ROW("BLOCKED",             SERVICE,  NOW,  BLOCKED,           blocked,           NULL),
    ROW("DOWN",                SERVICE,  NOW,  DOWN,              down,              NULL),
    ROW("WAITS FOR APPROVAL",  SERVICE,  NOW,  APPROVAL_WANTED,   approval,          NULL),
    ROW("BLOCKED",             SERVICE,  NOW,  BLOCKED,           turn_blocked,      NULL),
    ROW("WAITS FOR APPROVAL",  SERVICE,  NOW,  APPROVAL_WANTED,   turn_approval,     NULL),
    ROW("SUSPECT",             SERVICE,  NOW,  SUSPECT,           suspect,           NULL),
    ROW("DOWN",                SERVICE,  NOW,  NONE,              observed,          NULL),
    ROW("ERRORS",              SERVICE,  NOW,  ERRORS,            errors,            NULL),
    ROW("HALF MOVED",          SERVICE,  NOW,  MOVE_STOPPED,      half_moved,        "is between two regions"),
    ROW("STOPPED",             SERVICE,  NOW,  MOVE_STOPPED,      stopped,           "has an operation that stopped"),
    ROW("SWITCH WAITS",        SERVICE,  NOW,  MOVE_STOPPED,      switch_waits,      NULL),
    ROW("RECORDS WAIT",        SERVICE,  NOW,  MOVE_STOPPED,      records_wait,      NULL),
    ROW("STEP WAITS",          SERVICE,  NOW,  MOVE_STOPPED,      step_waits,        "has an operation that makes no progress"),
    ROW("STORE WRITABLE",      SERVICE,  NOW,  STORE_WRITABLE,    store_writable,    NULL),
    ROW("TOO LITTLE CAPACITY", SERVICE,  NOW,  CAPACITY,          capacity,          "runs fewer copies than its move wanted"),
    ROW("RECORDS ELSEWHERE",   SERVICE,  NOW,  RECORDS_ELSEWHERE, records_elsewhere, "has DNS records that send users to another region"),
    ROW("ANSWERS ELSEWHERE",   SERVICE,  NOW,  RECORDS_ELSEWHERE, answers_elsewhere, "has name servers that send users to another region"),
    ROW("FOREIGN CHANGE",      SERVICE,  NOW,  FOREIGN_CHANGE,    foreign_change,    "has a record or a fence that somebody else changed"),
    ROW("RECORDS REPAIRED",    SERVICE,  NOW,  RECORDS_REPAIRED,  records_repaired,  "had DNS records that somebody pointed to a region that is down"),
    ROW("RUNBOOK WAITS",       RUN,      NOW,  RUN_WAITS,         run_waits,         "has a runbook that waits for a person"),
    ROW("RUNBOOK FAILED",      RUN,      NOW,  RUN_FAILED,        run_failed,        "has a runbook that failed"),
    ROW("RUNBOOK LATE",        RUN,      NOW,  RUN_LATE,          run_late,          "has a runbook that takes longer than expected"),
    ROW("MOVE ENDED",          SERVICE,  NOW,  MOVE_TURNED,       move_ended,        NULL),
    ROW("MOVE UNDONE",         SERVICE,  NOW,  MOVE_TURNED,       move_undone,       NULL),
    ROW("MOVE REDIRECTED",     SERVICE,  NOW,  MOVE_TURNED,       move_redirected,   NULL),
    ROW("BACKUP MISSING",      SERVICE,  NOW,  BACKUP_MISSING,    backup_missing,    "has missed two backups in a row"),
    ROW("BACKUP LATE",         SERVICE,  NOW,  BACKUP_LATE,       backup_bad,        "has no recent backup in S3"),
    ROW("BACKUP SMALL",        SERVICE,  NOW,  BACKUP_SMALL,      backup_bad,        "has a backup that is much smaller than usual"),
    ROW("CLOCKS DIFFER",       GROUP,    NOW,  CLOCKS_DIFFER,     clocks_differ,     NULL),
    ROW("CLOCK WRONG",         GROUP,    NOW,  CLOCK_WRONG,       clock_wrong,       NULL),
    ROW("CERTIFICATE",         NODE,     NOW,  CERTIFICATE,       certificate,       NULL),
    ROW("PAUSE FORGOTTEN",     OVERRIDE, NOW,  PAUSE_FORGOTTEN,   pause_forgotten,   NULL),
    ROW("NO PRIMARY",          SERVICE,  SOON, NO_PRIMARY,        no_primary,        "has a replica set without a primary, and moving won't help"),
    ROW("WRITES FAIL",         SERVICE,  SOON, WRITES_FAIL,       writes_fail,       "has a primary that finishes no write"),
    ROW("NOT WATCHED",         SERVICE,  SOON, NOT_READY,         unwatched,         "is not watched: no node can probe its active region"),
    ROW("CAN'T MOVE",          SERVICE,  SOON, NONE,              immovable,         "has DNS records that a move could not change"),
    ROW("PRIMARY ELSEWHERE",   SERVICE,  SOON, PRIMARY_ELSEWHERE, primary_elsewhere, "has its primary in another region"),
    ROW("BACKUP UNREAD",       SERVICE,  SOON, BACKUP_UNREAD,     backup_unread,     "has backups that the leader can't list"),
    ROW("moving",              SERVICE,  KNOW, MOVING,            moving,            NULL),
    ROW("vetoed",              OVERRIDE, KNOW, NONE,              veto,              NULL),
    ROW("paused",              OVERRIDE, KNOW, NONE,              pause,             NULL),
    ROW("maintenance",         OVERRIDE, KNOW, NONE,              maintenance,       NULL),
    ROW("too few observers",   GROUP,    SOON, NONE,              few_observers,     NULL),
    ROW("not ready",           SERVICE,  SOON, NOT_READY,         not_ready,         "could not be moved if its active region died now"),
    ROW("standby errors",      SERVICE,  SOON, NONE,              standby_errors,    "has a standby that fails many probes"),
    ROW("not prepared",        SERVICE,  SOON, NONE,              unprepared,        "would need Route 53's control plane for its next move"),
    ROW("missed run",          SERVICE,  SOON, NONE,              run_missed,        "has missed a run of a runbook"),
#undef ROW
};
/* clang-format on */
_Static_assert(ARRAY_LENGTH(rows) <= CONCERN_KIND_MAX, "a number for each kind");

struct search {
    const struct api_facts *facts;
    uint64_t alarms;  /* bits of those that are wanted, ALARM_NONE among them */
    uint32_t service; /* NONE_INDEX: all of them */
    concern_visit visit;
    void *context;
};

static uint32_t count_subjects(const struct state *state, enum subject subject) {
    const uint32_t counts[] = {[OF_GROUP] = 1,
                               [OF_SERVICE] = state->spec.service_count,
                               [OF_RUN] = state->run_count,
                               [OF_OVERRIDE] = state->override_count,
                               [OF_NODE] = state->node_count};
    return counts[subject];
}

static uint32_t service_of(const struct state *state, enum subject subject, uint32_t place) {
    switch (subject) {
    case OF_SERVICE:
        return place;
    case OF_RUN:
        return state_find_service(state, state->runs[place].service);
    case OF_OVERRIDE:
        return state_find_service(state, state->overrides[place].service);
    default:
        return NONE_INDEX;
    }
}

static const char *service_name(const struct api_facts *facts, const struct concern *concern) {
    return concern->service == NONE_INDEX ? "" : facts->state->services[concern->service].name;
}

static void judge(const struct search *search, uint32_t kind, uint32_t place) {
    const struct api_facts *facts = search->facts;
    const struct row *row = &rows[kind];
    struct concern concern = {.kind = kind,
                              .word = row->word,
                              .level = row->level,
                              .service = service_of(facts->state, row->subject, place),
                              .region = NONE_INDEX,
                              .alarm = row->alarm};
    bool is_wanted = search->service == NONE_INDEX || concern.service == NONE_INDEX ||
                     search->service == concern.service;
    if (!is_wanted || !row->holds(facts, place, &concern) ||
        (search->alarms & ALARM_BIT(concern.alarm)) == 0) {
        return;
    }
    if (row->predicate != NULL) {
        concern_say(concern.sentence, "%s %s.", service_name(facts, &concern), row->predicate);
    }
    if (concern.level == CONCERN_SOON && concern.alarm != ALARM_NONE && facts->is_paged != NULL &&
        facts->is_paged(facts->paged_context, concern.alarm, service_name(facts, &concern))) {
        concern.level = CONCERN_NOW;
    }
    search->visit(search->context, &concern);
}

static void find(const struct search *search) {
    for (uint32_t kind = 0; kind < ARRAY_LENGTH(rows); kind++) {
        bool is_wanted = (search->alarms & ALARM_BIT(rows[kind].alarm)) != 0;
        uint32_t count = is_wanted ? count_subjects(search->facts->state, rows[kind].subject) : 0;
        for (uint32_t place = 0; place < count; place++) {
            judge(search, kind, place);
        }
    }
}

void concerns_each(const struct api_facts *facts, concern_visit visit, void *context) {
    find(&(struct search){facts, UINT64_MAX, NONE_INDEX, visit, context});
}

void concerns_of_alarms(const struct api_facts *facts, uint64_t alarms, concern_visit visit,
                        void *context) {
    find(&(struct search){facts, alarms & ~ALARM_BIT(ALARM_NONE), NONE_INDEX, visit, context});
}

void concerns_of_service(const struct api_facts *facts, uint32_t service, concern_visit visit,
                         void *context) {
    find(&(struct search){facts, UINT64_MAX, service, visit, context});
}

/* A node that has just started has no stopwatch and no probe yet. */
static bool is_pending(const struct api_facts *facts, enum alarm alarm, uint32_t service) {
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
        return !concern_targets_are_read(facts, service) ||
               dns_find_facts(facts, service).answers.result == ANSWERS_NOT_YET;
    case ALARM_FOREIGN_CHANGE:
        return !concern_targets_are_read(facts, service) ||
               !concern_zones_are_readable(facts, service);
    case ALARM_NOT_READY:
        return !concern_targets_are_read(facts, service);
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

bool concerns_can_tell(const struct api_facts *facts, enum alarm alarm, uint32_t service) {
    const struct policy_input *policy = facts->policy;
    if (!facts->was_caught_up) {
        return false;
    }
    /* After that time every node that lives has reported to a new leader. */
    if (alarm_judge(alarm) == ALARM_BY_LEADER &&
        (policy == NULL || facts->now_ms < policy->term_start_ms + REPORT_EXPIRE_MS)) {
        return false;
    }
    return service == NONE_INDEX || !is_pending(facts, alarm, service);
}

void concern_say(char text[CONCERN_TEXT_SIZE], const char *format, ...) {
    size_t used = strlen(text);
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text + used, CONCERN_TEXT_SIZE - used, format, arguments);
    va_end(arguments);
    (void)text_clean(text_make_line(text));
}

void concern_advise(struct concern *concern, const char *command) {
    (void)TEXT_COPY(concern->command, command);
}

void concern_end_sentence(struct concern *concern, const char *words, const char *purpose) {
    /* The words may be cut; half a command is none. */
    size_t taken = strlen(concern->sentence) + strlen(purpose) + strlen(concern->command) + 5;
    concern_say(concern->sentence, "%.*s. %s: %s",
                taken < CONCERN_TEXT_SIZE ? (int)(CONCERN_TEXT_SIZE - taken) : 0, words, purpose,
                concern->command);
}

void concern_take_line(struct concern *concern, const char *line) {
    const char *command = strstr(line, "noctuactl ");
    size_t length = command == NULL ? strlen(line) : (size_t)(command - line);
    while (length > 0 && strchr(" :;", line[length - 1]) != NULL) {
        length--;
    }
    concern_say(concern->text, "%.*s", (int)length, line);
    concern_advise(concern, command == NULL ? "" : command);
}

void concern_line(const struct api_facts *facts, const struct concern *concern, char *line,
                  size_t size) {
    const char *name = service_name(facts, concern);
    size_t command_bytes = concern->command[0] == '\0' ? 0 : strlen(concern->command) + 2;
    bool has_command = command_bytes > 0 && command_bytes + strlen(name) < size;
    (void)snprintf(line, size - (has_command ? command_bytes : 0), "%s%s%s", name,
                   name[0] == '\0' ? "" : ": ", concern->text);
    size_t used = strlen(text_clean(line));
    if (has_command) {
        (void)snprintf(line + used, size - used, "; %s", concern->command);
    }
}

const char *concern_level_text(enum concern_level level) {
    static const char *const words[] = {"know", "soon", "now"};
    return words[level];
}

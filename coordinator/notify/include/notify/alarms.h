/* Decides when this node pages people. Every node pages by itself, under the same keys, so one node
 * that reaches a receiver is enough. All times are CLOCK_BOOTTIME.
 *
 *   explain/concerns.h   says what is wrong now
 *   alarms.c             chooses the concerns that this node can judge, and ends incidents
 *   incidents.c          waits until a concern has lasted; track.h names the files that help it
 *   wakes.c              keeps one trouble from waking a person again and again
 *   incident_memory.c    keeps open incidents beyond this process and beyond this leader
 *   pager.c              delivers the pages; page.h names the files that help it
 *   notify/times.h       has all their waits and limits of time */
#ifndef NOTIFY_ALARMS_H
#define NOTIFY_ALARMS_H

#include <uv.h>

#include "explain/facts.h"
#include "notify/incidents.h"

struct replica;

struct incident_memory {
    struct buffer saved;  /* the list that was last written to the disk */
    struct buffer shared; /* the list that this leader last sent to the other nodes */
    uint64_t shared_ms;
    bool last_write_failed;
    struct incident_list heard; /* the leader's list */
    uint64_t heard_from;        /* that leader's id, or 0 if no list was heard */
    uint64_t heard_ms;
};

struct alarms {
    /* The owner sets these five members before alarms_begin, and closes the pager. It calls
     * alarms_finish after the loop has ended. */
    uv_loop_t *loop;
    const struct node_config *config;
    const struct clock *clock;
    struct replica *replica;
    struct pager *pager;

    struct incidents incidents;
    struct incident_memory memory;
    char unread_secret[32]; /* the key of the configuration whose secret can't be used, or "" */
    uint64_t readiness_ms;  /* when the alarm `not_ready` was last judged */
    uint64_t round_ms;      /* when alarms_judge was last called */
    uint64_t thawed_ms;     /* when a node that was frozen knows the present again */
    uint64_t test_end_ms;   /* when the alarm `test` ends */
    uint64_t last_word_ms;  /* when the node last checked whether `stopped` was paged */
    uv_work_t last_word_work;
    bool is_checking, was_paged; /* another thread has `was_paged` while `is_checking` */
};

void alarms_begin(struct alarms *alarms, uint64_t now_ms);
/* Begins and ends incidents. Call this function twice a second. */
void alarms_judge(struct alarms *alarms, const struct facts *facts);
/* Raises the alarm `test` for `for_ms`, unless that is 0. Returns what the receivers have answered
 * so far, and their number. A receiver that hasn't answered has no `words`. */
uint32_t alarms_test(struct alarms *alarms, const char *actor, uint64_t for_ms,
                     struct receiver_answer answers[ALARM_ANSWER_MAX]);
/* Fills in which alarms are open, for the endpoints. */
void alarms_fill_facts(const struct alarms *alarms, struct facts *facts);
void alarms_finish(struct alarms *alarms);

/* --- incident_memory.c --- */

/* Stores the list of open incidents that the leader `from` has sent. */
void incident_memory_store_leader_list(struct alarms *alarms, uint64_t from, const uint8_t *bytes,
                                       size_t size_bytes);
/* Inherits the incidents that the previous process left open. */
void incident_memory_recall(struct alarms *alarms);
/* Inherits the incidents of a node that has stopped leading. */
void incident_memory_inherit(struct alarms *alarms, const struct facts *facts);
enum leaders_word { LEADER_IS_SILENT, LEADER_SAYS_OPEN, LEADER_SAYS_OVER };
/* Returns whether the leader's last list has the incident as open. Returns LEADER_IS_SILENT if
 * there is no recent list. */
enum leaders_word incident_memory_leaders_word(const struct incident_memory *memory,
                                               const struct incident_key *key, uint64_t now_ms);
/* Saves the open incidents. */
void incident_memory_save(struct alarms *alarms);
/* Sends the open incidents to the other nodes. Only the leader calls this function. */
void incident_memory_share(struct alarms *alarms, const struct facts *facts);

/* --- incident_file.c --- */

const char *incident_file_path(const struct node_config *config, char path[PATH_MAX]);
/* Returns ERROR_NOT_FOUND if there is no file. */
enum error_code incident_file_read(const struct node_config *config, struct buffer *out,
                                   struct error *error);
enum error_code incident_file_write(const struct node_config *config, const struct buffer *text,
                                    struct error *error);
/* Writes an empty list into a new data directory. */
enum error_code incident_file_create(const struct node_config *config, struct error *error);

/* --- incident_saver.c --- */

/* Like incident_file_write, but returns ERROR_UNAVAILABLE, without a message, if the disk hangs.
 * The write then goes on, and a later call with the same text returns its result. */
enum error_code incident_file_save(const struct node_config *config, const struct buffer *text,
                                   struct error *error);

/* --- alarm_receivers.c --- */

#define ALARM_SECRET_MAX 5 /* keys of the configuration that may name a secret */
struct unread_secret {
    const char *key; /* such as "alarm.pagerduty" */
    struct error error;
};
/* Reads where this node's pages and heartbeats go. A receiver whose secret can't be used stays
 * empty and is listed in `unread`. Returns the length of that list. */
uint32_t alarm_receivers_read(const struct node_config *config, struct pager_receivers *ret,
                              struct unread_secret unread[ALARM_SECRET_MAX]);
/* Like alarm_receivers_read, but logs the secrets that can't be used. Returns the configuration key
 * of the first such secret, or "" if all can be used. */
const char *alarm_receivers_load(const struct node_config *config, struct pager_receivers *ret);
/* Gives the pager the receivers of the current configuration. */
void alarms_configure(struct alarms *alarms);

/* --- last_word.c: the page of a node that can't go on --- */

/* Creates the file that records whether `stopped` was paged. This is done at the start, while the
 * disk has room. */
void last_word_prepare(const struct node_config *config);
/* Starts a process that pages on behalf of this process, which is about to exit. */
void last_word_spawn(const struct node_config *config, const char *config_path, const char *why);
/* The main function of the spawned process: pages that the node has stopped. Returns the exit
 * status. */
int last_word_page_stopped(const struct node_config *config, const char *why);
/* Returns whether `stopped` was paged, even by an earlier process, since the mark was cleared. */
bool last_word_has_mark(const struct node_config *config);
void last_word_clear_mark(const struct node_config *config);

#endif

/* Keeps open incidents beyond the process and the leader that began them, because an incident must
 * end even if these are gone. Each node saves its open incidents on its disk, for its next process.
 * Incidents aren't in the log, so the leader sends its open ones to the other nodes, every 2 s and
 * at each change. Those nodes end none that the leader still lists, and inherit them when the
 * leader changes. A node also saves the pages that it still owes (incidents_each_owed). */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "notify/alarms.h"
#include "replica/replica.h"

static bool is_same_text(const struct buffer *a, const struct buffer *b) {
    return a->size_bytes == b->size_bytes && memcmp(a->data, b->data, a->size_bytes) == 0;
}

static void inherit_all(struct alarms *alarms, struct incident_list *list) {
    for (uint32_t i = 0; i < list->count; i++) {
        pager_inherit(alarms->pager, &list->items[i]);
    }
    free(list->items);
    *list = (struct incident_list){NULL, 0};
}

void incident_memory_recall(struct alarms *alarms) {
    struct buffer *saved = &alarms->memory.saved;
    struct incident_list list;
    struct error error;
    enum error_code code = incident_file_read(alarms->config, saved, &error);
    if (code == ERROR_OK) {
        code = codec_decode_incidents(saved->data, saved->size_bytes, &list, &error);
    }
    if (code == ERROR_OK) {
        inherit_all(alarms, &list);
    } else if (code != ERROR_NOT_FOUND) {
        LOG_EVENT(INCIDENTS_NOT_KEPT, LOG_TEXT("why", error.message));
    }
}

void incident_memory_store_leader_list(struct alarms *alarms, uint64_t from, const uint8_t *bytes,
                                       size_t size_bytes) {
    struct incident_memory *memory = &alarms->memory;
    struct incident_list list;
    if (codec_decode_incidents(bytes, size_bytes, &list, NULL) != ERROR_OK) {
        return;
    }
    if (from != memory->heard_from) {
        inherit_all(alarms, &memory->heard);
    }
    free(memory->heard.items);
    memory->heard = list;
    memory->heard_from = from;
    memory->heard_ms = clock_boottime_ms(alarms->clock);
    pager_hear_leader(alarms->pager, &list);
    /* The leader may have other receivers than this node, so this node's receivers may not have
     * been told. Only a chat would show the repetition. */
    for (uint32_t i = 0; i < list.count; i++) {
        list.items[i].has_told_chat = false;
        for (size_t r = 0; r < INCIDENT_CHAT; r++) {
            enum incident_known *known = &list.items[i].known[r];
            *known = *known == INCIDENT_TOLD ? INCIDENT_MAYBE_TOLD : *known;
        }
    }
}

void incident_memory_inherit(struct alarms *alarms, const struct facts *facts) {
    struct incident_memory *memory = &alarms->memory;
    if (memory->heard_from != facts->leader_id) {
        inherit_all(alarms, &memory->heard);
        memory->heard_from = 0;
    }
}

enum leaders_word incident_memory_leaders_word(const struct incident_memory *memory,
                                               const struct incident_key *key, uint64_t now_ms) {
    if (memory->heard_from == 0 || now_ms - memory->heard_ms >= PAGING_LEADER_ACTS_MS) {
        return LEADER_IS_SILENT;
    }
    for (uint32_t i = 0; i < memory->heard.count; i++) {
        if (memory->heard.items[i].holds && incident_key_equal(&memory->heard.items[i].key, key)) {
            return LEADER_SAYS_OPEN;
        }
    }
    return LEADER_SAYS_OVER;
}

static void encode_any(void *context, const struct incident *incident) {
    codec_encode_incident(incident, context);
}

/* Leaves out the incidents that only this node can judge. */
static void encode_unless_own(void *context, const struct incident *incident) {
    if (alarm_judge(incident->key.alarm) != ALARM_BY_ONE) {
        codec_encode_incident(incident, context);
    }
}

/* Moves `text` into `last`, and leaves `text` empty. */
static void replace_text(struct buffer *last, struct buffer *text) {
    buffer_finish(last);
    *last = *text;
    buffer_init(text, 0);
}

void incident_memory_save(struct alarms *alarms) {
    struct incident_memory *memory = &alarms->memory;
    struct buffer text;
    struct error error;
    buffer_init(&text, INCIDENT_TEXT_MAX);
    codec_begin_incidents(&text);
    pager_each(alarms->pager, encode_any, &text);
    incidents_each_owed(&alarms->incidents, encode_any, &text);
    for (uint32_t i = 0; i < memory->heard.count; i++) {
        codec_encode_incident(&memory->heard.items[i], &text);
    }
    codec_end_incidents(&text);
    if (!text.failed && !is_same_text(&text, &memory->saved)) {
        enum error_code code = incident_file_save(alarms->config, &text, &error);
        bool fails = code != ERROR_OK && code != ERROR_UNAVAILABLE;
        if (fails && !memory->last_write_failed) {
            LOG_EVENT(INCIDENTS_NOT_KEPT, LOG_TEXT("why", error.message));
        }
        memory->last_write_failed = fails;
        if (code == ERROR_OK) {
            replace_text(&memory->saved, &text);
        } else {
            buffer_finish(&memory->saved); /* nobody knows what the file holds */
        }
    }
    buffer_finish(&text);
}

void incident_memory_share(struct alarms *alarms, const struct facts *facts) {
    struct incident_memory *memory = &alarms->memory;
    struct buffer text;
    buffer_init(&text, INCIDENT_TEXT_MAX);
    codec_begin_incidents(&text);
    pager_each(alarms->pager, encode_unless_own, &text);
    codec_end_incidents(&text);
    if (!text.failed && (facts->now_ms - memory->shared_ms >= PAGING_SHARE_EVERY_MS ||
                         !is_same_text(&text, &memory->shared))) {
        for (uint32_t n = 0; n < facts->state->node_count; n++) {
            if (facts->state->nodes[n].id != facts->leader_id) {
                (void)replica_pass(alarms->replica, facts->state->nodes[n].id, REPLICA_INCIDENTS,
                                   text.data, text.size_bytes);
            }
        }
        memory->shared_ms = facts->now_ms;
        replace_text(&memory->shared, &text);
    }
    buffer_finish(&text);
}

/* An incident must end, also when whoever began it is gone. So each node keeps its open incidents
 * on its disk, for its next process; and the leader sends its own to the other nodes, which inherit
 * them when that leader's office ends. */
#include "incident_memory.h"

#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "incident_file.h"

#define SHARE_EVERY_MS 2000
#define HEARD_FRESH_MS 10000

static bool is_same_text(const struct buffer *a, const struct buffer *b) {
    return a->size_bytes == b->size_bytes && memcmp(a->data, b->data, a->size_bytes) == 0;
}

static void inherit_all(struct noctuad *node, struct incident_list *list) {
    for (uint32_t i = 0; i < list->count; i++) {
        pager_inherit(node->pager, &list->items[i]);
    }
    free(list->items);
    *list = (struct incident_list){NULL, 0};
}

bool node_recall_incidents(struct noctuad *node) {
    struct buffer *saved = &node->incident_memory->saved;
    struct incident_list list;
    struct error error;
    enum error_code code = node_read_incidents(&node->config, saved, &error);
    if (code == ERROR_OK) {
        code = codec_decode_incidents(saved->data, saved->size_bytes, &list, &error);
    }
    if (code == ERROR_OK) {
        inherit_all(node, &list);
    } else if (code != ERROR_NOT_FOUND) {
        LOG_EVENT(INCIDENTS_NOT_KEPT, LOG_TEXT("why", error.message));
    }
    return code != ERROR_NOT_FOUND;
}

void node_hear_incidents(struct noctuad *node, uint64_t from, const uint8_t *bytes,
                         size_t size_bytes) {
    struct incident_memory *memory = node->incident_memory;
    struct incident_list list;
    if (codec_decode_incidents(bytes, size_bytes, &list, NULL) != ERROR_OK) {
        return;
    }
    if (from != memory->heard_from) {
        inherit_all(node, &memory->heard);
    }
    free(memory->heard.items);
    memory->heard = list;
    memory->heard_from = from;
    memory->heard_ms = clock_boottime_ms(node->clock);
    /* The leader may have other receivers than this node. */
    for (uint32_t i = 0; i < list.count; i++) {
        for (size_t r = 0; r < INCIDENT_RECEIVER_COUNT; r++) {
            enum incident_known *known = &list.items[i].known[r];
            *known = *known == INCIDENT_TOLD ? INCIDENT_MAYBE_TOLD : *known;
        }
    }
}

void node_inherit_incidents(struct noctuad *node, const struct facts *facts) {
    struct incident_memory *memory = node->incident_memory;
    if (memory->heard_from != facts->leader_id) {
        inherit_all(node, &memory->heard);
        memory->heard_from = 0;
    }
}

enum leaders_word node_leaders_word(const struct noctuad *node, const struct incident_key *key,
                                    uint64_t now_ms) {
    const struct incident_memory *memory = node->incident_memory;
    if (memory->heard_from == 0 || now_ms - memory->heard_ms >= HEARD_FRESH_MS) {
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

static void encode_unless_own(void *context, const struct incident *incident) {
    if (alarm_judge(incident->key.alarm) != ALARM_BY_ONE) {
        codec_encode_incident(incident, context);
    }
}

static void replace_text(struct buffer *last, struct buffer *text) {
    buffer_finish(last);
    *last = *text;
    buffer_init(text, 0);
}

static void save(struct noctuad *node) {
    struct incident_memory *memory = node->incident_memory;
    struct buffer text;
    struct error error;
    buffer_init(&text, INCIDENT_TEXT_MAX);
    codec_begin_incidents(&text);
    pager_each(node->pager, encode_any, &text);
    for (uint32_t i = 0; i < memory->heard.count; i++) {
        codec_encode_incident(&memory->heard.items[i], &text);
    }
    codec_end_incidents(&text);
    if (!text.failed && !is_same_text(&text, &memory->saved)) {
        bool fails = node_write_incidents(&node->config, &text, &error) != ERROR_OK;
        if (fails && !memory->fails) {
            LOG_EVENT(INCIDENTS_NOT_KEPT, LOG_TEXT("why", error.message));
        }
        memory->fails = fails;
        if (!fails) {
            replace_text(&memory->saved, &text);
        }
    }
    buffer_finish(&text);
}

static void share(struct noctuad *node, const struct facts *facts) {
    struct incident_memory *memory = node->incident_memory;
    struct buffer text;
    buffer_init(&text, INCIDENT_TEXT_MAX);
    codec_begin_incidents(&text);
    pager_each(node->pager, encode_unless_own, &text);
    codec_end_incidents(&text);
    if (!text.failed && (facts->now_ms - memory->shared_ms >= SHARE_EVERY_MS ||
                         !is_same_text(&text, &memory->shared))) {
        for (uint32_t n = 0; n < facts->state->node_count; n++) {
            if (facts->state->nodes[n].id != facts->leader_id) {
                (void)replica_pass(node->replica, facts->state->nodes[n].id, REPLICA_INCIDENTS,
                                   text.data, text.size_bytes);
            }
        }
        memory->shared_ms = facts->now_ms;
        replace_text(&memory->shared, &text);
    }
    buffer_finish(&text);
}

void node_keep_incidents(struct noctuad *node, const struct facts *facts) {
    save(node);
    if (facts->leads) {
        share(node, facts);
    }
}

void node_forget_incidents(struct noctuad *node) {
    buffer_finish(&node->incident_memory->saved);
    buffer_finish(&node->incident_memory->shared);
    free(node->incident_memory->heard.items);
}

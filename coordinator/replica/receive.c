/* Receives the messages of other nodes, and sends those that aren't Raft's: reports, leases and
 * passed requests.
 *
 * libraft fails an assertion on many messages that only a faulty peer could send. Such messages
 * are logged and dropped here. */
#include "base/allocate.h"
#include "base/log.h"
#include "codec/lease_codec.h"
#include "codec/report_codec.h"
#include "replica_private.h"

#define COMPLAINT_INTERVAL_MS 10000

/* Logs that a message was dropped, with the count so far. Each peer causes at most one line in
 * COMPLAINT_INTERVAL_MS. */
static void complain(struct replica *replica, struct peer *peer, const char *what) {
    uint64_t now_ms = clock_boottime_ms(replica->clock);
    peer->complaint_count++;
    if (peer->complaint_ms != 0 && now_ms - peer->complaint_ms < COMPLAINT_INTERVAL_MS) {
        return;
    }
    peer->complaint_ms = now_ms;
    LOG_EVENT(RAFT_MESSAGE_DROPPED, LOG_TEXT("peer", peer->config.name), LOG_TEXT("why", what),
              LOG_U64("count", peer->complaint_count));
}

const char *replica_find_impossible(struct replica *replica, const struct raft_message *message,
                                    uint64_t from) {
    raft_term term = raft_current_term(&replica->raft);
    bool leads = raft_state(&replica->raft) == RAFT_LEADER;
    switch (message->type) {
    case RAFT_REQUEST_VOTE:
        return message->request_vote.candidate_id != from ? "asks for another node's vote" : NULL;
    case RAFT_REQUEST_VOTE_RESULT:
        return message->request_vote_result.vote_granted &&
                       message->request_vote_result.term > term + 1
                   ? "grants a vote that nobody asked for"
                   : NULL;
    case RAFT_APPEND_ENTRIES:
        return leads && message->append_entries.term == term ? "claims to lead our own term" : NULL;
    case RAFT_INSTALL_SNAPSHOT:
        return leads && message->install_snapshot.term == term ? "claims to lead our own term"
                                                               : NULL;
    default:
        return NULL;
    }
}

static void note_contact(struct replica *replica, struct peer *peer,
                         const struct raft_message *message) {
    raft_term term = raft_current_term(&replica->raft);
    uint64_t now_ms = clock_boottime_ms(replica->clock);
    uint64_t leader_term = 0;
    if (message->type == RAFT_APPEND_ENTRIES_RESULT &&
        message->append_entries_result.term == term) {
        replica_note_answer(replica, peer);
    } else if (message->type == RAFT_APPEND_ENTRIES) {
        leader_term = message->append_entries.term;
    } else if (message->type == RAFT_INSTALL_SNAPSHOT) {
        leader_term = message->install_snapshot.term;
    }
    if (leader_term != 0 && leader_term >= term) {
        if (leader_term > replica->heard_term) {
            replica->heard_commit = 0;
        }
        replica->heard_term = leader_term;
        replica->heard_leader = peer->config.id;
        replica->heard_ms = now_ms;
        if (message->type == RAFT_APPEND_ENTRIES &&
            message->append_entries.leader_commit > replica->heard_commit) {
            replica->heard_commit = message->append_entries.leader_commit;
        }
    }
}

static void receive_raft(struct replica *replica, struct peer *peer, enum peers_message type,
                         const uint8_t *payload, size_t size_bytes) {
    struct raft_message message;
    struct error error;
    if (wire_decode(payload, size_bytes, &message, &error) != ERROR_OK) {
        complain(replica, peer, error.message);
        return;
    }
    message.server_id = peer->config.id;
    message.server_address = peer->config.name;
    const char *impossible = replica_find_impossible(replica, &message, peer->config.id);
    if (impossible == NULL &&
        (type == PEERS_MESSAGE_SNAPSHOT) != (message.type == RAFT_INSTALL_SNAPSHOT)) {
        impossible = "a snapshot in the wrong kind of frame";
    }
    const struct raft_buffer *data = &message.install_snapshot.data;
    if (impossible == NULL && message.type == RAFT_INSTALL_SNAPSHOT &&
        snapshot_check(data->base, data->len) == SNAPSHOT_DAMAGED) {
        impossible = "a snapshot with a wrong checksum";
    }
    if (impossible != NULL) {
        complain(replica, peer, impossible);
    }
    if (impossible != NULL || !replica_believes(replica, peer, &message)) {
        wire_release(&message);
        return;
    }
    note_contact(replica, peer, &message);
    replica_deliver(replica, &message);
}

static void receive_note(struct replica *replica, struct peer *peer, const uint8_t *payload,
                         size_t size_bytes) {
    struct wire_note note;
    struct error error;
    if (wire_decode_note(payload, size_bytes, &note, &error) != ERROR_OK) {
        complain(replica, peer, error.message);
    } else {
        replica_receive_note(replica, peer, &note);
    }
}

static void receive_audit(struct replica *replica, struct peer *peer, const uint8_t *payload,
                          size_t size_bytes) {
    struct wire_audit audit;
    struct error error;
    if (wire_decode_audit(payload, size_bytes, &audit, &error) != ERROR_OK) {
        complain(replica, peer, error.message);
    } else {
        replica_receive_audit(replica, peer, &audit);
    }
}

static void receive_state(struct replica *replica, struct peer *peer, const uint8_t *payload,
                          size_t size_bytes) {
    struct wire_state state;
    struct error error;
    if (wire_decode_state(payload, size_bytes, &state, &error) != ERROR_OK) {
        complain(replica, peer, error.message);
    } else if (snapshot_check(state.snapshot, state.size_bytes) == SNAPSHOT_DAMAGED) {
        complain(replica, peer, "a state with a wrong checksum");
    } else {
        replica_receive_state(replica, &state);
    }
}

static void receive_report(struct replica *replica, struct peer *peer, const uint8_t *payload,
                           size_t size_bytes) {
    struct error error;
    void (*on_report)(void *, const struct report *) =
        replica->leadership.phase == LEADERSHIP_ANNOUNCED  ? replica->callbacks.on_report
        : replica_known_leader(replica) == peer->config.id ? replica->callbacks.on_leader_report
                                                           : NULL;
    if (on_report == NULL) {
        return;
    }
    if (replica->received_report == NULL) {
        replica->received_report = allocate_zeroed(sizeof *replica->received_report);
    }
    if (codec_decode_report(payload, size_bytes, replica->received_report, &error) != ERROR_OK) {
        complain(replica, peer, error.message);
    } else if (replica->received_report->node_id != peer->config.id) {
        complain(replica, peer, "reports for another node");
    } else if (!peer->is_damaged) {
        on_report(replica->callbacks.context, replica->received_report);
    }
}

static void receive_lease(struct replica *replica, struct peer *peer, const uint8_t *payload,
                          size_t size_bytes) {
    struct error error;
    struct lease_answer answer;
    if (codec_decode_lease(payload, size_bytes, &answer, &error) != ERROR_OK) {
        complain(replica, peer, error.message);
    } else if (replica->callbacks.on_lease != NULL) {
        replica->callbacks.on_lease(replica->callbacks.context, &answer);
    }
}

static const enum peers_message passed_types[] = {
    [REPLICA_REQUEST] = PEERS_MESSAGE_PASSED,
    [REPLICA_ANSWER] = PEERS_MESSAGE_ANSWERED,
    [REPLICA_INCIDENTS] = PEERS_MESSAGE_INCIDENTS,
};

static void receive_passed(struct replica *replica, uint64_t id, enum peers_message type,
                           const uint8_t *payload, size_t size_bytes) {
    for (size_t kind = 0; kind < sizeof passed_types / sizeof passed_types[0]; kind++) {
        if (passed_types[kind] == type && replica->callbacks.on_passed != NULL) {
            replica->callbacks.on_passed(replica->callbacks.context, id, (enum replica_passed)kind,
                                         payload, size_bytes);
        }
    }
}

void replica_on_message(uint64_t id, enum peers_message type, const uint8_t *payload,
                        size_t size_bytes, void *context) {
    struct replica *replica = context;
    struct peer *peer = replica_find_peer(replica, id);
    if (peer == NULL || replica_is_mute(replica) || !replica_accepts_message(replica, id, type)) {
        return;
    }
    switch (type) {
    case PEERS_MESSAGE_RAFT:
    case PEERS_MESSAGE_SNAPSHOT:
        receive_raft(replica, peer, type, payload, size_bytes);
        break;
    case PEERS_MESSAGE_REPORT:
        receive_report(replica, peer, payload, size_bytes);
        break;
    case PEERS_MESSAGE_NOTE:
        receive_note(replica, peer, payload, size_bytes);
        break;
    case PEERS_MESSAGE_AUDIT:
        receive_audit(replica, peer, payload, size_bytes);
        break;
    case PEERS_MESSAGE_STATE:
        receive_state(replica, peer, payload, size_bytes);
        break;
    case PEERS_MESSAGE_ADDRESSES:
        replica_receive_addresses(replica, payload, size_bytes);
        break;
    case PEERS_MESSAGE_LEASE:
        receive_lease(replica, peer, payload, size_bytes);
        break;
    case PEERS_MESSAGE_PASSED:
    case PEERS_MESSAGE_ANSWERED:
    case PEERS_MESSAGE_INCIDENTS:
        receive_passed(replica, id, type, payload, size_bytes);
        break;
    default:
        complain(replica, peer, "a kind of message that isn't used");
        break;
    }
    replica_observe(replica);
}

void replica_send(struct replica *replica, uint64_t id, enum peers_message type, const void *bytes,
                  size_t size_bytes) {
    uv_buf_t part = uv_buf_init((char *)bytes, (unsigned)size_bytes);
    replica->transport->send(replica->transport, id, type, &part, 1, NULL, NULL);
}

static void send_report(struct replica *replica, uint64_t id, const struct report *report) {
    struct error error;
    struct buffer bytes;
    buffer_init(&bytes, CODEC_REPORT_SIZE_MAX);
    if (codec_encode_report(report, &bytes, &error) == ERROR_OK) {
        replica_send(replica, id, PEERS_MESSAGE_REPORT, bytes.data, bytes.size_bytes);
    } else {
        LOG_EVENT(REPORT_NOT_SENT, LOG_TEXT("why", error.message));
    }
    buffer_finish(&bytes);
}

void replica_send_report(struct replica *replica, const struct report *report) {
    if (replica_is_mute(replica) || !replica->started || !replica_trusts_state(replica)) {
        return;
    }
    uint64_t leader = replica_known_leader(replica);
    if (leader == replica->id) {
        if (replica->own_report == NULL) {
            replica->own_report = allocate_zeroed(sizeof *replica->own_report);
        }
        report_copy(replica->own_report, report);
        replica->has_own_report = true;
        replica_wake(replica);
    } else if (leader != 0) {
        send_report(replica, leader, report);
    }
}

void replica_spread_report(struct replica *replica, const struct report *report) {
    for (uint32_t i = 0; i < replica->peer_count && !replica_is_mute(replica); i++) {
        const struct peer *peer = &replica->peers[i];
        bool is_member = replica_member_of(replica, peer->config.id) != REPLICA_STRANGER;
        if (peer->up && is_member && peer->config.id != replica->id) {
            send_report(replica, peer->config.id, report);
        }
    }
}

void replica_send_lease(struct replica *replica, uint64_t id, const struct lease_answer *answer) {
    struct buffer bytes;
    struct error error;
    if (replica_is_mute(replica) || !replica->started) {
        return;
    }
    buffer_init(&bytes, CODEC_LEASE_SIZE_MAX);
    if (codec_encode_lease(answer, &bytes, &error) == ERROR_OK) {
        replica_send(replica, id, PEERS_MESSAGE_LEASE, bytes.data, bytes.size_bytes);
    } else {
        LOG_EVENT(LEASE_NOT_SENT, LOG_TEXT("why", error.message));
    }
    buffer_finish(&bytes);
}

enum error_code replica_pass(struct replica *replica, uint64_t id, enum replica_passed kind,
                             const void *bytes, size_t size_bytes) {
    const struct peer *peer = replica_find_peer(replica, id);
    if (peer == NULL || !peer->up || replica_is_mute(replica)) {
        return ERROR_UNAVAILABLE;
    }
    replica_send(replica, id, passed_types[kind], bytes, size_bytes);
    return ERROR_OK;
}

void replica_deliver_own_report(struct replica *replica) {
    if (!replica->has_own_report || replica_is_mute(replica)) {
        return;
    }
    replica->has_own_report = false;
    if (replica->leadership.phase == LEADERSHIP_ANNOUNCED && replica->callbacks.on_report != NULL) {
        replica->callbacks.on_report(replica->callbacks.context, replica->own_report);
    }
}

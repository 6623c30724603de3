/* Learns the addresses of nodes that the configuration doesn't name, so that a new node can join
 * without a restart of the others. A node tells its own address in its claim (claims.c), for as
 * long as a link is down. Over their links, nodes also tell each other the members' addresses,
 * because two new nodes may not know each other.
 *
 * That message, and the file `peers` in the data directory, have a line "NAME HOST PORT" for each
 * node. With the file, the guards against lost disks know the learned peers from the start
 * (hello.c, rollback.c). */
#include <string.h>

#include "base/directory.h"
#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "replica_private.h"

#define LIST_SIZE (NODE_MAX * (NAME_SIZE + REPLICA_HOST_SIZE + 8))

bool replica_parse_peer(char *line, const char *cluster, struct replica_peer *ret) {
    const char *name = strsep(&line, " "), *host = strsep(&line, " ");
    uint64_t port = 0;
    *ret = (struct replica_peer){.is_learned = true};
    if (line == NULL || !text_is_name(name, NAME_SIZE - 1) || host[0] == '\0' ||
        !TEXT_COPY(ret->host, host) || !text_to_u64(line, 1, UINT16_MAX, &port)) {
        return false;
    }
    (void)TEXT_COPY(ret->name, name);
    ret->id = replica_node_id(cluster, name);
    ret->port = (uint16_t)port;
    return true;
}

void replica_add_learned_peers(struct replica_options *options) {
    char path[PATH_MAX], *text = NULL;
    size_t size_bytes = 0;
    struct error error;
    if (storage_path(options->directory, "peers", path, &error) != ERROR_OK ||
        file_read_text(path, LIST_SIZE, &text, &size_bytes, &error) != ERROR_OK) {
        return; /* the peers will tell their addresses again */
    }
    for (char *rest = text; rest != NULL && options->peer_count < NODE_MAX;) {
        struct replica_peer *peer = &options->peers[options->peer_count];
        bool is_new = replica_parse_peer(strsep(&rest, "\n"), options->cluster, peer);
        for (uint32_t i = 0; i < options->peer_count; i++) {
            is_new = is_new && options->peers[i].id != peer->id;
        }
        options->peer_count += is_new;
    }
    file_forget(text, size_bytes);
}

static void list_members(const struct replica *replica, bool only_learned, char text[LIST_SIZE]) {
    text[0] = '\0';
    for (uint32_t i = 0; i < replica->peer_count; i++) {
        const struct replica_peer *peer = &replica->peers[i].config;
        if (replica_member_of(replica, peer->id) != REPLICA_STRANGER &&
            (peer->is_learned || !only_learned)) {
            (void)text_append(text, LIST_SIZE, "%s %s %u\n", peer->name, peer->host, peer->port);
        }
    }
}

/* Only members are saved, so a removed node is forgotten at the next start. */
static void save_peers(struct replica *replica) {
    char text[LIST_SIZE];
    struct error error;
    const char *directory = replica->storage.directory;
    list_members(replica, true, text);
    if (directory_write(directory, "peers", 0600, DIRECTORY_OWN_GROUP, text, strlen(text),
                        &error) != ERROR_OK ||
        directory_sync(directory, &error) != ERROR_OK) {
        LOG_EVENT(PEERS_NOT_SAVED, LOG_TEXT("why", error.message));
    }
}

/* Returns a free element of replica->peers, or else that of a silent node outside the group.
 * Learned peers come last in the array, and go first. */
static struct peer *find_place(struct replica *replica) {
    if (replica->peer_count < NODE_MAX) {
        return &replica->peers[replica->peer_count++];
    }
    for (uint32_t i = NODE_MAX; i-- > 0 && replica->raft.configuration.n > 0;) {
        struct peer *peer = &replica->peers[i];
        if (!peer->up && peer->config.id != replica->id &&
            replica_member_of(replica, peer->config.id) == REPLICA_STRANGER) {
            return peer;
        }
    }
    return NULL;
}

static bool have_one_address(const struct replica_peer *a, const struct replica_peer *b) {
    return text_equal(a->host, b->host) && a->port == b->port;
}

/* Only a node itself may correct its address, and only while its link is down. */
static void learn(struct replica *replica, char *line, bool is_first_hand) {
    struct replica_peer told;
    if (replica->transport->put == NULL || replica_is_ending(replica) ||
        !replica_parse_peer(line, replica->cluster, &told) ||
        have_one_address(&told, &replica_find_peer(replica, replica->id)->config)) {
        return;
    }
    if (state_has_removed(replica->state, told.id)) {
        return;
    }
    struct peer *peer = replica_find_peer(replica, told.id);
    if (peer != NULL && (!is_first_hand || peer->up || !peer->config.is_learned ||
                         have_one_address(&peer->config, &told))) {
        return;
    }
    peer = peer != NULL ? peer : find_place(replica);
    if (peer == NULL) {
        return;
    }
    const struct peers_peer link = {
        .id = told.name, .numeric_id = told.id, .host = told.host, .port = told.port};
    replica->transport->put(replica->transport, peer->config.id, &link);
    if (peer->config.id != told.id) {
        memset(peer, 0, sizeof *peer);
    }
    peer->config = told;
    replica->saved_members_index = 0;
    LOG_EVENT(PEER_LEARNED, LOG_TEXT("peer", told.name), LOG_TEXT("host", told.host),
              LOG_U64("port", told.port));
}

void replica_learn_peer(struct replica *replica, const char *node, const struct claim *claim) {
    char line[LIST_SIZE] = "";
    if (replica_claim_may_be_of_removed(replica, replica_node_id(replica->cluster, node), claim)) {
        return;
    }
    (void)TEXT_APPEND(line, "%s %s %u", node, claim->host, claim->port);
    learn(replica, line, true);
}

void replica_receive_addresses(struct replica *replica, const uint8_t *payload, size_t size_bytes) {
    char text[LIST_SIZE] = "";
    (void)TEXT_APPEND(text, "%.*s", (int)size_bytes, (const char *)payload);
    for (char *rest = text; rest != NULL;) {
        learn(replica, strsep(&rest, "\n"), false);
    }
}

void replica_share_addresses(struct replica *replica) {
    uint64_t index = replica->raft.configuration_committed_index;
    char text[LIST_SIZE];
    bool has_learned = false;
    for (uint32_t i = 0; replica->transport->put != NULL && i < replica->peer_count; i++) {
        struct peer *peer = &replica->peers[i];
        has_learned = has_learned || peer->config.is_learned;
        if (peer->up && peer->told_members_index != index && !replica_is_mute(replica)) {
            peer->told_members_index = index;
            list_members(replica, false, text);
            replica_send(replica, peer->config.id, PEERS_MESSAGE_ADDRESSES, text, strlen(text));
        }
    }
    if (has_learned && replica->saved_members_index != index) {
        replica->saved_members_index = index;
        save_peers(replica);
    }
}

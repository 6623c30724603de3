/* The link to one peer: decides when to dial the peer, and records whether the link is up.
 *
 * Only one of two nodes dials. If its TLS handshake fails, the other node can't know who has tried,
 * because nobody has authenticated. That node then *examines* its peers that are down: it makes
 * only the TLS handshake with their configured addresses, and so learns what a dialler would. */
#include <assert.h>
#include <string.h>

#include "base/backoff.h"
#include "base/log.h"
#include "base/text.h"
#include "peers_private.h"

static_assert(PEERS_HOST_SIZE <= RESOLVER_NAME_SIZE, "the resolver takes each peer's name");

static void begin_attempt(struct link *link);

static void forget_error(struct link *link) {
    error_fill(&link->last_error, ERROR_UNAVAILABLE, "%s",
               link->dials ? "not connected yet"
                           : "that node dials, and hasn't got through yet; if it runs, its "
                             "log says why");
}

static void take_peer(struct link *link, const struct peers_peer *peer) {
    const struct peers *peers = link->peers;
    link->numeric_id = peer->numeric_id;
    link->port = peer->port;
    link->dials = peers->numeric_id < peer->numeric_id;
    link->backoff_ms = PEERS_BACKOFF_MIN_MS;
    bool fits = TEXT_COPY(link->id, peer->id) && TEXT_COPY(link->host, peer->host);
    assert(fits); /* both come from a checked configuration, or from a certificate and a claim */
    forget_error(link);
}

void link_redirect(struct link *link, const struct peers_peer *peer) {
    connection_end_of_link(link, "the peer is replaced");
    resolver_lookup_cancel(&link->lookup);
    uv_timer_stop(&link->timer);
    link->phase = DIAL_IDLE;
    link->address_count = 0;
    link->is_examined = link->is_to_ask = link->has_asked = false;
    take_peer(link, peer);
}

void link_init(struct link *link, struct peers *peers, const struct peers_peer *peer) {
    link->peers = peers;
    take_peer(link, peer);
    int rv = uv_timer_init(peers->loop, &link->timer);
    assert(rv == 0);
    link->timer.data = link;
    peers->open_parts++;
}

static void on_timer(uv_timer_t *timer) {
    struct link *link = timer->data;
    struct error error;
    if (link->phase == DIAL_RESOLVING && link->address_count == 0) {
        error_fill(&error, ERROR_TIMEOUT, "name %s: no answer of the resolver yet", link->host);
        link_on_attempt_failed(link, &error, false);
        return;
    }
    begin_attempt(link);
}

static void wait_before_dialling(struct link *link, bool long_wait) {
    struct peers *peers = link->peers;
    if ((!link->dials && !link->is_examined) || peers->closing || link->up != NULL ||
        link->dialing != NULL) {
        return;
    }
    if (long_wait) {
        link->backoff_ms = PEERS_BACKOFF_MAX_MS;
    }
    uint64_t wait_ms = entropy_between(peers->entropy, link->backoff_ms / 2, link->backoff_ms);
    link->backoff_ms =
        backoff_next_ms(link->backoff_ms, PEERS_BACKOFF_MIN_MS, PEERS_BACKOFF_MAX_MS);
    link->phase = DIAL_BACKOFF;
    uv_timer_start(&link->timer, on_timer, wait_ms, 0);
}

void link_on_attempt_failed(struct link *link, const struct error *error, bool refused) {
    uint64_t held_back = 0;
    if (link->peers->closing) {
        return;
    }
    if (!link->dials && error->code != ERROR_DENIED) {
        /* The examination found no fault in a certificate, so an earlier finding is void. */
        if (link->last_error.code == ERROR_DENIED) {
            forget_error(link);
        }
        link->is_examined = false;
        link->phase = DIAL_IDLE;
        return;
    }
    link->last_error = *error;
    /* connection.c logs refusals, so they aren't logged again here. */
    if (!refused &&
        log_limit_allows(&link->dial_log, peers_now_ms(link->peers), error->message, &held_back)) {
        LOG_EVENT(PEER_DIAL_FAILED, LOG_TEXT("peer", link->id), LOG_TEXT("host", link->host),
                  LOG_U64("port", link->port), LOG_TEXT("why", error->message),
                  LOG_U64("held_back", held_back));
    }
    wait_before_dialling(link, refused || !link->dials);
}

static void dial(struct link *link) {
    struct error error;
    assert(link->address_count > 0);
    const struct sockaddr_storage *address =
        &link->addresses[link->next_address++ % link->address_count];
    link->phase = DIAL_IDLE;
    uv_timer_stop(&link->timer);
    if (connection_dial(link, (const struct sockaddr *)address, &error) != ERROR_OK) {
        link_on_attempt_failed(link, &error, false);
    }
}

static void on_resolved(const struct resolver_answer *answer, void *context) {
    struct link *link = context;
    if (answer->error.code == ERROR_OK) {
        /* The order of the addresses may change with each lookup. Successive attempts take them
         * in turn. */
        memcpy(link->addresses, answer->addresses, answer->count * sizeof link->addresses[0]);
        link->address_count = answer->count;
    }
    if (link->phase != DIAL_RESOLVING) {
        return;
    }
    if (link->address_count > 0) {
        /* If the lookup failed, dial an address from an earlier lookup. */
        dial(link);
    } else {
        uv_timer_stop(&link->timer);
        link_on_attempt_failed(link, &answer->error, false);
    }
}

static void begin_attempt(struct link *link) {
    struct error error;
    assert(link->up == NULL && link->dialing == NULL);
    if (link->phase == DIAL_RESOLVING) {
        dial(link); /* the lookup hasn't ended, so use the addresses of an earlier one */
        return;
    }
    if (resolver_parse_numeric(link->host, link->port, &link->addresses[0])) {
        link->address_count = 1;
        dial(link);
        return;
    }
    if (resolver_lookup_start(link->peers->resolver, &link->lookup, link->host, link->port,
                              on_resolved, link, &error) != ERROR_OK) {
        link_on_attempt_failed(link, &error, false);
        return;
    }
    link->phase = DIAL_RESOLVING;
    uv_timer_start(&link->timer, on_timer, PEERS_RESOLVE_WAIT_MS, 0);
}

void link_start(struct link *link) {
    if (link->dials) {
        begin_attempt(link);
    }
}

void link_examine(struct link *link) {
    if (!link->dials && !link->is_examined && link->up == NULL) {
        link->is_examined = true;
        /* The wait keeps a stranger's failed handshakes from causing many of this node's. */
        wait_before_dialling(link, true);
    }
}

void link_ask(struct link *link) {
    bool is_first = !link->is_to_ask && !link->has_asked;
    link->is_to_ask = true;
    if (is_first && !link->dials && !link->is_examined) {
        link->is_examined = true;
        begin_attempt(link);
    } else {
        link_examine(link);
    }
}

/* A dialler asks only on every second connection, so that its link can still come up. */
bool link_take_turn_to_ask(struct link *link) {
    link->has_asked = link->is_to_ask && !(link->dials && link->has_asked);
    link->is_to_ask = link->is_to_ask && !link->has_asked;
    return link->has_asked;
}

void link_on_claim_heard(struct link *link) {
    link->is_examined = false;
    link->backoff_ms = PEERS_BACKOFF_MIN_MS;
    wait_before_dialling(link, false);
}

void link_on_up(struct link *link, struct connection *connection, const struct tls_stream *stream,
                const struct peer_hello *hello) {
    struct peers *peers = link->peers;
    if (link->dialing == connection) {
        link->dialing = NULL;
    } else if (link->dialing != NULL) {
        connection_end(link->dialing, ERROR_CANCELLED, "the examined peer has got through");
    }
    link->is_examined = link->is_to_ask = false;
    if (link->up != NULL) {
        /* The peer has dialled again, so it must have given up the old connection. */
        connection_end(link->up, ERROR_UNAVAILABLE, "replaced by a new connection of the peer");
        if (peers->closing || connection_ended(connection)) {
            return; /* the owner's callback for the old connection has closed the new one */
        }
    }
    assert(link->up == NULL && link->dialing == NULL);
    link->up = connection;
    link->phase = DIAL_IDLE;
    uv_timer_stop(&link->timer);
    link->up_ms = peers_now_ms(peers);
    link->round_trip_us = 0;
    link->last_error = (struct error){0};
    memset(&link->dial_log, 0, sizeof link->dial_log);
    LOG_EVENT(PEER_LINK_UP, LOG_TEXT("peer", link->id),
              LOG_TEXT("address", tls_stream_address(stream)), LOG_TEXT("version", hello->version));
    if (peers->callbacks.on_link != NULL) {
        peers->callbacks.on_link(link->numeric_id, true, hello, peers->context);
    }
}

void link_on_down(struct link *link, const struct error *error) {
    struct peers *peers = link->peers;
    if (peers_now_ms(peers) - link->up_ms >= LINK_PROVEN_MS) {
        link->backoff_ms = PEERS_BACKOFF_MIN_MS;
    }
    link->last_error = *error;
    if (peers->closing) {
        return;
    }
    LOG_EVENT(PEER_LINK_DOWN, LOG_TEXT("peer", link->id), LOG_TEXT("why", error->message));
    wait_before_dialling(link, false);
    if (peers->callbacks.on_link != NULL) {
        peers->callbacks.on_link(link->numeric_id, false, NULL, peers->context);
    }
}

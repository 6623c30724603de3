/* Runs a c-ares query on a libuv loop (name_query.h). Each socket of c-ares gets a poll handle,
 * and a timer drives the timeouts and delivers the result. */
#include "driver/name_query.h"

/* Newer versions of c-ares deprecate ares_query. Turn that warning off, because Debian 12's
 * c-ares doesn't have the replacement. */
#define CARES_NO_DEPRECATED
#include <ares.h>
#include <arpa/nameser.h>
#include <ctype.h>
#include <ldns/ldns.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "base/text.h"

#define TIMEOUT_MS 1500 /* how long a query waits for each name server */
#define TICK_MS 250
/* Two flags in the third and fourth byte of a reply (RFC 1035, 4.1.1). */
#define FLAG_AUTHORITATIVE 0x0400
#define FLAG_RECURSION_AVAILABLE 0x0080

struct watched_socket {
    uv_poll_t poll;
    struct watched_socket *next;
    struct name_query *query;
    ares_socket_t fd;
};

struct name_query {
    uv_timer_t timer;
    /* The c-ares resolver instance, which c-ares calls a channel. Each query has its own, because
     * queries go to different name servers, and a channel has only one list of servers. */
    ares_channel channel;
    struct watched_socket *sockets;
    name_query_cb on_reply;
    void *context;
    struct name_values values;
    int type, status;
    bool is_over, wants_referral;
    /* True if the reply had no value, but the server can't know that the name has none. */
    bool is_beyond_server;
    /* The name that the machine's resolvers are asked for in that case, or "" to ask nobody. */
    char name_for_resolvers[DNS_NAME_SIZE];
};

static void free_data(uv_handle_t *handle) {
    free(handle->data);
}

static void on_ready(uv_poll_t *poll, int status, int events) {
    const struct watched_socket *socket = poll->data;
    /* After a poll error, let c-ares read the socket so that it sees the error. */
    bool reads = status < 0 || (events & UV_READABLE) != 0;
    ares_process_fd(socket->query->channel, reads ? socket->fd : ARES_SOCKET_BAD,
                    (events & UV_WRITABLE) != 0 ? socket->fd : ARES_SOCKET_BAD);
}

/* c-ares calls this to say which events it wants on a socket. If the socket can't be polled, the
 * reply is never read, and the query times out. */
static void on_socket(void *context, ares_socket_t fd, int reads, int writes) {
    struct name_query *query = context;
    int events = (reads != 0 ? UV_READABLE : 0) | (writes != 0 ? UV_WRITABLE : 0);
    struct watched_socket **at = &query->sockets;
    while (*at != NULL && (*at)->fd != fd) {
        at = &(*at)->next;
    }
    struct watched_socket *socket = *at;
    if (events == 0) {
        if (socket != NULL) {
            *at = socket->next;
            uv_close((uv_handle_t *)&socket->poll, free_data);
        }
        return;
    }
    if (socket == NULL) {
        socket = allocate_zeroed(sizeof *socket);
        if (uv_poll_init_socket(query->timer.loop, &socket->poll, fd) != 0) {
            free(socket);
            return;
        }
        socket->poll.data = socket;
        socket->query = query;
        socket->fd = fd;
        *at = socket;
    }
    (void)uv_poll_start(&socket->poll, events, on_ready);
}

/* Returns the next record of the list with this owner and type, or NULL. *at starts at 0. */
static const ldns_rr *next_record(const ldns_rr_list *records, const ldns_rdf *owner, int type,
                                  size_t *at) {
    while (*at < ldns_rr_list_rr_count(records)) {
        const ldns_rr *record = ldns_rr_list_rr(records, (*at)++);
        if ((int)ldns_rr_get_type(record) == type && ldns_rr_rd_count(record) > 0 &&
            ldns_dname_compare(ldns_rr_owner(record), owner) == 0) {
            return record;
        }
    }
    return NULL;
}

/* Writes the record's value as text. Returns false if it doesn't fit. */
static bool write_value(const ldns_rr *record, char *to, size_t to_size) {
    const ldns_rdf *value = ldns_rr_rdf(record, 0);
    if (ldns_rr_get_type(record) == LDNS_RR_TYPE_TXT) {
        const char *bytes = (const char *)ldns_rdf_data(value); /* the first byte is the length */
        return ldns_rdf_size(value) > 0 &&
               text_append(to, to_size, "%.*s", (int)ldns_rdf_size(value) - 1, bytes + 1);
    }
    char *text = ldns_rdf2str(value);
    for (char *at = text; at != NULL && *at != '\0'; at++) {
        *at = (char)(*at == '.' && at[1] == '\0' ? '\0' : tolower((unsigned char)*at));
    }
    bool fits = text != NULL && text_copy(to, to_size, text);
    free(text);
    return fits;
}

static void take_values(const struct name_query *query, const ldns_pkt *reply,
                        struct name_values *ret) {
    const ldns_rdf *name = ldns_rr_owner(ldns_rr_list_rr(ldns_pkt_question(reply), 0));
    bool is_referral = query->wants_referral && ldns_pkt_ancount(reply) == 0;
    const ldns_rr_list *records = is_referral ? ldns_pkt_authority(reply) : ldns_pkt_answer(reply);
    const ldns_rr *record;
    while (query->type != ns_t_cname && ret->chain_count < NAME_CHAIN_MAX &&
           (record = next_record(records, name, ns_t_cname, &(size_t){0})) != NULL) {
        (void)write_value(record, ret->chain[ret->chain_count++], DNS_NAME_SIZE);
        name = ldns_rr_rdf(record, 0);
    }
    size_t at = 0;
    while (ret->count < NAME_VALUE_MAX &&
           (record = next_record(records, name, query->type, &at)) != NULL) {
        const ldns_rr *glue = query->wants_referral
                                  ? next_record(ldns_pkt_additional(reply), ldns_rr_rdf(record, 0),
                                                ns_t_a, &(size_t){0})
                                  : NULL;
        if (glue != NULL) {
            (void)write_value(glue, ret->glue[ret->count], sizeof ret->glue[0]);
        }
        ret->count += write_value(record, ret->items[ret->count], DNS_NAME_SIZE);
        /* A TTL with its highest bit set counts as 0 (RFC 2181, section 8). */
        uint32_t ttl_s = ldns_rr_ttl(record) > INT32_MAX ? 0 : ldns_rr_ttl(record);
        ret->ttl_s = ttl_s > ret->ttl_s ? ttl_s : ret->ttl_s;
    }
    ret->is_authoritative = ldns_pkt_aa(reply);
}

static int read_values(struct name_query *query, const unsigned char *bytes, int size_bytes) {
    ldns_pkt *reply = NULL;
    memset(&query->values, 0, sizeof query->values);
    bool is_read = ldns_wire2pkt(&reply, bytes, (size_t)size_bytes) == LDNS_STATUS_OK &&
                   ldns_pkt_qdcount(reply) > 0;
    if (is_read) {
        take_values(query, reply, &query->values);
    }
    ldns_pkt_free(reply);
    return !is_read ? ARES_EBADRESP : query->values.count > 0 ? ARES_SUCCESS : ARES_ENODATA;
}

static void send_query(struct name_query *query, const char *server, const char *name);

static void on_timer(uv_timer_t *timer) {
    struct name_query *query = timer->data;
    struct error error;
    if (!query->is_over) {
        ares_process_fd(query->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
        return;
    }
    if (query->is_beyond_server && query->name_for_resolvers[0] != '\0') {
        ares_destroy(query->channel);
        query->channel = NULL;
        query->is_over = query->is_beyond_server = false;
        send_query(query, "", query->name_for_resolvers);
        query->name_for_resolvers[0] = '\0';
        return;
    }
    /* Release the query's resources. Its memory is freed only in a later iteration of the event
     * loop, so the lines below may still use `query`. */
    name_query_cancel(query);
    if (query->status == ARES_SUCCESS) {
        query->on_reply(query->context, NULL, &query->values);
        return;
    }
    bool is_missing = query->status == ARES_ENODATA || query->status == ARES_ENOTFOUND;
    error_fill(&error, is_missing ? ERROR_NOT_FOUND : ERROR_UNAVAILABLE, "%-s",
               ares_strerror(query->status));
    query->on_reply(query->context, &error, NULL);
}

/* Stores the query's result, and starts the timer, whose callback ends the query. The query can't
 * end here, because ending it destroys the c-ares channel, which isn't allowed inside a callback of
 * c-ares. */
static void end_soon(struct name_query *query, int status) {
    query->is_over = true;
    query->status = status;
    (void)uv_timer_start(&query->timer, on_timer, 0, 0);
}

static void on_result(void *context, int status, int timeouts, unsigned char *bytes,
                      int size_bytes) {
    struct name_query *query = context;
    (void)timeouts;
    if (status == ARES_EDESTRUCTION) {
        return;
    }
    bool has_records = status == ARES_SUCCESS;
    bool may_refer = query->wants_referral && status == ARES_ENODATA && bytes != NULL;
    end_soon(query, has_records || may_refer ? read_values(query, bytes, size_bytes) : status);
    if (query->status != ARES_SUCCESS && bytes != NULL && size_bytes >= NS_HFIXEDSZ) {
        /* Records without a value are a CNAME, which may lead out of the server's zones. */
        unsigned flags = (unsigned)bytes[2] << 8 | bytes[3];
        query->is_beyond_server = (flags & FLAG_RECURSION_AVAILABLE) == 0 &&
                                  ((flags & FLAG_AUTHORITATIVE) == 0 || has_records);
    }
}

static void send_query(struct name_query *query, const char *server, const char *name) {
    struct ares_options options = {
        /* If the query goes to one given server, set ARES_FLAG_NOCHECKRESP. If that server replies
         * with an error such as REFUSED, c-ares then reports this error. Without the flag, c-ares
         * would discard the reply. */
        .flags = server[0] == '\0' ? 0 : ARES_FLAG_NOCHECKRESP,
        .timeout = TIMEOUT_MS,
        .tries = 1,
        .sock_state_cb = on_socket,
        .sock_state_cb_data = query,
    };
    (void)uv_timer_start(&query->timer, on_timer, TICK_MS, TICK_MS);
    int status = ares_init_options(&query->channel, &options,
                                   ARES_OPT_FLAGS | ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES |
                                       ARES_OPT_SOCK_STATE_CB);
    if (status == ARES_SUCCESS && server[0] != '\0') {
        status = ares_set_servers_ports_csv(query->channel, server);
    }
    if (status == ARES_SUCCESS) {
        ares_query(query->channel, name, ns_c_in, query->type, on_result, query);
    } else {
        end_soon(query, status);
    }
}

struct name_query *name_query_start(uv_loop_t *loop, const char *server, const char *name,
                                    const char *type, name_query_cb on_reply, void *context) {
    struct name_query *query = allocate_zeroed(sizeof *query);
    query->on_reply = on_reply;
    query->context = context;
    query->wants_referral = text_equal(type, "referral");
    query->type = query->wants_referral ? ns_t_ns : (int)ldns_get_rr_type_by_name(type);
    (void)uv_timer_init(loop, &query->timer);
    query->timer.data = query;
    send_query(query, server, name);
    return query;
}

struct name_query *name_query_resolve(uv_loop_t *loop, const char *server, const char *name,
                                      const char *type, name_query_cb on_reply, void *context) {
    struct name_query *query = name_query_start(loop, server, name, type, on_reply, context);
    (void)TEXT_COPY(query->name_for_resolvers, server[0] == '\0' ? "" : name);
    return query;
}

void name_query_cancel(struct name_query *query) {
    if (query->channel != NULL) {
        /* This also closes the query's sockets. c-ares calls on_socket for each of them, which
         * closes the socket's poll handle. */
        ares_destroy(query->channel);
    }
    uv_close((uv_handle_t *)&query->timer, free_data);
}

/* The interface of a zone's driver, which the executor calls. Records are changed with `read`
 * and `send` (driver/driver.h), and compared by driver/zone_records.h. This header adds two ways
 * to verify that the records really direct users: the answers of the zone's name servers, and
 * the provider's health checks. */
#ifndef DRIVER_ZONE_H
#define DRIVER_ZONE_H

#include "core/dns.h"
#include "driver/zone_records.h"

#define ZONE_SERVER_MAX 16
#define ZONE_ADDRESS_SIZE 64 /* "[IPv6]:port" */

struct zone_server {
    char name[DNS_NAME_SIZE];
    char address[ZONE_ADDRESS_SIZE]; /* its IP address, or "" if none is known */
    /* True for an IPv6 address of a server that has an IPv4 address too. Many nodes have no IPv6,
     * so silence there is no fault. */
    bool is_optional;
};

/* Name servers, with one item for each address. */
struct server_list {
    uint32_t count;
    struct zone_server items[ZONE_SERVER_MAX];
};

/* The name servers of one zone. Every node fetches them ahead of time, because the DNS provider's
 * API may be down when the node becomes the leader. */
struct zone_servers {
    struct zone_servers *next;
    struct server_list told; /* by the zone's NS records; empty if they aren't known yet */
    /* Every machine that resolvers may ask: `told`, and what the parent zone and the servers' own
     * records add to it (zone/machines.c). Queries go to these. */
    struct server_list machines;
    struct server_list searched;   /* `told`, as it was when the last search for machines began */
    struct machine_search *search; /* NULL unless a search is under way */
    /* When the last fetch of `told` and the last search began, by the loop's clock. */
    uint64_t asked_ms, searched_ms;
    bool is_being_read, is_private;
    char zone[DNS_NAME_SIZE];   /* its id in the spec */
    char domain[DNS_NAME_SIZE]; /* its name */
    /* Until this time of the loop's clock, no query waits for the machine, because it was silent.
     */
    uint64_t silent_until_ms[ZONE_SERVER_MAX];
    struct marked_text trouble; /* why the last fetch of `told` failed; "" if it didn't */
};

/* Says which name servers this node queries. */
struct zone_lookup {
    struct uv_loop_s *loop;
    struct zone_servers *zones;
    /* The port to which queries are sent, if they go to a zone's own name servers. */
    uint16_t port;
    /* If true, the node verifies a service's DNS records by querying each zone's own name servers.
     * If false, it queries the server in the field `address`. If that field is "" too, the node
     * doesn't verify records. */
    bool of_zones;
    /* The name server from the node's configuration, as "IP:port", or "" if none is configured. The
     * node must also resolve names that aren't the service's records, such as the names to which
     * alias records point. It asks this server for those names, even if of_zones is true. If this
     * field is "", or the server is no resolver, it uses the machine's resolvers for them. */
    char address[ZONE_ADDRESS_SIZE];
};

/* Receives the status of a health check. `error` is set only for a temporary failure, and `check`
 * is then NULL. If the node lacks the permission to read the health check, `error` is NULL, and
 * check->result is SET_CHECK_UNREAD. */
typedef void (*zone_check_cb)(void *context, const struct error *error,
                              const struct set_check *check);

struct zone_ops {
    /* Starts to fetch the names of the zone's name servers. On success the driver sets ret->told
     * and ret->domain, and on failure it stores the reason in ret->trouble. In both cases
     * it clears ret->is_being_read. `ret` lives as long as the driver. */
    void (*name_servers)(struct driver *driver, const struct zone_target *zone,
                         struct zone_servers *ret);
    /* Reads the status of one health check. This pointer is NULL if the DNS provider has no health
     * checks. */
    void (*read_check)(struct driver *driver, const struct zone_target *zone, const char *check_id,
                       zone_check_cb on_read, void *context);
    /* Returns whether a zone with this name server is private. This pointer is NULL if the DNS
     * provider has no private zones. */
    bool (*is_private_server)(const char *name);
    /* True if the zone's owner runs its name servers. Each of them may then fail or fall behind by
     * itself, and the owner may replace them. So
     * `name_servers` is called again from time to time; if it fails, it keeps the old names. */
    bool servers_may_differ;
};

/* The part that the drivers of all DNS providers have in common. Each such driver's own struct
 * begins with this struct. */
struct zone_driver {
    struct driver driver;
    struct zone_lookup lookup;
};

/* --- for the drivers --- */

/* Sets up which name servers this node queries. `configured` is "IP:port" for one name server,
 * "zone" for each zone's own name servers, or "none" or NULL to turn queries off. If
 * `has_real_servers` is false, as with a simulated provider, "zone" turns queries off too. */
void zone_lookup_init(struct zone_lookup *lookup, struct uv_loop_s *loop, const char *configured,
                      bool has_real_servers);
void zone_lookup_finish(struct zone_lookup *lookup);
/* Adds a server, unless the list is full or already has it. `address` may be "". A server
 * that was added without an address gets this one. */
void server_list_add(struct server_list *list, const char *name, const char *address);
/* Describes a machine for people: its name, and its address if the name has several. */
#define ZONE_SERVER_TEXT_SIZE 112
const char *server_list_describe(const struct server_list *list, uint32_t index,
                                 char text[ZONE_SERVER_TEXT_SIZE]);
/* Returns the driver's list of this zone's name servers. If the servers aren't known yet, the list
 * is empty, and the driver starts to fetch them. Returns NULL if this node doesn't query the zones'
 * own servers. */
struct zone_servers *zone_servers_learn(struct driver *driver, const struct zone_target *zone);

/* --- for the executor; `driver` is the driver of a zone --- */

/* Returns true if this node is configured to query name servers. */
bool zone_queries_name_servers(struct driver *driver);

/* Returns false if the zone's name servers can't be queried now, and puts the reason in
 * *ret_why. */
bool zone_can_query(struct driver *driver, const struct zone_target *zone,
                    struct dns_answers *ret_why);

/* Receives the result of zone_query_record. `answers` is valid only during the call. */
typedef void (*zone_answered_cb)(void *context, const struct dns_answers *answers);

struct zone_answer_query;

/* Finds out to which region an A, AAAA or CNAME record of the service leads. If zone_can_query
 * would return false, the machine's resolvers are asked. The arguments are copied. The callback
 * fires once, and never from inside this call. */
struct zone_answer_query *zone_query_record(struct driver *driver, const struct spec *spec,
                                            uint32_t service, uint32_t record, uint32_t active,
                                            zone_answered_cb on_answered, void *context);
/* Cancels the query without calling its callback. The driver may already be closed. */
void zone_query_cancel(struct zone_answer_query *asking);

/* Receives a TXT record's first string: "" if there is no such record, NULL if no answer came.
 * `may_be_cached` is true if the server has answered as a resolver. */
typedef void (*zone_text_cb)(void *context, const char *text, bool may_be_cached);

struct zone_text_query;

/* Asks a name server for a TXT record. Call this only if zone_can_query is true. `server` is one of
 * the zone's machines; NULL means the configured server. The callback fires once unless the query
 * is cancelled, and never from inside this call. */
struct zone_text_query *zone_query_text(struct driver *driver, const struct zone_server *server,
                                        const char *name, zone_text_cb on_text, void *context);
void zone_text_query_cancel(struct zone_text_query *asking);

#endif

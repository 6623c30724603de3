/* Declarations shared by the source files of `noctuactl init`. init_group.c finds out which group
 * the user wants, init_texts.c generates the contents of the group's files, and init.c writes them
 * to disk. */
#ifndef CLIENT_INIT_H
#define CLIENT_INIT_H

#include "config/bundle.h"
#include "commands.h"

#define INIT_PORT_DEFAULT 7600
#define INIT_PORT_COUNT 3 /* a node uses three consecutive ports: peers, operators, HTTP */
#define INIT_ADDRESS_SIZE (CONFIG_HOST_SIZE + 8)

enum { INIT_PAGERDUTY, INIT_WEBHOOK, INIT_SLACK, INIT_HEARTBEAT, INIT_RECEIVER_COUNT };

struct init_node {
    char name[NAME_SIZE], region[NAME_SIZE];
    struct config_address address;
};

struct init_group {
    char cluster[NAME_SIZE];
    char service[NAME_SIZE]; /* of the first spec */
    /* The nodes' `listen.http`. Without --http, the host is "". Without a port, the port is 0. */
    struct config_address http;
    struct init_node nodes[NODE_MAX];
    uint32_t node_count;
    /* The nodes' regions without duplicates, in the order of the nodes. The first is the home
     * region, the second is the standby, and the others are witnesses. */
    const char *regions[NODE_MAX];
    uint32_t region_count;
    struct config_address control[CONFIG_CONTROL_MAX];
    uint32_t control_count;
    const char *image; /* the container image, or NULL unless the nodes run in Kubernetes */
    bool is_extended;  /* --add: the group exists, and its last node is new */
    char predecessor[NAME_SIZE]; /* the node whose address the new node takes, or "" */
    bool has_receiver[INIT_RECEIVER_COUNT];
    bool has_odd_key; /* the routing key does not have the form of PagerDuty's keys */
};

/* The names of the secrets that options->receivers become, and of the options themselves. */
extern const char *const init_receiver_names[INIT_RECEIVER_COUNT];

/* Fills in `group` from the command line, and validates it. If standard input is a terminal,
 * prompts for whatever is missing. */
enum error_code init_group_read(const struct options *options, struct init_group *group,
                                struct error *error);
/* Fills in `group` for --add. `version` is the running group's document of that name, or NULL if
 * the command line names the present nodes. */
enum error_code init_group_extend(const struct options *options, const json_t *version,
                                  struct init_group *group, struct error *error);
/* Formats the address as "HOST:PORT", with `offset` added to the port. Returns `text`. */
const char *init_address_text(const struct config_address *address, unsigned offset,
                              char text[INIT_ADDRESS_SIZE]);
#define INIT_ADDRESS(address, offset)                                                              \
    init_address_text((address), (offset), (char[INIT_ADDRESS_SIZE]){""})
bool init_is_loopback(const struct config_address *address);

/* Each of the following functions appends the contents of one generated file to `out`. */
void init_write_config(const struct init_group *group, const struct init_node *node,
                       struct buffer *out);
void init_write_values(const struct init_group *group, const struct init_node *node,
                       const struct bundle *bundle, struct buffer *out);
void init_write_secrets(const struct bundle *bundle, struct buffer *out);
/* Appends the initial spec. The spec has a commented-out line `key: file:NAME` for the TSIG key,
 * which signs updates to the user's own name server. `key_name` is the NAME in that line. */
void init_write_spec(const struct init_group *group, const char *key_name, struct buffer *out);

#endif

/* The table of noctuad.yaml's keys, and the checks that compare several keys (see
 * config/config.h). */
#include "config/config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/allocate.h"
#include "base/host.h"
#include "config/secret.h"
#include "value/table.h"

static const char *const level_words[] = {"debug", "info", "warning", "error", NULL};
static const char *const format_words[] = {"text", "json", NULL};
static const char *const first_start_words[] = {"manual", "bootstrap", "join", NULL};

#define AT(member) VALUE_AT(struct node_config, member)
#define ADDRESS_REQUIRED .low = 1
#define ADDRESS_OR_NONE .low = 0

/* In the order of the reference page. */
static const struct value_row config_rows[] = {
    {"cluster", VALUE_NAME, AT(cluster), .required = true,
     .doc = "the group's name; each handshake and each fence carries it, so a node of another "
            "group can't join by mistake"},
    {"node", VALUE_NAME, AT(node), .required = true,
     .doc = "this node's name, one of `peers`; the node's certificate must carry the same name"},
    {"region", VALUE_NAME, AT(region), .required = true,
     .doc = "this node's region; a region votes as most of its nodes do"},
    {"peers", VALUE_OTHER, .required = true,
     .doc = "`NAME: host:port` for every node of the group, this one too, as the others reach it. "
            "Nodes that join later are learned, but list them before a `restore`. Names are "
            "resolved again at each reconnect"},
    {"data", VALUE_PATH, AT(data), .standard = "/var/lib/noctua",
     .doc = "directory of log and snapshots, on a local disk; `noctuad bootstrap` or `noctuad "
            "join` makes it"},
    {"first_start", VALUE_WORD, AT(first_start), .words = first_start_words, .standard = "manual",
     .doc = "what the node does when `data` is empty. `manual`: it stops. `bootstrap`: it makes a "
            "new group, once every peer has answered that it is empty too. `join`: it waits to be "
            "added to a running group"},
    {"tls", VALUE_PATH, AT(tls), .standard = "/etc/noctua/tls",
     .doc = "directory with ca.pem, node.pem, node.key (or ca.crt, tls.crt, tls.key) and "
            "optionally crl.pem"},
    {"secrets", VALUE_PATH, AT(secrets), .standard = "/etc/noctua/secrets",
     .doc = "directory of the files that `file:NAME` names"},
    {"programs", VALUE_PATH, AT(programs), .standard = "/etc/noctua/programs",
     .doc = "directory of the programs that runbooks may run on this node; only root and the "
            "node's user may write there"},
    {"programs_use_proxy", VALUE_BOOL, AT(programs_use_proxy), .standard = "false",
     .doc = "programs inherit the node's proxy variables and `AWS_CA_BUNDLE`"},
    {"listen.peer", VALUE_ADDRESS, AT(listen.peer), ADDRESS_REQUIRED, .standard = "0.0.0.0:7600",
     .doc = "for the other nodes: consensus and reports, mutual TLS"},
    {"listen.api", VALUE_ADDRESS, AT(listen.api), ADDRESS_REQUIRED, .standard = "0.0.0.0:7601",
     .doc = "for `noctuactl`, mutual TLS"},
    {"listen.http", VALUE_ADDRESS, AT(listen.http), ADDRESS_OR_NONE, .standard = "127.0.0.1:7602",
     .doc =
         "every HTTP endpoint, without encryption: for load balancers, metrics and tools nearby"},
    {"listen.public", VALUE_ADDRESS, AT(listen.public), ADDRESS_OR_NONE, .standard = "none",
     .doc = "only `/switch`, `/lease` and `/livez`, for pollers from outside"},
    {"raft.heartbeat", VALUE_DURATION, AT(raft.heartbeat_ms), .low = 10, .high = 10000,
     .standard = "100ms", .doc = "longest time between two messages of the leader"},
    {"raft.election", VALUE_DURATION, AT(raft.election_ms), .low = 100, .high = 60000,
     .standard = "1s",
     .doc = "how long the leader may be silent before an election; at least ten heartbeats, and "
            "well above the longest round trip between the nodes"},
    {"raft.snapshot_threshold", VALUE_NUMBER, AT(snapshot_threshold), .low = 64, .high = 1000000,
     .standard = "1024", .doc = "log entries between two snapshots"},
    {"http.max_connections", VALUE_NUMBER, AT(http_max_connections), .low = 16, .high = 4096,
     .standard = "512",
     .doc = "open connections per listener; above that, the longest idle one is closed"},
    {"inspect.every", VALUE_DURATION, AT(inspect.every_ms), .low = 100, .high = 3600000,
     .standard = "60s",
     .doc = "how often the leader reads the records and fences of services that aren't moving, to "
            "find foreign changes, and how often each node tests what it can reach"},
    {"inspect.name_server", VALUE_TEXT, AT(inspect.name_server), .standard = "zone",
     .doc =
         "which DNS servers the leader asks where the records point: `zone` for each zone's own "
         "name servers, `IP:port` for one server, or `none`. With another endpoint for Route 53 "
         "(`AWS_ENDPOINT_URL`, `AWS_ENDPOINT_URL_ROUTE_53`), `zone` means `none` for hosted zones"},
    {"inspect.rehearse", VALUE_BOOL, AT(inspect.rehearses), .standard = "true",
     .doc = "whether the leader [rehearses changes](../topics/dns.md#rehearsals) in the zones"},
    {"control", VALUE_OTHER, .standard = "none",
     .doc = "`[host:port, ...]` in regions where no service runs, best in two. A node that reaches "
            "fewer than half of them considers itself cut off and votes unknown"},
    {"log.level", VALUE_WORD, AT(log.level), .words = level_words, .standard = "info",
     .reloadable = true, .doc = "lowest level that is logged"},
    {"log.format", VALUE_WORD, AT(log.format), .words = format_words, .standard = "text",
     .reloadable = true, .doc = "one line per event: key=value, or a JSON object"},
    {"alarm.pagerduty", VALUE_TEXT, AT(alarm.pagerduty), .standard = "none", .reloadable = true,
     .doc = "routing key of a PagerDuty service (Events API v2), as `file:NAME` or `env:NAME`. "
            "Each node sends its own alarms, even without a quorum"},
    {"alarm.pagerduty_url", VALUE_TEXT, AT(alarm.pagerduty_url), .reloadable = true,
     .standard = "https://events.pagerduty.com/v2/enqueue",
     .doc = "PagerDuty's URL for events; in the EU https://events.eu.pagerduty.com/v2/enqueue"},
    {"alarm.url", VALUE_TEXT, AT(alarm.url), .standard = "none", .reloadable = true,
     .doc = "a webhook: a URL, or `file:NAME` or `env:NAME` with one. It gets each alarm and its "
            "end as JSON by POST"},
    {"alarm.slack", VALUE_TEXT, AT(alarm.slack), .standard = "none", .reloadable = true,
     .doc = "URL of a Slack channel's incoming webhook, as `file:NAME` or `env:NAME`. The channel "
            "gets each alarm and its end"},
    {"alarm.no_quorum_after", VALUE_DURATION, AT(alarm.no_quorum_ms), .low = 1000, .high = 3600000,
     .standard = "60s", .reloadable = true,
     .doc = "the alarm fires when this node has had no quorum for this long, or 10 s after a "
            "service's lease has run out"},
    {"alarm.not_ready_after", VALUE_DURATION, AT(alarm.not_ready_ms), .low = 1000, .high = 86400000,
     .standard = "15m", .reloadable = true,
     .doc = "the alarm fires when a service has not been ready to move (`noctuactl ready`) for "
            "this long"},
    {"alarm.pause_forgotten_after", VALUE_DURATION, AT(alarm.pause_forgotten_ms), .low = 1000,
     .high = 604800000, .standard = "4h", .reloadable = true,
     .doc = "the alarm fires when a pause has lasted this long"},
    {"alarm.primary_elsewhere_after", VALUE_DURATION, AT(alarm.primary_elsewhere_ms), .low = 1000,
     .high = 86400000, .standard = "60s", .reloadable = true,
     .doc = "the alarm fires when a replica set's primary has been outside its service's region "
            "for this long"},
    {"heartbeat.url", VALUE_TEXT, AT(heartbeat.url), .standard = "none", .reloadable = true,
     .doc = "a dead man's switch: a URL, or `file:NAME` or `env:NAME` with one. This node sends it "
            "a GET while the node has a quorum and is up to date"},
    {"heartbeat.every", VALUE_DURATION, AT(heartbeat.every_ms), .low = 1000, .high = 3600000,
     .standard = "60s", .reloadable = true, .doc = "time between two heartbeats"},
};

static const struct value_table config_table = {config_rows, ARRAY_LENGTH(config_rows),
                                                "the node's file"};

static int compare_peers(const void *a, const void *b) {
    return strcmp(((const struct config_peer *)a)->name, ((const struct config_peer *)b)->name);
}

static void read_peer(const struct yaml_node *node, struct node_config *config,
                      struct spec_findings *findings) {
    if (config->peer_count == NODE_MAX) {
        find_error_at_key(findings, node, "more than %d peers", NODE_MAX);
        return;
    }
    struct config_peer peer = {.name = ""};
    if (!value_read_name(node, "a node", peer.name, findings)) {
        return;
    }
    if (!value_parse_address(node->text, &peer.address)) {
        find_error(findings, node, "peer '%s' needs host:port, as in n1.example.com:7600",
                   peer.name);
        return;
    }
    for (uint32_t i = 0; i < config->peer_count; i++) {
        const struct config_address *other = &config->peers[i].address;
        if (other->port == peer.address.port && text_equal(other->host, peer.address.host)) {
            find_error(findings, node, "peer '%s' has the address of peer '%s'", peer.name,
                       config->peers[i].name);
        }
    }
    config->peers[config->peer_count++] = peer;
}

static void read_peers(const struct yaml_node *root, struct node_config *config,
                       struct spec_findings *findings) {
    const struct yaml_node *peers = yaml_find(root, "peers");
    if (peers == NULL) {
        return; /* already reported as a missing key */
    }
    if (peers->kind != YAML_MAPPING || peers->first == NULL) {
        find_error(findings, peers, "peers: every node of the group, as NAME: host:port");
        return;
    }
    for (const struct yaml_node *node = peers->first; node != NULL; node = node->next) {
        read_peer(node, config, findings);
    }
    qsort(config->peers, config->peer_count, sizeof config->peers[0], compare_peers);
    bool found = false;
    for (uint32_t i = 0; i < config->peer_count; i++) {
        if (text_equal(config->peers[i].name, config->node)) {
            config->self = i;
            found = true;
        }
    }
    if (!found && config->node[0] != '\0') {
        find_error(findings, yaml_find(root, "node"), "node '%s' is not among the peers",
                   config->node);
    }
    if (peers->count % 2 == 0 && config->first_start != FIRST_START_JOIN) {
        find_warning(findings, peers->key,
                     "%" PRIu32 " nodes survive no more failures than %" PRIu32
                     " would: use an odd number",
                     peers->count, peers->count - 1);
    }
}

static void read_control(const struct yaml_node *root, struct node_config *config,
                         struct spec_findings *findings) {
    const struct yaml_node *control = yaml_find(root, "control");
    if (yaml_is_none(control) || (control->kind == YAML_SEQUENCE && control->first == NULL)) {
        find_warning(findings, control,
                     "without `control` targets, a node that is cut off votes down on every region "
                     "that it can't see");
        return;
    }
    if (control->kind != YAML_SEQUENCE) {
        find_error(findings, control, "control: a list is wanted here, [host:port, ...]");
        return;
    }
    for (const struct yaml_node *node = control->first; node != NULL; node = node->next) {
        struct config_address address;
        if (!value_parse_address(node->text, &address)) {
            find_error(findings, node, "control: '%.80s' is not host:port", node->text);
        } else if (config->control_count == CONFIG_CONTROL_MAX) {
            find_error(findings, node, "control: more than %d targets", CONFIG_CONTROL_MAX);
            return;
        } else {
            config->control[config->control_count++] = address;
        }
    }
}

/* Returns the place for a finding about a key of a group: the key's value, or the group if the key
 * is left out, or NULL if the group is left out too. */
static const struct yaml_node *find_in(const struct yaml_node *root, const char *group,
                                       const char *key) {
    const struct yaml_node *inner = yaml_find(yaml_find(root, group), key);
    return inner != NULL ? inner : yaml_find(root, group);
}

static void check_raft(const struct yaml_node *root, const struct node_config *config,
                       struct spec_findings *findings) {
    const struct yaml_node *at = find_in(root, "raft", "election");
    uint64_t heartbeat_ms = config->raft.heartbeat_ms;
    char wanted[TEXT_DURATION_SIZE];
    (void)text_from_duration_ms(heartbeat_ms * 10, wanted);
    if (config->raft.election_ms < heartbeat_ms * 5) {
        find_error(findings, at, "election is under five heartbeats; write %s or more", wanted);
    } else if (config->raft.election_ms < heartbeat_ms * 10) {
        find_warning(findings, at,
                     "election is under ten heartbeats: a slow link can depose a healthy leader; "
                     "write %s or more",
                     wanted);
    }
}

/* Refuses two listeners with the same port, if they have the same host or one of them listens on
 * all addresses. */
static void check_listeners(const struct yaml_node *root, const struct node_config *config,
                            struct spec_findings *findings) {
    const struct {
        const char *key;
        const struct config_address *address;
    } listeners[] = {{"peer", &config->listen.peer},
                     {"api", &config->listen.api},
                     {"http", &config->listen.http},
                     {"public", &config->listen.public}};
    for (uint32_t i = 0; i < ARRAY_LENGTH(listeners); i++) {
        for (uint32_t j = 0; j < i; j++) {
            const struct config_address *a = listeners[i].address;
            const struct config_address *b = listeners[j].address;
            bool overlap = text_equal(a->host, b->host) || text_equal(a->host, "0.0.0.0") ||
                           text_equal(b->host, "0.0.0.0") || text_equal(a->host, "::") ||
                           text_equal(b->host, "::");
            if (a->port != 0 && a->port == b->port && overlap) {
                find_error(findings, find_in(root, "listen", listeners[i].key),
                           "listen: %s and %s share port %u", listeners[j].key, listeners[i].key,
                           (unsigned)a->port);
            }
        }
    }
}

static bool is_none(const char *text) {
    return text[0] == '\0' || text_equal(text, "none");
}

bool config_is_url(const char *text) {
    return strncasecmp(text, "https://", 8) == 0 || strncasecmp(text, "http://", 7) == 0;
}

bool config_is_private_url(const char *text) {
    return config_is_url(text) &&
           (strncasecmp(text, "https://", 8) == 0 || host_is_loopback_url(text));
}

bool config_has_alarm(const struct node_config *config) {
    return !is_none(config->alarm.pagerduty) || !is_none(config->alarm.url) ||
           !is_none(config->alarm.slack);
}

static void check_alarm(const struct yaml_node *root, const struct node_config *config,
                        struct spec_findings *findings) {
    struct error error;
    if (!is_none(config->alarm.pagerduty) &&
        secret_reference_parse(config->alarm.pagerduty, NULL, &error) != ERROR_OK) {
        find_error(findings, find_in(root, "alarm", "pagerduty"), "pagerduty: %s", error.message);
    }
    if (!config_is_url(config->alarm.pagerduty_url)) {
        find_error(findings, find_in(root, "alarm", "pagerduty_url"),
                   "pagerduty_url: an https:// URL is wanted here");
    }
    const struct {
        const char *group, *key, *text;
    } urls[] = {{"alarm", "url", config->alarm.url},
                {"alarm", "slack", config->alarm.slack},
                {"heartbeat", "url", config->heartbeat.url}};
    for (size_t i = 0; i < ARRAY_LENGTH(urls); i++) {
        if (!is_none(urls[i].text) && !config_is_url(urls[i].text) &&
            secret_reference_parse(urls[i].text, NULL, &error) != ERROR_OK) {
            find_error(findings, find_in(root, urls[i].group, urls[i].key),
                       "%s: an https:// URL is wanted here, or file:NAME or env:NAME with one",
                       urls[i].key);
        }
    }
}

static void check_name_server(const struct yaml_node *root, const struct node_config *config,
                              struct spec_findings *findings) {
    const char *text = config->inspect.name_server;
    struct config_address address;
    struct in6_addr bytes;
    bool is_address =
        value_parse_address(text, &address) && (inet_pton(AF_INET, address.host, &bytes) == 1 ||
                                                inet_pton(AF_INET6, address.host, &bytes) == 1);
    if (!is_address && !is_none(text) && !text_equal(text, "zone")) {
        find_error(findings, find_in(root, "inspect", "name_server"),
                   "name_server: write zone, none, or the IP address and port of a server "
                   "that holds the zone, as in 192.0.2.53:53");
    }
}

enum error_code config_parse(const char *text, size_t size_bytes, const char *file_name,
                             struct node_config *ret, struct spec_findings *findings) {
    findings_init(findings, file_name);
    struct yaml_tree tree;
    enum error_code code = yaml_tree_read(text, size_bytes, CONFIG_TEXT_MAX, &tree, findings);
    if (code != ERROR_OK) {
        return code;
    }
    struct node_config config;
    memset(&config, 0, sizeof config); /* also the padding, which config_can_reload compares */
    if (tree.root == NULL || tree.root->kind != YAML_MAPPING) {
        find_error(findings, tree.root,
                   "keys and values are wanted here; see `noctuad --print-config-reference`");
    } else if (value_table_read(&config_table, tree.root, NULL, &config, findings)) {
        read_peers(tree.root, &config, findings);
        read_control(tree.root, &config, findings);
        check_raft(tree.root, &config, findings);
        check_listeners(tree.root, &config, findings);
        check_alarm(tree.root, &config, findings);
        check_name_server(tree.root, &config, findings);
    }
    findings_sort(findings);
    code = findings->error_count == 0 ? ERROR_OK : ERROR_INVALID;
    if (code == ERROR_OK) {
        *ret = config;
    }
    yaml_tree_finish(&tree);
    return code;
}

enum error_code config_read_file(const char *path, struct node_config *ret,
                                 struct spec_findings *findings) {
    findings_init(findings, path);
    FILE *file = fopen(path, "rb");
    if (file == NULL) {
        enum error_code code = errno == ENOENT ? ERROR_NOT_FOUND : ERROR_IO;
        findings_add(findings, FINDING_ERROR, 0, 0, "can't be opened: %s", strerror(errno));
        return code;
    }
    /* One byte more than is allowed, so that a longer file is noticed. */
    char *text = allocate_zeroed(CONFIG_TEXT_MAX + 1);
    size_t size = fread(text, 1, CONFIG_TEXT_MAX + 1, file);
    enum error_code code = ERROR_IO;
    if (ferror(file) != 0) {
        findings_add(findings, FINDING_ERROR, 0, 0, "can't be read: %s", strerror(errno));
    } else {
        code = config_parse(text, size, path, ret, findings);
    }
    free(text);
    (void)fclose(file);
    return code;
}

bool config_can_reload(const struct node_config *now, const struct node_config *next,
                       const char **ret_key) {
    const char *key = NULL;
    for (uint32_t i = 0; i < ARRAY_LENGTH(config_rows) && key == NULL; i++) {
        const struct value_row *row = &config_rows[i];
        if (!row->reloadable && memcmp((const char *)now + row->offset,
                                       (const char *)next + row->offset, row->size) != 0) {
            key = row->key;
        }
    }
    if (key == NULL && (now->peer_count != next->peer_count ||
                        memcmp(now->peers, next->peers, sizeof now->peers) != 0)) {
        key = "peers";
    }
    if (key == NULL && (now->control_count != next->control_count ||
                        memcmp(now->control, next->control, sizeof now->control) != 0)) {
        key = "control";
    }
    if (key != NULL && ret_key != NULL) {
        *ret_key = key;
    }
    return key == NULL;
}

void config_print_reference(struct buffer *out) {
    buffer_append_text(out, "# noctuad.yaml\n\n");
    value_table_print(&config_table, out);
    buffer_append_text(
        out, "\nDurations are whole numbers with a unit: ms, s, m, h, d. Unknown keys are errors. "
             "Never write a secret here: name it as `file:NAME` (a file in `secrets`) or "
             "`env:NAME`. A secret is one line of UTF-8; blanks around it are ignored.\n");
}

void config_print_manual(struct buffer *out) {
    value_table_print_manual(&config_table, out);
}

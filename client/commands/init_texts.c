/* Generates the contents of the files that `noctuactl init` writes: a node's configuration, its
 * Helm values and Kubernetes Secrets, and an initial spec. Users edit these files later, so the
 * files contain comments that say what to fill in. */
#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "init.h"

#define WORD_SIZE (NAME_SIZE + 2)
#define WORD(name) yaml_word((name), (char[WORD_SIZE]){""})

/* Returns the name as a YAML scalar. The name is quoted if Helm or an editor could otherwise read
 * it as a number, a date, a boolean or null. */
static const char *yaml_word(const char *name, char text[WORD_SIZE]) {
    static const char *const special[] = {"y",   "n",    "yes",   "no",  "on",
                                          "off", "true", "false", "null"};
    bool is_plain = !isdigit((unsigned char)name[0]);
    for (size_t i = 0; i < ARRAY_LENGTH(special); i++) {
        is_plain = is_plain && !text_equal(name, special[i]);
    }
    (void)snprintf(text, WORD_SIZE, is_plain ? "%s" : "\"%s\"", name);
    return text;
}

/* Writes the key `listen` of a node's configuration, unless the key's defaults already suit the
 * node's address. Except on loopback, the node listens for peers and operators on all of its
 * machine's addresses, because with NAT the address that its peers use may not be a local one. */
static void write_listen(const struct init_group *group, const struct config_address *address,
                         struct buffer *out) {
    bool has_http = group->http.host[0] != '\0';
    struct config_address own = *address;
    struct config_address http = {"127.0.0.1", address->port};
    if (init_is_loopback(address)) {
        own = text_equal(address->host, "localhost") ? http : own;
        http = own;
    } else if (strchr(address->host, ':') != NULL) {
        (void)TEXT_COPY(own.host, "::");
    } else if (address->port != INIT_PORT_DEFAULT || has_http) {
        (void)TEXT_COPY(own.host, "0.0.0.0");
    } else {
        return;
    }
    http.port += 2;
    if (has_http) {
        (void)TEXT_COPY(http.host, group->http.host);
    }
    if (group->http.port != 0) {
        http.port = group->http.port;
    }
    buffer_append_format(out, "listen: {peer: \"%s\", api: \"%s\", http: \"%s\"}\n",
                         INIT_ADDRESS(&own, 0), INIT_ADDRESS(&own, 1), INIT_ADDRESS(&http, 0));
}

const char *const init_receiver_names[INIT_RECEIVER_COUNT] = {"pagerduty", "webhook", "slack",
                                                              "heartbeat"};

/* The keys of the receivers that the user hasn't given are written as comments. */
static void write_receivers(const bool has[INIT_RECEIVER_COUNT], struct buffer *out) {
    buffer_append_format(
        out,
        "# Whom this node pages. `file:NAME` is one of the node's secrets.\n"
        "%salarm:\n%s  pagerduty: file:pagerduty\n%s  url: file:webhook\n%s  slack: file:slack\n"
        "%sheartbeat: {url: \"file:heartbeat\"}\n",
        has[INIT_PAGERDUTY] || has[INIT_WEBHOOK] || has[INIT_SLACK] ? "" : "#",
        has[INIT_PAGERDUTY] ? "" : "#", has[INIT_WEBHOOK] ? "" : "#", has[INIT_SLACK] ? "" : "#",
        has[INIT_HEARTBEAT] ? "" : "#");
}

void init_write_config(const struct init_group *group, const struct init_node *node,
                       struct buffer *out) {
    buffer_append_format(out,
                         "# Every key, with its default: man noctuad\n"
                         "cluster: %s\nnode: %s\nregion: %s\npeers:\n",
                         WORD(group->cluster), WORD(node->name), WORD(node->region));
    for (uint32_t i = 0; i < group->node_count; i++) {
        buffer_append_format(out, "  %s: \"%s\"\n", WORD(group->nodes[i].name),
                             INIT_ADDRESS(&group->nodes[i].address, 0));
    }
    if (group->image == NULL) {
        write_listen(group, &node->address, out);
    }
    buffer_append_text(
        out,
        group->is_extended
            ? "\n# An empty node waits until an admin adds it to the group.\nfirst_start: join\n\n"
            : "\n# An empty node makes a new group only if all its peers are empty too.\n"
              "first_start: bootstrap\n\n");
    buffer_append_text(
        out, "# Hosts in regions where no service runs, as HOST:PORT. A node that reaches fewer\n"
             "# than half of them counts as cut off, and has no vote.\n"
             "control: [");
    for (uint32_t i = 0; i < group->control_count; i++) {
        buffer_append_format(out, "%s\"%s\"", i == 0 ? "" : ", ",
                             INIT_ADDRESS(&group->control[i], 0));
    }
    buffer_append_text(out, "]\n\n");
    write_receivers(group->has_receiver, out);
}

void init_write_values(const struct init_group *group, const struct init_node *node,
                       const struct bundle *bundle, struct buffer *out) {
    assert(group->image != NULL);
    buffer_append_format(out, "# Values of the chart deploy/helm/noctua for the node %s.\n",
                         node->name);
    buffer_append_text(out, "image:\n  repository: \"");
    for (const char *at = group->image; *at != '\0';) {
        int length = (int)strcspn(at, "$");
        bool has_region = at[length] == '$';
        buffer_append_format(out, "%.*s%s", length, at, has_region ? node->region : "");
        at += (size_t)length + (has_region ? strlen("$region") : 0);
    }
    buffer_append_text(out, "\"\n\nconfig:\n");
    bundle_write_indented(bundle->config, 2, out);
    buffer_append_text(
        out, "\n# The networks of the other nodes and of your operators. The default admits all.\n"
             "# peerService: {loadBalancerSourceRanges: [10.0.0.0/8]}\n\n"
             "# The node's IAM role, with IRSA. Pod Identity needs nothing here.\n"
             "# serviceAccount:\n"
             "#   annotations:\n"
             "#     eks.amazonaws.com/role-arn: arn:aws:iam::111122223333:role/noctua\n");
}

static void write_secret(const char *name, const struct bundle_file *files, uint32_t count,
                         struct buffer *out) {
    buffer_append_format(
        out, "---\napiVersion: v1\nkind: Secret\nmetadata:\n  name: %s\nstringData:\n", name);
    bundle_write_files(files, count, out);
}

void init_write_secrets(const struct bundle *bundle, struct buffer *out) {
    write_secret("noctua-tls", bundle->tls, BUNDLE_TLS_COUNT, out);
    if (bundle->secret_count > 0) {
        write_secret("noctua-secrets", bundle->secrets, bundle->secret_count, out);
    }
}

static void write_service(const struct init_group *group, const char *key_name,
                          struct buffer *out) {
    assert(group->region_count >= 3); /* home, standby and witness */
    const char *home = WORD(group->regions[0]);
    const char *standby = WORD(group->regions[1]);
    buffer_append_format(
        out,
        "  %s:\n"
        "    # In mode observe, only your commands move the service. Later: advise, then auto.\n"
        "    mode: observe\n"
        "    home: %s\n"
        "    targets: [%s]\n"
        "    checks:\n"
        "      health:\n"
        "        # The service in each region, as every node reaches it: https, http or tcp.\n"
        "        url:\n"
        "          %s: https://home." PLACEHOLDER_DOMAIN "/health\n"
        "          %s: https://standby." PLACEHOLDER_DOMAIN "/health\n",
        WORD(group->service), home, standby, home, standby);
    buffer_append_format(
        out,
        "    dns:\n"
        "      # The ID of the hosted zone in Route 53. For your own name server, write the "
        "zone's\n"
        "      # name instead, and fill in the next three lines.\n"
        "      zone: " PLACEHOLDER_ZONE "\n"
        "      # server: ns." PLACEHOLDER_DOMAIN "\n"
        "      # server_region: %s\n"
        "      # key: file:%s\n"
        "      records:\n"
        "        # The name that users open. Its record must exist, with the value for %s.\n"
        "        www." PLACEHOLDER_DOMAIN ":\n"
        "          # For an alias record, write `alias` in place of `cname`. For an A record, "
        "write\n"
        "          # `values` and IP addresses, and add `type: A`.\n"
        "          cname:\n"
        "            %s: home." PLACEHOLDER_DOMAIN "\n"
        "            %s: standby." PLACEHOLDER_DOMAIN "\n",
        WORD(group->regions[2]), key_name, group->regions[0], home, standby);
    buffer_append_text(out, "    policy:\n"
                            "      # The shortest time between two automatic moves.\n"
                            "      cooldown: 2m\n");
}

void init_write_spec(const struct init_group *group, const char *key_name, struct buffer *out) {
    buffer_append_format(
        out,
        "# What the group %s watches and moves. Replace " PLACEHOLDER_ZONE " and every name in\n"
        "# " PLACEHOLDER_DOMAIN "; until then, this spec can't be applied.\n"
        "# Every key: docs/reference/configuration.md, below /usr/share/doc/noctua\n"
        "version: 1\n"
        "regions:\n",
        group->cluster);
    for (uint32_t r = 0; r < group->region_count; r++) {
        buffer_append_format(out, "  %s: %s\n", WORD(group->regions[r]),
                             r < 2 ? "{}" : "{role: witness}   # has a node, never the service");
    }
    buffer_append_text(out, "services:\n");
    write_service(group, key_name, out);
}

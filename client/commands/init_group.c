/* Builds the description of the group that `noctuactl init` creates, from the command's options or
 * by prompting the user. A group that couldn't start, or couldn't fail over, is refused. */
#include <assert.h>
#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/aws_partition.h"
#include "base/host.h"
#include "base/text.h"
#include "init.h"
#include "views/render.h"

#define REGION_LEAST 3
#define CONTROL_DEFAULT_COUNT 2
#define DNS_NAME_MAX_BYTES 253
#define ANSWER_SIZE 512
#define IMAGE_MAX_BYTES 255
#define LOWER_AND_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"

/* --- names and addresses --- */

static enum error_code take_name(const char *what, const char *text, char ret[NAME_SIZE],
                                 struct error *error) {
    if (!text_is_name(text, NAME_SIZE - 1) || text_equal(text, "none")) {
        return error_set(error, ERROR_INVALID,
                         "'%.64s' can't be %s's name: use up to %d of a-z, 0-9 and, inside, - _ .",
                         text, what, NAME_SIZE - 1);
    }
    (void)text_copy(ret, NAME_SIZE, text);
    return ERROR_OK;
}

/* Rewrites the host in canonical form (lower case, or as inet_ntop prints an address), so that
 * different spellings of one host compare equal. Returns false if the host is neither an IP address
 * nor a DNS name. */
static bool normalize_host(char host[CONFIG_HOST_SIZE]) {
    unsigned char binary[sizeof(struct in6_addr)];
    int family = strchr(host, ':') != NULL ? AF_INET6 : AF_INET;
    if (inet_pton(family, host, binary) == 1) {
        return inet_ntop(family, binary, host, CONFIG_HOST_SIZE) != NULL;
    }
    for (char *at = host; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    size_t length = strlen(host);
    return length <= DNS_NAME_MAX_BYTES && isalnum((unsigned char)host[0]) &&
           strspn(host, LOWER_AND_DIGITS "-._") == length && strstr(host, "..") == NULL &&
           strspn(host, "0123456789.") < length; /* only digits and dots: a mistyped IP address */
}

/* Parses HOST or HOST:PORT. The port defaults to `usual_port`. An IPv6 address needs brackets only
 * if a port follows it. */
static enum error_code parse_address(const char *text, uint16_t usual_port,
                                     struct config_address *ret, struct error *error) {
    struct config_address address = {.host = ""};
    bool has_brackets = text[0] == '[' && strchr(text, ']') != NULL;
    const char *host = text + has_brackets;
    bool is_bare_ipv6 = strchr(text, ':') != strrchr(text, ':');
    size_t length = strcspn(host, has_brackets ? "]" : is_bare_ipv6 ? "" : ":");
    const char *rest = host + length + has_brackets;
    uint64_t port = usual_port;
    if (strchr(text, '/') != NULL || !TEXT_APPEND(address.host, "%.*s", (int)length, host) ||
        !normalize_host(address.host)) {
        return error_set(error, ERROR_INVALID,
                         "'%.100s' is no address: write a DNS name or an IP address, and perhaps a "
                         "port, as in n1.example.com, 10.0.0.1:7600 or [2001:db8::1]:7600",
                         text);
    }
    uint64_t highest = UINT16_MAX - (INIT_PORT_COUNT - 1);
    if (rest[0] != '\0' && (rest[0] != ':' || !text_to_u64(rest + 1, 1, highest, &port))) {
        return error_set(error, ERROR_INVALID, "the port in '%.100s' must be a number from 1 to %u",
                         text, (unsigned)highest);
    }
    address.port = (uint16_t)port;
    *ret = address;
    return ERROR_OK;
}

static bool is_any_address(const struct config_address *address) {
    return text_equal(address->host, "0.0.0.0") || text_equal(address->host, "::");
}

/* Takes an address to which other machines connect. */
static enum error_code take_address(const char *text, uint16_t usual_port,
                                    struct config_address *ret, struct error *error) {
    struct config_address address = {.host = ""};
    if (parse_address(text, usual_port, &address, error) != ERROR_OK) {
        return error->code;
    }
    if (is_any_address(&address)) {
        return error_set(error, ERROR_INVALID, "no other machine can connect to '%.100s'", text);
    }
    *ret = address;
    return ERROR_OK;
}

const char *init_address_text(const struct config_address *address, unsigned offset,
                              char text[INIT_ADDRESS_SIZE]) {
    assert(offset < INIT_PORT_COUNT);
    bool is_ipv6 = strchr(address->host, ':') != NULL;
    (void)snprintf(text, INIT_ADDRESS_SIZE, "%s%s%s:%u", is_ipv6 ? "[" : "", address->host,
                   is_ipv6 ? "]" : "", (uint16_t)(address->port + offset));
    return text;
}

bool init_is_loopback(const struct config_address *address) {
    return host_is_loopback(address->host) || text_equal(address->host, "::1");
}

/* --- nodes: the take_node_* functions each set one field of the node that is being added --- */

static enum error_code take_node_name(struct init_group *group, const char *text,
                                      struct error *error) {
    assert(group->node_count < NODE_MAX);
    for (uint32_t i = 0; i < group->node_count; i++) {
        if (text_equal(group->nodes[i].name, text)) {
            return error_set(error, ERROR_INVALID, "two nodes have the name %s", text);
        }
    }
    return take_name("a node", text, group->nodes[group->node_count].name, error);
}

static enum error_code take_node_region(struct init_group *group, const char *text,
                                        struct error *error) {
    struct in_addr binary;
    if (inet_pton(AF_INET, text, &binary) == 1) {
        return error_set(error, ERROR_INVALID, "%s is an address, but the region comes first",
                         text);
    }
    return take_name("a region", text, group->nodes[group->node_count].region, error);
}

static enum error_code take_node_address(struct init_group *group, const char *text,
                                         struct error *error) {
    struct config_address *address = &group->nodes[group->node_count].address;
    if (aws_partition_find(text) != NULL) {
        return error_set(error, ERROR_INVALID, "%s is a region, but the address comes last", text);
    }
    if (take_address(text, INIT_PORT_DEFAULT, address, error) != ERROR_OK) {
        return error->code;
    }
    if (group->image != NULL && address->port != INIT_PORT_DEFAULT) {
        return error_set(error, ERROR_INVALID, "the Helm chart has the port %d, not %u",
                         INIT_PORT_DEFAULT, address->port);
    }
    for (uint32_t i = 0; i < group->node_count; i++) {
        const struct init_node *other = &group->nodes[i];
        if (text_equal(other->address.host, address->host) &&
            other->address.port < address->port + INIT_PORT_COUNT &&
            address->port < other->address.port + INIT_PORT_COUNT) {
            return error_set(error, ERROR_INVALID,
                             "%s has the address %.100s already, with the ports %u to %u",
                             other->name, address->host, other->address.port,
                             other->address.port + INIT_PORT_COUNT - 1U);
        }
        if (init_is_loopback(&other->address) != init_is_loopback(address)) {
            return error_set(error, ERROR_INVALID,
                             "%.80s and %.80s can't reach each other: only one is on loopback",
                             other->address.host, address->host);
        }
    }
    return ERROR_OK;
}

static enum error_code take_node(struct init_group *group, const char *option,
                                 struct error *error) {
    char text[ANSWER_SIZE];
    char *rest = TEXT_COPY(text, option) ? text : NULL;
    const char *name = strsep(&rest, ",");
    const char *region = strsep(&rest, ",");
    if (rest == NULL || strchr(rest, ',') != NULL) {
        return error_set(error, ERROR_INVALID,
                         "a node is NAME,REGION,HOST, as in n1,us-east-1,10.0.0.1, not '%.100s'",
                         option);
    }
    if (take_node_name(group, name, error) != ERROR_OK ||
        take_node_region(group, region, error) != ERROR_OK ||
        take_node_address(group, rest, error) != ERROR_OK) {
        return error->code;
    }
    group->node_count++;
    return ERROR_OK;
}

static enum error_code take_cluster(struct init_group *group, const char *text,
                                    struct error *error) {
    return take_name("a group", text, group->cluster, error);
}

/* --- the group as a whole --- */

/* Returns how many of the group's first `end` nodes are in the region. */
static uint32_t count_nodes_in(const struct init_group *group, const char *region, uint32_t end) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < end; i++) {
        count += text_equal(group->nodes[i].region, region);
    }
    return count;
}

static void list_regions(struct init_group *group) {
    group->region_count = 0;
    for (uint32_t i = 0; i < group->node_count; i++) {
        if (count_nodes_in(group, group->nodes[i].region, i) == 0) {
            group->regions[group->region_count++] = group->nodes[i].region;
        }
    }
}

/* Fills in group->regions, and checks that the group still has a quorum after the loss of any one
 * region. */
static enum error_code check_regions(struct init_group *group, struct error *error) {
    list_regions(group);
    if (group->region_count < REGION_LEAST) {
        return error_set(error, ERROR_INVALID,
                         "a failover needs nodes in %d regions, not in %u. The third region needs "
                         "only a node, and no copy of your service",
                         REGION_LEAST, group->region_count);
    }
    if (group->node_count % 2 == 0) {
        return error_set(error, ERROR_INVALID,
                         "%u nodes survive no more failures than %u would: use an odd number",
                         group->node_count, group->node_count - 1);
    }
    for (uint32_t r = 0; r < group->region_count; r++) {
        if (2 * count_nodes_in(group, group->regions[r], group->node_count) > group->node_count) {
            return error_set(error, ERROR_INVALID,
                             "most of the nodes are in %s, so its failure would stop the group",
                             group->regions[r]);
        }
    }
    return ERROR_OK;
}

/* Chooses the default control hosts, which a node probes to test its own network. They are the
 * endpoints of AWS STS in two regions where the group has no node. Chooses none unless all of the
 * group's regions are in AWS's standard partition. */
static void choose_control(struct init_group *group) {
    /* The candidate regions for control hosts. All are enabled in every AWS account. A region with
     * a node is skipped, so the list has two more entries than a group can have nodes. */
    static const char *const regions[NODE_MAX + CONTROL_DEFAULT_COUNT] = {
        "eu-central-1", "ca-central-1", "us-east-2",  "eu-west-2", "ap-northeast-1", "eu-north-1",
        "us-west-1",    "eu-west-3",    "ap-south-1", "sa-east-1", "ap-southeast-2"};
    for (uint32_t r = 0; r < group->region_count; r++) {
        if (aws_partition_find(group->regions[r]) != aws_partition_find(regions[0])) {
            return;
        }
    }
    for (size_t i = 0; group->control_count < CONTROL_DEFAULT_COUNT; i++) {
        assert(i < ARRAY_LENGTH(regions));
        if (count_nodes_in(group, regions[i], group->node_count) == 0) {
            struct config_address *address = &group->control[group->control_count++];
            (void)TEXT_APPEND(address->host, "sts.%s.amazonaws.com", regions[i]);
            address->port = 443;
        }
    }
}

static enum error_code take_control(const struct options *options, struct init_group *group,
                                    struct error *error) {
    if (options->control_count == 0) {
        choose_control(group);
    }
    for (uint32_t i = 0; i < options->control_count; i++) {
        const char *text = options->control[i];
        if (text_equal(text, "none")) {
            return options->control_count == 1
                       ? ERROR_OK
                       : error_set(error, ERROR_INVALID, "--control takes hosts or none, not both");
        }
        if (take_address(text, 443, &group->control[group->control_count++], error) != ERROR_OK) {
            return error_prefix(error, "--control");
        }
    }
    return ERROR_OK;
}

static enum error_code check_image(const char *image, struct error *error) {
    size_t length = strlen(image);
    const char *last = strrchr(image, '/') != NULL ? strrchr(image, '/') : image;
    bool is_good = length > 0 && length <= IMAGE_MAX_BYTES && strchr(last, ':') == NULL &&
                   strspn(image, LOWER_AND_DIGITS "-._/:$") == length &&
                   strstr(image, "..") == NULL && strstr(image, "//") == NULL;
    for (const char *at = strchr(image, '$'); at != NULL; at = strchr(at + 1, '$')) {
        is_good = is_good && text_starts_with(at, "$region");
    }
    return is_good
               ? ERROR_OK
               : error_set(error, ERROR_INVALID,
                           "--image takes a repository without a tag, such as "
                           "'registry.$region.example.com/noctua' in single quotes, not '%.100s'",
                           image);
}

/* --- asking --- */

typedef enum error_code take_function(struct init_group *, const char *, struct error *);

/* Prompts with `question`, and returns the answer without leading and trailing white space. Returns
 * NULL at the end of the input. */
static const char *read_answer(const char *question, char line[ANSWER_SIZE]) {
    (void)fprintf(stderr, "%s: ", question);
    if (fgets(line, ANSWER_SIZE, stdin) == NULL) {
        (void)fputc('\n', stderr);
        return NULL;
    }
    size_t length = strlen(line);
    for (int next = strchr(line, '\n') == NULL ? 0 : EOF; next != '\n' && next != EOF;) {
        /* Discard the rest of an overlong line, or it would be read as the next answer. */
        next = getchar();
    }
    while (length > 0 && isspace((unsigned char)line[length - 1])) {
        line[--length] = '\0';
    }
    return line + strspn(line, " \t");
}

static enum error_code tell_of_end(struct error *error) {
    return error_set(error, ERROR_INVALID, "the input ended, and nothing was written");
}

/* Repeats the question until the function `take` accepts the answer and stores it in `group`. An
 * empty answer stands for the default, `usual`. */
static enum error_code ask(const char *question, const char *usual, take_function *take,
                           struct init_group *group, struct error *error) {
    for (;;) {
        char line[ANSWER_SIZE];
        struct error refusal;
        const char *answer = read_answer(question, line);
        if (answer == NULL) {
            return tell_of_end(error);
        }
        if (take(group, answer[0] == '\0' ? usual : answer, &refusal) == ERROR_OK) {
            return ERROR_OK;
        }
        (void)fprintf(stderr, "%s\n", text_make_line(refusal.message));
    }
}

static enum error_code ask_node(struct init_group *group, struct error *error) {
    static const char *const places[] = {", where your service runs now", ", the standby",
                                         ", the witness"};
    char usual[16] = "", question[64] = "";
    uint32_t index = group->node_count;
    (void)TEXT_APPEND(usual, "n%u", index + 1);
    (void)TEXT_APPEND(question, "Name of node %u [%s]", index + 1, usual);
    enum error_code code = ask(question, usual, take_node_name, group, error);
    (void)snprintf(question, sizeof question, "  Its region%s",
                   index < ARRAY_LENGTH(places) ? places[index] : "");
    code = code != ERROR_OK ? code : ask(question, "", take_node_region, group, error);
    code = code != ERROR_OK
               ? code
               : ask("  Its DNS name or IP address", "", take_node_address, group, error);
    group->node_count += code == ERROR_OK;
    return code;
}

static enum error_code ask_nodes(struct init_group *group, struct error *error) {
    for (bool goes_on = true; goes_on && group->node_count < NODE_MAX;) {
        char line[ANSWER_SIZE];
        struct error lack;
        if (ask_node(group, error) != ERROR_OK) {
            return error->code;
        }
        if (check_regions(group, &lack) == ERROR_OK) {
            const char *answer =
                group->node_count < NODE_MAX ? read_answer("Add more nodes? [no]", line) : "";
            if (answer == NULL) {
                return tell_of_end(error);
            }
            goes_on = tolower((unsigned char)answer[0]) == 'y';
        } else if (group->node_count >= REGION_LEAST) {
            (void)fprintf(stderr, "%s. Add a node, or end with ^C.\n", lack.message);
        }
    }
    return ERROR_OK;
}

/* All new nodes get the same value, so a machine's own address suits only a single added node. */
static enum error_code take_http(const struct options *options, struct init_group *group,
                                 struct error *error) {
    if (options->image != NULL) {
        return error_set(error, ERROR_INVALID,
                         "leave out --http with --image: the chart opens the HTTP port itself");
    }
    if (parse_address(options->http, 0, &group->http, error) != ERROR_OK) {
        return error_set(error, ERROR_INVALID,
                         "--http: '%.100s' is no address: write 0.0.0.0, or 0.0.0.0:PORT",
                         options->http);
    }
    if (!is_any_address(&group->http) && !group->is_extended) {
        return error_set(
            error, ERROR_INVALID,
            "--http goes into every node's configuration, so write 0.0.0.0 or [::], "
            "perhaps with a port. For another address, edit `listen.http` on the node");
    }
    return ERROR_OK;
}

/* Takes --image, --http and --node. */
static enum error_code take_common(const struct options *options, struct init_group *group,
                                   struct error *error) {
    group->image = options->image;
    enum error_code code = group->image == NULL ? ERROR_OK : check_image(group->image, error);
    if (code == ERROR_OK && options->http != NULL) {
        code = take_http(options, group, error);
    }
    for (uint32_t i = 0; i < options->node_count && code == ERROR_OK; i++) {
        code = take_node(group, options->nodes[i], error);
    }
    return code;
}

enum error_code init_group_read(const struct options *options, struct init_group *group,
                                struct error *error) {
    const char *cluster = options->arguments[0];
    if ((cluster == NULL || options->node_count == 0) && isatty(STDIN_FILENO) == 0) {
        return error_set(error, ERROR_INVALID,
                         "init can't ask without a terminal: give it the group's name, and "
                         "--node NAME,REGION,HOST for each node");
    }
    enum error_code code = take_common(options, group, error);
    if (code == ERROR_OK) {
        code = cluster != NULL ? take_cluster(group, cluster, error)
                               : ask("Name of the group", "", take_cluster, group, error);
    }
    if (code == ERROR_OK) {
        const char *service = options->service != NULL ? options->service : group->cluster;
        code = take_name("a service", service, group->service, error);
    }
    if (code == ERROR_OK && options->node_count == 0) {
        code = ask_nodes(group, error);
    }
    code = code != ERROR_OK ? code : check_regions(group, error);
    return code != ERROR_OK ? code : take_control(options, group, error);
}

/* Takes the members from the group's document `version`. `added` is the value of --add. */
static enum error_code take_members(const json_t *version, const char *added,
                                    struct init_group *group, struct error *error) {
    const json_t *peers = json_object_get(version, "peers");
    for (size_t i = 0; i < json_array_size(peers) && group->node_count < NODE_MAX; i++) {
        const json_t *peer = json_array_get(peers, i);
        struct init_node *node = &group->nodes[group->node_count];
        (void)TEXT_COPY(node->name, field_text(peer, "name"));
        (void)TEXT_COPY(node->region, field_text(peer, "region"));
        if (text_starts_with(added, node->name) && added[strlen(node->name)] == ',') {
            return error_set(error, ERROR_INVALID,
                             "the group knows a node %s already: choose a new name, or correct "
                             "that node's noctuad.yaml",
                             node->name);
        }
        if (!field_is_null(peer, "region") &&
            take_address(field_text(peer, "address"), 0, &node->address, error) != ERROR_OK) {
            return error->code;
        }
        group->node_count += !field_is_null(peer, "region");
    }
    return ERROR_OK;
}

/* A new node may take the machine of the node that it replaces, and then can't have that one as a
 * peer. In another region, the address must be a mistake. */
static enum error_code leave_out_predecessor(const char *added, struct init_group *group,
                                             struct error *error) {
    struct config_address address = {.host = ""};
    struct error ignored;
    const char *comma = strrchr(added, ',');
    (void)take_address(comma != NULL ? comma + 1 : "", INIT_PORT_DEFAULT, &address, &ignored);
    for (uint32_t i = 0; i < group->node_count; i++) {
        struct init_node *node = &group->nodes[i];
        if (text_equal(node->address.host, address.host) && node->address.port == address.port) {
            char region[NAME_SIZE + 2] = "";
            (void)TEXT_APPEND(region, ",%s,", node->region);
            if (strstr(added, region) == NULL) {
                return error_set(error, ERROR_INVALID,
                                 "%s in %s has that address: correct the address or the region",
                                 node->name, node->region);
            }
            (void)TEXT_COPY(group->predecessor, node->name);
            *node = group->nodes[--group->node_count];
        }
    }
    return ERROR_OK;
}

enum error_code init_group_extend(const struct options *options, const json_t *version,
                                  struct init_group *group, struct error *error) {
    const char *named = options->arguments[0];
    const char *cluster = version != NULL ? field_text(version, "cluster") : named;
    if (cluster == NULL) {
        return error_set(error, ERROR_INVALID, "with --node, --add needs the group's name too");
    }
    if (named != NULL && !text_equal(named, cluster)) {
        return error_set(error, ERROR_INVALID, "the group %s has answered, not %.64s: add --group",
                         cluster, named);
    }
    group->is_extended = true;
    enum error_code code = take_common(options, group, error);
    code = code != ERROR_OK ? code : take_cluster(group, cluster, error);
    if (code == ERROR_OK && version != NULL) {
        code = take_members(version, options->added_node, group, error);
    }
    code = code != ERROR_OK ? code : leave_out_predecessor(options->added_node, group, error);
    if (code == ERROR_OK && group->node_count == NODE_MAX) {
        return error_set(error, ERROR_INVALID, "a group has %d nodes at most: remove one first",
                         NODE_MAX);
    }
    code = code != ERROR_OK ? code : take_node(group, options->added_node, error);
    list_regions(group);
    return code != ERROR_OK ? code : take_control(options, group, error);
}

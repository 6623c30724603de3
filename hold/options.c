/* Reads the command line. */
#include <getopt.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "hold.h"

#define GRACE_MAX_MS 300000 /* half of the longest lease */
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789-_."
#define DIGITS "0123456789"

static const char help[] =
    "Usage: noctua-hold SERVICE --node HOST[:PORT]... [OPTION...] -- COMMAND [ARGUMENT...]\n"
    "Runs COMMAND only while this region holds the lease of SERVICE.\n\n"
    "  --node HOST[:PORT]  a node's HTTP port (7602); name several, so that one may restart\n"
    "  --region REGION     this region (default: $AWS_REGION)\n"
    "  --grace TIME        from SIGTERM to SIGKILL, such as 500ms, 10s or 1m (5s)\n"
    "  --once              for cron jobs: wait only 5 s for the lease, and never start again\n"
    "  --signal-group      send SIGTERM to all of COMMAND's processes, not just the main one\n"
    "  --signal-script     send SIGTERM only to a script, which passes it on by itself\n\n"
    "COMMAND gets the lease's epoch as NOCTUA_EPOCH.\n"
    "If the nodes have lost their quorum, " HOLD_EMERGENCY_VARIABLE "=REGION lets COMMAND run in\n"
    "that region without the lease, until a node with a quorum names an active region.\n"
    "Exit status: that of COMMAND; 2 for a wrong option, service or region. With --once:\n"
    "0 if another region is active, 75 if there was no lease or the job was stopped.\n";

__attribute__((format(printf, 1, 2), noreturn)) static void refuse(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)fputs("noctua-hold: ", stderr);
    (void)vfprintf(stderr, format, arguments);
    (void)fputs(". See noctua-hold --help\n", stderr);
    va_end(arguments);
    exit(HOLD_EXIT_USAGE);
}

static void check_name(const char *what, const char *name) {
    size_t length = strlen(name);
    if (length == 0 || length > 63 || strspn(name, NAME_CHARACTERS) != length) {
        refuse("'%.64s' can't be the name of a %s", name, what);
    }
}

static void take_node(const char *text, struct hold_options *options) {
    if (options->node_count == HOLD_NODE_MAX) {
        refuse("a group has %d nodes at most", HOLD_NODE_MAX);
    }
    struct hold_node *node = &options->nodes[options->node_count++];
    bool has_brackets = text[0] == '[';
    const char *host = text + has_brackets;
    size_t length = strcspn(host, has_brackets ? "]" : ":");
    const char *rest = host + length + (has_brackets && host[length] == ']');
    const char *port = rest[0] == '\0' ? "7602" : rest[0] == ':' ? rest + 1 : "";
    unsigned long number = strspn(port, DIGITS) == strlen(port) ? strtoul(port, NULL, 10) : 0;
    if (length == 0 || host[0] == '-' || length >= sizeof node->host ||
        strpbrk(text, "/, \t\r\n") != NULL || number == 0 || number > UINT16_MAX) {
        refuse(
            "--node takes one address, such as n1.example.com:7602 or [2001:db8::1], not '%.100s'",
            text);
    }
    (void)snprintf(node->host, sizeof node->host, "%.*s", (int)length, host);
    (void)snprintf(node->port, sizeof node->port, "%hu", (unsigned short)number);
}

static uint64_t parse_grace(const char *text) {
    const char *unit = text + strspn(text, DIGITS);
    uint64_t unit_ms = strcmp(unit, "ms") == 0  ? 1
                       : strcmp(unit, "s") == 0 ? 1000
                       : strcmp(unit, "m") == 0 ? 60000
                                                : 0;
    uint64_t count = strtoull(text, NULL, 10);
    if (unit == text || unit_ms == 0 || count > GRACE_MAX_MS / unit_ms) {
        refuse("--grace takes a time with its unit, up to 5m, not '%.64s'", text);
    }
    return count * unit_ms;
}

static void take_option(int letter, const char *word, struct hold_options *options) {
    switch (letter) {
    case 1: /* a word that is no option */
        if (options->service != NULL) {
            refuse("write -- before the command '%.64s'", optarg);
        }
        options->service = optarg;
        break;
    case 'n':
        take_node(optarg, options);
        break;
    case 'r':
        options->region = optarg;
        break;
    case 'g':
        options->grace_ms = parse_grace(optarg);
        break;
    case 'o':
        options->is_once = true;
        break;
    case 's':
        options->audience = HOLD_TO_GROUP;
        break;
    case 'S':
        options->audience = HOLD_TO_SCRIPT;
        break;
    case 'h':
    case 'v':
        exit(fputs(letter == 'h' ? help : "noctua-hold " NOCTUA_VERSION "\n", stdout) < 0);
    default:
        refuse(letter == ':' ? "%.64s needs a value" : "there is no option %.64s", word);
    }
}

void options_parse(int argc, char **argv, struct hold_options *ret) {
    static const struct option known[] = {{"node", required_argument, NULL, 'n'},
                                          {"region", required_argument, NULL, 'r'},
                                          {"grace", required_argument, NULL, 'g'},
                                          {"once", no_argument, NULL, 'o'},
                                          {"signal-group", no_argument, NULL, 's'},
                                          {"signal-script", no_argument, NULL, 'S'},
                                          {"help", no_argument, NULL, 'h'},
                                          {"version", no_argument, NULL, 'v'},
                                          {NULL, 0, NULL, 0}};
    *ret = (struct hold_options){.region = getenv("AWS_REGION"), .grace_ms = 5000};
    for (int at = optind, letter; (letter = getopt_long(argc, argv, "-:h", known, NULL)) != -1;
         at = optind) {
        take_option(letter, argv[at], ret);
    }
    if (ret->service == NULL || ret->node_count == 0 || optind == argc) {
        refuse("name a service, at least one --node, and after -- the command");
    }
    if (ret->region == NULL) {
        refuse("name this region with --region, or set AWS_REGION");
    }
    check_name("service", ret->service);
    check_name("region", ret->region);
    const char *emergency = getenv(HOLD_EMERGENCY_VARIABLE);
    ret->is_emergency = emergency != NULL && strcmp(emergency, ret->region) == 0;
    if (emergency != NULL && emergency[0] != '\0' && !ret->is_emergency) {
        (void)fprintf(stderr,
                      "noctua-hold: " HOLD_EMERGENCY_VARIABLE
                      " is '%.64s', and counts only if it names "
                      "this region, %s\n",
                      emergency, ret->region);
    }
    ret->command = &argv[optind];
}

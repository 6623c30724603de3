/* The command line of noctua-world. Each option is one row of a table, which gives its help text
 * and the member of struct options that it sets. */
#include "options.h"

#include <argp.h>
#include <stddef.h>

#include "base/text.h"
#include "health_server.h"
#include "mongo/set.h"

/* The key of an option in argp is its row plus this number, which is above all short options. */
#define OPTION_FIRST_KEY 0x100

static struct options parsed = {.insync_ms = OPTIONS_INSYNC_DEFAULT_MS,
                                .checkers_speed = 1,
                                .mongo_speed = 1,
                                .mongo_seed = 1,
                                .throttle = {10, 50}};

static const struct option_row {
    const char *name, *argument;
    int group;
    const char *help;
    /* Exactly one of these six pointers is set. Its type decides how the argument is read. */
    const char **text;
    bool *flag;
    uint64_t *number;
    uint16_t *port;
    struct options_list *list;
    struct throttle_limit *limit;
    uint64_t low, high;   /* the range of a number or a port */
    const char *fallback; /* if set, the argument is optional, and this is its default */
} option_rows[] = {
    {"directory", "DIR", 1, "where world.json and the ledger go (required)",
     .text = &parsed.directory},
    {"ledger", "FILE", 1, "the ledger (DIR/ledger.jsonl)", .text = &parsed.ledger_path},
    {"region", "NAME[:SERVICE[=PORT]...]", 2,
     "a region with its services; 'http' is always one of them", .list = &parsed.regions},
    {"tls", "CERT:KEY[:CA]", 2,
     "every region has a service 'https', too; with CA, clients need a certificate",
     .text = &parsed.tls},
    {"zone", "ID:NAME", 3, "a hosted zone", .list = &parsed.zones},
    {"records", "FILE", 3, "JSON: {zone id: [record set, ...]} to begin with",
     .text = &parsed.records_path},
    {"insync-ms", "N", 3, "a change is PENDING for so long (300)", .number = &parsed.insync_ms,
     .high = OPTIONS_INSYNC_MAX_MS},
    {"throttle", "N[:BURST]", 3,
     "Route 53 throttles over N requests a second, of which BURST (N) can be saved up; or 'none' "
     "(10:50)",
     .limit = &parsed.throttle},
    {"throttle-changes", "N[:BURST]", 3, "likewise over N changes of records",
     .limit = &parsed.throttle_changes},
    {"taking-in-ms", "N", 3,
     "a zone takes so long to take in a change, and refuses others meanwhile (0)",
     .number = &parsed.taking_in_ms, .high = OPTIONS_INSYNC_MAX_MS},
    {"checkers-speed", "N", 3, "the time of Route 53's health checkers runs N times as fast (1)",
     .number = &parsed.checkers_speed, .low = 1, .high = HEALTH_SPEED_MAX},
    {"old-batch-errors", NULL, 3, "InvalidChangeBatch in its form of before October 2024",
     .flag = &parsed.old_batch_errors},
    {"access-key", "AKID:SECRET[:TOKEN]", 4, "an access key that may sign", .list = &parsed.keys},
    {"role", "ARN[:EXTERNAL-ID]", 4, "a role that may be assumed (any, when none is given)",
     .list = &parsed.roles},
    {"web-identity-token", "TOKEN", 4, "the only token that AssumeRoleWithWebIdentity takes (any)",
     .text = &parsed.web_identity_token},
    {"session-seconds", "N", 4, "temporary credentials last so long, whatever was asked",
     .number = &parsed.session_seconds, .low = 1, .high = 86400},
    {"alias", "DNSNAME=IP", 5, "the address behind an alias target", .list = &parsed.aliases},
    {"dns-insync-only", NULL, 5, "DNS shows a change only when INSYNC",
     .flag = &parsed.dns_insync_only},
    {"mongo", "NAME:RELEASE:MEMBERS[:SPARES]", 6,
     "a MongoDB replica set that behaves like RELEASE (3.6, 4.0, 4.4 or 5.0), and empty servers "
     "beside it",
     .text = &parsed.mongo},
    {"mongo-speed", "N", 6, "its time runs N times as fast (1)", .number = &parsed.mongo_speed,
     .low = 1, .high = OPTIONS_MONGO_SPEED_MAX},
    {"mongo-seed", "N", 6, "of its chances (1)", .number = &parsed.mongo_seed, .high = UINT64_MAX},
    {"mongo-fresh", NULL, 6, "it isn't initiated yet", .flag = &parsed.mongo_fresh},
    {"mongo-port", "PORT", 6, "of the first member; the others follow", .port = &parsed.mongo_port,
     .low = 1, .high = UINT16_MAX - MONGO_PROCESSES_MAX},
    {"kubernetes", "NAME", 7,
     "every region has a Kubernetes cluster, which EKS calls NAME (" OPTIONS_KUBERNETES_NAME ")",
     .text = &parsed.kubernetes, .fallback = OPTIONS_KUBERNETES_NAME},
    {"kubernetes-token", "TOKEN", 7,
     "the only bearer token that it takes, beside those of EKS (any)",
     .text = &parsed.kubernetes_token},
    {"control-port", "PORT", 8, "ports are chosen by the kernel", .port = &parsed.control_port,
     .low = 1, .high = UINT16_MAX},
    {"route53-port", "PORT", 8, "unless they are given", .port = &parsed.route53_port, .low = 1,
     .high = UINT16_MAX},
    {"sts-port", "PORT", 8, NULL, .port = &parsed.sts_port, .low = 1, .high = UINT16_MAX},
    {"s3-port", "PORT", 8, NULL, .port = &parsed.s3_port, .low = 1, .high = UINT16_MAX},
    {"dns-port", "PORT", 8, NULL, .port = &parsed.dns_port, .low = 1, .high = UINT16_MAX},
};

static void options_add(struct argp_state *state, struct options_list *list, const char *item) {
    if (list->count == OPTIONS_LIST_MAX) {
        argp_error(state, "more than %d of one option", OPTIONS_LIST_MAX);
    }
    list->items[list->count++] = item;
}

static uint64_t options_number(struct argp_state *state, const char *text, uint64_t low,
                               uint64_t high) {
    uint64_t number = 0;
    if (!text_to_u64(text, low, high, &number)) {
        argp_error(state, "'%s' is not a number from %llu to %llu", text, (unsigned long long)low,
                   (unsigned long long)high);
    }
    return number;
}

static void options_store(struct argp_state *state, const struct option_row *row,
                          const char *text) {
    if (row->text != NULL) {
        *row->text = text != NULL ? text : row->fallback;
    } else if (row->flag != NULL) {
        *row->flag = true;
    } else if (row->number != NULL) {
        *row->number = options_number(state, text, row->low, row->high);
    } else if (row->port != NULL) {
        *row->port = (uint16_t)options_number(state, text, row->low, row->high);
    } else if (row->list != NULL) {
        options_add(state, row->list, text);
    } else if (!throttle_parse(text, row->limit)) {
        argp_error(state, "'%s' is not N, N:BURST or none", text);
    }
}

static error_t options_parse_one(int key, char *text, struct argp_state *state) {
    if (key >= OPTION_FIRST_KEY && key < OPTION_FIRST_KEY + (int)ARRAY_LENGTH(option_rows)) {
        options_store(state, &option_rows[key - OPTION_FIRST_KEY], text);
    } else if (key == ARGP_KEY_ARG) {
        argp_error(state, "unexpected argument '%s'", text);
    } else if (key == ARGP_KEY_END && parsed.directory == NULL) {
        argp_error(state, "--directory is required");
    } else {
        return ARGP_ERR_UNKNOWN;
    }
    return 0;
}

void options_parse(int argc, char **argv, struct options *ret_options) {
    struct argp_option table[ARRAY_LENGTH(option_rows) + 1] = {{0}};
    const struct argp argp = {
        .options = table,
        .parser = options_parse_one,
        .doc = "The outside world of Noctua for tests: regions with services, Route 53, STS, S3, "
               "DNS, a MongoDB replica set and Kubernetes clusters, with faults on command. Writes "
               "DIR/world.json with all addresses, then prints 'ready'.",
    };
    for (size_t i = 0; i < ARRAY_LENGTH(option_rows); i++) {
        const struct option_row *row = &option_rows[i];
        const int flags = row->fallback != NULL ? OPTION_ARG_OPTIONAL : 0;

        table[i] = (struct argp_option){
            row->name, OPTION_FIRST_KEY + (int)i, row->argument, flags, row->help, row->group};
    }
    argp_parse(&argp, argc, argv, 0, NULL, NULL);
    *ret_options = parsed;
}

#include "yaml/notify.h"

#include <stdlib.h>
#include <string.h>

#include "yaml/secret.h"
#include "notify_reader.h"

#define STATUSPAGE_URL "https://api.statuspage.io"
#define EVERY_MIN_MS 60000
#define EVERY_MAX_MS (UINT64_C(24) * 3600 * 1000)
#define DELAY_MAX_MS (UINT64_C(24) * 3600 * 1000)
#define SCHEMA_TEXTS "{\"type\": [\"string\", \"number\", \"array\"]}"

static const char *const severity_words[] = {"P0", "P1", "P2", "P3", NULL};

#define AT(member) VALUE_AT(struct notify_receiver, member)
#define DELAY_ROW(severity, words)                                                                 \
    {                                                                                              \
        "delay." #severity, VALUE_DURATION, AT(delay_ms[SEVERITY_##severity]),                     \
            .high = DELAY_MAX_MS, .standard = "0s", .doc = (words)                                 \
    }
static const struct value_row receiver_rows[] = {
    {"slack", VALUE_TEXT, AT(slack),
     .doc = "the secret that holds the URL of an incoming webhook, as `file:NAME` or `env:NAME`"},
    {"statuspage", VALUE_TEXT, AT(statuspage), .doc = "the secret that holds the API key"},
    {"email", VALUE_OTHER,
     .doc = "up to 16 addresses: a list, or a text with commas or semicolons between them",
     .schema = SCHEMA_TEXTS},
    {"webhook", VALUE_TEXT, AT(webhook),
     .doc = "a URL that gets JSON by POST, or the secret that holds it"},
    {"page", VALUE_TEXT, AT(page), .doc = "with `statuspage`: the page's id"},
    {"components", VALUE_OTHER,
     .doc =
         "with `statuspage`: the ids of the components that an incident affects, as a list or as "
         "`SERVICE: [ID]`. Subscribers hear only of incidents with components",
     .schema = "{\"anyOf\": [" SCHEMA_TEXTS
               ", {\"type\": \"object\", \"additionalProperties\": " SCHEMA_TEXTS "}]}"},
    {"server", VALUE_TEXT, AT(server),
     .doc = "with `email`: `smtps://HOST`, or `smtp://HOST:587` for STARTTLS. With `statuspage`: "
            "another URL than " STATUSPAGE_URL},
    {"from", VALUE_TEXT, AT(from), .doc = "with `email`: the sender's address"},
    {"login", VALUE_TEXT, AT(login),
     .doc = "with `email`: the secret that holds `USER:PASSWORD`, if the server needs a login"},
    {"severity", VALUE_OTHER,
     .doc = "the receiver gets messages of this severity or worse, `P0` to `P3`; default: `P3`, "
            "and `P2` for `statuspage`",
     .words = severity_words},
    DELAY_ROW(P0, "the receiver hears of a `P0` incident only after it has lasted this long"),
    DELAY_ROW(P1, "likewise for `P1`"),
    DELAY_ROW(P2, "likewise for `P2`"),
    DELAY_ROW(P3, "likewise for `P3`"),
};
#undef AT
const struct value_table notify_receiver_keys = {receiver_rows, ARRAY_LENGTH(receiver_rows),
                                                 "a receiver"};

#define AT(member) VALUE_AT(struct notify_service, member)
static const struct value_row service_rows[] = {
    {"severity", VALUE_WORD, AT(severity), .words = severity_words, .standard = "P0",
     .doc = "the severity of a failover; a switchover is always `P3`"},
    {"every", VALUE_DURATION, AT(every_ms), .low = EVERY_MIN_MS, .high = EVERY_MAX_MS,
     .standard = "30m", .doc = "the time between two `progress` messages"},
    {"initial", VALUE_TEXT, AT(texts[MESSAGE_INITIAL]), .doc = "the text when a move begins"},
    {"progress", VALUE_TEXT, AT(texts[MESSAGE_PROGRESS]), .doc = "the text while the move lasts"},
    {"resolution", VALUE_TEXT, AT(texts[MESSAGE_RESOLUTION]),
     .doc = "the text when the move is done"},
    {"stopped", VALUE_TEXT, AT(texts[MESSAGE_STOPPED]),
     .doc = "the text when the move has stopped and needs a person"},
};
#undef AT
const struct value_table notify_service_keys = {service_rows, ARRAY_LENGTH(service_rows),
                                                "`notify` of a service"};

static void check_secret(const struct yaml_node *node, const char *key,
                         struct spec_findings *findings) {
    const struct yaml_node *value = yaml_find(node, key);
    struct secret_reference reference;
    struct error error;
    if (value != NULL && value->kind == YAML_SCALAR &&
        secret_reference_parse(value->text, &reference, &error) != ERROR_OK) {
        find_error(findings, value, "%s: %s", key, error.message);
    }
}

/* The keys that mean something with this kind only. */
static void check_keys(const struct yaml_node *node, enum receiver_kind kind,
                       struct spec_findings *findings) {
    static const struct {
        const char *key;
        enum receiver_kind kind;
        bool required;
    } rows[] = {
        {"page", RECEIVER_STATUSPAGE, true}, {"components", RECEIVER_STATUSPAGE, false},
        {"from", RECEIVER_EMAIL, true},      {"server", RECEIVER_EMAIL, true},
        {"login", RECEIVER_EMAIL, false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        const struct yaml_node *found = yaml_find(node, rows[i].key);
        bool is_server = kind == RECEIVER_STATUSPAGE && text_equal(rows[i].key, "server");
        if (found == NULL && kind == rows[i].kind && rows[i].required) {
            find_error_at_key(findings, node, "'%.64s' needs '%s', as it is of the kind %s",
                              node->key->text, rows[i].key, receiver_kind_text(kind));
        } else if (found != NULL && kind != rows[i].kind && !is_server) {
            find_error_at_key(findings, found, "'%s' belongs to the kind %s only", rows[i].key,
                              receiver_kind_text(rows[i].kind));
        }
    }
}

static void check_values(const struct yaml_node *node, struct notify_receiver *receiver,
                         struct spec_findings *findings) {
    struct secret_reference reference;
    const char *hook = receiver->webhook;
    const struct yaml_node *server = yaml_find(node, "server");
    bool is_mail = receiver->kind == RECEIVER_EMAIL;
    check_secret(node, "slack", findings);
    check_secret(node, "statuspage", findings);
    check_secret(node, "login", findings);
    if (hook[0] != '\0' && !config_is_private_url(hook) &&
        secret_reference_parse(hook, &reference, NULL) != ERROR_OK) {
        find_error(findings, yaml_find(node, "webhook"),
                   "webhook: an https:// URL is wanted here, or file:NAME or env:NAME with one");
    }
    if (receiver->page[strspn(receiver->page, "abcdefghijklmnopqrstuvwxyz0123456789")] != '\0') {
        find_error(findings, yaml_find(node, "page"), "page: letters and digits, as in its URL");
    }
    if (server != NULL && is_mail && !text_starts_with(receiver->server, "smtps://") &&
        !text_starts_with(receiver->server, "smtp://")) {
        find_error(findings, server, "server: smtps://HOST or smtp://HOST:587 is wanted here");
    } else if (server != NULL && !is_mail && !config_is_private_url(receiver->server)) {
        find_error(findings, server, "server: an https:// URL is wanted here");
    }
}

static void read_severity(const struct yaml_node *node, struct notify_receiver *receiver,
                          struct spec_findings *findings) {
    static const struct value_row row = {"severity", VALUE_WORD,
                                         VALUE_AT(struct notify_receiver, severity),
                                         .words = severity_words};
    const struct yaml_node *value = yaml_find(node, "severity");
    char message[VALUE_MESSAGE_SIZE];
    receiver->severity = receiver->kind == RECEIVER_STATUSPAGE ? SEVERITY_P2 : SEVERITY_P3;
    const char *wrong = value == NULL ? NULL
                        : value->kind != YAML_SCALAR
                            ? "P0, P1, P2 or P3 is wanted here"
                            : value_parse(&row, value->text, receiver, message);
    if (wrong != NULL) {
        find_error(findings, value, "severity: %s", wrong);
    }
}

static void check_delays(const struct yaml_node *node, const struct notify_receiver *receiver,
                         struct spec_findings *findings) {
    const struct yaml_node *delays = yaml_find_entry(node, "delay");
    if (delays == NULL) {
        return;
    }
    for (unsigned severity = receiver->severity + 1; severity < SEVERITY_COUNT; severity++) {
        const char *word = severity_words[severity];
        const struct yaml_node *delay = yaml_find(delays, word);
        if (delay != NULL) {
            find_warning(findings, delay->key,
                         "delay: '%s' hears nothing of %s, since its severity is %s; write "
                         "`severity: %s`, or delete this delay",
                         receiver->name, word, severity_text(receiver->severity), word);
        }
    }
}

static void read_receiver(const struct yaml_node *node, struct notify *notify,
                          struct spec_findings *findings) {
    struct notify_receiver *receiver = &notify->receivers[notify->receiver_count++];
    uint32_t kinds = 0;
    uint32_t errors = findings->error_count;
    value_read_name(node, "a receiver", receiver->name, findings);
    if (!value_table_read(&notify_receiver_keys, node, node, receiver, findings)) {
        return;
    }
    for (unsigned kind = 0; kind < RECEIVER_KIND_COUNT; kind++) {
        if (yaml_find(node, receiver_kind_text((enum receiver_kind)kind)) != NULL) {
            receiver->kind = (enum receiver_kind)kind;
            kinds++;
        }
    }
    if (kinds != 1 && findings->error_count == errors) { /* an unknown key may be meant for it */
        find_error_at_key(findings, node,
                          "'%.64s' needs one of slack, statuspage, email and webhook, and only one",
                          node->key->text);
    }
    if (kinds != 1) {
        return;
    }
    check_keys(node, receiver->kind, findings);
    check_values(node, receiver, findings);
    read_addresses(node, receiver, findings);
    read_components(node, notify, receiver, findings);
    read_severity(node, receiver, findings);
    check_delays(node, receiver, findings);
    if (receiver->kind == RECEIVER_STATUSPAGE && receiver->server[0] == '\0') {
        (void)TEXT_COPY(receiver->server, STATUSPAGE_URL);
    }
}

void read_receivers(const struct yaml_node *node, struct notify *notify,
                    struct spec_findings *findings) {
    if (node == NULL || yaml_is_null(node)) {
        return;
    }
    if (node->kind != YAML_MAPPING) {
        find_error(findings, node, "notify: receivers are wanted here, as NAME: {slack: ...}");
        return;
    }
    for (const struct yaml_node *one = node->first; one != NULL; one = one->next) {
        if (notify->receiver_count == RECEIVER_MAX) {
            find_error_at_key(findings, one, "more than %d receivers", RECEIVER_MAX);
            return;
        }
        read_receiver(one, notify, findings);
    }
}

void read_service_notify(const char *service, const struct yaml_node *node, struct notify *notify,
                         struct spec_findings *findings) {
    if (notify->service_count == SERVICE_MAX) {
        return; /* told by whoever reads services */
    }
    struct notify_service *row = &notify->services[notify->service_count++];
    (void)TEXT_COPY(row->name, service);
    if (!value_table_read(&notify_service_keys, node, node, row, findings)) {
        return;
    }
    for (const struct yaml_node *text = node == NULL ? NULL : node->first; text != NULL;
         text = text->next) {
        size_t length = 0;
        const char *unknown =
            text->kind == YAML_SCALAR ? notify_unknown_variable(text->text, &length) : NULL;
        if (unknown != NULL) {
            find_error(findings, text,
                       "%.64s: $%.*s isn't a variable; there are "
#define X(name, doc) "$" #name " "
                       NOTIFY_VARIABLES(X)
#undef X
                           "here",
                       text->key->text, (int)(length > 64 ? 64 : length), unknown);
        }
    }
}

enum error_code notify_parse(const char *text, size_t size_bytes, struct notify *ret) {
    struct yaml_tree tree;
    struct spec_findings *findings = calloc(1, sizeof *findings);
    memset(ret, 0, sizeof *ret);
    if (findings == NULL) {
        return ERROR_NO_MEMORY;
    }
    findings_init(findings, "spec");
    enum error_code code = yaml_tree_read(text, size_bytes, SPEC_TEXT_MAX, &tree, findings);
    if (code == ERROR_OK) {
        const struct yaml_node *services = yaml_find(tree.root, "services");
        const struct yaml_node *service = services == NULL ? NULL : services->first;
        for (; service != NULL; service = service->next) {
            read_service_notify(service->key->text, yaml_find(service, "notify"), ret, findings);
        }
        read_receivers(yaml_find(tree.root, "notify"), ret, findings);
        yaml_tree_finish(&tree);
        code = findings->error_count == 0 ? ERROR_OK : ERROR_INVALID;
    }
    free(findings);
    if (code != ERROR_OK) {
        memset(ret, 0, sizeof *ret);
    }
    return code;
}

/* Reads `notify` at the top of a spec, which lists the receivers of messages, and `notify` of a
 * service. notify_text.c has the standard texts and their variables. */
#include "config/notify.h"

#include <string.h>

#include "config/secret.h"
#include "notify_reader.h"

#define STATUSPAGE_URL "https://api.statuspage.io"
#define EVERY_MIN_MS 60000
#define EVERY_MAX_MS (UINT64_C(24) * 3600 * 1000)
#define DELAY_MAX_MS (UINT64_C(24) * 3600 * 1000)
#define SCHEMA_TEXTS "{\"type\": [\"string\", \"number\", \"array\"]}"

static const char *const severity_words[] = {"P0", "P1", "P2", "P3", NULL};

#define AT(member) VALUE_AT(struct notify_receiver, member)
#define DELAY_ROW(severity, words)                                                                 \
    {"delay." #severity,   VALUE_DURATION,   AT(delay_ms[SEVERITY_##severity]),                    \
     .high = DELAY_MAX_MS, .standard = "0s", .doc = (words)}
/* The kinds come first, in the order of enum receiver_kind. */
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
    {"observe", VALUE_BOOL, AT(observes),
     .doc = "the receiver is told of each failover that mode `observe` would have made; default: "
            "`true` for `slack` and `webhook` unless `severity` is above `P3`"},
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

const char *severity_text(enum severity severity) {
    return (unsigned)severity < SEVERITY_COUNT ? severity_words[severity] : "?";
}

const char *receiver_kind_text(enum receiver_kind kind) {
    return (unsigned)kind < RECEIVER_KIND_COUNT ? receiver_rows[kind].key : "?";
}

/* --- lists of words --- */

/* A receiver's `email` and `components` may be a YAML list, or one text with separators, as a mail
 * program shows addresses. */
#define SEPARATORS ",; \t\n"

struct list_reader {
    struct notify_receiver *receiver;
    struct spec_findings *findings;
    const char *key;
    const char *service; /* of components; "": every service */
    uint32_t count;
    /* Stores one word of the list. If the word is wrong, adds a finding and returns false. */
    bool (*take)(struct list_reader *reader, const struct yaml_node *node, const char *word,
                 size_t length);
};

static bool read_words(struct list_reader *reader, const struct yaml_node *node) {
    if (node->kind != YAML_SCALAR) {
        find_error(reader->findings, node, "%s: a text or a list of texts is wanted here",
                   reader->key);
        return false;
    }
    const char *at = yaml_is_null(node) ? "" : node->text;
    while (*(at += strspn(at, SEPARATORS)) != '\0') {
        size_t length = strcspn(at, SEPARATORS);
        if (!reader->take(reader, node, at, length)) {
            return false;
        }
        reader->count++;
        at += length;
    }
    return true;
}

static void read_list(struct list_reader *reader, const struct yaml_node *node) {
    bool is_good = node->kind == YAML_SEQUENCE || read_words(reader, node);
    for (const struct yaml_node *item = node->first; item != NULL && is_good; item = item->next) {
        is_good = read_words(reader, item);
    }
    if (is_good && reader->count == 0) {
        find_error_at_key(reader->findings, node, "%s has no value", reader->key);
    }
}

static int shown(size_t length) {
    return length < 64 ? (int)length : 64;
}

/* --- addresses --- */

/* Whether the text is an address that needs no quoting in a mail's header or in an SMTP command. */
static bool is_address(const char *text, size_t length) {
    const char *at = memchr(text, '@', length);
    bool good = at != NULL && at != text && (size_t)(at - text) + 1 < length;
    for (size_t i = 0; i < length; i++) {
        good = good && text[i] > ' ' && text[i] < 0x7f && strchr("<>()[]\\,;:\"", text[i]) == NULL;
    }
    return good;
}

static bool take_address(struct list_reader *reader, const struct yaml_node *node, const char *word,
                         size_t length) {
    char *all = reader->receiver->email;
    size_t used = strlen(all);
    const char *comma = used == 0 ? "" : ", ";
    if (!is_address(word, length)) {
        find_error(reader->findings, node,
                   "email: '%.*s' is no e-mail address; write the address alone, as in "
                   "ops@example.org",
                   shown(length), word);
    } else if (reader->count == NOTIFY_EMAIL_MAX) {
        find_error(reader->findings, node, "email: %d addresses at most; add another receiver",
                   NOTIFY_EMAIL_MAX);
    } else if (used + strlen(comma) + length >= NOTIFY_EMAIL_SIZE) {
        find_error(reader->findings, node, "email: %d characters at most; add another receiver",
                   NOTIFY_EMAIL_SIZE - 1);
    } else {
        (void)text_append(all, NOTIFY_EMAIL_SIZE, "%s%.*s", comma, (int)length, word);
        return true;
    }
    return false;
}

static void check_sender(const struct yaml_node *node, const char *from,
                         struct spec_findings *findings) {
    from += strspn(from, " ");
    size_t length = strcspn(from, SEPARATORS);
    const char *rest = from + length + strspn(from + length, " ");
    if (!is_address(from, length)) {
        find_error(findings, node,
                   "from: '%.64s' is no e-mail address; write the address alone, as in "
                   "ops@example.org",
                   from);
    } else if (*rest != '\0') {
        find_error(findings, node, "from: 1 address at most");
    }
}

static void read_addresses(const struct yaml_node *node, struct notify_receiver *receiver,
                           struct spec_findings *findings) {
    struct list_reader reader = {receiver, findings, "email", .take = take_address};
    const struct yaml_node *list = yaml_find(node, "email");
    if (list != NULL) {
        read_list(&reader, list);
    }
    if (receiver->from[0] != '\0') {
        check_sender(yaml_find(node, "from"), receiver->from, findings);
    }
}

/* --- components --- */

static bool take_component(struct list_reader *reader, const struct yaml_node *node,
                           const char *word, size_t length) {
    struct notify_receiver *receiver = reader->receiver;
    struct notify_component *component = &receiver->components[receiver->component_count];
    if (receiver->component_count == NOTIFY_COMPONENT_MAX) {
        find_error(reader->findings, node, "components: %d at most", NOTIFY_COMPONENT_MAX);
    } else if (strspn(word, "abcdefghijklmnopqrstuvwxyz0123456789") != length ||
               length >= sizeof component->id) {
        find_error(reader->findings, node,
                   "components: '%.*s' is no id; write the component's API ID, as in "
                   "8kbf7d35c070, not its name",
                   shown(length), word);
    } else {
        memcpy(component->id, word, length);
        (void)TEXT_COPY(component->service, reader->service);
        receiver->component_count++;
        return true;
    }
    return false;
}

static bool has_service(const struct notify *notify, const char *name) {
    for (uint32_t i = 0; i < notify->service_count; i++) {
        if (text_equal(notify->services[i].name, name)) {
            return true;
        }
    }
    return false;
}

static void read_components(const struct yaml_node *node, struct notify *notify,
                            struct notify_receiver *receiver, struct spec_findings *findings) {
    struct list_reader reader = {receiver, findings, "components", "", .take = take_component};
    const struct yaml_node *list = yaml_find(node, "components");
    if (list == NULL) {
        return;
    }
    if (list->kind != YAML_MAPPING) {
        read_list(&reader, list);
        return;
    }
    for (const struct yaml_node *own = list->first; own != NULL; own = own->next) {
        reader.service = own->key->text;
        reader.count = 0;
        if (has_service(notify, reader.service)) {
            read_list(&reader, own);
        } else {
            find_error_at_key(findings, own, "components: the spec has no service '%.64s'",
                              reader.service);
        }
    }
}

/* --- receivers --- */

static void check_secret(const struct yaml_node *value, struct spec_findings *findings) {
    if (value != NULL && value->kind == YAML_SCALAR) {
        (void)value_check_secret(value, findings);
    }
}

/* Checks that the receiver has the keys that its kind requires, and no keys of other kinds. */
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
    const char *hook = receiver->webhook;
    const struct yaml_node *server = yaml_find(node, "server");
    bool is_mail = receiver->kind == RECEIVER_EMAIL;
    check_secret(yaml_find(node, "slack"), findings);
    check_secret(yaml_find(node, "statuspage"), findings);
    check_secret(yaml_find(node, "login"), findings);
    if (hook[0] != '\0' && !config_is_private_url(hook) &&
        secret_reference_parse(hook, NULL, NULL) != ERROR_OK) {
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
    receiver->severity = receiver->kind == RECEIVER_STATUSPAGE ? SEVERITY_P2 : SEVERITY_P3;
    if (value != NULL && value->kind != YAML_SCALAR) {
        find_error(findings, value, "severity: P0, P1, P2 or P3 is wanted here");
    } else if (value != NULL) {
        value_read_text(&row, value, receiver, findings);
    }
}

/* Customers must never hear of a failover that didn't happen. */
static void read_observe(const struct yaml_node *node, struct notify *notify,
                         struct notify_receiver *receiver, struct spec_findings *findings) {
    const struct yaml_node *value = yaml_find(node, "observe");
    bool is_chat = receiver->kind == RECEIVER_SLACK || receiver->kind == RECEIVER_WEBHOOK;
    notify->has_observe_key |= value != NULL;
    if (value == NULL) {
        receiver->observes = is_chat && receiver->severity == SEVERITY_P3;
    } else if (receiver->observes && receiver->kind == RECEIVER_STATUSPAGE) {
        find_error(findings, value, "observe: a status page shows only real moves");
    }
}

static void check_delays(const struct yaml_node *node, const struct notify_receiver *receiver,
                         struct spec_findings *findings) {
    for (unsigned severity = receiver->severity + 1; severity < SEVERITY_COUNT; severity++) {
        const char *word = severity_words[severity];
        const struct yaml_node *delay = yaml_find(yaml_find(node, "delay"), word);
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
    uint32_t errors = findings->error_count;
    value_read_name(node, "a receiver", receiver->name, findings);
    if (!value_table_read(&notify_receiver_keys, node, node, receiver, findings)) {
        return;
    }
    struct value_choice kind = value_table_choose(&notify_receiver_keys, RECEIVER_KIND_COUNT, node);
    if (kind.chosen == NULL || kind.second != NULL) {
        if (findings->error_count == errors) { /* an unknown key may be the misspelt kind */
            find_error_at_key(
                findings, node,
                "'%.64s' needs one of slack, statuspage, email and webhook, and only one",
                node->key->text);
        }
        return;
    }
    receiver->kind = (enum receiver_kind)kind.row;
    check_keys(node, receiver->kind, findings);
    check_values(node, receiver, findings);
    read_addresses(node, receiver, findings);
    read_components(node, notify, receiver, findings);
    read_severity(node, receiver, findings);
    read_observe(node, notify, receiver, findings);
    check_delays(node, receiver, findings);
    if (receiver->kind == RECEIVER_STATUSPAGE && receiver->server[0] == '\0') {
        (void)TEXT_COPY(receiver->server, STATUSPAGE_URL);
    }
}

void read_receivers(const struct yaml_node *node, struct notify *notify,
                    struct spec_findings *findings) {
    if (yaml_is_null(node)) {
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

#define X(name, doc) "$" #name " "
static const char variable_names[] = NOTIFY_VARIABLES(X);
#undef X

void read_service_notify(const char *service, const struct yaml_node *node, struct notify *notify,
                         struct spec_findings *findings) {
    if (notify->service_count == SERVICE_MAX) {
        return; /* spec.c reports that there are too many services */
    }
    struct notify_service *row = &notify->services[notify->service_count++];
    (void)TEXT_COPY(row->name, service);
    if (!value_table_read(&notify_service_keys, node, node, row, findings)) {
        return;
    }
    for (const struct yaml_node *text = yaml_first_child(node); text != NULL; text = text->next) {
        size_t length = 0;
        const char *unknown = notify_unknown_variable(text->text, &length);
        if (unknown != NULL) {
            find_error(findings, text, "%.64s: $%.*s isn't a variable; there are %shere",
                       text->key->text, shown(length), unknown, variable_names);
        }
    }
}

enum error_code notify_parse(const char *text, size_t size_bytes, struct notify *ret) {
    struct yaml_tree tree;
    struct spec_findings findings = {0};
    memset(ret, 0, sizeof *ret);
    enum error_code code = yaml_tree_read(text, size_bytes, SPEC_TEXT_MAX, &tree, &findings);
    if (code != ERROR_OK) {
        return code;
    }
    for (const struct yaml_node *service = yaml_first_child(yaml_find(tree.root, "services"));
         service != NULL; service = service->next) {
        read_service_notify(service->key->text, yaml_find(service, "notify"), ret, &findings);
    }
    read_receivers(yaml_find(tree.root, "notify"), ret, &findings);
    yaml_tree_finish(&tree);
    if (findings.error_count > 0) {
        memset(ret, 0, sizeof *ret);
        return ERROR_INVALID;
    }
    return ERROR_OK;
}

/* The keys of a receiver that hold several values: its addresses, and its components. People write
 * them as a YAML list, or as a mail program shows them. */
#include <stdio.h>
#include <string.h>

#include "notify_reader.h"

#define SEPARATORS ",; \t\n"

struct list_reader {
    struct notify_receiver *receiver;
    struct spec_findings *findings;
    const char *key;
    const char *service; /* of components; "": every service */
    uint32_t count;
    /* Takes one word of the list. False, with a finding: the list is wrong. */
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

/* What can stand in a header and in an SMTP command as it is. */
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
        (void)snprintf(all + used, NOTIFY_EMAIL_SIZE - used, "%s%.*s", comma, (int)length, word);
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

void read_addresses(const struct yaml_node *node, struct notify_receiver *receiver,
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

void read_components(const struct yaml_node *node, struct notify *notify,
                     struct notify_receiver *receiver, struct spec_findings *findings) {
    struct list_reader reader = {receiver, findings, "components", "", .take = take_component};
    const struct yaml_node *list = yaml_find_entry(node, "components");
    if (list == NULL) {
        return;
    }
    if (list->kind != YAML_MAPPING && !yaml_says_null(list)) {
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

/* The headers that an HTTP check sends besides ours, or instead of them. */
#include "reader.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "yaml/secret.h"

#define NAME_MAX_BYTES 64

/* Of the connection, or of how the answer comes: with others the request breaks, or `match` is not
 * found. */
static const char *const ours[] = {
    "Accept-Encoding",   "Connection", "Content-Length",   "Expect",
    "HTTP2-Settings",    "Keep-Alive", "Proxy-Connection", "TE",
    "Transfer-Encoding", "Trailer",    "Upgrade",
};

static const char *const secrets[] = {"Authorization", "Cookie", "Proxy-Authorization"};

static bool is_among(const char *name, const char *const *names, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (strcasecmp(name, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* A token (RFC 9110, section 5.6.2). */
static bool is_name(const char *text) {
    static const char marks[] = "!#$%&'*+-.^_`|~";
    size_t length = 0;
    for (; text[length] != '\0'; length++) {
        char c = text[length];
        bool fine = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                    strchr(marks, c) != NULL;
        if (!fine) {
            return false;
        }
    }
    return length > 0 && length <= NAME_MAX_BYTES;
}

static bool is_value(const char *text) {
    for (const char *at = text; *at != '\0'; at++) {
        if (*at < ' ' || *at > '~') { /* also what is no ASCII */
            return false;
        }
    }
    return text[0] != ' ' && text[strlen(text) - 1] != ' ';
}

static bool stands_before(const struct yaml_node *mapping, const struct yaml_node *node) {
    for (const struct yaml_node *at = mapping->first; at != node; at = at->next) {
        if (strcasecmp(at->key->text, node->key->text) == 0) {
            return true;
        }
    }
    return false;
}

/* No message repeats a value: it may be a secret that stands in the wrong place. */
static bool value_is_good(const struct spec_reader *reader, const struct yaml_node *node) {
    const char *name = node->key->text;
    const char *value = reader_text(reader, node, name);
    struct secret_reference reference;
    struct error error;
    if (value == NULL || !reader_is_plain(reader, node, value, name)) {
        return false;
    }
    if (!is_value(value)) {
        find_error(reader->findings, node,
                   "%s: a header's value is one line of ASCII, without blanks around it", name);
        return false;
    }
    if (text_starts_with(value, "file:") || text_starts_with(value, "env:")) {
        bool good = secret_reference_parse(value, &reference, &error) == ERROR_OK;
        if (!good) {
            find_error(reader->findings, node, "%s: %s", name, error.message);
        }
        return good;
    }
    if (strcasecmp(name, "Host") == 0 && strpbrk(value, " /@?#") != NULL) {
        find_error(reader->findings, node, "%s: a name alone, or with a port: shop.example.com",
                   name);
        return false;
    }
    if (is_among(name, secrets, ARRAY_LENGTH(secrets)) &&
        (strstr(value, " file:") != NULL || strstr(value, " env:") != NULL)) {
        find_error(reader->findings, node,
                   "%s: write file:NAME alone; the file holds the whole value, also a word like "
                   "Bearer",
                   name);
        return false;
    }
    if (is_among(name, secrets, ARRAY_LENGTH(secrets))) {
        find_warning(reader->findings, node,
                     "%s can be read by everybody who may read the spec; put it in a file and "
                     "write file:NAME",
                     name);
    }
    return true;
}

static bool header_is_good(const struct spec_reader *reader, const struct yaml_node *mapping,
                           const struct yaml_node *node) {
    const char *name = node->key->text;
    if (!is_name(name)) {
        find_error_at_key(reader->findings, node,
                          "headers: '%.64s' is not a header's name: letters, digits and -", name);
    } else if (is_among(name, ours, ARRAY_LENGTH(ours))) {
        find_error_at_key(reader->findings, node,
                          "headers: %s is set by Noctua, for the request and `match` to work",
                          name);
    } else if (stands_before(mapping, node)) {
        find_error_at_key(reader->findings, node, "headers: %s is here twice", name);
    } else {
        return value_is_good(reader, node);
    }
    return false;
}

void read_headers(const struct service_reader *s, struct spec_check *check,
                  const struct yaml_node *node) {
    struct spec_findings *findings = s->reader->findings;
    size_t used = 0;
    if (node == NULL) {
        return;
    }
    if (node->kind != YAML_MAPPING || node->first == NULL) {
        find_error(findings, node, "headers: names and values are wanted here: {X-Probe: noctua}");
        return;
    }
    for (const struct yaml_node *at = node->first; at != NULL; at = at->next) {
        if (!header_is_good(s->reader, node, at)) {
            continue;
        }
        size_t room = sizeof check->headers - used;
        int length = snprintf(check->headers + used, room, "%s: %s\n", at->key->text, at->text);
        if (length < 0 || (size_t)length >= room) {
            check->headers[used] = '\0';
            find_error(findings, node, "headers: over %d characters together", HEADERS_SIZE - 1);
            return;
        }
        used += (size_t)length;
    }
}

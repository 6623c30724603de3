/* Helpers that the parts of the spec's reader share (reader.h): regions, variables, DNS names and
 * URLs. */
#include "reader.h"

#include <string.h>

#include "base/guess.h"

bool reader_may_serve(const struct service_reader *s, uint32_t region) {
    if (s->places->has_home && region == s->service->home) {
        return true;
    }
    for (uint32_t i = 0; i < s->service->target_count; i++) {
        if (s->service->targets[i] == region) {
            return true;
        }
    }
    return false;
}

uint32_t reader_find_region(const struct service_reader *s, const struct yaml_node *node,
                            const char *text, const char *what) {
    const struct spec *spec = s->spec;
    uint32_t region = text == NULL ? NONE_INDEX : spec_find_region(spec, text);
    if (text == NULL || region != NONE_INDEX) {
        return region;
    }
    const char *names[REGION_MAX];
    for (uint32_t i = 0; i < spec->region_count; i++) {
        names[i] = spec->regions[i].name;
    }
    const char *near = guess_word(text, names, spec->region_count);
    if (near != NULL) {
        find_error(s->findings, node, "%s: there is no region '%.64s'; did you mean '%s'?", what,
                   text, near);
    } else {
        find_error(s->findings, node,
                   "%s: there is no region '%.64s'; the regions stand at the top, in `regions`",
                   what, text);
    }
    return NONE_INDEX;
}

uint32_t reader_by_region(const struct service_reader *s, const struct yaml_node *mapping,
                          struct region_value ret[REGION_MAX]) {
    const char *what = mapping->key->text;
    uint32_t count = 0;
    bool seen[REGION_MAX] = {false};
    /* After an unknown region, a missing one is probably the same mistake, and isn't reported. */
    bool misspelt = false;
    for (const struct yaml_node *node = mapping->first; node != NULL; node = node->next) {
        uint32_t region = reader_find_region(s, node->key, node->key->text, what);
        if (region == NONE_INDEX) {
            misspelt = true;
            continue;
        }
        seen[region] = true;
        if (reader_may_serve(s, region)) {
            ret[count++] = (struct region_value){region, node};
        } else if (s->places->has_home) {
            find_error_at_key(s->findings, node,
                              "%s: %s is neither home nor a target of this service", what,
                              node->key->text);
        }
    }
    for (uint32_t region = 0; region < s->spec->region_count; region++) {
        if (reader_may_serve(s, region) && !seen[region] && !misspelt) {
            find_error_at_key(s->findings, mapping, "%s: nothing for %s, %s", what,
                              s->spec->regions[region].name,
                              region == s->service->home ? "the home of this service"
                                                         : "to which this service may move");
        }
    }
    return count;
}

bool reader_text_by_region(const struct service_reader *s, struct spec_check *check,
                           const struct yaml_node *node, take_text_cb take) {
    const char *key = node->key->text;
    if (node->kind == YAML_MAPPING) {
        struct region_value values[REGION_MAX];
        for (uint32_t i = 0, count = reader_by_region(s, node, values); i < count; i++) {
            if (reader_template(s, values[i].node, key) != NULL) {
                (void)take(s, check, values[i].region, values[i].node);
            }
        }
        return false;
    }
    uint32_t used = 0;
    for (uint32_t region = 0; region < s->spec->region_count; region++) {
        if (!reader_may_serve(s, region)) {
            continue;
        }
        if (reader_template(s, node, key) == NULL || !take(s, check, region, node)) {
            return false; /* a mistake in a text for all regions is reported only once */
        }
        used++;
    }
    return used > 1 && strstr(node->text, "$region") == NULL;
}

const char *reader_text(const struct service_reader *s, const struct yaml_node *node,
                        const char *what) {
    if (node == NULL) {
        return NULL;
    }
    if (node->kind != YAML_SCALAR) {
        find_error(s->findings, node, "%s: a single value is wanted here, not a %s", what,
                   node->kind == YAML_MAPPING ? "mapping" : "list");
    } else if (yaml_is_null(node) || node->text[0] == '\0') {
        find_error_at_key(s->findings, node, "%s has no value", what);
    } else {
        return node->text;
    }
    return NULL;
}

bool reader_expect_mapping(struct spec_findings *findings, const struct yaml_node *node) {
    if (node->kind != YAML_MAPPING) {
        find_error(findings, node, "%s: keys and values are wanted here", node->key->text);
    }
    return node->kind == YAML_MAPPING;
}

void reader_refuse_keys(const struct service_reader *s, const struct yaml_node *mapping,
                        const char *const *keys, const char *why) {
    for (; *keys != NULL; keys++) {
        if (yaml_find(mapping, *keys) != NULL) {
            find_error_at_key(s->findings, yaml_find(mapping, *keys), "%s: %s", *keys, why);
        }
    }
}

const char *reader_next_variable(const char *text, size_t *ret_length) {
    for (const char *at = strchr(text, '$'); at != NULL; at = strchr(at + 1, '$')) {
        size_t length = strspn(at + 1, LETTERS "_");
        if (length > 0) {
            *ret_length = length;
            return at + 1;
        }
    }
    return NULL;
}

const char *reader_template(const struct service_reader *s, const struct yaml_node *node,
                            const char *what) {
    const char *text = reader_text(s, node, what);
    size_t length = 0;
    for (const char *name = text;
         name != NULL && (name = reader_next_variable(name, &length)) != NULL;) {
        bool is_of_moves =
            value_is_word(name, length, "from") || value_is_word(name, length, "to") ||
            value_is_word(name, length, "epoch") || value_is_word(name, length, "eid");
        if (!value_is_word(name, length, "region") && !value_is_word(name, length, "service")) {
            find_error(s->findings, node, "%s: $%.*s %s; there are $region and $service", what,
                       (int)(length > 64 ? 64 : length), name,
                       is_of_moves ? "means nothing here" : "isn't a variable");
            return NULL;
        }
    }
    return text;
}

const char *reader_plain_text(const struct service_reader *s, const struct yaml_node *node,
                              const char *what) {
    const char *text = reader_text(s, node, what);
    size_t length = 0;
    const char *name = text == NULL ? NULL : reader_next_variable(text, &length);
    if (name != NULL) {
        find_error(s->findings, node, "%s: variables don't work here ($%.*s)", what,
                   (int)(length > 64 ? 64 : length), name);
    }
    return name == NULL ? text : NULL;
}

bool reader_expand(const char *text, const char *region, const char *service, char *to,
                   size_t to_size) {
    size_t length = 0;
    to[0] = '\0';
    for (const char *name; (name = reader_next_variable(text, &length)) != NULL;
         text = name + length) {
        const char *value = value_is_word(name, length, "region") ? region : service;
        if (!text_append(to, to_size, "%.*s%s", (int)(name - 1 - text), text, value)) {
            return false;
        }
    }
    return text_append(to, to_size, "%s", text);
}

/* Copies `length` bytes. `to` must be zeroed, and longer than that. */
static void copy_in_lower_case(char *to, const char *text, size_t length) {
    for (size_t i = 0; i < length; i++) {
        to[i] = (char)(text[i] >= 'A' && text[i] <= 'Z' ? text[i] - 'A' + 'a' : text[i]);
    }
}

static bool is_dns_name(const char *name) {
    size_t label = 0;
    size_t dots = 0;
    for (const char *at = name; *at != '\0'; at++) {
        bool inside =
            (*at >= 'a' && *at <= 'z') || (*at >= '0' && *at <= '9') || *at == '-' || *at == '_';
        if (*at == '.') {
            if (label == 0 || at[-1] == '-') {
                return false;
            }
            label = 0;
            dots++;
        } else if (!inside || ++label > 63 || (label == 1 && *at == '-')) {
            return false;
        }
    }
    return label > 0 && dots > 0 && strlen(name) <= DNS_NAME_MAX;
}

bool reader_dns_name(const struct service_reader *s, const struct yaml_node *node, const char *text,
                     char to[DNS_NAME_SIZE], const char *what) {
    char name[DNS_NAME_SIZE] = "";
    size_t length = strlen(text);
    if (length > 1 && text[length - 1] == '.') {
        length--;
    }
    copy_in_lower_case(name, text, length < sizeof name ? length : 0);
    if (!is_dns_name(name)) {
        find_error(s->findings, node, "%s: '%.100s' isn't a DNS name", what, text);
        return false;
    }
    memcpy(to, name, sizeof name);
    return true;
}

bool reader_is_zone_id(const char *text) {
    size_t length = strlen(text);
    return length >= 1 && length <= 32 &&
           strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS) == length;
}

const char *reader_domain(const char *name) {
    const char *at = name + strlen(name);
    for (int dots = 0; at > name; at--) {
        if (at[-1] == '.' && ++dots == 2) {
            break;
        }
    }
    return at;
}

const char *reader_wildcard_parent(const char *name) {
    return text_starts_with(name, "*.") ? name + 2 : NULL;
}

/* host, host:port, [v6], [v6]:port. */
static const char *parse_authority(const char *text, size_t length, struct url *ret) {
    char authority[URL_SIZE + 8] = "";
    if (length == 0) {
        return "has no host";
    }
    if (length >= URL_SIZE) {
        return "is too long";
    }
    memcpy(authority, text, length);
    if (strchr(authority, '@') != NULL) {
        return "must not carry a user or password";
    }
    struct config_address address;
    const char *bracket = strrchr(authority, ']');
    const char *colon = strrchr(authority, ':');
    bool has_port = colon != NULL && (bracket == NULL || colon > bracket);
    (void)TEXT_APPEND(authority, "%s", has_port ? "" : ":1"); /* an address needs a port */
    if (!value_parse_address(authority, &address)) {
        return "has no valid host and port";
    }
    ret->port = has_port ? address.port : 0;
    copy_in_lower_case(ret->host, address.host, strlen(address.host));
    return NULL;
}

const char *url_parse(const char *text, struct url *ret) {
    memset(ret, 0, sizeof *ret);
    for (const char *at = text; *at != '\0'; at++) {
        /* Mail and chats add the link that they make of a URL: "https://a<https://a>". */
        if (*at <= ' ' || *at > '~' || text_starts_with(at, "<http")) {
            return "has a character that a URL can't have; write it as %20 and the like";
        }
    }
    const char *mark = strstr(text, "://");
    if (mark == NULL || mark == text || (size_t)(mark - text) >= sizeof ret->scheme) {
        return "needs a scheme: http://, https:// or tcp://";
    }
    copy_in_lower_case(ret->scheme, text, (size_t)(mark - text));
    const char *authority = mark + 3;
    size_t length = strcspn(authority, "/?#");
    ret->has_path = authority[length] != '\0';
    return parse_authority(authority, length, ret);
}

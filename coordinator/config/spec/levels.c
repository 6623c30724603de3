/* Decides whether the release of an older feature level can read a spec. A group accepts only a
 * spec that all its members can read, because any member may be the next leader.
 *
 * The keys of the text are compared with a table of the keys that each release knew. A key or a
 * word that the table lacks counts as new, so a new key needs nothing here. The table grows only
 * when the next feature level begins (tests/released/README.md).
 *
 * Then the values are checked. A new form of a value needs a condition in find_new_form, or in
 * core/spec_levels.c if apply must refuse it too. */
#include "config/spec_levels.h"

#include <string.h>

#include "base/text.h"
#include "config/tree.h"
#include "core/features.h"
#include "core/limits.h"

#define LEVELS_RELEASED 6
#define PATH_SIZE ERROR_MESSAGE_MAX

/* Both kinds of text are lists with blanks between their items. */
struct released_mapping {
    const char *paths; /* `*` is a name, `[]` an item of a list */
    /* The keys that each level added, or NULL. KEY=A|B means that the key takes only these words.
     */
    const char *keys[LEVELS_RELEASED];
};

#define SEVERITY "severity=P0|P1|P2|P3"

/* The keys of a mapping that has no row are names: of regions, services, checks, headers. */
static const struct released_mapping released[] = {
    {"spec", {"version regions services notify runbooks", "", ""}},
    {"spec.regions.*", {"role=serve|witness risk_group max_active", "", ""}},
    {"spec.notify.*",
     {"", "slack statuspage email webhook page server from login " SEVERITY, "components delay"}},
    {"spec.services.*",
     {("owner mode=observe|advise|auto home targets checks mongo dns policy objectives plan "
       "capacity"),
      "runbooks notify", "before_switch backups", "public_url", "databases"}},
    {"spec.services.*.checks.*",
     {"url expect match interval timeout fall rise critical standby=up|skip keep_alive insecure ca "
      "cert key server_name",
      "headers", "prometheus cloudwatch errors", "json"}},
    {"spec.services.*.checks.*.prometheus", {"", "", "query above below"}},
    {"spec.services.*.checks.*.cloudwatch", {"", "", "alarm role external_id"}},
    {"spec.services.*.mongo",
     {"uri credentials region_tag max_lag max_lag_age write_check on_majority_lost=ask|never "
      "on_own_election=page|follow interval timeout fall rise",
      "", "steer=config|primary|none"}},
    {"spec.services.*.databases.*",
     {"", "", "", "", "program interval timeout max_lag max_lag_age"}},
    {"spec.services.*.dns spec.services.*.dns[]",
     {"zone role external_id fence mode records", "latch", "", "server server_region key"}},
    {"spec.services.*.dns.records.* spec.services.*.dns[].records.*",
     {"alias cname values type types ttl routing=simple|weighted|failover sets", "", ""}},
    {"spec.services.*.public_url", {"", "", "", "url expect match ca record standby=up|tls|skip"}},
    {"spec.services.*.policy",
     {"confirm cooldown max_moves failback=manual foreign_change=page lease", "",
      "foreign_change=page|repair switchover_needs_dns", "prepare=decided|suspected"}},
    {"spec.services.*.objectives", {"api database", "", ""}},
    {"spec.services.*.objectives.api", {"rto", "", ""}},
    {"spec.services.*.objectives.database", {"rto rpo", "", ""}},
    {"spec.services.*.notify", {"", "every initial progress resolution stopped " SEVERITY, ""}},
    {"spec.services.*.backups.*",
     {"", "", "s3 region every grace min_size suffix role external_id", "at time_zone"}},
    {"spec.services.*.capacity.*",
     {"", "kubernetes ecs autoscaling replicas minimum enough ready_within standby", "",
      "ready_by=platform|load_balancer", "", "try"}},
    {"spec.services.*.capacity.*.kubernetes",
     {"", "cluster kubeconfig context namespace deployment statefulset", "role external_id"}},
    {"spec.services.*.capacity.*.ecs", {"", "cluster service role external_id", ""}},
    {"spec.services.*.capacity.*.autoscaling", {"", "group role external_id", ""}},
    {"spec.services.*.runbooks.*",
     {"", "steps every at expect moves=allow|hold counts_as=run|backup|drill",
      "inputs time_zone after timeout"}},
    {"spec.services.*.runbooks.*.inputs.*", {"", "", "pattern default"}},
    {"spec.services.*.runbooks.*[] spec.services.*.runbooks.*.steps "
     "spec.services.*.runbooks.*.steps[]",
     {"",
      ("approve wait http scale restart run notify failover switchover to for expect match "
       "timeout on_failure=ask|stop|continue"),
      "on by=anybody|another", "outage=refuse|accept", "", "try"}},
};

struct place {
    char pattern[PATH_SIZE]; /* as in the table */
    char path[PATH_SIZE];    /* as the author would say it */
};

/* Finds the item that is `word` or begins with `word=`, and returns what follows the word. A blank
 * that is not the separator ends the list. */
static const char *find_item(const char *list, char separator, const char *word) {
    const char ends[] = {separator, ' ', '\0'};
    size_t length = strlen(word);
    for (const char *item = list;; item++) {
        if (strcspn(item, "=| ") == length && strncmp(item, word, length) == 0) {
            return item + length;
        }
        item += strcspn(item, ends);
        if (*item != separator) {
            return NULL;
        }
    }
}

static const struct released_mapping *find_mapping(const char *pattern) {
    for (size_t i = 0; i < ARRAY_LENGTH(released); i++) {
        if (find_item(released[i].paths, ' ', pattern) != NULL) {
            return &released[i];
        }
    }
    return NULL;
}

static enum error_code check_entry(const struct released_mapping *mapping, uint32_t level,
                                   const struct yaml_node *entry, const char *path,
                                   struct error *error) {
    const char *words = NULL;
    /* The newest level counts, because a later level may have added words to an older key. */
    for (uint32_t i = level; i > 0 && words == NULL; i--) {
        const char *keys = mapping->keys[i - 1];
        words = keys == NULL ? NULL : find_item(keys, ' ', entry->key->text);
    }
    if (words == NULL) {
        return error_set(error, ERROR_UNSUPPORTED, "`%s`", path);
    }
    if (*words == '=' && entry->kind == YAML_SCALAR && !yaml_is_null(entry) &&
        find_item(words + 1, '|', entry->text) == NULL) {
        return error_set(error, ERROR_UNSUPPORTED, "`%s: %s`", path, entry->text);
    }
    return ERROR_OK;
}

/* A path that is too long is cut; no row of the table is that long. */
static void extend(char path[PATH_SIZE], const char *between, const char *word) {
    (void)text_append(path, PATH_SIZE, "%s%s", path[0] == '\0' ? "" : between, word);
}

static enum error_code check_children(const struct yaml_node *node, const struct place *place,
                                      uint32_t level, struct error *error) {
    const struct released_mapping *mapping =
        node->kind == YAML_MAPPING ? find_mapping(place->pattern) : NULL;
    enum error_code code = ERROR_OK;
    for (const struct yaml_node *child = node->first; child != NULL && code == ERROR_OK;
         child = child->next) {
        struct place below = *place;
        if (node->kind == YAML_SEQUENCE) {
            extend(below.pattern, "", "[]");
        } else {
            extend(below.pattern, ".", mapping == NULL ? "*" : child->key->text);
            extend(below.path, ".", child->key->text);
        }
        if (mapping != NULL) {
            code = check_entry(mapping, level, child, below.path, error);
        }
        if (code == ERROR_OK) {
            code = check_children(child, &below, level, error);
        }
    }
    return code;
}

/* Each node parses the stored URI itself, so an older node must understand its form. */
static const char *find_uri_of_level_2(const struct spec *spec) {
    for (uint32_t i = 0; i < spec->service_count; i++) {
        const char *uri = spec->services[i].mongo.uri;
        if (text_starts_with(uri, "mongodb+srv://") && strcasestr(uri, "replicaSet=") == NULL) {
            return "a `mongodb+srv://` URI without `replicaSet`";
        }
        if (strcasestr(uri, "authMechanism=DEFAULT") != NULL) {
            return "`authMechanism=DEFAULT` in a URI";
        }
    }
    return NULL;
}

/* Feature level 2 reads one text of up to 511 bytes, with one comma between two addresses. */
static bool is_email_of_level_2(const struct yaml_node *email) {
    if (email->kind != YAML_SCALAR || strlen(email->text) > 511 ||
        strpbrk(email->text, ";\t\n") != NULL) {
        return false;
    }
    for (const char *at = email->text;; at++) {
        at += strspn(at, " ");
        size_t length = strcspn(at, ", ");
        at += length + strspn(at + length, " ");
        if (length == 0 || *at != ',') {
            return length > 0 && *at == '\0';
        }
    }
}

/* Receivers exist only in the text. A leader that can't parse them would send no messages. */
static const char *find_receiver_of_level_3(const struct yaml_node *root) {
    for (const struct yaml_node *receiver = yaml_first_child(yaml_find(root, "notify"));
         receiver != NULL; receiver = receiver->next) {
        const struct yaml_node *email = yaml_find(receiver, "email");
        if (email != NULL && !is_email_of_level_2(email)) {
            return "`email` with anything but commas between its addresses";
        }
    }
    return NULL;
}

/* Names a value whose form the level doesn't know, or returns NULL. */
static const char *find_new_form(const struct yaml_node *root, const struct spec *spec,
                                 uint32_t level) {
    const char *form = spec_beyond_level(spec, level);
    if (form == NULL && !level_has(level, FEATURE_URI_FORMS)) {
        form = find_uri_of_level_2(spec);
    }
    if (form == NULL && !level_has(level, FEATURE_NOTIFY_DETAILS)) {
        form = find_receiver_of_level_3(root);
    }
    return form;
}

enum error_code spec_check_level(const char *text, size_t size_bytes, const struct spec *spec,
                                 uint32_t level, struct error *error) {
    struct yaml_tree tree;
    struct spec_findings findings = {0};
    enum error_code code = yaml_tree_read(text, size_bytes, SPEC_TEXT_MAX, &tree, &findings);
    if (code != ERROR_OK) {
        return error_set(error, code, "%s", error_text(code));
    }
    if (level <= LEVELS_RELEASED) {
        code = check_children(tree.root, &(const struct place){.pattern = "spec"}, level, error);
    }
    const char *form = code == ERROR_OK ? find_new_form(tree.root, spec, level) : NULL;
    yaml_tree_finish(&tree);
    return form != NULL ? error_set(error, ERROR_UNSUPPORTED, "%s", form) : code;
}

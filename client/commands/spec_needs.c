/* noctuactl spec needs: the rights, secrets and outbound hosts that every node needs for a spec. It
 * works offline. */
#include <string.h>

#include "base/text.h"
#include "views/columns.h"
#include "commands.h"
#include "driver/needs.h"
#include "views/prose.h"

/* Stands for the nodes' own identity, which the spec doesn't name. */
#define NODES_ARN "ARN_OF_THE_NODES"

/* IAM's quotas: the characters of a managed policy without its blanks, and the default number of
 * managed policies of a role. */
#define POLICY_CHARACTERS_MAX 6144
#define ROLE_POLICY_MAX 10

/* --- collecting: each need once, in the order of the spec --- */

struct collection {
    json_t *document;
    bool failed; /* out of memory */
};

/* Returns the element of the list that has all of `key`'s members. If there is none, `key` itself
 * is appended and returned. Takes over the reference to `key`. Returns NULL if memory ran out. */
static json_t *find_or_append(struct collection *collection, json_t *list, json_t *key) {
    size_t i;
    json_t *element;
    json_array_foreach(list, i, element) {
        const char *name;
        json_t *value;
        bool same = key != NULL;
        json_object_foreach(key, name, value) {
            same = same && json_equal(json_object_get(element, name), value);
        }
        if (same) {
            json_decref(key);
            return element;
        }
    }
    bool appended = json_array_append_new(list, key) == 0;
    collection->failed = collection->failed || !appended;
    return appended ? key : NULL;
}

/* Returns the object's member of that name. A missing member is first set to `empty`. Takes over
 * the reference to `empty`. */
static json_t *member_of(json_t *object, const char *name, json_t *empty) {
    if (json_object_get(object, name) == NULL) {
        (void)json_object_set(object, name, empty);
    }
    json_decref(empty);
    return json_object_get(object, name);
}

/* Adds the text to the object's list of that name, unless it is there. */
static void add_text(struct collection *collection, json_t *object, const char *name,
                     const char *text) {
    json_t *list = member_of(object, name, json_array());
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (text_equal(json_string_value(json_array_get(list, i)), text)) {
            return;
        }
    }
    collection->failed = json_array_append_new(list, json_string(text)) != 0 || collection->failed;
}

static json_t *words_of(const char *const words[NEED_WORD_MAX]) {
    json_t *list = json_array();
    for (size_t i = 0; i < NEED_WORD_MAX && words[i] != NULL; i++) {
        if (json_array_append_new(list, json_string(words[i])) != 0) {
            json_decref(list);
            return NULL;
        }
    }
    return list;
}

static const char *null_if_empty(const char *text) {
    return text == NULL || text[0] == '\0' ? NULL : text;
}

static json_t *section(const struct collection *collection, const char *name) {
    return json_object_get(collection->document, name);
}

/* Returns the trust policy of a role that the nodes assume. The external ID is a condition of
 * sts:AssumeRole alone, as in the IAM user guide's example under "Pass session tags in AWS STS". */
static json_t *trust_policy(const char *external_id) {
    json_t *condition = external_id == NULL
                            ? NULL
                            : json_pack("{s{ss}}", "StringEquals", "sts:ExternalId", external_id);
    return json_pack("{sss[{sss{ss}ssso*}{sss{ss}ss}]}", "Version", "2012-10-17", "Statement",
                     "Effect", "Allow", "Principal", "AWS", NODES_ARN, "Action", "sts:AssumeRole",
                     "Condition", condition, "Effect", "Allow", "Principal", "AWS", NODES_ARN,
                     "Action", "sts:TagSession");
}

static json_t *empty_policy(void) {
    return json_pack("{sss[]}", "Version", "2012-10-17", "Statement");
}

/* Needs with the same actions share one IAM statement, which lists all their resources. */
static void on_aws(void *context, const struct aws_need *need) {
    struct collection *collection = context;
    const char *role = null_if_empty(need->role);
    /* A capacity's external ID may stand for all regions, and its role only for some. */
    const char *external_id = role == NULL ? NULL : null_if_empty(need->external_id);
    json_t *identity =
        find_or_append(collection, section(collection, "aws"),
                       json_pack("{ss?ss?}", "role", role, "external_id", external_id));
    json_t *policy = member_of(identity, "policy", empty_policy());
    (void)member_of(identity, "trust_policy",
                    role == NULL ? json_null() : trust_policy(external_id));
    json_t *key =
        need->condition_key == NULL
            ? json_pack("{ssso}", "Effect", "Allow", "Action", words_of(need->actions))
            : json_pack("{sssos{s{ss}}}", "Effect", "Allow", "Action", words_of(need->actions),
                        "Condition", "StringEquals", need->condition_key, need->condition_value);
    json_t *statement = find_or_append(collection, json_object_get(policy, "Statement"), key);
    add_text(collection, statement, "Resource", need->resource);
}

static void on_rbac(void *context, const struct rbac_need *need) {
    struct collection *collection = context;
    json_t *place =
        find_or_append(collection, section(collection, "kubernetes"),
                       json_pack("{ssss}", "cluster", need->cluster, "namespace", need->namespace));
    json_t *role = member_of(place, "role",
                             json_pack("{sssss{ssss}s[]}", "apiVersion",
                                       "rbac.authorization.k8s.io/v1", "kind", "Role", "metadata",
                                       "name", "noctua", "namespace", need->namespace, "rules"));
    json_t *rule = find_or_append(collection, json_object_get(role, "rules"),
                                  json_pack("{s[s]s[s]so}", "apiGroups", need->group, "resources",
                                            need->resource, "verbs", words_of(need->verbs)));
    if (need->name != NULL) {
        add_text(collection, rule, "resourceNames", need->name);
    }
}

static void on_host(void *context, const struct host_need *need) {
    struct collection *collection = context;
    (void)find_or_append(collection, section(collection, "hosts"),
                         json_pack("{ss?sossss}", "host", need->host, "port",
                                   need->port == 0 ? json_null() : json_integer(need->port), "key",
                                   need->key, "for", need->words));
}

static void on_secret(void *context, const char *secret, const char *key) {
    struct collection *collection = context;
    (void)find_or_append(collection, section(collection, "secrets"),
                         json_pack("{ssss}", "secret", secret, "key", key));
}

static size_t length_of(const json_t *json) {
    return json_dumpb(json, NULL, 0, JSON_COMPACT | JSON_ENCODE_ANY);
}

/* Allows what `statement` allows on one of its resources. The grant goes into the last of the
 * policies if that has room for a statement of its own, and otherwise into a new policy. */
static void add_grant(struct collection *collection, json_t *policies, json_t *statement,
                      const json_t *resource) {
    json_t *key = json_copy(statement);
    (void)json_object_del(key, "Resource");
    json_t *policy = json_array_get(policies, json_array_size(policies) - 1);
    size_t characters = length_of(policy) + length_of(key) + length_of(resource);
    if (policy == NULL || characters + strlen(",,\"Resource\":[]") > POLICY_CHARACTERS_MAX) {
        policy = find_or_append(collection, policies, empty_policy());
    }
    add_text(collection, find_or_append(collection, json_object_get(policy, "Statement"), key),
             "Resource", json_string_value(resource));
}

/* Divides the identity's `policy` into `policies`, each of which IAM takes as a managed policy. */
static void divide_policy(struct collection *collection, json_t *identity) {
    json_t *statements = json_object_get(json_object_get(identity, "policy"), "Statement");
    size_t s, r;
    json_t *statement, *resource;
    json_array_foreach(statements, s, statement) {
        json_array_foreach(json_object_get(statement, "Resource"), r, resource) {
            add_grant(collection, member_of(identity, "policies", json_array()), statement,
                      resource);
        }
    }
}

/* NULL: out of memory. */
static json_t *collect(const struct spec *spec, const struct notify *notify) {
    struct collection collection = {
        .document = json_pack("{s[]s[]s[]s[]}", "aws", "kubernetes", "secrets", "hosts")};
    needs_list(&(struct needs){spec, on_aws, on_rbac, on_host, on_secret, &collection}, notify);
    for (size_t i = 0; i < json_array_size(section(&collection, "aws")); i++) {
        divide_policy(&collection, json_array_get(section(&collection, "aws"), i));
    }
    if (collection.failed) {
        json_decref(collection.document);
        return NULL;
    }
    return collection.document;
}

/* --- for people --- */

static void print_parts(const json_t *policies, FILE *out) {
    size_t count = json_array_size(policies);
    if (count > ROLE_POLICY_MAX) {
        (void)fprintf(out,
                      "# It needs %zu parts, but by default a role can have only %d managed "
                      "policies. Raise that quota, or give some targets a `role`\n",
                      count, ROLE_POLICY_MAX);
    }
    for (size_t i = 0; i < count; i++) {
        if (count > 1) {
            (void)fprintf(out,
                          "# Part %zu of %zu. Attach each as a managed policy, which may have "
                          "6,144 characters without blanks\n",
                          i + 1, count);
        }
        render_json(json_array_get(policies, i), out);
        (void)fputc('\n', out);
    }
}

static void print_policies(const json_t *identities, FILE *out) {
    for (size_t i = 0; i < json_array_size(identities); i++) {
        const json_t *identity = json_array_get(identities, i);
        if (field_is_null(identity, "role")) {
            (void)fputs("# IAM policy of every node's own identity\n", out);
        } else {
            (void)fprintf(out, "# IAM policy of %s, which must trust the nodes",
                          field_text(identity, "role"));
            if (!field_is_null(identity, "external_id")) {
                (void)fprintf(out, " with the external ID %s", field_text(identity, "external_id"));
            }
            (void)fputc('\n', out);
        }
        print_parts(json_object_get(identity, "policies"), out);
        if (!field_is_null(identity, "role")) {
            (void)fputs("# Its trust policy. Replace " NODES_ARN " with their IAM role or user; "
                        "sts:TagSession is for EKS Pod Identity\n",
                        out);
            render_json(json_object_get(identity, "trust_policy"), out);
            (void)fputc('\n', out);
        }
    }
}

static void print_roles(const json_t *places, FILE *out) {
    for (size_t i = 0; i < json_array_size(places); i++) {
        const json_t *place = json_array_get(places, i);
        (void)fprintf(out, "# RBAC in %s; the example rbac.yaml has the RoleBinding\n",
                      field_text(place, "cluster"));
        render_yaml(json_object_get(place, "role"), out);
        (void)fputc('\n', out);
    }
}

static const struct column secret_columns[] = {
    {"SECRET", "secret", as_text},
    {"KEY", "key", as_text},
    {0},
};

static void print_secrets(const json_t *document, FILE *out) {
    if (json_array_size(json_object_get(document, "secrets")) == 0) {
        return;
    }
    (void)fputs("# Secrets on every node; relative files are in its directory `secrets`\n", out);
    table_show(table_of(secret_columns, document, "secrets"), out);
    (void)fputc('\n', out);
}

static const char *as_text_or_unknown(struct cell *cell) {
    return field_is_null(cell->row, cell->key) ? "?" : as_text(cell);
}

static const struct column host_columns[] = {
    {"HOST", "host", as_text_or_unknown},
    {"PORT", "port", as_number_or_unknown},
    {"FOR", "for", as_text},
    {0},
};

static void print_hosts(const json_t *document, FILE *out) {
    (void)fputs("# Outbound TCP from every node; ? is what the spec doesn't tell\n", out);
    table_show(table_of(host_columns, document, "hosts"), out);
    prose_print(out,
                "Besides: the peers, `control` and the receivers of alarms in noctuad.yaml, the "
                "source of any AWS credentials, DNS and NTP. Programs of runbooks may need further "
                "hosts and permissions.");
}

static void view_needs(const json_t *document, FILE *out) {
    print_policies(json_object_get(document, "aws"), out);
    print_roles(json_object_get(document, "kubernetes"), out);
    print_secrets(document, out);
    print_hosts(document, out);
}

/* --- the command --- */

int run_spec_needs(const struct options *options) {
    static struct spec spec; /* these two are too large for the stack */
    static struct notify notify;
    struct buffer text;
    json_t *document = NULL;
    int status = spec_read(options->arguments[0], &text, &spec);
    if (status == EXIT_DONE && notify_parse(text.data, text.size_bytes, &notify) == ERROR_OK) {
        document = collect(&spec, &notify);
    }
    if (status == EXIT_DONE && document == NULL) {
        status = complain_with(EXIT_INTERNAL, "out of memory");
    }
    output_result(options, document, view_needs);
    buffer_finish(&text);
    return status;
}

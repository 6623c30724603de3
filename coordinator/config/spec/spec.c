/* Reads the top level of a spec, its regions and its services. The other files of this folder read
 * the parts of a service (reader.h). */
#include "config/spec.h"

#include <inttypes.h>
#include <stdlib.h>

#include "reader.h"

#define SPEC_VERSION "1"

static const char *const role_words[] = {"serve", "witness", NULL};
static const char *const mode_words[] = {"observe", "advise", "auto", NULL};

static const struct value_row spec_rows[] = {
    {"version", VALUE_OTHER, .required = true, .doc = "1", .schema = "{\"const\": 1}"},
    {"regions", VALUE_OTHER, .required = true,
     .doc = "all regions, including those that only have a node", .table = &spec_region_keys,
     .by_name = true},
    {"services", VALUE_OTHER, .required = true, .may_be_null = true,
     .doc = "all services; a service moves as a whole", .table = &spec_service_keys,
     .by_name = true},
    {"notify", VALUE_OTHER, .doc = "who gets messages about moves", .table = &notify_receiver_keys,
     .by_name = true},
    {"runbooks", VALUE_LATER, .doc = "write it below the service that it is for"},
};
const struct value_table spec_keys = {spec_rows, ARRAY_LENGTH(spec_rows), "a spec"};

void spec_print_reference(struct buffer *out) {
    static const struct {
        const char *heading;
        const struct value_table *table;
    } parts[] = {
        {"The spec", &spec_keys},
        {"`regions: NAME:`", &spec_region_keys},
        {"`services: NAME:`", &spec_service_keys},
        {"`checks: NAME:`", &spec_check_keys},
        {"`checks: NAME: prometheus:`", &spec_prometheus_keys},
        {"`checks: NAME: cloudwatch:`", &spec_cloudwatch_keys},
        {"`mongo:`", &spec_mongo_keys},
        {"`databases: NAME:`", &spec_database_keys},
        {"`dns:`", &spec_zone_keys},
        {"`dns: records: NAME:`", &spec_record_keys},
        {"`public_url:`", &spec_public_url_keys},
        {"`capacity: NAME:`", &spec_capacity_keys},
#define CAPACITY_KINDS_ONLY
#define X(number, NAME, word, ...) {"`capacity: NAME: " #word ":`", &word##_keys},
#include "core/target_kinds.def"
#undef CAPACITY_KINDS_ONLY
        {"`runbooks: NAME:`", &spec_runbook_keys},
        {"`steps:` of a runbook", &spec_run_step_keys},
        {"`inputs: NAME:` of a runbook", &spec_run_input_keys},
        {"`backups: NAME:`", &spec_backup_keys},
        {"`policy:`", &spec_policy_keys},
        {"`objectives:`", &spec_objective_keys},
        {"`notify:` of a service", &notify_service_keys},
        {"`notify: NAME:`", &notify_receiver_keys},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(parts); i++) {
        buffer_append_format(out, "%s%s %s\n\n", i == 0 ? "" : "\n", i == 0 ? "##" : "###",
                             parts[i].heading);
        value_table_print_list(parts[i].table, out);
    }
}

void spec_print_schema(struct buffer *out) {
    buffer_append_text(out, "{\"$schema\": \"https://json-schema.org/draft/2020-12/schema\", "
                            "\"title\": \"A spec of Noctua\", \"allOf\": [");
    value_table_print_schema(&spec_keys, out);
    buffer_append_text(out, "]}\n");
}

static const struct value_row region_rows[] = {
    {"role", VALUE_WORD, VALUE_AT(struct spec_region, role), .words = role_words,
     .standard = "serve", .doc = "a witness region never runs the service; no service moves there"},
    {"risk_group", VALUE_NAME, VALUE_AT(struct spec_region, risk_group), .zero_word = "none",
     .doc = "regions of one group may fail together"},
    {"max_active", VALUE_NUMBER, VALUE_AT(struct spec_region, max_active), .low = 1,
     .high = SERVICE_MAX, .doc = "how many services may be active there at once"},
};
const struct value_table spec_region_keys = {region_rows, ARRAY_LENGTH(region_rows), "a region"};

static const struct value_row service_rows[] = {
    {"owner", VALUE_NAME, VALUE_AT(struct spec_service, owner), .zero_word = "none",
     .doc = "an operator whose certificate names owners may act on their services only"},
    {"mode", VALUE_WORD, VALUE_AT(struct spec_service, mode), .words = mode_words,
     .standard = "observe",
     .doc = "`observe`: records what it would do; `advise`: asks before a move; `auto`: moves by "
            "itself"},
    {"home", VALUE_OTHER, .required = true,
     .doc = "the region where the service is active at first", .schema = SCHEMA_NAME},
    {"targets", VALUE_OTHER,
     .doc = "regions that the service may move to, in order; default: all regions with the role "
            "`serve`",
     .schema = "{\"type\": \"array\", \"items\": " SCHEMA_NAME "}"},
    {"checks", VALUE_OTHER, .doc = "at least one critical check, or `mongo`",
     .table = &spec_check_keys, .by_name = true},
    {"mongo", VALUE_OTHER,
     .doc = "the replica set that moves with the service; it is also a critical check",
     .table = &spec_mongo_keys},
    {"databases", VALUE_OTHER,
     .doc = "[other databases](../topics/databases.md), which `before_switch` promotes",
     .table = &spec_database_keys, .by_name = true},
    {"dns", VALUE_OTHER, .doc = "zone and records; a list of several zones; or none",
     .table = &spec_zone_keys, .or_list = true},
    {"public_url", VALUE_OTHER,
     .doc = "[the URL that users open](../topics/http.md#the-public-url), or a mapping",
     .table = &spec_public_url_keys, .or_text = true},
    {"capacity", VALUE_OTHER,
     .doc = "what runs the service in each region; a move scales it up before users arrive. Each "
            "text may have `$region` and `$service`, or be a mapping from regions",
     .table = &spec_capacity_keys, .by_name = true},
    {"runbooks", VALUE_OTHER, .doc = "lists of steps that a person, a schedule or a move starts",
     .table = &spec_runbook_keys, .items = &spec_run_step_keys, .by_name = true, .or_list = true},
    {"before_switch", VALUE_OTHER,
     .doc = "one of its `runbooks`, which each move runs for the new region before users follow",
     .schema = SCHEMA_NAME},
    {"backups", VALUE_OTHER,
     .doc = "backups in S3; an alarm fires when the newest is late or too small",
     .table = &spec_backup_keys, .by_name = true},
    {"policy", VALUE_OTHER, .doc = "when to move", .table = &spec_policy_keys},
    {"objectives", VALUE_OTHER, .doc = "how long an outage may take",
     .table = &spec_objective_keys},
    {"notify", VALUE_OTHER, .doc = "the messages about its moves", .table = &notify_service_keys},
    {"plan", VALUE_OTHER, .unlisted = true,
     .doc = "the steps of a move; leave it out, Noctua derives them",
     .schema = "{\"type\": [\"object\", \"null\"]}"},
};
const struct value_table spec_service_keys = {service_rows, ARRAY_LENGTH(service_rows),
                                              "a service"};

static void read_region(struct spec_reader *reader, const struct yaml_node *node) {
    struct spec *spec = reader->spec;
    if (spec->region_count == REGION_MAX) {
        find_error_at_key(reader->findings, node, "more than %d regions", REGION_MAX);
        return;
    }
    struct spec_region *region = &spec->regions[spec->region_count];
    (void)value_read_name(node, "a region", region->name, reader->findings);
    /* A wrong region is kept, too, so that references to it aren't reported as unknown. */
    if (!TEXT_COPY(region->name, node->key->text)) {
        return;
    }
    spec->region_count++;
    (void)value_table_read(&spec_region_keys, node, node, region, reader->findings);
}

static void read_regions(struct spec_reader *reader, const struct yaml_node *node) {
    if (node == NULL) {
        return; /* already reported as a missing key */
    }
    if (node->kind != YAML_MAPPING || node->first == NULL) {
        find_error_at_key(reader->findings, node, "regions: at least one, as NAME: {}");
        return;
    }
    for (const struct yaml_node *region = node->first; region != NULL; region = region->next) {
        read_region(reader, region);
    }
    if (node->count < VERDICT_REGIONS_MIN) {
        find_warning(reader->findings, node->key,
                     "regions: %" PRIu32
                     " are too few for automatic moves: these need nodes in three regions, so that "
                     "two can agree about the third; a witness is enough",
                     node->count);
    }
}

static void read_home(const struct service_reader *s, const struct yaml_node *node) {
    s->service->home = NONE_INDEX;
    const char *text = reader_text(s, node, "home");
    uint32_t region = reader_find_region(s, node, text, "home");
    if (region == NONE_INDEX) {
        return;
    }
    if (s->spec->regions[region].role != REGION_SERVE) {
        find_error(s->findings, node, "home: %s is a witness; no service runs there", text);
        return;
    }
    s->service->home = region;
    s->places->has_home = true;
}

static void add_target(const struct service_reader *s, const struct yaml_node *node) {
    const char *text = reader_text(s, node, "targets");
    uint32_t region = reader_find_region(s, node, text, "targets");
    if (region == NONE_INDEX) {
        return;
    }
    if (s->places->has_home && region == s->service->home) {
        find_error(s->findings, node,
                   "targets: %s is the home; the service can return there anyway", text);
    } else if (s->spec->regions[region].role != REGION_SERVE) {
        find_error(s->findings, node, "targets: %s is a witness, never a target", text);
    } else if (reader_may_serve(s, region)) {
        find_error(s->findings, node, "targets: %s is here twice", text);
    } else {
        s->service->targets[s->service->target_count++] = region;
    }
}

/* Without `targets`, the order of `regions` decides where the service moves first. Most tools treat
 * a mapping's keys as unordered, and some sort them, so ask for `targets`. */
static void warn_of_order(const struct service_reader *s) {
    const struct spec_service *service = s->service;
    char order[FINDING_MESSAGE_SIZE] = "";
    for (uint32_t i = 0; i < service->target_count; i++) {
        (void)TEXT_APPEND(order, "%s%s", i == 0 ? "" : ", ",
                          s->spec->regions[service->targets[i]].name);
    }
    find_warning(s->findings, s->places->node->key,
                 "the order of `regions` decides where '%s' moves first, and tools may sort it; "
                 "add `targets: [%s]`",
                 service->name, order);
}

static void read_targets(const struct service_reader *s, const struct yaml_node *node) {
    struct spec_service *service = s->service;
    if (node != NULL && node->kind != YAML_SEQUENCE) {
        find_error(s->findings, node, "targets: a list of regions, as in [us-west-2]");
    } else if (node != NULL) {
        for (const struct yaml_node *item = node->first; item != NULL; item = item->next) {
            add_target(s, item);
        }
    } else {
        for (uint32_t i = 0; i < s->spec->region_count && s->places->has_home; i++) {
            if (i != service->home && s->spec->regions[i].role == REGION_SERVE) {
                service->targets[service->target_count++] = i;
            }
        }
        if (service->target_count > 1) {
            warn_of_order(s);
        }
    }
    bool empty = node == NULL || (node->kind == YAML_SEQUENCE && node->first == NULL);
    if (s->places->has_home && service->target_count == 0 && empty) {
        find_warning(s->findings, node != NULL ? node : s->places->node->key,
                     "no region to move to: only the state of this service will be shown");
    }
}

static void read_service(struct spec_reader *reader, const struct yaml_node *node) {
    struct spec *spec = reader->spec;
    uint32_t place = spec->service_count;
    if (place == SERVICE_MAX) {
        find_error_at_key(reader->findings, node, "more than %d services", SERVICE_MAX);
        return;
    }
    spec->service_count++;
    struct service_reader s = {spec, reader->findings, &spec->services[place],
                               &reader->services[place]};
    s.places->node = node;
    value_read_name(node, "a service", s.service->name, reader->findings);
    if (!value_table_read(&spec_service_keys, node, node, s.service, reader->findings)) {
        return;
    }
    read_home(&s, yaml_find(node, "home"));
    read_targets(&s, yaml_find(node, "targets"));
    read_mongo(&s, yaml_find(node, "mongo"));
    read_databases(&s, yaml_find(node, "databases"));
    read_checks(&s, yaml_find(node, "checks"));
    read_dns(&s, yaml_find(node, "dns"));
    read_capacity(&s, yaml_find(node, "capacity"));
    read_runbooks(&s, yaml_find(node, "runbooks"));
    read_backups(&s, yaml_find(node, "backups"));
    read_policy(&s, yaml_find(node, "policy"));
    read_public_url(&s, yaml_find(node, "public_url"));
    read_objectives(&s, yaml_find(node, "objectives"));
    read_plan(&s, yaml_find(node, "plan"));
    read_service_notify(s.service->name, yaml_find(node, "notify"), &reader->notify,
                        reader->findings);
}

static void read_services(struct spec_reader *reader, const struct yaml_node *node) {
    if (yaml_is_null(node) || !reader_expect_mapping(reader->findings, node)) {
        return;
    }
    for (const struct yaml_node *service = node->first; service != NULL; service = service->next) {
        read_service(reader, service);
    }
}

static void read_spec(struct spec_reader *reader, const struct yaml_node *root) {
    if (root == NULL || root->kind != YAML_MAPPING) {
        find_error(reader->findings, root,
                   "a spec is wanted here: version: 1, then regions and services");
        return;
    }
    const struct yaml_node *version = yaml_find(root, "version");
    if (version != NULL && !text_equal(version->text, SPEC_VERSION)) {
        find_error(reader->findings, version, "version: this Noctua reads version %s",
                   SPEC_VERSION);
        return; /* in another version, the other keys may have other meanings */
    }
    (void)value_table_read(&spec_keys, root, NULL, NULL, reader->findings);
    read_regions(reader, yaml_find(root, "regions"));
    read_services(reader, yaml_find(root, "services"));
    read_receivers(yaml_find(root, "notify"), &reader->notify, reader->findings);
    reader->spec->has_observe_key = reader->notify.has_observe_key;
    check_spec(reader);
    doubt_spec(root, reader->findings);
}

enum error_code spec_parse(const char *text, size_t size_bytes, const char *file_name,
                           struct spec *ret, struct spec_findings *findings) {
    findings_init(findings, file_name);
    struct yaml_tree tree;
    enum error_code code = yaml_tree_read(text, size_bytes, SPEC_TEXT_MAX, &tree, findings);
    if (code != ERROR_OK) {
        return code;
    }
    struct spec_reader *reader = calloc(1, sizeof *reader);
    if (reader == NULL) {
        yaml_tree_finish(&tree);
        return findings_add_no_memory(findings);
    }
    reader->spec = ret;
    reader->findings = findings;
    read_spec(reader, tree.root);
    free(reader);
    yaml_tree_finish(&tree);
    code = findings->error_count == 0 ? ERROR_OK : ERROR_INVALID;
    const char *broken = code == ERROR_OK ? spec_broken_rule(ret) : NULL;
    if (broken != NULL) {
        findings_add(findings, FINDING_ERROR, 0, 0,
                     "no mistake was found, and still %s: this is a defect of Noctua", broken);
        code = ERROR_INTERNAL;
    }
    findings_sort(findings);
    return code;
}

const char *spec_find_too_new(const struct spec *spec, const struct spec_findings *findings,
                              uint32_t level) {
    return findings->newest_key_level > level ? findings->newest_key
                                              : spec_beyond_level(spec, level);
}

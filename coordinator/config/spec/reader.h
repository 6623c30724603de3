/* What the files of the spec's reader share: the spec that is being built, and the YAML node of
 * each of its parts. Rules that compare one part with another use these nodes to point at a
 * line. */
#ifndef CONFIG_SPEC_READER_H
#define CONFIG_SPEC_READER_H

#include <stdint.h>

#include "config/findings.h"
#include "config/tree.h"
#include "core/spec.h"
#include "notify_reader.h"
#include "value/table.h"

#define CONFIRM_MAX_MS UINT64_C(3600000)
#define DNS_NAME_MAX 253 /* RFC 1035, without the last dot */

/* What each mapping of a spec may hold. */
extern const struct value_table spec_keys, spec_region_keys, spec_service_keys, spec_check_keys,
    spec_mongo_keys, spec_capacity_keys, spec_zone_keys, spec_record_keys, spec_policy_keys,
    spec_prometheus_keys, spec_cloudwatch_keys, spec_objective_keys, spec_runbook_keys,
    spec_run_step_keys, spec_run_input_keys, spec_backup_keys, spec_database_keys;
extern const struct value_table spec_public_url_keys;

struct service_places {
    const struct yaml_node *node;
    const struct yaml_node *checks[CHECK_MAX];
    const struct yaml_node *zones[ZONE_MAX];
    const struct yaml_node *fences[ZONE_MAX]; /* the key `fence`, or else the zone */
    const struct yaml_node *records[RECORD_MAX];
    const struct yaml_node *capacity[CAPACITY_MAX];
    const struct yaml_node *mongo, *confirm, *rto, *database_rto, *rpo; /* NULL: not given */
    bool has_home;
    bool mongo_x509;
};

struct spec_reader {
    struct spec *spec;
    struct spec_findings *findings;
    struct service_places services[SERVICE_MAX];
    struct notify notify; /* only for checking; the leader parses it again */
};

/* The service that is being read. `spec` and `findings` are those of the spec_reader. */
struct service_reader {
    struct spec *spec;
    struct spec_findings *findings;
    struct spec_service *service;
    struct service_places *places;
};

/* Whether the region is the service's home or one of its targets. */
bool reader_may_serve(const struct service_reader *s, uint32_t region);

/* In the functions below, `what` is the key with which a finding's message begins. */

/* Returns the index of the region that `text` names. If there is no such region, adds a finding at
 * `node` and returns NONE_INDEX. A `text` of NULL gives NONE_INDEX without a finding. */
uint32_t reader_find_region(const struct service_reader *s, const struct yaml_node *node,
                            const char *text, const char *what);

struct region_value {
    uint32_t region;
    const struct yaml_node *node;
};

/* Lists the entries of a mapping from regions to values, and returns their count. Only regions that
 * may serve are listed. Other regions, and regions that the mapping lacks, become findings. */
uint32_t reader_by_region(const struct service_reader *s, const struct yaml_node *mapping,
                          struct region_value ret[REGION_MAX]);

/* Gets a text whose variables are checked but not yet expanded. Returns false after a finding. */
typedef bool (*take_text_cb)(const struct service_reader *s, struct spec_check *check,
                             uint32_t region, const struct yaml_node *text);

/* Reads a check's text for each region that may serve. `node` is a mapping from regions to texts,
 * or one text for all regions. Returns true if one text was accepted for several regions and has no
 * $region in it. */
bool reader_text_by_region(const struct service_reader *s, struct spec_check *check,
                           const struct yaml_node *node, take_text_cb take);

/* Returns the text of a scalar. If the node is empty or no scalar, adds a finding and returns NULL.
 * A `node` of NULL gives NULL without a finding. */
const char *reader_text(const struct service_reader *s, const struct yaml_node *node,
                        const char *what);
/* Like reader_text, but refuses a text with a $variable. */
const char *reader_plain_text(const struct service_reader *s, const struct yaml_node *node,
                              const char *what);
/* Like reader_text, but refuses a text with other variables than $region and $service. */
const char *reader_template(const struct service_reader *s, const struct yaml_node *node,
                            const char *what);

/* Returns whether the value of a key is a mapping, and adds a finding if it isn't. */
bool reader_expect_mapping(struct spec_findings *findings, const struct yaml_node *node);

/* Adds the finding "KEY: WHY" for each of `keys`, which end with NULL, that the mapping has. */
void reader_refuse_keys(const struct service_reader *s, const struct yaml_node *mapping,
                        const char *const *keys, const char *why);

/* Finds the next $variable. Returns the start of its name and stores the name's length, or returns
 * NULL. */
const char *reader_next_variable(const char *text, size_t *ret_length);
/* Replaces $region and $service. Returns false if the result doesn't fit. The text must have no
 * other variables: reader_template checks that. */
bool reader_expand(const char *text, const char *region, const char *service, char *to,
                   size_t to_size);

/* Copies a DNS name in lower case and without a dot at its end. If the text is no DNS name, adds a
 * finding and returns false. */
bool reader_dns_name(const struct service_reader *s, const struct yaml_node *node, const char *text,
                     char to[DNS_NAME_SIZE], const char *what);
/* Whether the text has the region's name as a whole word, as in "web.us-east-1.example.com". */
bool reader_names_region(const char *text, const char *region);
/* Returns the last two labels of a DNS name, such as "example.com". */
const char *reader_domain(const char *name);
/* Returns "nocturnal.com" for "*.nocturnal.com", or NULL if the name is no wildcard. */
const char *reader_wildcard_parent(const char *name);
/* Whether the text has the form of a hosted zone's id. */
bool reader_is_zone_id(const char *text);

/* scheme://host:port/path, as far as a probe cares. */
struct url {
    char scheme[16];
    char host[DNS_NAME_SIZE]; /* lower case, without brackets */
    uint16_t port;            /* 0: the scheme's own */
    bool has_path;
};

/* NULL, or what is wrong with the URL. */
const char *url_parse(const char *text, struct url *ret);

/* Each of these functions reads the service's key of that name. `node` is the key's value, or NULL
 * if the key is left out. */
void read_checks(const struct service_reader *s, const struct yaml_node *node);
void read_mongo(const struct service_reader *s, const struct yaml_node *node);
void read_dns(const struct service_reader *s, const struct yaml_node *node);
/* Must be called after read_capacity, because `prepare` needs `standby` in each capacity. */
void read_policy(const struct service_reader *s, const struct yaml_node *node);
void read_objectives(const struct service_reader *s, const struct yaml_node *node);
void read_plan(const struct service_reader *s, const struct yaml_node *node);
void read_capacity(const struct service_reader *s, const struct yaml_node *node);
void read_backups(const struct service_reader *s, const struct yaml_node *node);
void read_databases(const struct service_reader *s, const struct yaml_node *node);
/* Checks `text`, a command line from `node`. With `has_inputs`, the command may name inputs. */
void check_program(const struct service_reader *s, const struct yaml_node *node, const char *text,
                   bool has_inputs);
/* Must be called after read_capacity, because steps name capacities. Also reads the service's key
 * `before_switch`, which names a runbook. */
void read_runbooks(const struct service_reader *s, const struct yaml_node *node);
/* Must be called after read_checks, read_dns, read_capacity and read_policy, from which it takes
 * the URL's record and its default for `standby`. */
void read_public_url(const struct service_reader *s, const struct yaml_node *node);

/* schedule.c: reads `at` and `time_zone` of the mapping `node`, which is "a runbook" or "a
 * backup", as `what` says. */
void read_schedule(const struct service_reader *s, const struct yaml_node *node, const char *what,
                   struct spec_schedule *schedule);

/* records.c: reads one entry of `records`. `zone` is the index of the record's zone. */
void read_record(const struct service_reader *s, uint32_t zone, const struct yaml_node *node);

/* capacity.c reads the keys that every capacity has. Each kind reads the keys below its own word,
 * in driver/KIND/section.c. `read` fills in the settings (core/spec.h), or adds a finding. */
struct capacity_section {
    enum target_kind kind;
    const char *word;
    void (*read)(const struct service_reader *s, const struct yaml_node *node,
                 char settings[CAPACITY_SETTINGS_SIZE]);
    /* If this kind can't ask a load balancer (`ready_by`): what to do instead. Otherwise NULL. */
    const char *instead_of_balancer;
};
#define CAPACITY_KINDS_ONLY
#define X(number, NAME, word, ...)                                                                 \
    extern const struct capacity_section word##_section;                                           \
    extern const struct value_table word##_keys;
#include "core/target_kinds.def"
#undef CAPACITY_KINDS_ONLY

/* Whether the service's zone at this place has the key `server`, even with a wrong value. */
static inline bool reader_is_own_zone(const struct service_reader *s, uint32_t place) {
    return yaml_find(s->places->zones[place], "server") != NULL;
}
/* own_zone.c: reads `zone`, `server`, `server_region` and `key` of a zone that has a `server`. */
void read_own_zone(const struct service_reader *s, const struct yaml_node *node,
                   struct spec_zone *zone);
/* own_zone.c: returns whether such a zone can hold the record, and adds a finding if it can't. */
bool check_own_record(const struct service_reader *s, const struct yaml_node *node,
                      const char *name, const struct spec_zone *zone);

/* check.c: reads the accepted HTTP statuses. If `node` is NULL, they are 200-399. */
void read_expect(const struct service_reader *s, const struct yaml_node *node,
                 struct status_range expect[STATUS_RANGE_MAX], uint32_t *count);

/* json_fields.c: reads a check's key `json`. `node` is the key's value, or NULL. */
void read_json_fields(const struct service_reader *s, struct spec_check *check,
                      const struct yaml_node *node);

/* sources.c: read the key `prometheus` or `cloudwatch`. `node` is the check that has the key. */
void read_prometheus(const struct service_reader *s, struct spec_check *check,
                     const struct yaml_node *node);
void read_cloudwatch(const struct service_reader *s, struct spec_check *check,
                     const struct yaml_node *node);
/* Reads the keys `role` and `external_id` of a mapping whose requests go to AWS. */
void read_aws_role(const struct service_reader *s, const struct yaml_node *section,
                   char ret_role[ARN_SIZE], char ret_external_id[EXTERNAL_ID_SIZE]);

/* cross.c: checks the rules between the parts of the spec, after all parts were read. */
void check_spec(const struct spec_reader *reader);
/* sources.c: warns of critical queries whose window outlasts the service's `confirm`. */
void check_query_windows(const struct spec_reader *reader, uint32_t service);
/* mongo.c: checks a service's `steer` against its checks and against the other services. Called
 * only if the spec has no errors so far. */
void check_steering(const struct spec_reader *reader, uint32_t service);
/* doubts.c: warns of texts anywhere in a spec that are valid, but don't mean what they seem to
 * mean. `root` is a mapping. */
void doubt_spec(const struct yaml_node *root, struct spec_findings *findings);
/* literals.c: both warn of a text that is taken letter by letter, but looks like something else.
 * The first is for the value of a key of the spec; `inputs` are those
 * of its runbook, or NULL. The second is for a value below `json` or `headers`, which `key` is. */
void doubt_literal(const struct yaml_node *node, const struct yaml_node *inputs,
                   struct spec_findings *findings);
void doubt_field(const struct yaml_node *node, const char *key, struct spec_findings *findings);

#endif

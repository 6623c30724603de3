/* What the parts of the spec's reader share: the spec in the making, and where each part of it
 * stands in the text, for rules that compare one part with another. */
#ifndef YAML_SPEC_READER_H
#define YAML_SPEC_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "yaml/findings.h"
#include "yaml/tree.h"
#include "core/spec.h"
#include "notify_reader.h"
#include "value/table.h"

/* What each mapping of a spec may hold. */
extern const struct value_table spec_keys, spec_region_keys, spec_service_keys, spec_check_keys,
    spec_mongo_keys, spec_capacity_keys, spec_zone_keys, spec_record_keys, spec_policy_keys,
    spec_prometheus_keys, spec_cloudwatch_keys, spec_objective_keys, spec_runbook_keys,
    spec_run_step_keys, spec_run_input_keys, spec_backup_keys;

struct service_places {
    const struct yaml_node *node;
    const struct yaml_node *checks[CHECK_MAX];
    const struct yaml_node *zones[ZONE_MAX];
    const struct yaml_node *fences[ZONE_MAX]; /* where it is given; else the zone */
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
    struct notify notify; /* checked here; whoever leads reads it again */
};

/* A service in the reading. */
struct service_reader {
    struct spec_reader *reader;
    struct spec_service *service;
    struct service_places *places;
};

/* The service's home or one of its targets. */
bool reader_may_serve(const struct service_reader *s, uint32_t region);

/* Place of the region that a text names; NONE_INDEX, and a finding at `node`, where there is none.
 * `what` begins the message. */
uint32_t reader_find_region(const struct spec_reader *reader, const struct yaml_node *node,
                            const char *text, const char *what);

/* Walks over a mapping from regions to values: calls back for each region that may serve. Tells
 * about unknown and foreign regions and, `what` first, about those without a value. */
void reader_by_region(const struct service_reader *s, const struct yaml_node *mapping,
                      const char *what,
                      void (*on_region)(void *context, uint32_t region,
                                        const struct yaml_node *value),
                      void *context);

/* Reads a text for each region that may serve. `node` is a mapping from regions to texts, or one
 * text for all regions. `take` gets each text with its variables checked but not yet expanded, and
 * returns false after it has added a finding. Returns true if one text was accepted for several
 * regions and has no $region in it. */
bool reader_text_by_region(const struct service_reader *s, const struct yaml_node *node,
                           bool (*take)(void *context, uint32_t region,
                                        const struct yaml_node *text),
                           void *context);

/* The scalar text of a node; NULL, with a finding, where it is something else or empty. */
const char *reader_text(const struct spec_reader *reader, const struct yaml_node *node,
                        const char *what);

/* Whether it is a mapping; else a finding. */
bool reader_is_mapping(const struct spec_reader *reader, const struct yaml_node *node,
                       const char *what);

/* Finds variables where none may stand. */
bool reader_is_plain(const struct spec_reader *reader, const struct yaml_node *node,
                     const char *text, const char *what);

/* Expands $region and $service; false when it doesn't fit. Unknown variables: check first. */
bool reader_expand(const char *text, const char *region, const char *service, char *to,
                   size_t to_size);
bool reader_check_variables(const struct spec_reader *reader, const struct yaml_node *node,
                            const char *text, const char *what);

/* A DNS name in lower case and without a dot at its end; false, with a finding. */
bool reader_dns_name(const struct spec_reader *reader, const struct yaml_node *node,
                     const char *text, char to[DNS_NAME_SIZE], const char *what);

/* The same, or a wildcard: "*.nocturnal.com", also as Route 53 lists it, "\052.nocturnal.com". */
bool reader_record_name(const struct spec_reader *reader, const struct yaml_node *node,
                        const char *text, char to[DNS_NAME_SIZE], const char *what);
/* "nocturnal.com" of "*.nocturnal.com"; NULL: no wildcard. */
const char *reader_wildcard_parent(const char *name);

/* scheme://host:port/path, as far as a probe cares. */
struct url {
    char scheme[16];
    char host[DNS_NAME_SIZE]; /* lower case, without brackets */
    uint16_t port;            /* 0: the scheme's own */
    bool has_path;
};

/* NULL, or what is wrong with the URL. */
const char *url_parse(const char *text, struct url *ret);

/* check.c, mongo.c, dns.c, policy.c: the value of the service's key; NULL: not
 * given. */
void read_checks(const struct service_reader *s, const struct yaml_node *node);
void read_mongo(const struct service_reader *s, const struct yaml_node *node);
void read_dns(const struct service_reader *s, const struct yaml_node *node);
void read_policy(const struct service_reader *s, const struct yaml_node *node);
void read_objectives(const struct service_reader *s, const struct yaml_node *node);
void read_plan(const struct service_reader *s, const struct yaml_node *node);

/* inputs.c. node: the value of a runbook's `inputs`, or NULL. */
void read_inputs(const struct service_reader *s, const struct yaml_node *node,
                 struct spec_runbook *runbook);
void check_inputs_are_used(const struct service_reader *s, const struct yaml_node *node,
                           const struct spec_runbook *runbook);
/* Whether each $NAME in a step's text is an input; else a finding. */
bool check_input_names(const struct service_reader *s, const struct yaml_node *node,
                       const struct spec_runbook *runbook);

/* capacity.c reads a capacity; each kind reads the keys below its own word, in
 * driver/KIND/section.c. `read` fills in the settings (core/spec.h), or tells a finding. */
struct capacity_section {
    enum target_kind kind;
    const char *word;
    void (*read)(const struct service_reader *s, const struct yaml_node *node,
                 char settings[CAPACITY_SETTINGS_SIZE]);
};
#define CAPACITY_KINDS_ONLY
#define X(number, NAME, word, ...)                                                                 \
    extern const struct capacity_section word##_section;                                           \
    extern const struct value_table word##_keys;
#include "core/target_kinds.def"
#undef CAPACITY_KINDS_ONLY
void read_capacity(const struct service_reader *s, const struct yaml_node *node);

/* backups.c */
void read_backups(const struct service_reader *s, const struct yaml_node *node);

/* latch.c: of all zones, once they are read. */
void read_latch(const struct service_reader *s);

/* runbooks.c; after the capacity, which its steps name. */
void read_runbooks(const struct service_reader *s, const struct yaml_node *node);

/* runbook_starts.c */
/* The service's `before_switch`; before its runbooks are read, which `runbooks` holds. */
void read_before_switch(const struct service_reader *s, const struct yaml_node *node,
                        const struct yaml_node *runbooks);
/* `at`, `time_zone`, `after` and `timeout` of a runbook. */
void read_starts(const struct service_reader *s, const struct yaml_node *node,
                 struct spec_runbook *runbook);
/* The runbook's last step. work: what stands behind its first word. */
void check_step_of_moves(const struct service_reader *s, const struct yaml_node *node,
                         const struct yaml_node *work, const struct spec_runbook *runbook);

/* check.c: the accepted statuses; node NULL: 200-399. */
void read_expect(const struct service_reader *s, const struct yaml_node *node,
                 struct status_range expect[STATUS_RANGE_MAX], uint32_t *count);

/* headers.c: of a check; NULL: not given. */
/* After the check's other keys. node: NULL where the check has no `errors`. */
void read_errors(const struct service_reader *s, struct spec_check *check,
                 const struct yaml_node *node);
void read_headers(const struct service_reader *s, struct spec_check *check,
                  const struct yaml_node *node);

/* sources.c: `node` is the check, which has that key. */
void read_prometheus(const struct service_reader *s, struct spec_check *check,
                     const struct yaml_node *node);
void read_cloudwatch(const struct service_reader *s, struct spec_check *check,
                     const struct yaml_node *node);
/* `role` and `external_id` of a section that asks AWS. */
void read_aws_role(const struct service_reader *s, const struct yaml_node *section,
                   char ret_role[ARN_SIZE], char ret_external_id[EXTERNAL_ID_SIZE]);

/* cross.c: rules between the parts, once all is read. */
void check_spec(const struct spec_reader *reader);
/* mongo.c: likewise, of a service whose keys are all right. */
void check_steering(const struct spec_reader *reader, uint32_t service);

#endif

/* Lists the permissions, secrets and hosts that a node needs for checks, runbooks, backups and
 * messages. What a target needs is listed by the needs.c in the folder of its kind, with the
 * helpers in this file. See driver/needs.h. */
#include "driver/needs.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/aws_partition.h"
#include "core/public_url.h"
#include "config/rds_command.h"
#include "config/secret.h"
#include "config/sources.h"
#include "spec/reader.h"

#define HTTPS_PORT 443
#define WORDS_SIZE 320

/* --- AWS --- */

/* Returns the AWS partition (such as "aws" or "aws-cn") to use in the ARNs and hosts that `spec
 * needs` prints. This is the partition of the spec's first AWS region, or "aws" if the spec has no
 * AWS region. A running node uses the partition of its own region. That gives the same result,
 * because the node's region is one of the spec's regions. */
static const struct aws_partition *partition_of(const struct spec *spec) {
    const struct aws_partition *partition = NULL;
    for (uint32_t r = 0; r < spec->region_count && partition == NULL; r++) {
        partition = aws_partition_find(spec->regions[r].name);
    }
    return partition != NULL ? partition : aws_partition_of("");
}

const char *needs_partition(const struct needs *needs) {
    return partition_of(needs->spec)->name;
}

void needs_aws_host(const struct needs *needs, const char *api, const char *region, const char *key,
                    const char *words) {
    const struct aws_partition *partition = aws_partition_find(region);
    char host[DNS_NAME_SIZE];
    if (partition != NULL) {
        (void)snprintf(host, sizeof host, "%s.%s.%s", api, region, partition->domain);
        needs->on_host(needs->context, &(struct host_need){host, HTTPS_PORT, key, words});
    }
}

/* Lists the hosts of AWS STS that nodes call to assume a role. A node calls STS in its own region
 * first. If that fails, it tries a fallback region from partition->spare_regions. So the list has a
 * host for each AWS region of the spec, and for each fallback region. */
static void list_sts_hosts(const struct needs *needs) {
    const struct spec *spec = needs->spec;
    const struct aws_partition *partition = partition_of(spec);
    bool any = false;
    for (uint32_t r = 0; r < spec->region_count; r++) {
        any = any || aws_partition_find(spec->regions[r].name) != NULL;
        needs_aws_host(needs, "sts", spec->regions[r].name, "role", "assuming roles");
    }
    if (!any) {
        needs_aws_host(needs, "sts", "us-east-1", "role", "assuming roles");
    }
    for (size_t i = 0; i < ARRAY_LENGTH(partition->spare_regions); i++) {
        needs_aws_host(needs, "sts", partition->spare_regions[i], "role", "assuming roles");
    }
}

void needs_aws(const struct needs *needs, const struct aws_need *need) {
    if (need->role != NULL && need->role[0] != '\0') {
        /* EKS Pod Identity puts transitive tags on the node's session. STS passes them on to the
         * next role, and refuses that without sts:TagSession. */
        needs->on_aws(needs->context,
                      &(struct aws_need){.actions = {"sts:AssumeRole", "sts:TagSession"},
                                         .resource = need->role});
        list_sts_hosts(needs);
    }
    needs->on_aws(needs->context, need);
}

void needs_vcpu_quota(const struct needs *needs, const char *role, const char *external_id,
                      const char *region) {
    needs_aws(needs, &(struct aws_need){role, external_id,
                                        .actions = {"servicequotas:GetAWSDefaultServiceQuota",
                                                    "servicequotas:GetServiceQuota"},
                                        .resource = "*"});
    needs_aws_host(needs, "servicequotas", region, "capacity", "Service Quotas (optional)");
}

/* --- hosts and secrets --- */

static uint16_t port_of(const struct url *url) {
    static const struct {
        const char *scheme;
        uint16_t port;
    } usual[] = {{"http", 80}, {"https", HTTPS_PORT}, {"smtp", 25}, {"smtps", 465}};
    for (size_t i = 0; i < ARRAY_LENGTH(usual) && url->port == 0; i++) {
        if (text_equal(url->scheme, usual[i].scheme)) {
            return usual[i].port;
        }
    }
    return url->port;
}

/* Lists the host of a URL. Does nothing if the text isn't a URL. */
static void list_url_host(const struct needs *needs, const char *text, const char *key,
                          const char *words) {
    struct url url;
    if (url_parse(text, &url) == NULL) {
        needs->on_host(needs->context, &(struct host_need){url.host, port_of(&url), key, words});
    }
}

void needs_route53_host(const struct needs *needs, const char *key) {
    list_url_host(needs, partition_of(needs->spec)->route53_url, key, "Route 53");
}

void needs_secret(const struct needs *needs, const char *text, const char *key) {
    struct secret_reference reference;
    if (secret_reference_parse(text, &reference, NULL) == ERROR_OK) {
        needs->on_secret(needs->context, text, key);
    }
}

void needs_file(const struct needs *needs, const char *name, const char *key) {
    char secret[URL_SIZE + 8];
    if (name[0] != '\0') {
        (void)snprintf(secret, sizeof secret, "file:%s", name);
        needs->on_secret(needs->context, secret, key);
    }
}

/* --- the parts of a spec --- */

void needs_each_capacity(const struct needs *needs, uint32_t service, enum target_kind kind,
                         void (*on_capacity)(const struct needs *needs,
                                             const struct spec_capacity *capacity,
                                             const char *region)) {
    assert(service < needs->spec->service_count);
    const struct spec *spec = needs->spec;
    for (uint32_t c = 0; c < spec->services[service].capacity_count; c++) {
        const struct spec_capacity *capacity = &spec->services[service].capacity[c];
        for (uint32_t r = 0; r < spec->region_count && capacity->kind == kind; r++) {
            if (spec_may_serve(spec, service, r)) {
                on_capacity(needs, capacity, spec->regions[r].name);
            }
        }
    }
}

/* Lists the permission and the hosts that a check of a CloudWatch alarm needs. The IAM statement's
 * resource is "*", because CloudWatch shows composite alarms only to a caller that may read all
 * alarms. */
static void list_cloudwatch_needs(const struct needs *needs, const struct spec_check *check) {
    const struct spec *spec = needs->spec;
    needs_aws(needs, &(struct aws_need){check->source.role, check->source.external_id,
                                        .actions = {"cloudwatch:DescribeAlarms"}, .resource = "*"});
    for (uint32_t r = 0; r < spec->region_count; r++) {
        struct source_alarm alarm;
        if (check->url[r][0] != '\0' &&
            source_parse_alarm(check->url[r], spec->regions[r].name, &alarm)) {
            needs_aws_host(needs, "monitoring", alarm.region, "cloudwatch", "CloudWatch");
        }
    }
}

static void list_check_needs(const struct needs *needs, const struct spec_check *check) {
    char headers[HEADERS_SIZE];
    bool is_query = spec_check_is_source(check);
    if (check->type == CHECK_CLOUDWATCH) {
        list_cloudwatch_needs(needs, check);
        return;
    }
    for (uint32_t r = 0; r < needs->spec->region_count; r++) {
        list_url_host(needs, check->url[r], is_query ? "prometheus" : "checks",
                      is_query ? "Prometheus" : "health checks");
    }
    needs_file(needs, check->ca_file, "checks");
    needs_file(needs, check->cert_file, "checks");
    needs_file(needs, check->key_file, "checks");
    (void)TEXT_COPY(headers, check->headers);
    for (char *rest = headers; rest != NULL;) {
        const char *value = strstr(strsep(&rest, "\n"), ": ");
        needs_secret(needs, value == NULL ? "" : value + 2, "checks");
    }
}

/* Lists the URL's host, and each value of its record, because the nodes connect to those. */
static void list_public_url_needs(const struct needs *needs, const struct spec_service *service) {
    const struct spec_public_url *public_url = &service->public_url;
    struct url url;
    if (url_parse(public_url->url, &url) != NULL) {
        return;
    }
    list_url_host(needs, public_url->url, "public_url", "the public URL");
    needs_file(needs, public_url->ca_file, "public_url");
    for (uint32_t i = 0; i < needs->spec->region_count * URL_FAMILY_COUNT; i++) {
        char values[RECORD_VALUE_SIZE];
        (void)TEXT_COPY(values, url_destination(service, i / URL_FAMILY_COUNT, NONE_INDEX,
                                                (enum url_family)(i % URL_FAMILY_COUNT)));
        for (char *rest = values; rest != NULL && *rest != '\0';) {
            needs->on_host(needs->context, &(struct host_need){strsep(&rest, "\n"), port_of(&url),
                                                               "public_url", "the public URL"});
        }
    }
}

/* A command doesn't name a global cluster's members, but AWS demands the right to the global
 * cluster too, which limits a statement for all clusters. */
static void list_rds_promotion_needs(const struct needs *needs, const struct rds_command *command,
                                     const char *region) {
    const char *instance = rds_command_instance(command, region);
    char arn[RDS_NAME_SIZE + 128];
    struct aws_need need = {
        command->role, command->external_id, .resource = arn,
        .actions = {"rds:FailoverGlobalCluster", "rds:SwitchoverGlobalCluster"}};
    if (instance != NULL) {
        (void)snprintf(arn, sizeof arn, "arn:%s:rds:%s:*:db:%s", needs_partition(needs), region,
                       instance);
        needs_aws(needs,
                  &(struct aws_need){command->role, command->external_id,
                                     .actions = {"rds:PromoteReadReplica"}, .resource = arn});
    } else if (command->global_cluster[0] != '\0') {
        (void)snprintf(arn, sizeof arn, "arn:%s:rds::*:global-cluster:%s", needs_partition(needs),
                       command->global_cluster);
        needs_aws(needs, &need);
        (void)snprintf(arn, sizeof arn, "arn:%s:rds:%s:*:cluster:*", needs_partition(needs),
                       region);
        needs_aws(needs, &need);
    }
}

/* Lists what noctua-rds needs, if that is the program of the spec's command `text`. */
static void list_rds_needs(const struct needs *needs, uint32_t service, const char *text) {
    struct rds_command command;
    struct error error;
    if (rds_command_read(text, &command, &error) != ERROR_OK) {
        return;
    }
    struct aws_need reading = {
        command.role, command.external_id, .resource = "*",
        .actions = {"cloudwatch:GetMetricStatistics", "rds:DescribeDBInstances"}};
    if (command.global_cluster[0] != '\0') {
        reading.actions[2] = "rds:DescribeDBClusters";
        reading.actions[3] = "rds:DescribeGlobalClusters";
    }
    needs_aws(needs, &reading);
    if (command.global_cluster[0] !=
        '\0') { /* for DocumentDB, but a spec doesn't name the engine */
        needs_aws(needs, &(struct aws_need){command.role, command.external_id, .resource = "*",
                                            .actions = {"rds:DescribePendingMaintenanceActions"}});
    }
    for (uint32_t r = 0; r < needs->spec->region_count; r++) {
        const char *region = needs->spec->regions[r].name;
        if (!spec_may_serve(needs->spec, service, r)) {
            continue;
        }
        needs_aws_host(needs, "rds", region, "databases", "RDS");
        needs_aws_host(needs, "monitoring", region, "databases", "the lag in CloudWatch");
        if (command.promotes) {
            list_rds_promotion_needs(needs, &command, region);
        }
    }
}

static void list_runbook_needs(const struct needs *needs, uint32_t service,
                               const struct spec_runbook *runbook) {
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        if (runbook->steps[i].kind == RUN_PROGRAM) {
            list_rds_needs(needs, service, runbook->steps[i].text);
        }
        if (runbook->steps[i].kind == RUN_HTTP) {
            list_url_host(needs, runbook->steps[i].text, "runbooks", "a runbook's step `http`");
        }
    }
}

static void list_backup_needs(const struct needs *needs, const struct spec_backup *backup) {
    char arn[ARN_SIZE];
    char api[NAME_SIZE + 4];
    (void)snprintf(arn, sizeof arn, "arn:%s:s3:::%s", aws_partition_of(backup->region)->name,
                   backup->bucket);
    needs_aws(needs, &(struct aws_need){backup->role, backup->external_id,
                                        .actions = {"s3:ListBucket"}, .resource = arn});
    (void)snprintf(api, sizeof api, "%s.s3", backup->bucket);
    needs_aws_host(needs, strchr(backup->bucket, '.') == NULL ? api : "s3", backup->region,
                   "backups", "listing backups");
}

static void list_receiver_needs(const struct needs *needs, const struct notify_receiver *receiver) {
    const char *key = receiver_kind_text(receiver->kind);
    bool is_slack = receiver->kind == RECEIVER_SLACK;
    const char *hook = is_slack ? receiver->slack : receiver->webhook;
    struct secret_reference reference;
    char words[WORDS_SIZE];
    needs_secret(needs, hook, key);
    needs_secret(needs, receiver->statuspage, key);
    needs_secret(needs, receiver->login, key);
    if (secret_reference_parse(hook, &reference, NULL) == ERROR_OK) {
        (void)snprintf(words, sizeof words, "the URL in %s%s", hook,
                       is_slack ? ", usually at hooks.slack.com" : "");
        needs->on_host(needs->context,
                       &(struct host_need){NULL, is_slack ? HTTPS_PORT : 0, key, words});
    } else {
        list_url_host(needs, hook[0] != '\0' ? hook : receiver->server, key, "messages");
    }
}

void needs_list(const struct needs *needs, const struct notify *notify) {
    for (uint32_t s = 0; s < needs->spec->service_count; s++) {
        const struct spec_service *service = &needs->spec->services[s];
        for (uint32_t c = 0; c < service->check_count; c++) {
            list_check_needs(needs, &service->checks[c]);
        }
        list_public_url_needs(needs, service);
#define X(number, NAME, word, ...) word##_needs(needs, s);
#include "core/target_kinds.def"
        for (uint32_t i = 0; i < service->database_count; i++) {
            list_rds_needs(needs, s, service->databases[i].program);
        }
        for (uint32_t i = 0; i < service->backup_count; i++) {
            list_backup_needs(needs, &service->backups[i]);
        }
        for (uint32_t i = 0; i < service->runbook_count; i++) {
            list_runbook_needs(needs, s, &service->runbooks[i]);
        }
    }
    for (uint32_t i = 0; i < notify->receiver_count; i++) {
        list_receiver_needs(needs, &notify->receivers[i]);
    }
}

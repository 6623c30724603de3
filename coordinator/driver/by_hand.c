/* Writes the shell script with which a person moves a service without Noctua (driver/by_hand.h).
 * This file writes the script's beginning and end, and each kind of target writes the commands of
 * its own step.
 *
 * Text from the spec must never run as a shell command. So the only such text in the script's
 * comments is names, which can't contain a line break that would end the comment. Every other text
 * from the spec is quoted for the shell. */
#include "driver/by_hand.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/aws_partition.h"
#include "base/advice.h"
#include "base/shell_words.h"
#include "base/text.h"

#define STEP_NAME_SIZE (NAME_SIZE + 16)
/* A script has a step for each target, and may have a second step for each capacity. */
#define SCRIPT_STEP_MAX (TARGET_NUMBER_OF_LATCH + 1 + CAPACITY_MAX)

static const char helpers[] =
    "set -eu\n"
    "export AWS_PAGER=\n"
    "work=$(mktemp -d)\n"
    "trap 'rm -rf \"$work\"' EXIT\n"
    "\n"
    "larger() { echo $(($1 > $2 ? $1 : $2)); }\n"
    "\n"
    "# assume ROLE [EXTERNAL_ID]: `aws` acts as that role until the step ends.\n"
    "assume() {\n"
    "  keys=$(aws sts assume-role --role-arn \"$1\" ${2:+--external-id \"$2\"} \\\n"
    "    --role-session-name noctua-by-hand --output text \\\n"
    "    --query 'Credentials.[AccessKeyId,SecretAccessKey,SessionToken]')\n"
    "  set -- $keys\n"
    "  export AWS_ACCESS_KEY_ID=\"$1\" AWS_SECRET_ACCESS_KEY=\"$2\" AWS_SESSION_TOKEN=\"$3\"\n"
    "}\n";

void by_hand_set(const struct by_hand *move, const char *name, const char *value) {
    buffer_append_format(move->script, "    %s=", name);
    shell_words_append(move->script, value);
    buffer_append_text(move->script, "\n");
}

void by_hand_assume(const struct by_hand *move, const char *role, const char *external_id) {
    if (role[0] == '\0') {
        return;
    }
    buffer_append_text(move->script, "    assume ");
    shell_words_append(move->script, role);
    if (external_id[0] != '\0') {
        buffer_append_text(move->script, " ");
        shell_words_append(move->script, external_id);
    }
    buffer_append_text(move->script, "\n");
}

/* Whether the region with this name may be the dead one when somebody runs the script: the service
 * can run there, and it isn't the destination. */
static bool may_be_dead(const struct by_hand *move, const char *name) {
    uint32_t region = spec_find_region(move->spec, name);
    return region != NONE_INDEX && region != move->to &&
           spec_may_serve(move->spec, move->service, region);
}

/* Returns the AWS region that the script's commands use unless they name one, above all for STS.
 * That is the destination, or another living region if the destination isn't at AWS. Returns NULL
 * if the spec has no AWS region. */
static const char *find_aws_region(const struct by_hand *move) {
    const struct aws_partition *partition = NULL;
    for (uint32_t i = 0; i < move->spec->region_count; i++) {
        const char *name = move->spec->regions[(move->to + i) % move->spec->region_count].name;
        const struct aws_partition *found = aws_partition_find(name);
        if (found != NULL && !may_be_dead(move, name)) {
            return name;
        }
        partition = found != NULL ? found : partition;
    }
    for (size_t i = 0; partition != NULL && i < ARRAY_LENGTH(partition->spare_regions); i++) {
        if (!may_be_dead(move, partition->spare_regions[i])) {
            return partition->spare_regions[i];
        }
    }
    return NULL;
}

/* Returns the region that takes a zone's changes if it may be dead, and otherwise NULL. */
static const char *find_zone_risk(const struct by_hand *move, const struct spec_zone *zone) {
    const char *of_aws = find_aws_region(move);
    const char *region = spec_zone_kind(zone) == KIND_ROUTE53
                             ? aws_partition_of(of_aws == NULL ? "" : of_aws)->route53_region
                             : zone->server_region;
    return may_be_dead(move, region) ? region : NULL;
}

struct script_step {
    char name[STEP_NAME_SIZE];
    uint32_t target_number;
    bool waits;
};

/* Lists the script's steps in the order of a failover, and returns how many there are. The latch's
 * step comes before the steps that change DNS records, because the latch works even while Route 53
 * refuses changes. Zones that need a region which may be dead come last, because a step that fails
 * ends the script. */
static uint32_t list_steps(const struct by_hand *move, struct script_step steps[SCRIPT_STEP_MAX]) {
    const struct spec_service *service = &move->spec->services[move->service];
    uint32_t count = 0;
    for (uint32_t c = 0; c < service->capacity_count; c++) {
        steps[count] = (struct script_step){.target_number = TARGET_NUMBER_OF_CAPACITY + c};
        (void)snprintf(steps[count++].name, STEP_NAME_SIZE, "scale-%s", service->capacity[c].name);
    }
    if (spec_promotes(&service->mongo)) {
        steps[count++] = (struct script_step){"promote", TARGET_NUMBER_OF_SET, false};
    }
    for (uint32_t c = 0; c < service->capacity_count; c++) {
        if (service->capacity[c].ready_by == READY_BY_LOAD_BALANCER) {
            steps[count] = (struct script_step){"", TARGET_NUMBER_OF_CAPACITY + c, true};
            (void)snprintf(steps[count++].name, STEP_NAME_SIZE, "wait-%s",
                           service->capacity[c].name);
        }
    }
    if (spec_has_latch(service) && service->latch.region == move->to) {
        steps[count++] = (struct script_step){"dns-latch", TARGET_NUMBER_OF_LATCH, false};
    }
    for (uint32_t i = 0; i < 2 * service->zone_count; i++) {
        bool is_second_pass = i >= service->zone_count;
        uint32_t z = is_second_pass ? i - service->zone_count : i;
        if ((find_zone_risk(move, &service->zones[z]) != NULL) != is_second_pass) {
            continue;
        }
        steps[count] = (struct script_step){"dns", z, false};
        if (z > 0) {
            (void)snprintf(steps[count].name, STEP_NAME_SIZE, "dns-%" PRIu32, z + 1);
        }
        count++;
    }
    return count;
}

static void write_head(const struct by_hand *move) {
    const struct spec_service *service = &move->spec->services[move->service];
    const char *to = move->spec->regions[move->to].name;
    buffer_append_format(
        move->script,
        "#!/bin/sh\n"
        "# Moves %s to %s without Noctua. Print it again after each change of the spec.\n"
        "#\n"
        "# First stop every noctuad that still runs. This script checks no gate.\n"
        "# Load balancers that poll Noctua's endpoints don't follow: switch them yourself.\n"
        "%s",
        service->name, to,
        service->policy.lease_ms == 0
            ? ""
            : "# No region gets the lease without Noctua. Stop the old region's workers, then\n"
              "# start noctua-hold in the new one with NOCTUA_EMERGENCY set to that region.\n");
    if (service->before_switch[0] != '\0') {
        buffer_append_format(move->script,
                             "# The script lacks the runbook %s (before_switch): do its steps "
                             "yourself, before DNS.\n",
                             service->before_switch);
    }
    buffer_append_format(move->script, "# When Noctua is back: %s\n\n%s\n",
                         ADVICE(adopt_to, service->name, to), helpers);
    const char *region = find_aws_region(move);
    if (region != NULL) {
        buffer_append_format(
            move->script,
            "# Your AWS profile may name the dead region. These settings also reach its own "
            "roles,\n"
            "# and the tokens of kubectl. Single sign-on still needs the region that hosts it.\n"
            "export AWS_REGION=%s AWS_DEFAULT_REGION=%s AWS_STS_REGIONAL_ENDPOINTS=regional\n\n",
            region, region);
    }
}

/* If a step changes a zone through a region that may be dead, makes the step say so. */
static void write_zone_risk(const struct by_hand *move, uint32_t target_number) {
    const struct spec_service *service = &move->spec->services[move->service];
    const char *region = target_number < service->zone_count
                             ? find_zone_risk(move, &service->zones[target_number])
                             : NULL;
    if (region != NULL) {
        bool has_latch = spec_has_latch(service) && service->latch.region == move->to;
        buffer_append_format(move->script,
                             "    echo 'This zone takes changes only while %s works.%s'\n", region,
                             has_latch ? " The step dns-latch moves the users without it." : "");
    }
}

static void write_end(const struct by_hand *move, const struct script_step *steps, uint32_t count) {
    buffer_append_text(move->script, "  esac\n}\n\nsteps='");
    for (uint32_t i = 0; i < count; i++) {
        buffer_append_format(move->script, "%s%s", i == 0 ? "" : " ", steps[i].name);
    }
    buffer_append_text(move->script,
                       "'\n"
                       "usage() {\n"
                       "  echo \"Usage: sh $0 all, or some of these steps: $steps\" >&2\n"
                       "  exit 2\n"
                       "}\n"
                       "[ $# -gt 0 ] || usage\n"
                       "[ \"$*\" != all ] || set -- $steps\n"
                       "for name; do\n"
                       "  case \" $steps \" in *\" $name \"*) ;; *) usage ;; esac\n"
                       "done\n"
                       "# A step that fails ends the script. Each step can be run again.\n"
                       "for name; do\n"
                       "  echo \"== $name\"\n"
                       "  (step \"$name\")\n"
                       "done\n"
                       "echo \"== done\"\n");
}

enum error_code by_hand_write(const struct by_hand *move, struct error *error) {
    static enum error_code (*const writers[])(const struct by_hand *, uint32_t, struct error *) = {
#define X(number, NAME, word, ...) [number] = word##_by_hand,
#include "core/target_kinds.def"
    };
    const struct spec_service *service = &move->spec->services[move->service];
    struct script_step steps[SCRIPT_STEP_MAX];
    uint32_t count = list_steps(move, steps);
    if (count == 0) {
        return error_set(
            error, ERROR_INVALID,
            "%s has no `dns`, `capacity` or `mongo` to steer: a script has nothing to change",
            service->name);
    }
    write_head(move);
    buffer_append_text(move->script, "step() {\n  case $1 in\n");
    for (uint32_t i = 0; i < count; i++) {
        buffer_append_format(move->script, "  %s)\n", steps[i].name);
        write_zone_risk(move, steps[i].target_number);
        struct by_hand of_step = *move;
        of_step.waits = steps[i].waits;
        enum error_code code = writers[spec_target_kind(service, steps[i].target_number)](
            &of_step, steps[i].target_number, error);
        if (code != ERROR_OK) {
            return code;
        }
        buffer_append_text(move->script, "    ;;\n");
    }
    write_end(move, steps, count);
    return move->script->failed ? error_set(error, ERROR_NO_MEMORY, "out of memory") : ERROR_OK;
}

/* Parses and checks the command line of noctua-rds (config/rds_command.h). A node shows only the
 * first 90 characters of a program's error, so the messages are short. They quote no value,
 * because a word in the wrong place may be an external ID or a key. */
#include "config/rds_command.h"

#include <ctype.h>
#include <string.h>

#include "base/shell_words.h"
#include "base/text.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789-._"
#define IAM_CHARACTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_+=,.@-"
/* CloudWatch's newest value is assumed to be up to four minutes old. */
#define LAG_AGE_LEAST_MS 300000
/* A reading gives RDS 6 s, and CloudWatch 2.5 s. */
#define READING_LEAST_MS 10000
/* AWS needs some minutes for a promotion, and one switchover is known to have taken eight. */
#define PROMOTION_LEAST_MS 600000

/* --- parsing --- */

static bool has_only(const char *text, const char *characters) {
    return text[0] != '\0' && text[strspn(text, characters)] == '\0';
}

static enum error_code read_name(const char *option, const char *text, char ret[RDS_NAME_SIZE],
                                 struct error *error) {
    if (text_starts_with(text, "arn:")) {
        return error_set(error, ERROR_INVALID, "write only the name, which is the ARN's last part");
    }
    bool fits = text_copy(ret, RDS_NAME_SIZE, text);
    for (char *at = ret; *at != '\0'; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    if (!fits || !has_only(ret, NAME_CHARACTERS)) {
        return error_set(error, ERROR_INVALID,
                         "%s needs a name of letters, digits and hyphens, without quotes in it",
                         option);
    }
    return ERROR_OK;
}

/* `place` says where the text stands. */
static enum error_code read_region(const char *place, const char *text, size_t length,
                                   char ret[AWS_REGION_SIZE], struct error *error) {
    ret[0] = '\0';
    (void)text_append(ret, AWS_REGION_SIZE, "%.*s", (int)length, text);
    if (length >= AWS_REGION_SIZE || aws_partition_find(ret) == NULL) {
        return error_set(error, ERROR_INVALID, "%s is no AWS region, such as us-east-1", place);
    }
    return ERROR_OK;
}

/* A role's ARN is arn:PARTITION:iam::ACCOUNT:role/PATH/NAME. */
static bool is_role(const char *text) {
    const char *account = strstr(text, ":iam::");
    if (!text_starts_with(text, "arn:aws") || account == NULL) {
        return false;
    }
    account += strlen(":iam::");
    const char *rest = account + strspn(account, "0123456789");
    return rest - account == 12 && text_starts_with(rest, ":role/") &&
           has_only(strrchr(rest, '/') + 1, IAM_CHARACTERS) && strchr(text, ' ') == NULL;
}

static enum error_code read_instance(const char *text, struct rds_command *command,
                                     struct error *error) {
    const char *name = strchr(text, '=');
    struct rds_instance instance;
    if (name == NULL) {
        return error_set(error, ERROR_INVALID,
                         "write --instance REGION=NAME, once for each region");
    }
    if (read_region("the text before `=` in --instance", text, (size_t)(name - text),
                    instance.region, error) != ERROR_OK ||
        read_name("--instance", name + 1, instance.name, error) != ERROR_OK) {
        return ERROR_INVALID;
    }
    if (rds_command_instance(command, instance.region) != NULL ||
        command->instance_count == REGION_MAX) {
        return error_set(error, ERROR_INVALID, "name one --instance in each of at most %d regions",
                         REGION_MAX);
    }
    command->instances[command->instance_count++] = instance;
    return ERROR_OK;
}

static enum error_code read_option(const char *option, const char *value,
                                   struct rds_command *command, struct error *error) {
    if (text_equal(option, "--instance")) {
        return read_instance(value, command, error);
    }
    if (text_equal(option, "--global-cluster")) {
        return command->global_cluster[0] == '\0'
                   ? read_name(option, value, command->global_cluster, error)
                   : error_set(error, ERROR_INVALID, "give each global cluster its own command");
    }
    bool is_of_role = text_equal(option, "--role");
    if ((is_of_role ? command->role : command->external_id)[0] != '\0') {
        return error_set(error, ERROR_INVALID, "give %s only once", option);
    }
    if (is_of_role) {
        return is_role(value) && TEXT_COPY(command->role, value)
                   ? ERROR_OK
                   : error_set(
                         error, ERROR_INVALID,
                         "--role needs the ARN of an IAM role: arn:aws:iam::ACCOUNT:role/NAME");
    }
    bool is_id = strlen(value) >= 2 && has_only(value, IAM_CHARACTERS ":/");
    return is_id && TEXT_COPY(command->external_id, value)
               ? ERROR_OK
               : error_set(error, ERROR_INVALID,
                           "--external-id needs 2 to %d letters, digits or signs of _+=,.@:/-",
                           EXTERNAL_ID_SIZE - 1);
}

/* Returns the option that the word names, or NULL. */
static const char *find_option(const char *word) {
    static const char *const options[] = {"--global-cluster", "--instance", "--role",
                                          "--external-id"};
    for (size_t i = 0; i < ARRAY_LENGTH(options); i++) {
        if (text_starts_with(word, options[i]) && strcspn(word, "=") == strlen(options[i])) {
            return options[i];
        }
    }
    return NULL;
}

/* Reads the option at words[*at], written as --name=value or as two words, and moves past it. */
static enum error_code take_option(char *const *words, size_t count, size_t *at,
                                   struct rds_command *command, struct error *error) {
    const char *word = words[(*at)++];
    const char *option = find_option(word);
    if (option == NULL) {
        return error_set(error, ERROR_INVALID,
                         "argument %zu is none of --global-cluster, --instance, --role, "
                         "--external-id",
                         *at);
    }
    if (word[strlen(option)] == '=') {
        return read_option(option, word + strlen(option) + 1, command, error);
    }
    if (*at == count || text_starts_with(words[*at], "--")) {
        return error_set(error, ERROR_INVALID, "%s needs a value", option);
    }
    return read_option(option, words[(*at)++], command, error);
}

static enum error_code check_whole(const struct rds_command *command, struct error *error) {
    if ((command->global_cluster[0] != '\0') == (command->instance_count > 0)) {
        return error_set(
            error, ERROR_INVALID,
            "write either --global-cluster NAME, or --instance REGION=NAME for each region");
    }
    if (command->external_id[0] != '\0' && command->role[0] == '\0') {
        return error_set(error, ERROR_INVALID, "--external-id needs --role");
    }
    return ERROR_OK;
}

enum error_code rds_command_parse(char *const *words, size_t count, struct rds_command *ret,
                                  struct error *error) {
    struct rds_command command = {.promotes = count > 0 && text_equal(words[0], "promote")};
    if (!command.promotes && (count == 0 || !text_equal(words[0], "status"))) {
        return error_set(error, ERROR_INVALID, "the first argument must be status or promote");
    }
    enum error_code code = ERROR_OK;
    for (size_t at = 1; at < count && code == ERROR_OK;) {
        if (words[at][0] == '-') {
            code = take_option(words, count, &at, &command, error);
        } else if (words[at][0] == '#') {
            code = error_set(error, ERROR_INVALID, "put the comment outside the command's quotes");
        } else if (command.promotes || at + 1 < count) {
            code = error_set(error, ERROR_INVALID,
                             "argument %zu needs --global-cluster or --instance before it", at + 1);
        } else {
            code = read_region("the last argument", words[at], strlen(words[at]), command.region,
                               error);
            at++;
        }
    }
    code = code == ERROR_OK ? check_whole(&command, error) : code;
    if (code == ERROR_OK) {
        *ret = command;
    }
    return code;
}

enum error_code rds_command_read(const char *text, struct rds_command *ret, struct error *error) {
    char copy[URL_SIZE];
    char *words[URL_SIZE / 2];
    size_t count = 0;
    if (!TEXT_COPY(copy, text) || !shell_words_split(copy, words, ARRAY_LENGTH(words), &count) ||
        count == 0 || !text_equal(words[0], "rds")) {
        return ERROR_NOT_FOUND;
    }
    return rds_command_parse(words + 1, count - 1, ret, error);
}

const char *rds_command_instance(const struct rds_command *command, const char *region) {
    for (uint32_t i = 0; i < command->instance_count; i++) {
        if (text_equal(command->instances[i].region, region)) {
            return command->instances[i].name;
        }
    }
    return NULL;
}

/* --- what a spec gets wrong --- */

static bool is_same_database(const struct rds_command *a, const struct rds_command *b) {
    bool is_same = text_equal(a->global_cluster, b->global_cluster) &&
                   a->instance_count == b->instance_count && text_equal(a->role, b->role) &&
                   text_equal(a->external_id, b->external_id);
    for (uint32_t i = 0; i < a->instance_count; i++) {
        const char *name = rds_command_instance(b, a->instances[i].region);
        is_same = is_same && name != NULL && text_equal(name, a->instances[i].name);
    }
    return is_same;
}

static enum error_code check_regions(const struct spec *spec, uint32_t service,
                                     const struct rds_command *status, struct error *error) {
    if (status->promotes || status->region[0] != '\0') {
        return error_set(error, ERROR_INVALID, "`program` must be `rds status`, without a region");
    }
    for (uint32_t r = 0; r < spec->region_count; r++) {
        const char *name = spec->regions[r].name;
        if (!spec_may_serve(spec, service, r)) {
            continue;
        }
        if (aws_partition_find(name) == NULL) {
            return error_set(error, ERROR_INVALID, "give the region %s its name in AWS", name);
        }
        if (status->instance_count > 0 && rds_command_instance(status, name) == NULL) {
            return error_set(error, ERROR_INVALID, "add --instance %s=NAME", name);
        }
    }
    return ERROR_OK;
}

static enum error_code check_promotion(const struct spec_runbook *runbook,
                                       const struct rds_command *status, struct error *error) {
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        const struct spec_run_step *step = &runbook->steps[i];
        struct rds_command command = {.promotes = false};
        enum error_code code = step->kind == RUN_PROGRAM
                                   ? rds_command_read(step->text, &command, error)
                                   : ERROR_NOT_FOUND;
        if (code == ERROR_INVALID) {
            return error_prefix(error, "step %u of %s", i + 1, runbook->name);
        }
        if (code != ERROR_OK || !command.promotes || !is_same_database(status, &command)) {
            continue;
        }
        if (step->timeout_ms < PROMOTION_LEAST_MS || runbook->timeout_ms < PROMOTION_LEAST_MS) {
            return error_set(error, ERROR_INVALID,
                             "AWS may need many minutes, so give runbook %s and its step %u "
                             "`timeout: 20m`",
                             runbook->name, i + 1);
        }
        return ERROR_OK;
    }
    return error_set(error, ERROR_INVALID,
                     "runbook %s has no step `rds promote` with the same options as `rds status`",
                     runbook->name);
}

bool rds_command_doubt(const struct spec *spec, uint32_t service, uint32_t database,
                       struct error *ret_doubt) {
    const struct spec_service *s = &spec->services[service];
    struct rds_command status = {.promotes = false};
    enum error_code code = rds_command_read(s->databases[database].program, &status, ret_doubt);
    if (code != ERROR_OK) {
        return code == ERROR_INVALID;
    }
    uint32_t runbook = spec_find_runbook(s, s->before_switch);
    if (check_regions(spec, service, &status, ret_doubt) != ERROR_OK ||
        (runbook != NONE_INDEX &&
         check_promotion(&s->runbooks[runbook], &status, ret_doubt) != ERROR_OK)) {
        return true;
    }
    if (s->databases[database].max_lag_age_ms < LAG_AGE_LEAST_MS) {
        error_fill(ret_doubt, ERROR_INVALID,
                   "CloudWatch reports the lag minutes late, which would block every "
                   "failover: write `max_lag_age: 6m`");
        return true;
    }
    if (s->databases[database].timeout_ms < READING_LEAST_MS) {
        error_fill(ret_doubt, ERROR_INVALID,
                   "a slow answer of AWS would block every move: write `timeout: 10s`");
        return true;
    }
    return false;
}

/* With `promotion` NULL, returns whether `rds` reads any of the service's databases. */
static bool is_watched(const struct spec_service *s, const struct rds_command *promotion) {
    for (uint32_t d = 0; d < s->database_count; d++) {
        struct rds_command status = {.promotes = false};
        struct error error;
        if (rds_command_read(s->databases[d].program, &status, &error) == ERROR_OK &&
            (promotion == NULL || is_same_database(&status, promotion))) {
            return true;
        }
    }
    return false;
}

bool rds_command_find_wrong_step(const struct spec *spec, uint32_t service, struct error *ret) {
    const struct spec_service *s = &spec->services[service];
    uint32_t number = spec_find_runbook(s, s->before_switch);
    if (number == NONE_INDEX || !is_watched(s, NULL)) {
        return false;
    }
    const struct spec_runbook *runbook = &s->runbooks[number];
    for (uint32_t i = 0; i < runbook->step_count; i++) {
        struct rds_command command = {.promotes = false};
        enum error_code code = runbook->steps[i].kind == RUN_PROGRAM
                                   ? rds_command_read(runbook->steps[i].text, &command, ret)
                                   : ERROR_NOT_FOUND;
        if (code == ERROR_OK && command.promotes && !is_watched(s, &command)) {
            code = error_set(ret, ERROR_INVALID, "no `rds status` has the same options");
        }
        if (code == ERROR_INVALID) {
            error_add_prefix(ret, "step %u of %s", i + 1, runbook->name);
            return true;
        }
    }
    return false;
}

/* noctua-rds reads and promotes Aurora global databases, DocumentDB global clusters and RDS read
 * replicas, as the program of a watched database. See docs/topics/rds.md. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/text.h"
#include "commands.h"
#include "variables.h"

enum { EXIT_FAILED = 1, EXIT_USAGE = 2 };

static const char help[] =
    "Usage: noctua-rds status OPTION... REGION\n"
    "       noctua-rds promote OPTION...\n"
    "Reads or promotes a database in Amazon RDS, for Noctua's `databases` and\n"
    "`before_switch`. The manual's page is docs/topics/rds.md.\n"
    "\n"
    "  --global-cluster NAME   an Aurora or DocumentDB global cluster\n"
    "  --instance REGION=NAME  a source or its read replica, once for each region\n"
    "  --role ARN              an IAM role to assume\n"
    "  --external-id ID        for that role\n"
    "  --help, --version\n"
    "\n"
    "`promote` makes the region in NOCTUA_TO the primary. It lets AWS lose writes\n"
    "only if NOCTUA_MOVE_KIND is `failover`, or is `undo` while Noctua votes the\n"
    "writer's region dead, and the writer is down or AWS refuses every switchover.\n"
    "\n"
    "Exit status: 0 done, 1 failed, 2 wrong arguments.\n";

/* Any run that no move has started gets the kind that loses nothing. */
static enum rds_move find_move(void) {
    const char *kind = rds_variable("NOCTUA_MOVE_KIND");
    return text_equal(kind, "failover") ? RDS_MOVE_FAILOVER
           : text_equal(kind, "undo")   ? RDS_MOVE_UNDO
                                        : RDS_MOVE_SWITCHOVER;
}

/* Returns NULL unless the move leaves another region that may have the database. */
static const char *find_origin(const struct rds_command *command) {
    const char *from = rds_variable("NOCTUA_FROM");
    bool may_have_it = command->instance_count > 0 ? rds_command_instance(command, from) != NULL
                                                   : aws_partition_find(from) != NULL;
    return may_have_it && !text_equal(from, command->region) ? from : NULL;
}

static enum error_code find_region(struct rds_command *command, struct error *error) {
    if (!command->promotes) {
        return command->region[0] != '\0'
                   ? ERROR_OK
                   : error_set(error, ERROR_INVALID, "status needs a region as its last argument");
    }
    if (text_equal(rds_variable("NOCTUA_MOVE_KIND"), "try")) {
        return error_set(error, ERROR_INVALID,
                         "a try must not promote the database: remove this step");
    }
    if (!TEXT_COPY(command->region, rds_variable("NOCTUA_TO")) ||
        aws_partition_find(command->region) == NULL) {
        return error_set(error, ERROR_INVALID,
                         "promote needs an AWS region in NOCTUA_TO. Run it in `before_switch`");
    }
    return ERROR_OK;
}

static int complain(struct error *error, int status) {
    (void)fprintf(stderr, "%s\n", text_make_line(text_clean(error->message)));
    return status;
}

int main(int argc, char **argv) {
    static struct rds_command command;
    struct error error;
    if (argc > 1 && (text_equal(argv[argc - 1], "--help") || text_equal(argv[1], "--version"))) {
        return fputs(text_equal(argv[1], "--version") ? "noctua-rds " NOCTUA_VERSION "\n" : help,
                     stdout) < 0;
    }
    if (rds_command_parse(argv + 1, (size_t)argc - 1, &command, &error) != ERROR_OK ||
        find_region(&command, &error) != ERROR_OK) {
        return complain(&error, EXIT_USAGE);
    }
    (void)signal(SIGPIPE, SIG_IGN);
    log_configure(LOG_LEVEL_ERROR, LOG_FORMAT_TEXT, NULL);
    struct rds_api *api = rds_api_create(&command, command.region, &error);
    if (api == NULL) {
        return complain(&error, EXIT_FAILED);
    }
    enum error_code code = command.promotes ? rds_promote(api, find_origin(&command),
                                                          command.region, find_move(), &error)
                                            : rds_print_status(api, command.region, &error);
    rds_api_destroy(api);
    return code == ERROR_OK ? EXIT_SUCCESS : complain(&error, EXIT_FAILED);
}

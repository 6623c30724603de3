/* Sets or ends a veto, a pause or a maintenance. A maintenance names its region first, and holds
 * for all services unless it names one. */
#include <stdio.h>
#include <unistd.h>

#include "commands.h"

/* If the end of the override would let services move, lists them and asks for confirmation. */
static int confirm_moves(const struct options *options, const Noctua__OverrideRequest *wanted) {
    static const char *const kinds[] = {"veto", "pause", "maintenance"};
    int result = EXIT_INTERNAL;
    json_t *status = ask_document_once(options, "status", &result);
    bool moves = false;
    size_t i;
    const json_t *row;
    json_array_foreach(json_object_get(status, "held_moves"), i, row) {
        const json_t *hold = json_object_get(row, "hold");
        if (field_is(hold, "kind", kinds[wanted->kind]) &&
            field_is(hold, "service", wanted->service) &&
            field_is(hold, "region", wanted->region)) {
            (void)printf("Without the %s, %s %s.\n", kinds[wanted->kind],
                         field_text(row, "service"), field_text(row, "text"));
            moves = true;
        }
    }
    json_decref(status);
    return moves && !ask_to_type(options, "yes", "go on") ? EXIT_CANCELLED : result;
}

int run_override(const struct options *options) {
    Noctua__OverrideRequest wanted = NOCTUA__OVERRIDE_REQUEST__INIT;
    if (options->argument_count == 0 && !options->all) {
        return complain_with(EXIT_USAGE, "name a service, or --all for every one");
    }
    wanted.kind = (Noctua__OverrideRequest__Kind)options->command->kind;
    wanted.end = options->command->ends;
    if (wanted.kind == NOCTUA__OVERRIDE_REQUEST__KIND__MAINTENANCE) {
        wanted.region = request_text(options->arguments[0]);
        wanted.service = request_text(options->arguments[1]);
    } else {
        wanted.service = request_text(options->arguments[0]);
    }
    wanted.for_ms = options->for_ms;
    wanted.reason = request_text(options->reason);
    bool asks = wanted.end && !options->yes && options->output == OUTPUT_TABLE &&
                isatty(STDIN_FILENO) != 0 && isatty(STDOUT_FILENO) != 0;
    int status = asks ? confirm_moves(options, &wanted) : EXIT_DONE;
    return status == EXIT_DONE ? ask_command(options, &wanted.base, ASK_COMMAND, NULL) : status;
}

/* Sets or ends a veto, a pause or a maintenance. A maintenance names its region first, and holds
 * for all services unless it names one. */
#include "commands.h"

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
    /* Scripts end overrides on terminals that nobody types into, so nothing is asked here, and
     * --yes has no effect. The group's answer says which move follows. */
    return ask_command(options, &wanted.base, ASK_COMMAND, NULL);
}

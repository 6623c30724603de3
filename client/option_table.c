#include "option_table.h"

#include "base/text.h"
#include "commands.h"

const struct argp_option client_options[] = {
    {NULL, 0, NULL, 0, "Everywhere:", 1},
    {"endpoints", KEY_ENDPOINTS, "HOST:PORT,...", 0, "nodes to ask (or NOCTUA_ENDPOINTS)", 1},
    {"tls", KEY_TLS, "DIR", 0, "ca.pem, user.pem, user.key (or NOCTUA_TLS; " TLS_DEFAULT ")", 1},
    {"output", 'o', "FORM", 0, "table, json or yaml; report: also markdown", 1},
    {"timeout", KEY_TIMEOUT, "TIME", 0, "how long to wait for an answer (10s)", 1},
    {"id", KEY_ID, "ID", 0, "repeat the interrupted command with this ID", 1},
    {"help", KEY_HELP, NULL, 0, "help on a command, or this list", 1},
    {"version", KEY_VERSION, NULL, 0, "version of this program", 1},
    {NULL, 0, NULL, 0, "Moves, overrides and choices:", 2},
    {"to", KEY_TO, "REGION", 0, "target region (default: the group chooses)", 2},
    {"reason", KEY_REASON, "TEXT", 0, "why; kept in history; overrides require it", 2},
    {"skip", KEY_SKIP, "GATE", 0, "move even if this gate fails (repeatable)", 2},
    {"declare-dead", KEY_DECLARE_DEAD, "REGION,...", 0,
     "dead regions or members (HOST:PORT); for runs, a dead node", 2},
    {"for", KEY_FOR, "TIME", 0, "end the override after this time: 30m, 2h", 2},
    {"expires", KEY_FOR, "TIME", OPTION_ALIAS, NULL, 2},
    {"all", KEY_ALL, NULL, 0, "every service", 2},
    {"yes", KEY_YES, NULL, 0, "don't ask for confirmation", 2},
    {"watch", KEY_WATCH_LETTER, NULL, 0, "status: refresh every 2 s (--wait: for how long)", 2},
    {"check", KEY_CHECK, NULL, 0, "status: exit 6 if a person is needed", 2},
    {"wait", KEY_WAIT, "SECONDS", OPTION_ARG_OPTIONAL, "wait for the end, and show each step", 2},
    {"plan-hash", KEY_PLAN_HASH, "HASH", 0, "only if the plan still has this hash (else exit 8)",
     2},
    {"shell", KEY_SHELL, NULL, 0, "plan: print a script that moves it without Noctua", 2},
    {"dry-run", KEY_DRY_RUN, NULL, 0, "show what would be done", 2},
    {"epoch", KEY_EPOCH, "N", 0, "the move's epoch", 2},
    {"step", KEY_STEP, "NAME", 0, "release: the step to give up; runs: only if this is the step",
     2},
    {"service", KEY_SERVICE, "SERVICE", 0, "release: stop managing it, and remove its fences", 2},
    {"set", KEY_SET, "NAME=VALUE", 0, "run: the value of an input (repeatable)", 2},
    {"full-output", KEY_FULL_OUTPUT, NULL, 0,
     "runs: what the programs printed; same as --output without a form", 2},
    {"standby", KEY_STANDBY, NULL, 0, "capacity: scale inactive regions down to `standby`", 2},
    {"test", KEY_TEST, NULL, 0, "notify: send a test message to each receiver", 2},
    {"limit", KEY_LIMIT, "N", 0, "history: at most N rows", 2},
    {"since", KEY_SINCE, "TIME", 0, "report: how far to look back: 30d, 12h", 2},
    {"move", KEY_MOVE, "N", 0, "report: draft the post-mortem of the move with this epoch", 2},
    {"expected", KEY_EXPECTED, "INDEX", 0, "spec apply: only if this is the current revision", 2},
    {"against", KEY_AGAINST, "FILE", 0, "spec diff: compare with this file, offline", 2},
    {"revision", KEY_REVISION, "INDEX", 0, "spec: a revision that spec history lists", 2},
    {NULL, 0, NULL, 0, "pki:", 3},
    {"directory", KEY_DIRECTORY, "DIR", 0, "directory of the certificate authority", 3},
    {"cluster", KEY_CLUSTER, "NAME", 0, "the group's name", 3},
    {"role", KEY_ROLE, "ROLE", 0, "issue user: viewer, operator, admin", 3},
    {"owner", KEY_OWNER, "NAME", 0, "issue user: operates services of this owner (repeatable)", 3},
    {"out", KEY_OUT, "DIR", 0, "issue: directory for the files (default: NAME)", 3},
    {"name", KEY_NAME, "HOST", 0, "issue node: DNS name or address (repeatable)", 3},
    {"days", KEY_DAYS, "N", 0, "valid for N days", 3},
    {"force", KEY_FORCE, NULL, 0, "replace existing files", 3},
    {0},
};
const uint32_t client_option_count = ARRAY_LENGTH(client_options) - 1;

const char client_exit_statuses[] =
    "0 done, 1 internal error, 2 usage or spec error, 3 refused by a gate or too late, 4 no quorum "
    "or "
    "unreachable, 5 the wait ended and it still runs, 6 stopped and needs an operator, 7 vetoed or "
    "cancelled, 8 the plan changed, 9 not authorised, 10 differences.";

uint32_t client_option_bit(int key) {
    switch (key) {
    case KEY_TO:
        return OPTION_TO;
    case KEY_REASON:
        return OPTION_REASON;
    case KEY_SKIP:
        return OPTION_SKIP;
    case KEY_FOR:
        return OPTION_FOR;
    case KEY_YES:
        return OPTION_YES;
    case KEY_WAIT:
        return OPTION_WAIT;
    case KEY_PLAN_HASH:
        return OPTION_PLAN_HASH;
    case KEY_EPOCH:
        return OPTION_EPOCH;
    case KEY_STEP:
        return OPTION_STEP;
    case KEY_SERVICE:
        return OPTION_SERVICE;
    case KEY_DECLARE_DEAD:
        return OPTION_DEAD;
    case KEY_SET:
        return OPTION_SET;
    case KEY_FULL_OUTPUT:
        return OPTION_FULL_OUTPUT;
    case KEY_SHELL:
        return OPTION_SHELL;
    case KEY_STANDBY:
        return OPTION_STANDBY;
    case KEY_CHECK:
        return OPTION_CHECK;
    case KEY_TEST:
        return OPTION_TEST;
    case KEY_LIMIT:
        return OPTION_EVENTS;
    case KEY_SINCE:
    case KEY_MOVE:
        return OPTION_REPORT;
    case KEY_EXPECTED:
        return OPTION_EXPECTED;
    case KEY_DRY_RUN:
        return OPTION_DRY_RUN;
    case KEY_ALL:
        return OPTION_ALL;
    case KEY_AGAINST:
        return OPTION_AGAINST;
    case KEY_WATCH_LETTER:
    case KEY_WATCH:
        return OPTION_WATCH;
    case KEY_REVISION:
        return OPTION_REVISION;
    case KEY_DIRECTORY:
        return OPTION_DIRECTORY;
    case KEY_DAYS:
        return OPTION_DAYS;
    case KEY_FORCE:
        return OPTION_FORCE;
    case KEY_CLUSTER:
    case KEY_ROLE:
    case KEY_OWNER:
    case KEY_OUT:
    case KEY_NAME:
        return OPTION_ISSUE;
    default:
        return 0;
    }
}

bool client_is_own(const struct client_command *command, const struct argp_option *option) {
    return option->name != NULL && (command->options & client_option_bit(option->key)) != 0;
}

bool client_takes(const struct client_command *command, const struct argp_option *option) {
    return option->name != NULL && (command == NULL || client_option_bit(option->key) == 0 ||
                                    client_is_own(command, option));
}

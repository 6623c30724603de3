/* `evacuate` moves every service out of a region, with the same requests as the commands for single
 * moves. The command keeps no state of its own. If it is run again, it continues from the group's
 * status. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/advice.h"
#include "base/clock.h"
#include "base/text.h"
#include "commands.h"
#include "evacuation.h"
#include "views/views.h"

#define LOOK_EVERY_NS 300000000L

struct run {
    const struct options *options;
    struct session session;
    struct evacuation evacuation;
    json_t *status; /* the group's latest status document */
    char *reason;
    char command[ADVICE_SIZE]; /* the command line that continues the evacuation */
    bool is_screen;            /* progress is drawn as a table on a terminal */
    int maintenance;           /* exit code of the maintenance command; -1 if not sent */
};

/* --- Ctrl-C --- */

/* The signal handler prints how far the evacuation is. A signal may come at any moment, so there
 * are two buffers. `stands` points to the complete one while the other one is rewritten. */
static char standing[2][1 + EVACUATION_SAID_SIZE];
static const char *volatile stands;

static void on_signal(int number) {
    const char *text = stands;
    ssize_t written = write(STDERR_FILENO, text, strlen(text));
    (void)written;       /* perhaps the terminal is gone */
    (void)raise(number); /* ends the process after the handler has returned */
}

static void note_standing(const struct run *run) {
    char *text = stands == standing[0] ? standing[1] : standing[0];
    text[0] = '\n';
    evacuation_say(&run->evacuation, run->command, text + 1);
    stands = text;
}

static void catch_signals(void) {
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = (int)SA_RESETHAND};
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    (void)sigaction(SIGHUP, &action, NULL);
}

/* --- asking and sending --- */

static bool read_status(struct run *run, int *ret_exit) {
    json_t *status = ask_document(&run->session, "status", "", 0, ret_exit);
    if (status == NULL) {
        return false;
    }
    json_decref(run->status);
    run->status = status;
    evacuation_take_status(&run->evacuation, status);
    note_standing(run);
    return true;
}

/* Requests the service's move, or its dry run. Returns false if no node answered. */
static bool ask_evacuee(struct run *run, struct evacuee *evacuee, bool dry_run, int *ret_exit) {
    const struct options *options = run->options;
    Noctua__MoveRequest move = NOCTUA__MOVE_REQUEST__INIT;
    move.kind = evacuee->fails_over ? NOCTUA__MOVE_REQUEST__KIND__FAILOVER
                                    : NOCTUA__MOVE_REQUEST__KIND__SWITCHOVER;
    move.service = evacuee->name;
    /* The move goes to the region that the user saw. The rest of the plan may have changed since,
     * so no plan hash is sent. The group still checks the gates. */
    move.to = dry_run ? request_text(options->to) : evacuee->to;
    move.reason = run->reason;
    move.n_skip = options->skip_count;
    move.skip = (char **)options->skip;
    move.dry_run = dry_run;
    evacuee->tries += !dry_run;
    struct answer got =
        session_ask(&run->session, &move.base, dry_run ? ASK_LEADER : ASK_NEXT_COMMAND);
    if (got.reply == NULL) {
        *ret_exit = got.status;
        return false;
    }
    struct evacuation_answer answer = {.exit_code = got.status,
                                       .message = got.message,
                                       .reason = text_make_line(got.reply->reason),
                                       .command = text_make_line(got.reply->command),
                                       .document = got.document,
                                       .status = run->status,
                                       .dry_run = dry_run};
    evacuation_take_answer(evacuee, &answer);
    (void)answer_finish(&got);
    return true;
}

static bool set_maintenance(struct run *run, int *ret_exit) {
    Noctua__OverrideRequest wanted = NOCTUA__OVERRIDE_REQUEST__INIT;
    wanted.kind = NOCTUA__OVERRIDE_REQUEST__KIND__MAINTENANCE;
    wanted.region = run->evacuation.region;
    wanted.reason = run->reason;
    struct answer answer = session_ask(&run->session, &wanted.base, ASK_NEXT_COMMAND);
    if (answer.reply == NULL) {
        *ret_exit = answer.status;
        return false;
    }
    if (answer.status != EXIT_DONE) {
        (void)complain_with(answer.status, "no maintenance of %s: %s", run->evacuation.region,
                            answer.message);
    }
    run->maintenance = answer_finish(&answer);
    run->evacuation.in_maintenance = run->maintenance == EXIT_DONE;
    return true;
}

/* --- showing --- */

static void show(const struct run *run, view_function view) {
    output_result(run->options, evacuation_document(&run->evacuation), view);
    (void)fflush(stdout);
}

/* A pipe or a file gets one line when a move begins and one when it ends, in the format of
 * `watch`. */
static void tell_change(const struct evacuee *evacuee) {
    char now[CLOCK_TEXT_SIZE], took[CELL_SIZE];
    json_t *took_ms = json_integer((json_int_t)evacuee->took_ms);
    (void)clock_format_utc(clock_wall_ms(&clock_system), now);
    (void)printf("%.12s  %s  ", now + strlen("2026-11-23T"), evacuee->name);
    if (evacuee->state == EVACUEE_SKIPPED) {
        (void)printf("skipped: %s\n", evacuee->why);
    } else if (evacuee->state == EVACUEE_MOVED) {
        (void)printf("moved to %s in %s\n", evacuee->to, cell_duration(took_ms, took));
    } else {
        (void)printf("%s to %s\n", evacuee->fails_over ? "failover" : "switchover", evacuee->to);
    }
    json_decref(took_ms);
}

static void tell_changes(struct run *run) {
    for (uint32_t i = 0; i < run->evacuation.count; i++) {
        struct evacuee *evacuee = &run->evacuation.evacuees[i];
        bool begins = evacuee->state >= EVACUEE_MOVING && evacuee->told < EVACUEE_MOVING;
        bool ends = evacuee->state == EVACUEE_SKIPPED || evacuee->state == EVACUEE_MOVED;
        if (evacuee->state != evacuee->told && (begins || ends)) {
            tell_change(evacuee);
        }
        evacuee->told = evacuee->state;
    }
    (void)fflush(stdout);
}

#define LINES_BESIDE 3 /* counts, the table's head, the cursor */

static void show_on_screen(const struct run *run) {
    json_t *document = evacuation_document(&run->evacuation);
    unsigned height = screen_of(stdout).height;
    size_t rows = height > LINES_BESIDE ? height - LINES_BESIDE : SIZE_MAX;
    (void)fputs(SCREEN_HOME, stdout);
    view_evacuation_rows(document, rows, stdout);
    (void)fflush(stdout);
    json_decref(document);
}

static void show_progress(struct run *run) {
    if (run->is_screen) {
        show_on_screen(run);
    } else if (run->options->output == OUTPUT_TABLE) {
        tell_changes(run);
    }
}

/* --- the steps of the command --- */

static bool read_plans(struct run *run, int *ret_exit) {
    for (uint32_t i = 0; i < run->evacuation.count; i++) {
        struct evacuee *evacuee = &run->evacuation.evacuees[i];
        if (evacuee->state == EVACUEE_WAITS && !ask_evacuee(run, evacuee, true, ret_exit)) {
            return false;
        }
        evacuee->told = evacuee->state;
    }
    return true;
}

/* Shows the plans of all services, and asks once. Returns -1 to go on, or else the exit code. */
static int confirm(const struct run *run) {
    const struct options *options = run->options;
    const struct evacuation *evacuation = &run->evacuation;
    uint32_t waiting = evacuation_count(evacuation, EVACUEE_WAITS);
    uint32_t skipped = evacuation_count(evacuation, EVACUEE_SKIPPED);
    char purpose[64] = "put it into maintenance";
    if (evacuation->count == 0 && evacuation->in_maintenance && options->output == OUTPUT_TABLE) {
        (void)printf("%s serves nothing, and is in maintenance already\n", evacuation->region);
        return EXIT_DONE;
    }
    if (options->dry_run || !options->yes || options->output == OUTPUT_TABLE) {
        show(run, view_evacuation_plan);
    }
    if (options->dry_run || (skipped > 0 && skipped == evacuation->count)) {
        return skipped > 0 ? EXIT_STOPPED : EXIT_DONE;
    }
    if (waiting > 0) {
        (void)snprintf(purpose, sizeof purpose, "move %" PRIu32 " of %" PRIu32 " services", waiting,
                       evacuation->count);
    }
    if (!options->yes) {
        prose_print(output_for_words(options), "Once %s serves nothing, it goes into maintenance.",
                    evacuation->region);
    }
    return options->yes || ask_to_type(options, evacuation->region, purpose) ? -1 : EXIT_CANCELLED;
}

/* Begins as many moves as may be open at once. *ret_any tells whether any move began. */
static bool begin_moves(struct run *run, bool *ret_any, int *ret_exit) {
    struct evacuee *next = evacuation_next(&run->evacuation);
    *ret_any = false;
    while (next != NULL) {
        if (!ask_evacuee(run, next, false, ret_exit)) {
            return false;
        }
        if (next->state == EVACUEE_WAITS) {
            return true; /* the group's state has changed, so read its status first */
        }
        *ret_any = true;
        next = evacuation_next(&run->evacuation);
    }
    return true;
}

/* Begins and follows the moves. Returns -1 once every service has moved or was skipped, or else the
 * exit code. */
static int follow(struct run *run) {
    const struct options *options = run->options;
    uint64_t began_ms = clock_boottime_ms(&clock_system);
    int status = EXIT_INTERNAL;
    for (;;) {
        bool any = false;
        if (!read_status(run, &status)) {
            return status;
        }
        /* A maintenance makes the group ignore the region's failures, and forbids moves back to the
         * region. So set it only after the users of every service have left. */
        if (evacuation_is_empty(&run->evacuation) && !run->evacuation.in_maintenance &&
            run->maintenance < 0 && !set_maintenance(run, &status)) {
            return status;
        }
        show_progress(run);
        if (evacuation_is_over(&run->evacuation)) {
            return -1;
        }
        if (options->wait_ms > 0 &&
            clock_boottime_ms(&clock_system) - began_ms >= options->wait_ms) {
            return EXIT_STILL_RUNNING;
        }
        if (!begin_moves(run, &any, &status)) {
            return status;
        }
        if (!any) {
            (void)nanosleep(&(struct timespec){.tv_nsec = LOOK_EVERY_NS}, NULL);
        }
    }
}

static int conclude(const struct run *run) {
    const struct evacuation *evacuation = &run->evacuation;
    FILE *to = output_for_words(run->options);
    if (evacuation_count(evacuation, EVACUEE_SKIPPED) > 0) {
        (void)fprintf(stderr, "noctuactl: %s", stands + 1);
        return EXIT_STOPPED;
    }
    if (evacuation->in_maintenance) {
        prose_print(to, "%s serves nothing any more. It stays in maintenance until: %s",
                    evacuation->region, ADVICE(unmaintenance, evacuation->region));
        return EXIT_DONE;
    }
    return run->maintenance;
}

static int evacuate(struct run *run) {
    int status = EXIT_INTERNAL;
    if (!read_status(run, &status)) {
        return status;
    }
    if (check_region(run->status, run->evacuation.region) != EXIT_DONE) {
        return EXIT_USAGE;
    }
    /* Automation may have moved some of them meanwhile. */
    if (!read_plans(run, &status) || !read_status(run, &status)) {
        return status;
    }
    status = confirm(run);
    if (status >= 0) {
        return status;
    }
    catch_signals();
    status = follow(run);
    if (status >= 0) {
        (void)fprintf(stderr, "%s", stands + 1);
        return status;
    }
    (void)fputs(run->is_screen ? SCREEN_HOME : "", stdout);
    show(run, view_evacuation);
    return conclude(run);
}

int run_evacuate(const struct options *options) {
    struct options own = *options;
    struct run run = {.options = &own, .session = {.options = &own}, .maintenance = -1};
    char skips[REASON_SIZE] = "";
    own.id = NULL; /* the group's status shows what an earlier run began */
    for (uint32_t i = 0; i < options->skip_count; i++) {
        (void)TEXT_APPEND(skips, "%s ", options->skip[i]);
    }
    evacuation_init(&run.evacuation, options->arguments[0]);
    (void)snprintf(run.command, sizeof run.command, "%s",
                   ADVICE(evacuate, run.evacuation.region, options->to == NULL ? "" : options->to,
                          skips, options->reason == NULL ? "" : options->reason));
    char usual_reason[REASON_SIZE] = "";
    (void)TEXT_APPEND(usual_reason, "evacuation of %s", run.evacuation.region);
    run.reason = options->reason != NULL ? request_text(options->reason) : usual_reason;
    run.is_screen = options->output == OUTPUT_TABLE && isatty(STDOUT_FILENO) != 0;
    int status = evacuate(&run);
    json_decref(run.status);
    evacuation_finish(&run.evacuation);
    session_end(&run.session);
    return status;
}

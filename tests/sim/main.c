/* noctua-sim: runs worlds from seeds. One process a batch of seeds, so that what dead nodes leave
 * behind goes with it. */
#include <errno.h>
#include <getopt.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/text.h"
#include "kinds/month.h"
#include "pairs.h"
#include "rerun.h"
#include "shrink.h"
#include "world.h"

#define BATCH_DEFAULT 20
#define SEED_SECONDS_DEFAULT 300

static const char help[] =
    "usage: noctua-sim [--seed N] [--seeds N] [--jobs N] [--seconds N] [--trace]\n"
    "                  [--batch N] [--shrink] [--with FEATURE,...] [--without FAULT,...] "
    "[--small]\n"
    "                  [--set] [--month] [--ready] [--story NAME] [--salt N] [--staged NAME]\n"
    "                  [--wild] [--loss] [--rivals] [--old-features]\n"
    "                  [--all-pairs] [--random-rule] [--without-standings]\n"
    "                  [--nights] [--plain] [--on-call] [--level N] [--limits] [--trace-all]\n"
    "                  [--long-lag] [--cooldown S] [--tries S] [--bad-rule NAME] [--screens] "
    "[--agreement]\n"
    "Worlds with seeds from --seed (1) on, each with faults for --seconds (300) of its own time.\n"
    "Each process runs --batch (20) of them, and ends with the first that is broken.\n"
    "--shrink looks for a smaller mix of faults that breaks the world of --seed as well, and "
    "prints\n"
    "the --without, --small (three nodes, one service) and --salt (another course) that make it.\n"
    "--set: in each world there is a replica set, which fails, and hardly anything else does.\n"
    "--with: each world has these features; README.md lists them.\n"
    "--old-features: no world draws `databases` or a later feature, as when the named seeds were "
    "found.\n"
    "--wild: no world is calm; nodes, disks and links fail more often.\n"
    "--all-pairs: the run fails unless every possible pair of features and faults has met.\n"
    "--without-standings: the judge of standings is off, so that mutants reach other judges.\n"
    "--random-rule: while the faults last, the leader's rule for moves answers at random.\n"
    "--level: the group begins at that feature level.\n"
    "--month: thirty days (--seconds behind it: fewer) of schedules; little else happens.\n"
    "--ready: one or two faults last, `ready` is asked, and the active region dies.\n"
    "--loss: the group is lost for good, and is recovered or restored from a backup.\n"
    "--rivals: the same, but old nodes live on, and more than one group is made.\n"
    "--nights: regions fail at random, and the score judges by what users get. With --plain home\n"
    "only dies, or nothing happens. --level keeps the group at that feature level. --limits lists\n"
    "every fault, also those that a limit forces. --trace-all adds the nodes' logs to the trace.\n"
    "--screens: the trace also has every value of the documents that people read.\n"
    "--agreement: those documents and the alarms must agree on what happens next.\n"
    "--tries: in each night, somebody tries the standby every S seconds; 0 plays the same nights\n"
    "without tries.\n"
    "--bad-rule: the rule for moves is bad on purpose, in a way that README.md names.\n"
    "--on-call: in each night, somebody types the command of the newest page.\n"
    "--long-lag: in each night, the replica set's `max_lag` is two minutes.\n"
    "--story: regions fail in part, and users judge; `all`, or a name from README.md.\n"
    "--staged: in each world people and faults bring one moment about, again and again.\n"
    "Ctrl-C ends a run after the worlds that have begun, with its table; a second one at once.\n"
    "Exit status: 0 all held, 1 one was broken, 2 usage.\n";

struct totals {
    uint64_t counts[SIM_FAULT_COUNT];
    struct wish_count wishes[WISH_COUNT];
    uint64_t simulated_s, worlds;
    uint64_t demanded, latched, skipped[LAST_FAILURE_SKIP_COUNT]; /* by last failures */
    struct ready_counts ready;
    struct story_counts stories;
    struct score_counts score;
    struct users_counts users;
    struct pairs pairs;
};

static bool wants_all_pairs;

static void add_counts(struct totals *totals, const uint64_t counts[SIM_FAULT_COUNT],
                       const struct wish_count wishes[WISH_COUNT]) {
    for (int i = 0; i < SIM_FAULT_COUNT; i++) {
        totals->counts[i] += counts[i];
    }
    for (int i = 0; i < WISH_COUNT; i++) {
        totals->wishes[i].asked += wishes[i].asked;
        totals->wishes[i].accepted += wishes[i].accepted;
    }
}

static void add_demands(struct totals *totals, uint64_t demanded, uint64_t latched,
                        const uint64_t skipped[LAST_FAILURE_SKIP_COUNT]) {
    totals->demanded += demanded;
    totals->latched += latched;
    for (int i = 0; i < LAST_FAILURE_SKIP_COUNT; i++) {
        totals->skipped[i] += skipped[i];
    }
}

static uint64_t number(const char *text) {
    uint64_t value = 0;
    if (!text_to_u64(text, 0, UINT64_MAX, &value)) {
        (void)fprintf(stderr, "noctua-sim: '%s' is no number\n%s", text, help);
        exit(2);
    }
    return value;
}

static void leave_out(char *list, struct sim_options *options) {
    for (char *name = strtok(list, ","); name != NULL; name = strtok(NULL, ",")) {
        int i = 0;
        while (i < SIM_FAULT_COUNT && !text_equal(sim_fault_text((enum sim_fault)i), name)) {
            i++;
        }
        if (i == SIM_FAULT_COUNT) {
            (void)fprintf(stderr, "noctua-sim: there is no fault '%s'; a run's table has them\n",
                          name);
            exit(2);
        }
        if (sim_fault_is_outcome((enum sim_fault)i)) {
            (void)fprintf(stderr, "noctua-sim: '%s' only comes of others\n", name);
            exit(2);
        }
        options->without[i] = true;
    }
}

static void force_features(char *list, struct sim_options *options) {
    for (char *name = strtok(list, ","); name != NULL; name = strtok(NULL, ",")) {
        enum world_feature feature = feature_named(name);
        if (feature == WITH_NOTHING || !features_fit(options->with | UINT32_C(1) << feature)) {
            (void)fprintf(
                stderr,
                "noctua-sim: '%s' is no feature, or excludes another one; README.md lists them\n",
                name);
            exit(2);
        }
        options->with |= UINT32_C(1) << feature;
    }
}

static enum sim_staging staging_named(const char *name) {
    for (int i = 0; i < STAGING_COUNT; i++) {
        if (text_equal(sim_staging_text((enum sim_staging)i), name)) {
            return (enum sim_staging)i;
        }
    }
    (void)fprintf(stderr, "noctua-sim: nothing is staged that is called '%s'\n", name);
    exit(2);
}

static enum story_kind story_of(const char *name) {
    if (story_named(name) == STORY_NONE) {
        (void)fprintf(stderr, "noctua-sim: no story is called '%s'; README.md has them\n", name);
        exit(2);
    }
    return story_named(name);
}

static enum bad_rule bad_rule_of(const char *word) {
    enum bad_rule rule = bad_rule_named(word);
    if (rule == BAD_RULE_NONE) {
        (void)fprintf(stderr, "noctua-sim: there is no bad rule \"%s\"\n", word);
        exit(2);
    }
    return rule;
}

static uint32_t level_of(const char *text) {
    uint64_t level = number(text);
    if (level < FEATURE_LEVEL_FLOOR || level > FEATURE_LEVEL_NEWEST) {
        (void)fprintf(stderr, "noctua-sim: --level takes the levels from %d to %d\n",
                      FEATURE_LEVEL_FLOOR, FEATURE_LEVEL_NEWEST);
        exit(2);
    }
    return (uint32_t)level;
}

static void run_one(const struct sim_options *options, struct totals *totals) {
    static struct sim sim;
    rerun_watch(options);
    world_create(&sim, options);
    world_run(&sim);
    add_counts(totals, sim.counts, sim.wishes);
    add_demands(totals, sim.last_failure.demanded, sim.last_failure.latched,
                sim.last_failure.skipped);
    ready_add_counts(&totals->ready, &sim.ready);
    story_add_counts(&totals->stories, &sim.stories);
    score_add_counts(&totals->score, &sim.score);
    judge_users_add_counts(&totals->users, &sim.users.counts);
    pairs_add_world(&totals->pairs, &sim);
    totals->simulated_s += sim.now_us / SIM_SECOND;
    totals->worlds++;
    world_destroy(&sim);
}

static struct batch {
    const struct totals *totals;
    int pipe;
} batch;

/* Also when a world of it was broken. */
static void report_batch(void) {
    (void)!write(batch.pipe, batch.totals, sizeof *batch.totals);
}

static volatile sig_atomic_t interrupted;

/* Once: no more worlds begin, and the table is of those that have. Twice: at once. */
static void on_interrupt(int number) {
    interrupted = 1;
    (void)signal(number, SIG_DFL);
}

/* In a process of its own; what it counted comes back through the pipe. */
static pid_t start_batch(struct sim_options options, uint64_t count, int *ret_pipe) {
    int ends[2];
    if (pipe(ends) != 0) {
        perror("noctua-sim: pipe");
        exit(2);
    }
    (void)fflush(stdout); /* or the child says it again */
    pid_t child = fork();
    if (child != 0) {
        (void)close(ends[1]);
        *ret_pipe = ends[0];
        return child;
    }
    (void)signal(SIGINT, SIG_IGN); /* a terminal sends it to all */
    static struct totals totals;
    batch = (struct batch){&totals, ends[1]};
    (void)atexit(report_batch);
    for (uint64_t i = 0; i < count; i++) {
        run_one(&options, &totals);
        options.seed++;
    }
    exit(0);
}

static void print_faults(const struct sim_options *options, const struct totals *totals) {
    static const char *const wish_texts[] = {
#define X(name, text) text,
        PEOPLE_WISH_TABLE(X)
#undef X
    };
    (void)printf("%-17s %12s\n", "FAULT", "TIMES");
    for (int i = 0;
         i < (options->of_loss || options->of_rivals ? SIM_FAULT_COUNT : SIM_FIRST_OF_LOSS); i++) {
        (void)printf("%-17s %12llu%s\n", sim_fault_text((enum sim_fault)i),
                     (unsigned long long)totals->counts[i],
                     totals->counts[i] == 0 ? "  NEVER MET" : "");
    }
    (void)printf("%-17s %12s %12s\n", "OPERATORS ASK", "TIMES", "ACCEPTED");
    for (int i = 0; i < WISH_COUNT; i++) {
        if (i == WISH_PREPARE && totals->wishes[i].asked == 0) {
            continue; /* of latches alone */
        }
        (void)printf("%-17s %12llu %12llu%s\n", wish_texts[i],
                     (unsigned long long)totals->wishes[i].asked,
                     (unsigned long long)totals->wishes[i].accepted,
                     totals->wishes[i].accepted == 0 ? "  NEVER MET" : "");
    }
    last_failure_print(totals->demanded, totals->latched, totals->skipped);
}

/* Returns how much is broken, with the goals that only the totals show. */
static uint64_t print_totals(const struct sim_options *options, const struct totals *totals,
                             double seconds, uint64_t broken) {
    if (options->of_night) {
        broken += score_print(&totals->score);
    } else if (options->of_ready) {
        broken += ready_print(&totals->ready);
    } else if (options->story != STORY_NONE) {
        broken += story_print(&totals->stories);
    } else {
        print_faults(options, totals);
        broken += pairs_print(&totals->pairs, wants_all_pairs) > 0 && wants_all_pairs;
    }
    if (!options->of_night) {
        judge_users_print(&totals->users);
    }
    (void)printf("%llu worlds, %llu simulated seconds in %.1f s (%.0f a second); %llu broken\n",
                 (unsigned long long)totals->worlds, (unsigned long long)totals->simulated_s,
                 seconds, (double)totals->simulated_s / seconds, (unsigned long long)broken);
    return broken;
}

static double now_s(void) {
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

struct job {
    pid_t child;
    int pipe;
};

static void reap(struct job *jobs, uint64_t job_count, struct totals *totals, uint64_t *broken) {
    int status = 0;
    pid_t ended = wait(&status);
    for (uint64_t j = 0; j < job_count; j++) {
        if (jobs[j].child == ended) {
            struct totals part;
            if (read(jobs[j].pipe, &part, sizeof part) == (ssize_t)sizeof part) {
                add_counts(totals, part.counts, part.wishes);
                add_demands(totals, part.demanded, part.latched, part.skipped);
                ready_add_counts(&totals->ready, &part.ready);
                story_add_counts(&totals->stories, &part.stories);
                score_add_counts(&totals->score, &part.score);
                judge_users_add_counts(&totals->users, &part.users);
                pairs_add(&totals->pairs, &part.pairs);
                totals->simulated_s += part.simulated_s;
                totals->worlds += part.worlds;
            }
            *broken += !WIFEXITED(status) || WEXITSTATUS(status) != 0;
            if (WIFSIGNALED(status)) {
                (void)printf("a batch ended by signal %d\n", WTERMSIG(status));
            }
            (void)close(jobs[j].pipe);
            jobs[j].child = 0;
        }
    }
}

/* Memory in large pages: a world touches so much of it, for so short a time, that taking it page by
 * page costs a sixth of all time. glibc reads its settings before main(). */
static void take_large_pages(char **argv) {
    static const char name[] = "GLIBC_TUNABLES";
    if (getenv(name) == NULL && setenv(name, "glibc.malloc.hugetlb=1", 0) == 0) {
        (void)execv("/proc/self/exe", argv); /* goes on as it is where that fails */
    }
}

int main(int argc, char **argv) {
    static const struct option long_options[] = {
        {"seed", required_argument, NULL, 's'},
        {"seeds", required_argument, NULL, 'n'},
        {"jobs", required_argument, NULL, 'j'},
        {"seconds", required_argument, NULL, 't'},
        {"batch", required_argument, NULL, 'b'},
        {"shrink", no_argument, NULL, 'k'},
        {"without", required_argument, NULL, 'w'},
        {"small", no_argument, NULL, 'm'},
        {"set", no_argument, NULL, 'o'},
        {"salt", required_argument, NULL, 'a'},
        {"with", required_argument, NULL, 'W'},
        {"wild", no_argument, NULL, 'i'},
        {"all-pairs", no_argument, NULL, 'p'},
        {"staged", required_argument, NULL, 'g'},
        {"trace", no_argument, NULL, 'v'},
        {"month", no_argument, NULL, 'M'},
        {"help", no_argument, NULL, 'h'},
        {"ready", no_argument, NULL, 'R'},
        {"loss", no_argument, NULL, 'L'},
        {"rivals", no_argument, NULL, '2'},
        {"story", required_argument, NULL, 'S'},
        {"without-standings", no_argument, NULL, 'q'},
        {"random-rule", no_argument, NULL, 'r'},
        {"nights", no_argument, NULL, 'N'},
        {"plain", no_argument, NULL, 'P'},
        {"on-call", no_argument, NULL, 'O'},
        {"tries", required_argument, NULL, 'Y'},
        {"cooldown", required_argument, NULL, 'C'},
        {"long-lag", no_argument, NULL, 'G'},
        {"level", required_argument, NULL, 'l'},
        {"limits", no_argument, NULL, 'I'},
        {"trace-all", no_argument, NULL, 'V'},
        {"screens", no_argument, NULL, 'e'},
        {"agreement", no_argument, NULL, 'A'},
        {"old-features", no_argument, NULL, 'D'},
        {"bad-rule", required_argument, NULL, 'B'},
        {NULL, 0, NULL, 0},
    };
    take_large_pages(argv);
    struct sim_options options = {.seed = 1, .seconds = SEED_SECONDS_DEFAULT};
    uint64_t seeds = 1;
    uint64_t job_count = 1;
    uint64_t batch_size = BATCH_DEFAULT;
    bool shrinks = false;
    int option;
    while ((option = getopt_long(argc, argv, "", long_options, NULL)) != -1) {
        switch (option) {
        case 's':
            options.seed = number(optarg);
            break;
        case 'n':
            seeds = number(optarg);
            break;
        case 'j':
            job_count = number(optarg);
            break;
        case 't':
            options.seconds = number(optarg);
            break;
        case 'k':
            shrinks = true;
            break;
        case 'w':
            leave_out(optarg, &options);
            break;
        case 'm':
            options.small = true;
            break;
        case 'o':
            options.of_set = true;
            break;
        case 'W':
            force_features(optarg, &options);
            break;
        case 'Y':
            options.has_tries = true;
            options.tries_s = number(optarg);
            options.with |= WITH(CAPACITY);
            break;
        case 'C':
            options.cooldown_s = number(optarg);
            break;
        case 'D':
            options.has_old_features = true;
            break;
        case 'i':
            options.wild = true;
            break;
        case 'q':
            options.without_standings = true;
            break;
        case 'B':
            options.bad_rule = bad_rule_of(optarg);
            break;
        case 'r':
            options.has_random_rule = true;
            break;
        case 'p':
            wants_all_pairs = true;
            break;
        case 'M':
            options.month = true;
            options.seconds = MONTH_SECONDS;
            break;
        case 'R':
            options.of_ready = true;
            break;
        case '2':
            options.of_rivals = true;
            break;
        case 'L':
            options.of_loss = true;
            break;
        case 'S':
            options.story = story_of(optarg);
            break;
        case 'a':
            options.salt = (uint32_t)number(optarg);
            break;
        case 'g':
            options.staging = staging_named(optarg);
            options.of_night = options.of_night || night_is_staged(options.staging);
            break;
        case 'b':
            batch_size = number(optarg);
            batch_size += batch_size == 0;
            break;
        case 'N':
            options.of_night = true;
            batch_size = 1; /* a broken invariant would end the rest of a batch */
            break;
        case 'P':
            options.is_plain = true;
            break;
        case 'O':
            options.has_on_call = true;
            break;
        case 'G':
            options.has_long_lag = true;
            break;
        case 'l':
            options.level = level_of(optarg);
            break;
        case 'I':
            options.lists_limits = true;
            break;
        case 'e':
            options.trace = options.traces_screens = true;
            break;
        case 'A':
            options.judges_agreement = true;
            break;
        case 'V':
            options.trace = options.traces_all = true;
            break;
        case 'v':
            options.trace = true;
            break;
        default:
            (void)fputs(help, option == 'h' ? stdout : stderr);
            return option == 'h' ? 0 : 2;
        }
    }
    (void)mallopt(M_MMAP_THRESHOLD, 1 << 20);  /* as noctuad does: main.c */
    (void)mallopt(M_TRIM_THRESHOLD, 64 << 20); /* what one world frees the next one takes */
    (void)setenv("AWS_ACCESS_KEY_ID", "AKIDEXAMPLE", 1);
    (void)setenv("AWS_SECRET_ACCESS_KEY", "secret", 1);
    (void)unsetenv("NOTIFY_SOCKET");
    struct totals totals = {.worlds = 0};
    uint64_t broken = 0;
    double begun = now_s();
    if (shrinks) {
        return shrink(&options) ? 1 : 0;
    }
    if (seeds == 1) {
        run_one(&options, &totals);
        return print_totals(&options, &totals, now_s() - begun, 0) > 0;
    }
    job_count = job_count == 0 ? 1 : job_count > 64 ? 64 : job_count;
    struct job jobs[64] = {{0, 0}};
    uint64_t left = seeds;
    uint64_t running = 0;
    double said = begun;
    (void)signal(SIGINT, on_interrupt);
    while (true) {
        left = interrupted ? 0 : left;
        if (left == 0 && running == 0) {
            break;
        }
        for (uint64_t j = 0; j < job_count && left > 0; j++) {
            if (jobs[j].child == 0) {
                uint64_t count = left < batch_size ? left : batch_size;
                jobs[j].child = start_batch(options, count, &jobs[j].pipe);
                options.seed += count;
                left -= count;
                running++;
            }
        }
        reap(jobs, job_count, &totals, &broken);
        running--;
        if (now_s() - said > 10) {
            said = now_s();
            (void)printf("... %llu of %llu worlds, %llu broken\n",
                         (unsigned long long)totals.worlds, (unsigned long long)seeds,
                         (unsigned long long)broken + totals.score.broken);
            (void)fflush(stdout);
        }
    }
    return print_totals(&options, &totals, now_s() - begun, broken) > 0;
}

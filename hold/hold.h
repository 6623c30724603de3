/* noctua-hold runs a command only while its region holds a service's lease. It is one static
 * program that shares no code with the nodes, so that it runs in any container.
 *
 *   options.c    the command line
 *   answer.c     what a node's HTTP answer says
 *   addresses.c  one thread for each node, which looks its name up
 *   nodes.c      one thread for each node, which asks for the lease every second
 *   processes.c  what /proc says about other processes
 *   family.c     the command and all processes that descend from it
 *   signals.c    passes a supervisor's signals on to the command, each once
 *   terminal.c   lends the terminal to a command that needs it
 *   systemd.c    speaks to systemd for a unit with Type=notify
 *   sockets.c    passes on the sockets that systemd has opened for the unit
 *   log.c        the log
 *   main.c       when the command is started and stopped
 *
 * All times are CLOCK_BOOTTIME in milliseconds, which goes on while the machine sleeps. */
#ifndef HOLD_H
#define HOLD_H

#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>

#define HOLD_NODE_MAX 9
#define HOLD_EXIT_USAGE 2
#define HOLD_EXIT_NOT_DONE 75 /* EX_TEMPFAIL */
#define HOLD_TEXT_SIZE 256
/* The command starts only while this much more than the grace is left of the lease. */
#define HOLD_START_MARGIN_MS 3000
#define HOLD_EMERGENCY_VARIABLE "NOCTUA_EMERGENCY"

uint64_t now_ms(void);

/* --- options.c --- */

struct hold_node {
    char host[HOLD_TEXT_SIZE], port[6];
};

/* Which processes get SIGTERM when the lease ends. */
enum hold_audience {
    HOLD_TO_WORKERS, /* see family_stop_workers */
    HOLD_TO_GROUP,   /* the command's whole process group */
    HOLD_TO_SCRIPT,  /* the command alone, even if it is a shell */
};

struct hold_options {
    const char *service, *region;
    struct hold_node nodes[HOLD_NODE_MAX];
    uint32_t node_count;
    uint64_t grace_ms;
    bool is_once;
    enum hold_audience audience;
    bool is_emergency; /* HOLD_EMERGENCY_VARIABLE names this region */
    char **command;
};

/* Exits after --help, --version or a mistake. */
void options_parse(int argc, char **argv, struct hold_options *ret);

/* --- answer.c --- */

#define ANSWER_SIZE 8192 /* with the headers that a proxy may add */

struct answer {
    unsigned status;
    /* The node has lately heard from a quorum, or says that it hasn't. A proxy says neither. */
    bool is_fresh, is_stale;
    bool has_length;
    uint64_t length_ms;            /* of the service's lease; 0 if the service has none */
    uint64_t epoch, expires_in_ms; /* 0 unless the lease is granted */
    char line[80];                 /* the body's first line, in printable characters */
};

/* `text` is all that the node has sent. Returns false unless that is a whole HTTP answer. */
bool answer_parse(const char *text, struct answer *ret);

/* --- addresses.c --- */

#define ADDRESS_MAX 8 /* further addresses of one name aren't tried */

struct addresses {
    uint32_t count;
    struct sockaddr_storage each[ADDRESS_MAX];
    socklen_t sizes[ADDRESS_MAX];
    const char *trouble; /* why there are none */
};

/* Returns false if a thread can't be started. */
bool addresses_start(const struct hold_options *options);
/* Returns the node's last known addresses. Waits only for the first lookup. */
struct addresses addresses_read(uint32_t node);
/* Says that the node doesn't answer, so its name should soon be looked up again. */
void addresses_doubt(uint32_t node);

/* --- nodes.c --- */

/* What the nodes have answered so far. */
struct lease {
    uint64_t until_ms, epoch;
    /* These two are known only with --once, or in an emergency. */
    bool is_elsewhere; /* a node with a quorum names another region as active, and none this one */
    bool has_quorum;   /* a node with a quorum names an active region */
    bool is_mistaken;  /* every node that answers finds a fault in the options */
    char trouble[HOLD_TEXT_SIZE]; /* why a node grants nothing */
};

void nodes_start(const struct hold_options *given);
struct lease nodes_read_lease(void);

/* --- processes.c --- */

struct process {
    pid_t pid, parent, group;
    char state; /* as ps shows it; 0 if the process is gone */
};

struct process_list {
    struct process *each;
    size_t count;
};

/* Lists all processes; the caller frees `each`. Returns false if /proc can't tell, or not before
 * `until_ms`. */
bool process_list_all(uint64_t until_ms, struct process_list *ret);
bool process_is_shell(pid_t pid);
/* Returns the inode of the pipe that is this file descriptor of the process, or 0. */
ino_t process_pipe(pid_t pid, int descriptor);
bool process_is_descendant(pid_t pid); /* of this process */
bool process_runs(pid_t pid);          /* it is neither stopped nor dead */

/* --- family.c --- */

#define FAMILY_TOLD_MAX 1024 /* further processes get only SIGKILL */

/* A running command. */
struct family {
    pid_t main; /* also the ID of the command's process group */
    /* The processes that have got SIGTERM. Many workers take a second one as an order to drop their
     * jobs. */
    pid_t told[FAMILY_TOLD_MAX];
    uint32_t told_count;
    bool is_all_told;
    bool has_passed_sigterm; /* a supervisor's, to the main process */
};

/* Starts the command in a process group of its own, with the signal mask `mask`. Returns its id. */
pid_t family_start(char **command, uint64_t epoch, const sigset_t *mask);
/* Collects the children that have ended. If `main` is among them, stores its exit status as a shell
 * would. Returns false if no child is left. */
bool family_reap(pid_t main, int *ret_status);
/* Sends a signal to the main process alone. */
void family_signal(struct family *family, int number);
/* Sends SIGTERM to the worker's main process, which may be behind shells, but not to its pool. A
 * process that has lost its parent counts as a main process too. Returns by `kill_ms`. */
void family_stop_workers(struct family *family, uint64_t kill_ms);
/* Sends SIGTERM to the main process alone. Call it before the other two, and only once. */
void family_stop_script(struct family *family);
void family_stop_group(struct family *family);
/* Kills every descendant of this process, which must be a subreaper, and waits for their ends.
 * Returns false if one has survived. */
bool family_kill(pid_t main, int *ret_status);

/* --- signals.c --- */

/* The signals that the keeper has got, and hasn't passed on yet. */
struct signals {
    pid_t supervisor; /* the process that has started noctua-hold */
    bool is_in_unit;  /* of systemd */
    bool asks_to_end; /* SIGTERM, SIGINT or SIGQUIT has come */
    struct waiting_signal {
        uint64_t due_ms; /* 0 if the signal doesn't wait */
        bool has_reached_all;
    } waiting[NSIG];
};

/* The first process uses this for each signal that it gets. */
void signals_hand_to_keeper(pid_t keeper, int number);
/* Waits for a moment, and notes a signal that comes meanwhile. All signals must be blocked. */
void signals_pause(struct signals *signals);
/* Sends the command the signals that are due. If `family` is NULL, drops them. */
void signals_pass_on(struct signals *signals, struct family *family);

/* --- terminal.c --- */

/* `owner` is the process group of noctua-hold's first process. Call the first function often while
 * the command runs, and the second when it has ended. */
void terminal_attend(pid_t owner, pid_t main);
void terminal_take_back(pid_t owner, pid_t main);

/* --- systemd.c --- */

/* If systemd awaits notifications, returns the socket on which the first process gets those of the
 * command and the keeper, and names that socket in the environment. Otherwise returns -1. */
int systemd_open(void);
/* In the first process: passes on what the socket has got, and feeds the watchdog if the command
 * can't. Returns within how many milliseconds to call again, or -1. */
int systemd_relay(void);
/* In the keeper: says that the command is being stopped, waits for the lease, or starts. */
void systemd_tell_stopping(void);
void systemd_tell_waiting(const char *status);
void systemd_tell_running(void);

/* --- sockets.c --- */

#define SOCKETS_VARIABLE_MAX 2

/* In the first process, before any thread exists: notes whether systemd's sockets are meant for
 * this process, and removes the variables that name a process from the environment. */
void sockets_claim(void);
/* In the command's process, before exec: stores the variables that give it those sockets, if any.
 */
void sockets_pass_on(char *ret_variables[SOCKETS_VARIABLE_MAX]);

/* --- log.c --- */

/* A thread writes the log, because standard error may block. */
bool log_start(void);
__attribute__((format(printf, 1, 2))) void say(const char *format, ...);
/* Waits a little for the last lines. */
void log_finish(void);

#endif

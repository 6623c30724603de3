/* noctua-hold runs a command only while its region holds a service's lease. It is one static
 * program that shares no code with the nodes, so that it runs in any container.
 *
 *   options.c  the command line
 *   answer.c   what a node's HTTP answer says
 *   nodes.c    one thread for each node, which asks for the lease every second
 *   family.c   the command and all processes that descend from it
 *   main.c     when the command is started and stopped
 *
 * All times are CLOCK_BOOTTIME in milliseconds, which goes on while the machine sleeps. */
#ifndef HOLD_H
#define HOLD_H

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define HOLD_NODE_MAX 9
#define HOLD_EXIT_USAGE 2
#define HOLD_EXIT_NOT_DONE 75 /* EX_TEMPFAIL */
#define HOLD_TEXT_SIZE 256
/* The command starts only while this much more than the grace is left of the lease. */
#define HOLD_START_MARGIN_MS 3000

struct hold_node {
    char host[HOLD_TEXT_SIZE], port[6];
};

struct hold_options {
    const char *service, *region;
    struct hold_node nodes[HOLD_NODE_MAX];
    uint32_t node_count;
    uint64_t grace_ms;
    bool is_once;
    char **command;
};

/* Exits after --help, --version or a mistake. */
void options_parse(int argc, char **argv, struct hold_options *ret);

struct answer {
    unsigned status;
    bool is_fresh; /* the node has lately heard from a quorum */
    bool has_length;
    uint64_t length_ms;            /* of the service's lease; 0 if the service has none */
    uint64_t epoch, expires_in_ms; /* 0 unless the lease is granted */
    char line[80];                 /* the body's first line, in printable characters */
};

/* `text` is all that the node has sent. Returns false unless that is a whole answer of Noctua's. */
bool answer_parse(const char *text, struct answer *ret);

/* What the nodes have answered so far. */
struct lease {
    uint64_t until_ms, epoch;
    bool is_elsewhere; /* --once: a node names another region as active, and none this one */
    bool is_mistaken;  /* every node that answers finds a fault in the options */
    char trouble[HOLD_TEXT_SIZE]; /* why a node grants nothing */
};

uint64_t now_ms(void);
void nodes_start(const struct hold_options *given);
struct lease nodes_read_lease(void);

/* Starts the command in a process group of its own, with the signal mask `mask`. Returns its id. */
pid_t family_start(char **command, uint64_t epoch, const sigset_t *mask);
/* Collects the children that have ended. If `main` is among them, stores its exit status as a shell
 * would. Returns false if no child is left. */
bool family_reap(pid_t main, int *ret_status);
/* Kills every descendant of this process, which must be a subreaper, and waits half a second for
 * their ends. Returns false if one has survived. */
bool family_kill(pid_t main, int *ret_status);

#endif

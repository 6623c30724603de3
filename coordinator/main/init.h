/* The first process of a container. */
#ifndef MAIN_INIT_H
#define MAIN_INIT_H

/* Forks, so it must come before the first thread. Returns only in the child, which is the daemon.
 * The parent exits with the daemon's status, or with 128 and the signal that ended the daemon. */
void init_fork_daemon(void);

#endif

/* What program_start hands over to the runner: its record as descriptor 3, and these arguments. The
 * environment is the program's. */
#ifndef PROGRAM_RUNNER_H
#define PROGRAM_RUNNER_H

#define RUNNER_NAME "noctua-program" /* its argv[0], by which the executable knows what to be */
#define RUNNER_RECORD_FD 3
#define RUNNER_INTERRUPT_SIGNAL SIGUSR1 /* as SIGTERM, but the container ends */

/* The program's path, then its arguments. */
enum { RUNNER_ID = 1, RUNNER_DATA, RUNNER_TIMEOUT_MS, RUNNER_PROGRAM };

#endif

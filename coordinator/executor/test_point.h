/* Test points are named instants of a move at which a test can make the process kill or stop
 * itself. They let tests crash the real program at every boundary. In shipped builds they compile
 * to nothing.
 *
 * The environment variable NOCTUA_TEST_POINT names a file that contains "NAME kill" or "NAME stop",
 * optionally followed by " N" for the N-th time that the process reaches the point. A test creates
 * the file by a rename. A process deletes the file before it acts, so only one process acts. */
#ifndef EXECUTOR_TEST_POINT_H
#define EXECUTOR_TEST_POINT_H

#include "core/command.h"

#ifdef NOCTUA_TEST_POINTS
void test_point(const char *name);
/* The test point after the commit of an entry: "after-intent", "after-switch" and so on. */
void test_point_committed(enum command_kind kind);
#define TEST_POINT(name) test_point(name)
#define TEST_POINT_COMMITTED(kind) test_point_committed(kind)
#else
#define TEST_POINT(name) ((void)0)
#define TEST_POINT_COMMITTED(kind) ((void)0)
#endif

#endif

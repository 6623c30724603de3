/* A test point is a named place in the code of a move, at which a test can make the process kill or
 * stop itself. So tests can crash the real program between any two actions of a move. In shipped
 * builds, test points compile to nothing.
 *
 * The environment variable NOCTUA_TEST_POINT names a file that contains "NAME kill" or "NAME stop".
 * An optional " N" after that makes the process act only when it reaches the point for the N-th
 * time. A test creates the file by a rename. A process deletes the file before it acts, so only one
 * process acts. */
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

/* Programs that only answer a question, such as the `program` of a watched database. They are found
 * and checked like the programs of runbooks, and get the same environment. But they are children of
 * this process, and nothing is recorded on disk. No function here waits for a program, and only one
 * thread may call them. */
#ifndef PROGRAM_QUERY_H
#define PROGRAM_QUERY_H

#include "program/program.h"

#define PROGRAM_QUERY_OUTPUT_BYTES 4096 /* on each of the two streams */

struct program_query;

/* Starts the request's command, with one more argument. The request's `data` and `timeout_ms`
 * aren't used: the caller destroys a query that takes too long. */
enum error_code program_query_start(const struct program_request *request, const char *argument,
                                    struct program_query **ret, struct error *error);
/* Returns false while the program runs. If it has succeeded, sets *ret_output to its standard
 * output, which is valid until the query is destroyed. If it has failed or has printed too much,
 * fills in `error` instead. */
bool program_query_has_ended(struct program_query *query, const char **ret_output,
                             struct error *error);
/* Returns whether the program, or a process that it has started, wants a processor at this moment.
 * A program that waits for the network doesn't. */
bool program_query_is_computing(const struct program_query *query);
/* Kills the program, and whatever else is left in its process group. Unless the program has
 * succeeded, that includes all of its session. */
void program_query_destroy(struct program_query *query);

#endif

/* A node's directories, and programs that a test writes. A test program is its own runner: its main
 * is in scene.c. */
#ifndef TEST_PROGRAM_SCENE_H
#define TEST_PROGRAM_SCENE_H

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "base/text.h"
#include "program/program.h"

#define ID "nocturnal/3.r7/2"
#define LONG_MS 30000

struct scene {
    char root[64], programs[96], data[96];
    struct program_report report;
    struct error error;
};
extern struct scene scene;

int scene_set_up(void **state);
int scene_tear_down(void **state);

/* A shell script below `programs`. `write_file` takes any text, by a path below the root. */
void write_script(const char *name, const char *text);
void write_file(const char *path, const char *text, unsigned mode);
void read_file(const char *path, char *text, size_t text_size); /* "" when it isn't there */
/* Waits for a file's whole first line. */
void wait_for_line(const char *path, char *line, size_t line_size);

enum error_code start(const char *id, const char *command, uint32_t timeout_ms);
/* Looks until it is no longer running. */
void wait_for_end(const char *id);
/* Both, for a script that ends. */
void run(const char *text, uint32_t timeout_ms);
/* Waits until none of that id is left (a zombie that nobody reaps counts as gone). */
void assert_gone(pid_t pid);

#define SCENE scene_set_up, scene_tear_down

#endif

/* A data directory in memory (/dev/shm where there is one), removed at the end of the program. */
#ifndef TESTS_FUZZ_SCRATCH_H
#define TESTS_FUZZ_SCRATCH_H

#include <stddef.h>
#include <stdint.h>

const char *scratch_path(void);
/* The file's whole content. */
void scratch_write(const char *name, const uint8_t *data, size_t size_bytes);

#endif

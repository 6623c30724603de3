/* Which entries of a directory belong to a spec. */
#ifndef CLIENT_SPEC_DIRECTORY_H
#define CLIENT_SPEC_DIRECTORY_H

#include <dirent.h>

/* A filter for scandir. */
int spec_directory_reads(const struct dirent *entry);

/* Warns of each other entry that may hold a service. */
void spec_directory_tell_left_out(const char *path);

#endif

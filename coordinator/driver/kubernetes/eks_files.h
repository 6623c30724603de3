/* The files in the data directory that keep the addresses of EKS clusters. The main loop must not
 * wait for that disk, so all files are read at the start, and another thread writes them. */
#ifndef KUBERNETES_EKS_FILES_H
#define KUBERNETES_EKS_FILES_H

#include <uv.h>

#include "eks_cluster.h"

#define EKS_FILE_PREFIX "eks-"
#define EKS_FILE_SUFFIX ".json"

struct eks_file;

/* Returns a list of the directory's files, at most `count_max`. A file that can't be read is
 * treated as missing. */
struct eks_file *eks_files_load(const char *directory, uint32_t count_max);
void eks_files_destroy(struct eks_file *files);
/* Returns whether the list has the file `path`, undamaged, with a valid address of this cluster. */
bool eks_files_find(const struct eks_file *files, const char *path, const struct eks_name *name,
                    struct eks_cluster *ret_cluster);
/* Replaces the file in the background, and then calls back. A failure is logged. */
void eks_file_store(uv_loop_t *loop, const char *path, const struct eks_cluster *cluster,
                    void (*on_ended)(void *context), void *context);

#endif

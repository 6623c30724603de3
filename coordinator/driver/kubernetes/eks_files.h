/* Caches the addresses of EKS clusters in files in the data directory. The main loop must never
 * block on that disk, so all files are read at startup, and a worker thread writes them. */
#ifndef KUBERNETES_EKS_FILES_H
#define KUBERNETES_EKS_FILES_H

#include <uv.h>

#include "eks_cluster.h"

#define EKS_FILE_PREFIX "eks-"
#define EKS_FILE_SUFFIX ".json"

struct eks_file;

/* Returns a list of the directory's cached EKS cluster files, at most `count_max`. A file that
 * can't be read is treated as missing. */
struct eks_file *eks_files_load(const char *directory, uint32_t count_max);
void eks_files_destroy(struct eks_file *files);
/* Looks for the cache file `path` in `files`, the list from eks_files_load, and stores the EKS
 * cluster that the file describes in *ret_cluster. Returns false if the file is missing or damaged,
 * or has no valid address for the cluster `name`. */
bool eks_files_find(const struct eks_file *files, const char *path, const struct eks_name *name,
                    struct eks_cluster *ret_cluster);
/* Writes the cluster's address to the cache file `path` on a worker thread, and then calls
 * on_ended. A failure is logged. */
void eks_file_store(uv_loop_t *loop, const char *path, const struct eks_cluster *cluster,
                    void (*on_ended)(void *context), void *context);

#endif

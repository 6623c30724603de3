/* The poller with which the leader lists the spec's `backups` in S3. explain/backups.h judges what
 * it finds. */
#ifndef WATCH_BACKUP_WATCH_H
#define WATCH_BACKUP_WATCH_H

#include "poller/poller.h"

struct aws_session;
struct backup_watch;

struct backup_watch *backup_watch_create(const struct poller_options *options,
                                         struct aws_session *aws);

#endif

/* The poller with which the leader lists the spec's `backups` in S3. explain/backups.h judges what
 * it finds. */
#ifndef WATCH_BACKUP_WATCH_H
#define WATCH_BACKUP_WATCH_H

#include "explain/facts.h"
#include "poller/poller.h"

struct aws_session;
struct backup_watch;

struct backup_watch *backup_watch_create(const struct poller_options *options,
                                         struct aws_session *aws);
/* Gives the last listing of a backup. `service` and `backup` are indexes in the applied spec. */
void backup_watch_find(const struct backup_watch *watch, uint32_t service, uint32_t backup,
                       struct backup_facts *ret);

#endif

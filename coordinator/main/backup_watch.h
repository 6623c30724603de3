/* The leader lists the spec's `backups` in S3. explain/backups.h judges what it finds. */
#ifndef MAIN_BACKUP_WATCH_H
#define MAIN_BACKUP_WATCH_H

#include "node.h"

/* Each second: starts the listings that are due. A node that doesn't lead forgets its listings. */
void node_watch_backups(struct noctuad *node);
/* `backup` of facts; the context is the node. */
void node_backup_facts(const void *context, uint32_t service, uint32_t backup,
                       struct backup_facts *ret);
void node_close_backup_watch(struct noctuad *node, void (*on_closed)(void *context), void *context);

#endif

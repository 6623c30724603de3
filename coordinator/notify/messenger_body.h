/* How a message looks to each kind of receiver. NULL, or a failed buffer: no memory. */
#ifndef NOTIFY_MESSENGER_BODY_H
#define NOTIFY_MESSENGER_BODY_H

#include <jansson.h>

#include "base/buffer.h"
#include "notify/messenger.h"

json_t *message_for_slack(const struct message *message);
json_t *message_for_webhook(const struct message *message, uint64_t wall_ms);
/* The incident as it is to be from now on. shared: bits of the receiver's components whose status
 * stays when the incident is closed. */
json_t *message_for_statuspage(const struct message *message,
                               const struct notify_receiver *receiver, uint64_t shared);
/* Among the open incidents, the one of this message's service, which has an `id`; and whether it
 * has been told this message already. NULL: there is none. */
const json_t *message_find_incident(const struct message *message, const json_t *incidents,
                                    bool *ret_told);
/* With its headers. */
void message_for_mail(const struct message *message, const struct notify_receiver *receiver,
                      uint64_t wall_ms, struct buffer *out);

#endif

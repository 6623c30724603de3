/* Keeps the leader's warnings about the DNS names that the services move (driver/zone_survey.h).
 *
 * The watch has no schedule of its own. It judges the listings that the inspector reads anyway, and
 * then looks up the names that remain in doubt. It reads a zone itself only when a person is about
 * to adopt a service. */
#ifndef WATCH_NAME_WATCH_H
#define WATCH_NAME_WATCH_H

#include "driver/zone_survey.h"
#include "poller/poller.h"

/* How long name_watch_survey waits for the provider and the resolver. */
#define NAME_SURVEY_MS 3000

struct name_watch;

/* Creates the poller (poller/poller.h). The caller closes the drivers. In all functions below,
 * `service` and `zone` are indexes in the spec. */
struct name_watch *name_watch_create(const struct poller_options *options,
                                     struct driver *const drivers[TARGET_KIND_COUNT]);

/* Makes a read of `target` return the listing that name_watch_take needs. */
void name_watch_ask_for_listing(struct name_watch *watch, uint32_t service, uint32_t zone,
                                struct zone_target *target);
/* Judges a reading that was made under the current spec. */
void name_watch_take(struct name_watch *watch, const struct zone_view *view);

typedef void (*name_survey_cb)(void *context);

/* Reads and judges the service's zones now. The callback fires once, when the findings are complete
 * or after NAME_SURVEY_MS, and never from inside this call. While any service moves, nothing is
 * read, because the move needs the provider's rate limit. */
void name_watch_survey(struct name_watch *watch, uint32_t service, name_survey_cb on_done,
                       void *context);

/* Adds the newest findings about the service's zones. Returns false if a zone hasn't been judged
 * under the current spec. */
bool name_watch_find(const struct name_watch *watch, uint32_t service,
                     struct name_findings *findings);

#endif

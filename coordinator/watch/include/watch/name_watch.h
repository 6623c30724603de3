/* Collects the leader's warnings about the services' DNS names (driver/zone_survey.h).
 *
 * This watch has no schedule of its own. It examines the zone listings that the inspector (the
 * leader's periodic check of all targets) reads anyway, and then resolves the names that a listing
 * alone can't settle. The watch reads a zone itself only when a person is about to adopt a
 * service. */
#ifndef WATCH_NAME_WATCH_H
#define WATCH_NAME_WATCH_H

#include "driver/zone_survey.h"
#include "poller/poller.h"

/* How long name_watch_survey waits for the DNS provider and the resolver. */
#define NAME_SURVEY_MS 3000

struct name_watch;

/* Creates the poller (poller/poller.h) that collects warnings about DNS names. In all functions
 * below, `service` and `zone` are indexes in the spec. */
struct name_watch *name_watch_create(const struct poller_options *options);

/* Sets target->listing, so that a read of `target` also returns the zone listing that
 * name_watch_take needs. */
void name_watch_ask_for_listing(struct name_watch *watch, uint32_t service, uint32_t zone,
                                struct zone_target *target);
/* Examines the zone listing in a reading, and replaces the warnings about that zone. The reading
 * must have been made under the current spec. */
void name_watch_take(struct name_watch *watch, const struct zone_view *view);

typedef void (*name_survey_cb)(void *context);

/* Reads the service's zones now, and looks for problems with its DNS names for the table of
 * readings. The callback is called exactly once, when the warnings are complete or
 * NAME_SURVEY_MS has passed, and never from inside this call. While any service is moving, no zone
 * is read, because the DNS provider limits the rate of requests, and the move's requests must not
 * be delayed. */
void name_watch_survey(struct name_watch *watch, uint32_t service, name_survey_cb on_done,
                       void *context);

/* Returns the name to which a zone's aliases lead the host of `public_url`; a resolver doesn't show
 * aliases. Returns "" if the host is no alias, and NULL if that isn't known, as in a large zone. */
const char *name_watch_find_alias(const struct name_watch *watch, uint32_t service);

#endif

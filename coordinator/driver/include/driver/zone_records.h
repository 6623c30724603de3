/* Compares the records that the spec wants in a zone with the records that a read found there.
 * Every kind of zone writes the same canonical state, so all kinds share this code.
 * All functions are pure. */
#ifndef DRIVER_ZONE_RECORDS_H
#define DRIVER_ZONE_RECORDS_H

#include "core/state.h"
#include "driver/driver.h"

#define ZONE_VALUE_MAX 512
#define ZONE_DIFF_MAX 2048

/* --- record sets and wanted values (zone/desired.c) --- */

/* What a move does to one record. */
enum zone_action {
    ZONE_ALIAS,    /* simple alias: text is the new DNS name */
    ZONE_CNAME,    /* text is the new target */
    ZONE_VALUES,   /* text holds the new values, one a line, as Route 53 wants them; a TXT value
                         that doesn't begin with a quote is quoted, escaped and cut up */
    ZONE_WEIGHTED, /* one of several weighted sets: `chosen` gets the traffic, the rest 0 */
    ZONE_FAILOVER, /* one of a pair of failover sets: `chosen` becomes PRIMARY */
};

struct zone_value {
    enum zone_action action;
    char text[ZONE_VALUE_MAX];
    char zone_id[64]; /* hosted zone of an alias' target; "": derived from its DNS name */
    uint32_t ttl_s;   /* not of an alias; 0: as read */
    bool chosen;      /* weighted, failover */
    const struct spec_record_value *second; /* of a simple record that was made a failover pair for
                                               the latch, what its SECONDARY gets; NULL: the same */
};

/* A simple record of the spec may be a failover pair in the zone, which the latch needs: both sets
 * then belong to that record, and get its value.
 *
 * The state that a move wants: each record of `as_read` copied verbatim, with only what the move
 * changes replaced. One that says what is wanted in other words (a last dot, capitals, a longer
 * address, other quotes) stays as it is written. values[i] belongs to target->records[i];
 * value_count == target->record_count. diff (NUL-terminated, cut to its size) is for people, a line
 * a change; "" when nothing changes. Pure. Refused: an empty set, a record that isn't in as_read,
 * an action that doesn't fit it, an alias target whose hosted zone is unknown (asks for zone_id), a
 * PRIMARY that Route 53 would refuse. */
enum error_code zone_desired_state(const struct zone_target *target,
                                   const struct driver_blob *as_read,
                                   const struct zone_value *values, uint32_t value_count,
                                   struct driver_blob *ret_state, char diff[ZONE_DIFF_MAX],
                                   struct error *error);

/* Whether each record as read is one of a failover pair. */
bool zone_are_pairs(const struct driver_blob *as_read);
/* ... and whether that health check alone decides which half is answered. */
bool zone_pairs_follow(const struct driver_blob *as_read, const char *health_check_id);
/* The health check that does; "": none alone. */
#define ZONE_CHECK_ID_SIZE 65
void zone_find_check(const struct driver_blob *as_read, char ret_id[ZONE_CHECK_ID_SIZE]);

/* Of which of the target's records (bits of their places) that would change anything. */
enum error_code zone_differing(const struct zone_target *target, const struct driver_blob *as_read,
                               const struct zone_value *values, uint32_t value_count,
                               uint32_t *ret_records, struct error *error);

/* The record (its place in the target) whose TTL is another one than values[i].ttl_s, the longest
 * of them; target->record_count: none. */
enum error_code zone_other_ttl(const struct zone_target *target, const struct driver_blob *as_read,
                               const struct zone_value *values, uint32_t value_count,
                               uint32_t *ret_record, uint32_t *ret_ttl_s, struct error *error);

/* --- a zone and the spec (zone/compare.c) --- */

/* Writes the keys of the zone's record sets into `ret`, which the caller has zeroed. */
void zone_name_records(const struct state *state, uint32_t service, uint32_t zone,
                       struct zone_target *ret);

/* A zone as it was read, beside the spec that it is compared with. */
struct zone_view {
    const struct state *state;
    uint32_t service, zone;           /* places in the spec */
    const struct zone_target *target; /* with the records as zone_name_records wrote them */
    const struct driver_reading *reading;
};

/* What the records should be once `region` serves; diff: one line for people. */
enum error_code zone_desired(const struct zone_view *view, uint32_t region, struct driver_blob *ret,
                             char *diff, size_t diff_size, struct error *error);

/* A zone's records such that the latch moves traffic: of each pair the first one names the home
 * region, the second one the latch's. INVALID: they aren't pairs yet. */
enum error_code zone_armed(const struct zone_view *view, struct driver_blob *ret, char *diff,
                           size_t diff_size, struct error *error);
bool zone_is_armed(const struct zone_view *view);

/* What is wrong in a zone while `region` serves; diff: "" when nothing is. A TTL never is, nor that
 * the latch is armed at home. */
enum error_code zone_compare(const struct zone_view *view, uint32_t region, char *diff,
                             size_t diff_size, struct error *error);

/* Whether a zone's records could be moved to each region that may serve; error: why not. */
bool zone_can_move(const struct zone_view *view, struct error *error);

/* "3600s in the zone, 60s in the spec, nocturnal.com: noctuactl repair nocturnal"; "": all TTLs are
 * the spec's. */
void zone_describe_ttl(const struct zone_view *view, char *text, size_t size);

/* "nocturnal.com A, set us-west-2 has another value than the spec ...": of weighted and failover
 * sets a move changes the weight or role only, and of others nothing; "": all is well. */
void zone_describe_sets(const struct zone_view *view, char *text, size_t size);

/* The region besides the active one to which some of a zone's records point, and which those are
 * (bits of their places in `target`); NONE_INDEX: none does. */
uint32_t zone_points_to(const struct zone_view *view, uint32_t *ret_records);

/* The one region to which all of a zone's wrong records point. NONE_INDEX: no record is wrong, or
 * one has a value that is another region's or no region's. */
uint32_t zone_points_only_to(const struct zone_view *view);

struct zone_checked_set {
    uint32_t record, region; /* places in the spec */
    char check_id[ZONE_CHECK_ID_SIZE];
};

/* The service's weighted and failover sets that have a health check; returns how many. Route 53
 * answers a simple record whatever its health check says. Pure. */
uint32_t zone_find_checked_sets(const struct spec_service *service,
                                const struct driver_blob *as_read,
                                struct zone_checked_set ret[DRIVER_RECORD_MAX]);

#endif

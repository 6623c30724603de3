/* Compares the records that the spec wants in a zone with the records that a read found there,
 * and builds the state that a change should write. The executor calls these functions, which are
 * all pure. Every kind of zone writes the same canonical state, so all kinds share this code. */
#ifndef DRIVER_ZONE_RECORDS_H
#define DRIVER_ZONE_RECORDS_H

#include "core/state.h"
#include "driver/driver.h"

#define ZONE_VALUE_MAX 512
#define ZONE_DIFF_MAX 2048

/* --- record sets and wanted values (zone/desired.c) --- */

/* What a move does to one record. */
enum zone_action {
    ZONE_ALIAS, /* simple alias: text is the new DNS name */
    ZONE_CNAME, /* `text` is the CNAME's new value */
    /* `text` holds the new values, one on each line, in Route 53's format. A TXT value that
     * doesn't begin with a quote is quoted, escaped and split into strings. */
    ZONE_VALUES,
    ZONE_WEIGHTED, /* one of several weighted sets; the `chosen` set gets all traffic */
    ZONE_FAILOVER, /* one of a pair of failover sets: `chosen` becomes PRIMARY */
};

struct zone_value {
    enum zone_action action;
    char text[ZONE_VALUE_MAX];
    /* The hosted zone that an alias points into; if "", it is derived from the DNS name. */
    char zone_id[64];
    uint32_t ttl_s; /* 0 keeps the TTL as read; ignored for an alias */
    bool chosen;    /* weighted and failover sets: this set gets the traffic */
    /* For a simple record that was turned into a failover pair for the latch: the value of the
     * SECONDARY set. If NULL, both sets get the same value. */
    const struct spec_record_value *second;
};

/* Builds the state that a move wants: a verbatim copy of each record in `as_read`, in which only
 * the parts that the move changes are replaced. A record that already has the wanted value in
 * another spelling (a trailing dot, capitals, a longer form of an address, other quotes) keeps
 * its spelling. A simple record of the spec may be a failover pair in the zone, for the latch;
 * both sets then get the record's value.
 *
 * values[i] belongs to target->records[i], and value_count must equal target->record_count.
 * `diff` describes the changes for people, one on each line, and is "" if nothing changes. It is
 * truncated to fit, and always ends with a NUL.
 *
 * Fails if there are no records, if a record isn't in `as_read`, if an action doesn't fit its
 * record, if the hosted zone of an alias is unknown (the message asks for zone_id), or if Route
 * 53 would refuse a PRIMARY set. */
enum error_code zone_desired_state(const struct zone_target *target,
                                   const struct driver_blob *as_read,
                                   const struct zone_value *values, uint32_t value_count,
                                   struct driver_blob *ret_state, char diff[ZONE_DIFF_MAX],
                                   struct error *error);

/* Returns true if there are records, and each belongs to a failover pair. */
bool zone_are_pairs(const struct driver_blob *as_read);
/* Like zone_are_pairs, but the given health check alone must also decide which set of each pair
 * is served. */
bool zone_pairs_follow(const struct driver_blob *as_read, const char *health_check_id);
/* Finds the health check for which zone_pairs_follow is true. `ret_id` is "" if there is none. */
#define ZONE_CHECK_ID_SIZE 65
void zone_find_check(const struct driver_blob *as_read, char ret_id[ZONE_CHECK_ID_SIZE]);

/* Finds the records that zone_desired_state would change. Bit i of *ret_records stands for
 * target->records[i]. */
enum error_code zone_differing(const struct zone_target *target, const struct driver_blob *as_read,
                               const struct zone_value *values, uint32_t value_count,
                               uint32_t *ret_records, struct error *error);

/* Among the records whose TTL differs from values[i].ttl_s, finds the record with the longest
 * TTL, and returns its index in the target and that TTL. The index is target->record_count if no
 * TTL differs. */
enum error_code zone_other_ttl(const struct zone_target *target, const struct driver_blob *as_read,
                               const struct zone_value *values, uint32_t value_count,
                               uint32_t *ret_record, uint32_t *ret_ttl_s, struct error *error);

/* --- a zone and the spec (zone/compare.c) --- */

/* Writes the keys of the zone's record sets into `ret`, which the caller has zeroed. */
void zone_name_records(const struct state *state, uint32_t service, uint32_t zone,
                       struct zone_target *ret);

/* A reading of a zone, together with the spec that it is compared with. */
struct zone_view {
    const struct state *state;
    uint32_t service, zone;           /* indexes in the spec */
    const struct zone_target *target; /* with the records as zone_name_records wrote them */
    const struct driver_reading *reading;
};

/* Builds the state that the records should have when `region` is active. `diff` describes the
 * changes for people, in one line. */
enum error_code zone_desired(const struct zone_view *view, uint32_t region, struct driver_blob *ret,
                             char *diff, size_t diff_size, struct error *error);

/* Builds the state in which the latch is armed, that is, able to move traffic: in each pair, the
 * PRIMARY set points to the home region, and the SECONDARY set to the latch's region. Fails with
 * ERROR_INVALID if the records aren't pairs yet. */
enum error_code zone_armed(const struct zone_view *view, struct driver_blob *ret, char *diff,
                           size_t diff_size, struct error *error);
bool zone_is_armed(const struct zone_view *view);

/* Describes in `diff` what is wrong in the zone if `region` is active; `diff` is "" if nothing
 * is. A different TTL doesn't count as wrong, nor does an armed latch while the home region is
 * active. */
enum error_code zone_compare(const struct zone_view *view, uint32_t region, char *diff,
                             size_t diff_size, struct error *error);

/* Returns true if the zone's records could be moved to every region that may serve. Otherwise
 * `error` says why not. */
bool zone_can_move(const struct zone_view *view, struct error *error);

/* Describes a TTL that differs from the spec, such as "3600s in the zone, 60s in the spec,
 * nocturnal.com: noctuactl repair nocturnal". The text is "" if all TTLs match. */
void zone_describe_ttl(const struct zone_view *view, char *text, size_t size);

/* Describes a problem that a move wouldn't correct, such as "nocturnal.com A, set us-west-2 has
 * another value than the spec ...". A move changes only the weight or role of the spec's
 * weighted and failover sets, and never touches sets that aren't in the spec. The text is "" if
 * there is no such problem. */
void zone_describe_sets(const struct zone_view *view, char *text, size_t size);

/* Returns a region, other than the active region, to which some of the zone's records point, or
 * NONE_INDEX if there is none. With a region, bit i of *ret_records is set if target->records[i]
 * points there. */
uint32_t zone_points_to(const struct zone_view *view, uint32_t *ret_records);

/* Returns the single region to which all of the zone's wrong records point. Returns NONE_INDEX
 * if no record is wrong, if the wrong records point to different regions or to no region, or if
 * they match several regions. */
uint32_t zone_points_only_to(const struct zone_view *view);

struct zone_checked_set {
    uint32_t record, region; /* indexes in the spec */
    char check_id[ZONE_CHECK_ID_SIZE];
};

/* Lists the service's weighted and failover sets that have a health check, and returns their
 * number. Simple records are left out, because Route 53 serves them whatever their health check
 * says. */
uint32_t zone_find_checked_sets(const struct spec_service *service,
                                const struct driver_blob *as_read,
                                struct zone_checked_set ret[DRIVER_RECORD_MAX]);

#endif

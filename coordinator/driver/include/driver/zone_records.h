/* Compares the records that the spec wants in a zone with the records that a read found there, and
 * builds the state that a change should write. The executor calls these functions, which are all
 * pure. A "state" is a list of record sets, encoded as bytes (zone/record.h). The drivers of all
 * DNS providers use the same encoding, so they all share this code. */
#ifndef DRIVER_ZONE_RECORDS_H
#define DRIVER_ZONE_RECORDS_H

#include "core/state.h"
#include "driver/driver.h"

#define ZONE_VALUE_MAX 512
#define ZONE_DIFF_MAX 2048

/* --- record sets and wanted values (zone/desired.c) --- */

/* What a move does to one record. */
enum zone_action {
    ZONE_ALIAS, /* a simple alias record; `text` is the DNS name that it is to point to */
    ZONE_CNAME, /* `text` is the CNAME's new value */
    /* `text` holds the new values, one on each line, in Route 53's format. A TXT value that
     * doesn't begin with a quote is quoted, escaped and split into strings. */
    ZONE_VALUES,
    ZONE_WEIGHTED, /* one of several weighted record sets; the `chosen` set gets all traffic */
    ZONE_FAILOVER, /* one of a pair of failover sets: `chosen` becomes PRIMARY */
};

struct zone_value {
    enum zone_action action;
    char text[ZONE_VALUE_MAX];
    /* The hosted zone that an alias points into; if "", it is derived from the DNS name. */
    char zone_id[64];
    uint32_t ttl_s; /* 0 keeps the TTL as read; ignored for an alias */
    bool chosen;    /* weighted and failover sets: this set gets the traffic */
    /* The value for the SECONDARY set, if the record is a failover pair in the zone although the
     * spec lists a simple record. The latch's setup creates such pairs. If this is NULL, both sets
     * of the pair get the value `text`. */
    const struct spec_record_value *second;
};

/* Builds the state that a move wants: a verbatim copy of each record in `as_read`, in which only
 * the parts that the move changes are replaced. A record that already has the wanted value in
 * another spelling (a trailing dot, capitals, a longer form of an address, other quotes) keeps its
 * spelling. If the service has a latch, a record that is simple in the spec may be a failover pair
 * in the zone. Both sets of the pair then get the record's value, unless values[i].second names
 * another value for the SECONDARY set.
 *
 * values[i] belongs to target->records[i], and value_count must equal target->record_count. `diff`
 * describes the changes for people, one on each line, and is "" if nothing changes. It is truncated
 * to fit, and always ends with a NUL.
 *
 * Fails if there are no records, if a record isn't in `as_read`, if an action doesn't fit its
 * record, if the hosted zone of an alias is unknown (the message asks for zone_id), or if Route 53
 * would refuse a PRIMARY set. */
enum error_code zone_desired_state(const struct zone_target *target,
                                   const struct driver_blob *as_read,
                                   const struct zone_value *values, uint32_t value_count,
                                   struct driver_blob *ret_state, char diff[ZONE_DIFF_MAX],
                                   struct error *error);

/* Returns true if `as_read` has at least one record set, and each belongs to a failover pair. */
bool zone_are_pairs(const struct driver_blob *as_read);
/* Returns true if zone_are_pairs does, and if nothing but the health check `health_check_id`
 * decides which record set of each pair Route 53 serves. */
bool zone_pairs_follow(const struct driver_blob *as_read, const char *health_check_id);
/* Writes into `ret_id` the ID of the health check that alone decides which record set of each
 * failover pair is served (see zone_pairs_follow). Writes "" if there is no such check. */
#define ZONE_CHECK_ID_SIZE 65
void zone_find_check(const struct driver_blob *as_read, char ret_id[ZONE_CHECK_ID_SIZE]);

/* Finds the records that zone_desired_state would change. Bit i of *ret_records stands for
 * target->records[i]. */
enum error_code zone_differing(const struct zone_target *target, const struct driver_blob *as_read,
                               const struct zone_value *values, uint32_t value_count,
                               uint32_t *ret_records, struct error *error);

/* Finds the record with the longest wrong TTL. A TTL in `as_read` is wrong if it differs from the
 * wanted TTL, values[i].ttl_s. *ret_record receives the record's index in target->records, and
 * *ret_ttl_s its TTL as read. If no TTL is wrong, *ret_record is target->record_count. */
enum error_code zone_other_ttl(const struct zone_target *target, const struct driver_blob *as_read,
                               const struct zone_value *values, uint32_t value_count,
                               uint32_t *ret_record, uint32_t *ret_ttl_s, struct error *error);

/* --- a zone and the spec (zone/compare.c) --- */

/* Writes into ret->records the name, type and set identifier of each record set that the spec lists
 * for this service in this zone. The caller must have zeroed `ret`. */
void zone_name_records(const struct state *state, uint32_t service, uint32_t zone,
                       struct zone_target *ret);

/* A reading of a zone, together with the spec that it is compared with. */
struct zone_view {
    const struct state *state;
    uint32_t service, zone;           /* indexes in the spec */
    const struct zone_target *target; /* its `records` were filled in by zone_name_records */
    const struct driver_reading *reading;
};

/* Builds the state that the records should have when `region` is active. `diff` describes the
 * changes for people, in one line. */
enum error_code zone_desired(const struct zone_view *view, uint32_t region, struct driver_blob *ret,
                             char *diff, size_t diff_size, struct error *error);

/* Builds the state of the records in which the latch is armed, that is, able to move traffic: in
 * each failover pair, the PRIMARY set points to the home region, and the SECONDARY set to the
 * latch's region. Fails with ERROR_INVALID if the records aren't pairs yet. */
enum error_code zone_armed(const struct zone_view *view, struct driver_blob *ret, char *diff,
                           size_t diff_size, struct error *error);
bool zone_is_armed(const struct zone_view *view);

/* Describes in `diff` how the zone's records differ from what they should be while `region` is
 * active. `diff` is "" if they don't differ. A different TTL is ignored. If `region` is the home
 * region, the latch's failover pairs may also have their SECONDARY sets point to the latch's region
 * (see zone_armed); that is no difference. */
enum error_code zone_compare(const struct zone_view *view, uint32_t region, char *diff,
                             size_t diff_size, struct error *error);

/* Returns true if the zone's records could be moved to every region that may serve. Otherwise
 * `error` says why not. */
bool zone_can_move(const struct zone_view *view, struct error *error);

/* Writes into `text` a message about a record whose TTL in the zone differs from the spec, such as
 * "3600s in the zone, 60s in the spec, nocturnal.com: noctuactl repair nocturnal". The text is ""
 * if all TTLs match. */
void zone_describe_ttl(const struct zone_view *view, char *text, size_t size);

/* Writes into `text` a message about a problem in the zone that a move wouldn't correct, or "" if
 * there is none. There are two such problems.
 *
 * A weighted or failover record set may have another value than the spec gives it. A move changes
 * only the set's weight or role, so the wrong value stays.
 *
 * A weighted record set that isn't in the spec may get traffic. A move never changes such a set, so
 * it keeps its share of the traffic. */
void zone_describe_sets(const struct zone_view *view, char *text, size_t size);

/* Returns a region, other than the active region, to which some of the zone's records point, or
 * NONE_INDEX if there is none. If a region is returned, bit i of *ret_records is set if
 * view->target->records[i] points to that region. */
uint32_t zone_points_to(const struct zone_view *view, uint32_t *ret_records);

/* Looks at the zone's wrong records, which are those that don't point to the active region, and
 * returns the one region to which they all point. Returns NONE_INDEX if no record is wrong, if the
 * wrong records point to different regions or to no region, or if their values fit more than one
 * region. */
uint32_t zone_points_only_to(const struct zone_view *view);

struct zone_checked_set {
    uint32_t record, region; /* indexes in the spec */
    char check_id[ZONE_CHECK_ID_SIZE];
};

/* Lists the service's weighted and failover record sets that have a health check in `as_read`, and
 * returns how many there are. Simple records are left out, because Route 53 serves them whatever
 * their health check says. */
uint32_t zone_find_checked_sets(const struct spec_service *service,
                                const struct driver_blob *as_read,
                                struct zone_checked_set ret[DRIVER_RECORD_MAX]);

#endif

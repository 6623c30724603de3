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
    /* The record is a simple alias record. The move points it to the DNS name in
     * zone_value.text. */
    ZONE_ALIAS,
    /* The record is a CNAME. The move gives it the value in zone_value.text. */
    ZONE_CNAME,
    /* The move gives the record the values in zone_value.text, which has one value on each line, in
     * Route 53's format. If a TXT value doesn't begin with a quote, Noctua quotes it, escapes it
     * and splits it into strings. */
    ZONE_VALUES,
    /* The record is one of several weighted record sets. The move sends all traffic to the set for
     * which zone_value.chosen is true. */
    ZONE_WEIGHTED,
    /* The record is one of the two record sets of a failover pair. The move gives the role PRIMARY
     * to the set for which zone_value.chosen is true. */
    ZONE_FAILOVER,
};

struct zone_value {
    enum zone_action action;
    char text[ZONE_VALUE_MAX];
    /* For an alias record: the ID of the hosted zone that contains the name to which the alias
     * points. If this is "", Noctua derives the ID from that name. */
    char zone_id[64];
    /* The TTL that the record is to have. If this is 0, the record keeps its current TTL. An alias
     * record has no TTL, so this field is ignored for it. */
    uint32_t ttl_s;
    /* Only for weighted and failover record sets: true if this is the set that is to get the
     * traffic. */
    bool chosen;
    /* The setup of a latch replaces each simple record with a failover pair: a PRIMARY and a
     * SECONDARY record set. For such a pair, this field is the value that the SECONDARY set is to
     * get. If this field is NULL, both sets get the value in the field `text`. */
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
enum error_code zone_desired_state(const struct zone_target *target, const struct blob *as_read,
                                   const struct zone_value *values, uint32_t value_count,
                                   struct blob *ret_state, char diff[ZONE_DIFF_MAX],
                                   struct error *error);

/* Returns true if `as_read` has at least one record set, and each belongs to a failover pair. */
bool zone_are_pairs(const struct blob *as_read);
/* Returns true if all record sets in `as_read` belong to failover pairs (zone_are_pairs), and the
 * health check `health_check_id` alone decides which set of each pair Route 53 serves. */
bool zone_pairs_follow(const struct blob *as_read, const char *health_check_id);
/* Writes into `ret_id` the ID of the health check that alone decides which record set of each
 * failover pair is served (see zone_pairs_follow). Writes "" if there is no such check. */
#define ZONE_CHECK_ID_SIZE 65
void zone_find_check(const struct blob *as_read, char ret_id[ZONE_CHECK_ID_SIZE]);

/* Finds the records that differ from the wanted `values`, so that zone_desired_state would change
 * them. Sets bit i of *ret_records if target->records[i] is such a record. */
enum error_code zone_differing(const struct zone_target *target, const struct blob *as_read,
                               const struct zone_value *values, uint32_t value_count,
                               uint32_t *ret_records, struct error *error);

/* Looks for records whose TTL in the zone (`as_read`) differs from the wanted TTL, values[i].ttl_s.
 * Of those records, it picks the one with the longest TTL in the zone. *ret_record receives that
 * record's index in target->records, and *ret_ttl_s receives its TTL in the zone. If all TTLs are
 * as wanted, *ret_record receives target->record_count. */
enum error_code zone_other_ttl(const struct zone_target *target, const struct blob *as_read,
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
    uint32_t service, zone; /* indexes in the spec */
    /* The records that were read. The caller must have filled in target->records with
     * zone_name_records. */
    const struct zone_target *target;
    const struct driver_reading *reading;
};

/* Builds the state that the records should have when `region` is active. `diff` describes the
 * changes for people, in one line. */
enum error_code zone_desired(const struct zone_view *view, uint32_t region, struct blob *ret,
                             char *diff, size_t diff_size, struct error *error);

/* Computes the records with which the latch can move traffic; the latch is then called "armed". In
 * each failover pair, the PRIMARY record set points to the home region, and the SECONDARY set
 * points to the standby region that has the latch. Fails with ERROR_INVALID if the records aren't
 * failover pairs yet. */
enum error_code zone_armed(const struct zone_view *view, struct blob *ret, char *diff,
                           size_t diff_size, struct error *error);
bool zone_is_armed(const struct zone_view *view);

/* Describes in `diff` how the zone's records differ from what they should be while `region` is
 * active. `diff` is "" if they don't differ.
 *
 * Two things aren't reported as differences. One is a different TTL. The other applies if `region`
 * is the home region and the service has a latch: the SECONDARY set of each failover pair may then
 * point to the standby region (see zone_armed). */
enum error_code zone_compare(const struct zone_view *view, uint32_t region, char *diff,
                             size_t diff_size, struct error *error);

/* Checks that Noctua could point the zone's records to each region in which the service may run. If
 * it couldn't for some region, returns false and puts the reason in `error`. */
bool zone_can_move(const struct zone_view *view, struct error *error);

/* Writes into `text` a message about a record whose TTL in the zone differs from the spec, such as
 * "3600s in the zone, 60s in the spec, nocturnal.com: noctuactl repair nocturnal". The text is ""
 * if all TTLs match. */
void zone_describe_ttl(const struct zone_view *view, char *text, size_t size);

/* Writes into `text` a message about a weighted or failover record set that has another value than
 * the spec gives it, or "" if there is none. A move changes only the set's weight or role, so the
 * wrong value stays. */
void zone_describe_sets(const struct zone_view *view, char *text, size_t size);

/* Returns a region, other than the active region, to which some of the zone's records point, or
 * NONE_INDEX if there is none. If a region is returned, bit i of *ret_records is set if
 * view->target->records[i] points to that region. */
uint32_t zone_points_to(const struct zone_view *view, uint32_t *ret_records);

/* If some of the zone's records don't point to the active region, returns the one region to which
 * all of those records point. Returns NONE_INDEX in these cases: all records point to the active
 * region; the other records point to different regions, or to none; or their values match more than
 * one region. */
uint32_t zone_points_only_to(const struct zone_view *view);

/* Returns what a person should change if the zone's records differ from the spec because of their
 * routing policy, or "" if that isn't the reason (zone/mismatch.c). */
const char *zone_advise_on_difference(const struct zone_view *view);

struct zone_checked_set {
    /* The indexes in the spec of the record and of the region to which this record set belongs. */
    uint32_t record, region;
    char check_id[ZONE_CHECK_ID_SIZE];
};

/* Lists the service's weighted and failover record sets that have a health check in `as_read`, and
 * returns how many there are. Simple records are left out, because Route 53 serves them whatever
 * their health check says. */
uint32_t zone_find_checked_sets(const struct spec_service *service, const struct blob *as_read,
                                struct zone_checked_set ret[DRIVER_RECORD_MAX]);

#endif

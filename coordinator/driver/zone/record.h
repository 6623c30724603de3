/* Resource record sets as Route 53 lists them, for the code in zone/ and route53/. All fields stay
 * text and are never converted to numbers and back, because a DELETE must match the stored set
 * exactly. A list of record sets has one canonical encoding, which is stored in a struct
 * blob. That encoding is XML in which elements are in the API's order, sets are sorted by
 * name, type and identifier, and values are sorted, since Route 53 ignores their order. All
 * functions are pure. Source: Route 53 API reference, ResourceRecordSet; developer guide, "DNS
 * domain name format". */
#ifndef DRIVER_ZONE_RECORD_H
#define DRIVER_ZONE_RECORD_H

#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "driver/driver.h"
#include "aws/xml_document.h"

/* The size of a DNS name's text, with its NUL. Each byte of the name may take four characters, as
 * the escape \ooo. */
#define ZONE_NAME_SIZE 1025
#define ZONE_VALUE_COUNT_MAX 400
#define ZONE_FENCE_TTL "60"

/* One Route 53 record set. If a text field is "", the record set's XML has no such element. */
struct zone_record {
    /* The record's DNS name, spelled as Route 53 listed it. If Noctua creates the record set, the
     * name is in canonical form (zone_name_canonicalize). */
    char name[ZONE_NAME_SIZE];
    char type[8];
    char set_identifier[513]; /* 128 characters of UTF-8 */
    char weight[8];
    char region[65];
    char continent[4], country[4], subdivision[8];
    char failover[12];
    char multi_value[8];
    char ttl[12];
    /* The record's values, sorted, and stored one after the other. Each value ends with a NUL. */
    struct buffer values;
    uint32_t value_count;
    char alias_zone[33];
    char alias_name[ZONE_NAME_SIZE];
    char alias_health[8];
    char health_check_id[65];
};

struct zone_records {
    struct zone_record items[DRIVER_RECORD_MAX];
    uint32_t count;
};

/* Returns the next byte of a name, and advances *at. An octal escape \ooo counts as one byte. */
unsigned char zone_next_byte(const char **at);
/* Reads the next byte of a TXT value, and advances *at. A value may consist of several quoted
 * strings, which are read as one text, as a DNS client would read them. An escape such as \" counts
 * as one byte. Returns false at the end of the value. *quoted must be false before the first
 * call. */
bool zone_next_txt_byte(const char **at, bool *quoted, unsigned char *ret_byte);
/* Appends a byte of a TXT value's quoted string, as an octal escape if necessary. */
void zone_append_txt_byte(struct buffer *to, unsigned char byte);

/* Writes the canonical form of a name: lower case, with one trailing dot, and with every byte
 * outside [a-z0-9-_.] as \ooo. Fails with ERROR_INVALID if the name is empty, is too long, or
 * has an empty label. */
enum error_code zone_name_canonicalize(const char *text, char to[ZONE_NAME_SIZE],
                                       struct error *error);

void zone_record_finish(struct zone_record *record);
/* Returns a deep copy. The caller must call zone_record_finish on the copy. */
struct zone_record zone_record_copy(const struct zone_record *from);
/* Replaces the record's values with the lines of `text`, skipping empty and repeated lines.
 * Fails with ERROR_INVALID if no value is left. */
enum error_code zone_record_set_values(struct zone_record *record, const char *text,
                                       struct error *error);
/* Like zone_record_set_values, but leaves the record unchanged if it already has these values in
 * another spelling. A TXT value that doesn't begin with a quote is quoted, escaped and split
 * into strings. */
enum error_code zone_record_update_values(struct zone_record *record, const char *text,
                                          struct error *error);
/* Returns the value after `value`, or the first value if `value` is NULL. Returns NULL after the
 * last value. */
const char *zone_record_value(const struct zone_record *record, const char *value);

/* Parses one <ResourceRecordSet>. After a success, the caller must call zone_record_finish.
 * Fails with ERROR_UNSUPPORTED if the set has an element that Noctua doesn't know and so
 * couldn't write back. */
enum error_code zone_record_read(const struct xml_document *document, const struct xml_node *node,
                                 struct zone_record *ret_record, struct error *error);
bool zone_record_write(const struct zone_record *record, struct buffer *buffer);

/* Returns true if the record has this name, type and set identifier. key_name must be canonical. */
bool zone_record_has_key(const struct zone_record *record, const char *key_name, const char *type,
                         const char *set_identifier);

/* zone_record_describe appends a description such as "nocturnal.com A [us-east-1] weight 100 alias
 * dualstack.web-1...". zone_record_describe_key appends only the name, type and set identifier, and
 * zone_record_describe_value appends only the value. */
void zone_record_describe(const struct zone_record *record, struct buffer *buffer);
void zone_record_describe_key(const struct zone_record *record, struct buffer *buffer);
void zone_record_describe_value(const struct zone_record *record, struct buffer *buffer);

struct zone_records *zone_records_create(void);
void zone_records_destroy(struct zone_records *records); /* accepts NULL */
/* Sorts the record sets, and writes their canonical XML into ret_blob. Fails with ERROR_LIMIT if
 * the XML doesn't fit into a blob. */
enum error_code zone_records_to_blob(struct zone_records *records, struct blob *ret_blob,
                                     struct error *error);
enum error_code zone_records_from_blob(const struct blob *blob, struct zone_records **ret_records,
                                       struct error *error);

/* Returns what a person should change if a zone lacks the record `wanted`, but has a set with its
 * name and with this type and routing policy. */
const char *zone_advise_on_other_set(const struct driver_record_key *wanted, const char *type,
                                     enum record_routing routing);

/* Builds the TXT record set that holds a fence. */
enum error_code zone_fence_make(const char *fence_name, const char *fence,
                                struct zone_record *ret_record, struct error *error);

/* Returns true if Route 53 would refuse to create the fence's TXT record while a record set of this
 * type exists with the same DNS name. */
bool zone_type_blocks_fence(const char *type);
/* Extracts the fence from `sets`, the TXT and CNAME record sets that have the fence's DNS name. The
 * list must not be empty, and this function sorts it. If exactly one of their values is a fence, in
 * any spelling, ret_fence receives that fence. Otherwise ret_fence receives a text that isn't a
 * well-formed fence, so that no Noctua group mistakes it for its own fence.
 *
 * ret_form receives the record sets themselves as XML. A change that replaces the fence needs that
 * XML to delete them exactly as they are. Fails with ERROR_LIMIT if the XML doesn't fit into
 * ret_form. */
enum error_code zone_fence_read(struct zone_records *sets, char ret_fence[DRIVER_FENCE_MAX],
                                char ret_form[DRIVER_FENCE_FORM_MAX], struct error *error);
/* Parses the XML text `form`, which zone_fence_read has produced, and returns the record sets that
 * hold the fence. */
enum error_code zone_fence_sets(const char *form, struct zone_records **ret_sets,
                                struct error *error);

/* The record sets that a change deletes and creates (change.c). A list is NULL if the change has no
 * such part. `before` and `after` have the same record sets in the same order. */
struct zone_change {
    struct zone_records *fence_before, *fence_after, *before, *after;
};

/* Converts a change into record sets. Fails with ERROR_INVALID if the change contradicts itself.
 * The caller must call zone_change_finish, also after a failure. */
enum error_code zone_change_read(const char *fence_name, const struct driver_change *change,
                                 struct zone_change *ret, struct error *error);
void zone_change_finish(struct zone_change *sets);

#endif

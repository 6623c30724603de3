/* Resource record sets as Route 53 lists them, kept word for word: a DELETE has to match the stored
 * set exactly, so nothing is converted to numbers and back. A list of them has one canonical form
 * (a blob), which is also their XML: elements in the API's order, sets by name, type and
 * identifier, values sorted (their order means nothing to Route 53). Pure. Source: Route 53 API
 * reference, ResourceRecordSet; developer guide, "DNS domain name format". */
#ifndef DRIVER_ZONE_RECORD_H
#define DRIVER_ZONE_RECORD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"
#include "driver/driver.h"
#include "aws/xml_document.h"

#define ZONE_NAME_SIZE 1025 /* with its NUL; each byte may be an escape of four */
#define ZONE_VALUE_COUNT_MAX 400
#define ZONE_FENCE_TTL "60"

/* Each text "": the element is not there. */
struct zone_record {
    char name[ZONE_NAME_SIZE]; /* as read; canonical in what is made here */
    char type[8];
    char set_identifier[513]; /* 128 characters of UTF-8 */
    char weight[8];
    char region[65];
    char continent[4], country[4], subdivision[8];
    char failover[12];
    char multi_value[8];
    char ttl[12];
    struct buffer values; /* sorted, each with its NUL */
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

/* The next byte of a name; \ooo is one. */
unsigned char zone_next_byte(const char **at);
/* ... of a TXT value's strings, joined as those who look them up do; \" is one, too. False: that
 * was all. `quoted` is false at first. */
bool zone_next_of_text(const char **at, bool *quoted, unsigned char *ret_byte);

/* Lower case, one dot at the end, every byte but [a-z0-9-_.] as \ooo. INVALID when it is empty, too
 * long, or has an empty label. */
enum error_code zone_name_canonicalize(const char *text, char to[ZONE_NAME_SIZE],
                                       struct error *error);

void zone_record_finish(struct zone_record *record);
/* Copies the values too. The old content of `to` is not freed. NO_MEMORY. */
enum error_code zone_record_copy(const struct zone_record *from, struct zone_record *to,
                                 struct error *error);
/* Replaces the values by `text`, one a line; empty lines are skipped, repeated ones left out.
 * INVALID when none is left. */
enum error_code zone_record_set_values(struct zone_record *record, const char *text,
                                       struct error *error);
/* The same, unless the record says that already in other words: then it stays as it is written. A
 * TXT value that doesn't begin with a quote is quoted, escaped and cut up. */
enum error_code zone_record_say(struct zone_record *record, const char *text, struct error *error);
/* The next value behind `value`, the first for NULL, NULL behind the last. */
const char *zone_record_value(const struct zone_record *record, const char *value);

/* Reads one <ResourceRecordSet>. ret_record is to be finished when it succeeds. UNSUPPORTED: it has
 * an element that this program doesn't know and so could not write back. */
enum error_code zone_record_read(const struct xml_document *document, const struct xml_node *node,
                                 struct zone_record *ret_record, struct error *error);
bool zone_record_write(const struct zone_record *record, struct buffer *buffer);

/* Does it hold the place (name, type, set identifier)? key_name is canonical. */
bool zone_record_is(const struct zone_record *record, const char *key_name, const char *type,
                    const char *set_identifier);

/* "nocturnal.com A [us-east-1] weight 100 alias dualstack.web-1...", and its first and last part.
 */
void zone_record_describe(const struct zone_record *record, struct buffer *buffer);
void zone_record_describe_place(const struct zone_record *record, struct buffer *buffer);
void zone_record_describe_value(const struct zone_record *record, struct buffer *buffer);

struct zone_records *zone_records_create(void);
void zone_records_destroy(struct zone_records *records); /* takes NULL */
/* LIMIT when it doesn't fit. Sorts the list. */
enum error_code zone_records_to_blob(struct zone_records *records, struct driver_blob *ret_blob,
                                     struct error *error);
enum error_code zone_records_from_blob(const struct driver_blob *blob,
                                       struct zone_records **ret_records, struct error *error);

/* The TXT record set that holds a fence. */
enum error_code zone_fence_make(const char *fence_name, const char *fence,
                                struct zone_record *ret_record, struct error *error);

/* ... and back, from all sets at its name beside which no new fence could be created (at least
 * one). The fence is what they say, however it is written; where that is none, or not one, it is a
 * text that no group takes for its own. ret_form: the sets, for the change that replaces them.
 * LIMIT: they are too large for that. Sorts the list. */
bool zone_is_in_place_of_fence(const char *type);
enum error_code zone_fence_read(struct zone_records *sets, char ret_fence[DRIVER_FENCE_MAX],
                                char ret_form[DRIVER_FENCE_FORM_MAX], struct error *error);
/* The sets of such a form. */
enum error_code zone_fence_sets(const char *form, struct zone_records **ret_sets,
                                struct error *error);

#endif

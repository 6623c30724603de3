/* Reads fields of a BSON document that comes from a server, where any field may be missing or have
 * another type. A `path` has dots between the names of nested fields. */
#ifndef MONGO_FIELD_H
#define MONGO_FIELD_H

#include <bson/bson.h>
#include <stdint.h>

/* Points the iterator `ret` at the field. False: there is no such field. */
bool field_find(const bson_t *document, const char *path, bson_iter_t *ret);
/* Returns false, and leaves `ret` untouched, if the field is missing, no number, or outside 0 ..
 * max. A fraction is cut off. */
bool field_number(const bson_t *document, const char *path, uint64_t max, uint64_t *ret);
/* Returns the number, or `otherwise` where field_number would return false. */
uint32_t field_u32(const bson_t *document, const char *path, uint32_t max, uint32_t otherwise);
bool field_real(const bson_t *document, const char *path, double *ret);
/* Returns whether the field is `true` or a number other than 0. */
bool field_true(const bson_t *document, const char *path);
/* Gives "" if the field is missing or no text. A long text is cut. Blanks and bytes that aren't
 * printable ASCII become '?'. */
void field_text(const bson_t *document, const char *path, char *to, size_t to_size);
/* Milliseconds since 1970; 0: not there. */
uint64_t field_date(const bson_t *document, const char *path);
/* Gives a nested document or array, which is valid as long as the outer document. */
bool field_inner(const bson_t *document, const char *path, bson_t *ret);

/* The document that an iterator points at. False if it points at another kind of value. */
bool field_document(const bson_iter_t *iter, bson_t *ret);
/* Copies the text that an iterator points at, in the same way as field_text. */
void field_copy_text(const bson_iter_t *iter, char *to, size_t to_size);

#endif

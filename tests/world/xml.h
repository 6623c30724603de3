/* The XML of the simulated AWS services. A small request is read by its leaves, in any order, with
 * a callback for each element that has no children. A reply is written to a buffer, as elements
 * with escaped text. */
#ifndef WORLD_XML_H
#define WORLD_XML_H

#include "aws_reply.h"

#define XML_READ_PATH_SIZE 256

/* path: the names below the root, "HealthCheckConfig/Port". False stops the reading; the reader has
 * filled the refusal then. */
typedef bool (*xml_leaf_reader)(void *context, const char *path, const char *text,
                                struct aws_refusal *refusal);

/* False: *ret_refusal is filled. */
bool xml_read(const char *body, size_t body_bytes, const char *root, xml_leaf_reader reader,
              void *context, struct aws_refusal *ret_refusal);

#define XML_DECLARATION "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"

void xml_write_text(struct buffer *out, const char *text);
void xml_write_element(struct buffer *out, const char *name, const char *text);
void xml_write_number(struct buffer *out, const char *name, uint64_t number);
void xml_write_bool(struct buffer *out, const char *name, bool value);

#endif

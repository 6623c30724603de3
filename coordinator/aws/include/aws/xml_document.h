/* Parses the XML replies of web services into a tree of elements and their texts. Attributes,
 * comments and namespaces are dropped. A document's size, depth and number of elements are limited.
 * A document type declaration is refused, so a document can't define entities. */
#ifndef AWS_XML_DOCUMENT_H
#define AWS_XML_DOCUMENT_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"
#include "base/error.h"

#define XML_SIZE_MAX ((size_t)4 * 1024 * 1024)
#define XML_DEPTH_MAX 16
#define XML_NODE_MAX 65536

struct xml_node {
    uint32_t name, text; /* offsets in the document's arena */
    uint32_t first_child, next;
};

struct xml_document {
    struct xml_node *nodes; /* [0] is the root element */
    uint32_t node_count, node_capacity;
    struct buffer arena;
};

/* After a success, the caller must call xml_finish. Fails with ERROR_PROTOCOL if the XML isn't
 * well-formed, and with ERROR_LIMIT if it exceeds one of the limits above. */
enum error_code xml_parse(const char *bytes, size_t size_bytes, struct xml_document *ret_document,
                          struct error *error);
void xml_finish(struct xml_document *document);

const struct xml_node *xml_root(const struct xml_document *document);
bool xml_is(const struct xml_document *document, const struct xml_node *node, const char *name);
const char *xml_name(const struct xml_document *document, const struct xml_node *node);

/* Returns the element's text, or "" if the element has children. */
const char *xml_text(const struct xml_document *document, const struct xml_node *node);

/* These three return NULL if there is no such element, or if `node` is NULL. */
const struct xml_node *xml_first_child(const struct xml_document *document,
                                       const struct xml_node *node);
const struct xml_node *xml_next(const struct xml_document *document, const struct xml_node *node);
const struct xml_node *xml_child(const struct xml_document *document, const struct xml_node *node,
                                 const char *name);
/* Returns the text of the child `name`, or NULL if there is no such child. */
const char *xml_child_text(const struct xml_document *document, const struct xml_node *node,
                           const char *name);
/* Like xml_child_text, but returns "" if there is no such child. */
const char *xml_child_text_or_empty(const struct xml_document *document,
                                    const struct xml_node *node, const char *name);
/* Returns true if the node has the child `name`, and that child has exactly this text. */
bool xml_child_equals(const struct xml_document *document, const struct xml_node *node,
                      const char *name, const char *text);

/* Appends <name>text</name>, with XML's five special characters, tabs and line ends escaped. */
bool xml_append_element(struct buffer *buffer, const char *name, const char *text);

#endif

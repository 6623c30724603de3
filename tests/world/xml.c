/* The XML of the simulated AWS services: reading small requests, and writing replies. */
#include "xml.h"

#include <assert.h>
#include <expat.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"

#define XML_READ_SEPARATOR '|'

struct xml_reading {
    XML_Parser expat;
    const char *root;
    xml_leaf_reader reader;
    void *context;
    struct aws_refusal *refusal;
    bool refused;
    bool leaf; /* the element that is open has no children yet */
    size_t depth;
    char path[XML_READ_PATH_SIZE];
    struct buffer text;
};

static void xml_read_stop(struct xml_reading *reading) {
    reading->refused = true;
    (void)XML_StopParser(reading->expat, XML_FALSE);
}

static void XMLCALL xml_read_on_start(void *context, const XML_Char *name,
                                      const XML_Char **attributes) {
    struct xml_reading *reading = context;
    const char *separator = strrchr(name, XML_READ_SEPARATOR);
    const char *local = separator != NULL ? separator + 1 : name;
    const size_t length = strlen(reading->path);
    (void)attributes;
    buffer_clear(&reading->text);
    reading->leaf = true;
    if (reading->depth++ == 0) {
        if (!text_equal(local, reading->root)) {
            (void)aws_refuse(reading->refusal, 400, "MalformedXML", "%s was expected, not %.60s",
                             reading->root, local);
            xml_read_stop(reading);
        }
        return;
    }
    const size_t left = sizeof(reading->path) - length;
    if (snprintf(reading->path + length, left, "%s%s", length > 0 ? "/" : "", local) >= (int)left) {
        (void)aws_refuse(reading->refusal, 400, "MalformedXML", "The document is too deep.");
        xml_read_stop(reading);
    }
}

static void XMLCALL xml_read_on_end(void *context, const XML_Char *name) {
    struct xml_reading *reading = context;
    (void)name;
    if (reading->refused) {
        return;
    }
    if (reading->leaf && reading->path[0] != '\0' &&
        !reading->reader(reading->context, reading->path,
                         reading->text.size_bytes > 0 ? reading->text.data : "",
                         reading->refusal)) {
        xml_read_stop(reading);
    }
    reading->leaf = false;
    reading->depth--;
    char *slash = strrchr(reading->path, '/');
    *(slash != NULL ? slash : reading->path) = '\0';
}

static void XMLCALL xml_read_on_text(void *context, const XML_Char *text, int length) {
    struct xml_reading *reading = context;
    buffer_append(&reading->text, text, (size_t)length);
}

/* Entities of a document type are a way to grow without limit; no client has any. */
static void XMLCALL xml_read_on_doctype(void *context, const XML_Char *name, const XML_Char *system,
                                        const XML_Char *public, int internal) {
    struct xml_reading *reading = context;
    (void)name;
    (void)system;
    (void)public;
    (void)internal;
    (void)aws_refuse(reading->refusal, 400, "MalformedXML", "A document type is not allowed.");
    xml_read_stop(reading);
}

bool xml_read(const char *body, size_t body_bytes, const char *root, xml_leaf_reader reader,
              void *context, struct aws_refusal *ret_refusal) {
    struct xml_reading reading = {
        .root = root,
        .reader = reader,
        .context = context,
        .refusal = ret_refusal,
    };
    reading.expat = XML_ParserCreateNS(NULL, XML_READ_SEPARATOR);
    assert(reading.expat != NULL);
    buffer_init(&reading.text, 0);
    XML_SetUserData(reading.expat, &reading);
    XML_SetElementHandler(reading.expat, xml_read_on_start, xml_read_on_end);
    XML_SetCharacterDataHandler(reading.expat, xml_read_on_text);
    XML_SetStartDoctypeDeclHandler(reading.expat, xml_read_on_doctype);
    if (XML_Parse(reading.expat, body, (int)body_bytes, XML_TRUE) != XML_STATUS_OK &&
        !reading.refused) {
        reading.refused = true;
        (void)aws_refuse(ret_refusal, 400, "MalformedXML", "Could not parse XML: %s",
                         XML_ErrorString(XML_GetErrorCode(reading.expat)));
    }
    XML_ParserFree(reading.expat);
    buffer_finish(&reading.text);
    return !reading.refused;
}

void xml_write_text(struct buffer *out, const char *text) {
    for (const char *at = text; *at != '\0'; at++) {
        switch (*at) {
        case '&':
            buffer_append_text(out, "&amp;");
            break;
        case '<':
            buffer_append_text(out, "&lt;");
            break;
        case '>':
            buffer_append_text(out, "&gt;");
            break;
        case '"':
            buffer_append_text(out, "&quot;");
            break;
        case '\r':
            buffer_append_text(out, "&#13;"); /* a parser would make it a newline */
            break;
        default:
            buffer_append(out, at, 1);
        }
    }
}

void xml_write_element(struct buffer *out, const char *name, const char *text) {
    buffer_append_format(out, "<%s>", name);
    xml_write_text(out, text);
    buffer_append_format(out, "</%s>", name);
}

void xml_write_number(struct buffer *out, const char *name, uint64_t number) {
    buffer_append_format(out, "<%s>%" PRIu64 "</%s>", name, number, name);
}

void xml_write_bool(struct buffer *out, const char *name, bool value) {
    xml_write_element(out, name, value ? "true" : "false");
}

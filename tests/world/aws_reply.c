#include "aws_reply.h"

#include <assert.h>
#include <jansson.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "http_server.h"
#include "xml.h"

bool aws_refuse(struct aws_refusal *refusal, int status, const char *code, const char *format,
                ...) {
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(refusal->message, sizeof(refusal->message), format, arguments);
    va_end(arguments);
    refusal->status = status;
    refusal->code = code;
    return false;
}

/* Source: AWS restJson1 protocol, "Operation error serialization". */
static void aws_reply_json_refusal(struct http_exchange *exchange,
                                   const struct aws_refusal *refusal) {
    char header[128];
    json_t *json = json_pack("{s:s}", "message", refusal->message);
    char *text = json_dumps(json, JSON_COMPACT);
    assert(text != NULL);
    (void)snprintf(header, sizeof(header), "x-amzn-ErrorType: %s\r\n", refusal->code);
    http_exchange_reply(exchange, refusal->status, "application/json", header, text, strlen(text));
    free(text);
    json_decref(json);
}

void aws_reply_refusal(struct http_exchange *exchange, const struct aws_refusal *refusal,
                       const char *xml_namespace) {
    struct buffer document = {0};
    if (xml_namespace == NULL) {
        aws_reply_json_refusal(exchange, refusal);
        return;
    }
    const bool wrapped = xml_namespace[0] != '\0';
    if (wrapped) {
        buffer_append_format(&document, XML_DECLARATION "<ErrorResponse xmlns=\"%s\"><Error>",
                             xml_namespace);
        xml_write_element(&document, "Type", refusal->status < 500 ? "Sender" : "Receiver");
    } else {
        buffer_append_text(&document, XML_DECLARATION "<Error>");
    }
    xml_write_element(&document, "Code", refusal->code);
    xml_write_element(&document, "Message", refusal->message);
    buffer_append_text(&document, wrapped ? "</Error>" : "");
    xml_write_element(&document, "RequestId", exchange->request_id);
    buffer_append_text(&document, wrapped ? "</ErrorResponse>\n" : "</Error>");
    assert(!document.failed);
    http_exchange_reply(exchange, refusal->status, "text/xml", NULL, document.data,
                        document.size_bytes);
    buffer_finish(&document);
}

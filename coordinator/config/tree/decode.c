/* Turns the bytes of a YAML file into text (see yaml_decode in config/tree.h). libyaml decodes a
 * file by itself, but doesn't hand out the text, which we store and point into. */
#include <iconv.h>

#include <yaml.h>

#include "base/saved_text.h"
#include "config/tree.h"

/* Returns the encoding in which libyaml would read the bytes, or YAML_ANY_ENCODING if there is no
 * memory. libyaml chooses it for the first token, even if the text has a mistake. */
static yaml_encoding_t ask_for_encoding(const char *bytes, size_t size_bytes) {
    yaml_parser_t parser;
    yaml_token_t token;
    if (yaml_parser_initialize(&parser) == 0) {
        return YAML_ANY_ENCODING;
    }
    /* Two bytes are enough to tell UTF-16, and leave no copy of a secret in libyaml's buffers. */
    yaml_parser_set_input_string(&parser, (const unsigned char *)bytes,
                                 size_bytes < 2 ? size_bytes : 2);
    (void)yaml_parser_scan(&parser, &token);
    yaml_encoding_t encoding = parser.encoding;
    yaml_token_delete(&token);
    yaml_parser_delete(&parser);
    return encoding;
}

/* Converts UTF-16 into the empty buffer `text`. Where the input is no UTF-16, the text ends with a
 * byte that is no UTF-8, so that the check of the text reports that place. */
static enum error_code convert(const char *bytes, size_t size_bytes, struct buffer *text,
                               struct spec_findings *findings) {
    size_t room_bytes = size_bytes * 2; /* two bytes become at most three */
    char *from = (char *)bytes, *to = buffer_append_room(text, room_bytes);
    if (to == NULL) {
        return findings_add_no_memory(findings);
    }
    iconv_t converter = iconv_open("UTF-8", "UTF-16");
    if ((intptr_t)converter == -1) {
        findings_add(findings, FINDING_ERROR, 0, 0,
                     "this system can't convert UTF-16: save the file as UTF-8");
        return ERROR_INVALID;
    }
    if (iconv(converter, &from, &size_bytes, &to, &room_bytes) == (size_t)-1) {
        *to++ = '\xff';
    }
    (void)iconv_close(converter);
    text->size_bytes = (size_t)(to - text->data);
    return ERROR_OK;
}

enum error_code yaml_decode(const char *bytes, size_t size_bytes, struct buffer *ret_text,
                            struct spec_findings *findings) {
    struct buffer text = {0};
    struct text_flaw flaw;
    enum error_code code = ERROR_OK;
    /* An empty protobuf field or buffer has NULL for its bytes. */
    yaml_encoding_t encoding = ask_for_encoding(size_bytes == 0 ? "" : bytes, size_bytes);
    if (encoding == YAML_UTF16LE_ENCODING || encoding == YAML_UTF16BE_ENCODING) {
        code = convert(bytes, size_bytes, &text, findings);
    } else if (encoding == YAML_ANY_ENCODING || !buffer_append(&text, bytes, size_bytes)) {
        code = findings_add_no_memory(findings);
    }
    if (code == ERROR_OK && !saved_text_clean(text.data, &text.size_bytes, &flaw)) {
        findings_add(findings, FINDING_ERROR, flaw.line, flaw.column, "%s", flaw.words);
        code = ERROR_INVALID;
    }
    if (code != ERROR_OK) {
        buffer_forget(&text);
        return code;
    }
    text.data[text.size_bytes] = '\0';
    *ret_text = text;
    return ERROR_OK;
}

/* Reads UTF-8 text, and names the characters that look like others. See base/saved_text.h. */
#include "base/saved_text.h"

#include <string.h>

#include "base/text.h"

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

static const struct {
    uint32_t code_point;
    enum lookalike kind;
    const char *words;
} lookalikes[] = {
    {0x00a0, LOOKALIKE_BLANK, "a no-break space (U+00A0)"},
    {0x2007, LOOKALIKE_BLANK, "a no-break space (U+2007)"},
    {0x202f, LOOKALIKE_BLANK, "a narrow no-break space (U+202F)"},
    {0x2002, LOOKALIKE_BLANK, "a wide blank (U+2002)"},
    {0x2003, LOOKALIKE_BLANK, "a wide blank (U+2003)"},
    {0x2000, LOOKALIKE_BLANK, "a wide blank (U+2000)"},
    {0x2001, LOOKALIKE_BLANK, "a wide blank (U+2001)"},
    {0x2004, LOOKALIKE_BLANK, "a narrow blank (U+2004)"},
    {0x2005, LOOKALIKE_BLANK, "a narrow blank (U+2005)"},
    {0x2006, LOOKALIKE_BLANK, "a narrow blank (U+2006)"},
    {0x2008, LOOKALIKE_BLANK, "a narrow blank (U+2008)"},
    {0x2009, LOOKALIKE_BLANK, "a thin blank (U+2009)"},
    {0x200a, LOOKALIKE_BLANK, "a thin blank (U+200A)"},
    {0x205f, LOOKALIKE_BLANK, "a narrow blank (U+205F)"},
    {0x3000, LOOKALIKE_BLANK, "a wide blank (U+3000)"},
    {0x2028, LOOKALIKE_BLANK, "a line separator (U+2028)"},
    {0x2029, LOOKALIKE_BLANK, "a paragraph separator (U+2029)"},
    {0x00ad, LOOKALIKE_HIDDEN, "a soft hyphen (U+00AD)"},
    {0x200b, LOOKALIKE_HIDDEN, "a zero-width space (U+200B)"},
    {0x200e, LOOKALIKE_HIDDEN, "a direction mark (U+200E)"},
    {0x200f, LOOKALIKE_HIDDEN, "a direction mark (U+200F)"},
    {0x202a, LOOKALIKE_HIDDEN, "a direction mark (U+202A)"},
    {0x202c, LOOKALIKE_HIDDEN, "a direction mark (U+202C)"},
    {0x202d, LOOKALIKE_HIDDEN, "a direction mark (U+202D)"},
    {0x202e, LOOKALIKE_HIDDEN, "a direction mark (U+202E)"},
    {0x061c, LOOKALIKE_HIDDEN, "a direction mark (U+061C)"},
    {0x2066, LOOKALIKE_HIDDEN, "a direction mark (U+2066)"},
    {0x2067, LOOKALIKE_HIDDEN, "a direction mark (U+2067)"},
    {0x2068, LOOKALIKE_HIDDEN, "a direction mark (U+2068)"},
    {0x2069, LOOKALIKE_HIDDEN, "a direction mark (U+2069)"},
    {0x2060, LOOKALIKE_HIDDEN, "a word joiner (U+2060)"},
    {0xfeff, LOOKALIKE_HIDDEN, "a byte order mark (U+FEFF)"},
    {0x2018, LOOKALIKE_QUOTE, "a curly quote (U+2018)"},
    {0x2019, LOOKALIKE_QUOTE, "a curly quote (U+2019)"},
    {0x201a, LOOKALIKE_QUOTE, "a low quote (U+201A)"},
    {0x201c, LOOKALIKE_QUOTE, "a curly quote (U+201C)"},
    {0x201d, LOOKALIKE_QUOTE, "a curly quote (U+201D)"},
    {0x201e, LOOKALIKE_QUOTE, "a low quote (U+201E)"},
    {0x201b, LOOKALIKE_QUOTE, "a curly quote (U+201B)"},
    {0x201f, LOOKALIKE_QUOTE, "a curly quote (U+201F)"},
    {0x2032, LOOKALIKE_QUOTE, "a prime (U+2032)"},
    {0x2033, LOOKALIKE_QUOTE, "a double prime (U+2033)"},
    {0x00b4, LOOKALIKE_QUOTE, "an accent (U+00B4)"},
    {0x2039, LOOKALIKE_QUOTE, "an angle quote (U+2039)"},
    {0x203a, LOOKALIKE_QUOTE, "an angle quote (U+203A)"},
    {0xff02, LOOKALIKE_QUOTE, "a wide quote (U+FF02)"},
    {0xff07, LOOKALIKE_QUOTE, "a wide quote (U+FF07)"},
    {0x00ab, LOOKALIKE_QUOTE, "an angle quote (U+00AB)"},
    {0x00bb, LOOKALIKE_QUOTE, "an angle quote (U+00BB)"},
    {0x2010, LOOKALIKE_SIGN, "another hyphen (U+2010)"},
    {0x2011, LOOKALIKE_SIGN, "a no-break hyphen (U+2011)"},
    {0x2013, LOOKALIKE_SIGN, "a long dash (U+2013)"},
    {0x2014, LOOKALIKE_SIGN, "a long dash (U+2014)"},
    {0x2012, LOOKALIKE_SIGN, "a long dash (U+2012)"},
    {0x2015, LOOKALIKE_SIGN, "a long dash (U+2015)"},
    {0xff0d, LOOKALIKE_SIGN, "a wide hyphen (U+FF0D)"},
    {0x2022, LOOKALIKE_SIGN, "a bullet (U+2022)"},
    {0x25cf, LOOKALIKE_SIGN, "a bullet (U+25CF)"},
    {0xf0b7, LOOKALIKE_SIGN, "a bullet (U+F0B7)"},
    {0x2212, LOOKALIKE_SIGN, "a minus sign (U+2212)"},
    {0x2026, LOOKALIKE_SIGN, "an ellipsis (U+2026)"},
    {0xff1a, LOOKALIKE_SIGN, "a wide colon (U+FF1A)"},
};

/* Returns the code point of a valid UTF-8 sequence of `length` bytes. `length` is at least 2. */
static uint32_t decode(const char *text, size_t length) {
    uint32_t code_point = (uint8_t)text[0] & (0x7fU >> length);
    for (size_t i = 1; i < length; i++) {
        code_point = code_point << 6 | ((uint8_t)text[i] & 0x3fU);
    }
    return code_point;
}

const char *text_lookalike(const char *text, size_t size_bytes, enum lookalike *ret_kind) {
    size_t length = text_utf8_length(text, size_bytes);
    if (length < 2) {
        return NULL; /* ASCII, the usual case, or invalid UTF-8 */
    }
    uint32_t code_point = decode(text, length);
    for (size_t i = 0; i < ARRAY_LENGTH(lookalikes); i++) {
        if (lookalikes[i].code_point == code_point) {
            *ret_kind = lookalikes[i].kind;
            return lookalikes[i].words;
        }
    }
    return NULL;
}

const char *text_lookalike_cure(enum lookalike kind) {
    static const char *const cures[] = {
        [LOOKALIKE_BLANK] = "type a plain blank",
        [LOOKALIKE_HIDDEN] = "it can't be seen; delete it",
        [LOOKALIKE_QUOTE] = "type \" or '",
        [LOOKALIKE_SIGN] = "type the one on the keyboard",
    };
    return cures[kind];
}

size_t text_blank_length(const char *text, size_t size_bytes) {
    enum lookalike kind;
    if (size_bytes > 0 && (text[0] == ' ' || text[0] == '\t')) {
        return 1;
    }
    bool blank = text_lookalike(text, size_bytes, &kind) != NULL &&
                 (kind == LOOKALIKE_BLANK || kind == LOOKALIKE_HIDDEN);
    return blank ? text_utf8_length(text, size_bytes) : 0;
}

static const char *describe_flaw(unsigned char byte) {
    bool is_control = byte < 0x80 || byte == 0xc2; /* 0xc2 begins U+0080 to U+009F */
    return is_control ? "a control character: delete it, or save the file as plain text in UTF-8"
                      : "not UTF-8: save the file as plain text in UTF-8";
}

bool saved_text_clean(char *text, size_t *size_bytes, struct text_flaw *ret_flaw) {
    size_t size = *size_bytes;
    size_t mark = strlen(BYTE_ORDER_MARK);
    struct text_flaw flaw = {.line = 1, .column = 1};
    size_t from = size >= mark && memcmp(text, BYTE_ORDER_MARK, mark) == 0 ? mark : 0;
    char *to = text;
    while (from < size) {
        if (text[from] == '\r') {
            from += from + 1 < size && text[from + 1] == '\n';
            text[from] = '\n';
        }
        size_t length = text_utf8_length(text + from, size - from);
        if (length == 0) {
            flaw.words = describe_flaw((unsigned char)text[from]);
            *ret_flaw = flaw;
            return false;
        }
        flaw.column = text[from] == '\n' ? 1 : flaw.column + 1;
        flaw.line += text[from] == '\n';
        memmove(to, text + from, length);
        to += length;
        from += length;
    }
    *size_bytes = (size_t)(to - text);
    return true;
}

/* The pure parts of the driver of dynamic updates: keys as people save them, and values on their
 * way to the server and back. Real servers judge the rest (tests/integration). */
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "batch.h"

#define SECRET "//J5A1HweITkXFhWx5GBcMErgHl0FW6iqMO7IK2G3vo="
#define LINE "hmac-sha256:Noctua:" SECRET
#define BIND "key \"Noctua\" {\n\talgorithm hmac-sha256;\n\tsecret \"" SECRET "\";\n};\n"
#define YAML "key:\n  - id: Noctua\n    algorithm: hmac-sha256\n    secret: " SECRET "\n"

TEST(test_the_forms_of_a_key) {
    static const char *const texts[] = {
        LINE,
        "\"" LINE "\"\n",
        "# for go.test\n\n  " LINE " # since May\n",
        "# " LINE,
        "# " LINE "\n" YAML,
        "# hmac-sha512:old:AAAA\n" YAML,
        "---\nkey:\n- secret: '" SECRET "'\n  id: \"Noctua\"\n  algorithm: hmac-sha256\n",
        BIND,
        "// key \"old\" {\n/* secret \"AAAA\"; */\n" BIND,
        "hmac-sha256.:Noctua:" SECRET,
        "key Noctua{algorithm hmac-sha256.;secret \"" SECRET "\";};",
        "key Noctua{algorithm HMAC-SHA256;secret \"" SECRET "\";};",
        "# Noctua\u2019s\u00a0key\n" BIND,
    };
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        struct rfc2136_key key;
        struct error error = {0};
        (void)rfc2136_key_parse(texts[i], &key, &error);
        assert_string_equal(error.message, "");
        assert_string_equal(key.name, "noctua");
        assert_string_equal(key.algorithm, "hmac-sha256");
        assert_string_equal(key.secret, SECRET);
    }
}

TEST(test_a_refused_key_is_never_quoted) {
    static const char *const rows[][2] = {
        {"", "needs its name"},
        {SECRET, "hmac-sha256:NAME:SECRET"},
        {"A1HweITk", "needs its name"},
        {"noctua:" SECRET, "line 1 is no part of a key"},
        {"hmac-sha256:" SECRET, "needs its name"},
        {"hmac-sha256:" SECRET ":noctua", "the key's name"},
        {"hmac-sha256:a..b:" SECRET, "the key's name"},
        {"hmac-md5:noctua:" SECRET, "hmac-sha256 or hmac-sha512"},
        {"hmac-sha256:noctua:A1HweIT", "base64"},
        {"hmac-sha256:noctua:A1HweIT!", "base64"},
        {"key\u00a0a { algorithm hmac-sha256; secret \"" SECRET "\"; };",
         "line 1 has a no-break space (U+00A0): type a plain blank"},
        {"key a { algorithm hmac-sha256;\nsecret \u201c" SECRET "\u201d; };",
         "line 2 has a curly quote (U+201C): type \" or '"},
        {"hmac-sha256:noctua:A1Hwe\u200bITk", "line 1 has a zero-width space (U+200B)"},
        {"hmac\u2011sha256:noctua:" SECRET, "line 1 has a no-break hyphen (U+2011)"},
        {"# Noctua\u2019s\nhmac-md5:noctua:" SECRET, "hmac-sha256 or hmac-sha512"},
        {LINE "\n" LINE, "something follows"},
        {BIND BIND, "line 5 begins a second key"},
        {"key:\n  - id: noctua\n    secret: " SECRET, "its algorithm"},
        {"key a { algorithm hmac-sha256; secret \"AAAA\nA1HweITk\"; };", "line 2 is no part"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct rfc2136_key key;
        struct error error;
        assert_int_equal(rfc2136_key_parse(rows[i][0], &key, &error), ERROR_INVALID);
        if (strstr(error.message, rows[i][1]) == NULL || strstr(error.message, "A1Hwe") != NULL) {
            fail_msg("row %zu: %s", i, error.message);
        }
    }
}

TEST(test_values_and_their_spelling) {
    static const struct {
        ldns_rr_type type;
        const char *given, *written; /* `written` is NULL if the value is refused */
    } rows[] = {
        {LDNS_RR_TYPE_A, "192.0.2.1", "192.0.2.1"},
        {LDNS_RR_TYPE_A, "192.0.2", NULL},
        {LDNS_RR_TYPE_AAAA, "2001:DB8:0::1", "2001:db8::1"},
        {LDNS_RR_TYPE_CNAME, "East.Example.test.", "east.example.test"},
        {LDNS_RR_TYPE_CNAME, "a\\056b.*.test", "a\\056b.\\052.test"},
        {LDNS_RR_TYPE_CNAME, ".", "."},
        {LDNS_RR_TYPE_CNAME, "a..b", NULL},
        {LDNS_RR_TYPE_CNAME, "0123456789012345678901234567890123456789012345678901234567890123",
         NULL},
        {LDNS_RR_TYPE_TXT, "\"a b\" \"\" \"\\\"\\000\\\\\"", "\"a b\" \"\" \"\\042\\000\\134\""},
        {LDNS_RR_TYPE_TXT, "\"a\"b \"c", "\"a\" \"b\" \"c\""},
        {LDNS_RR_TYPE_TXT, " ", NULL},
        {LDNS_RR_TYPE_MX, "10 mail.test", NULL},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        ldns_rr *record = ldns_rr_new();
        struct buffer text = {0};
        ldns_rr_set_type(record, rows[i].type);
        assert_int_equal(rfc2136_value_parse(rows[i].given, record, NULL),
                         rows[i].written == NULL ? ERROR_INVALID : ERROR_OK);
        if (rows[i].written != NULL) {
            rfc2136_value_write(record, &text);
            assert_string_equal(text.data, rows[i].written);
        }
        buffer_finish(&text);
        ldns_rr_free(record);
    }
}

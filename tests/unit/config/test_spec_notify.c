/* The lists and the delays of receivers. */
#include "spec_scene.h"

#include "config/notify.h"

#define MAIL(addresses) "notify:\n  a: {from: d@e, server: 'smtps://f', email: " addresses "}\n"
#define PAGE(components) "notify:\n  a: {statuspage: file:a, page: b, components: " components "}\n"
#define HOOK(more) "notify:\n  a: {webhook: file:a, " more "}\n"
#define FOUR "a@b, a@b, a@b, a@b, "

static const struct notify *read_notify(const char *added) {
    static struct notify notify;
    char *text = change(&(const struct row){.from = "", .to = added});
    assert_int_equal(notify_parse(text, strlen(text), &notify), ERROR_OK);
    free(text);
    return &notify;
}

TEST(addresses_are_read_as_people_write_them) {
    static const char *const mails[] = {
        MAIL("'a@b, c@d'"),    MAIL("'a@b,c@d'"),   MAIL("' a@b , c@d '"), MAIL("a@b; c@d"),
        MAIL("'a@b;c@d;'"),    MAIL("'a@b, c@d,'"), MAIL("',a@b c@d'"),    MAIL("[a@b, c@d]"),
        MAIL("\"a@b\\nc@d\""), MAIL("a@b c@d"),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(mails); i++) {
        assert_string_equal(read_notify(mails[i])->receivers[0].email, "a@b, c@d");
    }
}

TEST(mistakes_are_told) {
    static const struct row rows[] = {
        {"", MAIL("[]"), 40, 39, "email has no value"},
        {"", MAIL("{a: b}"), 40, 46, "a text or a list of texts"},
        {"", MAIL("Jo <a@b>"), 40, 46, "'Jo' is no e-mail address; write the address alone"},
        {"", MAIL("'" FOUR FOUR FOUR FOUR "a@b'"), 40, 46, "16 addresses at most"},
        {"", PAGE("[Public API]"), 40, 49, "'Public' is no id"},
        {"", PAGE("{shop: c1}"), 40, 49, "the spec has no service 'shop'"},
        {"", HOOK("components: c1"), 40, 24, "belongs to the kind statuspage only"},
        {"", HOOK("delay: {P1: 2d}"), 40, 36, "out of range: 0s to 1d"},
        {"", HOOK("delay: 5m"), 40, 31, "keys and values are wanted here, as in P0: ..."},
    };
    static const struct row unheard = {"", HOOK("severity: P1, delay: {P2: 1h}"), 40, 46,
                                       "'a' hears nothing of P2"};
    assert_all_told(&unheard, 1, FINDING_WARNING);
    assert_all_told(rows, ARRAY_LENGTH(rows), FINDING_ERROR);
}

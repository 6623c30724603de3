/* How a command is written for somebody to type: quoted, whole, or with the words in capitals. */
#include "base_test.h"

#include "base/advice.h"

TEST(test_arguments) {
    assert_string_equal(ADVICE(nodes), "noctuactl nodes");
    assert_string_equal(ADVICE(status), "noctuactl status");
    assert_string_equal(ADVICE(status, "nocturnal"), "noctuactl status nocturnal");
    assert_string_equal(ADVICE(history, "a", "8"), "noctuactl history a --epoch 8");
    assert_string_equal(ADVICE(history, "", "8"), "noctuactl history --epoch 8");
    assert_string_equal(ADVICE(release_step, "a", "dns"),
                        "noctuactl release a --step dns --reason \"...\"");
    assert_string_equal(ADVICE(failover, "a", "west", "east,x1:27017", "vetoed cooldown"),
                        "noctuactl failover a --to west --declare-dead east,x1:27017 --skip vetoed "
                        "--skip cooldown --reason \"...\"");
    assert_string_equal(ADVICE(failover, "a", "west"),
                        "noctuactl failover a --to west --reason \"...\"");
}

/* Nobody's text becomes a command of its own. */
TEST(test_quotes) {
    assert_string_equal(ADVICE(spec_apply, "my spec.yaml"), "noctuactl spec apply 'my spec.yaml'");
    assert_string_equal(ADVICE(spec_apply, "$(reboot);`x`"),
                        "noctuactl spec apply '$(reboot);`x`'");
    assert_string_equal(ADVICE(spec_apply, "it's"), "noctuactl spec apply 'it'\\''s'");
    assert_string_equal(ADVICE(mongo_readmit, "a", "[::1]:27017"),
                        "noctuactl mongo readmit a '[::1]:27017'");
}

/* A word that can't be given is left for the reader to fill in. */
TEST(test_placeholders) {
    char name[2 * ADVICE_SIZE];
    memset(name, 'a', sizeof name - 1);
    name[sizeof name - 1] = '\0';
    assert_string_equal(ADVICE(explain), "noctuactl explain SERVICE");
    assert_string_equal(ADVICE(explain, ""), "noctuactl explain SERVICE");
    assert_string_equal(ADVICE(mongo_readmit, "a"), "noctuactl mongo readmit a HOST:PORT");
    assert_string_equal(ADVICE(spec_apply, "-"), "noctuactl spec apply FILE");
    assert_string_equal(ADVICE(spec_apply, "--yes"), "noctuactl spec apply FILE");
    assert_string_equal(ADVICE(spec_apply, "a\nb"), "noctuactl spec apply FILE");
    assert_string_equal(ADVICE(spec_apply, "a\x1b[2Jb"), "noctuactl spec apply FILE");
    assert_string_equal(ADVICE(spec_apply, "\xe2\x80\xae\xe2\x80\xac"),
                        "noctuactl spec apply FILE");
    assert_string_equal(ADVICE(spec_apply, name), "noctuactl spec apply FILE");
    struct buffer line = {0};
    ADVICE_APPEND(&line, spec_apply, name);
    assert_int_equal(line.size_bytes, strlen("noctuactl spec apply ") + sizeof name - 1);
    buffer_finish(&line);
}

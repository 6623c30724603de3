/* Reading members of JSON from outside, which may be missing or have another type. */
#include "base/json.h"
#include "base_test.h"

TEST(test_member_text) {
    json_t *object = json_pack("{ss si}", "name", "n1", "port", 7601);
    assert_string_equal(json_member_text(object, "name"), "n1");
    assert_string_equal(json_member_text(object, "port"), "");
    assert_string_equal(json_member_text(object, "missing"), "");
    assert_string_equal(json_member_text(NULL, "name"), "");
    json_decref(object);
}

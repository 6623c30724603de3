/* What follows from each refusal of a replica set's member. */

#include "test.h"
#include "base/text.h"
#include "op.h"

TEST(test_refusals) {
    static const struct {
        struct mongo_reply reply;
        bool waits, for_good;
        const char *message;
    } rows[] = {
        {{MONGO_RESULT_OK, 0, .detail = ""}, false, false, "m:1: ok (0)"},
        {{MONGO_RESULT_TIMEOUT, 0, .detail = "late"}, false, false, "m:1: late (0)"},
        {{MONGO_RESULT_SERVER, 308, .detail = "not yet"}, true, false, "m:1: not yet (308)"},
        {{MONGO_RESULT_SERVER, 10107, .detail = "not primary"},
         false,
         false,
         "m:1: not primary (10107)"},
        {{MONGO_RESULT_SERVER, 103, .detail = "PSA"}, false, true, "m:1: PSA (103)"},
        {{MONGO_RESULT_SERVER, 93, .detail = "a :: caused by :: b :: caused by :: unknown field"},
         false,
         true,
         "m:1: unknown field (93)"},
        {{MONGO_RESULT_SERVER, 9999999, .detail = "new"}, false, true, "m:1: new (9999999)"},
        {{MONGO_RESULT_SERVER, 103, .detail = "changes the implicit default write concern"},
         false,
         true,
         "m:1: changes the implicit default write concern (103): run setDefaultRWConcern as "
         "`noctuactl ready` shows"},
        {{MONGO_RESULT_AUTH, 13, .detail = "not authorized"},
         true,
         false,
         "m:1: not authorized (13): give Noctua's user the role of docs/topics/mongodb.md"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct driver_sent sent = {0};
        mongo_refusal_explain("m:1", &rows[i].reply, &sent);
        assert_string_equal(sent.message.whole, rows[i].message);
        assert_int_equal(sent.retry_later, rows[i].waits);
        assert_int_equal(sent.for_good, rows[i].for_good);
    }
}

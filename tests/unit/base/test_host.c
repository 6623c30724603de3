/* Which hosts are this machine: what is sent to others in the clear anybody may read. */
#include "base/host.h"
#include "base_test.h"

TEST(test_urls_of_this_machine) {
    static const struct {
        const char *url;
        bool is_loopback;
    } table[] = {
        {"http://127.0.0.1", true},
        {"http://127.9.9.9:80/a?b=@c", true},
        {"HTTP://LocalHost:1/x", true},
        {"smtp://[::1]:25", true},
        {"http://[::1]", true},
        {"http://[::2]:25", false},
        {"http://[::1", false},
        {"http://10.0.0.1", false},
        {"http://127.0.0.1.example.org", false},
        {"http://localhost.example.org", false},
        {"http://127.0.0.1@example.org", false},
        {"http://127.0.0.1:x@example.org/", false},
        {"http://example.org/http://127.0.0.1", false},
        {"http://example.org?://127.0.0.1", false},
        {"http://", false},
        {"", false},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        assert_int_equal(host_is_loopback_url(table[i].url), table[i].is_loopback);
    }
}

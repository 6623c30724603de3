/* Values of a record that Route 53 would refuse, that lead nowhere, or that a move can't use. */
#include "spec_scene.h"

#define WHOLE "        nocturnal.com:\n" ALIAS
#define RECORD(name, text) "        " name ": {" text "}\n"
#define BY_REGION(east, west) "{us-east-1: " east ", us-west-2: " west "}"
#define CNAME(east, west) RECORD("www.nocturnal.com", "cname: " BY_REGION(east, west))
#define ALIASES(east, west) RECORD("www.nocturnal.com", "alias: " BY_REGION(east, west))
#define IN(name, zone) "{name: " name ", zone_id: " zone "}"
#define TO_WEST(name, zone) ALIASES(ALIAS_EAST, IN(name, zone))
#define OWN "Z1234567890ABC"
#define GATEWAY "d-b.execute-api.us-west-2.amazonaws.com"
#define WEBSITE "s3-website-us-west-2.amazonaws.com"
#define BEANSTALK(region) "shop." region ".elasticbeanstalk.com"
#define ROW(to, words) {WHOLE, to, 23, 9, words}

TEST(test_a_zone_id_that_is_not_the_targets) {
    static const struct row rows[] = {
        ROW(TO_WEST(ALIAS_WEST, "Z35SXDOTRQ7X7K"), "write zone_id: Z1H1FL5HABSF5"),
        ROW(TO_WEST(ALIAS_WEST, OWN), "would refuse the alias for us-west-2"),
        ROW(TO_WEST("b.elb.us-west-2.amazonaws.com", "Z1H1FL5HABSF5"), "zone_id: Z18D5FSROUN65G"),
        ROW(TO_WEST(GATEWAY, "Z1UJRXOUMOOFQ8"), "write zone_id: Z2OJLYMUO9EFXC"),
        ROW(TO_WEST("d1.cloudfront.net", OWN), "write zone_id: Z2FDTNDATAQYW2"),
        ROW(TO_WEST(WEBSITE, "Z35SXDOTRQ7X7K"), "that zone holds other endpoints"),
        ROW(TO_WEST(WEBSITE, OWN), "the record's own zone"),
        ROW(TO_WEST("shop.example.net", OWN), "the record's own zone"),
        ROW(TO_WEST("west.nocturnal.com", "ZOTHER"), "can't lead into another of your zones"),
        ROW(ALIASES(IN(BEANSTALK("us-east-1"), "ZBEAN"), IN(BEANSTALK("us-west-2"), "ZBEAN")),
            "another region has the same id"),
        ROW(ALIASES(IN(BEANSTALK("us-east-1"), "ZBEAN"), IN(WEBSITE, "ZBEAN")),
            "another region has the same id"),
        ROW(RECORD("nocturnal.com",
                   "types: [A, AAAA], alias: " BY_REGION(ALIAS_EAST, IN(ALIAS_WEST, OWN))),
            "would refuse"),
    };
    assert_all_told(rows, ARRAY_LENGTH(rows), FINDING_WARNING);
}

TEST(test_other_values_that_cannot_work) {
    static const struct row rows[] = {
        ROW(RECORD("nocturnal.com", "cname: " BY_REGION("a.example.org", "b.example.org")),
            "apex of its zone"),
        ROW(CNAME("a.example.org", "WWW.nocturnal.com."), "leads back to itself in us-west-2"),
        ROW(TO_WEST("www.nocturnal.com", OWN), "leads back to itself in us-west-2"),
        ROW(CNAME("a.example.org", "192.0.2.2"), "192.0.2.2 is taken for a DNS name"),
    };
    assert_all_told(rows, ARRAY_LENGTH(rows), FINDING_WARNING);
    assert_int_equal(
        parse_changed(WHOLE, CNAME("a.example.org", "b.nocturnal.com")
                                 RECORD("b.nocturnal.com",
                                        "cname: " BY_REGION("c.example.org", "www.nocturnal.com"))),
        ERROR_OK);
    assert_int_equal(findings.warning_count, 2);
    assert_non_null(strstr(findings.items[1].message, "b.nocturnal.com leads back to itself"));
}

TEST(test_a_move_without_an_effect) {
    static const struct row rows[] = {
        ROW(ALIASES("d1.cloudfront.net", "d2.cloudfront.net"), "between CloudFront distributions"),
        ROW(CNAME("d1.cloudfront.net", "d2.cloudfront.net"), "move the name of its origin"),
        ROW(CNAME("a.s3-website.us-east-1.amazonaws.com", "b." WEBSITE), "between S3 websites"),
        ROW(CNAME("dualstack.a.example.org", "a.example.org"), "is the same for"),
        ROW(RECORD("nocturnal.com", "type: AAAA, values: " BY_REGION("['2001:db8::1', '::2']",
                                                                     "['::2', '2001:DB8:0::1']")),
            "is the same for"),
    };
    assert_all_told(rows, ARRAY_LENGTH(rows), FINDING_WARNING);
}

TEST(test_good_values_get_no_warning) {
    static const char *const records[] = {
        TO_WEST(ALIAS_WEST, "Z1H1FL5HABSF5"),
        TO_WEST(GATEWAY, "Z2OJLYMUO9EFXC"),
        TO_WEST(WEBSITE, "Z3BJ6K6RIION7M"),
        TO_WEST("west.nocturnal.com", OWN),
        ALIASES("d1.cloudfront.net", ALIAS_WEST),
        ALIASES("a1.awsglobalaccelerator.com", "a2.awsglobalaccelerator.com"),
        ALIASES(IN(BEANSTALK("us-east-1"), "ZEAST"), IN(BEANSTALK("us-west-2"), "ZWEST")),
        CNAME("s3-website-1.us-east-1.elb.amazonaws.com",
              "s3-website-2.us-west-2.elb.amazonaws.com"),
        RECORD("shop.internal", "cname: " BY_REGION("east.internal", "west.internal")),
        RECORD("shop.internal",
               "alias: " BY_REGION(IN("east.internal", OWN), IN("west.internal", OWN))),
        RECORD("nocturnal.com",
               "type: A, values: " BY_REGION("[192.0.2.1, 192.0.2.3]", "192.0.2.3")),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(records); i++) {
        assert_int_equal(parse_changed(WHOLE, records[i]), ERROR_OK);
        if (findings.count > 0) {
            fail_msg("%s: %s", records[i], findings.items[0].message);
        }
    }
}

/* The hosted zone IDs of AWS endpoints, by DNS name (see config/alias_zone.h). */
#include "config/alias_zone.h"

#include <stdio.h>
#include <string.h>

#include "base/aws_partition.h"
#include "base/text.h"
#include "config/control.h"

static const struct {
    const char *region;
    const char *load_balancer; /* application and classic: NAME.REGION.elb.amazonaws.com */
    const char *network;       /* NAME.elb.REGION.amazonaws.com */
    /* API Gateway: NAME.execute-api.REGION.amazonaws.com. NULL except in the larger regions. */
    const char *gateway;
} region_table[] = {
    {"us-east-1", "Z35SXDOTRQ7X7K", "Z26RNL4JYFTOTI", "Z1UJRXOUMOOFQ8"},
    {"us-east-2", "Z3AADJGX6KTTL2", "ZLMOA37VPKANP", "ZOJJZC49E0EPZ"},
    {"us-west-1", "Z368ELLRRE2KJ0", "Z24FKFUX50B4VW", "Z2MUQ32089INYE"},
    {"us-west-2", "Z1H1FL5HABSF5", "Z18D5FSROUN65G", "Z2OJLYMUO9EFXC"},
    {"ca-central-1", "ZQSVJUPU6J1EY", "Z2EPGBW3API2WT", "Z19DQILCV0OWEC"},
    {"ca-west-1", "Z06473681N0SF6OS049SD", "Z02754302KBB00W2LKWZ9", NULL},
    {"mx-central-1", "Z023552324OKD1BB28BH5", "Z02031231H3ID6HYJ9A7U", NULL},
    {"sa-east-1", "Z2P70J7HTTTPLU", "ZTK26PT1VY4CU", "ZCMLWB8V5SYIT"},
    {"eu-central-1", "Z215JYRZR1TBD5", "Z3F0SRJ5LGBH90", "Z1U9ULNL0V5AJ3"},
    {"eu-central-2", "Z06391101F2ZOEP8P5EB3", "Z02239872DOALSIDCX66S", NULL},
    {"eu-west-1", "Z32O12XQLNTSW2", "Z2IFOLAFXWLO4F", "ZLY8HYME6SFDD"},
    {"eu-west-2", "ZHURV8PSTC4K8", "ZD4D7Y8KGAS4G", "ZJ5UAJN8Y3Z2Q"},
    {"eu-west-3", "Z3Q77PNBQS71R4", "Z1CMS0P5QUZ6D5", "Z3KY65QIEKYHQQ"},
    {"eu-north-1", "Z23TAZ6LKFMNIO", "Z1UDT6IFJ4EJM", "Z3UWIKFBOOGXPP"},
    {"eu-south-1", "Z3ULH7SSC9OV64", "Z23146JA1KNAFP", NULL},
    {"eu-south-2", "Z0956581394HF5D5LXGAP", "Z1011216NVTVYADP1SSV", NULL},
    {"il-central-1", "Z09170902867EHPV2DABU", "Z0313266YDI6ZRHTGQY4", NULL},
    {"me-central-1", "Z08230872XQRWHG2XF6I", "Z00282643NTTLPANJJG2P", NULL},
    {"me-south-1", "ZS929ML54UICD", "Z3QSRYVP46NYYV", NULL},
    {"af-south-1", "Z268VQBMOI5EKX", "Z203XCE67M25HM", NULL},
    {"ap-east-1", "Z3DQVH9N71FHZ0", "Z12Y7K3UBGUAD1", NULL},
    {"ap-east-2", "Z02789141MW7T1WBU19PO", "Z09176273OC2HWIAUNYW", NULL},
    {"ap-south-1", "ZP97RAFLXTNZK", "ZVDDRBQ08TROA", "Z3VO1THU9YC4UR"},
    {"ap-south-2", "Z0173938T07WNTVAEPZN", "Z0711778386UTO08407HT", NULL},
    {"ap-southeast-1", "Z1LMS91P8CMLE5", "ZKVM4W9LS7TM", "ZL327KTPIQFUL"},
    {"ap-southeast-2", "Z1GM3OXH4ZPM65", "ZCT6FZBF4DROD", "Z2RPCDW04V8134"},
    {"ap-southeast-3", "Z08888821HLRG5A9ZRTER", "Z01971771FYVNCOVWJU1G", NULL},
    {"ap-southeast-4", "Z09517862IB2WZLPXG76F", "Z01156963G8MIIL7X90IV", NULL},
    {"ap-southeast-5", "Z06010284QMVVW7WO5J", "Z026317210H9ACVTRO6FB", NULL},
    {"ap-southeast-6", "Z023301818UFJ50CIO0MV", "Z01392953RKV2Q3RBP0KU", NULL},
    {"ap-southeast-7", "Z0390008CMBRTHFGWBCB", "Z054363131YWATEMWRG5L", NULL},
    {"ap-northeast-1", "Z14GRHDCWA56QT", "Z31USIVHYNEOWT", "Z1YSHQZHG15GKL"},
    {"ap-northeast-2", "ZWKZPGTI48KDX", "ZIBE1TIR4HY56", "Z20JF4UZKIW1U8"},
    {"ap-northeast-3", "Z5LXEXXYW11ES", "Z1GWIQ4HH19I5X", NULL},
    {"us-gov-east-1", "Z166TLBEWOO7G0", "Z1ZSMQQ6Q24QQ8", NULL},
    {"us-gov-west-1", "Z33AYJ8TM3BH4J", "ZMG1MZ2THAWF1", NULL},
    {"cn-north-1", "Z1GDH35T77C1KE", "Z3QFB96KMJ7ED6", NULL},
    {"cn-northwest-1", "ZM7IZAIOVVDZF", "ZQEIKTCZ8352D", NULL},
};

/* The hosted zone IDs of CloudFront and Global Accelerator, which don't depend on a region. */
static const struct {
    const char *suffix, *zone_id;
} global_table[] = {
    {".cloudfront.net", "Z2FDTNDATAQYW2"},
    {".cloudfront.cn", "Z3RFFRIM2A3IF5"},
    {".awsglobalaccelerator.com", "Z2BJ6XQ5FK7U4H"},
};

/* Whether the name ends with the suffix, and is longer than the suffix. */
static bool lies_under(const char *name, size_t length, const char *suffix) {
    size_t suffix_length = strlen(suffix);
    return length > suffix_length &&
           memcmp(name + length - suffix_length, suffix, suffix_length) == 0;
}

const char *alias_zone_find(const char *dns_name) {
    size_t length = strlen(dns_name);
    length -= length > 0 && dns_name[length - 1] == '.';
    for (size_t i = 0; i < ARRAY_LENGTH(global_table); i++) {
        if (lies_under(dns_name, length, global_table[i].suffix)) {
            return global_table[i].zone_id;
        }
    }
    for (size_t i = 0; i < ARRAY_LENGTH(region_table); i++) {
        const char *region = region_table[i].region;
        const char *domain = aws_partition_of(region)->domain;
        char suffix[64];
        (void)snprintf(suffix, sizeof suffix, ".%s.elb.%s", region, domain);
        if (lies_under(dns_name, length, suffix)) {
            return region_table[i].load_balancer;
        }
        (void)snprintf(suffix, sizeof suffix, ".elb.%s.%s", region, domain);
        if (lies_under(dns_name, length, suffix)) {
            return region_table[i].network;
        }
    }
    return NULL;
}

const char *alias_zone_expected(const char *name) {
    for (size_t i = 0; i < ARRAY_LENGTH(region_table); i++) {
        char suffix[64];
        (void)snprintf(suffix, sizeof suffix, ".execute-api.%s.amazonaws.com",
                       region_table[i].region);
        if (lies_under(name, strlen(name), suffix)) {
            return region_table[i].gateway;
        }
    }
    return alias_zone_find(name);
}

bool alias_zone_is_known(const char *zone_id) {
    bool is_known = false;
    for (size_t i = 0; i < ARRAY_LENGTH(region_table); i++) {
        is_known |=
            text_equal(zone_id, region_table[i].load_balancer) ||
            text_equal(zone_id, region_table[i].network) ||
            (region_table[i].gateway != NULL && text_equal(zone_id, region_table[i].gateway));
    }
    for (size_t i = 0; i < ARRAY_LENGTH(global_table); i++) {
        is_known |= text_equal(zone_id, global_table[i].zone_id);
    }
    return is_known;
}

static const char S3_WEBSITE[] = "s3-website"; /* followed by "-REGION" or ".REGION" */

enum alias_target_kind alias_target_kind(const char *name) {
    static const char *const domains[] = {".awsapprunner.com", ".awsglobalaccelerator.com",
                                          ".elasticbeanstalk.com", ".on.aws"};
    size_t length = strlen(name);
    if (lies_under(name, length, ".cloudfront.net") || lies_under(name, length, ".cloudfront.cn")) {
        return ALIAS_TARGET_CLOUDFRONT;
    }
    bool is_of_aws = aws_partition_owns_host(name);
    for (size_t i = 0; i < ARRAY_LENGTH(domains); i++) {
        is_of_aws = is_of_aws || lies_under(name, length, domains[i]);
    }
    if (!is_of_aws) {
        return ALIAS_TARGET_OTHER;
    }
    bool is_website = strstr(name, S3_WEBSITE) != NULL && alias_zone_find(name) == NULL;
    return is_website ? ALIAS_TARGET_S3_WEBSITE : ALIAS_TARGET_AWS;
}

bool alias_target_region(const char *name, char region[NAME_SIZE]) {
    bool is_found = false;
    for (const char *at = name; *at != '\0' && alias_target_kind(name) != ALIAS_TARGET_OTHER;) {
        char label[NAME_SIZE];
        at += text_starts_with(at, S3_WEBSITE) && at[strlen(S3_WEBSITE)] == '-' ? sizeof S3_WEBSITE
                                                                                : 0;
        size_t length = strcspn(at, ".");
        (void)snprintf(label, sizeof label, "%.*s", (int)length, at);
        if (control_is_aws_region(label)) {
            /* Keep the last label that looks like a region. The first label is chosen by the
             * endpoint's owner, and may look like a region too. */
            is_found = text_copy(region, NAME_SIZE, label);
        }
        at += length + (at[length] == '.');
    }
    return is_found;
}

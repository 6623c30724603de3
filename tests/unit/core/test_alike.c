/* What nodes of all versions must have alike: they apply the same log, and their states are
 * compared. A limit that is raised, or a sentence that reads better, holds from a new feature level
 * on. */
#include "core_test.h"

#include "words.h"

TEST(test_limits) {
#define LIMIT(name, released)                                                                      \
    {                                                                                              \
        #name, (name), (released)                                                                  \
    }
    static const struct {
        const char *name;
        uint64_t value, released;
    } limits[] = {
        LIMIT(SERVICE_MAX, 64),
        LIMIT(EVENT_MAX, 4096),
        LIMIT(MOVE_MAX, 256),
        LIMIT(OVERRIDE_MAX, 128),
        LIMIT(CLIENT_MAX, 256),
        LIMIT(NODE_MAX, 9),
        LIMIT(REGION_MAX, 16),
        LIMIT(CHECK_MAX, 32),
        LIMIT(ZONE_MAX, 4),
        LIMIT(TARGET_NUMBER_OF_SET, 4),
        LIMIT(RECORD_MAX, 16),
        LIMIT(ZONE_SET_MAX, 32),
        LIMIT(STATUS_RANGE_MAX, 4),
        LIMIT(STEP_MAX, 64),
        LIMIT(DEBT_MAX, 8),
        LIMIT(RECENT_MOVE_MAX, 16),
        LIMIT(BLOB_LEVEL_1_MAX, 64),
        LIMIT(BLOB_SIZE, 16384),
        LIMIT(CHECK_RUN_MAX, 20),
        LIMIT(MONGO_MEMBER_MAX, 16),
        LIMIT(NAME_SIZE, 64),
        LIMIT(ACTOR_SIZE, 128),
        LIMIT(REASON_SIZE, 256),
        LIMIT(URL_SIZE, 256),
        LIMIT(DNS_NAME_SIZE, 256),
        LIMIT(RECORD_VALUE_SIZE, 512),
        LIMIT(ARN_SIZE, 256),
        LIMIT(FENCE_SIZE, 256),
        LIMIT(EID_SIZE, 128),
        LIMIT(CHANGE_ID_SIZE, 64),
        LIMIT(MONGO_URI_SIZE, 1024),
        LIMIT(MONGO_HOST_SIZE, 128),
        LIMIT(MONGO_TROUBLE_SIZE, 32),
        LIMIT(LEFT_OUT_SIZE, 1020),
        LIMIT(SPEC_TEXT_MAX, 262144),
        LIMIT(SPEC_REVISION_MAX, 8),
        LIMIT(LEASE_MAX_MS, 600000),
        LIMIT(TIME_MAX_MS, UINT64_C(1) << 53),
        LIMIT(BEGIN_WITHIN_MS, 10000),
        LIMIT(QUICK_INTERVAL_MAX_MS, 5000),
        LIMIT(NONE_INDEX, 0xffffffff),
        LIMIT(MONGO_FORCE_JUMP, 110000),
    };
    for (size_t i = 0; i < ARRAY_LENGTH(limits); i++) {
        if (limits[i].value != limits[i].released) {
            fail_msg("%s was released as %llu: older nodes judge by that", limits[i].name,
                     (unsigned long long)limits[i].released);
        }
    }
}

TEST(test_words) {
    static const struct {
        const char *written, *released;
    } words[] = {
        {WORDS_NOT_BEGUN, "not begun in time"},
        {WORDS_NODES, "the configured nodes changed"},
        {WORDS_NEW_LEADER, "a new leader before anything was sent"},
        {WORDS_ALIVE, "it was seen alive"},
        {WORDS_OTHER_REGIONS, "other regions say so now: the window starts anew"},
        {WORDS_ITS_TIME, "its time is over"},
        {WORDS_LATER_FENCE, "a fence of a later incarnation was read"},
        {WORDS_STOPPED, "automation was stopped"},
        {WORDS_SPEC, "the spec changed"},
        {WORDS_MAINTENANCE, "its region is in maintenance"},
        {WORDS_REJECTED, "rejected"},
        {WORDS_CANCELLED, "cancelled; nothing was sent"},
        {WORDS_NEEDS, "a step that it needs failed"},
        {WORDS_AUTO, "auto"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(words); i++) {
        assert_string_equal(words[i].written, words[i].released);
    }
    /* Written as well, where an override ends a move that has not begun. */
    assert_string_equal(override_kind_text(OVERRIDE_VETO), "veto");
    assert_string_equal(override_kind_text(OVERRIDE_PAUSE), "pause");
    assert_string_equal(override_kind_text(OVERRIDE_MAINTENANCE), "maintenance");
}

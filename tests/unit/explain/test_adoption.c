/* The verdict on the clues about a service that awaits adoption. */
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "explain/adoption.h"
#include "group.h"

#define E BIT(EAST)
#define W BIT(WEST)
#define UNREAD BIT(30)
#define LACKING BIT(31) /* the service has no such target */

static struct group group;
static struct whereabouts found;
static struct adoption_verdict verdict;

static struct clue clue_of(uint32_t regions) {
    bool is_read = regions != UNREAD && regions != LACKING;
    return (struct clue){.is_read = is_read, .regions = is_read ? regions : CLUE_ANY_REGION};
}

/* The group was recovered, and remembers the service in the east, at epoch 5. */
static void open_with(uint32_t zone, uint32_t answers, uint32_t latch, uint32_t set) {
    group_open(&group);
    struct state *state = group.state;
    if (latch != LACKING) {
        spec_add_latch(&state->spec);
    }
    state->spec.services[0].mongo.used = set != LACKING;
    state->spec.services[0].mongo.steer = MONGO_STEER_CONFIG;
    state->spec.services[0].zone_count = zone != LACKING;
    state->services[0].before = (struct service_before){.active = "us-east-1", .epoch = 5};
    state->recovery = (struct last_recovery){.index = 1, .earlier = {100}, .earlier_count = 1};
    state->incarnation = 200;
    found = (struct whereabouts){.zones = {clue_of(zone)},
                                 .answers = clue_of(answers),
                                 .latch = clue_of(latch),
                                 .set = clue_of(set),
                                 .doubtful_zones = zone == UNREAD};
}

static void judge(bool takes_back) {
    group.input.now_ms = group.now_ms;
    const struct facts facts = {
        .state = group.state, .policy = &group.input, .readings = &readings_none};
    adoption_judge(&facts, 0, &found, takes_back, &verdict);
}

/* `words` is "" for a clear verdict. */
static void expect(uint32_t region, const char *words) {
    judge(false);
    if (verdict.region != region || (verdict.kind == ADOPTION_CLEAR) != (words[0] == '\0') ||
        strstr(verdict.why, words) == NULL) {
        fail_msg("%s: region %u, '%s'", verdict.found, verdict.region, verdict.why);
    }
    group_close(&group);
}

TEST(the_clues_decide_and_the_primary_is_suggested) {
    static const struct {
        uint32_t zone, answers, latch, set, region;
        const char *words;
    } cases[] = {
        {W, UNREAD, LACKING, LACKING, WEST, ""},
        {W, UNREAD, W, W, WEST, ""},
        {E | W, UNREAD, LACKING, LACKING, EAST, "nothing shows"},
        {W, UNREAD, UNREAD, CLUE_ANY_REGION, WEST, ""},
        {UNREAD, W, LACKING, UNREAD, WEST, ""},
        {UNREAD, UNREAD, ~W, LACKING, EAST, ""},
        {UNREAD, UNREAD, LACKING, E, EAST, ""},
        {LACKING, UNREAD, LACKING, W, WEST, ""},
        {E, UNREAD, LACKING, W, WEST, "don't agree"},
        {E, UNREAD, W, LACKING, WEST, "don't agree"},
        {UNREAD, W, ~W, E, EAST, "don't agree"},
        {0, UNREAD, LACKING, LACKING, EAST, "don't agree"},
        {W, UNREAD, LACKING, BIT(EU), WEST, "don't agree"},
        {UNREAD, UNREAD, LACKING, LACKING, EAST, "nothing shows"},
        {UNREAD, UNREAD, LACKING, W, WEST, "nothing shows"},
        {LACKING, UNREAD, LACKING, LACKING, EAST, "nothing shows"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
        open_with(cases[i].zone, cases[i].answers, cases[i].latch, cases[i].set);
        expect(cases[i].region, cases[i].words);
    }
}

TEST(a_disagreement_is_named_with_its_command) {
    open_with(E, UNREAD, ~W, W);
    expect(WEST, "It was last known in us-east-1");
    assert_string_equal(verdict.found, "records: us-east-1; latch: us-east-1; primary: us-west-2");
    assert_string_equal(verdict.command,
                        "noctuactl adopt nocturnal --to us-west-2 --reason \"...\"");
}

TEST(records_that_follow_an_unread_latch_show_nothing) {
    open_with(E, UNREAD, UNREAD, LACKING);
    found.doubtful_zones = 1;
    (void)TEXT_COPY(group.state->services[0].before.active, "us-west-2");
    expect(EAST, "nothing shows");
}

/* The latch says the same whether the service is at home or in the third region. */
TEST(a_clue_that_fits_two_regions_confirms_neither) {
    open_with(UNREAD, UNREAD, ~W, LACKING);
    struct spec *spec = &group.state->spec;
    spec->regions[EU].role = REGION_SERVE;
    spec->services[0].targets[spec->services[0].target_count++] = EU;
    expect(EAST, "nothing shows");
}

TEST(records_of_no_region_may_be_newer_than_the_copy) {
    open_with(0, UNREAD, LACKING, LACKING);
    expect(EAST, "if there is a newer spec, apply it first");
}

TEST(a_service_that_was_given_up_is_only_taken_back_on_purpose) {
    char eid[EID_SIZE];
    open_with(W, UNREAD, LACKING, LACKING);
    group.state->services[0].successor = 300;
    eid_format(eid, "nocturnal", 300, 7, 0);
    fence_format(found.zones[0].fence, group.state->cluster, eid);
    judge(true);
    assert_true(verdict.kind == ADOPTION_CLEAR && verdict.region == WEST);
    expect(WEST, "a newer group has taken it over");
    assert_non_null(strstr(verdict.command, "--take-back"));
}

TEST(a_set_that_may_be_split_is_for_a_person) {
    static const char *const words[] = {"left out of a forced config", "", "is newer than the"};
    for (uint64_t epoch = 4; epoch <= 6; epoch++) {
        char eid[EID_SIZE];
        open_with(W, UNREAD, LACKING, W);
        group.state->services[0].forced_epoch = 5;
        eid_format(eid, "nocturnal", 100, epoch, 0);
        fence_format(found.set.fence, group.state->cluster, eid);
        expect(WEST, words[epoch - 4]);
    }
}

TEST(a_store_that_may_be_writable_twice_is_for_a_person) {
    for (int has_runbook = 0; has_runbook < 2; has_runbook++) {
        open_with(E, UNREAD, LACKING, LACKING);
        (void)TEXT_COPY(group.state->services[0].before.other, "us-west-2");
        (void)TEXT_COPY(group.state->spec.services[0].before_switch, has_runbook ? "stores" : "");
        expect(EAST, has_runbook ? "writable in both us-east-1 and us-west-2" : "");
    }
}

TEST(a_stranger_is_named_at_any_target) {
    char eid[EID_SIZE];
    for (uint64_t incarnation = 150; incarnation <= 250; incarnation += 100) {
        open_with(E, UNREAD, ~W, LACKING);
        eid_format(eid, "nocturnal", incarnation, 1006, 0);
        fence_format_void(found.latch.fence, group.state->cluster, eid);
        expect(EAST, eid);
        assert_int_equal(strstr(verdict.command, "--skip target_ready") != NULL, incarnation < 200);
    }
}

/* The database gives no answer in the other regions. */
static void watch_database(uint32_t primaries) {
    struct spec_service *spec = &group.state->spec.services[0];
    spec->databases[spec->database_count++] =
        (struct spec_database){"ledger", "ledger.sh", 5000, 4000, 10000, 30000};
    for (uint32_t r = EAST; r <= WEST; r++) {
        group.database[r].role = (primaries & BIT(r)) != 0 ? DATABASE_PRIMARY : DATABASE_UNKNOWN;
    }
    group_report(&group, EVERYBODY, all_up);
}

TEST(a_watched_primary_contradicts_the_records_but_settles_no_doubt) {
    static const struct {
        uint32_t zone, primaries, region;
        const char *words;
    } cases[] = {
        {E, W, WEST, "don't agree"},
        {W, W, WEST, ""},
        {E, E | W, EAST, ""},
        {E, 0, EAST, ""},
        {LACKING, E, EAST, "nothing shows"},
        {LACKING, W, WEST, "nothing shows"},
        {UNREAD, E, EAST, "nothing shows"},
        {E | W, E, EAST, "nothing shows"},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
        open_with(cases[i].zone, UNREAD, LACKING, LACKING);
        watch_database(cases[i].primaries);
        expect(cases[i].region, cases[i].words);
    }
}

TEST(a_primary_beside_a_silent_database_may_be_an_old_one) {
    open_with(W, UNREAD, LACKING, LACKING);
    watch_database(E);
    expect(EAST, "doesn't answer in us-west-2, so the primary of ledger may be an old one");
}

TEST(a_watched_primary_alone_does_not_take_a_first_adoption_away_from_home) {
    for (uint32_t region = EAST; region <= WEST; region++) {
        open_with(LACKING, UNREAD, LACKING, LACKING);
        group.state->services[0].before = (struct service_before){.epoch = 0};
        watch_database(BIT(region));
        expect(region, region == EAST ? "" : "isn't in its home region");
    }
}

TEST(an_adoption_waits_for_the_first_readings_until_it_sees_a_primary) {
    open_with(E, UNREAD, LACKING, LACKING);
    watch_database(0);
    const struct facts facts = {
        .state = group.state, .policy = &group.input, .readings = &readings_none};
    static const struct {
        enum database_role east, west;
        bool waits;
    } cases[] = {
        {DATABASE_STANDBY, DATABASE_UNREAD, true},
        {DATABASE_STANDBY, DATABASE_UNKNOWN, false},
        {DATABASE_PRIMARY, DATABASE_UNREAD, false},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(cases); i++) {
        group.database[EAST].role = cases[i].east;
        group.database[WEST].role = cases[i].west;
        group_report(&group, EVERYBODY, all_up);
        group.input.now_ms = group.now_ms;
        assert_int_equal(adoption_awaits_readings(&facts, 0), cases[i].waits);
    }
    group_close(&group);
}

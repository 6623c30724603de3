/* The replies of RDS and CloudWatch to noctua-rds. Each line is a page, and the first byte chooses
 * the kind of database and of move. Whatever AWS says, only a failover, or an undo whose writer is
 * voted dead, sends a request that allows loss, and every text for a person is one clean line. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "fuzz.h"
#include "engine.h"
#include "obstacles.h"
#include "promotion.h"
#include "role.h"

static const struct rds_command commands[] = {
    {.global_cluster = "orders"},
    {.instances = {{"us-east-1", "reports-us-east-1"}, {"us-west-2", "reports-us-west-2"}},
     .instance_count = 2},
};

static void add_page(struct rds_facts *facts, const char *body, size_t size) {
    for (enum rds_page page = 0; page < RDS_PAGE_COUNT; page++) {
        char marker[RDS_MARKER_SIZE];
        struct error error;
        facts->is_found = false;
        if (rds_facts_add(facts, page, body, size, marker, &error) == ERROR_OK) {
            assert(strlen(marker) < sizeof marker);
        }
    }
}

static void decide(struct rds_promotion *promotion, const struct rds_facts *there,
                   uint64_t now_ms) {
    struct rds_facts source = *there;
    source.region = rds_promotion_source(promotion, there);
    struct rds_decision made =
        rds_promotion_decide(promotion, there, source.region != NULL ? &source : NULL, now_ms);
    assert(fuzz_is_utf8(made.words) && strchr(made.words, '\n') == NULL);
    assert(made.next != RDS_SUCCEED || rds_role(there) == DATABASE_PRIMARY);
    if (made.next == RDS_SEND) {
        assert(!rds_is_writer(there));
        bool may_lose = promotion->move == RDS_MOVE_FAILOVER ||
                        (promotion->move == RDS_MOVE_UNDO && promotion->is_writer_dead);
        assert(may_lose || made.change == RDS_SWITCH_OVER || made.change == RDS_TAKE_OVER);
        rds_promotion_note(promotion, RDS_UNANSWERED, now_ms);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    uint8_t mode = fuzz_take(&data, &size);
    struct rds_facts facts = {.command = &commands[mode % 2], .region = "us-west-2"};
    struct rds_promotion promotion = {.move = (enum rds_move)(mode / 2 % 3),
                                      .leads_to_users = (mode & 64) != 0,
                                      .is_writer_dead = (mode & 128) != 0};
    char obstacle[DATABASE_OBSTACLE_SIZE];
    for (size_t at = 0, length; at < size; at += length + 1) {
        const uint8_t *end = memchr(data + at, '\n', size - at);
        length = end != NULL ? (size_t)(end - data) - at : size - at;
        add_page(&facts, (const char *)data + at, length);
    }
    facts.is_detached = rds_is_global(&facts) && facts.candidates.count > 0 &&
                        rds_find_member(&facts, facts.region) == NULL;
    assert(facts.member_count <= RDS_MEMBER_MAX);
    assert(!rds_is_following(&facts) || rds_role(&facts) == DATABASE_STANDBY);
    assert(facts.candidates.count <= ARRAY_LENGTH(facts.candidates.names));
    assert(!rds_needs_primary(&facts) || rds_engine_of(&facts) != RDS_OTHER_ENGINE);
    if (rds_find_obstacle(&facts, obstacle) || rds_find_switchover_obstacle(&facts, obstacle)) {
        assert(fuzz_is_utf8(obstacle) && text_is_line(obstacle));
    }
    for (uint64_t now_ms = 1; now_ms < 100000; now_ms += 11000) {
        decide(&promotion, &facts, now_ms);
    }
    return 0;
}

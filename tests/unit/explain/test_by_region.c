/* What `status` says of many services in one outage: its summary, the concerns that are alike, and
 * the failovers that one command approves. */
#include "test.h"
#include "base/text.h"
#include "shown.h"

#define APPROVE_ALL "noctuactl approve --from us-east-1"

/* Adds shop, mail and files to nocturnal. */
static void add_services(enum service_mode mode) {
    static const char *const names[] = {"shop", "mail", "files"};
    set_mode(mode);
    for (size_t i = 0; i < ARRAY_LENGTH(names); i++) {
        uint32_t s = spec_add_service(&group.state->spec, names[i]);
        group.state->services[s] = group.state->services[0];
        (void)TEXT_COPY(group.state->services[s].name, names[i]);
    }
}

TEST(test_all_wait_for_approval, SHOWN) {
    add_services(MODE_ADVISE);
    let_east_die(12000);
    show(document_status, LEADER_PLACE);
    expect_text("summary", "us-east-1 is down: 4 services will ask for approval.");
    assert_int_equal(json_array_size(at("approvals")), 0);
    let_east_die(40000);
    for (uint32_t node = LEADER_PLACE; node <= EU; node++) {
        show(document_status, node);
        expect_text("summary",
                    "us-east-1 is down: 4 services wait for approval. To approve: " APPROVE_ALL);
        expect_text("approvals.0.services.3.name", "files");
        expect_text("approvals.0.services.3.to", "us-west-2");
        expect_number("approvals.0.services.3.epoch",
                      (long long)group.state->services[3].epoch + 1);
        expect_number("concerns.3.alike", 0);
        expect_text("concerns.3.command_for_all", APPROVE_ALL);
    }
}

TEST(test_exceptions_are_named_and_not_approved, SHOWN) {
    add_services(MODE_ADVISE);
    assert_int_equal(group_override(&group, OVERRIDE_PAUSE, "", 0), CORE_OK);
    let_east_die(50000);
    show(document_status, LEADER_PLACE);
    expect_text("summary_parts.statement",
                "us-east-1 is down: nocturnal is blocked, and 3 services wait for approval.");
    expect_null("concerns.0.command_for_all");
    expect_number("concerns.3.alike", 1);
    group.state->services[1].suspect.rejected = true;
    show(document_status, LEADER_PLACE);
    expect_text("summary_parts.statement", "us-east-1 is down: nocturnal is blocked, shop doesn't "
                                           "move, and 2 services wait for approval.");
    assert_int_equal(json_array_size(at("approvals.0.services")), 2);
    expect_text("approvals.0.services.0.name", "mail");
}

TEST(test_automatic_moves, SHOWN) {
    add_services(MODE_AUTO);
    let_east_die(12000);
    show(document_status, LEADER_PLACE);
    expect_text("summary", "us-east-1 is down: 4 services will move. To stop every move: "
                           "noctuactl veto --all --for 30m --reason \"...\"");
    assert_true(group_run(&group, WITHOUT_EAST, east_down, 40, 1000, is_moving));
    show(document_status, LEADER_PLACE);
    expect_text("summary", "us-east-1 is down: 4 services are moving.");
}

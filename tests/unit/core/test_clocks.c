/* Whose clock is wrong, by what a leader hears of all. */
#include "core/clocks.h"
#include "core_test.h"

#define HOUR 3600000
#define SILENT INT64_MIN

static void read_clocks(struct group *group, const int64_t *off_ms, struct clocks *ret) {
    group_report(group, (1u << group->state->node_count) - 1, all_up);
    for (uint32_t n = 0; n < group->state->node_count && n < NODE_MAX; n++) {
        struct report *report = group->reports[n];
        if (off_ms[n] == SILENT) {
            group->input.reports[n] = NULL;
        } else {
            report->wall_ms = (uint64_t)((int64_t)group->wall_ms + off_ms[n]);
        }
    }
    /* n2 leads: its own clock, not its report, is what it compares with. */
    group->input.self_id = group->state->nodes[1].id;
    group->input.wall_ms = group->reports[1]->wall_ms;
    group->input.now_ms = group->now_ms;
    clocks_read(group->state, &group->input, ret);
}

TEST(test_whose_is_wrong) {
    static const struct {
        const char *wrong, *right; /* by place */
        int64_t off_ms[NODE_MAX];
        uint32_t nodes;
        bool agree;
    } rows[] = {
        {"", "123", {0, 10, 20}, 3, true},
        {"2", "13", {0, HOUR, 20}, 3, true},
        {"2", "13", {0, -HOUR, 20}, 3, true},
        {"1", "23", {HOUR, 0, 20}, 3, true},
        {"", "1", {0, 5000, SILENT}, 3, true},
        {"", "", {0, 5001, SILENT}, 3, false},
        {"", "", {SILENT, 0, SILENT}, 3, false},
        {"", "", {0, HOUR, -HOUR}, 3, false},
        {"", "2", {0, 4000, 8000}, 3, true},
        {"", "", {0, 0, HOUR, HOUR}, 4, false},
        {"24", "135", {0, HOUR, 10, -HOUR, 20}, 5, true},
        {"13", "245", {0, HOUR, 10, HOUR, HOUR}, 5, true},
        {"", "", {0, HOUR, 10, SILENT, SILENT}, 5, false},
    };
    static const char *const regions[] = {"us-east-1", "us-west-2", "eu-west-1",
                                          "eu-west-1", "eu-west-1", NULL};
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        struct group group;
        struct clocks clocks;
        const char *some[6] = {regions[0], regions[1], regions[2]};
        memcpy(some, regions, rows[i].nodes * sizeof regions[0]);
        struct spec *spec = spec_example();
        group_open_with(&group, spec, some);
        free(spec);
        read_clocks(&group, rows[i].off_ms, &clocks);
        char wrong[8] = "";
        char right[8] = "";
        for (uint32_t n = 0; n < rows[i].nodes; n++) {
            if (clocks_is_wrong(&clocks, n)) {
                wrong[strlen(wrong)] = (char)('1' + n);
            }
            if (clocks_is_right(&clocks, n)) {
                right[strlen(right)] = (char)('1' + n);
            }
        }
        if (clocks.agree != rows[i].agree || strcmp(wrong, rows[i].wrong) != 0 ||
            strcmp(right, rows[i].right) != 0) {
            fail_msg("row %zu: agree %d, wrong '%s', right '%s'", i, clocks.agree, wrong, right);
        }
        group_close(&group);
    }
}

TEST(test_by_how_much, ADOPTED) {
    struct group *group = *state;
    struct clocks clocks;
    read_clocks(group, (const int64_t[NODE_MAX]){0, 300, HOUR}, &clocks);
    assert_true(clocks.nodes[2].ahead);
    assert_true(clocks.nodes[2].off_ms >= HOUR - 300 && clocks.nodes[2].off_ms <= HOUR);
    assert_int_equal(clocks.latest_ms, group->wall_ms + 300);
    read_clocks(group, (const int64_t[NODE_MAX]){0, -HOUR, 0}, &clocks);
    assert_false(clocks.nodes[1].ahead);
    assert_int_equal(clocks.nodes[1].off_ms, HOUR);
    assert_int_equal(clocks.wall_ms, group->wall_ms);
    /* What was heard a while ago has gone on. */
    group->input.now_ms += 60000;
    group->input.wall_ms = group->wall_ms + 60000;
    clocks_read(group->state, &group->input, &clocks);
    assert_true(clocks.agree);
    assert_false(clocks_is_wrong(&clocks, 1));
}

/* `ecs: {...}` and `autoscaling: {...}` of a capacity: what is kept of it, what is read again, what
 * is refused. */
#include "place.h"
#include "spec_scene.h"

static const char owner[] = "    owner: platform\n";
#define ARN "arn:aws:iam::111122223333:role/noctua"

TEST(each_form_has_one_text) {
    static const struct {
        const char *capacity, *settings;
        enum target_kind kind;
        struct aws_location place;
    } rows[] = {
        {"{ecs: {service: $service-api, cluster: production}, minimum: 6}",
         "cluster production\nservice nocturnal-api\n",
         KIND_ECS,
         {.region = "us-west-2", .cluster = "production", .name = "nocturnal-api"}},
        {"{ecs: {cluster: a-$region, service: b_C, role: '" ARN "', external_id: x=1}}",
         "cluster a-$region\nservice b_C\nrole " ARN "\nexternal_id x=1\n",
         KIND_ECS,
         {.region = "us-west-2",
          .cluster = "a-us-west-2",
          .name = "b_C",
          .role = ARN,
          .external_id = "x=1"}},
        {"{autoscaling: {group: 'web/$region+1'}, standby: 2}",
         "group web/$region+1\n",
         KIND_AUTOSCALING,
         {.region = "us-west-2", .name = "web/us-west-2+1"}},
    };
    for (size_t i = 0; i < ARRAY_LENGTH(rows); i++) {
        char line[512];
        struct aws_location place;
        (void)snprintf(line, sizeof line, "    capacity: {api: %s}\n", rows[i].capacity);
        assert_int_equal(parse_changed(owner, line), ERROR_OK);
        const struct spec_capacity *capacity = &spec->services[0].capacity[0];
        assert_int_equal(findings.count, 0);
        assert_int_equal(capacity->kind, rows[i].kind);
        assert_string_equal(capacity->settings, rows[i].settings);
        assert_int_equal(aws_settings_read(capacity->settings, "us-west-2", &place, NULL),
                         ERROR_OK);
        assert_memory_equal(&place, &rows[i].place, sizeof place);
    }
}

TEST(an_early_raise_needs_a_number_to_return_to) {
    assert_int_not_equal(parse_changed("    policy:\n",
                                       "    capacity: {web: {autoscaling: {group: a}}}\n"
                                       "    policy:\n      prepare: suspected\n"),
                         ERROR_OK);
    assert_int_equal(findings.count, 1);
    assert_non_null(strstr(findings.items[0].message, "capacity 'web' couldn't be lowered"));
}

TEST(mistakes_are_told) {
#define ECS(section) "    capacity: {api: {ecs: " section "}}\n"
#define AT 27 /* the section's column */
    static const struct row rows[] = {
        {owner, ECS("{service: a}"), 8, 22, "an ECS service needs 'cluster'"},
        {owner, ECS("{cluster: a}"), 8, 22, "an ECS service needs 'service'"},
        {owner, ECS("{cluster: a, service: b/c}"), 8, AT + 22, "'b/c' is not the name of an ECS s"},
        {owner, ECS("{cluster: 'a\"', service: b}"), 8, AT + 10, "not the name of an ECS cluster"},
        {owner, ECS("{cluster: a, service: b, role: noctua}"), 8, AT + 31, "not a role's ARN"},
        {owner, ECS("{cluster: a, service: b, external_id: xy}"), 8, AT + 25, "only with `role`"},
        {owner, ECS("{cluster: a, service: b, role: '" ARN "', external_id: x}"), 8, AT + 85,
         "'x' is no external ID"},
        {owner, "    capacity: {web: {autoscaling: {group: 'a:b'}}}\n", 8, 43,
         "not the name of an Auto Scaling group"},
    };
    assert_all_told(rows, ARRAY_LENGTH(rows), FINDING_ERROR);
}

TEST(ready_by_needs_level_4_and_names_no_other_target) {
#define WEB "{autoscaling: {group: web}"
    assert_int_equal(parse_changed(owner, "    capacity: {a: " WEB ", ready_by: load_balancer}}\n"),
                     ERROR_OK);
    assert_string_equal(spec_beyond_level(spec, 3), "`ready_by` of a capacity");
    assert_null(spec_beyond_level(spec, 4));
    assert_int_equal(
        parse_changed(owner, "    capacity: {a: " WEB "}, b: " WEB ", ready_by: load_balancer}}\n"),
        ERROR_INVALID);
    static const struct row rows[] = {
        {owner,
         "    capacity: {a: {ready_by: load_balancer, kubernetes: {cluster: eks/a, deployment: "
         "a}}}\n",
         8, 20, "give the pods a readinessProbe. With a pod readiness gate"},
        {owner, "    capacity: {a: {ready_by: loadbalancer, autoscaling: {group: web}}}\n", 8, 30,
         "load_balancer"},
    };
    assert_all_told(rows, ARRAY_LENGTH(rows), FINDING_ERROR);
}

TEST(other_settings_are_refused) {
    static const char *const texts[] = {"", "cluster a\n", "cluster a\nservice b\nshape c\n",
                                        "cluster a\nservice \"b\n"};
    for (size_t i = 0; i < ARRAY_LENGTH(texts); i++) {
        struct aws_location place = {.region = "untouched"};
        assert_int_equal(aws_settings_read(texts[i], "b", &place, NULL), ERROR_INVALID);
        assert_string_equal(place.region, "untouched");
    }
}

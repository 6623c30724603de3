/* A group refuses a spec's key that the last release can't read. */
#include "spec_scene.h"

#include "spec/reader.h"

TEST(a_new_key_is_named_until_the_group_has_its_level) {
    static const struct value_row rows[] = {
        {"old", VALUE_OTHER, .doc = ""},
        {"new", VALUE_OTHER, .feature = FEATURE_LEVEL_NEWEST, .doc = ""},
    };
    static const struct value_table table = {rows, ARRAY_LENGTH(rows), "a check"};
    static const char text[] = "{new: null, old: 1}";
    struct yaml_tree tree;
    assert_int_equal(parse(good), ERROR_OK);
    assert_null(spec_find_too_new(spec, &findings, FEATURE_LEVEL_FLOOR));

    assert_int_equal(yaml_tree_read(text, strlen(text), sizeof text, &tree, &findings), ERROR_OK);
    assert_true(value_table_read(&table, tree.root, NULL, NULL, &findings));
    yaml_tree_finish(&tree);
    assert_string_equal(spec_find_too_new(spec, &findings, FEATURE_LEVEL_FLOOR),
                        "`new` of a check");
    assert_null(spec_find_too_new(spec, &findings, FEATURE_LEVEL_NEWEST));
}

TEST(a_value_that_apply_refuses_is_named) {
    assert_int_equal(parse_changed("", "    public_url: https://shop.test\n"), ERROR_OK);
    assert_string_equal(spec_find_too_new(spec, &findings, FEATURE_LEVEL_FIRST), "`public_url`");
}

/* Appends a line for the table and for each table below it, with the keys that have no feature. */
static void list_keys(const char *name, const struct value_table *table, struct buffer *out) {
    buffer_append_format(out, "%s:", name);
    for (const struct value_row *row = table->rows; row < table->rows + table->count; row++) {
        if (row->feature != FEATURE_NONE) {
            continue;
        }
        buffer_append_format(out, " %s", row->key);
        for (size_t i = 0; row->words != NULL && row->words[i] != NULL; i++) {
            buffer_append_format(out, "%c%s", i == 0 ? '=' : '|', row->words[i]);
        }
    }
    buffer_append_text(out, "\n");
    for (const struct value_row *row = table->rows; row < table->rows + table->count; row++) {
        if (row->feature == FEATURE_NONE && row->table != NULL) {
            list_keys(row->key, row->table, out);
        }
        if (row->feature == FEATURE_NONE && row->items != NULL) {
            list_keys(row->key, row->items, out);
        }
    }
}

/* If this fails for a new key, give its row a `feature`. A new word for an old key needs a
 * condition in find_new_value (core/spec_levels.c), and is then added here. So is a key whose
 * feature level has been released. */
TEST(the_last_release_knows_every_key_without_a_feature) {
    static const char released[] =
        "spec: version regions services notify runbooks\n"
        "regions: role=serve|witness risk_group max_active\n"
        "services: owner mode=observe|advise|auto home targets checks mongo databases dns "
        "public_url capacity runbooks before_switch backups policy objectives notify plan\n"
        "checks: url prometheus cloudwatch expect match json headers interval timeout fall rise "
        "errors critical standby=up|skip keep_alive insecure ca cert key server_name\n"
        "prometheus: query above below\n"
        "cloudwatch: alarm role external_id\n"
        "mongo: uri credentials region_tag steer=config|primary|none max_lag max_lag_age "
        "write_check on_majority_lost=ask|never on_own_election=page|follow interval timeout fall"
        " rise\n"
        "databases: program interval timeout max_lag max_lag_age\n"
        "dns: zone server server_region key role external_id fence latch mode records\n"
        "records: alias cname values type=A|AAAA|TXT types ttl routing=simple|weighted|failover "
        "sets\n"
        "public_url: url expect match ca record standby=up|tls|skip\n"
        "capacity: kubernetes ecs autoscaling replicas minimum enough ready_within "
        "ready_by=platform|load_balancer standby try\n"
        "kubernetes: cluster kubeconfig context namespace deployment statefulset role "
        "external_id\n"
        "ecs: cluster service role external_id\n"
        "autoscaling: group role external_id\n"
        "runbooks: steps inputs every at time_zone after timeout expect moves=allow|hold "
        "counts_as=run|backup|drill\n"
        "steps: approve wait http scale restart run notify failover switchover try to for expect "
        "match on by=anybody|another outage=refuse|accept timeout on_failure=ask|stop|continue\n"
        "inputs: pattern default\n"
        "runbooks: approve wait http scale restart run notify failover switchover try to for "
        "expect match on by=anybody|another outage=refuse|accept timeout "
        "on_failure=ask|stop|continue\n"
        "backups: s3 region every at time_zone grace min_size suffix role external_id\n"
        "policy: confirm cooldown max_moves failback foreign_change=page|repair lease "
        "switchover_needs_dns prepare=decided|suspected\n"
        "objectives: api.rto database.rto database.rpo\n"
        "notify: severity=P0|P1|P2|P3 every initial progress resolution stopped\n"
        "notify: slack statuspage email webhook page components server from login "
        "severity=P0|P1|P2|P3 observe delay.P0 delay.P1 delay.P2 delay.P3\n";
    struct buffer keys = {0};
    list_keys("spec", &spec_keys, &keys);
    for (size_t i = 0; released[i] != '\0' || keys.data[i] != '\0'; i++) {
        if (keys.data[i] != released[i]) {
            fail_msg("the keys differ at: %.60s", keys.data + i);
        }
    }
    buffer_finish(&keys);
}

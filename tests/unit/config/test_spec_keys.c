/* Every key of the spec arrives in its own field. The spec below gives each key a value that no
 * neighbour has. The last test finds its keys in the parser's tables, so it covers new keys, too.
 */
#include "spec_scene.h"

#include "spec/reader.h"
#include "base/allocate.h"

#define MINUTE 60000
#define UNTOUCHED 0xa5

enum { EAST, WEST };

static const char all_keys[] =
    "version: 1\n"
    "regions:\n"
    "  us-east-1: {}\n"
    "  us-west-2: {risk_group: coast, max_active: 7}\n"
    "  eu-west-1: {role: witness}\n"
    "notify:\n"
    "  chat: {slack: file:chat, severity: P1, delay: {P0: 1s, P1: 2s}}\n"
    "  hook: {webhook: file:hook, delay: {P2: 3s, P3: 4s}}\n"
    "  page: {statuspage: file:key, page: p1, server: 'https://page', components: {shop: [c1, "
    "c2]}}\n"
    "  mail: {email: [a@x, 'b@x; c@x,'], from: d@x, server: 'smtps://mail', login: file:smtp}\n"
    "services:\n"
    "  shop:\n"
    "    owner: team\n"
    "    mode: advise\n"
    "    home: us-west-2\n"
    "    targets: [us-east-1]\n"
    "    checks:\n"
    "      api:\n"
    "        url: https://$region/health\n"
    "        expect: 201-203\n"
    "        match: fine\n"
    "        headers: {Host: shop}\n"
    "        interval: 1100ms\n"
    "        timeout: 700ms\n"
    "        fall: 4\n"
    "        rise: 5\n"
    "        errors: 30% in 3m\n"
    "        ca: ca.pem\n"
    "        cert: cert.pem\n"
    "        key: key.pem\n"
    "        server_name: sni.example.org\n"
    "      minor: {url: 'https://$region/', critical: false}\n"
    "      fresh: {url: 'https://$region/', keep_alive: false}\n"
    "      blind: {url: 'https://$region/', insecure: true}\n"
    "      cold: {url: 'https://$region/', standby: skip}\n"
    "      rate: {url: 'http://p', prometheus: {query: 'up{r=\"$region\"}', above: 9, "
    "below: 2}}\n"
    "      alarm: {cloudwatch: {alarm: a-$region, role: 'arn:aws:iam::111122223333:role/watch', "
    "external_id: id-watch}}\n"
    "    mongo:\n"
    "      uri: mongodb://db/?replicaSet=rs\n"
    "      credentials: file:mongo\n"
    "      region_tag: site\n"
    "      max_lag: 11s\n"
    "      max_lag_age: 41s\n"
    "      write_check: db.canary\n"
    "      on_majority_lost: never\n"
    "      interval: 3s\n"
    "      timeout: 1200ms\n"
    "      fall: 6\n"
    "      rise: 7\n"
    "    dns:\n"
    "      zone: Z1\n"
    "      role: arn:aws:iam::111122223333:role/dns\n"
    "      external_id: id-dns\n"
    "      fence: _fence.shop.com\n"
    "      mode: [records]\n"
    "      records:\n"
    "        shop.com:\n"
    "          alias: {us-east-1: {name: e.shop.com, zone_id: ZE}, us-west-2: {name: w.shop.com, "
    "zone_id: ZW}}\n"
    "          types: [AAAA, A]\n"
    "        www.shop.com:\n"
    "          cname: {us-east-1: e.cdn.com, us-west-2: w.cdn.com}\n"
    "          ttl: 17s\n"
    "          routing: weighted\n"
    "          sets: {us-east-1: east, us-west-2: west}\n"
    "        txt.shop.com: {type: TXT, values: {us-east-1: one, us-west-2: two}}\n"
    "    capacity:\n"
    "      web:\n"
    "        kubernetes: {cluster: eks/main, namespace: ns, deployment: web, "
    "role: 'arn:aws:iam::111122223333:role/k', external_id: id-k}\n"
    "        replicas: 12\n"
    "        minimum: 3\n"
    "        enough: 70%\n"
    "        ready_within: 4m\n"
    "        standby: 2\n"
    "      db: {kubernetes: {kubeconfig: file:kube, context: $region, statefulset: db}, "
    "standby: 0}\n"
    "      jobs: {ecs: {cluster: c, service: s, role: 'arn:aws:iam::111122223333:role/e', "
    "external_id: id-e}, standby: 1}\n"
    "      vms: {autoscaling: {group: g, role: 'arn:aws:iam::111122223333:role/a', "
    "external_id: id-a}, ready_by: load_balancer, standby: 1}\n"
    "    runbooks:\n"
    "      all:\n"
    "        at: 2nd tue 03:10\n"
    "        counts_as: drill\n"
    "        inputs: {b: {pattern: x+, default: xx}}\n"
    "        steps:\n"
    "          - {approve: Sure?, by: another}\n"
    "          - wait: 5s\n"
    "          - {http: 'http://u/', for: 6s, expect: 204, match: up, timeout: 7s, "
    "on_failure: continue}\n"
    "          - {scale: web, to: 8}\n"
    "          - restart: db\n"
    "            outage: accept\n"
    "          - {run: a.sh $b, on: n1}\n"
    "          - notify: Nearly there.\n"
    "          - failover: us-east-1\n"
    "          - switchover: us-west-2\n"
    "      held: {every: 2h, expect: 9m, moves: hold, steps: [wait: 1s]}\n"
    "    policy: {confirm: 21s, cooldown: 22m, max_moves: 5/6h, failback: manual, "
    "foreign_change: repair, lease: 23s, "
    "switchover_needs_dns: true, prepare: suspected}\n"
    "    objectives: {api: {rto: 31m}, database: {rto: 32m, rpo: 33m}}\n"
    "    notify: {severity: P2, every: 34m, initial: i, progress: p, resolution: r, stopped: s}\n"
    "    plan: null\n"
    "  blog:\n"
    "    home: us-east-1\n"
    "    mongo: {uri: 'mongodb://blog/?replicaSet=blog', on_own_election: follow}\n"
    "    dns:\n"
    "      zone: Z2\n"
    "      latch: {us-west-2: bucket}\n"
    "      records: {blog.com: {type: A, values: {us-east-1: 192.0.2.1, us-west-2: 192.0.2.2}}}\n";

static int parse_all_keys(void **state) {
    (void)state;
    if (parse(all_keys) != ERROR_OK) {
        print_findings();
        return -1;
    }
    return 0;
}

static const struct spec_check *check_named(const char *name) {
    uint32_t place = spec_find_check(&spec->services[0], name);
    assert_int_not_equal(place, NONE_INDEX);
    return &spec->services[0].checks[place];
}

TEST(keys_of_regions_and_services) {
    const struct spec_service *shop = &spec->services[0];
    assert_string_equal(spec->regions[WEST].risk_group, "coast");
    assert_int_equal(spec->regions[WEST].max_active, 7);
    assert_int_equal(spec->regions[WEST].role, REGION_SERVE);
    assert_int_equal(spec->regions[2].role, REGION_WITNESS);
    assert_string_equal(shop->owner, "team");
    assert_int_equal(shop->mode, MODE_ADVISE);
    assert_int_equal(shop->home, WEST);
    assert_int_equal(shop->target_count, 1);
    assert_int_equal(shop->targets[0], EAST);
    assert_int_equal(shop->policy.confirm_ms, 21000);
    assert_int_equal(shop->policy.cooldown_ms, 22 * MINUTE);
    assert_int_equal(shop->policy.max_moves, 5);
    assert_int_equal(shop->policy.max_moves_window_ms, 360 * MINUTE);
    assert_int_equal(shop->policy.failback, FAILBACK_MANUAL);
    assert_int_equal(shop->policy.foreign_change, FOREIGN_REPAIR);
    assert_int_equal(shop->policy.lease_ms, 23000);
    assert_true(shop->policy.switchover_needs_dns);
    assert_int_equal(shop->policy.prepare, PREPARE_SUSPECTED);
    assert_int_equal(shop->rto_ms, 31 * MINUTE);
    assert_int_equal(shop->database_rto_ms, 32 * MINUTE);
    assert_int_equal(shop->database_rpo_ms, 33 * MINUTE);
}

TEST(keys_of_checks) {
    const struct spec_check *api = check_named("api"), *rate = check_named("rate"),
                            *alarm = check_named("alarm");
    assert_string_equal(api->url[WEST], "https://us-west-2/health");
    assert_int_equal(api->expect[0].low, 201);
    assert_int_equal(api->expect[0].high, 203);
    assert_string_equal(api->match, "fine");
    assert_string_equal(api->headers, "Host: shop\n");
    assert_int_equal(api->interval_ms, 1100);
    assert_int_equal(api->timeout_ms, 700);
    assert_int_equal(api->fall, 4);
    assert_int_equal(api->rise, 5);
    assert_int_equal(api->errors_percent, 30);
    assert_int_equal(api->errors_window_ms, 3 * MINUTE);
    assert_string_equal(api->ca_file, "ca.pem");
    assert_string_equal(api->cert_file, "cert.pem");
    assert_string_equal(api->key_file, "key.pem");
    assert_string_equal(api->server_name, "sni.example.org");
    assert_string_equal(rate->source.query, "up{r=\"$region\"}");
    assert_string_equal(rate->source.above, "9");
    assert_string_equal(rate->source.below, "2");
    assert_string_equal(alarm->url[EAST], "a-us-east-1");
    assert_string_equal(alarm->source.role, "arn:aws:iam::111122223333:role/watch");
    assert_string_equal(alarm->source.external_id, "id-watch");
    for (uint32_t i = 0; i < spec->services[0].check_count; i++) {
        const struct spec_check *check = &spec->services[0].checks[i];
        assert_int_equal(check->critical, !text_equal(check->name, "minor"));
        assert_int_equal(check->keep_alive, !text_equal(check->name, "fresh"));
        assert_int_equal(check->insecure, text_equal(check->name, "blind"));
        assert_int_equal(check->standby == STANDBY_SKIP, text_equal(check->name, "cold"));
    }
}

TEST(keys_of_replica_sets) {
    const struct spec_mongo *set = &spec->services[0].mongo;
    assert_string_equal(set->uri, "mongodb://db/?replicaSet=rs");
    assert_string_equal(set->credentials, "file:mongo");
    assert_string_equal(set->region_tag, "site");
    assert_int_equal(set->max_lag_ms, 11000);
    assert_int_equal(set->max_lag_age_ms, 41000);
    assert_string_equal(set->write_check, "db.canary");
    assert_int_equal(set->on_majority_lost, MONGO_LOST_NEVER);
    assert_int_equal(set->on_own_election, MONGO_ELECTION_PAGE);
    assert_int_equal(set->interval_ms, 3000);
    assert_int_equal(set->timeout_ms, 1200);
    assert_int_equal(set->fall, 6);
    assert_int_equal(set->rise, 7);
    assert_int_equal(spec->services[1].mongo.on_majority_lost, MONGO_LOST_ASK);
    assert_int_equal(spec->services[1].mongo.on_own_election, MONGO_ELECTION_FOLLOW);
}

TEST(keys_of_zones_and_records) {
    const struct spec_service *shop = &spec->services[0];
    const struct spec_record *records = shop->records;
    assert_string_equal(shop->zones[0].id, "Z1");
    assert_string_equal(shop->zones[0].role, "arn:aws:iam::111122223333:role/dns");
    assert_string_equal(shop->zones[0].external_id, "id-dns");
    assert_string_equal(shop->zones[0].fence_name, "_fence.shop.com");
    assert_int_equal(records[0].kind, RECORD_ALIAS);
    assert_string_equal(records[0].value[EAST].text, "e.shop.com");
    assert_string_equal(records[0].value[WEST].zone_id, "ZW");
    assert_string_equal(records[0].type, "AAAA");
    assert_string_equal(records[1].type, "A");
    assert_string_equal(records[2].value[WEST].text, "w.cdn.com");
    assert_int_equal(records[2].ttl_s, 17);
    assert_int_equal(records[2].routing, ROUTING_WEIGHTED);
    assert_string_equal(records[2].value[EAST].set_identifier, "east");
    assert_string_equal(records[3].type, "TXT");
    assert_string_equal(records[3].value[WEST].text, "two");
    assert_int_equal(spec->services[1].latch.region, WEST);
    assert_string_equal(spec->services[1].latch.bucket.id, "bucket");
}

TEST(keys_of_capacity) {
    const struct spec_capacity *all = spec->services[0].capacity;
    assert_string_equal(all[0].settings, "cluster eks/main\nnamespace ns\ndeployment web\nrole "
                                         "arn:aws:iam::111122223333:role/k\nexternal_id id-k\n");
    assert_int_equal(all[0].replicas, 12);
    assert_int_equal(all[0].minimum, 3);
    assert_int_equal(all[0].enough_percent, 70);
    assert_int_equal(all[0].ready_within_ms, 4 * MINUTE);
    assert_int_equal(all[0].standby, 2);
    assert_string_equal(
        all[1].settings,
        "kubeconfig file:kube\ncontext $region\nnamespace default\nstatefulset db\n");
    assert_int_equal(all[2].kind, KIND_ECS);
    assert_string_equal(
        all[2].settings,
        "cluster c\nservice s\nrole arn:aws:iam::111122223333:role/e\nexternal_id id-e\n");
    assert_int_equal(all[2].ready_by, READY_BY_PLATFORM);
    assert_int_equal(all[3].ready_by, READY_BY_LOAD_BALANCER);
    assert_int_equal(all[3].kind, KIND_AUTOSCALING);
    assert_string_equal(all[3].settings,
                        "group g\nrole arn:aws:iam::111122223333:role/a\nexternal_id id-a\n");
}

TEST(keys_of_runbooks) {
    const struct spec_runbook *all = &spec->services[0].runbooks[0], *held = all + 1;
    assert_int_equal(all->schedule.week, 2);
    assert_int_equal(all->schedule.weekday, 2);
    assert_int_equal(all->schedule.minute, 190);
    assert_int_equal(all->counts_as, COUNTS_AS_DRILL);
    assert_int_equal(all->moves, MOVES_ALLOW);
    assert_int_equal(held->schedule.every_ms, 120 * MINUTE);
    assert_int_equal(held->expect_ms, 9 * MINUTE);
    assert_int_equal(held->moves, MOVES_HOLD);
    for (unsigned kind = 0; kind <= RUN_SWITCHOVER; kind++) {
        assert_int_equal(all->steps[kind].kind, kind);
    }
    assert_string_equal(all->steps[RUN_APPROVE].text, "Sure?");
    assert_int_equal(all->steps[RUN_APPROVE].by, APPROVER_ANOTHER);
    assert_int_equal(all->steps[RUN_RESTART].outage, RUN_OUTAGE_ACCEPT);
    assert_string_equal(all->steps[RUN_PROGRAM].on, "n1");
    assert_string_equal(all->inputs[0].pattern, "x+");
    assert_string_equal(all->inputs[0].standard, "xx");
    assert_int_equal(all->steps[RUN_WAIT].for_ms, 5000);
    assert_string_equal(all->steps[RUN_HTTP].text, "http://u/");
    assert_int_equal(all->steps[RUN_HTTP].for_ms, 6000);
    assert_int_equal(all->steps[RUN_HTTP].expect[0].low, 204);
    assert_string_equal(all->steps[RUN_HTTP].match, "up");
    assert_int_equal(all->steps[RUN_HTTP].timeout_ms, 7000);
    assert_int_equal(all->steps[RUN_HTTP].on_failure, FAILURE_CONTINUE);
    assert_string_equal(all->steps[RUN_SCALE].text, "web");
    assert_int_equal(all->steps[RUN_SCALE].copies, 8);
    assert_string_equal(all->steps[RUN_RESTART].text, "db");
    assert_string_equal(all->steps[RUN_PROGRAM].text, "a.sh $b");
    assert_string_equal(all->steps[RUN_NOTIFY].text, "Nearly there.");
    assert_string_equal(all->steps[RUN_FAILOVER].text, "us-east-1");
    assert_string_equal(all->steps[RUN_SWITCHOVER].text, "us-west-2");
}

TEST(keys_of_messages) {
    static struct notify notify;
    const struct notify_receiver *chat = notify.receivers, *hook = chat + 1, *page = chat + 2,
                                 *mail = chat + 3;
    const struct notify_service *own = notify.services;
    assert_int_equal(notify_parse(all_keys, strlen(all_keys), &notify), ERROR_OK);
    assert_string_equal(chat->slack, "file:chat");
    assert_int_equal(chat->severity, SEVERITY_P1);
    assert_int_equal(chat->delay_ms[SEVERITY_P0], 1000);
    assert_int_equal(chat->delay_ms[SEVERITY_P1], 2000);
    assert_int_equal(hook->delay_ms[SEVERITY_P2], 3000);
    assert_int_equal(hook->delay_ms[SEVERITY_P3], 4000);
    assert_string_equal(hook->webhook, "file:hook");
    assert_int_equal(hook->severity, SEVERITY_P3);
    assert_string_equal(page->statuspage, "file:key");
    assert_string_equal(page->page, "p1");
    assert_string_equal(page->server, "https://page");
    assert_int_equal(page->component_count, 2);
    assert_string_equal(page->components[1].service, "shop");
    assert_string_equal(page->components[1].id, "c2");
    assert_string_equal(mail->email, "a@x, b@x, c@x");
    assert_string_equal(mail->from, "d@x");
    assert_string_equal(mail->login, "file:smtp");
    assert_int_equal(own->severity, SEVERITY_P2);
    assert_int_equal(own->every_ms, 34 * MINUTE);
    assert_string_equal(own->texts[MESSAGE_INITIAL], "i");
    assert_string_equal(own->texts[MESSAGE_PROGRESS], "p");
    assert_string_equal(own->texts[MESSAGE_RESOLUTION], "r");
    assert_string_equal(own->texts[MESSAGE_STOPPED], "s");
}

/* --- by the tables --- */

/* The widest value that the row takes. The caller frees it. */
static char *widest_value(const struct value_row *row) {
    char *text = allocate_zeroed(row->size + VALUE_MESSAGE_SIZE);
    if (row->type == VALUE_DURATION) {
        (void)text_from_duration_ms(row->high, text);
    } else if (row->type == VALUE_PERCENT) {
        (void)text_copy(text, VALUE_MESSAGE_SIZE, "100%");
    } else if (row->type == VALUE_NUMBER || row->type == VALUE_NUMBER_OR_WORD) {
        (void)snprintf(text, VALUE_MESSAGE_SIZE, "%llu", (unsigned long long)row->high);
    } else if (row->type == VALUE_BOOL || row->type == VALUE_WORD) {
        (void)text_copy(text, VALUE_MESSAGE_SIZE, row->type == VALUE_BOOL ? "true" : row->words[0]);
    } else {
        memset(text, 'a', row->size - 1);
        text[0] = row->type == VALUE_PATH ? '/' : 'a';
    }
    return text;
}

static void check_row_fills_its_field_alone(const struct value_table *table,
                                            const struct value_row *row) {
    char message[VALUE_MESSAGE_SIZE];
    size_t size = 2 * (row->offset + row->size) + sizeof(uint64_t);
    unsigned char *bytes = malloc(size);
    char *value = widest_value(row);
    assert_non_null(bytes);
    memset(bytes, UNTOUCHED, size);
    assert_null(value_parse(row, value, bytes, message));
    for (size_t i = 0; i < size; i++) {
        bool is_inside = i >= row->offset && i < row->offset + row->size;
        if (is_inside ? i + 1 == row->offset + row->size && bytes[i] == UNTOUCHED
                      : bytes[i] != UNTOUCHED) {
            fail_msg("%s of %s: byte %zu is wrong", row->key, table->what, i);
        }
    }
    free(value);
    free(bytes);
}

static bool has_field(const struct value_row *row) {
    return row->type != VALUE_OTHER && row->type != VALUE_LATER;
}

/* Returns how many keys with a field it has checked. */
static unsigned check_table(const struct value_table *table) {
    unsigned count = 0;
    for (uint32_t i = 0; table != NULL && i < table->count; i++) {
        const struct value_row *row = &table->rows[i];
        count += check_table(row->table) + check_table(row->items);
        if (!has_field(row)) {
            continue;
        }
        check_row_fills_its_field_alone(table, row);
        for (const struct value_row *other = table->rows; other < row; other++) {
            if (has_field(other) && other->offset < row->offset + row->size &&
                row->offset < other->offset + other->size) {
                fail_msg("%s and %s of %s share a field", other->key, row->key, table->what);
            }
        }
        count++;
    }
    return count;
}

TEST(no_key_writes_beside_its_field) {
    assert_true(check_table(&spec_keys) > 50);
}

int main(void) {
    return test_run_all(parse_all_keys, NULL);
}

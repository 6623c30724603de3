/* The data plane that outlives Route 53's control plane: S3 in one region, health checkers that
 * read it, and what DNS answers by them. */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "bucket_policy.h"
#include "dns_answer.h"
#include "judge/judge.h"
#include "target_private.h"

#define HOME_ADDRESS "192.0.2.1"
#define STANDBY_ADDRESS "192.0.2.2"
#define LOOK_US SIM_SECOND
#define PAIR_SIZE 1024

static const char policy[] =
    "{\"Statement\":[{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\","
    "\"Resource\":\"arn:aws:s3:::" LATCH_BUCKET "/noctua/*\","
    "\"Condition\":{\"IpAddress\":{\"aws:SourceIp\":[\"15.177.0.0/18\"]}}}]}";

bool latch_is_url(const char *url) {
    return text_starts_with(url, "https://" LATCH_HOST "/");
}

void latch_add_headers(struct http_request *http, const char *url) {
    assert(latch_is_url(url));
    http_request_add_header(http, "host", LATCH_HOST);
    http_request_add_header(http, "authorization",
                            "AWS4-HMAC-SHA256 Credential=sim/0/us-west-2/s3/aws4_request");
}

/* --- what nodes write there --- */

void latch_see(const struct sim_target *target, const char *key, struct latch_seen *ret) {
    static const char name[] = "\nfence: ";
    *ret = (struct latch_seen){.is_there = false};
    const struct bucket *bucket = object_store_find(&target->world.store, LATCH_BUCKET);
    const struct object_version *version = bucket != NULL ? bucket_find(bucket, key) : NULL;
    (void)TEXT_COPY(ret->key, key);
    if (version != NULL) {
        const char *fence = strstr(version->body, name);
        ret->is_there = true;
        ret->evicts = strstr(version->body, "EVICT-") != NULL;
        (void)TEXT_COPY(ret->etag, version->etag);
        if (fence != NULL) {
            fence += strlen(name);
            (void)snprintf(ret->fence, sizeof ret->fence, "%.*s", (int)strcspn(fence, "\n"), fence);
        }
    }
}

/* "sim/svc1/1.2/3" and "void(sim/svc1/1.2/3)" to "svc1/1.2/3" */
static void eid_of(const char *fence, char eid[FENCE_TEXT_SIZE]) {
    const char *slash = strchr(fence, '/');
    (void)snprintf(eid, FENCE_TEXT_SIZE, "%s", slash == NULL ? "" : slash + 1);
    eid[strcspn(eid, ")")] = '\0';
}

bool latch_judge(struct sim_target *target, const struct latch_seen *before) {
    struct latch_seen after;
    char eid[FENCE_TEXT_SIZE];
    latch_see(target, before->key, &after);
    if (text_equal(before->etag, after.etag)) {
        return false;
    }
    target->effective++;
    eid_of(after.fence, eid);
    sim_say(target->sim, "s3", "%s is written to %s", after.fence, after.key);
    if (after.fence[0] == '\0') { /* its service was released */
        judge_edited(target->sim, PLACE_OF_OBJECT, strrchr(before->key, '/') + 1);
    } else {
        judge_fence(target->sim, PLACE_OF_OBJECT, before->fence, after.fence, eid);
    }
    return true;
}

/* --- what the checkers see --- */

static struct health_answer on_look(void *context, const struct health_config *config,
                                    const char *ip) {
    const struct sim_target *target = context;
    const struct bucket *bucket = object_store_find(&target->world.store, LATCH_BUCKET);
    const struct object_version *version = NULL;
    if (!judge_is_up(target->sim, LATCH_REGION)) {
        return (struct health_answer){.body = "Connection timed out."};
    }
    int status = bucket_read_anonymously(bucket, config->path + 1, ip, &version);
    return (struct health_answer){status, "", version != NULL ? version->body : "",
                                  version != NULL ? version->body_bytes : 0};
}

static void on_second(void *context) {
    struct sim_target *target = context;
    health_checks_run(&target->world.health_checks, health_now_ms(&target->world), 1);
    sim_at(target->sim, sim_now(target->sim) + LOOK_US, on_second, target);
}

void latch_begin(struct sim_target *target) {
    struct world *world = &target->world;
    struct aws_refusal refusal;
    bool made =
        object_store_add(&world->store, LATCH_BUCKET, "us-west-2", &refusal) &&
        bucket_policy_parse(policy, strlen(policy), LATCH_BUCKET,
                            &object_store_find(&world->store, LATCH_BUCKET)->policy, &refusal);
    assert(made);
    (void)made;
    world->health_checks.endpoint = on_look;
    world->health_checks.context = target;
    on_second(target);
}

/* --- the pair --- */

static const struct record_set *find_half(const struct sim_target *target, uint32_t zone,
                                          const char *service, enum record_failover role) {
    const struct zone_state *state = target->world.zones.zones[zone]->newest;
    char name[128];
    (void)snprintf(name, sizeof name, "%s.%s.", service, target_domains[zone]);
    for (size_t i = zone_state_first_of_name(state, name); i < state->count; i++) {
        const struct record_set *set = state->sets[i];
        if (text_equal(set->name, name) && (set->fields & RECORD_FIELD_FAILOVER) != 0 &&
            set->failover == role) {
            return set;
        }
    }
    return NULL;
}

static void write_pair(struct sim_target *target, uint32_t zone, const char *service,
                       const char *check, const char *address, bool replaces) {
    char json[PAIR_SIZE];
    char name[128];
    char simple[256] = "";
    (void)snprintf(name, sizeof name, "\"Name\":\"%s.%s.\",\"Type\":\"A\"", service,
                   target_domains[zone]);
    if (replaces) {
        (void)snprintf(simple, sizeof simple, "{\"delete\":{%s}},", name);
    }
    int length = snprintf(
        json, sizeof json,
        "{\"changes\":[%s{\"set\":{%s,\"TTL\":60,\"Values\":[\"%s\"],\"SetIdentifier\":\"primary\","
        "\"Failover\":\"PRIMARY\",\"HealthCheckId\":\"%s\"}},{\"set\":{%s,\"TTL\":60,"
        "\"Values\":[\"%s\"],\"SetIdentifier\":\"secondary\",\"Failover\":\"SECONDARY\"}}]}",
        simple, name, address, check, name, address);
    assert(length < (int)sizeof json);
    (void)length;
    target_edit(target, zone, json);
}

/* Returns the ID of the latch's check `proof` or `move`, which is made as the setup script does. */
static const char *ensure_check(struct world *world, const char *service, const char *reference,
                                bool proves) {
    struct health_config config = {.type = "HTTPS_STR_MATCH",
                                   .host = LATCH_HOST,
                                   .search = "EVICT-us-east-1",
                                   .port = 443,
                                   .interval_s = 10,
                                   .threshold = 3,
                                   .inverted = !proves};
    (void)snprintf(config.path, sizeof config.path, "/noctua/" SIM_CLUSTER "/%s", service);
    if (proves) {
        (void)TEXT_COPY(config.type, "HTTPS");
        config.search[0] = '\0';
    }
    struct health_check *check = health_checks_find_reference(&world->health_checks, reference);
    if (check == NULL) {
        check = health_checks_add(&world->health_checks, reference, &config, &world->entropy,
                                  health_now_ms(world));
    }
    return check->id;
}

void target_make_pair(struct sim_target *target, uint32_t zone, const char *service,
                      const char *move, const char *proof) {
    char address[64];
    (void)ensure_check(&target->world, service, proof, true);
    target_address(target, zone, service, address);
    write_pair(target, zone, service, ensure_check(&target->world, service, move, false), address,
               true);
}

bool latch_pin(struct sim_target *target, uint32_t zone, const char *service, const char *address) {
    const struct record_set *primary = find_half(target, zone, service, RECORD_PRIMARY);
    if (primary == NULL) {
        return false;
    }
    write_pair(target, zone, service, primary->health_check_id, address, false);
    sim_say(target->sim, "somebody", "pins the records of %s in %s to %s", service,
            target_domains[zone], address);
    return true;
}

static bool leads_to(const struct record_set *set, const char *address) {
    return set != NULL && set->value_count == 1 && text_equal(set->values[0], address);
}

bool target_pair_is_armed(const struct sim_target *target, uint32_t zone, const char *service) {
    return leads_to(find_half(target, zone, service, RECORD_PRIMARY), HOME_ADDRESS) &&
           leads_to(find_half(target, zone, service, RECORD_SECONDARY), STANDBY_ADDRESS);
}

static struct latch_seen see_latch_of(const struct sim_target *target, const char *service) {
    char key[OBJECT_KEY_MAX + 1];
    struct latch_seen seen;
    (void)snprintf(key, sizeof key, "noctua/" SIM_CLUSTER "/%s", service);
    latch_see(target, key, &seen);
    return seen;
}

bool target_latch_has_fence(const struct sim_target *target, const char *service) {
    return see_latch_of(target, service).fence[0] != '\0';
}

bool target_latch_evicts(const struct sim_target *target, const char *service) {
    return see_latch_of(target, service).evicts;
}

void target_answer(const struct sim_target *target, uint32_t zone, const char *service,
                   char text[64]) {
    const struct dns_view view = {.zones = &target->world.zones,
                                  .health = &target->world.health_checks};
    char name[128];
    (void)snprintf(name, sizeof name, "%s.%s.", service, target_domains[zone]);
    const struct record_set *set =
        dns_view_choose(&view, target->world.zones.zones[zone], name, RECORD_A);
    (void)snprintf(text, 64, "%s", set != NULL && set->value_count > 0 ? set->values[0] : "");
}

#include "clusters.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "kubernetes/cluster.h"
#include "world.h"

#define CAPACITY_SALT UINT64_C(0x3213636f70696573)
#define CAPACITY_COUNT_MAX 2
#define COPIES_ACTIVE 6 /* in the first region, at the beginning */
#define COPIES_STANDBY 2
#define COPIES_PLENTY 8 /* more than any move wants at first */
#define COPIES_MOST 12
#define READY_MS 1000
#define TIMEOUT_US (5 * SIM_SECOND)
#define PLENTY 1000
#define API_SILENT_MS UINT64_C(10000) /* then nobody waits for it */
#define MARK "noctua.io/capacity"
#define RESTART_MARK "noctua.io/restarted"

static const char *const names[CAPACITY_COUNT_MAX] = {"app", "worker"};

struct sim_cluster {
    struct sim_clusters *clusters;
    uint32_t region;
    struct cluster *cluster; /* tests/world's */
    enum sim_fault fault;    /* that it has now; SIM_FAULT_COUNT: none */
    uint32_t ready[WORLD_SERVICE_MAX];
    uint64_t known_until_ms; /* asking costs too much for every look */
    /* Of the change that is being carried out: */
    bool changed;
    uint32_t before, after;
    char restarted[EID_SIZE]; /* for this step of a run; "": nothing was */
};

struct sim_clusters {
    struct sim *sim;
    struct chance chance;
    struct sim_cluster regions[WORLD_SERVING_MAX];
    uint32_t count; /* capacities of each service */
    bool scaled;    /* by an autoscaler, too */
    bool has_more;  /* the second region has more copies than the first */
    bool is_cold;   /* the standby goes down to 0, and no check looks at it */
    uint32_t replicas, enough_percent;
    uint64_t ready_within_ms;
    int ready_ms; /* that a copy takes to start while the faults last */
    uint64_t fault_every_us, people_every_us;
    uint32_t per_million; /* requests that something befalls */
};

/* --- one cluster --- */

static struct cluster *run(const struct sim_cluster *own) {
    cluster_run(own->cluster, sim_now(own->clusters->sim) / SIM_MS);
    return own->cluster;
}

static void change(const struct sim_cluster *own, json_t *body) {
    struct error error;
    if (cluster_change(run(own), body, &error) != ERROR_OK) {
        (void)fprintf(stderr, "%s\n", error.message);
        abort();
    }
    json_decref(body);
}

static void on_change(void *context, json_t *entry) {
    struct sim_cluster *own = context;
    own->changed = true;
    own->known_until_ms = 0;
    own->before = (uint32_t)json_integer_value(json_object_get(entry, "before"));
    own->after = (uint32_t)json_integer_value(json_object_get(entry, "after"));
    const json_t *written = json_object_get(entry, "annotation");
    bool restarted = json_is_true(json_object_get(entry, "rollout"));
    const char *id = restarted ? json_string_value(json_object_get(written, RESTART_MARK)) : NULL;
    (void)TEXT_COPY(own->restarted, id == NULL ? "" : id);
    sim_say(own->clusters->sim, "cluster", "%s in %s: %u -> %u by %s",
            json_string_value(json_object_get(entry, "object")), world_regions[own->region],
            own->before, own->after, json_string_value(json_object_get(entry, "manager")));
    json_decref(entry);
}

static void create_object(const struct sim_cluster *own, uint32_t service, uint32_t capacity) {
    int copies = own->region == 0          ? COPIES_ACTIVE
                 : own->clusters->is_cold  ? 0
                 : own->clusters->has_more ? COPIES_PLENTY
                                           : COPIES_STANDBY;
    change(own, json_pack("{s:o,s:{s:i}}", "object",
                          json_sprintf("deployments/svc%u/%s", service + 1, names[capacity]),
                          "create", "replicas", copies));
    if (own->clusters->scaled) {
        change(own, json_pack("{s:o,s:{s:i,s:i,s:{s:s,s:s,s:s}}}", "object",
                              json_sprintf("horizontalpodautoscalers/svc%u/%s", service + 1,
                                           names[capacity]),
                              "create", "minReplicas", copies > 0 ? copies : 1, "maxReplicas",
                              COPIES_MOST, "scaleTargetRef", "apiVersion", "apps/v1", "kind",
                              "Deployment", "name", names[capacity]));
    }
}

static void create_cluster(struct sim_clusters *clusters, uint32_t region) {
    struct sim_cluster *own = &clusters->regions[region];
    *own = (struct sim_cluster){.clusters = clusters, .region = region, .fault = SIM_FAULT_COUNT};
    struct cluster_options options = {.name = world_regions[region],
                                      .user = "noctua",
                                      .wall_ms = WORLD_START_WALL_MS,
                                      .context = own,
                                      .log = on_change};
    own->cluster = cluster_create(&options);
    change(own, json_pack("{s:i}", "ready_ms", READY_MS));
    for (uint32_t s = 0; s < clusters->sim->service_count; s++) {
        for (uint32_t c = 0; c < clusters->count; c++) {
            create_object(own, s, c);
        }
    }
}

/* --- what this world is like --- */

struct sim_clusters *clusters_create(struct sim *sim) {
    static const uint64_t withins_ms[] = {5000, 10000, 20000, 20000, 90000};
    struct chance chance;
    chance_seed(&chance, sim->options.seed ^ CAPACITY_SALT);
    if (!world_with(sim, WITH_CAPACITY)) {
        return NULL;
    }
    struct sim_clusters *clusters = calloc(1, sizeof *clusters);
    if (clusters == NULL) {
        abort();
    }
    clusters->sim = sim;
    clusters->count = (uint32_t)chance_between(&chance, 1, CAPACITY_COUNT_MAX);
    clusters->scaled = chance_below(&chance, 2) == 0;
    clusters->has_more = chance_below(&chance, 4) == 0 && !sim->options.has_tries;
    clusters->replicas = chance_below(&chance, 2) == 0 ? 0 : COPIES_ACTIVE;
    clusters->enough_percent = chance_below(&chance, 2) == 0 ? 100 : 50;
    clusters->ready_within_ms = withins_ms[chance_below(&chance, ARRAY_LENGTH(withins_ms))];
    if (night_is_staged(sim->options.staging)) {
        clusters->ready_within_ms = withins_ms[ARRAY_LENGTH(withins_ms) - 1];
    }
    clusters->fault_every_us = chance_between(&chance, 5, 60) * SIM_SECOND;
    clusters->people_every_us = chance_between(&chance, 5, 40) * SIM_SECOND;
    clusters->per_million =
        chance_below(&chance, 2) == 0 ? (uint32_t)chance_between(&chance, 20000, 300000) : 0;
    chance_seed(&clusters->chance, chance_next(&chance) ^ sim->options.salt);
    clusters->is_cold = world_with(sim, WITH_COLD);
    clusters->ready_ms = sim->is_calm && chance_below(&chance, 2) == 0
                             ? (int)chance_between(&chance, 3000, 30000)
                             : READY_MS;
    if (sim->is_calm) {
        clusters->fault_every_us *= 8;
        clusters->people_every_us *= 4;
        clusters->per_million = 0;
    } else if (sim->is_storm) {
        clusters->fault_every_us = 6 * SIM_SECOND;
    }
    for (uint32_t r = 0; r < world_serving_count(clusters->sim); r++) {
        create_cluster(clusters, r);
    }
    return clusters;
}

void clusters_destroy(struct sim_clusters *clusters) {
    for (uint32_t r = 0; clusters != NULL && r < world_serving_count(clusters->sim); r++) {
        cluster_destroy(clusters->regions[r].cluster);
    }
    free(clusters);
}

void clusters_fill_spec(const struct sim_clusters *clusters, uint32_t service,
                        struct spec_service *ret) {
    for (uint32_t c = 0; c < ret->check_count && clusters->is_cold; c++) {
        ret->checks[c].standby = STANDBY_SKIP;
    }
    assert(clusters->count <= CAPACITY_COUNT_MAX);
    ret->capacity_count = clusters->count;
    for (uint32_t c = 0; c < clusters->count; c++) {
        struct spec_capacity *capacity = &ret->capacity[c];
        bool has_standby = c == 0 || world_with(clusters->sim, WITH_EARLY_RAISE);
        *capacity = (struct spec_capacity){
            .kind = KIND_KUBERNETES,
            .replicas = clusters->replicas,
            .minimum = COPIES_STANDBY,
            .enough_percent = clusters->enough_percent,
            .ready_within_ms = clusters->ready_within_ms,
            .has_standby = has_standby,
            .standby = has_standby && !clusters->is_cold ? COPIES_STANDBY : 0};
        (void)TEXT_COPY(capacity->name, names[c]);
        (void)snprintf(capacity->settings, sizeof capacity->settings,
                       "cluster eks/sim\nnamespace svc%u\ndeployment %s\n", service + 1, names[c]);
    }
}

/* --- requests --- */

struct wire {
    struct sim_cluster *cluster;
    struct sim_node *node; /* NULL: nobody waits for a reply */
    uint64_t life;
    sim_reply_function function;
    void *context;
    char method[8], path[256], query[32];
    char *body;
    size_t body_bytes;
    struct sim_reply reply;
    char *answer;
    bool loses_reply;
};

static void free_wire(struct wire *wire) {
    free(wire->body);
    free(wire->answer);
    free(wire);
}

/* In the node. */
static void on_reply(void *context) {
    struct wire *wire = context;
    sim_crash_point();
    wire->function(wire->context, &wire->reply);
    free_wire(wire);
}

static void give_back(struct wire *wire, uint64_t after_us) {
    if (wire->node == NULL || judge_life(wire->node) != wire->life) {
        free_wire(wire);
        return;
    }
    sim_at_node(wire->node, sim_now(wire->cluster->clusters->sim) + after_us, on_reply, wire,
                false);
}

static void fail(struct wire *wire, enum error_code code, bool sent, uint64_t after_us) {
    error_fill(&wire->reply.error, code, "%s", sent ? "no answer in time" : "nothing was sent");
    wire->reply.sent = sent;
    wire->reply.body = "";
    judge_cluster_failed(wire->cluster->clusters->sim, wire->cluster->region);
    give_back(wire, after_us);
}

/* "/apis/apps/v1/namespaces/svc1/deployments/app": whose copies they are. */
static bool find_copies(const struct wire *wire, uint32_t *ret_service, uint32_t *ret_capacity) {
    const char *service = strstr(wire->path, "/svc");
    const char *name = strrchr(wire->path, '/') + 1;
    *ret_service = (uint32_t)(service[4] - '1');
    *ret_capacity = text_equal(name, names[0]) ? 0 : 1;
    return text_equal(name, names[0]) || text_equal(name, names[1]);
}

/* A quota, say, and every pod that it has let through is ready. */
static bool is_refused_more(const json_t *status) {
    size_t i;
    const json_t *condition;
    bool refused = false;
    json_array_foreach(json_object_get(status, "conditions"), i, condition) {
        refused =
            refused ||
            (text_equal(json_string_value(json_object_get(condition, "type")), "ReplicaFailure") &&
             text_equal(json_string_value(json_object_get(condition, "status")), "True"));
    }
    return refused && json_integer_value(json_object_get(status, "replicas")) <=
                          json_integer_value(json_object_get(status, "availableReplicas"));
}

static void judge_reply(const struct wire *wire, const json_t *object) {
    const struct sim_cluster *own = wire->cluster;
    struct copies copies = {.region = own->region,
                            .scaler = strstr(wire->path, "/deployments/") == NULL};
    if (wire->reply.status == 403) {
        judge_cluster_failed(own->clusters->sim, own->region);
    }
    if (wire->reply.status != 200 || !find_copies(wire, &copies.service, &copies.capacity)) {
        return;
    }
    if (text_equal(wire->method, "PATCH")) {
        const json_t *annotations =
            json_object_get(json_object_get(object, "metadata"), "annotations");
        const char *eid = json_string_value(json_object_get(annotations, MARK));
        if (own->changed && own->restarted[0] != '\0') {
            judge_run_acted(own->clusters->sim, own->restarted, own->before, own->after);
        } else if (own->changed) {
            judge_scaled(own->clusters->sim, &copies, eid == NULL ? "" : eid, own->before,
                         own->after);
        }
    } else {
        const json_t *status = json_object_get(object, "status");
        if (is_refused_more(status)) {
            judge_cluster_failed(own->clusters->sim, own->region);
        }
        judge_copies_told(
            own->clusters->sim, &copies,
            (uint32_t)json_integer_value(json_object_get(status, "availableReplicas")));
    }
}

static void execute(struct wire *wire) {
    struct sim_cluster *own = wire->cluster;
    struct cluster_request request = {.method = wire->method,
                                      .path = wire->path,
                                      .query = wire->query,
                                      .content_type = "application/json-patch+json",
                                      .user_agent = "noctuad/1",
                                      .body = wire->body,
                                      .body_bytes = wire->body_bytes};
    struct cluster_reply reply;
    struct cluster *cluster = run(own);
    own->changed = false;
    cluster_handle(cluster, &request, &reply);
    wire->reply.sent = true;
    wire->reply.status = reply.status;
    wire->answer = json_dumps(reply.body, JSON_COMPACT | JSON_ENCODE_ANY);
    wire->reply.body = wire->answer;
    wire->reply.body_bytes = strlen(wire->answer);
    judge_reply(wire, reply.body);
    json_decref(reply.body);
}

static uint64_t way_us(struct sim_clusters *clusters, const struct sim_cluster *own) {
    return own->fault == SIM_CLUSTER_SLOW
               ? chance_between(&clusters->chance, SIM_SECOND, 4 * SIM_SECOND)
               : chance_between(&clusters->chance, 2000, 100000);
}

static void on_arrival(void *context) {
    struct wire *wire = context;
    struct sim_clusters *clusters = wire->cluster->clusters;
    uint64_t back_us = way_us(clusters, wire->cluster);
    execute(wire);
    if (wire->loses_reply || back_us > TIMEOUT_US / 2) {
        fail(wire, ERROR_TIMEOUT, true, TIMEOUT_US);
    } else {
        give_back(wire, back_us);
    }
}

static void arrive(struct wire *wire, uint64_t after_us) {
    struct sim *sim = wire->cluster->clusters->sim;
    sim_at(sim, sim_now(sim) + after_us, on_arrival, wire);
}

/* Nobody waits for what it does. */
static void arrive_late(const struct wire *wire) {
    struct sim_clusters *clusters = wire->cluster->clusters;
    struct wire *copy = malloc(sizeof *copy);
    if (copy == NULL) {
        abort();
    }
    *copy = *wire;
    copy->node = NULL;
    copy->body = wire->body == NULL ? NULL : strndup(wire->body, wire->body_bytes);
    arrive(copy, chance_between(&clusters->chance, SIM_SECOND, 120 * SIM_SECOND));
}

static enum sim_fault draw_fate(struct sim_clusters *clusters, const struct wire *wire) {
    static const enum sim_fault fates[] = {SIM_REQUEST_LOST, SIM_REPLY_LOST, SIM_REQUEST_LATE,
                                           SIM_REQUEST_TWICE};
    const struct sim *sim = clusters->sim;
    bool changes = text_equal(wire->method, "PATCH");
    if (!sim->faults_on || !chance_hits(&clusters->chance, clusters->per_million)) {
        return SIM_FAULT_COUNT;
    }
    enum sim_fault fate = fates[chance_below(&clusters->chance, changes ? 4 : 2)];
    return world_has(sim, fate) ? fate : SIM_FAULT_COUNT;
}

static void put_on_the_wire(struct wire *wire) {
    struct sim_cluster *own = wire->cluster;
    struct sim_clusters *clusters = own->clusters;
    if (own->fault == SIM_CLUSTER_DEAD || !judge_reaches(clusters->sim, wire->node, own->region)) {
        bool refused = chance_below(&clusters->chance, 2) == 0;
        fail(wire, refused ? ERROR_UNAVAILABLE : ERROR_TIMEOUT, false,
             refused ? SIM_MS : TIMEOUT_US);
        return;
    }
    if (own->fault == SIM_CLUSTER_SLOW) {
        judge_cluster_failed(clusters->sim, own->region); /* as good as silent */
    }
    enum sim_fault fate = draw_fate(clusters, wire);
    if (fate != SIM_FAULT_COUNT) {
        sim_count(clusters->sim, fate);
    }
    if (fate == SIM_REQUEST_LATE || fate == SIM_REQUEST_TWICE) {
        arrive_late(wire);
    }
    if (fate == SIM_REQUEST_LATE || fate == SIM_REQUEST_LOST) {
        fail(wire, ERROR_TIMEOUT, true, TIMEOUT_US);
        return;
    }
    wire->loses_reply = fate == SIM_REPLY_LOST;
    arrive(wire, way_us(clusters, own));
}

void clusters_send(struct sim_clusters *clusters, struct sim_node *node,
                   const struct sim_request *request, bool late, sim_reply_function function,
                   void *context) {
    const char *region = request->url + strlen(CLUSTER_URL);
    struct wire *wire = calloc(1, sizeof *wire);
    if (wire == NULL) {
        abort();
    }
    wire->cluster = clusters->regions;
    while (!text_starts_with(region, world_regions[wire->cluster->region])) {
        wire->cluster++;
    }
    wire->node = node;
    wire->life = judge_life(node);
    wire->function = function;
    wire->context = context;
    (void)TEXT_COPY(wire->method, request->method);
    (void)TEXT_COPY(wire->path, strchr(region, '/'));
    char *query = strchr(wire->path, '?');
    if (query != NULL) {
        *query = '\0';
        (void)TEXT_COPY(wire->query, query + 1);
    }
    wire->body = request->body == NULL ? NULL : strndup(request->body, request->body_bytes);
    wire->body_bytes = request->body_bytes;
    if (late) {
        fail(wire, ERROR_TIMEOUT, false, 0);
    } else {
        put_on_the_wire(wire);
    }
}

/* --- what befalls a cluster, one thing at a time --- */

static void recover(struct sim_cluster *own) {
    change(own, json_pack("{s:i,s:i,s:i,s:s}", "ready_ms",
                          own->clusters->sim->faults_on ? own->clusters->ready_ms : READY_MS,
                          "room", PLENTY, "quota", PLENTY, "denied", ""));
    for (uint32_t s = 0; s < own->clusters->sim->service_count; s++) {
        for (uint32_t c = 0; c < own->clusters->count; c++) {
            change(own, json_pack("{s:o,s:{}}", "object",
                                  json_sprintf("deployments/svc%u/%s", s + 1, names[c]), "undo"));
        }
    }
    own->fault = SIM_FAULT_COUNT;
    own->known_until_ms = 0;
}

static void set_back(struct sim_cluster *own) {
    struct chance *chance = &own->clusters->chance;
    for (uint32_t s = 0; s < own->clusters->sim->service_count; s++) {
        change(own,
               json_pack("{s:o,s:{s:i,s:i,s:i}}", "object",
                         json_sprintf("deployments/svc%u/%s", s + 1, names[0]), "undo", "replicas",
                         COPIES_STANDBY, "after_ms", (int)chance_between(chance, 100, 20000),
                         "times", (int)chance_between(chance, 1, 5)));
    }
}

static void begin_fault(struct sim_cluster *own, enum sim_fault fault) {
    struct chance *chance = &own->clusters->chance;
    const char *limit = chance_below(chance, 2) == 0 ? "room" : "quota";
    own->fault = fault;
    own->known_until_ms = 0;
    sim_count(own->clusters->sim, fault);
    sim_say(own->clusters->sim, "cluster", "%s in %s", sim_fault_text(fault),
            world_regions[own->region]);
    switch (fault) {
    case SIM_CLUSTER_REFUSES:
        change(own, json_pack("{s:s}", "denied", "*"));
        break;
    case SIM_COPIES_LATE:
        change(own, json_pack("{s:i}", "ready_ms", (int)chance_between(chance, 5000, 60000)));
        break;
    case SIM_COPIES_MISSING:
        change(own, json_pack("{s:i}", limit, (int)chance_below(chance, COPIES_ACTIVE)));
        break;
    case SIM_COPIES_SET_BACK:
        set_back(own);
        break;
    default: /* dead, slow: by what becomes of requests */
        break;
    }
}

static void on_fault(void *context) {
    static const enum sim_fault faults[] = {SIM_CLUSTER_DEAD,    SIM_CLUSTER_SLOW,
                                            SIM_CLUSTER_REFUSES, SIM_COPIES_LATE,
                                            SIM_COPIES_MISSING,  SIM_COPIES_SET_BACK};
    struct sim_cluster *own = context;
    struct sim *sim = own->clusters->sim;
    struct chance *chance = &own->clusters->chance;
    enum sim_fault fault = faults[chance_below(chance, ARRAY_LENGTH(faults))];
    if (!sim->faults_on) {
        return;
    }
    if (own->fault != SIM_FAULT_COUNT) {
        recover(own);
    } else if (world_has(sim, fault)) {
        begin_fault(own, fault);
    }
    uint64_t every_us = own->clusters->fault_every_us;
    sim_at(sim, sim_now(sim) + chance_between(chance, every_us / 4, every_us * 7 / 4), on_fault,
           own);
}

/* What somebody who looks at the service's capacity is likely to do: whatever was lowered is needed
 * soon after. */
static enum people_wish likely_wish(struct sim_clusters *clusters, uint32_t service,
                                    bool *ret_soon) {
    static const enum people_wish in_a_move[] = {WISH_CANCEL, WISH_CANCEL, WISH_FAILOVER,
                                                 WISH_RELEASE_STEP};
    static const enum people_wish at_rest[] = {WISH_STANDBY, WISH_STANDBY, WISH_SWITCHOVER};
    const struct state *state = world_newest_state(clusters->sim);
    const struct execution *execution = state == NULL ? NULL : &state->services[service].execution;
    bool open = execution != NULL && execution_is_open(execution);
    bool lowered = execution != NULL && execution->kind == EXECUTION_STANDBY;
    uint64_t draw = chance_next(&clusters->chance);
    *ret_soon = !open && !lowered;
    return open      ? in_a_move[draw % ARRAY_LENGTH(in_a_move)]
           : lowered ? (draw % 2 == 0 ? WISH_FAILOVER : WISH_SWITCHOVER)
                     : at_rest[draw % ARRAY_LENGTH(at_rest)];
}

static void on_people(void *context) {
    struct sim_clusters *clusters = context;
    struct sim *sim = clusters->sim;
    struct chance *chance = &clusters->chance;
    uint32_t service = (uint32_t)chance_below(chance, sim->service_count);
    bool soon;
    if (!sim->faults_on) {
        return;
    }
    people_ask_for(sim, likely_wish(clusters, service, &soon), service);
    uint64_t every_us = soon && !sim->is_calm ? 8 * SIM_SECOND : clusters->people_every_us;
    sim_at(sim, sim_now(sim) + chance_between(chance, every_us / 8, every_us * 7 / 4), on_people,
           clusters);
}

void clusters_begin(struct sim_clusters *clusters) {
    struct sim *sim = clusters->sim;
    for (uint32_t r = 0; r < world_serving_count(clusters->sim); r++) {
        struct sim_cluster *own = &clusters->regions[r];
        recover(own);
        sim_at(sim,
               sim->now_us +
                   (sim->is_calm ? chance_below(&clusters->chance, clusters->fault_every_us) : 0),
               on_fault, own);
    }
    sim_at(sim,
           sim->now_us +
               (sim->is_calm ? chance_below(&clusters->chance, clusters->people_every_us) : 0),
           on_people, clusters);
}

void clusters_refuse(struct sim_clusters *clusters, uint32_t region) {
    begin_fault(&clusters->regions[region], SIM_CLUSTER_REFUSES);
}

void clusters_set_pace(struct sim_clusters *clusters, uint32_t region, uint32_t ready_ms,
                       uint32_t quota) {
    struct sim_cluster *own = &clusters->regions[region];
    change(own, json_pack("{s:i,s:i}", "ready_ms", (int)ready_ms, "quota",
                          quota < PLENTY ? (int)quota : PLENTY));
    own->known_until_ms = 0;
}

static uint32_t count_ready(struct sim_cluster *own, uint32_t service, uint32_t capacity) {
    char path[128];
    (void)snprintf(path, sizeof path, "/apis/apps/v1/namespaces/svc%u/deployments/%s", service + 1,
                   names[capacity]);
    struct cluster_request request = {
        .method = "GET", .path = path, .query = "", .content_type = "", .user_agent = "judge"};
    struct cluster_reply reply;
    bool refuses = own->fault == SIM_CLUSTER_REFUSES; /* Noctua, but not the judge */
    if (refuses) {
        change(own, json_pack("{s:s}", "denied", ""));
    }
    cluster_handle(run(own), &request, &reply);
    if (refuses) {
        change(own, json_pack("{s:s}", "denied", "*"));
    }
    const json_t *status = json_object_get(reply.body, "status");
    uint32_t ready = (uint32_t)json_integer_value(json_object_get(status, "availableReplicas"));
    json_decref(reply.body);
    return ready;
}

bool clusters_serve_all_users(struct sim_clusters *clusters, uint32_t service, uint32_t region) {
    bool all = true;
    for (uint32_t c = 0; c < clusters->count; c++) {
        all = all && count_ready(&clusters->regions[region], service, c) >= COPIES_ACTIVE;
    }
    return all;
}

uint32_t clusters_copies_percent(struct sim_clusters *clusters, uint32_t service, uint32_t region) {
    if (clusters == NULL) {
        return 100;
    }
    struct sim_cluster *own = &clusters->regions[region];
    if (sim_now(clusters->sim) / SIM_MS >= own->known_until_ms) {
        for (uint32_t s = 0; s < clusters->sim->service_count; s++) {
            own->ready[s] = count_ready(own, s, 0);
        }
        own->known_until_ms = cluster_next_ms(own->cluster);
    }
    return own->ready[service] < COPIES_ACTIVE ? 100 * own->ready[service] / COPIES_ACTIVE : 100;
}

bool clusters_are_well(const struct sim_clusters *clusters, uint32_t region) {
    return clusters == NULL || (clusters->regions[region].fault == SIM_FAULT_COUNT &&
                                (clusters->per_million == 0 || !clusters->sim->faults_on));
}

void clusters_heal(struct sim_clusters *clusters) {
    for (uint32_t r = 0; r < world_serving_count(clusters->sim); r++) {
        recover(&clusters->regions[r]);
    }
}

uint64_t clusters_fail(struct sim_clusters *clusters, uint32_t region) {
    static const enum sim_fault faults[] = {SIM_CLUSTER_DEAD, SIM_CLUSTER_REFUSES,
                                            SIM_COPIES_MISSING};
    struct sim_cluster *own = &clusters->regions[region];
    enum sim_fault fault = faults[chance_below(&clusters->chance, ARRAY_LENGTH(faults))];
    if (world_has(clusters->sim, fault)) {
        begin_fault(own, fault);
    }
    uint64_t silent_ms = API_SILENT_MS + TIMEOUT_US / SIM_MS;
    bool waits_for_copies =
        clusters->is_cold || fault == SIM_COPIES_MISSING || clusters->ready_within_ms < silent_ms;
    return (waits_for_copies ? clusters->ready_within_ms : silent_ms) * SIM_MS;
}

bool clusters_are_silent(const struct sim_clusters *clusters, uint32_t region) {
    enum sim_fault fault = clusters->regions[region].fault;
    return fault == SIM_CLUSTER_DEAD || fault == SIM_CLUSTER_REFUSES;
}

bool clusters_have_cold_standby(const struct sim_clusters *clusters) {
    return clusters != NULL && clusters->is_cold;
}

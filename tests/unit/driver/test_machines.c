/* What a search for a zone's machines keeps of the last search. The test plays the resolver and the
 * parent's server. */
#include "machines.h"

#include "base/text.h"
#include "driver/name_query.h"
#include "test.h"

#define RESOLVER "192.0.2.53:53"
#define SILENT "silent"

struct name_query {
    char name[DNS_NAME_SIZE];
    const char *type;
    name_query_cb on_reply; /* NULL if no query is under way */
    void *context;
};

/* What the world answers: a value, SILENT for no answer, or NULL for "there is no such record". */
struct world {
    const char *ns2_a, *ns2_aaaa;
    const char *ns2_glue; /* SILENT if the parent's server can't be reached */
    const char *old_glue; /* if not NULL, the parent also names the server "old" */
    const char *old_a;
};

static struct name_query open_query;
static uv_loop_t idle_loop;
static struct zone_servers zone;

struct name_query *name_query_start(uv_loop_t *loop, const char *server, const char *name,
                                    const char *type, name_query_cb on_reply, void *context) {
    (void)loop, (void)server;
    open_query = (struct name_query){.type = type, .on_reply = on_reply, .context = context};
    (void)TEXT_COPY(open_query.name, name);
    return &open_query;
}

void name_query_cancel(struct name_query *query) {
    query->on_reply = NULL;
}

static const char *find_value(const struct world *world, const struct name_query *asked) {
    bool is_a = text_equal(asked->type, "A");
    if (text_equal(asked->type, "NS")) {
        return "provider";
    }
    if (text_equal(asked->name, "provider")) {
        return "192.0.2.9";
    }
    if (text_equal(asked->name, "ns2")) {
        return is_a ? world->ns2_a : world->ns2_aaaa;
    }
    return is_a ? world->old_a : NULL;
}

static void answer(const struct world *world) {
    const struct name_query asked = open_query;
    bool is_referral = text_equal(asked.type, "referral");
    const char *value = is_referral ? world->ns2_glue : find_value(world, &asked);
    struct name_values values = {.count = 1};
    struct error error;
    open_query.on_reply = NULL;
    if (value == NULL || text_equal(value, SILENT)) {
        error_fill(&error, value == NULL ? ERROR_NOT_FOUND : ERROR_UNAVAILABLE, "no value");
        asked.on_reply(asked.context, &error, NULL);
        return;
    }
    (void)TEXT_COPY(values.items[0], is_referral ? "ns2" : value);
    if (is_referral) {
        (void)TEXT_COPY(values.glue[0], value);
    }
    if (is_referral && world->old_glue != NULL) {
        values.count++;
        (void)TEXT_COPY(values.items[1], "old");
        (void)TEXT_COPY(values.glue[1], world->old_glue);
    }
    asked.on_reply(asked.context, NULL, &values);
}

/* Plays the search that is due after five minutes. Returns the machines that it has found. */
static const char *search(struct world world) {
    static char found[256];
    const struct zone_lookup lookup = {.loop = &idle_loop, .port = 53, .address = RESOLVER};
    zone.searched_ms = uv_now(&idle_loop) - 300000;
    machines_refresh(&lookup, &zone, true);
    assert_non_null(zone.search);
    while (open_query.on_reply != NULL) {
        answer(&world);
    }
    assert_null(zone.search);
    found[0] = '\0';
    for (uint32_t i = 0; i < zone.machines.count; i++) {
        (void)TEXT_APPEND(found, "%s%s=%s", i == 0 ? "" : " ", zone.machines.items[i].name,
                          zone.machines.items[i].address);
    }
    return found;
}

static int set_up(void **state) {
    (void)state;
    zone = (struct zone_servers){.domain = "go.example.test"};
    server_list_add(&zone.told, "ns2", "");
    return uv_loop_init(&idle_loop);
}

static int tear_down(void **state) {
    (void)state;
    return uv_loop_close(&idle_loop);
}

TEST(test_an_old_address_is_forgotten_although_the_parent_is_silent, set_up, tear_down) {
    assert_string_equal(
        search((struct world){.ns2_a = "192.0.2.3", .ns2_aaaa = "2001:db8::3", .ns2_glue = SILENT}),
        "ns2=192.0.2.3 ns2=2001:db8::3");
    assert_string_equal(search((struct world){.ns2_a = "192.0.2.4", .ns2_glue = SILENT}),
                        "ns2=192.0.2.4");
}

TEST(test_old_glue_is_forgotten_although_the_parent_is_silent, set_up, tear_down) {
    assert_string_equal(search((struct world){.ns2_a = "192.0.2.3", .ns2_glue = "192.0.2.3"}),
                        "ns2=192.0.2.3");
    assert_string_equal(search((struct world){.ns2_a = "192.0.2.4", .ns2_glue = SILENT}),
                        "ns2=192.0.2.4");
}

TEST(test_an_unanswered_lookup_keeps_only_its_own_addresses, set_up, tear_down) {
    struct world world = {.ns2_a = "192.0.2.3",
                          .ns2_aaaa = "2001:db8::3",
                          .ns2_glue = "",
                          .old_glue = "",
                          .old_a = "192.0.2.7"};
    assert_string_equal(search(world), "ns2=192.0.2.3 old=192.0.2.7 ns2=2001:db8::3");
    world.ns2_a = "192.0.2.4";
    world.ns2_aaaa = world.old_a = SILENT;
    assert_string_equal(search(world), "ns2=192.0.2.4 old=192.0.2.7 ns2=2001:db8::3");
    world.ns2_a = SILENT;
    world.ns2_aaaa = world.old_glue = NULL;
    assert_string_equal(search(world), "ns2=192.0.2.4");
}

TEST(test_a_server_that_only_the_parent_names_outlasts_its_silence, set_up, tear_down) {
    struct world world = {.ns2_a = "192.0.2.3", .ns2_glue = "", .old_glue = "192.0.2.7"};
    assert_string_equal(search(world), "ns2=192.0.2.3 old=192.0.2.7");
    world.ns2_glue = SILENT;
    assert_string_equal(search(world), "ns2=192.0.2.3 old=192.0.2.7");
    world.old_a = "192.0.2.8";
    assert_string_equal(search(world), "ns2=192.0.2.3 old=192.0.2.8");
}

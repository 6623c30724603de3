/* The replica set of a service. */
#include "reader.h"

#include <string.h>

#include "config/mongo_uri.h"

#define INTERVAL_MIN_MS 500
#define INTERVAL_MAX_MS (60 * 1000)
#define TIMEOUT_MIN_MS 100
#define TIMEOUT_MAX_MS (30 * 1000)
#define LAG_MAX_MS (7 * 24 * 60 * 60 * UINT64_C(1000))

static const char *const lost_words[] = {"ask", "never", NULL};
static const char *const election_words[] = {"page", "follow", NULL};
static const char *const steer_words[] = {"config", "primary", "none", NULL};

#define AT(member) VALUE_AT(struct spec_mongo, member)

static const struct value_row mongo_rows[] = {
    {"uri", VALUE_OTHER, .required = true,
     .doc = "mongodb://HOST,HOST/?replicaSet=NAME or mongodb+srv://NAME/?replicaSet=NAME, without "
            "user and password",
     .pattern = "^mongodb([+]srv)?://"},
    {"credentials", VALUE_OTHER, .standard = "none",
     .doc = "`file:NAME` or `env:NAME` that holds user:password"},
    {"region_tag", VALUE_TEXT, AT(region_tag), .standard = "region",
     .doc = "the member tag that names a member's region"},
    {"steer", VALUE_WORD, AT(steer), .words = steer_words, .standard = "config",
     .doc = "how much a move does to the set. `config`: Noctua writes its fence and priorities "
            "into the set's config, and promotes a member. `primary`: Noctua promotes a member, "
            "and never writes the config; for a set under an operator or Ops Manager. `none`: "
            "Noctua promotes nobody, and waits for a majority write wherever the primary is; for "
            "Atlas, or a set that another service steers"},
    {"max_lag", VALUE_DURATION, AT(max_lag_ms), .low = 0, .high = LAG_MAX_MS, .standard = "10s",
     .doc = "how far behind the primary a member may be to be promoted"},
    {"max_lag_age", VALUE_DURATION, AT(max_lag_age_ms), .low = 1000, .high = LAG_MAX_MS,
     .standard = "30s", .doc = "how old the measured lag may be"},
    {"write_check", VALUE_OTHER, .standard = "none",
     .doc = "`database.collection`: each node writes one document there with w:majority, to see "
            "whether writes succeed"},
    {"on_majority_lost", VALUE_WORD, AT(on_majority_lost), .words = lost_words, .standard = "ask",
     .doc = "what happens when the set has lost the majority of its voters. `ask`: Noctua pages, "
            "and forces a reconfiguration only after a person declares the silent members dead "
            "(`failover --declare-dead`). `never`: Noctua never forces one"},
    {"on_own_election", VALUE_WORD, AT(on_own_election), .words = election_words,
     .standard = "page",
     .doc = "what happens when the set elects a primary in another region while the active region "
            "is well. The service never moves for that. `page`: Noctua pages after "
            "`alarm.primary_elsewhere_after`. `follow`: Noctua accepts the new primary without a "
            "page, if the service may run in that region; clients and `/primary` follow it"},
    {"interval", VALUE_DURATION, AT(interval_ms), .low = INTERVAL_MIN_MS, .high = INTERVAL_MAX_MS,
     .standard = "2s",
     .doc = "time from one round of queries to the next; at most 5s, unless the mode is `observe`"},
    {"timeout", VALUE_DURATION, AT(timeout_ms), .low = TIMEOUT_MIN_MS, .high = TIMEOUT_MAX_MS,
     .standard = "1s",
     .doc = "timeout for a member's answers in one round; must be shorter than `interval`. Each "
            "step of a move may wait this long for a member that hangs"},
    {"fall", VALUE_NUMBER, AT(fall), .low = 1, .high = CHECK_RUN_MAX, .standard = "3",
     .doc = "down after this many failures in a row"},
    {"rise", VALUE_NUMBER, AT(rise), .low = 1, .high = CHECK_RUN_MAX, .standard = "2",
     .doc = "up after this many successes in a row"},
};
const struct value_table spec_mongo_keys = {mongo_rows, ARRAY_LENGTH(mongo_rows), "a replica set"};

static void read_uri(const struct service_reader *s, const struct yaml_node *node) {
    struct spec_mongo *mongo = &s->service->mongo;
    const char *text = reader_text(s, node, "uri");
    struct mongo_uri uri;
    if (text == NULL) {
        return;
    }
    const char *wrong = mongo_uri_parse(text, &uri);
    if (wrong == NULL && uri.objection[0] != '\0') {
        wrong = uri.objection;
    }
    if (wrong != NULL) {
        find_error(s->findings, node, "uri: it %s", wrong);
    } else if (!TEXT_COPY(mongo->uri, text)) {
        find_error(s->findings, node, "uri: over %d characters", MONGO_URI_SIZE - 1);
    } else if (uri.ignored[0] != '\0') {
        find_warning(s->findings, node,
                     "uri: %.180s: has no effect, because Noctua queries each member by itself",
                     uri.ignored);
    }
    if (wrong == NULL && uri.is_of_atlas && spec_promotes(mongo)) {
        find_warning(s->findings, node,
                     "uri: nobody can reconfigure a set of Atlas, and Atlas elects its own "
                     "primary; write `steer: none`");
    }
    s->places->mongo_x509 = wrong == NULL && uri.login == MONGO_LOGIN_X509;
}

static void read_credentials(const struct service_reader *s, const struct yaml_node *node) {
    if (yaml_is_none(node) || reader_text(s, node, "credentials") == NULL ||
        !value_check_secret(node, s->findings)) {
        return;
    }
    if (s->places->mongo_x509) {
        find_error(s->findings, node,
                   "credentials: MONGODB-X509 logs in by its certificate; take them out");
    } else {
        (void)TEXT_COPY(s->service->mongo.credentials, node->text);
    }
}

/* MongoDB, "Naming Restrictions". */
static bool is_namespace(const char *text) {
    const char *dot = strchr(text, '.');
    size_t database = dot == NULL ? 0 : (size_t)(dot - text);
    bool system = dot != NULL && text_starts_with(dot + 1, "system.");
    return database > 0 && database < 64 && dot[1] != '\0' && !system &&
           strcspn(text, "/\\ \"$*<>:|?") == strlen(text) && strlen(text) < 120;
}

static void read_write_check(const struct service_reader *s, const struct yaml_node *node,
                             const struct yaml_node *mongo) {
    if (yaml_is_none(node)) {
        find_warning(s->findings, node != NULL ? node : mongo->key,
                     "write_check: none, so only a move shows whether a majority takes writes");
        return;
    }
    const char *text = reader_text(s, node, "write_check");
    if (text == NULL) {
        return;
    }
    if (!is_namespace(text) || !TEXT_COPY(s->service->mongo.write_check, text)) {
        find_error(s->findings, node,
                   "write_check: a collection of its own is wanted here, as in nocturnal.noctua");
    } else if (text_starts_with(text, "admin.") || text_starts_with(text, "local.") ||
               text_starts_with(text, "config.")) {
        find_error(s->findings, node, "write_check: not in admin, config or local");
    }
}

static void check_times(const struct service_reader *s, const struct yaml_node *node) {
    const struct spec_mongo *mongo = &s->service->mongo;
    char a[TEXT_DURATION_SIZE];
    char b[TEXT_DURATION_SIZE];
    const struct yaml_node *interval = yaml_find(node, "interval");
    const struct yaml_node *timeout = yaml_find(node, "timeout");
    if (mongo->timeout_ms >= mongo->interval_ms) {
        find_error(s->findings, timeout != NULL ? timeout : interval,
                   "timeout %s must be shorter than interval %s",
                   text_from_duration_ms(mongo->timeout_ms, a),
                   text_from_duration_ms(mongo->interval_ms, b));
    } else if (s->service->mode != MODE_OBSERVE && mongo->interval_ms > QUICK_INTERVAL_MAX_MS) {
        find_error(s->findings, interval,
                   "interval: a replica set may have at most %s; write that, or `mode: observe`",
                   text_from_duration_ms(QUICK_INTERVAL_MAX_MS, a));
    }
}

static void check_idle_keys(const struct service_reader *s, const struct yaml_node *node) {
    static const char *const of_promotion[] = {"max_lag", "on_own_election"};
    const struct spec_mongo *mongo = &s->service->mongo;
    const struct yaml_node *lost = yaml_find(node, "on_majority_lost");
    if (lost != NULL && mongo->on_majority_lost == MONGO_LOST_ASK && !spec_writes_config(mongo)) {
        find_warning(s->findings, lost,
                     "on_majority_lost: has no effect, because `steer: %s` forces no config",
                     steer_words[mongo->steer]);
    }
    for (size_t i = 0; i < ARRAY_LENGTH(of_promotion) && !spec_promotes(mongo); i++) {
        const struct yaml_node *idle = yaml_find(node, of_promotion[i]);
        if (idle != NULL) {
            find_warning(s->findings, idle,
                         "%s: has no effect, because `steer: none` leaves the primary to others",
                         of_promotion[i]);
        }
    }
}

void read_mongo(const struct service_reader *s, const struct yaml_node *node) {
    if (yaml_is_null(node)) {
        return;
    }
    uint32_t errors_before = s->findings->error_count;
    /* Set even if `mongo` has errors, so that other keys don't report it as missing. */
    s->service->mongo.used = true;
    if (!value_table_read(&spec_mongo_keys, node, node, &s->service->mongo, s->findings)) {
        return;
    }
    read_uri(s, yaml_find(node, "uri"));
    read_credentials(s, yaml_find(node, "credentials"));
    read_write_check(s, yaml_find(node, "write_check"), node);
    if (s->findings->error_count == errors_before) {
        check_times(s, node);
        check_idle_keys(s, node);
        s->places->mongo = node;
    }
}

void check_steering(const struct spec_reader *reader, uint32_t service) {
    const struct spec_mongo *mongo = &reader->spec->services[service].mongo;
    const struct yaml_node *node = reader->services[service].mongo;
    if (node == NULL) {
        return;
    }
    if (!spec_promotes(mongo)) {
        if (!spec_has_own_check(&reader->spec->services[service])) {
            find_warning(
                reader->findings, yaml_find(node, "steer"),
                "steer: with `none`, the replica set doesn't show whether a region is up; give "
                "the service a critical http or tcp check");
        }
        return;
    }
    for (uint32_t o = 0; o < service; o++) {
        const struct spec_service *other = &reader->spec->services[o];
        if (spec_promotes(&other->mongo) && mongo_uris_name_one_set(mongo->uri, other->mongo.uri)) {
            find_warning(reader->findings, yaml_find(node, "uri"),
                         "uri: service '%s' steers the same replica set, and only one service can; "
                         "write `steer: none` in one of the two",
                         other->name);
            return;
        }
    }
}

/* Parses the answer of a database's program. Each key has a reader, which returns NULL, or what the
 * value must be. */
#include "database_answer.h"

#include <jansson.h>
#include <stdio.h>

#include "base/text.h"

struct parse {
    const struct spec *spec;
    struct database_answer answer;
    struct database_warnings warnings;
};

static const char *read_role(struct parse *parse, const json_t *value) {
    for (enum database_role role = DATABASE_CHANGING; role < DATABASE_ROLE_COUNT; role++) {
        if (json_is_string(value) &&
            text_equal(json_string_value(value), database_role_text(role))) {
            parse->answer.role = role;
            return NULL;
        }
    }
    return "primary, standby or changing";
}

/* SQL and jq easily give a number a fraction, which is dropped. */
static const char *read_number(const json_t *value, uint64_t highest, uint64_t *ret) {
    double number = json_number_value(value);
    if (!json_is_number(value) || number < 0 || number > (double)highest) {
        return "a number that is neither negative nor huge";
    }
    *ret = json_is_integer(value) ? (uint64_t)json_integer_value(value) : (uint64_t)number;
    return NULL;
}

static const char *read_position(struct parse *parse, const json_t *value) {
    return read_number(value, INT64_MAX, &parse->answer.position);
}

static const char *read_lag(struct parse *parse, const json_t *value) {
    return read_number(value, TIME_MAX_MS, &parse->answer.lag_ms);
}

static const char *read_lag_age(struct parse *parse, const json_t *value) {
    return read_number(value, TIME_MAX_MS / 2, &parse->answer.lag_age_ms);
}

static const char *read_flag(const json_t *value, bool *ret) {
    *ret = json_is_true(value);
    return json_is_boolean(value) ? NULL : "true or false";
}

static const char *read_one_way(struct parse *parse, const json_t *value) {
    return read_flag(value, &parse->answer.is_one_way);
}

static const char *read_needs_primary(struct parse *parse, const json_t *value) {
    return read_flag(value, &parse->answer.needs_primary);
}

static const char *read_followers(struct parse *parse, const json_t *value) {
    for (size_t i = 0; i < json_array_size(value); i++) {
        const char *name = json_string_value(json_array_get(value, i));
        uint32_t region = name == NULL ? NONE_INDEX : spec_find_region(parse->spec, name);
        parse->answer.followers |= region == NONE_INDEX ? 0 : UINT32_C(1) << region;
    }
    return json_is_array(value) ? NULL : "a list of regions";
}

/* A long text is cut. */
static const char *read_text(const json_t *value, char ret[DATABASE_OBSTACLE_SIZE]) {
    if (!json_is_string(value)) {
        return "a text";
    }
    (void)snprintf(ret, DATABASE_OBSTACLE_SIZE, "%s", json_string_value(value));
    return NULL;
}

static const char *read_obstacle(struct parse *parse, const json_t *value) {
    return read_text(value, parse->answer.obstacle);
}

static const char *read_switchover_obstacle(struct parse *parse, const json_t *value) {
    return read_text(value, parse->answer.switchover_obstacle);
}

/* Too many or too long warnings are cut, because a warning must never block a move. */
static const char *read_warnings(struct parse *parse, const json_t *value) {
    struct database_warnings *warnings = &parse->warnings;
    for (size_t i = 0; i < json_array_size(value); i++) {
        const char *text = json_string_value(json_array_get(value, i));
        if (text != NULL && text[0] != '\0' && warnings->count < DATABASE_WARNING_MAX) {
            char *line = warnings->each[warnings->count++];
            (void)snprintf(line, DATABASE_WARNING_SIZE, "%s", text);
            (void)text_make_line(text_clean(line));
        }
    }
    return json_is_array(value) ? NULL : "a list of texts";
}

static enum error_code read_key(struct parse *parse, const char *key, const json_t *value,
                                struct error *error) {
    static const struct {
        const char *key;
        const char *(*read)(struct parse *parse, const json_t *value);
    } readers[] = {{"role", read_role},
                   {"position", read_position},
                   {"lag_ms", read_lag},
                   {"followers", read_followers},
                   {"obstacle", read_obstacle},
                   {"warnings", read_warnings},
                   {"lag_age_ms", read_lag_age},
                   {"one_way", read_one_way},
                   {"needs_primary", read_needs_primary},
                   {"switchover_obstacle", read_switchover_obstacle}};
    for (size_t i = 0; i < ARRAY_LENGTH(readers); i++) {
        if (text_equal(key, readers[i].key)) {
            const char *wanted = json_is_null(value) ? NULL : readers[i].read(parse, value);
            return wanted == NULL
                       ? ERROR_OK
                       : error_set(error, ERROR_PROTOCOL,
                                   "the program's output is wrong: `%s` must be %s", key, wanted);
        }
    }
    return error_set(error, ERROR_PROTOCOL,
                     "the program's output is wrong: `%.24s` is none of these keys: %s", key,
                     DATABASE_KEYS_ALL);
}

static enum error_code read_object(struct parse *parse, json_t *object, struct error *error) {
    if (!json_is_object(object)) {
        return error_set(error, ERROR_PROTOCOL,
                         "the program's output is wrong: it isn't one JSON object");
    }
    const char *key;
    const json_t *value;
    json_object_foreach(object, key, value) {
        enum error_code code = read_key(parse, key, value, error);
        if (code != ERROR_OK) {
            return code;
        }
    }
    return database_answers(parse->answer.role)
               ? ERROR_OK
               : error_set(error, ERROR_PROTOCOL, "the program's output is wrong: it needs `role`");
}

enum error_code database_parse_answer(const struct spec *spec, const char *text,
                                      struct database_answer *ret,
                                      struct database_warnings *ret_warnings, struct error *error) {
    struct parse parse = {.spec = spec,
                          .answer = {.began_ms = ret->began_ms,
                                     .began_index = ret->began_index,
                                     .position = UINT64_MAX,
                                     .lag_ms = UINT64_MAX}};
    json_t *object = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    enum error_code code = read_object(&parse, object, error);
    json_decref(object);
    if (code == ERROR_OK) {
        *ret = parse.answer;
        *ret_warnings = parse.warnings;
    }
    return code;
}

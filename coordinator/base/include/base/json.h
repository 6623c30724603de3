/* Reads and writes the text members of JSON objects. From outside, any member may be missing or
 * have another type. The functions are inline, so only the modules that include this header need to
 * link jansson. */
#ifndef BASE_JSON_H
#define BASE_JSON_H

#include <jansson.h>

/* The text of an object's member, which lives as long as the object. The result is "" if `object`
 * is NULL or no object, if it lacks the key, or if the value is no string. */
static inline const char *json_member_text(const json_t *object, const char *key) {
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

static inline void json_set_text(json_t *object, const char *key, const char *text) {
    (void)json_object_set_new(object, key, json_string(text));
}

#endif

/* What an API server says of an object and of the autoscalers beside it, [object, list, quotas];
 * and the settings of a capacity, as text. A patch is JSON, and once it is applied its aim holds.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "fuzz.h"
#include "want.h"
#include "settings.h"

#define SPEC_PATH "/spec/"

static void apply(json_t *json, const struct buffer *patch, uint32_t number) {
    json_t *operations = json_loadb(patch->data, patch->size_bytes, 0, NULL);
    size_t i;
    json_t *operation;
    assert(json_is_array(operations));
    json_array_foreach(operations, i, operation) {
        const char *path = json_string_value(json_object_get(operation, "path"));
        json_t *value = json_object_get(operation, "value");
        if (text_equal(json_string_value(json_object_get(operation, "op")), "add") &&
            text_starts_with(path, SPEC_PATH)) {
            bool is_floor = text_equal(path, SPEC_PATH "minReplicas");
            assert(json_integer_value(value) == (is_floor && number == 0 ? 1 : number));
            json_object_set(json_object_get(json, "spec"), path + strlen(SPEC_PATH), value);
        }
    }
    json_decref(operations);
}

static void run_reading(const uint8_t *data, size_t size, enum capacity_aim aim, uint32_t number) {
    json_t *both = json_loadb((const char *)data, size, 0, NULL);
    json_t *object = json_array_get(both, 0);
    const json_t *scaler = kubernetes_find_autoscaler(json_array_get(both, 1), object);
    const struct kubernetes_reading reading = {object, scaler};
    const struct kubernetes_want want = {aim, number, "s/1.8/scale", RUN_OUTAGE_REFUSE};
    struct capacity_seen seen;
    struct error error;
    if (kubernetes_interpret_reading(&reading, &want, &seen, &error) != ERROR_OK) {
        json_decref(both);
        return;
    }
    assert(text_is_line(seen.words.whole) && text_is_line(seen.copies.obstacle.whole));
    (void)kubernetes_objection(&reading, &want);
    seen.warning = kubernetes_warn_of_shortfall(&reading);
    kubernetes_check_quotas(json_array_get(both, 2), object, number, &seen);
    kubernetes_add_cautions(&reading, json_array_get(both, 1), number, &seen);
    assert(text_is_line(seen.warning.whole));
    for (char *rest = seen.caution; rest != NULL;) {
        assert(text_is_line(strsep(&rest, "\n")));
    }
    bool is_done = true;
    for (unsigned part = 0; part < KUBERNETES_PART_COUNT; part++) {
        struct buffer patch;
        buffer_init(&patch, 0);
        kubernetes_write_patch(&reading, &want, part, &patch);
        if (patch.size_bytes > 0 && aim != CAPACITY_RESTARTED) {
            is_done = is_done && strstr(patch.data, SPEC_PATH) == NULL; /* else marks alone */
            apply(part == KUBERNETES_OBJECT ? object : (json_t *)(uintptr_t)scaler, &patch, number);
        }
        buffer_finish(&patch);
    }
    if (aim != CAPACITY_RESTARTED) {
        assert(seen.holds == is_done);
        assert(kubernetes_interpret_reading(&reading, &want, &seen, &error) == ERROR_OK &&
               seen.holds);
    }
    json_decref(both);
}

static void run_settings(const uint8_t *data, size_t size) {
    struct kubernetes_location place;
    struct error error;
    char *text = fuzz_text(data, size);
    fuzz_taint(&place, sizeof place);
    if (kubernetes_settings_read(text, "us-east-1", &place, &error) != ERROR_OK) {
        assert(fuzz_is_tainted(&place, sizeof place));
    } else {
        /* They become a URL. */
        assert(strcspn(place.namespace, "/?#% ") == strlen(place.namespace));
        assert(strcspn(place.name, "/?#% ") == strlen(place.name));
        assert(!text_equal(place.name, "..") && place.resource[0] != '\0');
    }
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const enum capacity_aim aims[] = {CAPACITY_RAISED, CAPACITY_LOWERED, CAPACITY_RESTARTED};
    uint8_t mode = fuzz_take(&data, &size);
    if (mode % 4 == 3) {
        run_settings(data, size);
    } else {
        run_reading(data, size, aims[mode % 4], mode / 4);
    }
    return 0;
}

/* `/status` says what `noctuactl status` says, key by key, apart from the texts that the HTTP port
 * cuts. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "explain/documents.h"
#include "explain/page.h"
#include "machine/parts.h"
#include "world.h"

#define SAME "the HTTP port shows the status that noctuactl shows"

static constexpr uint64_t COMPARE_EVERY_US = 10 * SIM_SECOND;
static constexpr size_t PATH_SIZE = 256;

/* Whether both texts are the same up to the first cut in `shown`. */
static bool is_cut_from(const char *shown, const char *whole) {
    const char *cut = shown == NULL || whole == NULL ? NULL : strstr(shown, "[see noctuactl ");
    size_t length = cut == NULL || cut == shown ? 0 : (size_t)(cut - shown) - strlen(" ");
    return cut != NULL && strncmp(shown, whole, length) == 0;
}

/* Whether the texts differ only in a quotation, for which `shown` has "..." (shown_quotation). */
static bool lacks_quotation(const char *shown, const char *whole) {
    if (shown == NULL || whole == NULL) {
        return false;
    }
    while (*shown != '\0' && *shown == *whole) {
        shown++, whole++;
    }
    if (strncmp(shown, "...", strlen("...")) != 0) {
        return false;
    }
    const char *rest = shown + strlen("...");
    return strlen(whole) > strlen(rest) && strcmp(whole + strlen(whole) - strlen(rest), rest) == 0;
}

/* Concerns are alike if their texts are. So two concerns that differ only in what the port
 * withholds are alike there, and nowhere else. */
static bool follows_cut_text(const char *key, const json_t *shown, const json_t *whole) {
    return strcmp(key, "alike") == 0 &&
           !json_equal(json_object_get(shown, "text"), json_object_get(whole, "text"));
}

static void compare(struct sim *sim, const char *path, json_t *shown, json_t *whole) {
    char inner[PATH_SIZE];
    const char *key;
    json_t *value;
    if (json_equal(shown, whole) ||
        is_cut_from(json_string_value(shown), json_string_value(whole)) ||
        lacks_quotation(json_string_value(shown), json_string_value(whole))) {
        return;
    }
    if (json_object_size(whole) > 0 && json_object_size(shown) == json_object_size(whole)) {
        json_object_foreach(whole, key, value) {
            if (follows_cut_text(key, shown, whole)) {
                continue;
            }
            (void)snprintf(inner, sizeof inner, "%s.%s", path, key);
            compare(sim, inner, json_object_get(shown, key), value);
        }
    } else if (json_array_size(whole) > 0 && json_array_size(shown) == json_array_size(whole)) {
        for (size_t i = 0; i < json_array_size(whole); i++) {
            (void)snprintf(inner, sizeof inner, "%s[%zu]", path, i);
            compare(sim, inner, json_array_get(shown, i), json_array_get(whole, i));
        }
    } else {
        char *on_port = shown == NULL ? NULL : json_dumps(shown, JSON_ENCODE_ANY);
        char *in_full = json_dumps(whole, JSON_ENCODE_ANY);
        sim_broken(sim, SAME, "%s is %.300s on the port, and else %.300s", path,
                   on_port == NULL ? "missing" : on_port, in_full);
        free(on_port);
        free(in_full);
    }
}

void judge_port(struct sim *sim, uint64_t look_us) {
    if (sim->now_us % COMPARE_EVERY_US >= look_us) {
        return;
    }
    /* The nodes take turns, because documents are slow to make. */
    struct sim_node *node = &sim->nodes[sim->now_us / COMPARE_EVERY_US % sim->node_count];
    struct facts facts;
    if (!node->alive || node->stalled || node->api == NULL || node_state(node) == NULL) {
        return;
    }
    node->api->calls.facts(node->api->calls.context, &facts);
    if (facts.node == NULL) {
        return;
    }
    /* The port deliberately says nothing of receivers that refuse messages. */
    facts.trouble_count = 0;
    json_t *whole = document_status(&facts);
    json_t *shown = document_status_for_http(&facts);
    compare(sim, "status", shown, whole);
    json_decref(whole);
    json_decref(shown);
}

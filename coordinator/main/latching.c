/* The latch between the executor, which reads it, and the API, which shows it. */
#include "latching.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "executor/latch_watch.h"

static const struct state *current_state(void *context) {
    const struct noctuad *node = context;
    return replica_state(node->replica);
}

bool node_watch_latches(struct noctuad *node) {
    struct latch_watch_options options = {
        .loop = node->loop,
        .clock = node->clock,
        .state = current_state,
        .context = node,
        .every_ms = node->config.inspect.every_ms,
    };
    memcpy(options.drivers, node->drivers, sizeof options.drivers);
    node->latch_watch = latch_watch_create(&options);
    return node->latch_watch != NULL;
}

struct latch_question {
    operator_latch_cb callback;
    void *context;
};

static void on_looked(void *context, const struct error *error, const struct latch_look *look) {
    struct latch_question question = *(struct latch_question *)context;
    free(context);
    if (error != NULL) {
        question.callback(question.context, error, NULL);
        return;
    }
    const struct latch_answer answer = {
        .next = look->stage == LATCH_NEEDS_ADMIN    ? LATCH_BY_ADMIN
                : look->stage == LATCH_NEEDS_OBJECT ? LATCH_OBJECT
                : look->stage == LATCH_MAY_BE_ARMED ? LATCH_ARMS
                : look->stage == LATCH_PREPARED     ? LATCH_DONE
                                                    : LATCH_LATER,
        .words = look->words,
        .script = look->stage == LATCH_NEEDS_ADMIN ? look->script.data : NULL,
    };
    question.callback(question.context, NULL, &answer);
}

void node_look_at_latch(void *context, uint32_t service, operator_latch_cb callback,
                        void *callback_context) {
    struct noctuad *node = context;
    struct latch_question *question = calloc(1, sizeof *question);
    assert(question != NULL);
    *question = (struct latch_question){callback, callback_context};
    latch_watch_look(node->latch_watch, service, on_looked, question);
}

void node_latch_facts(const void *context, uint32_t service, struct latch_facts *ret) {
    const struct noctuad *node = context;
    const struct spec_service *spec = &replica_state(node->replica)->spec.services[service];
    const struct latch_reading *reading = latch_watch_find(node->latch_watch, spec->name);
    *ret = (struct latch_facts){
        .are_pairs = true, .is_armed = true, .write = "", .checks = "", .silence = ""};
    for (uint32_t z = 0; z < spec->zone_count; z++) {
        const struct inspection *found =
            inspector_find(node->inspector, spec->name, spec->zones[z].id);
        ret->are_pairs = ret->are_pairs && found != NULL && found->are_pairs;
        /* Following another check, they are none that the object could move. */
        bool follows = found != NULL && (reading == NULL || reading->checks_ms == 0 ||
                                         text_equal(found->check_id, reading->move_id));
        ret->is_armed = ret->is_armed && follows && found->is_armed;
    }
    if (reading != NULL) {
        ret->write_ms = reading->write_ms;
        ret->write = reading->write;
        ret->checks_ms = reading->checks_ms;
        ret->checks = reading->checks;
        ret->silence = reading->silence;
    }
}

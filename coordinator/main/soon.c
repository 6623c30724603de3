#include "soon.h"

void node_report_soon(struct noctuad *node) {
    if (!node->stopping && !uv_is_active((uv_handle_t *)&node->soon->report_timer)) {
        (void)uv_timer_start(&node->soon->report_timer, node->soon->on_report, 0, 0);
    }
}

void node_publish_soon(struct noctuad *node) {
    if (!node->stopping && uv_timer_get_due_in(&node->soon->publish_timer) > 0) {
        (void)uv_timer_start(&node->soon->publish_timer, node->soon->publish_timer.timer_cb, 0,
                             PUBLISH_EVERY_MS);
    }
}

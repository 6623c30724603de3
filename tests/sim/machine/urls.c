/* The requests for `public_url`, in place of driver/url_request.h. Only nights have such a URL. */
#include <stdlib.h>

#include "base/text.h"
#include "driver/url_request.h"
#include "node.h"
#include "world.h"

#define ANSWER_US (80 * SIM_MS)
#define TIMEOUT_US (10 * SIM_SECOND)

struct url_request {
    url_request_cb on_done; /* NULL: the request was cancelled */
    void *context;
    struct url_finding findings[URL_FAMILY_COUNT];
};

/* A destination that is no region's address is the public name, which leads where DNS says. */
static uint32_t find_region(struct sim *sim, const char *destination) {
    for (uint32_t r = 0; r < world_serving_count(sim); r++) {
        if (text_equal(destination, world_addresses[r])) {
            return r;
        }
    }
    return truth_users_region(sim, 0, 0);
}

static void on_due(void *context) {
    const struct url_request request = *(struct url_request *)context;
    free(context);
    if (request.on_done != NULL) {
        request.on_done(request.context, request.findings);
    }
}

struct url_request *url_request_start(struct url_client *client, const struct spec_public_url *url,
                                      const char *const destinations[URL_FAMILY_COUNT],
                                      enum url_effort effort, url_request_cb on_done,
                                      void *context) {
    struct sim_node *node = sim_current();
    struct sim *sim = node->sim;
    struct url_request *request = calloc(1, sizeof *request);
    (void)client, (void)url, (void)effort;
    if (request == NULL) {
        abort();
    }
    uint32_t region = find_region(sim, destinations[URL_IPV4]);
    struct url_finding finding = {URL_NO_ANSWER, 0, 0};
    if (judge_is_up(sim, region)) {
        bool fails = chance_below(&node->chance, 100) < night_url_failing_percent(sim, region);
        finding = fails ? (struct url_finding){URL_STATUS, 503, 0}
                        : (struct url_finding){URL_WORKS, 200, 0};
    }
    *request = (struct url_request){on_done, context, {[URL_IPV4] = finding}};
    uint64_t took_us = finding.outcome == URL_NO_ANSWER ? TIMEOUT_US : ANSWER_US;
    sim_at_node(node, sim_now(sim) + took_us, on_due, request, true);
    return request;
}

void url_request_cancel(struct url_request *request) {
    request->on_done = NULL;
}

void url_client_close(struct url_client *client) {
    (void)client;
}

/* Builds the views from which the HTTP endpoints answer, and counts the references to them (see
 * endpoints/view.h). */
#include "endpoints/view.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/allocate.h"
#include "explain/page.h"
#include "base/text.h"
#include "explain/document_memory.h"

struct view_text *view_text_create(const char *bytes, size_t size_bytes) {
    struct view_text *text = malloc(sizeof *text + size_bytes);
    if (text != NULL) {
        atomic_init(&text->references, 1);
        text->size_bytes = size_bytes;
        memcpy(text->bytes, bytes, size_bytes);
    }
    return text;
}

struct view_text *view_text_acquire(struct view_text *text) {
    if (text != NULL) {
        atomic_fetch_add(&text->references, 1);
    }
    return text;
}

void view_text_release(struct view_text *text) {
    if (text != NULL && atomic_fetch_sub(&text->references, 1) == 1) {
        free(text);
    }
}

static struct view_text *render_status(const struct facts *facts) {
    char *json = document_render(document_status_for_http(facts), JSON_INDENT(2));
    struct view_text *text = NULL;
    if (json != NULL) {
        size_t size_bytes = strlen(json);
        json[size_bytes] = '\n'; /* replaces the NUL, which view_text_create doesn't need */
        text = view_text_create(json, size_bytes + 1);
    }
    free(json);
    return text;
}

static struct view_text *render_metrics(const struct metrics *metrics, const struct facts *facts) {
    struct buffer out;
    const struct facts shown = facts_for_http(facts);
    struct view_text *text = NULL;
    buffer_init(&out, METRICS_TEXT_MAX_BYTES);
    metrics_render(metrics, &shown, &out);
    if (!out.failed && out.data != NULL) {
        text = view_text_create(out.data, out.size_bytes);
    }
    buffer_finish(&out);
    return text;
}

static void take_service(struct view_service *to, const struct state *state, uint32_t place) {
    const struct service *service = &state->services[place];
    const struct spec_service *spec = &state->spec.services[place];
    memcpy(to->name, spec->name, sizeof to->name);
    to->adopted = service->adopted;
    to->active = service->adopted ? service->active : NONE_INDEX;
    to->epoch = service->epoch;
    to->lease_ms = spec->policy.lease_ms;
    to->regions = UINT32_C(1) << spec->home;
    for (uint32_t i = 0; i < spec->target_count; i++) {
        to->regions |= UINT32_C(1) << spec->targets[i];
    }
    if (to->active < state->spec.region_count) {
        to->regions |= UINT32_C(1) << to->active;
    }
}

static void take_lease(struct view_service *to, const struct facts *facts) {
    to->lease_region = NONE_INDEX;
    if (facts->is_from_disk) {
        to->lease_ms = 0; /* so that no lease is requested from the leader */
        return;
    }
    for (uint32_t i = 0; facts->leases != NULL && i < SERVICE_MAX; i++) {
        const struct lease_facts *lease = &facts->leases[i];
        if (text_equal(lease->service, to->name)) {
            to->lease_region = spec_find_region(&facts->state->spec, lease->region);
            to->lease_until_ms = lease->until_ms;
            to->lease_epoch = lease->epoch;
        }
    }
}

static void take_facts(struct view *view, const struct facts *facts) {
    const struct state *state = facts->state;
    atomic_init(&view->references, 1);
    view->leads = facts->leads;
    view->caught_up = facts->caught_up;
    view->has_state = facts_give_routes(facts) && state->spec_index != 0;
    view->is_from_disk = facts->is_from_disk;
    view->applied_index = state->applied_index;
    view->routes_index = state->applied_index;
    view->age_ms = facts_age_ms(facts);
    view->quorum_contact_ms = facts->quorum_contact_ms;
    view->built_ms = facts->now_ms;
    (void)TEXT_COPY(view->node, facts->node);
    uint32_t leader = state_find_node(state, facts->leader_id);
    if (leader != NONE_INDEX) {
        memcpy(view->leader, state->nodes[leader].name, sizeof view->leader);
    }
    view->region_count = state->spec.region_count;
    for (uint32_t i = 0; i < view->region_count; i++) {
        memcpy(view->regions[i], state->spec.regions[i].name, sizeof view->regions[i]);
    }
    view->service_count = state->spec.service_count;
    for (uint32_t i = 0; i < view->service_count; i++) {
        take_service(&view->services[i], state, i);
        take_lease(&view->services[i], facts);
        view->services[i].primary = facts->primaries[i];
    }
}

struct view *view_build(const struct facts *facts, const struct metrics *metrics,
                        const struct view *documents_of) {
    uint32_t count = facts->state->spec.service_count;
    struct view *view = allocate_zeroed(sizeof *view + count * sizeof view->services[0]);
    take_facts(view, facts);
    if (documents_of != NULL) {
        view->status = view_text_acquire(documents_of->status);
        view->metrics = view_text_acquire(documents_of->metrics);
    } else {
        view->status = render_status(facts);
        view->metrics = metrics == NULL ? NULL : render_metrics(metrics, facts);
    }
    return view;
}

void view_keep_routes(struct view *view, const struct view *earlier) {
    view->has_state = earlier != NULL && earlier->has_state;
    view->caught_up = view->caught_up && earlier != NULL && earlier->caught_up;
    if (!view->has_state) {
        return;
    }
    view->is_from_disk = earlier->is_from_disk;
    view->routes_index = earlier->routes_index;
    for (uint32_t i = 0; i < view->service_count; i++) {
        struct view_service *service = &view->services[i];
        const struct view_service *before = view_find_service(earlier, service->name);
        bool was_active = before != NULL && before->active < earlier->region_count;
        service->active = was_active
                              ? view_find_region(view, service, earlier->regions[before->active])
                              : NONE_INDEX;
        service->adopted = service->active != NONE_INDEX;
        service->epoch = before == NULL ? 0 : before->epoch;
    }
}

struct view *view_acquire(struct view *view) {
    atomic_fetch_add(&view->references, 1);
    return view;
}

void view_release(struct view *view) {
    if (view != NULL && atomic_fetch_sub(&view->references, 1) == 1) {
        view_text_release(view->status);
        view_text_release(view->metrics);
        for (uint32_t i = 0; i < VIEW_PAGE_MAX; i++) {
            view_text_release(view->pages[i].text);
        }
        free(view);
    }
}

const struct view_service *view_find_service(const struct view *view, const char *name) {
    for (uint32_t i = 0; i < view->service_count; i++) {
        if (text_equal(view->services[i].name, name)) {
            return &view->services[i];
        }
    }
    return NULL;
}

uint32_t view_find_region(const struct view *view, const struct view_service *service,
                          const char *name) {
    for (uint32_t i = 0; i < view->region_count; i++) {
        if ((service->regions >> i & 1) != 0 && text_equal(view->regions[i], name)) {
            return i;
        }
    }
    return NONE_INDEX;
}

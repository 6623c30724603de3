/* Warnings about the application's writes after a move, when fewer members of the replica set are
 * left: the default write concern can't be met, only w:1 writes succeed, or a member's priority
 * would take the primary back. `plan` and `ready` show them; see explain/replica_set.h. */
#include <inttypes.h>

#include "config/mongo_uri.h"
#include "core/mongo_steer.h"
#include "explain/preview.h"
#include "explain/replica_set.h"
#include "explain/words.h"

/* The mongosh command that people are advised to run when too few members are left to meet the
 * replica set's default write concern. The command sets that default to "majority". It passes a
 * writeConcern of its own (w: 1), because it would otherwise wait for the old default, which can't
 * be met. */
#define SET_MAJORITY                                                                               \
    "db.adminCommand({setDefaultRWConcern: 1, defaultWriteConcern: {w: \"majority\"}, "            \
    "writeConcern: {w: 1}})"

bool facts_writes_alone(const struct facts *facts, const struct move_preview *preview) {
    return execution_kind_moves(preview->kind) &&
           mongo_writes_alone(&facts->state->spec.services[preview->service].mongo, &preview->mongo,
                              preview->to, preview->skipped_gates);
}

bool document_append_unmet_concern(const struct mongo_facts *facts, const struct mongo_count *count,
                                   uint32_t lost_region, struct buffer *text) {
    if (facts->default_w == MONGO_W_BY_TAGS && lost_region != NONE_INDEX &&
        (facts->mode_needs & mongo_members_of(facts, lost_region)) != 0) {
        buffer_append_text(text, "no write can meet the default write concern, which names tags "
                                 "(getLastErrorModes): writes that name no concern hang. In "
                                 "mongosh, on the primary: " SET_MAJORITY);
        return true;
    }
    if (facts->default_w == MONGO_W_BY_TAGS || facts->default_w <= count->copies) {
        return false;
    }
    buffer_append_format(text,
                         "the default write concern is w:%" PRIu32 ", and only %" PRIu32
                         " member%s can acknowledge: writes that name no concern fail or hang. In "
                         "mongosh, on the primary: " SET_MAJORITY,
                         facts->default_w, count->copies, count->copies == 1 ? "" : "s");
    return true;
}

static void warn_of_write_concern(const struct mongo_view *view,
                                  const struct mongo_verdict *verdict,
                                  const struct mongo_count *count, json_t *warnings) {
    struct buffer text = {0};
    buffer_append_text(&text, "After the move ");
    if (document_append_unmet_concern(&view->facts, count, NONE_INDEX, &text)) {
        document_append(warnings, document_take_line(&text));
    } else if (view->facts.default_w == MONGO_W_BY_TAGS &&
               (verdict->declared || verdict->silent > 0)) {
        document_append(warnings,
                        document_text("The default write concern names tags (getLastErrorModes): "
                                      "check that the members that answer can meet it."));
    }
    buffer_finish(&text);
}

json_t *document_priority_warning(const struct state *state, uint32_t service,
                                  const struct mongo_facts *set, uint32_t region) {
    uint32_t rival = mongo_priority_rival(set, region);
    if (state->spec.services[service].mongo.steer != MONGO_STEER_PRIMARY || rival == NONE_INDEX) {
        return NULL;
    }
    return document_format(
        "%s (priority %g) would take the primary back from %s, and `steer: primary` changes no "
        "priority. Give all regions that may serve the same highest priority.",
        set->members[rival].host, set->members[rival].priority_milli / 1000.0,
        region_name(state, region));
}

bool set_has_companion(const struct state *state, uint32_t steering, uint32_t service) {
    const struct spec_service *first = &state->spec.services[steering];
    const struct spec_service *other = &state->spec.services[service];
    return spec_promotes(&first->mongo) && other->mongo.used && !spec_promotes(&other->mongo) &&
           other->home == first->home && service_is_managed(&state->services[service]) &&
           mongo_uris_name_one_set(first->mongo.uri, other->mongo.uri);
}

static void warn_of_companions(const struct state *state, const struct move_preview *preview,
                               json_t *warnings) {
    for (uint32_t s = 0; s < state->spec.service_count; s++) {
        const struct service *other = &state->services[s];
        uint32_t region =
            execution_is_moving(&other->execution) ? other->execution.to : other->active;
        if (region != preview->to && set_has_companion(state, preview->service, s)) {
            document_append(
                warnings, document_format(
                              "%s uses the same replica set from %s, and needs a move of its own.",
                              other->name, region_name(state, region)));
        }
    }
}

json_t *document_write_warnings(const struct facts *facts, const struct move_preview *preview) {
    const struct spec_mongo *mongo = &facts->state->spec.services[preview->service].mongo;
    const struct mongo_view *view = &preview->mongo;
    struct mongo_verdict verdict;
    json_t *warnings = json_array();
    mongo_judge(mongo, view, preview->to, &verdict);
    bool promotes = spec_promotes(mongo);
    if (!execution_kind_moves(preview->kind) || !mongo->used ||
        (promotes && verdict.member == NONE_INDEX)) {
        return warnings;
    }
    struct mongo_count count = mongo_count(&view->facts, mongo_premise_of(view, view->dead));
    if (facts_writes_alone(facts, preview)) {
        document_append(
            warnings,
            document_format("The service switches after a w:1 write: a majority write "
                            "needs %" PRIu32 " members, and %" PRIu32
                            " can acknowledge. Until more are back, w:majority writes "
                            "hang, and new writes are lost if %s fails.",
                            count.data_need, count.data_alive,
                            promotes ? view->facts.members[verdict.member].host : "the primary"));
    }
    warn_of_write_concern(view, &verdict, &count, warnings);
    warn_of_companions(facts->state, preview, warnings);
    json_t *priority =
        document_priority_warning(facts->state, preview->service, &view->facts, preview->to);
    if (priority != NULL) {
        document_append(warnings, priority);
    }
    return warnings;
}

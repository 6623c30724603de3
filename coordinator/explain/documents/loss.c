/* Says which of a database's writes a move may lose: in `plan` and `explain` before a person
 * approves the move, and in `history` afterwards. mongo_loss in core/ computes the figures; the
 * functions are declared in sections.h. */
#include "sections.h"

#include <inttypes.h>

#include "base/text.h"
#include "explain/databases.h"
#include "explain/group.h"
#include "explain/preview.h"
#include "explain/words.h"

#define LOSS_TEXT_SIZE 160
#define WRITES_TEXT_SIZE (TEXT_ABOUT_SIZE + 16)
/* An estimate of lost writes is based on a reading of the replica set, and the text may show that
 * reading's age, as in "(51s old)". While the set has a primary, an age below this limit is left
 * out. */
#define OLD_MS 10000

/* Rounds a duration up to the precision with which duration_format prints it, for example 1234 ms
 * to 1300 ms. duration_format itself rounds down, which would make an upper bound on lost writes
 * look smaller than it is. */
static uint64_t rounded_up(uint64_t ms) {
    uint64_t unit = ms < 1000 ? 1 : ms < 10000 ? 100 : ms < UINT64_C(7200) * 1000 ? 1000 : 60000;
    return ms % unit == 0 ? ms : ms + unit - ms % unit;
}

/* Returns a text such as ", ~50 writes", or "" if the number of writes isn't known. */
static const char *writes_text(uint64_t writes, char text[WRITES_TEXT_SIZE]) {
    char about[TEXT_ABOUT_SIZE];
    if (writes == UINT64_MAX) {
        return "";
    }
    (void)snprintf(text, WRITES_TEXT_SIZE, ", %s write%s", text_about(writes, about),
                   writes == 1 ? "" : "s");
    return text;
}

/* Puts into `text` how much data a move may lose, as a time span and a number of writes. While the
 * replica set has a primary, this is an upper bound: "<=420ms, ~50 writes". Without a primary it is
 * an estimate, because the last writes aren't known: "~94s (51s old), ~12,300 writes". */
static void amount_text(const struct mongo_loss *loss, bool has_primary,
                        char text[LOSS_TEXT_SIZE]) {
    char old[DURATION_TEXT_SIZE + 8] = "";
    char writes[WRITES_TEXT_SIZE];
    if (loss->lag_ms == UINT64_MAX || loss->age_ms == UINT64_MAX) {
        (void)text_copy(text, LOSS_TEXT_SIZE, "unknown");
        return;
    }
    if (!has_primary || loss->age_ms >= OLD_MS) {
        (void)snprintf(old, sizeof old, " (%s old)", DURATION_OF(loss->age_ms));
    }
    if (loss->lag_ms == 0) {
        (void)snprintf(text, LOSS_TEXT_SIZE, "none known%s", old);
        return;
    }
    (void)snprintf(text, LOSS_TEXT_SIZE, "%s%s%s%s", has_primary ? "<=" : "~",
                   DURATION_OF(rounded_up(loss->lag_ms)), old, writes_text(loss->writes, writes));
}

static json_t *loss_text(enum mongo_case kind, const struct mongo_loss *loss, bool has_primary) {
    char amount[LOSS_TEXT_SIZE];
    amount_text(loss, has_primary, amount);
    switch (kind) {
    case MONGO_CASE_THERE:
        return document_text("none, the primary is there already");
    case MONGO_CASE_FORCED:
        return document_format("%s, acked w:majority or not", amount);
    default:
        return document_format("none acked w:majority; w:1 %s", amount);
    }
}

/* Describes the writes that an adoption would lose in one special case, and returns NULL in all
 * others. The case is that an earlier forced reconfiguration left some members out, and now only
 * those members answer. The adoption would make their old config win over the forced config. When
 * the other members return, they would roll back everything written since the forced
 * reconfiguration. */
static json_t *loss_of_adoption(const struct facts *facts, uint32_t service) {
    if (!facts_read_target(facts, service, NULL).of_old_side) {
        return NULL;
    }
    json_t *text = document_format("writes acknowledged since the forced config of epoch %" PRIu64
                                   ": the side that has them doesn't answer, the old side does",
                                   facts->state->services[service].forced_epoch);
    return json_pack("{s:b, s:o?}", "acked", true, "text", text);
}

/* Noctua knows of a watched database only how long a span of writes may be lost. Adds that span to
 * what the object already says about the replica set. */
static void add_span(json_t *object, const char *text_key, const char *ms_key, uint64_t ms,
                     const char *suffix) {
    const char *of_set = json_string_value(json_object_get(object, text_key));
    uint64_t set_ms = (uint64_t)json_integer_value(json_object_get(object, ms_key));
    document_set(object, ms_key, document_known(ms > set_ms ? ms : set_ms));
    document_set(
        object, text_key,
        document_format("%s%s%s%s%s", ms == UINT64_MAX ? "an unknown amount" : "up to ",
                        ms == UINT64_MAX ? "" : DURATION_OF(rounded_up(ms)), suffix,
                        of_set == NULL ? "" : "; MongoDB: ", of_set == NULL ? "" : of_set));
}

static json_t *loss_of_set(const struct facts *facts, const struct move_preview *preview) {
    const struct spec_mongo *mongo = &facts->state->spec.services[preview->service].mongo;
    const struct mongo_view *view = &preview->mongo;
    struct mongo_verdict verdict;
    if (mongo->used && preview->kind == EXECUTION_ADOPT) {
        return loss_of_adoption(facts, preview->service);
    }
    if (!spec_promotes(mongo) || preview->to == NONE_INDEX ||
        !execution_kind_moves(preview->kind)) {
        return NULL;
    }
    mongo_judge(mongo, view, preview->to, &verdict);
    if (verdict.member == NONE_INDEX) {
        return NULL; /* no member can be promoted, which the gates already show */
    }
    struct mongo_loss loss = mongo_loss(view, verdict.member);
    json_t *object = json_object();
    document_set(object, "case", document_text(mongo_case_text(verdict.kind)));
    document_set(object, "acked", document_bool(verdict.kind == MONGO_CASE_FORCED));
    document_set(object, "lag_ms", document_known(loss.lag_ms));
    document_set(object, "age_ms", document_known(loss.age_ms));
    document_set(object, "writes", document_known(loss.writes));
    document_set(object, "text", loss_text(verdict.kind, &loss, view->primary != NONE_INDEX));
    return object;
}

json_t *document_loss(const struct facts *facts, const struct move_preview *preview) {
    json_t *loss = loss_of_set(facts, preview);
    uint64_t span_ms;
    if (databases_may_lose(preview->kind, preview->gates, &span_ms)) {
        span_ms =
            databases_may_hide_writes(facts, preview->service, preview->to) ? UINT64_MAX : span_ms;
        loss = loss != NULL ? loss : json_object();
        document_set(loss, "acked", document_bool(true));
        add_span(loss, "text", "lag_ms", span_ms, " of acknowledged writes");
    }
    return loss;
}

/* Returns the text for the column `lost` of `noctuactl history`. "0" promises that the move lost no
 * write that a majority had acknowledged. "none known" is shown after a forced reconfiguration:
 * Noctua knows of no lost write, but can't promise that there was none. */
static json_t *lost_text(const struct move *move) {
    char writes[WRITES_TEXT_SIZE];
    const char *risk = move->wrote_alone ? "; w:1 only" : "";
    if (move->set_case != MONGO_CASE_FORCED) {
        return document_format("0%s", risk);
    }
    if (move->lost_ms == UINT64_MAX) {
        return document_format("?%s", risk);
    }
    if (move->lost_ms == 0) {
        return document_format("none known%s", risk);
    }
    return document_format("~%s%s%s", DURATION_OF(rounded_up(move->lost_ms)),
                           writes_text(move->lost_writes, writes), risk);
}

void document_fill_lost(const struct move *move, json_t *row) {
    bool forced = move->set_case == MONGO_CASE_FORCED;
    bool any = forced || move->wrote_alone || move->set_case == MONGO_CASE_THERE ||
               move->set_case == MONGO_CASE_HANDOVER || move->set_case == MONGO_CASE_ELECTION;
    document_set(row, "case", any ? document_text(mongo_case_text(move->set_case)) : NULL);
    document_set(row, "lost", any ? lost_text(move) : NULL);
    document_set(row, "wrote_alone", any ? document_bool(move->wrote_alone) : NULL);
    document_set(row, "lost_ms", any ? document_known(move->lost_ms) : NULL);
    document_set(row, "lost_writes", any ? document_known(move->lost_writes) : NULL);
    uint64_t span_ms;
    if (databases_may_have_lost(move, &span_ms)) {
        add_span(row, "lost", "lost_ms", span_ms, "");
        document_set(row, "lost_assumes_death", document_bool(span_ms != UINT64_MAX));
    }
}

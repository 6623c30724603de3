/* Describes a forced reconfiguration of a replica set: which members it leaves out, which writes
 * may be lost, and what to do if only the members that were left out answer. See
 * explain/set_choices.h. */
#include "explain/set_choices.h"

#include <assert.h>
#include <inttypes.h>

#include "base/advice.h"
#include "base/text.h"
#include "core/mongo_count.h"
#include "explain/preview.h"
#include "explain/words.h"

void document_loss_line(const struct mongo_view *view, const struct mongo_verdict *verdict,
                        struct buffer *line) {
    const struct mongo_facts *facts = &view->facts;
    char about[TEXT_ABOUT_SIZE];
    if (verdict->kind != MONGO_CASE_FORCED) {
        buffer_append_text(line, "May be lost: nothing that a majority acknowledged");
        return; /* a member that wins an election has every write that a majority acknowledged */
    }
    if (verdict->member == NONE_INDEX || verdict->lag_ms == UINT64_MAX) {
        buffer_append_text(line, "May be lost: nobody knows how much");
    } else if (verdict->lag_ms == 0) {
        buffer_append_text(line, "May be lost: no known write");
    } else {
        struct mongo_loss loss = mongo_loss(view, verdict->member);
        buffer_append_format(line, "May be lost: the last %s of known writes",
                             DURATION_OF(verdict->lag_ms));
        if (loss.writes != UINT64_MAX) {
            buffer_append_format(line, " (%s)", text_about(loss.writes, about));
        }
    }
    if (view->primary != NONE_INDEX) {
        buffer_append_format(line, "; and what %s still writes until then",
                             facts->members[view->primary].host);
    } else if (facts->primary_age_ms == MONGO_AGE_NEVER) {
        buffer_append_text(line, "; no primary was ever seen");
    } else {
        buffer_append_format(line, "; and what was written since a primary was last seen, %s ago",
                             DURATION_OF(facts->primary_age_ms));
    }
}

/* `bits` is a set of the replica set's members, by their positions in `facts`. Returns whether it
 * includes all members that are in the same region as the member at `index`. */
static bool is_whole_region(const struct mongo_facts *facts, uint32_t bits, uint32_t index) {
    assert(index < facts->member_count);
    uint32_t region = facts->members[index].region;
    bool whole = region != NONE_INDEX;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        whole = whole && (facts->members[i].region != region || has_bit(bits, i));
    }
    return whole;
}

static bool is_first_of_region(const struct mongo_facts *facts, uint32_t index) {
    for (uint32_t i = 0; i < index; i++) {
        if (facts->members[i].region == facts->members[index].region) {
            return false;
        }
    }
    return true;
}

uint32_t document_members_by_region(const struct state *state, const struct mongo_facts *facts,
                                    uint32_t bits, const char *separator, struct buffer *text) {
    uint32_t count = 0;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        bool whole = is_whole_region(facts, bits, i);
        if (!has_bit(bits, i) || (whole && !is_first_of_region(facts, i))) {
            continue;
        }
        buffer_append_format(text, "%s%s", count > 0 ? separator : "",
                             whole ? region_name(state, facts->members[i].region)
                                   : facts->members[i].host);
        count++;
    }
    return count;
}

void document_list_hosts(const struct mongo_facts *facts, uint32_t bits, struct buffer *text) {
    bool any = false;
    for (uint32_t i = 0; i < facts->member_count; i++) {
        if (has_bit(bits, i)) {
            buffer_append_format(text, "%s%s", any ? ", " : "", facts->members[i].host);
            any = true;
        }
    }
}

/* Ends the sentence in the buffer, appends it to `sentences`, and empties the buffer. */
static void end_sentence(json_t *sentences, struct buffer *text) {
    buffer_append_text(text, ".");
    document_append(sentences, document_take_line(text));
}

/* A forced reconfiguration may also take the vote from members that aren't declared dead. Returns
 * those members as a bit mask, in which bit n stands for member n of `view`. */
static uint32_t find_losing_votes(const struct mongo_view *view) {
    uint32_t bits = 0;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        const struct mongo_member *member = &view->facts.members[i];
        bool keeps = mongo_survivor_votes(member, mongo_premise_of(view, view->dead));
        bits |= member->votes && !keeps ? UINT32_C(1) << i : 0;
    }
    return bits & ~view->dead;
}

/* Returns the warnings that a person reads before confirming the forced config. */
static json_t *forced_warnings(const struct facts *facts, const struct move_preview *preview,
                               const struct mongo_verdict *verdict) {
    const struct mongo_view *view = &preview->mongo;
    const struct mongo_facts *set = &view->facts;
    const char *service = facts->state->services[preview->service].name;
    json_t *sentences = json_array();
    struct buffer text = {0};
    buffer_append_format(&text, "%s goes on without ", set->set_name);
    document_list_hosts(set, view->dead, &text);
    buffer_append_format(&text, ": %" PRIu32 " voter%s left", verdict->voters,
                         verdict->voters == 1 ? " is" : "s are");
    end_sentence(sentences, &text);
    uint32_t losing_votes = find_losing_votes(view);
    if (losing_votes != 0) {
        buffer_append_text(&text, "Members that can't acknowledge writes in time lose their vote "
                                  "until you readmit them: ");
        document_list_hosts(set, losing_votes, &text);
        end_sentence(sentences, &text);
    }
    if (preview->forced_member != NONE_INDEX) {
        buffer_append_format(&text,
                             "%s gets the new config once, and never again: if the result can't be "
                             "seen, a person must look",
                             set->members[preview->forced_member].host);
        end_sentence(sentences, &text);
    }
    bool is_single = document_members_by_region(facts->state, set, view->dead, ", ", &text) == 1;
    buffer_append_format(&text,
                         " %s declared dead by you: if %s still takes writes, %s will have two "
                         "primaries, and those writes are lost",
                         is_single ? "is" : "are", is_single ? "it" : "any of them", set->set_name);
    end_sentence(sentences, &text);
    buffer_append_format(&text, "They leave the set. When a member runs again, bring it back: %s",
                         ADVICE(mongo_readmit, service));
    end_sentence(sentences, &text);
    return sentences;
}

json_t *document_forced(const struct facts *facts, const struct move_preview *preview) {
    const struct state *state = facts->state;
    const struct mongo_view *view = &preview->mongo;
    struct mongo_verdict verdict;
    if (view->dead == 0) {
        return json_null();
    }
    mongo_judge(&state->spec.services[preview->service].mongo, view, preview->to, &verdict);
    bool primary_known = view->facts.primary_age_ms != MONGO_AGE_NEVER;
    json_t *left_out = json_array();
    const struct mongo_member *members = view->facts.members;
    for (uint32_t i = 0; i < view->facts.member_count; i++) {
        if (has_bit(view->dead, i)) {
            document_append(left_out,
                            json_pack("{s:o?, s:o?}", "host", document_text(members[i].host),
                                      "region", document_region(state, members[i].region)));
        }
    }
    uint32_t asked = preview->forced_member;
    json_t *object = json_object();
    document_set(object, "asked", asked == NONE_INDEX ? NULL : document_text(members[asked].host));
    document_set(object, "left_out", left_out);
    document_set(object, "lag_ms", document_known(verdict.lag_ms));
    document_set(object, "primary_age_ms",
                 primary_known ? document_number(view->facts.primary_age_ms) : NULL);
    document_set(object, "sentences", forced_warnings(facts, preview, &verdict));
    return object;
}

bool document_append_old_side_choices(const struct facts *facts, uint32_t service,
                                      const struct mongo_view *view, json_t *choices) {
    const struct service *s = &facts->state->services[service];
    if (!mongo_is_old_side(s, view)) {
        return false;
    }
    document_append(choices,
                    document_format("the members that answer were left out by the forced config of "
                                    "epoch %" PRIu64 ", and lack all later writes: stop them, and "
                                    "bring the members of the new set back",
                                    s->forced_epoch));
    uint32_t region =
        view->primary == NONE_INDEX ? NONE_INDEX : view->facts.members[view->primary].region;
    if (region != NONE_INDEX) {
        document_offer(choices, "the new set is lost for good, give those writes up",
                       ADVICE(adopt_to, s->name, region_name(facts->state, region)));
    }
    return true;
}

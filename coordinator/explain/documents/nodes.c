/* The JSON output about the group itself: its nodes and quorum (`noctuactl nodes`), its version,
 * and the revisions of its spec. explain/documents.h lists the JSON keys. */
#include <inttypes.h>

#include "base/text.h"
#include "sections.h"
#include "explain/concern.h"
#include "explain/documents.h"
#include "explain/group.h"
#include "explain/node_file.h"
#include "explain/past.h"
#include "explain/reach.h"
#include "explain/shown_text.h"
#include "explain/words.h"
#include "explain/observers.h"

#define DAMAGE_SHOWN_MS (UINT64_C(24) * 3600 * 1000)

static const char *node_role(const struct facts *facts, uint32_t node) {
    if (facts->state->nodes[node].id == facts->leader_id) {
        return "leader";
    }
    return !facts_node_is_present(facts, node) ? "silent"
           : facts->links[node].joining        ? "joining"
                                               : "follower";
}

/* Returns, in milliseconds, how out of date the information in the row of `node` is:
 * - For the node that runs this code, it is the time since its last contact with the leader, or 0
 *   if it is the leader.
 * - For another node, it is the time since that node's last report, or 0 while its reports arrive
 *   on time. It is JSON null if no report from that node is available here. */
static json_t *behind_ms(const struct facts *facts, uint32_t node, const struct report *report) {
    const struct policy_input *policy = facts->policy;
    if (text_equal(facts->state->nodes[node].name, facts->node)) {
        return document_known(facts->leads ? 0 : facts_age_ms(facts));
    }
    if (policy == NULL || policy->reports[node] == NULL) {
        return json_null();
    }
    uint64_t silent_ms = policy->now_ms - policy->received_ms[node];
    bool current = report != NULL && silent_ms < 2 * (uint64_t)REPORT_INTERVAL_MS;
    return document_number(current ? 0 : silent_ms);
}

/* Returns why the node might not come back after a restart, or NULL. */
static json_t *start_obstacle(const struct facts *facts, const struct report *report) {
    if (report == NULL) {
        return NULL;
    }
    if (report->has_refused_files) {
        return document_format("a start would load files that it refuses: %s",
                               facts->for_http ? "its log says why" : report->certificate_trouble);
    }
    return document_text(report->has_broken_config
                             ? "its configuration file would prevent a start; `noctuad "
                               "--check-config` there says why"
                         : report->disk_is_full
                             ? "its full disk may prevent a start; make room in its data directory"
                             : NULL);
}

/* Returns the names of the running nodes to which the reporting node has no link. Returns NULL
 * unless the report is about the group's present nodes. */
static json_t *list_unlinked(const struct facts *facts, const struct report *report) {
    const struct state *state = facts->state;
    bool is_current = report != NULL && report->applied_index >= state->nodes_index;
    json_t *names = is_current ? json_array() : NULL;
    for (uint32_t n = 0; is_current && n < state->node_count; n++) {
        if (reach_find_lost_link(report, state->nodes[n].id) != NULL &&
            facts_node_is_present(facts, n)) {
            document_append(names, document_text(state->nodes[n].name));
        }
    }
    return names;
}

static json_t *node_row(const struct facts *facts, uint32_t node) {
    const struct state *state = facts->state;
    const struct report *report = facts_node_report(facts, node);
    const struct policy_input *policy = facts->policy;
    /* `report` is NULL if the node has fallen silent. The leader still has that node's last report,
     * and shows some values from it, such as the version. */
    const struct report *last = report == NULL && policy != NULL ? policy->reports[node] : report;
    const struct link_facts *link = &facts->links[node];
    bool is_self = text_equal(state->nodes[node].name, facts->node);
    json_t *row = json_object();
    document_set(row, "name", document_text(state->nodes[node].name));
    document_set(row, "region", document_text(state->nodes[node].region));
    document_set(row, "file_region", document_text(node_file_other_region(facts, node)));
    document_set(row, "role", document_text(node_role(facts, node)));
    document_set(row, "applied_index", last == NULL ? NULL : document_number(last->applied_index));
    document_set(row, "behind_ms", behind_ms(facts, node, report));
    json_t *control = report == NULL ? NULL : json_object();
    if (report != NULL) {
        document_set(control, "reachable", document_number(report->control_reachable));
        document_set(control, "total", document_number(report->control_total));
    }
    document_set(row, "control", control);
    document_set(row, "certificate_days",
                 last == NULL ? NULL : document_number(last->certificate_days));
    document_set(row, "version", last == NULL ? NULL : document_text(last->version));
    document_set(row, "disk_is_full", report == NULL ? NULL : document_bool(report->disk_is_full));
    document_set(row, "start_obstacle", start_obstacle(facts, report));
    document_set(row, "link", document_bool(link->up || is_self));
    document_set(row, "unlinked", list_unlinked(facts, report));
    document_set(row, "match_index", document_nonzero(link->match_index));
    if (link->joining && link->match_index > 0) {
        document_set(row, "last_index", document_number(facts->last_log_index));
    }
    return row;
}

/* Returns the row of `noctuactl nodes` for a node that isn't in the group yet. Such a node is
 * joining, or waits for a person to add it. */
static json_t *stranger_row(const struct facts *facts, const struct stranger_facts *stranger) {
    json_t *row = json_object();
    document_set(row, "name", document_text(stranger->name));
    document_set(row, "region", json_null());
    document_set(row, "file_region", json_null());
    document_set(row, "role", document_text(stranger->joining ? "joining" : "not added"));
    document_set(row, "applied_index", json_null());
    document_set(row, "behind_ms", json_null());
    document_set(row, "control", json_null());
    document_set(row, "certificate_days", json_null());
    document_set(row, "version", json_null());
    document_set(row, "unlinked", json_null());
    document_set(row, "disk_is_full", json_null());
    document_set(row, "start_obstacle", json_null());
    document_set(row, "link", document_bool(stranger->up));
    document_set(row, "match_index", document_number_if(stranger->joining, stranger->match_index));
    document_set(row, "last_index", document_number(facts->last_log_index));
    return row;
}

/* Assuming that the group has a quorum, returns the reason why automatic failovers can't start.
 * Returns NULL if they can. Fills `scope` if the reason holds only for some services. */
static const char *why_automation_stopped(const struct facts *facts,
                                          char scope[CONCERN_TEXT_SIZE]) {
    char clocks[REASON_SIZE];
    if (facts->state->halted) {
        return facts->state->recovery.is_halting ? "the group was recovered"
                                                 : "nodes hold different states";
    }
    if (document_clock_line(facts, clocks, sizeof clocks) == CLOCKS_DIFFER) {
        return "the nodes' clocks differ";
    }
    (void)observers_scope_of_missing_votes(facts, false, scope);
    return observers_least_spare(facts, false) < 0 ? "too few regions vote" : NULL;
}

static json_t *quorum_sentence(const struct facts *facts, const struct quorum *votes) {
    uint32_t seen = votes->seen;
    uint32_t need = votes->need;
    uint32_t total = votes->total;
    if (total == 0) {
        return document_text("The group has no nodes yet.");
    }
    if (seen < need) {
        return document_format("No quorum: %" PRIu32 " of %" PRIu32 " nodes seen, %" PRIu32
                               " needed. %s; nothing moves.",
                               seen, total, need,
                               facts_give_routes(facts) ? "The endpoints keep their last answers"
                                                        : "This node's endpoints answer 503");
    }
    char scope[CONCERN_TEXT_SIZE] = "";
    const char *why = why_automation_stopped(facts, scope);
    if (why != NULL) {
        return document_format(
            "Quorum %" PRIu32 " of %" PRIu32 ". No failover%s starts by itself: %s.%s", need, total,
            scope, why, seen == need ? " Losing one more node stops commands, too." : "");
    }
    if (seen == need) {
        return document_format(
            "Quorum %" PRIu32 " of %" PRIu32 ". Losing one more stops automation.", need, total);
    }
    return document_format("Quorum %" PRIu32 " of %" PRIu32 ". %" PRIu32 " can be lost.", need,
                           total, seen - need);
}

static void warn_of_link(const struct facts *facts, const char *peer, const char *error,
                         json_t *warnings) {
    char why[ERROR_MESSAGE_MAX];
    if (error != NULL) {
        (void)TEXT_COPY(why, shown_quotation(facts, error));
        document_append(warnings, document_format("%s has no link to %s: %s", facts->node, peer,
                                                  text_clean(text_make_line(why))));
    }
}

/* Lists what is wrong with the nodes' files and disks, and why links are down. */
static json_t *node_warnings(const struct facts *facts) {
    const struct state *state = facts->state;
    json_t *warnings = json_array();
    char names[NODE_MAX * (NAME_SIZE + 2)];
    if (facts->is_damaged) {
        document_append(warnings, document_format("the state of %s is damaged", facts->node));
    } else if (facts_damaged_nodes(facts, DAMAGE_SHOWN_MS, names, sizeof names) != NULL) {
        document_append(
            warnings,
            document_format(
                "the state of %s was damaged within the last day: check the disk and memory there",
                names));
    }
    for (uint32_t n = 0; n < state->node_count; n++) {
        struct node_file_trouble trouble;
        warn_of_link(facts, state->nodes[n].name, facts->link_errors[n], warnings);
        if ((facts->refused_links >> n & 1) == 0 && node_file_judge_for_list(facts, n, &trouble)) {
            document_append(warnings, document_format("%s. %s%s%s", trouble.what, trouble.cure,
                                                      trouble.command[0] == '\0' ? "" : ": ",
                                                      trouble.command));
        }
        const struct report *report = facts_node_report(facts, n);
        if (report != NULL && report->disk_is_full) {
            document_append(warnings,
                            document_format("The disk of %s is full: make room in its data "
                                            "directory",
                                            state->nodes[n].name));
        }
        for (uint32_t other = 0; other < n; other++) {
            if (reach_link_is_cut(facts, n, other)) {
                document_append(warnings,
                                document_format("%s has no link to %s; their logs say why",
                                                state->nodes[other].name, state->nodes[n].name));
            }
        }
    }
    for (uint32_t i = 0; i < facts->stranger_count; i++) {
        warn_of_link(facts, facts->strangers[i].name, facts->stranger_link_errors[i], warnings);
    }
    return warnings;
}

json_t *document_nodes(const struct facts *facts) {
    struct quorum votes = facts_quorum(facts, NONE_INDEX);
    json_t *rows = json_array();
    for (uint32_t i = 0; i < facts->state->node_count; i++) {
        document_append(rows, node_row(facts, i));
    }
    for (uint32_t i = 0; i < facts->stranger_count; i++) {
        document_append(rows, stranger_row(facts, &facts->strangers[i]));
    }
    json_t *quorum = json_object();
    document_set(quorum, "need", document_number(votes.need));
    document_set(quorum, "seen", document_number(votes.seen));
    document_set(quorum, "total", document_number(votes.total));
    json_t *nodes = json_object();
    document_set(nodes, "nodes", rows);
    document_set(nodes, "quorum", quorum);
    document_set(nodes, "sentence", quorum_sentence(facts, &votes));
    char scope[CONCERN_TEXT_SIZE];
    bool has_spare_node = votes.seen > votes.need && why_automation_stopped(facts, scope) == NULL;
    document_set(nodes, "outlook", has_spare_node ? document_voting(facts) : NULL);
    document_set(nodes, "warnings", node_warnings(facts));
    return nodes;
}

json_t *document_version(const struct facts *facts) {
    json_t *version = json_object();
    document_set(version, "version", document_text(facts->version));
    document_set(version, "cluster", document_text(facts->state->cluster));
    document_set(version, "node", document_text(facts->node));
    document_set(version, "feature_level", document_number(facts->state->feature_level));
    document_set(version, "incarnation", document_number(facts->state->incarnation));
    return version;
}

static json_t *revision_row(const struct spec_revision *revision) {
    json_t *row = json_object();
    document_set(row, "index", document_number(revision->index));
    document_set(row, "at", document_time(revision->wall_ms));
    document_set(row, "by", document_text(revision->actor));
    document_set(row, "reason", document_text(revision->reason));
    return row;
}

json_t *document_spec(const struct spec_revision *revision) {
    json_t *spec = revision_row(revision);
    document_set(spec, "text", json_stringn(revision->text, revision->text_size));
    return spec;
}

json_t *document_revisions(const struct facts *facts) {
    const struct state *state = facts->state;
    json_t *rows = json_array();
    for (uint64_t i = 0; i < SPEC_REVISION_MAX && i < state->revision_count; i++) {
        uint64_t newest = state->revision_count - 1;
        document_append(rows, revision_row(&state->revisions[(newest - i) % SPEC_REVISION_MAX]));
    }
    return json_pack("{s:o}", "revisions", rows);
}

/* Decides from the answers of a finished scan (scan.h) which config of the replica set is
 * committed, which member is primary, and whether a majority has the primary's writes. scan.c
 * collects the answers. */
#include "scan.h"

#include "base/text.h"
#include "core/mongo_count.h"

static bool has_config(const struct scan_member *member, const struct mongo_config *config) {
    return member != NULL && member->config != NULL &&
           member->answer.config.version == config->version &&
           member->answer.config.term == config->term &&
           text_equal(member->answer.config.set_name, config->set_name);
}

/* Whether the member's config is from the newest MongoDB election term that the member knows. A
 * config can no longer be lost once this is true for a majority of the voters.
 *
 * It isn't enough that a majority merely has the config. From MongoDB 4.4 on, a new primary
 * rewrites its config with its own term. Of two configs, the one with the higher term wins,
 * whatever their versions are. Suppose that a member first votes for a primary that lacks our
 * config, and receives our config only afterwards. That primary's config would later replace ours.
 * Such a member can be recognized, because it knows of a newer term than our config's. See Schultz
 * et al. 2021, "Design and Analysis of a Logless Dynamic Reconfiguration Protocol".
 *
 * If the config has no term, only versions decide, and the result is true. */
static bool is_of_its_term(const struct scan_member *member) {
    const struct set_answer *answer = &member->answer;
    bool knows_term = answer->status_result == MONGO_RESULT_OK && answer->status.term != 0;
    return answer->config.term == 0 || (knows_term && answer->status.term <= answer->config.term);
}

/* Whether another member's status shows that `member` has the newest config, and knows of no newer
 * election term.
 *
 * This is needed if `member` stores no users. Noctua can't log in there, and so can read neither
 * its config nor its election term. But `member` exchanges heartbeats with the other members, and
 * these carry its config's version and term, and its election term. A member that receives a newer
 * election term adopts it. So if the other member knows of no term newer than the config's,
 * `member` knew of none either. MongoDB's primary also relies on heartbeats to decide that a config
 * is committed. */
static bool is_vouched_for(const struct mongo_scan *scan, const struct scan_member *member) {
    const struct mongo_config *newest = &scan->set.config;
    if (member == NULL || !member->answer.is_anonymous ||
        member->answer.hello.config_version != newest->version) {
        return false;
    }
    for (const struct scan_member *observer = scan->members; observer != NULL;
         observer = observer->next) {
        const struct mongo_status_member *heartbeat = scan_find_heartbeat(observer, member->host);
        if (heartbeat != NULL && heartbeat->config_version == newest->version &&
            heartbeat->config_term == newest->term && has_config(observer, newest) &&
            is_of_its_term(observer)) {
            return true;
        }
    }
    return false;
}

struct holders {
    /* The field `have` is the number of voters that have a given config. The field `safe` counts
     * only those among them that know of no election term newer than that config's term. */
    uint32_t have, safe;
    /* The number of voters whose config has the same version and term as the given config, but a
     * different content. */
    uint32_t others;
};

/* Counts the voters that have exactly the config `config`. Only members that are voters in the
 * newest config are considered. The configs are compared by content, because before MongoDB 4.4 two
 * different configs can have the same version. That happens if a primary accepted a config that
 * never reached another member. */
static struct holders count_voters(const struct mongo_scan *scan, const bson_t *config) {
    const struct mongo_config *newest = &scan->set.config;
    struct holders holders = {0};
    uint32_t vouched = 0;
    for (uint32_t i = 0; i < newest->member_count; i++) {
        const struct scan_member *member = scan_find(scan, newest->members[i].host);
        vouched += newest->members[i].votes && is_vouched_for(scan, member);
        if (!newest->members[i].votes || !has_config(member, newest)) {
            continue;
        }
        if (bson_equal(member->config, config)) {
            holders.have++;
            holders.safe += is_of_its_term(member);
        } else {
            holders.others++;
        }
    }
    /* Noctua couldn't read the config of some voters, and knows it only from their heartbeats to
     * other members (is_vouched_for). The variable `vouched` is the number of those voters. A
     * heartbeat shows only a config's version and term. If two different configs have that version
     * and term, it is unknown which of them such a voter has. So count these voters only if the
     * scan saw no second config. */
    if (holders.others == 0) {
        holders.have += vouched;
        holders.safe += vouched;
    }
    return holders;
}

/* Sets the error for a scan in which no server has returned the set's config. */
static void explain_unknown(const struct mongo_scan *scan, struct error *error) {
    const char *stranger = NULL;
    const char *host = "";
    for (const struct scan_member *member = scan->members; member != NULL; member = member->next) {
        stranger = set_answer_stranger(&member->answer, scan->set.name);
        host = member->host;
        if (stranger == NULL) {
            break;
        }
    }
    if (stranger != NULL) {
        error_fill(error, ERROR_INVALID, "%-.120s %-s", host, mongo_non_member_text(stranger));
    } else {
        error_fill(error, ERROR_UNAVAILABLE, "no member tells the set's config (%s)",
                   scan->trouble[0] == '\0' ? "not of this set" : scan->trouble);
    }
}

/* Among the configs with the newest version and term, returns the config that the most voters have.
 * Returns NULL and sets `error` if no voter has returned such a config. */
static const bson_t *find_config(const struct mongo_scan *scan, struct holders *ret_most,
                                 uint32_t *ret_voters, struct error *error) {
    const struct mongo_config *newest = &scan->set.config;
    const bson_t *found = NULL;
    *ret_voters = 0;
    *ret_most = (struct holders){0};
    if (!scan->set.is_known) {
        explain_unknown(scan, error);
        return NULL;
    }
    for (uint32_t i = 0; i < newest->member_count; i++) {
        const struct scan_member *member = scan_find(scan, newest->members[i].host);
        struct holders same = {0};
        if (has_config(member, newest)) {
            same = count_voters(scan, member->config);
        }
        *ret_voters += newest->members[i].votes;
        found = same.have > ret_most->have ? member->config : found;
        *ret_most = same.have > ret_most->have ? same : *ret_most;
    }
    if (found == NULL) {
        error_fill(error, ERROR_UNAVAILABLE, "no voter tells config %llu (%.100s)",
                   (unsigned long long)newest->version, scan->trouble);
    }
    return found;
}

const bson_t *scan_config(const struct mongo_scan *scan, struct error *error) {
    const struct mongo_config *newest = &scan->set.config;
    struct holders most;
    uint32_t voters;
    const bson_t *found = find_config(scan, &most, &voters, error);
    bool has_majority = most.have >= mongo_vote_majority(voters);
    if (found != NULL && !has_majority && most.others > 0) {
        error_fill(error, ERROR_UNAVAILABLE,
                   "members have two configs of version %llu, and no majority has either: at "
                   "the primary that is to stay, rs.reconfig(rs.conf()) makes one newer",
                   (unsigned long long)newest->version);
        return NULL;
    }
    if (found != NULL && !has_majority) {
        error_fill(error, ERROR_UNAVAILABLE,
                   "config %llu was read from %u of %u voters: a majority is needed (%.100s)",
                   (unsigned long long)newest->version, most.have, voters,
                   scan->trouble[0] == '\0' ? "not all have it yet" : scan->trouble);
        return NULL;
    }
    if (found != NULL && most.safe < mongo_vote_majority(voters)) {
        error_fill(error, ERROR_UNAVAILABLE,
                   "config %llu of term %llu can still be lost: members know of a newer term, "
                   "whose primary hasn't taken it over",
                   (unsigned long long)newest->version, (unsigned long long)newest->term);
        return NULL;
    }
    return found;
}

const bson_t *scan_newest_config(const struct mongo_scan *scan, bool *ret_committed,
                                 struct error *error) {
    struct holders most;
    uint32_t voters;
    const bson_t *found = find_config(scan, &most, &voters, error);
    *ret_committed = found != NULL && most.safe >= mongo_vote_majority(voters);
    return found;
}

/* Whether the member `host` has on disk all writes up to the primary's commit point, which is the
 * newest write that a majority has. There are two sources for this: the member's own status, and
 * what the primary's status says about the member. It is enough if one of them says yes.
 *
 * The member's own status alone would often give a wrong no. It may have been read before the
 * primary's status, and the commit point keeps advancing while the application writes. What the
 * primary says about the member dates from the same moment as the commit point. */
static bool has_on_disk(const struct mongo_scan *scan, const struct scan_member *primary,
                        const char *host) {
    const struct mongo_optime *committed = &primary->answer.status.committed;
    const struct scan_member *member = scan_find(scan, host);
    const struct mongo_status_member *heartbeat = scan_find_heartbeat(primary, host);
    return member != NULL && member->answer.status_result == MONGO_RESULT_OK &&
           (mongo_optime_compare(&member->answer.status.durable, committed) >= 0 ||
            (heartbeat != NULL && mongo_optime_compare(&heartbeat->durable, committed) >= 0));
}

bool scan_commits_hold(const struct mongo_scan *scan, const struct scan_member *primary) {
    const struct mongo_config *newest = &scan->set.config;
    uint32_t voters = 0;
    uint32_t data_voters = 0;
    uint32_t have = 0;
    for (uint32_t i = 0; i < newest->member_count; i++) {
        bool has_data = newest->members[i].votes && !newest->members[i].arbiter;
        voters += newest->members[i].votes;
        data_voters += has_data;
        have += has_data && has_on_disk(scan, primary, newest->members[i].host);
    }
    return primary->answer.status.committed.seconds != 0 &&
           have >= mongo_write_majority(voters, data_voters);
}

bool scan_commits_in_its_term(const struct scan_member *primary) {
    const struct mongo_status *status = &primary->answer.status;
    return status->term != 0 && status->committed.term == status->term;
}

const struct scan_member *scan_primary(const struct mongo_scan *scan, uint32_t *ret_region) {
    uint32_t primary = replica_set_primary(&scan->set, scan->start_ms);
    if (ret_region != NULL) {
        *ret_region = primary == NONE_INDEX ? NONE_INDEX : scan->set.members[primary].region;
    }
    return primary == NONE_INDEX ? NULL : scan_find(scan, scan->set.members[primary].config.host);
}

/* Connects the probes to the replicated state. The observer tells the probe engine, the watchers of
 * replica sets and the CloudWatch poller what the spec wants checked. In the other direction, it
 * turns their results into the opinions of this node's report, and into facts for people.
 *
 * All times are CLOCK_BOOTTIME. */
#ifndef PROBE_OBSERVER_H
#define PROBE_OBSERVER_H

#include "config/config.h"
#include "core/policy.h"
#include "core/proposer.h"
#include "probe/cloudwatch_checks.h"
#include "probe/control.h"
#include "probe/engine.h"
#include "probe/mongo.h"
#include "readings/probes.h"
#include "readings/readings.h"

/* The value of `spec_index` while the probes aren't configured for any committed spec. */
#define OBSERVER_NO_SPEC UINT64_MAX

/* The confirmation window of a suspected region, as this node's own stopwatch measures it. */
struct seen_window {
    uint64_t suspect_index;
    uint64_t seen_ms; /* when this node applied the SUSPECT entry */
};

struct observer {
    /* The owner sets the members of this group, and creates and closes the last four of them. The
     * owner also initializes `spec_index` to OBSERVER_NO_SPEC. */
    const struct node_config *config;
    const struct clock *clock;
    const struct state *state; /* the applied state */
    struct proposer proposer;
    struct probe_engine *engine;
    struct probe_control *control;
    struct probe_mongo *sets;
    struct cloudwatch_checks *cloudwatch;

    /* spec_targets.c: the state for which the probes were last configured. */
    uint64_t spec_index;
    uint32_t feature_level;
    uint32_t active[SERVICE_MAX];
    uint32_t full[SERVICE_MAX]; /* the regions in which all checks are probed */
    /* The last spec whose probes couldn't be configured; avoids repeated logging. */
    uint64_t failed_spec_index;
    bool is_from_disk;           /* observer_probe_by_disk has configured the probes */
    bool disk_targets_are_stale; /* observer_probe_by_disk must configure the probes again */

    /* opinions.c */
    struct seen_window windows[SERVICE_MAX];
    /* The last entry which shows that this node may have been cut off: LEADER, its own EXPIRE, or
     * the end of a snapshot. */
    uint64_t rejoined_index;
    bool is_masked;             /* the last report gave all opinions as unknown */
    uint64_t unmasked_ms;       /* when the masking last ended; 0 if it never did */
    struct report *disk_report; /* the result of observer_report_by_disk, or NULL */

    /* observer.c */
    uint32_t roster_proposals; /* proposals that have no outcome yet */
    struct probe_facts *probe_facts;
    uint32_t probe_facts_room;
};

/* Returns whether the probes' indexes of services and regions are those of the applied spec. */
static inline bool observer_has_current_spec(const struct observer *observer) {
    return observer->spec_index == observer->state->spec_index;
}

/* --- spec_targets.c --- */

/* Describes a check of the spec for the probe engine. `ret` must be zeroed. */
void observer_fill_target(const struct observer *observer, const struct spec *spec,
                          const struct spec_check *check, uint32_t service, uint32_t region,
                          struct probe_target *ret);

/* Brings the probes in line with the spec, the active regions and the feature level. */
void observer_configure(struct observer *observer);
/* Configures the checks again, because the regions that have members of a replica set have changed.
 * While the probes follow the state on disk, this is left to the next call of
 * observer_probe_by_disk. */
void observer_configure_checks(struct observer *observer);
/* A node that starts without a quorum applies nothing after its snapshot, so its log may hold a
 * newer spec or another active region. This function configures the probes for the state on disk,
 * until the next entry is applied. That state may be uncommitted, so the probes count as not
 * configured, and the node casts no vote. */
void observer_probe_by_disk(struct observer *observer, const struct state *on_disk);

/* --- opinions.c --- */

/* Starts the stopwatch of each window that is new in the state. */
void observer_note_windows(struct observer *observer);
/* Notes the entries which show that this node may have been cut off. Call this function for each
 * applied command, and with NULL for a snapshot. */
void observer_note_rejoining(struct observer *observer, const struct command *command,
                             uint64_t own_id);
/* Returns whether the leader may need a report from after the last TICK to decide a move. */
bool observer_has_open_window(const struct observer *observer);
/* Adds the opinions and the windows to a report whose time and counts are filled in. */
void observer_report(struct observer *observer, struct report *report);
/* Returns what the probes of observer_probe_by_disk have found, or NULL if the probes follow the
 * applied spec. The result is only shown to people, and never sent. `sent` is the last real
 * report. */
const struct report *observer_report_by_disk(struct observer *observer, const struct state *on_disk,
                                             const struct report *sent);

/* --- observer.c --- */

/* Gives the watchers of replica sets the members that the group knows. A leader also commits the
 * members that it has discovered. Call this function every second. */
void observer_share_rosters(struct observer *observer, bool leads);
/* Adds this node's view of the replica sets to the report. */
void observer_report_sets(const struct observer *observer, struct report *report);
void observer_find_primaries(const struct observer *observer,
                             struct primary_facts ret[SERVICE_MAX]);
/* Returns the last result of each check. The array stays valid until the next call. */
const struct probe_facts *observer_list_probes(struct observer *observer, uint32_t *ret_count);
/* Writes the doubts about all checks and their CloudWatch alarms into the table of readings. */
void observer_write_doubts(const struct observer *observer, struct readings *readings);
void observer_finish(struct observer *observer);

#endif

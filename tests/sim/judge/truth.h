/* How the regions, the users and the group really are, and since when. Nothing here asks Noctua for
 * its opinion of a region, or looks ahead. */
#ifndef SIM_TRUTH_H
#define SIM_TRUTH_H

#include "core/state.h"
#include "judge.h"

/* One service in one region. A time of 0 means "never" or "not now". */
struct region_truth {
    uint64_t down_since_us; /* no request has succeeded since then */
    /* The last such outage that is over: */
    uint64_t outage_begin_us, outage_end_us;
    /* Trouble is an outage or a failed probe. Troubles that probes can't tell apart are one. */
    uint64_t trouble_since_us, trouble_us;
    uint64_t failing_since_us; /* likewise for a check's verdict, which forgets much sooner */
    bool lacks_copies;         /* a cold standby that hasn't started */
};

struct sim_truth {
    struct region_truth regions[WORLD_SERVICE_MAX][WORLD_SERVING_MAX];
    /* Since when most nodes of each region have worked well, under one leader and one spec: */
    uint64_t observing_since_us[WORLD_SERVING_MAX];
    uint64_t unwell_us[SIM_NODE_MAX]; /* when each node last was no well-working member */
    uint64_t leader_index, spec_index, nodes_index;
    int64_t clock_offsets_ms;  /* their sum */
    uint64_t clocks_jumped_us; /* last */
    uint64_t provider_failed_us, set_failed_us;
    uint64_t notice_us[WORLD_SERVICE_MAX]; /* truth_notice_us() at the last look */
    uint64_t memory_us[WORLD_SERVICE_MAX]; /* for which the checks remember a failed probe */
};

/* Why users aren't served. */
enum truth_lack { LACKS_NOTHING, LACKS_REGION, LACKS_LEASE, LACKS_DATABASE, LACKS_STORE };

const char *truth_lack_text(enum truth_lack lack);

/* Brings the times up to date. */
void truth_look(struct sim *sim, const struct state *state);
/* The result of a critical probe that began at start_us. */
void truth_note_probe(struct sim_node *node, uint32_t service, uint32_t region, bool has_failed,
                      uint64_t start_us);

/* How long the checks and the log may take to show that a region has died, or is back. */
uint64_t truth_notice_us(const struct sim *sim, const struct state *state, uint32_t service);
/* For how long two regions, neither of them `besides` (NONE_INDEX: any two), have been able to
 * probe, to report and to commit. */
uint64_t truth_observed_us(const struct sim *sim, uint32_t besides);
/* For how long the region has been down, or without any trouble. 0: it isn't. */
uint64_t truth_down_us(const struct sim *sim, uint32_t service, uint32_t region);
uint64_t truth_fine_us(const struct sim *sim, uint32_t service, uint32_t region);

/* The region that DNS names in the zone. NONE_INDEX: it names somebody's own address. */
uint32_t truth_users_region(const struct sim *sim, uint32_t service, uint32_t zone);
/* What users lack in that region. */
enum truth_lack truth_find_lack(const struct sim *sim, const struct state *state, uint32_t service,
                                uint32_t region);
/* The same, whether or not the region is down. */
enum truth_lack truth_find_missing_part(const struct sim *sim, const struct state *state,
                                        uint32_t service, uint32_t region);
/* The share of the users' requests that the region would serve: its rate of success times its share
 * of the needed copies, and 0 if it lacks anything. */
uint32_t truth_served_percent(const struct sim *sim, const struct state *state, uint32_t service,
                              uint32_t region);

#endif

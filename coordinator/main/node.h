/* One running node: its settings, its modules, and a pointer to each part of main.
 *
 * A part is a file with a header of its own, which holds the part's state. This header names no
 * part's header, so a file's includes show which parts it uses; they form no circle. round.c says
 * what happens when, and wiring.c creates it all. */
#ifndef MAIN_NODE_H
#define MAIN_NODE_H

#include <stdbool.h>
#include <uv.h>

#include "base/clock.h"
#include "base/entropy.h"
#include "core/policy.h"
#include "driver/driver.h"
#include "endpoints/endpoints.h"
#include "endpoints/metrics.h"
#include "executor/capacity_watch.h"
#include "executor/executor.h"
#include "executor/inspector.h"
#include "executor/dns_watch.h"
#include "executor/latch_watch.h"
#include "executor/leader.h"
#include "executor/leases.h"
#include "executor/route_watch.h"
#include "executor/runs.h"
#include "mongo/client.h"
#include "net/tls.h"
#include "notify/pager.h"
#include "operators/server.h"
#include "probe/control.h"
#include "probe/engine.h"
#include "probe/mongo.h"
#include "replica/replica.h"
#include "yaml/config.h"

struct noctuad {
    /* Given by whoever runs the node. */
    uv_loop_t *loop;
    struct node_config config;
    const char *config_path;
    const struct clock *clock;
    const struct entropy *entropy;
    uint64_t documents_every_ms; /* least time between two renderings of /status and /metrics */
    uint32_t feature_level;      /* that this version knows */

    /* The process. */
    bool ending;       /* a signal came: leadership goes first */
    bool stopping;     /* the modules and parts are closing: nothing new begins */
    uint64_t began_ms; /* CLOCK_BOOTTIME of the start */
    uv_signal_t terminate, interrupt, hangup;

    /* The modules that work on every node. */
    struct tls_identity *identity;
    struct replica *replica;
    struct aws_session *aws; /* the credentials that all callers of AWS share */
    struct driver *drivers[TARGET_KIND_COUNT];
    struct mongo_client *mongo;
    struct probe_engine *probes;
    struct probe_control *control;
    struct probe_mongo *sets; /* the replica sets, watched */
    struct route_watch *route_watch;
    struct pager *pager;
    struct messenger *messenger;
    struct operator_server *server;
    struct http_endpoints *endpoints;
    struct metrics *metrics;

    /* The modules that work while the node leads. */
    struct leader *leader;
    struct executor *executor;
    struct inspector *inspector;
    struct runs *runs;
    struct capacity_watch *capacity_watch;
    struct latch_watch *latch_watch;
    struct dns_watch *dns_watch;
    struct leases leases;

    /* The parts. */
    struct node_parts *parts;                    /* wiring.c: the memory of most of them */
    struct cloudwatch_checks *cloudwatch_checks; /* NULL: no spec has had one */
    struct backup_watch *backup_watch;           /* NULL: this node has listed no backups */
    struct drain *drain;                         /* ending.h */
    struct event_log *event_log;
    struct handing_over *handing_over;
    struct incident_memory *incident_memory;
    struct incidents *incidents;
    struct known *known; /* facts.h */
    struct leasing *leasing;
    struct messages *messages;
    struct paging *paging; /* alarms.h */
    struct probing *probing;
    struct programs *programs;
    struct publishing *publishing;
    struct reaching *reaching;
    struct receiver_routes *receiver_routes;
    struct receivers *receivers;
    struct reporting *reporting;
    struct restart *restart;
    struct rounds *rounds;
    struct soon *soon;
    struct supervisor *supervisor;
    struct waiting_steps *waiting_steps;
    struct watching *watching;
    struct web_page *web_page; /* page.h */
};

#endif

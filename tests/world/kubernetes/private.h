/* What the parts of the cluster share; nobody else includes it. */
#ifndef WORLD_KUBERNETES_PRIVATE_H
#define WORLD_KUBERNETES_PRIVATE_H

#include "kubernetes/cluster.h"

struct cluster_object;

/* A refusal, as the API words it: a Status object. */
struct cluster_refusal {
    int code;
    const char *reason;
    char message[4096];
    json_t *details; /* NULL: none */
};

/* --- kind.c: what the API knows of each kind of object --- */

enum cluster_resource {
    CLUSTER_NAMESPACE,
    CLUSTER_DEPLOYMENT,
    CLUSTER_STATEFULSET,
    CLUSTER_AUTOSCALER,
    CLUSTER_KIND_COUNT
};

struct cluster_kind {
    const char *group; /* "": the core group */
    const char *version;
    const char *plural;
    const char *name;
    const char *short_name; /* kubectl get ... */
    void (*complete)(json_t *object);
    enum cluster_resource resource;
    bool is_namespaced;
    bool has_replicas;               /* and thus /scale, a generation and a controller */
    bool generation_has_annotations; /* they are copied to what the object makes */
};

extern const struct cluster_kind cluster_kinds[CLUSTER_KIND_COUNT];

/* "apps/v1", "v1" */
void cluster_kind_version(const struct cluster_kind *kind, char text[64]);
/* "deployments.apps", "namespaces" */
void cluster_kind_resource(const struct cluster_kind *kind, char text[64]);
/* Puts defaults where a new object says nothing. */
void cluster_kind_complete(const struct cluster_kind *kind, json_t *object);
/* False: the refusal is filled. */
bool cluster_kind_check(const struct cluster_kind *kind, const json_t *object,
                        struct cluster_refusal *ret_refusal);

/* --- refusal.c: refusals as a kube-apiserver words them --- */

/* Returns false, so that a check can end with it. */
bool cluster_refuse(struct cluster_refusal *refusal, int code, const char *reason,
                    const char *format, ...) __attribute__((format(printf, 4, 5)));
/* ... about an object, whom the details name: {name, group, kind: the plural}. */
bool cluster_refuse_object(struct cluster_refusal *refusal, int code, const char *reason,
                           const struct cluster_kind *kind, const char *name, const char *format,
                           ...) __attribute__((format(printf, 6, 7)));
/* An invalid object: 422. A refusal that has fields already gets one more. value: NULL: a field
 * that mustn't be so, whatever it holds. */
bool cluster_refuse_field(struct cluster_refusal *refusal, const char *group, const char *kind,
                          const char *name, const char *field, const json_t *value,
                          const char *words);
/* A patch, or what it makes of the object, that can't be read: it has a text where a number
 * belongs, say. */
bool cluster_refuse_patch(struct cluster_refusal *refusal, const json_t *document,
                          const char *words);
/* The Status object; the refusal is empty then. */
json_t *cluster_refusal_dump(struct cluster_refusal *refusal);

/* --- owners.c: metadata.managedFields, who wrote what --- */

struct cluster_writer {
    const char *manager;
    const char *subresource; /* "": none */
    const char *late;        /* for the ledger: "delayed", "duplicate"; NULL: as it came */
};

/* `after` gets the entries of `before`, in which everything that changed belongs to the writer. */
void cluster_owners_update(const json_t *before, json_t *after, const char *version,
                           const struct cluster_writer *writer, const char *time);

/* --- workload.c: the copies that run for an object, and its status --- */

struct cluster_copy {
    uint64_t ready_ms; /* CLUSTER_NEVER_MS: never */
    uint64_t revision; /* of the template that it was made from */
};

/* How the copies of an object fare; each can be set for one object or for all. */
struct cluster_manner {
    uint64_t ready_ms;      /* from a copy's start until it is ready */
    uint64_t controller_ms; /* until the controller has seen a change; CLUSTER_NEVER_MS: never */
    uint64_t room;          /* so many find a machine; the others wait for ever */
    uint64_t quota;         /* so many may be made; the object says that more were refused */
};

struct cluster_count {
    size_t total, fresh; /* fresh: of the newest template */
    size_t ready, fresh_ready;
};

struct cluster_workload {
    struct cluster_manner manner;
    struct cluster_copy copies[CLUSTER_REPLICAS_MAX];
    size_t count;
    struct cluster_count told;  /* in the last status */
    uint64_t revision;          /* of the template; from 0 on */
    uint64_t finished_revision; /* one more than the last that a rollout was complete of */
    uint64_t progress_ms;       /* when it last came nearer to what is wanted */
    uint64_t wake_ms;
};

/* The controller looks at the object, and writes its status. */
void cluster_workload_run(struct cluster *cluster, struct cluster_object *object);

/* --- cluster.c: objects, time, and writes --- */

/* Somebody who sets a number back: Argo CD, say. */
struct cluster_undo {
    char manager[129];
    json_int_t replicas;
    uint64_t after_ms;
    uint64_t times; /* so often still */
    uint64_t due_ms;
};

struct cluster_object {
    const struct cluster_kind *kind;
    char namespace[254];
    char name[254];
    json_t *json;
    struct cluster_workload *workload; /* of those with replicas */
    struct cluster_undo undo;
    /* Of an autoscaler: */
    uint64_t look_ms;
    json_int_t load; /* so many replicas would suit the load; -1: as many as there are */
};

enum cluster_mishap_kind {
    CLUSTER_ANSWER,       /* with a status, and do nothing */
    CLUSTER_LOSE_REPLY,   /* carry it out, and close the connection */
    CLUSTER_LOSE_REQUEST, /* close the connection, and do nothing */
    CLUSTER_HANG,         /* neither do nor say anything */
    CLUSTER_DELAY,        /* close the connection, and carry it out later */
    CLUSTER_DUPLICATE,    /* carry it out twice */
    CLUSTER_BLOAT,        /* carry it out, and answer with 10 MB */
};

struct cluster_mishap {
    enum cluster_mishap_kind kind;
    char method[8]; /* "": any */
    int status;
    uint64_t retry_after_s;
    uint64_t ms;
    uint64_t count; /* so often still */
};

struct cluster_late {
    uint64_t due_ms;
    const char *word;
    struct cluster_request request; /* its texts are its own */
};

struct cluster {
    struct cluster_options options;
    char *name, *user;
    uint64_t now_ms;
    uint64_t version; /* the last resourceVersion */
    uint64_t last_uid;
    uint64_t requests;
    struct cluster_object *objects[CLUSTER_OBJECTS_MAX]; /* in the order of lists */
    size_t object_count;
    struct cluster_manner manner; /* of new objects */
    uint64_t autoscaler_ms;
    char denied[128]; /* "patch deployments/scale" or "*"; "": nothing */
    struct cluster_mishap mishaps[CLUSTER_MISHAPS_MAX];
    size_t mishap_count;
    struct cluster_late late[CLUSTER_LATE_MAX];
    size_t late_count;
};

struct cluster_object *cluster_find(const struct cluster *cluster, const struct cluster_kind *kind,
                                    const char *namespace, const char *name);
/* NULL: there are too many. Takes over json, which is complete and checked. */
struct cluster_object *cluster_add(struct cluster *cluster, const struct cluster_kind *kind,
                                   json_t *json, const struct cluster_writer *writer);
void cluster_remove(struct cluster *cluster, struct cluster_object *object,
                    const struct cluster_writer *writer);
/* Makes `after` (borrowed, with metadata as it was read) the object's next version, and logs it;
 * with dry_run only `after` is completed. What changes nothing is no new version. */
void cluster_write(struct cluster *cluster, struct cluster_object *object, json_t *after,
                   const struct cluster_writer *writer, bool dry_run);

/* "2026-12-20T22:47:45Z"; CLOCK_TEXT_SIZE characters. */
void cluster_format_time(const struct cluster *cluster, char *text);

/* A member of a member, or NULL: (object, "spec", "replicas"). */
json_t *cluster_member(const json_t *object, const char *outer, const char *inner);
/* ... as a number; 0: there is none. */
json_int_t cluster_number(const json_t *object, const char *outer, const char *inner);

/* --- watchers.c: who changes numbers behind one's back --- */

/* The object has changed: they, and its controller, will look at it. */
void cluster_watchers_notice(struct cluster *cluster, struct cluster_object *object);
/* Only how it fares has changed. */
void cluster_watchers_notice_status(struct cluster *cluster, const struct cluster_object *object);
/* The earliest time at which one of them acts upon this object. */
uint64_t cluster_watchers_next_ms(const struct cluster_object *object);
void cluster_watchers_run(struct cluster *cluster, struct cluster_object *object);

/* --- discovery.c --- */

/* Which versions and resources there are; NULL: the path asks for something else. */
json_t *cluster_discover(const char *path);

/* --- request.c --- */

/* Authentication, rights, and what was asked for; mishaps have had their turn. */
int cluster_serve(struct cluster *cluster, const struct cluster_request *request, const char *late,
                  json_t **ret_body);

/* --- late.c: requests that arrive later than they were sent --- */

/* Copies the request; over CLUSTER_LATE_MAX it is dropped. */
void cluster_late_add(struct cluster *cluster, const struct cluster_request *request,
                      const char *word, uint64_t delay_ms);
/* Carries it out, and forgets it. */
void cluster_late_deliver(struct cluster *cluster, size_t index);
void cluster_late_finish(struct cluster_late *late);

#endif

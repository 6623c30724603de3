/* Reloads the node's certificate files when they change, so that a renewal needs no SIGHUP.
 *
 * The files are checked every second. That is done on a thread of libuv's pool, because a disk may
 * hang. Changed files are loaded only when two checks in a row have found them the same, so that
 * whoever is copying several files can finish first. Files that can't be used are tried again at
 * each check, because a certificate may just not be valid yet. Meanwhile the node keeps its old
 * identity, and reports the cause.
 *
 * The same thread records the CAs of each identity (the loaded certificates and key) in the data
 * directory (authorities.c). It also parses the configuration file after each change, so that
 * people learn of a mistake before they restart the node. */
#include "main/node.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/allocate.h"
#include "base/log.h"
#include "base/text.h"

#define LOOK_EVERY_MS 1000

/* The state of the periodic check for changed certificate files. While look() is queued or running
 * (from on_timer until on_looked), a thread of libuv's pool owns the members below `work`, and the
 * main loop must not touch them. */
struct certificate_watch {
    struct noctuad *node;
    uv_timer_t timer;
    uv_work_t work;

    struct tls_identity *running; /* a reference to the node's identity when look() was queued */
    uint64_t stamp;               /* the files' tls_directory_stamp at the last call of look() */
    enum { FILES_IN_USE, FILES_CHANGING, FILES_LOADED, FILES_REFUSED } result;
    struct tls_identity *loaded; /* set if `result` is FILES_LOADED */
    struct error error;          /* set if `result` is FILES_REFUSED */
    struct tls_identity *noted;  /* a reference to the last identity whose CAs were saved */
    struct timespec config_time; /* when the configuration file that was last parsed had changed */
    bool has_broken_config, has_older_crl;
};

static void look_at_config(struct certificate_watch *watch) {
    const char *path = watch->node->config_path;
    struct stat status;
    if (stat(path, &status) != 0) {
        watch->has_broken_config = true;
        return;
    }
    bool has_changed = status.st_ctim.tv_sec != watch->config_time.tv_sec ||
                       status.st_ctim.tv_nsec != watch->config_time.tv_nsec;
    /* A pipe can be read only once. */
    if (S_ISREG(status.st_mode) && (has_changed || watch->has_broken_config)) {
        struct node_config *config = allocate_zeroed(sizeof *config);
        struct spec_findings *findings = allocate_zeroed(sizeof *findings);
        watch->config_time = status.st_ctim;
        watch->has_broken_config = config_read_file(path, config, findings) != ERROR_OK;
        free(findings);
        free(config);
    }
}

/* Checks whether the certificate files have changed, and loads them once two calls in a row have
 * found them the same. Runs on a thread of libuv's pool, so it may read only those keys of the
 * node's configuration that a reload never changes. */
static void look(uv_work_t *work) {
    struct certificate_watch *watch = work->data;
    const struct node_config *config = &watch->node->config;
    uint64_t last_stamp = watch->stamp;
    if (watch->noted != watch->running) {
        tls_identity_unref(watch->noted);
        watch->noted = tls_identity_ref(watch->running);
        watch->has_older_crl = !node_note_authorities(config->data, watch->noted);
    }
    look_at_config(watch);
    watch->stamp = tls_directory_stamp(config->tls, TLS_KIND_NODE);
    if (watch->stamp == tls_identity_stamp(watch->running)) {
        watch->result = FILES_IN_USE;
        return;
    }
    watch->result = FILES_CHANGING;
    if (watch->stamp != last_stamp) {
        return;
    }
    enum error_code code = node_load_identity(config, &watch->loaded, &watch->error);
    if (code == ERROR_OK) {
        code = tls_identity_check_successor(watch->running, watch->loaded, &watch->error);
        if (code != ERROR_OK) {
            (void)TEXT_APPEND(watch->error.message, ". If that is intended, reload the node");
        }
    }
    /* Use the result only if the certificate files didn't change while they were being loaded.
     * Otherwise the load may have read a mixture of old and new files. */
    if (tls_directory_stamp(config->tls, TLS_KIND_NODE) == watch->stamp) {
        watch->result = code == ERROR_OK ? FILES_LOADED : FILES_REFUSED;
    }
}

/* Records `trouble`, the reason why the certificate files aren't used ("" if all is well), and logs
 * the reason if it is new. The node's next periodic report carries the reason to the leader. */
static void set_trouble(struct noctuad *node, const char *trouble) {
    if (!text_equal(node->certificate_trouble, trouble) && trouble[0] != '\0') {
        LOG_EVENT(CERTIFICATES_NOT_USED, LOG_TEXT("why", trouble));
    }
    (void)TEXT_COPY(node->certificate_trouble, trouble);
}

static void take_result(struct certificate_watch *watch) {
    struct noctuad *node = watch->node;
    if (watch->has_older_crl && !node->has_older_crl) {
        LOG_EVENT(OLDER_CRL, LOG_TEXT("directory", node->config.tls));
    }
    node->has_older_crl = watch->has_older_crl;
    node->has_broken_config = watch->has_broken_config;
    if (watch->result != FILES_CHANGING) {
        node->has_refused_files = watch->result == FILES_REFUSED;
    }
    if (watch->result == FILES_LOADED) {
        node_use_identity(node, tls_identity_ref(watch->loaded));
        int64_t days = tls_identity_days_left(node->identity, clock_wall_ms(node->clock));
        LOG_EVENT(CERTIFICATES_RELOADED,
                  LOG_U64("certificate_days", days < 0 ? 0 : (uint64_t)days));
    }
    if (watch->result == FILES_REFUSED) {
        set_trouble(node, text_clean(text_make_line(watch->error.message)));
    } else if (watch->result != FILES_CHANGING) {
        set_trouble(node, tls_identity_hides_another(node->identity)
                              ? "tls.crt differs from node.pem, which takes precedence. Delete "
                                "the one that you don't renew"
                              : "");
    }
}

static void on_timer(uv_timer_t *timer);

static void on_looked(uv_work_t *work, int status) {
    struct certificate_watch *watch = work->data;
    (void)status; /* nothing cancels the work */
    /* Discard the result of look() if the node has switched to other certificates meanwhile,
     * because a SIGHUP may have loaded newer files than look() saw. */
    if (!watch->node->stopping && watch->node->identity == watch->running) {
        take_result(watch);
    }
    tls_identity_unref(watch->running);
    tls_identity_unref(watch->loaded);
    watch->running = watch->loaded = NULL;
    (void)uv_timer_start(&watch->timer, on_timer, LOOK_EVERY_MS, 0);
}

static void on_timer(uv_timer_t *timer) {
    struct certificate_watch *watch = timer->data;
    if (!watch->node->stopping) {
        assert(watch->running == NULL && watch->loaded == NULL); /* look() isn't running */
        watch->running = tls_identity_ref(watch->node->identity);
        (void)uv_queue_work(watch->node->loop, &watch->work, look, on_looked);
    }
}

void node_watch_certificates(struct noctuad *node) {
    static struct certificate_watch watch;
    watch.node = node;
    (void)uv_timer_init(node->loop, &watch.timer);
    watch.timer.data = watch.work.data = &watch;
    /* The timer doesn't keep the loop running, so the shutdown needn't close it. */
    uv_unref((uv_handle_t *)&watch.timer);
    (void)uv_timer_start(&watch.timer, on_timer, 0, 0);
}

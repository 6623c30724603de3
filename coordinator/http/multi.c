/* Connects a libcurl multi handle to a libuv loop (see http/multi.h). */
#include "http/multi.h"

#include <assert.h>
#include <stdlib.h>

#include "base/allocate.h"

/* A socket that libcurl watches; freed in its close callback. */
struct watch {
    uv_poll_t poll;
    struct http_multi *multi;
    curl_socket_t socket;
};

static void act(struct http_multi *multi, curl_socket_t socket, int events) {
    int count = 0;
    const CURLMsg *message = NULL;
    (void)curl_multi_socket_action(multi->curl, socket, events, &count);
    while ((message = curl_multi_info_read(multi->curl, &count)) != NULL) {
        if (message->msg != CURLMSG_DONE) {
            continue;
        }
        CURL *easy = message->easy_handle;
        CURLcode result = message->data.result; /* removing the handle frees the message */
        char *transfer = NULL;
        (void)curl_easy_getinfo(easy, CURLINFO_PRIVATE, &transfer);
        assert(transfer != NULL);
        (void)curl_multi_remove_handle(multi->curl, easy);
        multi->on_done(transfer, result);
    }
}

static void drop_handle(struct http_multi *multi) {
    if (--multi->open_handles == 0) {
        multi->on_closed(multi->context);
    }
}

static void on_poll(uv_poll_t *poll, int status, int events) {
    struct watch *watch = poll->data;
    int flags = status < 0 ? CURL_CSELECT_ERR : 0;
    flags |= (events & UV_READABLE) != 0 ? CURL_CSELECT_IN : 0;
    flags |= (events & UV_WRITABLE) != 0 ? CURL_CSELECT_OUT : 0;
    act(watch->multi, watch->socket, flags);
}

static void on_watch_closed(uv_handle_t *handle) {
    struct watch *watch = handle->data;
    struct http_multi *multi = watch->multi;
    free(watch);
    drop_handle(multi);
}

static struct watch *open_watch(struct http_multi *multi, curl_socket_t socket) {
    struct watch *watch = allocate_zeroed(sizeof *watch);
    if (uv_poll_init_socket(multi->timer.loop, &watch->poll, socket) != 0) {
        free(watch);
        return NULL;
    }
    watch->poll.data = watch;
    watch->multi = multi;
    watch->socket = socket;
    multi->open_handles++;
    (void)curl_multi_assign(multi->curl, socket, watch);
    return watch;
}

/* CURLMOPT_SOCKETFUNCTION. A transfer whose socket can't be watched runs into its owner's timeout.
 */
static int on_socket_wanted(CURL *easy, curl_socket_t socket, int what, void *context,
                            void *socket_context) {
    (void)easy;
    struct http_multi *multi = context;
    struct watch *watch = socket_context;
    if (what == CURL_POLL_REMOVE) {
        if (watch != NULL) {
            (void)curl_multi_assign(multi->curl, socket, NULL);
            /* libcurl may close the socket right after this; uv_close takes it out of epoll now. */
            uv_close((uv_handle_t *)&watch->poll, on_watch_closed);
        }
        return 0;
    }
    watch = watch != NULL ? watch : open_watch(multi, socket);
    int events = (what & CURL_POLL_IN) != 0 ? UV_READABLE : 0;
    events |= (what & CURL_POLL_OUT) != 0 ? UV_WRITABLE : 0;
    return watch != NULL && uv_poll_start(&watch->poll, events, on_poll) == 0 ? 0 : -1;
}

static void on_timer(uv_timer_t *timer) {
    act(timer->data, CURL_SOCKET_TIMEOUT, 0);
}

static void on_soon(uv_idle_t *soon) {
    (void)uv_idle_stop(soon);
    act(soon->data, CURL_SOCKET_TIMEOUT, 0);
}

static void stop_waiting(struct http_multi *multi) {
    (void)uv_timer_stop(&multi->timer);
    (void)uv_idle_stop(&multi->soon);
}

/* CURLMOPT_TIMERFUNCTION. libcurl must not be called from its own callback, so a timeout of 0
 * starts an idle handle, which runs before the loop next sleeps. A timer of 0 ms could starve
 * the sockets, and a timer of 1 ms would cost a wake-up. */
static int on_timer_wanted(CURLM *curl, long timeout_ms, void *context) {
    (void)curl;
    struct http_multi *multi = context;
    stop_waiting(multi);
    if (multi->is_stopped) {
        return 0;
    }
    if (timeout_ms == 0) {
        (void)uv_idle_start(&multi->soon, on_soon);
    } else if (timeout_ms > 0) {
        uv_update_time(multi->timer.loop);
        (void)uv_timer_start(&multi->timer, on_timer, (uint64_t)timeout_ms, 0);
    }
    return 0;
}

void http_multi_init(struct http_multi *multi, uv_loop_t *loop, http_multi_done_cb on_done) {
    *multi = (struct http_multi){.curl = curl_multi_init(), .on_done = on_done, .open_handles = 2};
    if (multi->curl == NULL) {
        abort(); /* no memory: see base/allocate.h */
    }
    (void)uv_timer_init(loop, &multi->timer);
    (void)uv_idle_init(loop, &multi->soon);
    multi->timer.data = multi;
    multi->soon.data = multi;
    (void)curl_multi_setopt(multi->curl, CURLMOPT_SOCKETFUNCTION, on_socket_wanted);
    (void)curl_multi_setopt(multi->curl, CURLMOPT_SOCKETDATA, multi);
    (void)curl_multi_setopt(multi->curl, CURLMOPT_TIMERFUNCTION, on_timer_wanted);
    (void)curl_multi_setopt(multi->curl, CURLMOPT_TIMERDATA, multi);
}

void http_multi_stop(struct http_multi *multi) {
    multi->is_stopped = true;
    stop_waiting(multi);
}

static void on_handle_closed(uv_handle_t *handle) {
    drop_handle(handle->data);
}

void http_multi_close(struct http_multi *multi, void (*on_closed)(void *context), void *context) {
    multi->on_closed = on_closed;
    multi->context = context;
    http_multi_stop(multi);
    (void)curl_multi_cleanup(multi->curl); /* calls back for the sockets that it closes */
    multi->curl = NULL;
    uv_close((uv_handle_t *)&multi->timer, on_handle_closed);
    uv_close((uv_handle_t *)&multi->soon, on_handle_closed);
}

bool http_list_append(struct curl_slist **list, const char *text) {
    struct curl_slist *longer = curl_slist_append(*list, text);
    *list = longer != NULL ? longer : *list;
    return longer != NULL;
}

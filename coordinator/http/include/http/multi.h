/* One libcurl multi handle on a libuv loop. libcurl says which sockets and which timer to watch,
 * and the owner hears when a transfer is over. The owner adds and removes transfers at `curl`
 * itself. Source: libcurl's CURLMOPT_SOCKETFUNCTION and CURLMOPT_TIMERFUNCTION pages. */
#ifndef HTTP_MULTI_H
#define HTTP_MULTI_H

#include <curl/curl.h>
#include <stdint.h>
#include <uv.h>

/* A transfer is over, and is out of the multi handle. `transfer` is its CURLOPT_PRIVATE. */
typedef void (*http_multi_done_cb)(void *transfer, CURLcode result);

struct http_multi {
    CURLM *curl;
    uv_timer_t timer;
    uv_idle_t soon; /* in place of the timer, when libcurl wants no delay */
    http_multi_done_cb on_done;
    void (*on_closed)(void *context);
    void *context;
    uint32_t open_handles; /* those two, and one for each watched socket */
    bool is_stopped;
};

/* Ends the process if there is no memory (base/allocate.h). */
void http_multi_init(struct http_multi *multi, uv_loop_t *loop, http_multi_done_cb on_done);
/* Stops libcurl's timer for good: a transfer that has not begun never does. */
void http_multi_stop(struct http_multi *multi);
/* Closes the kept connections. Remove all transfers first, and don't call this from on_done.
 * on_closed fires from the loop, and may free `multi`. */
void http_multi_close(struct http_multi *multi, void (*on_closed)(void *context), void *context);

/* Appends a copy of `text`. Returns false, and leaves the list as it is, if memory is short. */
bool http_list_append(struct curl_slist **list, const char *text);

#endif

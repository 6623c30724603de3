/* Reports the failure that stops the node. For damaged data (ERROR_CORRUPT), the libraries give
 * only the cause. This file adds the advice, which is the same for every damaged file. */
#include "main/node.h"

#include "base/log.h"
#include "base/text.h"

/* Returns the advice for a node whose data is damaged. Such a node doesn't know whether the other
 * nodes are running, so the advice covers both cases. It never says to delete the data, which may
 * be the group's last copy. */
static const char *advice_on_damage(const struct noctuad *node) {
    struct replica_options options;
    node_replica_options(node, &options);
    return options.peer_count == 1
               ? ". This is the group's only node, so move its data directory aside and keep it. "
                 "Then run `noctuad restore FILE` with a backup. See docs/operate.md#damaged-data"
               : ". Keep this data directory until the group works. If the other nodes have a "
                 "quorum, replace this node under a new name. If the quorum is lost for good, run "
                 "`noctuad recover` on an undamaged node, or else `noctuad restore FILE` with a "
                 "backup. See docs/operate.md#damaged-data";
}

void node_describe_failure(const struct noctuad *node, const struct error *error,
                           char ret_text[NODE_FAILURE_SIZE]) {
    ret_text[0] = '\0';
    (void)text_append(ret_text, NODE_FAILURE_SIZE, "%s%s", error->message,
                      error->code == ERROR_CORRUPT ? advice_on_damage(node) : "");
}

/* Logs the failure with its advice, and pages the person on call. The pager message has no room for
 * the advice, so it gives only the cause, and refers to the log. */
void node_log_and_page_failure(const struct noctuad *node, const struct error *error) {
    char why[NODE_FAILURE_SIZE];
    struct error paged = *error;
    node_describe_failure(node, error, why);
    LOG_EVENT(NODE_FAILED, LOG_TEXT("code", error_text(error->code)), LOG_TEXT("why", why));
    if (error->code == ERROR_CORRUPT) {
        error_add_prefix(&paged, "%s", error_text(ERROR_CORRUPT));
    }
    last_word_spawn(&node->config, node->config_path, paged.message);
}

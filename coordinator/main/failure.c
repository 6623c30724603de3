/* Tells why the node can't go on. The libraries name only the cause of damage (ERROR_CORRUPT); this
 * file adds the advice, which is the same for every damaged file. */
#include "main/node.h"

#include "base/log.h"
#include "base/text.h"

/* A node that can't start doesn't know whether the others live. So the advice covers both cases,
 * and never destroys what may be the group's last copy. */
static const char *advice_on_damage(const struct noctuad *node) {
    return node->config.peer_count == 1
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

/* A page has no room for the advice. Its alarm refers to the log. */
void node_log_and_page_failure(const struct noctuad *node, const struct error *error) {
    char why[NODE_FAILURE_SIZE];
    struct error paged = *error;
    node_describe_failure(node, error, why);
    LOG_EVENT(NODE_FAILED, LOG_TEXT("code", error_text(error->code)), LOG_TEXT("why", why));
    if (error->code == ERROR_CORRUPT) {
        (void)error_prefix(&paged, "%s", error_text(ERROR_CORRUPT));
    }
    last_word_spawn(&node->config, node->config_path, paged.message);
}

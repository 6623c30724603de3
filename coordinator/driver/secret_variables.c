/* Lists the environment variables that hold secrets (see secret_variables.h). The spec's secrets
 * come from needs_list, which also serves `noctuactl spec needs`. So a new spec key that holds a
 * secret needs no change here. */
#include "driver/secret_variables.h"

#include <stdlib.h>

#include "base/allocate.h"
#include "config/secret.h"
#include "driver/needs.h"

static void on_secret(void *context, const char *secret, const char *key) {
    struct secret_reference reference;
    (void)key;
    if (secret_reference_parse(secret, &reference, NULL) == ERROR_OK &&
        reference.kind == SECRET_ENVIRONMENT) {
        buffer_append_format(context, " %s ", reference.name);
    }
}

static void ignore_aws(void *context, const struct aws_need *need) {
    (void)context, (void)need;
}

static void ignore_rbac(void *context, const struct rbac_need *need) {
    (void)context, (void)need;
}

static void ignore_host(void *context, const struct host_need *need) {
    (void)context, (void)need;
}

void secret_variables_list(const struct state *state, const struct node_config *config,
                           struct buffer *names) {
    const struct spec_revision *revision = state_find_revision(state, 0);
    struct notify *notify = allocate_zeroed(sizeof *notify);
    if (revision != NULL &&
        notify_parse(revision->text, revision->text_size, notify) == ERROR_NO_MEMORY) {
        names->failed = true;
    }
    needs_list(
        &(struct needs){&state->spec, ignore_aws, ignore_rbac, ignore_host, on_secret, names},
        notify);
    free(notify);
    on_secret(names, config->alarm.pagerduty, "alarm");
    on_secret(names, config->alarm.url, "alarm");
    on_secret(names, config->alarm.slack, "alarm");
    on_secret(names, config->heartbeat.url, "heartbeat");
}

/* Checks a client's rights before a command is proposed. The certificate must have a sufficient
 * role. If an operator's certificate names owners, the service must belong to one of them.
 * state_apply checks the role again. */
#include <stdio.h>

#include "explain/words.h"
#include "server_private.h"

static bool has_role(const struct operator_client *client, enum role role, const char *action,
                     char why[ANSWER_MESSAGE_SIZE]) {
    (void)snprintf(why, ANSWER_MESSAGE_SIZE, "%s needs the role %s; the certificate of %s says %s",
                   action, role_text(role), client->actor, role_text(client->role));
    return client->role >= role;
}

static bool owns(const struct operator_client *client, const struct facts *facts,
                 const char *service, char why[ANSWER_MESSAGE_SIZE]) {
    const struct state *state = facts->state;
    if (client->role != ROLE_OPERATOR || client->owners[0] == '\0') {
        return true;
    }
    uint32_t place = state_find_service(state, service);
    if (place == NONE_INDEX) {
        (void)snprintf(why, ANSWER_MESSAGE_SIZE,
                       "this affects every service, but the certificate of %s covers only those of "
                       "%s: name one, or ask an admin",
                       client->actor, client->owners);
        return false;
    }
    const char *owner = state->spec.services[place].owner;
    if (tls_owners_include(client->owners, owner)) {
        return true;
    }
    (void)snprintf(why, ANSWER_MESSAGE_SIZE,
                   "%s belongs to %s, but the certificate of %s covers the services of %s: ask an "
                   "operator of its owner, or an admin",
                   service, owner[0] == '\0' ? "nobody" : owner, client->actor, client->owners);
    return false;
}

bool request_has_role(struct operator_request *request, enum role role, const char *action) {
    char why[ANSWER_MESSAGE_SIZE];
    return has_role(request->client, role, action, why) ||
           request_fail(request, EXIT_CODE_NOT_AUTHORISED, "ROLE", "%s", why);
}

bool request_may_act(struct operator_request *request, const struct facts *facts,
                     const char *service) {
    char why[ANSWER_MESSAGE_SIZE];
    return owns(request->client, facts, service, why) ||
           request_fail(request, EXIT_CODE_NOT_AUTHORISED, "OWNER", "%s", why);
}

json_t *request_why_not_allowed(const struct operator_request *request, const struct facts *facts,
                                enum command_kind kind, const char *service) {
    char why[ANSWER_MESSAGE_SIZE];
    bool is_allowed =
        has_role(request->client, command_least_role(kind), command_kind_text(kind), why) &&
        owns(request->client, facts, service, why);
    return is_allowed ? json_null() : document_text(why);
}

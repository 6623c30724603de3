/* Who may do what, as far as it can be told without the log: a role, and for an operator whose
 * certificate names owners, the services of these. state_apply checks the role again. */
#include <stdio.h>

#include "base/text.h"
#include "server_private.h"

bool operator_client_has_role(const struct operator_client *client, enum command_kind kind,
                              char why[ANSWER_MESSAGE_SIZE]) {
    if (client->role >= command_least_role(kind)) {
        return true;
    }
    (void)snprintf(why, ANSWER_MESSAGE_SIZE, "%s needs the role %s; the certificate of %s says %s",
                   command_kind_text(kind), role_text(command_least_role(kind)), client->actor,
                   role_text(client->role));
    return false;
}

bool operator_client_owns(const struct operator_client *client, const struct facts *facts,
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

bool request_may_act(struct operator_request *request, const struct facts *facts,
                     const char *service) {
    char why[ANSWER_MESSAGE_SIZE];
    if (operator_client_owns(request->client, facts, service, why)) {
        return true;
    }
    request_fail(request, EXIT_CODE_NOT_AUTHORISED, "OWNER", "%s", why);
    return false;
}

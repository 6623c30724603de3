/* The detailed causes for which a node can't log in to a replica set. A member's `trouble` says
 * only `auth` or `credentials`, and each of those words covers several causes. Nodes send these
 * values as numbers in their reports, so never renumber them. */
#ifndef CORE_MONGO_LOGIN_H
#define CORE_MONGO_LOGIN_H

#include <stdint.h>

enum mongo_login_fault : uint32_t {
    LOGIN_FAULT_NONE, /* no fault, or the node doesn't report the cause */
    LOGIN_FAULT_REFUSED,
    LOGIN_FAULT_NO_RIGHT,
    LOGIN_FAULT_ANONYMOUS, /* the server demands a login, and the spec has none */
    LOGIN_FAULT_SECRET,    /* the secret in `credentials` can't be read */
    LOGIN_FAULT_SECRET_FORM,
    LOGIN_FAULT_CA_FILE,
    LOGIN_FAULT_KEY_FILE,
    LOGIN_FAULT_PASSPHRASE_SECRET,
    LOGIN_FAULT_NO_PASSPHRASE,
    LOGIN_FAULT_WRONG_PASSPHRASE,
    LOGIN_FAULT_COUNT
};

/* Whether `trouble`, the word that says why a node couldn't query a replica set's member
 * (mongo/result.h), means that the node's login to that member doesn't work. */
bool mongo_trouble_is_login(const char *trouble);

#endif

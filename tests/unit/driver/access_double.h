/* Plays coordinator/driver/kubernetes/access.c: every cluster is one server, without any login. */
#ifndef TESTS_DRIVER_ACCESS_DOUBLE_H
#define TESTS_DRIVER_ACCESS_DOUBLE_H

#include "access.h"

extern struct access_double {
    const char *server, *namespace;
    struct error error; /* OK: there is a way */
    bool is_silent;     /* answers when it is closed, and not before */
    unsigned asked, refused;
    struct kubernetes_location place; /* of the last question */
} access_double;

#endif

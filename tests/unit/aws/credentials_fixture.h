/* What the tests of credentials share: a cache of credentials with a clock that the test sets, and
 * a server on loopback that plays STS, a container's endpoint and an instance's metadata. */
#ifndef TESTS_CREDENTIALS_FIXTURE_H
#define TESTS_CREDENTIALS_FIXTURE_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "test.h"
#include "base/log.h"
#include "base/text.h"
#include "credentials/local.h"
#include "aws/credential_source.h"
#include "aws/credentials.h"
#include "stub_server.h"

#define ROLE "arn:aws:iam::111122223333:role/noctua-dns"

#define USER 1 /* of the cache */

enum { HOUR_MS = 3600 * 1000 };

struct credentials_test {
    uv_loop_t loop;
    struct stub_server server;
    struct aws_http *http;
    struct credentials *credentials;
    uint64_t boottime_ms;
    bool closed;
    /* What the server does. */
    int status;             /* of the call that gives credentials; 0: never answered */
    const char *only_scope; /* of signatures; NULL: any */
    const char *expires;    /* by the clock of STUB_DATE */
    unsigned given;         /* so many sets of keys */
    char first_body[1024], last_body[1024]; /* of POSTs */
    char last_headers[2048];
    char token_file[64];
    char directory[64]; /* with config, credentials */
};

extern struct credentials_test test;

struct outcome {
    unsigned count;
    struct error error;
    struct aws_keys keys;
    bool done;
};

bool answer(void *context, const struct stub_request *request, struct buffer *reply);
/* In AWS_CONFIG_FILE or AWS_SHARED_CREDENTIALS_FILE. */
void write_file(const char *variable, const char *text);
const char *path_in(const char *variable);
int set_up(void **state);
void close_all(void);
int tear_down(void **state);
void begin(struct outcome *outcome, const char *role, const char *external_id);
void get(struct outcome *outcome, const char *role, const char *external_id);
void assert_keys(const char *role, const char *access_key_id);
void assert_fails(const char *words);
/* The node's own, once those that it has are refused. */
void assert_next_keys(const char *access_key_id);
void set_static_keys(void);

#endif

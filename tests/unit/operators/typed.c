#include "typed.h"

#include <stdlib.h>
#include <wordexp.h>

#include "commands/commands.h"

static typed_ask ask_group;

enum error_code connection_create(const char *endpoints, const char *tls, const char *id,
                                  uint64_t timeout_ms, struct connection **ret_connection,
                                  struct error *error) {
    (void)endpoints, (void)tls, (void)id, (void)timeout_ms, (void)error;
    *ret_connection = (struct connection *)&ask_group; /* never looked into */
    return ERROR_OK;
}

void connection_destroy(struct connection *connection) {
    (void)connection;
}

enum error_code connection_call(struct connection *connection, Noctua__Request *request,
                                bool command, bool allow_stale, Noctua__Reply **ret_reply,
                                struct error *error) {
    (void)connection, (void)allow_stale;
    const Noctua__Reply *reply = ask_group(request, command);
    if (reply == NULL) {
        return error_set(error, ERROR_UNAVAILABLE, "no answer");
    }
    size_t size = noctua__reply__get_packed_size(reply);
    uint8_t *bytes = malloc(size + 1);
    if (bytes == NULL) {
        return error_set(error, ERROR_NO_MEMORY, "out of memory");
    }
    (void)noctua__reply__pack(reply, bytes);
    *ret_reply = noctua__reply__unpack(NULL, size, bytes);
    free(bytes);
    return ERROR_OK;
}

void connection_next_command(struct connection *connection) {
    (void)connection;
}

/* As if it were over at once. */
enum error_code connection_watch(struct connection *connection, Noctua__Request *request,
                                 uint64_t timeout_ms,
                                 bool (*on_reply)(void *context, const Noctua__Reply *reply),
                                 void (*resume)(void *context, Noctua__Request *request),
                                 void *context, struct error *error) {
    (void)connection, (void)request, (void)timeout_ms, (void)on_reply, (void)resume, (void)context;
    (void)error;
    return ERROR_OK;
}

const char *connection_greeting(const struct connection *connection) {
    (void)connection;
    return NULL;
}

const char *connection_id(const struct connection *connection) {
    (void)connection;
    return TYPED_ID;
}

int type_line(const char *line, typed_ask ask) {
    static struct options options;
    wordexp_t words;
    if (wordexp(line, &words, WRDE_NOCMD | WRDE_UNDEF) != 0) {
        return EXIT_USAGE;
    }
    ask_group = ask;
    int status = (int)client_parse((int)words.we_wordc, words.we_wordv, &options);
    if (status == EXIT_DONE) {
        options.yes = true;
        status = options.command->run(&options);
    }
    wordfree(&words);
    return status;
}

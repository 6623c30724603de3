#include "process.h"

#include <stdlib.h>
#include <string.h>

#include "base/shell_words.h"
#include "base/text.h"
#include "base/allocate.h"
#include "aws/credential_program.h"

enum { WORD_MAX = 64 };

struct credential_process {
    struct credential_program *program;
    char command[sizeof((struct aws_profile *)0)->credential_process];
    credential_cb on_result;
    void *context;
};

static void on_end(void *context, const struct error *error, const char *printed,
                   size_t printed_bytes) {
    struct credential_process *p = context;
    struct credential credential = {.expires = false};
    struct error problem = {.code = ERROR_OK};
    if (error != NULL) {
        problem = *error;
    } else {
        credential_read_process(printed, printed_bytes, &credential, &problem);
    }
    bool is_good = problem.code == ERROR_OK;
    if (!is_good) {
        error_prefix(&problem, "credential_process %.60s", p->command);
    }
    p->on_result(p->context,
                 &(struct credential_result){.error = is_good ? NULL : &problem,
                                             .credential = is_good ? &credential : NULL});
    explicit_bzero(&credential, sizeof credential);
    free(p);
}

struct credential_process *credential_process_start(uv_loop_t *loop, const char *command,
                                                    uint32_t timeout_ms, credential_cb on_result,
                                                    void *context) {
    struct credential_process *p = allocate_zeroed(sizeof *p);
    char split[sizeof p->command];
    char *words[WORD_MAX + 1] = {NULL};
    size_t word_count = 0;
    p->on_result = on_result;
    p->context = context;
    bool is_split = TEXT_COPY(p->command, command) && TEXT_COPY(split, command) &&
                    shell_words_split(split, words, WORD_MAX, &word_count) && word_count > 0;
    p->program =
        credential_program_start(loop, is_split ? words : NULL, NULL, timeout_ms, on_end, p);
    return p;
}

void credential_process_stop(struct credential_process *process) {
    credential_program_stop(process->program);
}

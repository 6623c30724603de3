/* Fills a run with its runbook's steps and the values of its inputs, and substitutes those values
 * into the text of a step. Also decides who may approve a step. See core/run.h. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "core/run.h"

struct writer {
    char *text; /* a buffer of RUN_TEXT_SIZE bytes */
    size_t used;
    bool is_cut;
};

static void append_char(struct writer *writer, char character) {
    if (writer->used + 1 < RUN_TEXT_SIZE) {
        writer->text[writer->used++] = character;
    } else {
        writer->is_cut = true;
    }
}

/* Appends the value, escaped so that shell_words_split yields the value again. `quote` is the quote
 * character that is open at this point, or NUL. */
static void append_escaped(struct writer *writer, const char *value, char quote) {
    const char *special = quote == '\0' ? " \t\r\n\"'\\" : quote == '"' ? "\"\\" : "'";
    for (const char *at = value; *at != '\0'; at++) {
        bool is_special = strchr(special, *at) != NULL;
        /* A backslash escapes nothing within single quotes, so close the quotes and open them again
         * afterwards. */
        bool leaves_quotes = is_special && quote == '\'';
        if (leaves_quotes) {
            append_char(writer, quote);
        }
        if (is_special) {
            append_char(writer, '\\');
        }
        append_char(writer, *at);
        if (leaves_quotes) {
            append_char(writer, quote);
        }
    }
}

/* Returns the input whose $NAME is at the beginning of the text, or NULL. */
static const struct run_input *input_at(const struct run *run, const char *text) {
    size_t length = strspn(text + 1, RUN_INPUT_LETTERS);
    for (uint32_t i = 0; *text == '$' && i < run->input_count; i++) {
        const char *name = run->inputs[i].name;
        if (strlen(name) == length && memcmp(name, text + 1, length) == 0) {
            return &run->inputs[i];
        }
    }
    return NULL;
}

bool run_step_text(const struct run *run, uint32_t step, char text[RUN_TEXT_SIZE]) {
    assert(step < RUN_STEP_MAX);
    const struct spec_run_step *what = &run->steps[step].what;
    struct writer writer = {.text = text};
    char quote = '\0';
    for (const char *at = what->text; *at != '\0'; at++) {
        const struct run_input *input = input_at(run, at);
        if (input != NULL && what->kind == RUN_PROGRAM) {
            append_escaped(&writer, input->value, quote);
        } else if (input != NULL) {
            for (const char *from = input->value; *from != '\0'; from++) {
                append_char(&writer, *from);
            }
        } else {
            append_char(&writer, *at);
        }
        if (input != NULL) {
            at += strlen(input->name);
        } else if (*at == '\\' && what->kind == RUN_PROGRAM && quote != '\'' && at[1] != '\0') {
            /* Copy an escaped character as it is, even if it is a quote or a `$`. */
            append_char(&writer, *++at);
        } else if (*at == quote) {
            quote = '\0';
        } else if (quote == '\0' && (*at == '"' || *at == '\'')) {
            quote = *at;
        }
    }
    text[writer.used] = '\0';
    return !writer.is_cut;
}

bool run_fill(struct run *run, const struct spec_runbook *runbook, const struct run_input *given,
              uint32_t given_count) {
    bool is_valid = true;
    run->input_count = runbook->input_count;
    for (uint32_t i = 0; i < runbook->input_count; i++) {
        memcpy(run->inputs[i].name, runbook->inputs[i].name, NAME_SIZE);
        memcpy(run->inputs[i].value, runbook->inputs[i].standard, RUN_INPUT_SIZE);
    }
    for (uint32_t i = 0; i < given_count; i++) {
        uint32_t input_index = spec_find_input(runbook, given[i].name);
        if (input_index == NONE_INDEX) {
            is_valid = false;
        } else {
            run->inputs[input_index] = given[i];
        }
    }
    for (uint32_t i = 0; i < run->input_count; i++) {
        is_valid = is_valid && run->inputs[i].value[0] != '\0';
    }
    run->step_count = runbook->step_count;
    for (uint32_t i = 0; i < run->step_count; i++) {
        char text[RUN_TEXT_SIZE];
        run->steps[i].what = runbook->steps[i];
        is_valid = run_step_text(run, i, text) && is_valid;
    }
    return is_valid;
}

bool run_needs_other_approver(const struct run *run, const struct run_step *step,
                              const char *actor) {
    return step->what.by == APPROVER_ANOTHER && text_equal(actor, run->actor) && !run->scheduled;
}

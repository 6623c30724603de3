/* Where output goes. With -o json or yaml, standard output holds documents and nothing else. */
#include "commands.h"

FILE *output_for_words(const struct options *options) {
    return options->output == OUTPUT_TABLE ? stdout : stderr;
}

void output_document(const struct options *options, const json_t *document,
                     void (*view)(const json_t *document, FILE *out)) {
    if (options->output == OUTPUT_JSON) {
        render_json(document, stdout);
    } else if (options->output == OUTPUT_YAML) {
        render_yaml(document, stdout);
    } else if (view != NULL) {
        view(document, stdout);
    }
}

void output_result(const struct options *options, json_t *document) {
    if (document != NULL) {
        output_document(options, document, NULL);
    }
    json_decref(document);
}

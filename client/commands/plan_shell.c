/* noctuactl plan --shell: a move as a script that needs no Noctua. Any one node is enough to print
 * it, also without a quorum. */
#include <string.h>

#include "base/json.h"
#include "base/guess.h"
#include "base/text.h"
#include "config/spec.h"
#include "commands.h"
#include "driver/by_hand.h"

/* What the script is made from: the spec, and the documents of two queries. */
struct sources {
    struct spec spec;
    struct spec_findings findings;
    json_t *version, *service;
};

static int ask_any_node(const struct options *options, const char *what, const char *service,
                        json_t **ret_document) {
    int status = EXIT_DONE;
    *ret_document =
        answer_take_document(ask_question(options, what, service, ASK_ANY_NODE), &status);
    return status;
}

static int read_sources(const struct options *options, struct sources *sources) {
    struct buffer text = {0};
    int status = ask_any_node(options, "service", options->arguments[0], &sources->service);
    status = status == EXIT_DONE ? ask_any_node(options, "version", "", &sources->version) : status;
    status = status == EXIT_DONE ? spec_fetch(options, &text) : status;
    if (status == EXIT_DONE && spec_parse(text.data == NULL ? "" : text.data, text.size_bytes,
                                          "spec", &sources->spec, &sources->findings) != ERROR_OK) {
        status = complain_with(EXIT_USAGE, "this version can't read the group's spec: use the "
                                           "version that the nodes run");
    }
    buffer_finish(&text);
    return status;
}

/* Returns the region of --to, or else the service's first region that isn't active. If there is no
 * such region, this prints why and returns NONE_INDEX. */
static uint32_t choose_region(const struct options *options, const struct sources *sources,
                              uint32_t service) {
    const struct spec *spec = &sources->spec;
    const struct spec_service *wanted = &spec->services[service];
    const char *names[REGION_MAX + 1] = {spec->regions[wanted->home].name};
    const char *active = field_is_null(sources->service, "active")
                             ? names[0]
                             : json_member_text(sources->service, "active");
    char words[GUESS_SIZE];
    for (uint32_t i = 0; i < wanted->target_count; i++) {
        names[i + 1] = spec->regions[wanted->targets[i]].name;
    }
    for (uint32_t i = 0; i <= wanted->target_count; i++) {
        if (options->to == NULL ? !text_equal(names[i], active)
                                : text_equal(names[i], options->to)) {
            return spec_find_region(spec, names[i]);
        }
    }
    (void)fprintf(stderr, "noctuactl: %s\n",
                  options->to == NULL ? "the service has no other region"
                                      : guess_sentence("region of this service", options->to, names,
                                                       wanted->target_count + 1, words));
    return NONE_INDEX;
}

static void find_members(const struct sources *sources, struct by_hand *move) {
    size_t i;
    const json_t *member;
    json_array_foreach(json_object_get(json_object_get(sources->service, "mongo"), "members"), i,
                       member) {
        if (text_equal(json_member_text(member, "region"), sources->spec.regions[move->to].name) &&
            json_number_value(json_object_get(member, "priority")) > 0 &&
            move->member_count < BY_HAND_MEMBER_MAX) {
            move->members[move->member_count++] = json_member_text(member, "host");
        }
    }
}

static void view_script(const json_t *document, FILE *out) {
    (void)fputs(json_member_text(document, "script"), out);
}

static int print_script(const struct options *options, const struct sources *sources) {
    const char *name = json_member_text(sources->service, "name");
    const json_t *capacities = json_object_get(sources->service, "capacity");
    struct buffer script = {0};
    struct error error = ERROR_OF(ERROR_NO_MEMORY, "out of memory");
    struct by_hand move = {.spec = &sources->spec,
                           .cluster = json_member_text(sources->version, "cluster"),
                           .script = &script,
                           .service = spec_find_service(&sources->spec, name)};
    if (move.service == NONE_INDEX ||
        json_array_size(capacities) != sources->spec.services[move.service].capacity_count) {
        return complain_with(EXIT_PLAN_CHANGED, "the spec has changed meanwhile: try again");
    }
    move.to = choose_region(options, sources, move.service);
    if (move.to == NONE_INDEX) {
        return EXIT_USAGE;
    }
    for (size_t c = 0; c < json_array_size(capacities); c++) {
        move.copies[c] = (uint32_t)field_u64(json_array_get(capacities, c), "wanted");
    }
    find_members(sources, &move);
    json_t *document = by_hand_write(&move, &error) != ERROR_OK
                           ? NULL
                           : json_pack("{ssssss}", "service", name, "to",
                                       sources->spec.regions[move.to].name, "script", script.data);
    buffer_finish(&script);
    if (document == NULL) {
        return complain(&error);
    }
    output_result(options, document, view_script);
    return EXIT_DONE;
}

int run_plan_shell(const struct options *options) {
    if (options->skip_count > 0 || options->dead_count > 0) {
        return complain_with(EXIT_USAGE, "the script of --shell checks no gate and forces no "
                                         "config: leave out --skip and --declare-dead");
    }
    static struct sources sources; /* too large for the stack */
    memset(&sources, 0, sizeof sources);
    int status = read_sources(options, &sources);
    status = status == EXIT_DONE ? print_script(options, &sources) : status;
    json_decref(sources.version);
    json_decref(sources.service);
    return status;
}

/* Cuts marked texts for the HTTP port. See explain/shown_text.h. */
#include "explain/shown_text.h"

#include <stdio.h>
#include <string.h>

#include "base/advice.h"
#include "base/text.h"
#include "explain/words.h"

static constexpr int COMMAND_MAX = 100;

static const char *show_whole(struct marked_text text, char room[MARKED_TEXT_SIZE]) {
    return memcpy(room, text.whole, MARKED_TEXT_SIZE);
}

const char *shown_on_port(struct marked_text text, const char *command,
                          char room[MARKED_TEXT_SIZE]) {
    if (text.own_length >= strlen(text.whole)) {
        return show_whole(text, room);
    }
    char pointer[COMMAND_MAX + sizeof " [see ]"];
    size_t most = MARKED_TEXT_SIZE - 1 -
                  (size_t)snprintf(pointer, sizeof pointer, " [see %.*s]", COMMAND_MAX, command);
    size_t length = strlen(marked_cut(text, text.own_length < most ? text.own_length : most).whole);
    while (length > 0 && strchr(" :,;('", text.whole[length - 1]) != NULL) {
        length--;
    }
    room[0] = '\0';
    (void)text_append(room, MARKED_TEXT_SIZE, "%.*s%s", (int)length, text.whole,
                      pointer + (length == 0));
    return room;
}

const char *shown_text_of_service(const struct facts *facts, uint32_t service,
                                  struct marked_text text, char room[MARKED_TEXT_SIZE]) {
    return facts->for_http
               ? shown_on_port(text, ADVICE(status, facts->state->services[service].name), room)
               : show_whole(text, room);
}

const char *shown_text_of_run(const struct facts *facts, uint64_t number, struct marked_text text,
                              char room[MARKED_TEXT_SIZE]) {
    return facts->for_http ? shown_on_port(text, ADVICE(runs, DIGITS_OF(number)), room)
                           : show_whole(text, room);
}

const char *shown_detail(const struct facts *facts, uint32_t service, const struct step *step,
                         char room[MARKED_TEXT_SIZE]) {
    const struct service *s = &facts->state->services[service];
    return facts->for_http
               ? shown_on_port(step->detail,
                               ADVICE(history, s->name, DIGITS_OF(s->execution.epoch)), room)
               : step->detail.whole;
}

const char *shown_quotation(const struct facts *facts, const char *text) {
    return facts->for_http && text[0] != '\0' ? "..." : text;
}

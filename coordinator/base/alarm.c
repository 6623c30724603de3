/* Looks up the columns of alarms.def. See base/alarm.h. */
#include "base/alarm.h"

static_assert(ALARM_COUNT <= 64, "a set of alarms fits a uint64_t");

static const struct {
    const char *word, *doc;
    enum alarm_judge judge;
} alarms[ALARM_COUNT] = {
#define X(name, word, judge, doc, remedy) [ALARM_##name] = {word, doc, ALARM_##judge},
#include "base/alarms.def"
#undef X
};

const char *alarm_word(enum alarm alarm) {
    return alarms[alarm].word;
}

const char *alarm_doc(enum alarm alarm) {
    return alarms[alarm].doc;
}

enum alarm_judge alarm_judge(enum alarm alarm) {
    return alarms[alarm].judge;
}

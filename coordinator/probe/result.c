/* Looks up the columns of the table in probe/result.h. */
#include "probe/result.h"

#include <assert.h>

static const struct {
    const char *text;
    enum probe_result_kind kind;
} results[] = {
#define X(code, text, kind, doc) {text, PROBE_KIND_##kind},
    PROBE_RESULT_TABLE(X)
#undef X
};

const char *probe_result_text(enum probe_result_code code) {
    assert((unsigned)code < PROBE_RESULT_COUNT);
    return results[code].text;
}

enum probe_result_kind probe_result_kind(enum probe_result_code code) {
    assert((unsigned)code < PROBE_RESULT_COUNT);
    return results[code].kind;
}

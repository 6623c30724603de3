/* The file that holds the high-water mark of the log (see mark.h). */
#include "mark.h"

#include "base/log.h"

#define MARK_MAGIC UINT64_C(0x6e6f637475614857)

enum error_code mark_open(struct mark *mark, const char *directory, struct error *error) {
    enum error_code code =
        slots_open(&mark->slots, directory, "high-water", MARK_MAGIC, &mark->index, 1, error);
    if (code == ERROR_CORRUPT) {
        LOG_EVENT(DAMAGED_FILE_DROPPED, LOG_TEXT("why", error->message));
        return ERROR_OK;
    }
    return code;
}

static bool write_index(struct mark *mark, uint64_t index) {
    if (!slots_write(&mark->slots, &index)) {
        return false;
    }
    mark->index = index;
    return true;
}

bool mark_raise(struct mark *mark, uint64_t index) {
    return index <= mark->index || write_index(mark, index);
}

bool mark_lower(struct mark *mark, uint64_t index) {
    return index >= mark->index || (write_index(mark, index) && slots_sync(&mark->slots));
}

void mark_close(struct mark *mark) {
    slots_close(&mark->slots);
}

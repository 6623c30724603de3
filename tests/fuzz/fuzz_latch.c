/* What S3 and Route 53 say of a latch: its object, which anybody may have written, and its health
 * checks. */
#include <assert.h>
#include <string.h>

#include "base/text.h"
#include "latch_private.h"
#include "fuzz.h"

/* What is written of an object reads as that object. */
static void read_object(const char *text, size_t size) {
    char written[LATCH_TEXT_MAX];
    struct latch_object object, again;
    latch_object_read(text, size, "us-east-1", &object);
    assert(object.fence[0] == '\0' || driver_fence_is_valid(object.fence));
    latch_object_write(&object, "us-east-1", "nocturnal", written);
    latch_object_read(written, strlen(written), "us-east-1", &again);
    assert(again.evicts == object.evicts && text_equal(again.fence, object.fence));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    uint8_t mode = fuzz_take(&data, &size);
    const char *text = (const char *)data;
    struct latch_wanted wanted = {.move = "m", .proof = "p"};
    struct latch_checks checks = {.move = {.reports = 0}};
    char next[LATCH_MARKER_SIZE];
    if (mode % 3 == 0) {
        read_object(text, size);
    } else if (mode % 3 == 1) {
        (void)latch_parse_check_list(text, size, &wanted, &checks, next, NULL);
    } else if (latch_parse_check_status(text, size, &checks.proof, NULL) == ERROR_OK) {
        assert(checks.proof.successes <= checks.proof.reports);
    }
    return 0;
}

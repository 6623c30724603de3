/* Names and classifies the results of questions to MongoDB (see mongo/result.h). */
#include "mongo/result.h"

#include <assert.h>

const char *mongo_result_text(enum mongo_result result) {
    static const char *const texts[] = {
#define X(code, text, doc) text,
        MONGO_RESULT_TABLE(X)
#undef X
    };
    assert((unsigned)result < MONGO_RESULT_COUNT);
    return texts[result];
}

bool mongo_result_is_login(enum mongo_result result) {
    return result == MONGO_RESULT_AUTH || result == MONGO_RESULT_CREDENTIALS ||
           result == MONGO_RESULT_KEY_ENCRYPTED;
}

bool mongo_code_is_state_change(uint64_t code) {
    return code == 91 || code == 189 || code == 10107 || code == 11600 || code == 11602 ||
           code == 13435 || code == 13436;
}

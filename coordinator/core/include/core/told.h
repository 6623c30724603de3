/* Records the last message that a receiver has got about a move, or about a run's incident
 * (core/message.h). Both services and runs hold such records, so the struct has its own header. */
#ifndef CORE_TOLD_H
#define CORE_TOLD_H

#include <stdint.h>

#include "core/limits.h"

struct told {
    char receiver[NAME_SIZE];
    uint64_t epoch; /* of the move; in a run, the id of the incident */
    uint32_t number;
};

#endif

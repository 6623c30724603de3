/* All types of frames that each of the two ports knows, for frame_parser_init. */
#ifndef TESTS_FRAME_SETS_H
#define TESTS_FRAME_SETS_H

#include "net/frame.h"

#define FRAME_SET_PEER                                                                             \
    (FRAME_SET(FRAME_HELLO) | FRAME_SET(FRAME_HELLO_OK) | FRAME_SET(FRAME_READY) |                 \
     FRAME_SET(FRAME_REFUSED) | FRAME_SET(FRAME_PING) | FRAME_SET(FRAME_PONG) |                    \
     FRAME_SET(FRAME_RAFT) | FRAME_SET(FRAME_SNAPSHOT) | FRAME_SET(FRAME_REPORT) |                 \
     FRAME_SET(FRAME_NOTE) | FRAME_SET(FRAME_LEASE) | FRAME_SET(FRAME_PASSED) |                    \
     FRAME_SET(FRAME_ANSWERED) | FRAME_SET(FRAME_INCIDENTS) | FRAME_SET(FRAME_AUDIT) |             \
     FRAME_SET(FRAME_STATE) | FRAME_SET(FRAME_ADDRESSES) | FRAME_SET(FRAME_CLAIM))
#define FRAME_SET_API (FRAME_SET(FRAME_REQUEST) | FRAME_SET(FRAME_RESPONSE))

#endif

/* Enums on both sides: each name has the same number in core and in proto/noctua.proto. */
#ifndef TEST_CODEC_NUMBERS_H
#define TEST_CODEC_NUMBERS_H

#include <protobuf-c/protobuf-c.h>

void assert_numbers_are_those_of_the_proto(void);
/* Whether that covers the enum. */
bool numbers_are_compared(const ProtobufCEnumDescriptor *proto);

#endif

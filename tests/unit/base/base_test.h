/* What every test of base includes: cmocka with what it wants before it. */
#ifndef TEST_BASE_TEST_H
#define TEST_BASE_TEST_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"

#endif

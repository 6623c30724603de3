/* The linker takes this file from the library only for a test program without its own main(). */
#include "test.h"

int main(void) {
    return test_run_all(NULL, NULL);
}

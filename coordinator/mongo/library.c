/* Starts libmongoc, and keeps it from writing to standard error or leaving files behind.
 *
 * When the library is loaded, it creates the shared memory object /mongoc-PID for counters that we
 * don't use. A killed process leaves that object behind. If a later process has the same pid, as is
 * usual in a container, the library prints a warning before main() begins. That write would block
 * the daemon if nobody reads its log. */
#include "library.h"

#include <pthread.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include <mongoc/mongoc.h>
#include <openssl/crypto.h>

/* The library's log isn't needed: each failure also comes back as an error, which we log once.
 *
 * The library's constructor also starts OpenSSL, which would then free its locks when the process
 * ends, while a thread of client.c may still use them. Only OpenSSL's first caller can prevent
 * that. */
static void prepare_libraries(void) {
    mongoc_log_set_handler(NULL, NULL);
    (void)OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
}

/* The functions in .preinit_array run before the constructors of all shared libraries. */
__attribute__((used, section(".preinit_array"))) static void (*before_libraries)(void) =
    prepare_libraries;

/* This runs after the library's constructor. The library keeps the memory that it has mapped. */
__attribute__((constructor)) static void remove_counters(void) {
    char name[32];
    (void)snprintf(name, sizeof name, "/mongoc-%ld", (long)getpid());
    (void)shm_unlink(name);
}

/* Some builds of the library have no constructor, and create their counters only here. */
static void start(void) {
    mongoc_init();
    remove_counters();
}

void mongo_library_start(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, start);
}

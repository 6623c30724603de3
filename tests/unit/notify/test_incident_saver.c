/* The thread that writes the file `incidents`, on a disk that the test plays. */
#include <semaphore.h>
#include <stdatomic.h>
#include <unistd.h>

#include "test.h"
#include "notify/alarms.h"

static sem_t disk; /* each post lets one write end */
static atomic_int write_count;

const char *incident_file_path(const struct node_config *config, char path[PATH_MAX]) {
    (void)config;
    path[0] = '\0';
    return path;
}

enum error_code incident_file_write(const struct node_config *config, const struct buffer *text,
                                    struct error *error) {
    (void)config, (void)text, (void)error;
    write_count++;
    while (sem_wait(&disk) != 0) {
    }
    return ERROR_OK;
}

static enum error_code save(const char *list) {
    struct buffer text = {0};
    struct error error;
    assert_true(buffer_append_text(&text, list));
    enum error_code code = incident_file_save(NULL, &text, &error);
    buffer_finish(&text);
    return code;
}

static void save_until_done(const char *list) {
    for (int i = 0; save(list) != ERROR_OK; i++) {
        assert_in_range(i, 0, 20000);
        (void)usleep(1000);
    }
}

/* Otherwise each round would write the same list to a slow disk again, and wait for it again. */
TEST(a_write_that_ends_late_counts) {
    assert_int_equal(sem_init(&disk, 0, 0), 0);
    assert_int_equal(save("first"), ERROR_UNAVAILABLE);
    assert_int_equal(save("first"), ERROR_UNAVAILABLE);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(sem_post(&disk), 0);
    }
    save_until_done("first");
    assert_int_equal(write_count, 1);
    save_until_done("second");
    assert_int_equal(write_count, 2);
}

/* Files that a person names: read whole, within their limit, or refused with the cause. */
#include "base/file.h"
#include "base/allocate.h"

#include <sys/stat.h>
#include <unistd.h>

#include "base_test.h"

struct scene {
    char directory[64], path[96];
};

static int make_scene(void **state) {
    struct scene *scene = allocate_zeroed(sizeof *scene);
    (void)snprintf(scene->directory, sizeof scene->directory, "/tmp/noctua-file-XXXXXX");
    assert_non_null(mkdtemp(scene->directory));
    (void)snprintf(scene->path, sizeof scene->path, "%s/f", scene->directory);
    *state = scene;
    return 0;
}

static int end_scene(void **state) {
    struct scene *scene = *state;
    (void)unlink(scene->path);
    (void)rmdir(scene->directory);
    free(scene);
    return 0;
}

static void save(const struct scene *scene, const char *bytes, size_t size) {
    FILE *file = fopen(scene->path, "w");
    assert_non_null(file);
    assert_int_equal(fwrite(bytes, 1, size, file), size);
    assert_int_equal(fclose(file), 0);
}

TEST(test_whole, make_scene, end_scene) {
    char *bytes = NULL;
    size_t size = 0;
    struct error error;
    save(*state, "a\0b\r\n", 5);
    assert_int_equal(file_read(((struct scene *)*state)->path, 5, &bytes, &size, &error), ERROR_OK);
    assert_int_equal(size, 5);
    assert_memory_equal(bytes, "a\0b\r\n", 6); /* a NUL behind it */
    file_forget(bytes, size);
    file_forget(NULL, 0);
}

TEST(test_refused, make_scene, end_scene) {
    const struct scene *scene = *state;
    char *bytes = NULL;
    size_t size = 0;
    struct error error;
    assert_int_equal(file_read(scene->path, 5, &bytes, &size, &error), ERROR_NOT_FOUND);
    save(scene, "123456", 6);
    assert_int_equal(file_read(scene->path, 5, &bytes, &size, &error), ERROR_LIMIT);
    assert_non_null(strstr(error.message, "/f: 6 bytes, at most 5 are read"));
    assert_int_equal(truncate(scene->path, (off_t)1 << 40), 0); /* sparse: never read */
    assert_int_equal(file_read(scene->path, 5, &bytes, &size, &error), ERROR_LIMIT);
    assert_int_equal(file_read(scene->directory, 5, &bytes, &size, &error), ERROR_IO);
    assert_int_equal(unlink(scene->path), 0);
    assert_int_equal(mkfifo(scene->path, 0600), 0);
    assert_int_equal(file_read(scene->path, 5, &bytes, &size, &error), ERROR_IO);
    assert_null(bytes);
}

TEST(test_text, make_scene, end_scene) {
    const struct scene *scene = *state;
    char *text = NULL;
    size_t size = 0;
    struct error error;
    save(scene, "\xef\xbb\xbfkey\r\n", 8);
    assert_int_equal(file_read_text(scene->path, 100, &text, &size, &error), ERROR_OK);
    assert_int_equal(size, 4);
    assert_string_equal(text, "key\n");
    file_forget(text, size);
    save(scene, "a\nb\x01", 4);
    assert_int_equal(file_read_text(scene->path, 100, &text, &size, &error), ERROR_INVALID);
    assert_non_null(strstr(error.message, "/f:2:2: a control character"));
}

TEST(test_replace, make_scene, end_scene) {
    const struct scene *scene = *state;
    char *bytes = NULL, inside[128];
    size_t size = 0;
    struct error error;
    struct stat status;
    save(scene, "a longer content", 16);
    assert_int_equal(chmod(scene->path, 0644), 0);
    assert_int_equal(file_replace(scene->path, "new", 3, &error), ERROR_OK);
    assert_int_equal(file_read(scene->path, 100, &bytes, &size, &error), ERROR_OK);
    assert_string_equal(bytes, "new");
    file_forget(bytes, size);
    assert_int_equal(stat(scene->path, &status), 0);
    assert_int_equal(status.st_mode & 0777, 0600);
    (void)snprintf(inside, sizeof inside, "%s/g", scene->path);
    assert_int_equal(file_replace(inside, "new", 3, &error), ERROR_IO);
    assert_non_null(strstr(error.message, "/f/g: Not a directory"));
}

/* Reads and writes the file `incidents` in the data directory, for incident_memory.c. The file is
 * overwritten in place, so that writing works on a full disk. It isn't synced here, so that no page
 * waits for the disk. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/checksum.h"
#include "base/file.h"
#include "notify/alarms.h"

const char *incident_file_path(const struct node_config *config, char path[PATH_MAX]) {
    (void)snprintf(path, PATH_MAX, "%s/incidents", config->data);
    return path;
}

enum error_code incident_file_read(const struct node_config *config, struct buffer *out,
                                   struct error *error) {
    char path[PATH_MAX];
    char *bytes = NULL;
    size_t size_bytes = 0;
    enum error_code code =
        file_read(incident_file_path(config, path), INCIDENT_TEXT_MAX + CHECKSUM_BYTES, &bytes,
                  &size_bytes, error);
    if (code == ERROR_OK) {
        size_t text_bytes = size_bytes;
        if (checksum_strip(bytes, &text_bytes)) {
            buffer_append(out, bytes, text_bytes);
        } else {
            code = error_set(error, ERROR_CORRUPT, "%s is damaged", path);
        }
        file_forget(bytes, size_bytes);
    }
    return code;
}

enum error_code incident_file_write(const struct node_config *config, const struct buffer *text,
                                    struct error *error) {
    char path[PATH_MAX];
    int fd =
        open(incident_file_path(config, path), O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) {
        return error_set(error, ERROR_IO, "can't open %s: %s", path, strerror(errno));
    }
    struct buffer content = {0};
    buffer_append(&content, text->data, text->size_bytes);
    errno = ENOSPC; /* a short write doesn't set errno */
    bool written = checksum_append(&content) &&
                   write(fd, content.data, content.size_bytes) == (ssize_t)content.size_bytes &&
                   ftruncate(fd, (off_t)content.size_bytes) == 0;
    int why = errno;
    buffer_finish(&content);
    (void)close(fd);
    return written ? ERROR_OK
                   : error_set(error, ERROR_IO, "can't write %s: %s", path, strerror(why));
}

enum error_code incident_file_create(const struct node_config *config, struct error *error) {
    struct buffer text = {0};
    codec_begin_incidents(&text);
    codec_end_incidents(&text);
    enum error_code code = incident_file_write(config, &text, error);
    buffer_finish(&text);
    return code;
}

/* Detects a data directory that belongs to an earlier group with the same group and node names.
 * Every `noctuactl init` makes a new certificate authority (CA), so the CA identifies the group. A
 * running node records its CAs in the file `authorities` in its data directory, and `noctuad
 * install` compares that file with the CAs in the bundle (the node's installation file from
 * `noctuactl init`).
 *
 * A starting node doesn't make this comparison, because a person may replace the CA while the node
 * is stopped. */
#include "main/node.h"

#include <string.h>

#include "base/checksum.h"
#include "base/directory.h"
#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "replica/first_start.h"

#define FILE_NAME "authorities"
#define FILE_MAX_BYTES 4096

void node_note_authorities(const char *data, const struct tls_identity *identity) {
    struct buffer text = {0};
    struct error error = {ERROR_NO_MEMORY, "no memory to note the CAs"};
    if (!buffer_append_text(&text, tls_identity_authorities(identity)) || !checksum_append(&text) ||
        directory_write(data, FILE_NAME, 0600, DIRECTORY_OWN_GROUP, text.data, text.size_bytes,
                        &error) != ERROR_OK) {
        LOG_EVENT(FILE_NOT_WRITTEN, LOG_TEXT("why", error.message));
    }
    buffer_finish(&text);
}

/* Returns whether any line of `noted` also occurs in `lines`. Splits `noted` in place. */
static bool find_shared_line(char *noted, const char *lines) {
    size_t length = strcspn(lines, "\n");
    for (const char *line; (line = strsep(&noted, "\n")) != NULL;) {
        if (strlen(line) == length && strstr(lines, line) != NULL) {
            return true;
        }
    }
    return false;
}

enum error_code node_check_authorities(const char *data, const struct tls_identity *identity,
                                       struct error *error) {
    char path[PATH_MAX];
    char *noted = NULL;
    size_t size_bytes = 0;
    if (replica_stage_of(data) != REPLICA_STAGE_OTHER) {
        return ERROR_OK; /* no node has run here */
    }
    enum error_code code = directory_path(data, FILE_NAME, path, error);
    code = code != ERROR_OK ? code : file_read(path, FILE_MAX_BYTES, &noted, &size_bytes, error);
    if (code == ERROR_NOT_FOUND) {
        return error_set(error, ERROR_EXISTS,
                         "it names no CA, so an older version without bundles wrote it");
    }
    size_t text_bytes = size_bytes;
    /* checksum_strip accepts a file without a checksum, because older versions wrote some files
     * that way. But the file `authorities` has always had a checksum, so a missing checksum means
     * damage. */
    if (code == ERROR_OK && (!checksum_strip(noted, &text_bytes) || text_bytes == size_bytes)) {
        code = error_set(error, ERROR_CORRUPT,
                         "%.100s is damaged, so the group of this data is unknown. Restore the "
                         "node's own configuration and certificates; a start renews the file",
                         path);
    }
    if (code == ERROR_OK && !find_shared_line(noted, tls_identity_authorities(identity))) {
        code =
            error_set(error, ERROR_EXISTS, "the node last ran with another CA than the bundle's");
    }
    file_forget(noted, size_bytes);
    return code;
}

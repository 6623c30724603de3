/* Detects a data directory that belongs to an earlier group with the same group and node names.
 * Every `noctuactl init` makes a new certificate authority (CA), so the CA identifies the group. A
 * running node records its CAs in the file `authorities` in its data directory, and `noctuad
 * install` compares that file with the CAs in the bundle (the node's installation file from
 * `noctuactl init`).
 *
 * A starting node doesn't make this comparison, because a person may replace the CA while the node
 * is stopped.
 *
 * The file's last line describes the newest revocation list that the node has used with these CAs.
 * So the node notices if it is started or reloaded with an older list. */
#include "main/node.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/checksum.h"
#include "base/directory.h"
#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "replica/first_start.h"

#define FILE_NAME "authorities"
#define FILE_MAX_BYTES 4096
#define CRL_WORD "crl "

/* Returns zeros if the file can't be read, or names a CA that `authorities` lacks. */
static struct tls_crl_age read_newest_crl(const char *data, const char *authorities) {
    struct tls_crl_age newest = {0};
    struct error unused;
    char path[PATH_MAX];
    char *noted = NULL;
    size_t size_bytes = 0;
    if (directory_path(data, FILE_NAME, path, &unused) != ERROR_OK ||
        file_read(path, FILE_MAX_BYTES, &noted, &size_bytes, &unused) != ERROR_OK) {
        return newest;
    }
    size_t text_bytes = size_bytes;
    char *rest = checksum_strip(noted, &text_bytes) ? noted : NULL;
    char *line = strsep(&rest, "\n");
    while (line != NULL && strstr(authorities, line) != NULL) {
        line = strsep(&rest, "\n");
    }
    if (line != NULL && text_starts_with(line, CRL_WORD)) {
        newest.issued_ms = strtoull(line + strlen(CRL_WORD), &line, 10);
        newest.revoked_count = strtoull(line, NULL, 10);
    }
    file_forget(noted, size_bytes);
    return newest;
}

bool node_note_authorities(const char *data, const struct tls_identity *identity) {
    struct buffer text = {0};
    struct error error = ERROR_OF(ERROR_NO_MEMORY, "no memory to note the CAs");
    const char *authorities = tls_identity_authorities(identity);
    struct tls_crl_age crl = tls_identity_crl_age(identity);
    if (tls_crl_goes_back(read_newest_crl(data, authorities), crl)) {
        return false;
    }
    if (!buffer_append_format(&text, "%s" CRL_WORD "%" PRIu64 " %" PRIu64 "\n", authorities,
                              crl.issued_ms, crl.revoked_count) ||
        !checksum_append(&text) ||
        directory_write(data, FILE_NAME, 0600, DIRECTORY_OWN_GROUP, text.data, text.size_bytes,
                        &error) != ERROR_OK) {
        LOG_EVENT(FILE_NOT_WRITTEN, LOG_TEXT("why", error.message));
    }
    buffer_finish(&text);
    return true;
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

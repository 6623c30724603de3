/* `noctuactl backup` downloads a backup of the group's own state from the leader in parts, and
 * verifies the file. Nothing is written until the whole file has arrived, so a failure can't damage
 * an earlier backup. */
#include <inttypes.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/directory.h"
#include "base/entropy.h"
#include "base/file.h"
#include "base/text.h"
#include "codec/backup_codec.h"
#include "commands.h"

/* How many times noctuactl tries to download the backup of the group's state. The download must
 * start over after a change of leader, because the new leader doesn't have the file that the old
 * leader was sending. */
#define TRIES 3

/* --- fetching --- */

static int complain_of_answer(const struct answer *answer) {
    if (answer->reply == NULL) { /* session_ask has already printed the reason */
        return answer->status != EXIT_UNREACHABLE
                   ? answer->status
                   : complain_with(answer->status,
                                   "no backup was taken. A backup needs a quorum, because a node "
                                   "that is cut off may lack the newest changes. If the other "
                                   "nodes are lost for good, see "
                                   "docs/operate.md#the-quorum-is-lost-for-good");
    }
    return complain_with(answer->status, "no backup was taken: %s", answer->message);
}

static int fetch(struct session *session, struct buffer *file) {
    Noctua__BackupRequest wanted = NOCTUA__BACKUP_REQUEST__INIT;
    uint32_t tries = 0;
    bool is_whole = false;
    int status = EXIT_DONE;
    while (status == EXIT_DONE && !is_whole) {
        if (file->size_bytes == 0) {
            entropy_system.fill(entropy_system.context, &wanted.id, sizeof wanted.id);
            tries++;
        }
        wanted.offset = file->size_bytes;
        struct answer answer = session_ask(session, &wanted.base, ASK_LEADER);
        const Noctua__Reply *reply = answer.reply;
        if (reply != NULL && text_equal(reply->error_code, "GONE") && tries < TRIES) {
            buffer_clear(file);
        } else if (reply == NULL || answer.status != EXIT_DONE) {
            status = complain_of_answer(&answer);
        } else if (!buffer_append(file, reply->part.data, reply->part.len)) {
            status = complain_with(EXIT_INTERNAL, "no room for a backup of %" PRIu64 " bytes",
                                   reply->whole_bytes);
        } else {
            is_whole = reply->part.len == 0 || file->size_bytes >= reply->whole_bytes;
        }
        (void)answer_finish(&answer);
    }
    return status;
}

/* --- writing --- */

/* Checks that a new backup of the group `cluster` may overwrite the file at `path`, if there is
 * one. A mistyped file name must not destroy a spec, a key, or another group's backup. Only a
 * backup of this group, a backup that is damaged or has a newer format, and an empty file (such as
 * mktemp creates) may be overwritten. */
static enum error_code check_replaceable(const char *path, const char *cluster,
                                         struct error *error) {
    struct stat status;
    if (stat(path, &status) != 0) {
        return ERROR_OK;
    }
    if (!S_ISREG(status.st_mode)) {
        return error_set(error, ERROR_EXISTS,
                         "%s isn't a regular file. Name a file, or - for standard output", path);
    }
    char *bytes = NULL;
    size_t size_bytes = 0;
    struct backup_head old;
    enum error_code code = file_read(path, CODEC_BACKUP_SIZE_MAX, &bytes, &size_bytes, error);
    if (code == ERROR_OK) {
        code = codec_check_backup(bytes, size_bytes, &old, error);
        file_forget(bytes, size_bytes);
    }
    if (code == ERROR_LIMIT || (code == ERROR_INVALID && size_bytes > 0)) {
        return error_set(error, ERROR_EXISTS,
                         "%s exists, and isn't a backup. Remove it, or name another file", path);
    }
    if (code == ERROR_OK && !text_equal(old.cluster, cluster)) {
        return error_set(error, ERROR_EXISTS,
                         "%s is a backup of the group %s, not of %s. Name another file", path,
                         old.cluster, cluster);
    }
    return code == ERROR_IO || code == ERROR_NO_MEMORY ? code : ERROR_OK;
}

static enum error_code save(const char *path, const struct buffer *file, const char *cluster,
                            struct error *error) {
    char directory[PATH_MAX], name[PATH_MAX];
    /* If the path is a symbolic link, keep the link and replace the file that it points to. */
    if (realpath(path, name) == NULL && !TEXT_COPY(name, path)) {
        return error_set(error, ERROR_INVALID, "%.100s...: too long a path", path);
    }
    (void)TEXT_COPY(directory, name);
    if (name[0] == '\0' || text_ends_with(name, "/")) {
        return error_set(error, ERROR_INVALID, "'%s' isn't the name of a file", path);
    }
    enum error_code code = check_replaceable(path, cluster, error);
    return code != ERROR_OK
               ? code
               : directory_write(dirname(directory), basename(name), 0600, DIRECTORY_OWN_GROUP,
                                 file->data, file->size_bytes, error);
}

static int deliver(const struct options *options, const struct buffer *file, bool is_piped) {
    const char *path = options->arguments[0];
    struct backup_head head;
    struct error error;
    char time[CLOCK_TEXT_SIZE];
    if (codec_check_backup(file->data, file->size_bytes, &head, &error) != ERROR_OK) {
        return complain_with(EXIT_INTERNAL, "nothing was written, because %s",
                             error.code == ERROR_UNSUPPORTED
                                 ? "the leader's format of backups is newer: upgrade noctuactl"
                             : error.code == ERROR_NO_MEMORY
                                 ? "memory is short"
                                 : "the backup arrived damaged: repeat the command");
    }
    if (is_piped) {
        /* If this write fails, streams_finish reports the error when the program ends. */
        (void)fwrite(file->data, 1, file->size_bytes, stdout);
        return EXIT_DONE;
    }
    if (save(path, file, head.cluster, &error) != ERROR_OK) {
        return complain(&error);
    }
    streams_note_effect();
    (void)clock_format_utc(head.wall_ms, time);
    (void)fprintf(output_for_words(options),
                  "%s has the state of %s at %s (entry %" PRIu64 ", %zu bytes).\n", path,
                  head.cluster, time, head.index, file->size_bytes);
    output_result(options,
                  json_pack("{ss, ss, ss, sI, sI, sI}", "cluster", head.cluster, "node", head.node,
                            "time", time, "index", (json_int_t)head.index, "feature_level",
                            (json_int_t)head.feature_level, "size_bytes",
                            (json_int_t)file->size_bytes),
                  NULL);
    return EXIT_DONE;
}

int run_backup(const struct options *options) {
    struct session session = {.options = options};
    struct buffer file;
    bool is_piped = text_equal(options->arguments[0], "-");
    if (is_piped && isatty(STDOUT_FILENO) != 0) {
        return complain_with(EXIT_USAGE, "a backup isn't text: name a file, or use a pipe");
    }
    if (is_piped && options->output != OUTPUT_TABLE) {
        return complain_with(EXIT_USAGE, "with -, the backup itself is the output: leave out -o");
    }
    buffer_init(&file, CODEC_BACKUP_SIZE_MAX);
    int status = fetch(&session, &file);
    session_end(&session);
    status = status == EXIT_DONE ? deliver(options, &file, is_piped) : status;
    buffer_finish(&file);
    return status;
}

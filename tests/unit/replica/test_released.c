/* What earlier releases wrote to disk is read by this version, to the same states: tests/released.
 *
 *   test-replica-released tests/released            replays each release's
 *   test-replica-released --record RELEASE INDEX    writes RELEASE/digests, up to that index
 */
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "test.h"
#include "base/text.h"
#include "codec/state_codec.h"
#include "group.h"

#define DIGEST_BYTES 8 /* of SHA-256: enough to tell states apart */
#define INDEX_MAX 10000

struct release {
    const char *directory;
    FILE *record; /* NULL: compares */
    uint64_t last;
    uint64_t first_seen, last_seen;
    const struct group_node *node; /* whose states are looked at */
    char digests[INDEX_MAX][2 * DIGEST_BYTES + 1];
};

static const char *released_folder;

static void on_applied(void *context, uint64_t index, const struct command *command,
                       enum core_error result, uint64_t proposed_ms) {
    struct release *release = context;
    uint8_t digest[32];
    char text[2 * DIGEST_BYTES + 1];
    (void)proposed_ms;
    if (index > release->last) {
        return; /* this run's own */
    }
    release->first_seen = release->first_seen == 0 ? index : release->first_seen;
    release->last_seen = index;
    codec_state_digest(replica_state(release->node->replica), digest);
    text_to_hex(digest, DIGEST_BYTES, text);
    if (release->record != NULL) {
        (void)fprintf(release->record, "%" PRIu64 " %s %s %s\n", index, text,
                      command_kind_text(command->kind), core_error_name(result));
    } else if (strcmp(text, release->digests[index]) != 0) {
        fail_msg("%s: entry %" PRIu64 " (%s: %s) gives another state than in that release, and so "
                 "would the nodes of a group that is being upgraded. A new rule, limit or wording "
                 "holds from a new feature level on",
                 release->directory, index, command_kind_text(command->kind),
                 core_error_name(result));
    }
}

static void run(const char *format, ...) __attribute__((format(printf, 1, 2)));

static void run(const char *format, ...) {
    char command[2048];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(command, sizeof command, format, arguments);
    va_end(arguments);
    /* NOLINTNEXTLINE(cert-env33-c,bugprone-command-processor): copies a test's own files */
    assert_int_equal(system(command), 0);
}

static bool is_applied(struct group *group, void *context) {
    const struct release *release = context;
    (void)group;
    return release->last_seen == release->last;
}

/* Its nodes are started as they were stopped; without the snapshot from the whole log. */
static void replay(struct release *release, bool with_snapshot) {
    static const struct group_options three_nodes = {.count = 3};
    struct group *group = group_create(&three_nodes);
    for (uint32_t i = 0; i < three_nodes.count; i++) {
        const struct group_node *node = &group->nodes[i];
        run("mkdir '%s' && cp -r '%s/raft' '%s/high-water' '%s' && cp '%s/meta-%s' '%s/meta'",
            node->directory, release->directory, release->directory, node->directory,
            release->directory, node->name, node->directory);
        if (!with_snapshot) {
            run("rm '%s'/raft/snapshot-*", node->directory);
        }
    }
    release->first_seen = release->last_seen = 0;
    release->node = &group->nodes[0];
    group->nodes[0].extra.on_applied = on_applied;
    group->nodes[0].extra.context = release;
    group_start(group);
    group_wait(group, is_applied, release);
    group_wait_equal(group);
    assert_int_equal(release->first_seen > 1, with_snapshot);
    group_finish(group);
}

static struct release *open_release(const char *directory) {
    struct release *release = calloc(1, sizeof *release);
    assert_non_null(release);
    release->directory = directory;
    return release;
}

static void record(const char *directory, uint64_t last) {
    struct release *release = open_release(directory);
    char path[1024];
    (void)snprintf(path, sizeof path, "%s/digests", directory);
    release->record = fopen(path, "w");
    release->last = last;
    assert_non_null(release->record);
    replay(release, false);
    assert_int_equal(fclose(release->record), 0);
    free(release);
}

static void read_digests(struct release *release) {
    char path[1024];
    char line[256];
    (void)snprintf(path, sizeof path, "%s/digests", release->directory);
    FILE *file = fopen(path, "r");
    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        char *digest = NULL;
        uint64_t index = strtoull(line, &digest, 10);
        assert_true(index == release->last + 1 && index < INDEX_MAX);
        assert_true(strlen(digest) > 1 + 2 * (size_t)DIGEST_BYTES);
        memcpy(release->digests[index], digest + 1, 2 * (size_t)DIGEST_BYTES);
        release->last = index;
    }
    assert_int_equal(fclose(file), 0);
    assert_true(release->last > 0);
}

TEST(stored_data_gives_the_same_states) {
    char pattern[1024];
    glob_t found;
    (void)snprintf(pattern, sizeof pattern, "%s/[0-9]*", released_folder);
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        struct release *release = open_release(found.gl_pathv[i]);
        read_digests(release);
        replay(release, false);
        replay(release, true);
        free(release);
    }
    globfree(&found);
}

int main(int argc, char **argv) {
    if (argc == 4 && strcmp(argv[1], "--record") == 0) {
        record(argv[2], strtoull(argv[3], NULL, 10));
        return 0;
    }
    assert_int_equal(argc, 2);
    released_folder = argv[1];
    return test_run_all(NULL, NULL);
}

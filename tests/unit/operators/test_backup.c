/* `noctuactl backup`, typed against a server whose group is played. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test.h"
#include "base/allocate.h"
#include "base/file.h"
#include "base/text.h"
#include "codec/backup_codec.h"
#include "played.h"
#include "typed.h"

static struct tester viewer;
static char path[64];
static uint32_t asked_count;
/* What happens before the request with the number asked_count. */
static void (*meanwhile)(void);
static Noctua__Reply *(*tamper)(Noctua__Reply *reply);

static const Noctua__Reply *ask_server(Noctua__Request *request, bool command) {
    (void)command;
    asked_count++;
    if (meanwhile != NULL) {
        meanwhile();
    }
    fill(request);
    Noctua__Reply *reply = (Noctua__Reply *)ask(&viewer, request);
    return tamper == NULL ? reply : tamper(reply);
}

static void begin(void) {
    assert_int_equal(set_up(NULL), 0);
    open_as(&viewer, VIEWER);
    (void)TEXT_COPY(path, "/tmp/noctua-backup-XXXXXX");
    assert_int_equal(close(mkstemp(path)), 0);
    asked_count = 0;
    meanwhile = NULL;
    tamper = NULL;
}

static void end(void) {
    assert_int_equal(unlink(path), 0);
    leave(&viewer);
    assert_int_equal(tear_down(NULL), 0);
}

static int back_up(void) {
    char line[128];
    (void)snprintf(line, sizeof line, "noctuactl backup %s", path);
    return type_line(line, ask_server);
}

/* Fills this many of the state's buffers for targets. All of them are the bulk of a full state. */
static void enlarge(uint32_t blob_count) {
    for (uint32_t i = 0; i < blob_count; i++) {
        struct blob *blob = &node.group.state->blobs[i];
        *blob = (struct blob){.used = true, .size_bytes = BLOB_SIZE};
        memset(blob->bytes, (int)i, BLOB_SIZE);
    }
}

static void expect_saved(const uint8_t digest[32]) {
    struct state *state = allocate_zeroed(sizeof *state);
    struct backup_head head;
    struct error error;
    uint8_t saved[32];
    char *bytes = NULL;
    size_t size_bytes = 0;
    if (file_read(path, CODEC_BACKUP_SIZE_MAX, &bytes, &size_bytes, &error) != ERROR_OK ||
        codec_decode_backup(bytes, size_bytes, &head, state, &error) != ERROR_OK) {
        fail_msg("%s", error.message);
    }
    codec_state_digest(state, saved);
    assert_memory_equal(saved, digest, sizeof saved);
    free(bytes);
    free(state);
}

static void change_state(void) {
    node.group.state->blobs[0].bytes[0] += asked_count > 1;
    node.group.state->blobs[BLOB_MAX - 1].bytes[0] += asked_count > 1;
}

TEST(a_state_beyond_every_frame_arrives_as_it_was_at_the_first_request) {
    uint8_t digest[32];
    begin();
    enlarge(BLOB_MAX);
    codec_state_digest(node.group.state, digest);
    meanwhile = change_state;
    assert_int_equal(back_up(), 0);
    assert_true(asked_count > 1);
    expect_saved(digest);
    end();
}

static const Noctua__Reply *ask_part(uint64_t id, uint64_t offset, bool allow_stale) {
    Noctua__BackupRequest wanted = NOCTUA__BACKUP_REQUEST__INIT;
    Noctua__Request request = NOCTUA__REQUEST__INIT;
    wanted.id = id;
    wanted.offset = offset;
    fill(&request);
    request.body_case = NOCTUA__REQUEST__BODY_BACKUP;
    request.backup = &wanted;
    request.allow_stale = allow_stale;
    return ask(&viewer, &request);
}

/* Only the server's timer frees a backup, and a request for a part would keep the backup. */
static void let_backups_expire(void) {
    uint64_t end_ms = uv_hrtime() / 1000000 + 600;
    node.boottime_ms += 20000;
    UNTIL(uv_hrtime() / 1000000 > end_ms);
    turn();
}

static void interrupt_once(void) {
    if (asked_count == 2) {
        node.group.state->blobs[0].bytes[0]++;
        let_backups_expire();
    }
}

TEST(an_interrupted_backup_begins_again) {
    uint8_t digest[32];
    begin();
    enlarge(20);
    meanwhile = interrupt_once;
    assert_int_equal(back_up(), 0);
    codec_state_digest(node.group.state, digest);
    expect_saved(digest);
    end();
}

static Noctua__Reply *flip_a_bit(Noctua__Reply *reply) {
    reply->part.data[reply->part.len / 2] ^= 1;
    return reply;
}

static Noctua__Reply *lose_second_reply(Noctua__Reply *reply) {
    return asked_count == 2 ? NULL : reply;
}

TEST(a_failure_leaves_the_earlier_backup) {
    uint8_t digest[32];
    begin();
    codec_state_digest(node.group.state, digest);
    assert_int_equal(back_up(), 0);
    enlarge(20);
    tamper = flip_a_bit;
    assert_int_equal(back_up(), 1);
    asked_count = 0;
    tamper = lose_second_reply;
    assert_int_equal(back_up(), 4);
    expect_saved(digest);
    end();
}

TEST(only_a_confirmed_leader_gives_a_backup) {
    begin();
    node.barrier_fate = ERROR_NOT_LEADER;
    expect(ask_part(1, 0, false), 4, "NOT_LEADER");
    expect(ask_part(1, 0, true), 4, "NOT_LEADER");
    end();
}

TEST(a_state_in_doubt_gives_no_backup) {
    begin();
    node.group.input.states_differ = true;
    expect(ask_part(1, 0, false), 3, "STATES_DIFFER");
    node.group.input.states_differ = false;
    expect(ask_part(1, 0, false), 0, "");
    end();
}

TEST(the_leader_keeps_two_backups_at_most) {
    begin();
    enlarge(20);
    uint64_t last = ask_part(1, 0, false)->whole_bytes - 1;
    expect(ask_part(2, 0, false), 0, "");
    expect(ask_part(3, 0, false), 5, "AGAIN");
    expect(ask_part(1, last + 1, false), 2, "MALFORMED");
    expect(ask_part(1, last, false), 0, "");
    expect(ask_part(1, last, false), 0, ""); /* a repeated request */
    expect(ask_part(3, 0, false), 0, "");
    expect(ask_part(1, last, false), 4, "GONE");
    expect(ask_part(2, last, false), 0, "");
    end();
}

int main(void) {
    (void)alarm(170);
    return test_run_all(make_certificates, remove_certificates);
}

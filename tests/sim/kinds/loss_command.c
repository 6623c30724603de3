/* `noctuad recover` and `noctuad restore` on a simulated disk. They call replica/recovery.c as
 * setup/recover.c does. replica/trial.h and replica/log_swap.h are defined here instead. */
#include <stdlib.h>
#include <string.h>

#include "codec/backup_codec.h"
#include "log_swap.h"
#include "machine/disk_private.h"
#include "replica/recovery.h"
#include "replica/trial.h"
#include "world.h"

/* --- replica/trial.h: the trial runs on the disk itself, which read_log then puts back --- */

bool trial_is_locked(const char *directory) {
    (void)directory;
    return false;
}

enum error_code trial_prepare(const struct trial *trial, struct error *error) {
    (void)trial, (void)error;
    return ERROR_OK;
}

void trial_name_real_directory(const struct trial *trial, struct error *error) {
    (void)trial, (void)error;
}

/* --- replica/log_swap.h --- */

enum error_code log_swap(const struct replica_options *options,
                         const struct raft_snapshot *snapshot, uint64_t old_incarnation,
                         uint64_t new_incarnation, char ret_old_log[PATH_MAX],
                         struct error *error) {
    struct sim_disk *disk = disk_own();
    (void)options, (void)old_incarnation, (void)new_incarnation;
    sim_crash_point();
    if (disk->fails || disk_is_full(disk)) {
        return error_set(error, ERROR_IO, "the disk is full, or fails");
    }
    struct disk_snapshot kept = {.index = snapshot->index,
                                 .configuration_index = snapshot->configuration_index,
                                 .term = snapshot->term,
                                 .bytes =
                                     disk_copy_bytes(snapshot->bufs->base, snapshot->bufs->len),
                                 .size_bytes = snapshot->bufs->len};
    disk_copy_members(&snapshot->configuration, &kept.configuration);
    struct disk_request request = {.kind = REQUEST_SNAPSHOT,
                                   .snapshot = disk_copy_bytes(&kept, sizeof kept)};
    disk_make_durable(disk, &request, 0);
    disk->term = snapshot->term;
    disk->vote = 0;
    ret_old_log[0] = '\0';
    if (!disk->node->sim->loss.has_rivals) {
        judge_recovered(disk->node);
    }
    sim_crash_point();
    return ERROR_OK;
}

/* --- the commands --- */

static enum error_code read_log(struct sim_node *node, const struct replica_options *options,
                                struct held_log *ret, struct error *error) {
    disk_forget_copy(node->copy); /* of a command that was killed */
    node->copy = disk_copy(&node->disk);
    memcpy(node->copy->incidents, node->disk.incidents, sizeof node->disk.incidents);
    enum error_code code = recovery_read_log(options, "/trial", ret, error);
    disk_put_back(&node->disk, node->copy);
    node->copy = NULL;
    return code;
}

/* Among rivals, a spare restores, and a member recovers. */
static bool is_restoring(const struct sim_node *node) {
    const struct sim *sim = node->sim;
    return sim->loss.has_rivals ? node->place >= sim->member_count
                                : sim->loss.backup.size_bytes > 0;
}

static enum error_code make_group(struct sim_node *node, const struct replica_options *options,
                                  const struct held_log *held, struct error *error) {
    const struct buffer *backup = &node->sim->loss.backup;
    struct command_recover recover = {.from_backup = is_restoring(node)};
    struct state *copy = recover.from_backup ? calloc(1, sizeof *copy) : held->state;
    struct backup_head head;
    char old_log[PATH_MAX];
    if (!recover.from_backup && held->votes_alone) {
        return ERROR_OK; /* the command was killed after its change */
    }
    if (recover.from_backup &&
        (copy == NULL ||
         codec_decode_backup(backup->data, backup->size_bytes, &head, copy, error) != ERROR_OK)) {
        abort();
    }
    if (!recover.from_backup && !node->sim->loss.has_rivals) {
        judge_read_log(node, copy);
    }
    judge_copy(node->sim, copy);
    enum error_code code = recovery_replace_log(options, held, copy, recover, old_log, error);
    if (recover.from_backup) {
        free(copy);
    }
    return code;
}

void loss_run_command(struct sim_node *node) {
    struct sim *sim = node->sim;
    bool restores = is_restoring(node);
    struct replica_options options;
    struct held_log held = {0};
    struct error error = ERROR_OF(ERROR_OK, "done");
    node_replica_options(node->daemon, &options);
    enum error_code code = read_log(node, &options, &held, &error);
    code = code != ERROR_OK ? code : make_group(node, &options, &held, &error);
    free(held.state);
    sim_say(sim, node->name, "noctuad %s: %s", restores ? "restore" : "recover", error.message);
    if (code == ERROR_OK) {
        sim_count(sim, restores ? SIM_RESTORED : SIM_RECOVERED);
        sim->loss.is_founded = true;
        node->command = NULL;
    }
}

/* Writes the commands that put the latch's object with the AWS CLI, for the script that moves a
 * service without Noctua (driver/by_hand.h). The script writes the object without a fence, so
 * Noctua can later tell that it didn't write the object itself. */
#include "driver/by_hand.h"

#include "latch_private.h"

enum error_code latch_by_hand(const struct by_hand *move, uint32_t target_number,
                              struct error *error) {
    const struct spec_service *service = &move->spec->services[move->service];
    char key[LATCH_KEY_SIZE];
    char text[LATCH_TEXT_MAX];
    (void)target_number, (void)error;
    latch_key(move->cluster, service->name, key);
    latch_object_write(&(struct latch_object){.evicts = true},
                       move->spec->regions[service->home].name, service->name, text);
    buffer_append_text(move->script,
                       "    # Moves the users even while Route 53 takes no changes.\n");
    by_hand_set(move, "region", move->spec->regions[service->latch.region].name);
    by_hand_set(move, "bucket", service->latch.bucket.id);
    by_hand_set(move, "key", key);
    by_hand_assume(move, service->latch.bucket.role, service->latch.bucket.external_id);
    buffer_append_format(
        move->script,
        "    cat >\"$work/latch\" <<'END'\n%sEND\n"
        "    aws s3api put-object --region \"$region\" --bucket \"$bucket\" --key \"$key\" \\\n"
        "      --body \"$work/latch\" --content-type text/plain --server-side-encryption AES256\n",
        text);
    return ERROR_OK;
}

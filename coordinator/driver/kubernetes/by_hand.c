/* Raises a Deployment or StatefulSet with kubectl. */
#include "driver/by_hand.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "settings.h"

/* An autoscaler would take the copies away again, so its bounds are raised first. */
static const char raise_lines[] =
    "    kubectl \"$@\" get horizontalpodautoscalers -o jsonpath='{range .items[*]}'\\\n"
    "'{.spec.scaleTargetRef.kind}/{.spec.scaleTargetRef.name} {.metadata.name} '\\\n"
    "'{.spec.maxReplicas} {.spec.minReplicas}{\"\\n\"}{end}' >\"$work/autoscalers\"\n"
    "    while read -r scaled autoscaler most least; do\n"
    "      [ \"$scaled\" = \"$kind/$object\" ] || continue\n"
    "      least=$(larger \"$copies\" \"${least:-1}\") most=$(larger \"$copies\" \"$most\")\n"
    "      kubectl \"$@\" patch horizontalpodautoscaler \"$autoscaler\" --type merge \\\n"
    "        -p \"{\\\"spec\\\": {\\\"minReplicas\\\": $least, \\\"maxReplicas\\\": $most}}\"\n"
    "    done <\"$work/autoscalers\"\n"
    "    now=$(kubectl \"$@\" get \"$kind/$object\" -o jsonpath='{.spec.replicas}')\n"
    "    [ \"$now\" -ge \"$copies\" ] ||\n"
    "      kubectl \"$@\" scale \"$kind/$object\" --replicas \"$copies\"\n";

/* `cluster`: eks/NAME, or arn:PARTITION:eks:REGION:ACCOUNT:cluster/NAME; settings.c has checked. */
static void write_eks(const struct by_hand *move, const struct kubernetes_place *place) {
    char region[NAME_SIZE];
    const char *from = text_starts_with(place->cluster, "arn:")
                           ? strstr(place->cluster, ":eks:") + strlen(":eks:")
                           : place->region;
    (void)snprintf(region, sizeof region, "%.*s", (int)strcspn(from, ":"), from);
    by_hand_set(move, "region", region);
    by_hand_set(move, "cluster", strrchr(place->cluster, '/') + 1);
    by_hand_assume(move, place->role, place->external_id);
    buffer_append_text(move->script, "    aws eks update-kubeconfig --region \"$region\" --name "
                                     "\"$cluster\" --kubeconfig \"$work/kubeconfig\"\n"
                                     "    set -- --kubeconfig \"$work/kubeconfig\"\n");
}

/* Leaves kubectl's options in "$@". */
static void write_access(const struct by_hand *move, const struct kubernetes_place *place) {
    if (place->kubeconfig[0] != '\0') {
        by_hand_set(move, "file", place->kubeconfig + strlen("file:"));
        by_hand_set(move, "context", place->context);
        buffer_append_text(
            move->script,
            "    set -- --kubeconfig \"${NOCTUA_SECRETS:-/etc/noctua/secrets}/$file\" "
            "${context:+--context \"$context\"}\n");
    } else if (text_equal(place->cluster, "in-cluster")) {
        buffer_append_text(move->script, "    set -- # kubectl's current context\n");
    } else {
        write_eks(move, place);
    }
    buffer_append_text(move->script, "    set -- \"$@\" --namespace \"$namespace\"\n");
}

enum error_code kubernetes_by_hand(const struct by_hand *move, uint32_t place,
                                   struct error *error) {
    uint32_t capacity = place - PLACE_OF_CAPACITY;
    struct kubernetes_place where;
    enum error_code code =
        kubernetes_settings_read(move->spec->services[move->service].capacity[capacity].settings,
                                 move->spec->regions[move->to].name, &where, error);
    if (code != ERROR_OK) {
        return code;
    }
    buffer_append_format(move->script, "    copies=%" PRIu32 "\n", move->copies[capacity]);
    by_hand_set(move, "namespace", where.namespace);
    by_hand_set(move, "kind",
                text_equal(where.resource, "deployments") ? "Deployment" : "StatefulSet");
    by_hand_set(move, "object", where.name);
    write_access(move, &where);
    buffer_append_text(move->script, raise_lines);
    return ERROR_OK;
}

#!/bin/bash
# Changes the application's image in the active region, and waits for the rollout.
#
# Usage: deploy.sh TAG|--undo
#
# --undo returns to the release before the last change, so a second --undo returns to the present release.

# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

[ $# -eq 1 ] || fail "usage: deploy.sh TAG|--undo"
export KUBECONFIG=$TEMPORARY/kubeconfig
aws eks update-kubeconfig --name "$CLUSTER" --kubeconfig "$KUBECONFIG"
kubectl=(kubectl --namespace "$NAMESPACE" --cache-dir "$TEMPORARY/cache")

if [ "$1" = --undo ]; then
    "${kubectl[@]}" rollout undo "deployment/$DEPLOYMENT"
else
    "${kubectl[@]}" set image "deployment/$DEPLOYMENT" "$CONTAINER=$(in_region "$IMAGE" "$ACTIVE"):$1"
fi
"${kubectl[@]}" rollout status "deployment/$DEPLOYMENT"

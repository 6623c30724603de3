#!/bin/bash
# Changes the application's image in the active region, waits for the rollout, and reads the image back.
#
# Usage: deploy.sh TAG|--back|--forward|--undo
#        deploy.sh --clean|--clean-standby TAG
#
# --back goes to the image before the present one, and --forward returns from there. A second run of either changes
# nothing, and --forward leaves an image that somebody has deployed meanwhile. --undo always goes to the
# previous image, so a second --undo returns to the present one.
#
# --clean deploys an image after a breach. From then on, --back and --undo avoid all other images that the Deployment
# has had until then. --clean-standby does the same in the other region.

# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

case $#:${1:-}:${2:-} in
1:--back: | 1:--forward: | 1:--undo: | 1:[!-]*: | 2:--clean:[!-]*) region=$ACTIVE ;;
2:--clean-standby:[!-]*) region=$STANDBY ;;
*) fail "usage: deploy.sh TAG | --back | --forward | --undo | --clean TAG | --clean-standby TAG" ;;
esac
export KUBECONFIG=$TEMPORARY/kubeconfig
aws eks update-kubeconfig --region "$region" --name "$CLUSTER" --kubeconfig "$KUBECONFIG"
kubectl=(kubectl --namespace "$NAMESPACE" --cache-dir "$TEMPORARY/cache")

# After --back, this annotation of the Deployment names two images: the older one, and the one that it replaced.
readonly NOTE=nocturnal-rolled-back
# After --clean, this one names the images that an intruder may have changed.
readonly DISTRUSTED=nocturnal-distrusted

# query JQ_OPTION... FILTER: the filter may use `image`, the image of a Deployment or a ReplicaSet.
query() {
    jq -r --arg container "$CONTAINER" --arg note "$NOTE" --arg distrusted "$DISTRUSTED" "${@:1:$#-1}" \
        'def image: .spec.template.spec.containers[] | select(.name == $container).image; '"${*: -1}"
}

deployment=$("${kubectl[@]}" get "deployment/$DEPLOYMENT" --output json)
present=$(query image <<<"$deployment")
[ -n "$present" ] || fail "$DEPLOYMENT has no container $CONTAINER"
[ "$(query .spec.paused <<<"$deployment")" != true ] || fail "$DEPLOYMENT is paused: run kubectl rollout resume"
read -r older replaced <<<"$(query '.metadata.annotations[$note] // ""' <<<"$deployment")"
[ "$older" = "$present" ] || replaced=
avoided=$(query '.metadata.annotations[$distrusted] // ""' <<<"$deployment")

# images_besides "IMAGE...": the other images that the Deployment has had, on one line, the latest first.
images_besides() {
    "${kubectl[@]}" get replicasets --output json |
        query --arg owner "$(query .metadata.uid <<<"$deployment")" --arg besides "$1" '
            [.items[] | select(any(.metadata.ownerReferences[]?; .uid == $owner))]
            | sort_by(.metadata.annotations["deployment.kubernetes.io/revision"] | -tonumber)
            | map(image) - ($besides | split(" ")) | join(" ")'
}

note=
if [ "$1" = --forward ]; then
    wanted=${replaced:-$present}
elif [[ $1 == --clean* ]]; then
    wanted=$(in_region "$IMAGE" "$region"):$2
    avoided=$(images_besides "$wanted")
elif [[ $1 != -* ]]; then
    wanted=$(in_region "$IMAGE" "$region"):$1
elif [ "$1" = --back ] && [ -n "$replaced" ]; then
    wanted=$present note="$present $replaced"
else
    wanted=$(images_besides "$present $avoided" | cut -d ' ' -f 1)
    [ -n "$wanted" ] ||
        fail "$DEPLOYMENT has had no image before ${present##*/}${avoided:+ that is trusted since the breach}"
    [ "$1" = --undo ] || note="$wanted $present"
fi

# The API server refuses the whole patch if somebody has changed the image since it was read.
patch=$(query -c --arg wanted "$wanted" --arg text "$note" --arg avoided "$avoided" '
    "/spec/template/spec/containers/\(.spec.template.spec.containers | map(.name) | index($container))/image" as $path
    | [{op: "test", path: $path, value: image}, {op: "replace", path: $path, value: $wanted},
       {op: "add", path: "/metadata/annotations/\($note)", value: $text},
       {op: "add", path: "/metadata/annotations/\($distrusted)", value: $avoided}]' <<<"$deployment")
"${kubectl[@]}" patch "deployment/$DEPLOYMENT" --type json --patch "$patch"
"${kubectl[@]}" rollout status "deployment/$DEPLOYMENT"
found=$("${kubectl[@]}" get "deployment/$DEPLOYMENT" --output json | query image)
[ "$found" = "$wanted" ] || fail "somebody else has set the image ${found##*/}: does Argo CD or Flux manage it?"
echo "$DEPLOYMENT in $region runs ${wanted##*/}"

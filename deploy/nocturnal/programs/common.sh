#!/bin/bash
# Every program reads this file first: the settings, the regions, and a directory that is removed at the end.

set -euo pipefail
shopt -s inherit_errexit

ETC=$(realpath "$(dirname "${BASH_SOURCE[0]}")/..")
# shellcheck source=/dev/null
. "$ETC/nocturnal.conf"

# The last line of a program's output is what `noctuactl runs` and pages show.
fail() {
    echo "$*" >&2
    exit 1
}

# The region that serves users, or is about to. NOCTUA_TO is set only in the runbooks of a move.
ACTIVE=${NOCTUA_TO:-$NOCTUA_FROM}
STANDBY=${REGIONS[0]}
[ "$STANDBY" != "$ACTIVE" ] || STANDBY=${REGIONS[1]}
export AWS_DEFAULT_REGION=$ACTIVE AWS_PAGER=

# in_region NAME REGION
in_region() {
    echo "${1//REGION/$2}"
}

# store FILE FOLDER: uploads a file into the active region's backup bucket, and reads it back.
store() {
    local url sum
    url=s3://$(in_region "$BACKUP_BUCKET" "$ACTIVE")/$2/${1##*/}
    sum=$(sha256sum <"$1")
    aws s3 cp --only-show-errors "$1" "$url" || fail "can't upload $url"
    rm "$1"
    aws s3 cp --only-show-errors "$url" "$1" || fail "can't read $url back"
    [ "$(sha256sum <"$1")" = "$sum" ] || fail "$url differs from what was uploaded"
}

TEMPORARY=$(mktemp -d "$WORK/nocturnal.XXXXXX") || fail "can't write in $WORK: set WORK in nocturnal.conf"
trap 'rm -rf "$TEMPORARY"' EXIT

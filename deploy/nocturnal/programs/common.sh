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

TEMPORARY=$(mktemp -d "$WORK/nocturnal.XXXXXX")
trap 'rm -rf "$TEMPORARY"' EXIT

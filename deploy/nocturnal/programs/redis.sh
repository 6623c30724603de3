#!/bin/bash
# Usage: redis.sh promote|follow
#
#   promote   makes the active region's Redis the primary. The other Redis follows it, if that one answers
#   follow    makes the other region's Redis a replica of the active region's

# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

primary=$(in_region "$REDIS_HOST" "$ACTIVE")
replica=$(in_region "$REDIS_HOST" "$STANDBY")
REDISCLI_AUTH=$(<"$ETC/secrets/redis")
export REDISCLI_AUTH

# redis-cli exits with 0 after an error of the server, and waits for ever for a host that hangs.
replicaof() {
    local answer
    answer=$(timeout 5 redis-cli -h "$1" REPLICAOF "${@:2}") && [[ $answer == OK* ]] && return
    echo "$1: ${answer:-no answer}" >&2
    return 1
}

case ${1:-} in
promote)
    replicaof "$primary" NO ONE
    if ! replicaof "$replica" "$primary" 6379; then
        echo "$STANDBY doesn't follow the new primary yet: run region-is-back later"
        exit 0
    fi
    ;;
follow) replicaof "$replica" "$primary" 6379 ;;
*) fail "usage: redis.sh promote|follow" ;;
esac
echo "Redis in $STANDBY follows $ACTIVE"

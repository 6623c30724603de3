#!/bin/bash
# Moves the role of primary between the two regions' Redis servers, and saves each change in the server's redis.conf.
#
# Usage: redis.sh status REGION|promote|follow
#
#   status    prints the role and position of that region's Redis, for the spec's `databases`
#   promote   makes the active region's Redis the primary. If the old primary answers, its writes are stopped first,
#             and its replica gets REDIS_WAIT seconds to catch up. If the replica then lacks writes, a switchover
#             refuses, and the old primary takes writes again. Any other run goes on, and the old primary keeps its data
#   follow    makes the other region's Redis a replica of the active region's. If it has data that the active region
#             may lack, a copy goes into the backup bucket's folder `damaged` first

ASK_WAIT=5
# `status` calls the region in question ACTIVE, and must end within a reading's timeout.
[ "${1:-}" != status ] || export NOCTUA_TO=${2:?status needs a region} ASK_WAIT=1.5
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

# An older nocturnal.conf lacks these settings.
declare -A REDIS_HOSTS
: "${REDIS_WAIT:=15}" "${REDIS_SYNC:=900}"

primary=${REDIS_HOSTS[$ACTIVE]:-$(in_region "$REDIS_HOST" "$ACTIVE")}
other=${REDIS_HOSTS[$STANDBY]:-$(in_region "$REDIS_HOST" "$STANDBY")}
REDISCLI_AUTH=$(<"$ETC/secrets/redis")
export REDISCLI_AUTH

# A primary refuses writes while it has fewer replicas than min-replicas-to-write. Adding this number to the setting
# stops the writes, also after a restart, and keeps both the data and the setting's own value.
readonly STOPPED=1000

# ask HOST COMMAND...: prints the answer. By itself, redis-cli would wait for ever for a host that hangs.
ask() {
    local answer
    if answer=$(timeout "$ASK_WAIT" redis-cli -e -h "$@" 2>&1); then
        echo "${answer//$'\r'/}"
        return 0
    fi
    echo "$1: ${*:2}: ${answer:-no answer}" >&2
    [[ $answer != *"unknown command"* ]] ||
        echo "$1 lacks $2, as ElastiCache does: redis.sh needs a Redis that you run yourself" >&2
    return 1
}

tell() {
    ask "$@" >/dev/null
}

# field NAME TEXT: a value in the answer to INFO.
field() {
    sed -n "s/^$1://p" <<<"$2"
}

# within SECONDS COMMAND...: repeats the command until it succeeds.
within() {
    local end=$((SECONDS + $1))
    until "${@:2}"; do
        [ "$SECONDS" -lt "$end" ] || return 1
        sleep 0.2
    done
}

# Without this, a server returns to the role in its redis.conf when it restarts.
save_settings() {
    tell "$1" CONFIG REWRITE
}

needed_replicas() {
    ask "$1" CONFIG GET min-replicas-to-write | tail -n 1
}

is_stopped() {
    [ "$(needed_replicas "$1")" -ge "$STOPPED" ]
}

# set_writes HOST stopped|allowed
set_writes() {
    local number
    number=$(needed_replicas "$1") || return 1
    number=$((number % STOPPED))
    if [ "$2" = stopped ]; then
        number=$((number + STOPPED))
        if [ "$(ask "$1" CONFIG GET min-replicas-max-lag | tail -n 1)" = 0 ]; then
            echo "$1: min-replicas-max-lag is 0, which switches min-replicas-to-write off" >&2
            return 1
        fi
    fi
    tell "$1" CONFIG SET min-replicas-to-write "$number" && [ "$(needed_replicas "$1")" = "$number" ] &&
        save_settings "$1"
}

# primary_has INFO: whether the active region's Redis has every write of the server that gave this INFO. A promoted
# server names its former primary's history in master_replid2, and where that history ended in second_repl_offset.
primary_has() {
    local info history offset
    info=$(ask "$primary" INFO replication) || return 1
    history=$(field master_replid "$1") offset=$(field master_repl_offset "$1")
    case $history in
    "$(field master_replid "$info")") [ "$(field master_repl_offset "$info")" -ge "$offset" ] ;;
    "$(field master_replid2 "$info")") [ "$(field second_repl_offset "$info")" -gt "$offset" ] ;;
    *) return 1 ;;
    esac
}

is_primary() {
    [ "$(field role "$1")" = master ]
}

names_primary() {
    [ "$(field master_host "$1")" = "$primary" ]
}

other_is_linked() {
    local info
    info=$(ask "$other" INFO replication) && names_primary "$info" && [ "$(field master_link_status "$info")" = up ]
}

# make_other_follow SECONDS
make_other_follow() {
    tell "$other" REPLICAOF "$primary" 6379 && set_writes "$other" allowed && within "$1" other_is_linked
}

# has_all SECONDS: whether the active region's Redis gets every write of the other one in this time.
has_all() {
    local old
    old=$(ask "$other" INFO replication) && within "$1" primary_has "$old"
}

# Runs at the end of a switchover's program. The old primary takes writes again, unless the new one may be promoted.
take_back() {
    rm -rf "$TEMPORARY"
    [ "$may_follow" = no ] || [ "$(field role "$(ask "$primary" INFO replication)")" = slave ] || return 0
    set_writes "$other" allowed || ! is_stopped "$other" || echo "Redis in $STANDBY still refuses writes: retry" >&2
}

# The part of a switchover before the promotion. It ends the program unless the replica has every write.
hand_over() {
    save_settings "$primary" || fail "Redis in $ACTIVE would forget a promotion: let it write its redis.conf"
    trap take_back EXIT
    set_writes "$other" stopped || fail "can't stop the writes of Redis in $STANDBY for good: see the lines above"
    has_all "$REDIS_WAIT" ||
        fail "Redis in $ACTIVE hasn't caught up, so $STANDBY stays the primary: mend the replication, and retry"
}

promote() {
    local new old
    may_follow=no # whether the new primary has all that the old one has
    new=$(ask "$primary" INFO replication)
    tell "$primary" CONFIG GET min-replicas-to-write # A managed Redis fails here, before anything has changed.
    old=$(ask "$other" INFO replication) || old=
    if ! is_primary "$old"; then
        if names_primary "$old" && { is_primary "$new" || primary_has "$old"; }; then
            may_follow=yes
        elif [ "$MOVE_KIND" = switchover ]; then
            fail "Redis in $STANDBY doesn't answer as the primary, so $ACTIVE may lack writes: nothing was changed"
        fi
    elif is_primary "$new"; then
        # A switchover only continues an earlier run, which has stopped the old primary and promoted its replica.
        if [ "$MOVE_KIND" = switchover ] &&
            ! { is_stopped "$other" && [ "$(field master_replid2 "$new")" = "$(field master_replid "$old")" ]; }; then
            fail "both are primaries: if $STANDBY has the right data, make $ACTIVE its replica, and retry"
        fi
        if set_writes "$other" stopped && has_all 0; then may_follow=yes; fi
    elif [ "$MOVE_KIND" = switchover ]; then
        hand_over
        may_follow=yes
    elif set_writes "$other" stopped && has_all "$REDIS_WAIT"; then
        may_follow=yes
    fi

    tell "$primary" REPLICAOF NO ONE
    set_writes "$primary" allowed || fail "Redis in $ACTIVE would forget its promotion: let it write its redis.conf"
    is_primary "$(ask "$primary" INFO replication)" || fail "Redis in $ACTIVE is a replica again: who else steers it?"
    if [ "$may_follow" = yes ] && make_other_follow "$REDIS_WAIT"; then
        echo "Redis in $ACTIVE is the primary, and $STANDBY follows it"
    else
        [ "$(needed_replicas "$primary")" -le "$(field connected_slaves "$(ask "$primary" INFO replication)")" ] ||
            fail "Redis in $ACTIVE is the primary, but refuses writes: lower its min-replicas-to-write"
        echo "Redis in $ACTIVE is the primary, but $STANDBY doesn't follow it yet: run region-is-back later"
    fi
}

follow() {
    local new old copy kept=
    new=$(ask "$primary" INFO replication)
    if ! is_primary "$new" || is_stopped "$primary"; then
        fail "Redis in $ACTIVE isn't a primary that takes writes: run prepare-region first"
    fi
    old=$(ask "$other" INFO replication)
    if ! names_primary "$old"; then
        set_writes "$other" stopped
        if ! has_all 0; then
            copy=redis_${STANDBY}_$(date -u +%Y%m%d_%H%M%S).rdb
            redis-cli -h "$other" --rdb "$TEMPORARY/$copy" || fail "can't copy the data of Redis in $STANDBY"
            store "$TEMPORARY/$copy" damaged
            is_stopped "$other" || fail "Redis in $STANDBY was promoted meanwhile, so it keeps its data"
            kept="; its old data is in damaged/$copy"
        fi
    fi
    make_other_follow "$REDIS_SYNC" || fail "Redis in $STANDBY doesn't follow $ACTIVE: see its log, and its masterauth"
    echo "Redis in $STANDBY follows $ACTIVE$kept"
}

# Prints the two warnings about lost writes, as the items of a JSON list.
examine() {
    local version warnings=()
    [ "$(ask "$primary" PUBSUB NUMSUB __sentinel__:hello | tail -n 1)" -gt 0 ] 2>/dev/null &&
        warnings+=('"Sentinel watches this server, and can erase the writes since a failover. Remove it from Sentinel"')
    version=$(field redis_version "$(ask "$primary" INFO server)")
    sort -CV <<<"6.2.7"$'\n'"$version" ||
        warnings+=('"a move can not stop Lua scripts from writing in this version. Upgrade to Redis 6.2.7 or later"')
    (IFS=, && echo "${warnings[*]}")
}

# A primary knows its replicas only by their addresses, so the other region's server is asked whether it is one.
status() {
    local info replica role=standby more=
    rm -rf "$TEMPORARY" # a reading that takes too long is killed
    info=$(ask "$primary" INFO replication)
    if ! needed_replicas "$primary" >/dev/null; then
        more=', "obstacle": "Redis refuses the command CONFIG"'
    fi
    if is_primary "$info"; then
        role=primary
        [ -n "$more" ] || ! is_stopped "$primary" || role=changing
        if [[ $info == *state=online* ]] && replica=$(ask "$other" INFO replication) &&
            [ "$(field master_link_status "$replica")" = up ] &&
            [ "$(field master_replid "$replica")" = "$(field master_replid "$info")" ]; then
            more+=", \"followers\": [\"$STANDBY\"]"
        fi
    fi
    [[ ${NOCTUA_KEYS:-} != *warnings* ]] || more+=", \"warnings\": [$(examine)]"
    echo "{\"role\": \"$role\", \"position\": $(field master_repl_offset "$info")$more}"
}

case ${1:-} in
status | promote | follow) "$1" ;;
*) fail "usage: redis.sh status REGION|promote|follow" ;;
esac

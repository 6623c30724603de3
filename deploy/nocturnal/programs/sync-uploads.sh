#!/bin/bash
# Copies the uploads that S3 hasn't replicated yet into the active region's bucket.
#
# Usage: sync-uploads.sh                  copies them
#        sync-uploads.sh --if-switchover  does nothing in other moves, whose old region may be dead
#
# For each key, the last write of a user wins, in whichever bucket it is. A deletion counts as a write, so a deleted
# file stays deleted. `aws s3 sync` knows neither rule.
#
# A copy has the time of the copying, and would seem newer than it is. So its metadata names its original. This
# also mends a copy that landed on a user's write of the same moment: that write is newer, and is put on top again.
#
# The program only adds such copies. It never deletes, because a delete marker can't carry metadata, and the next run
# would take it for a user's. So if a copy lands on a user's deletion, the program names the file and fails.

# shellcheck disable=SC2016 # jq has variables too
# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

WORKERS=4                               # each aws process takes about 100 MB
MOST_WRITES=3                           # for one key
: "${LARGEST_COPY:=$((5 * 1024 ** 3))}" # S3's limit for a copy in one request

TO=$(in_region "$UPLOAD_BUCKET" "$ACTIVE")
FROM=$(in_region "$UPLOAD_BUCKET" "$STANDBY")
declare -A REGION_OF=([$TO]=$ACTIVE [$FROM]=$STANDBY)

export TZ=UTC # during daylight saving time, jq 1.6 reads dates an hour off

# `next_step` takes all versions of one key, and the answers of HeadObject that are known, by the version's name.
# Keys stay inside JSON throughout, since they may contain any character.
RULES='
# A replica has the ID and the time of its source. Only the ID "null", from before versioning, is not unique.
def named: .name = (if .id == "null" then .bucket else .id end) | .time |= .[:19];
def is_deletion: .etag == null;
def mark($original): {"copy-of": "\($original.name) \(now | floor)"};

# An application that copies an object copies our mark with it. So a mark counts only for its key and its time.
# S3 accepts requests from a node whose clock is up to 900 s off.
def original($all; $heads):
    . as $copy | [$heads[.name].Metadata["copy-of"] // "" | capture("^(?<name>[^ ]+) (?<at>[0-9]+)$")][0] as $mark
    | [select($mark) | $all[] | select(.name == $mark.name and .size == $copy.size)
       | select(($copy.time + "Z" | fromdate) - ($mark.at | tonumber) | fabs < 900)][0] // $copy;

# Whether a version may be a copy, and whether it may then hide another write. HeadObject is asked only then.
def oldest_twin($all):
    . as $it | [$all[] | select(.size == $it.size and .name != $it.name and .time <= $it.time)] | min_by(.time);
def may_hide($all):
    . as $it | oldest_twin($all) as $twin
    | any($all[]; .time >= $twin.time and .name != $twin.name and .name != $it.name and .etag != $it.etag);

# `last` is the last write of a user. Within one second, a replaced version loses, and then the active bucket wins.
# `current` is the version that the active bucket serves, and `shown` is its original.
def next_step($heads):
    map(named) as $all
    | INDEX($all[] | select(.latest | not); .name) as $replaced
    | ($all | map(select(original($all; $heads).name == .name))
       | max_by([.time, $replaced[.name] == null, .bucket == $to])) as $last
    | (first($all[] | select(.bucket == $to and .latest)) // null) as $current
    | ($current | if . then original($all; $heads) else . end) as $shown
    | (if $last.name == $shown.name or $last.etag == $shown.etag then "current"
       elif $shown.name == $current.name and $last.bucket == $to then "current"
       elif $last | is_deletion then (if $last.bucket == $to then "revived" else "deleted" end)
       elif $last.bucket != $to and ($heads[$last.name].ReplicationStatus // "" | test("COMPLETE|REPLICA"))
       then "erased"
       else "copy" end) as $action
    | first(($last | select($action == "copy")),
            ($last, $current | select(.etag and oldest_twin($all) and ($action != "current" or may_hide($all))))
            | select($heads[.name] == null) | .action = "inspect")
      // ($last | .action = $action);
'

# rules [OPTION...] FILTER
rules() {
    jq -ac --arg to "$TO" "${@:1:$#-1}" "$RULES ${*: -1}"
}

# s3api BUCKET OPERATION JSON [OPTION...]
s3api() {
    aws s3api "$2" --region "${REGION_OF[$1]}" --bucket "$1" --cli-input-json "$3" --output json "${@:4}"
}

# versions BUCKET JSON [OPTION...]: one line of JSON for each version and deletion. As text, the CLI prints each
# page when it arrives, and doesn't keep the whole bucket in memory.
versions() {
    local fields="key: Key, bucket: '$1', id: VersionId, time: LastModified, size: Size, etag: ETag, latest: IsLatest"
    s3api "$1" list-object-versions "${@:2}" --output text --query "[Versions, DeleteMarkers][].[to_string({$fields})]"
}

# copy VERSION HEAD: to add the mark, all metadata must be given again. S3 copies the tags.
copy() {
    local request key
    request=$(rules --argjson head "$2" '. as $it | $head
        | {CacheControl, ContentDisposition, ContentEncoding, ContentLanguage, ContentType, Expires,
           WebsiteRedirectLocation, Metadata: (.Metadata + mark($it)), MetadataDirective: "REPLACE", Key: $it.key,
           CopySource: {Bucket: $it.bucket, Key: $it.key, VersionId: $it.id}} | del(.[] | nulls)' <<<"$1")
    if [ "$(jq .size <<<"$1")" -le "$LARGEST_COPY" ]; then
        s3api "$TO" copy-object "$request" >/dev/null
    else
        [ "$(jq .latest <<<"$1")" = true ] || fail "only the current version of so large a file can be copied"
        IFS= read -rd '' key < <(jq -j .key <<<"$1") || true
        aws s3 cp --only-show-errors --metadata "$(jq -ac .Metadata <<<"$request")" "s3://$FROM/$key" "s3://$TO/$key"
    fi
}

# list_again BUCKET VERSIONS: the versions of one key, with those of this bucket as they are now.
list_again() {
    local listed
    listed=$(versions "$1" "$(jq -ac '{Prefix: .[0].key}' <<<"$2")" --no-paginate)
    jq -acs --arg bucket "$1" '.[0][0].key as $key
        | [(.[0][] | select(.bucket != $bucket)), (.[1:][] | select(.key == $key))]' <<<"$2 $listed"
}

# settle VERSIONS: makes one key current, and prints how that ended. It lists the key again before a write, and in
# both buckets afterwards: S3 replicates the write to the old bucket, where it could also hide a newer file.
settle() {
    local all=$1 heads='{}' fresh='' writes=0 step action answer
    while true; do
        step=$(rules --argjson heads "$heads" 'next_step($heads)' <<<"$all")
        action=$(jq -r .action <<<"$step")
        case $action:$fresh in
        inspect:*)
            answer=$(s3api "$(jq -r .bucket <<<"$step")" head-object \
                "$(jq -ac '{Key: .key, VersionId: .id}' <<<"$step")")
            heads=$(jq -acs '.[0] + {(.[1].name): .[2]}' <<<"$heads $step $answer")
            continue
            ;;
        current:* | deleted:* | erased:yes | revived:yes) break ;;
        copy:yes)
            [ $((++writes)) -le "$MOST_WRITES" ] || fail "$TO doesn't show what was written to $(jq -a .key <<<"$step")"
            copy "$step" "$(jq -acs '.[0][.[1].name]' <<<"$heads $step")"
            all=$(list_again "$FROM" "$all")
            ;;
        copy: | erased: | revived:) ;;
        *) fail "jq gave an unexpected step: $step" ;;
        esac
        all=$(list_again "$TO" "$all")
        fresh=yes
    done
    [ "$action" != current ] || [ "$writes" -eq 0 ] || action=copied
    echo "$action $(jq -a .key <<<"$step")"
}

count() {
    grep -c "^$1 " "$TEMPORARY/results" || true
}

case $*:${NOCTUA_MOVE_KIND:-} in
:* | --if-switchover:switchover) ;;
--if-switchover:*) echo "only a switchover waits for the uploads" && exit ;;
*) fail "usage: sync-uploads.sh [--if-switchover]" ;;
esac

again="run region-is-back"
[ $# -eq 0 ] || again="retry this step"

# The old bucket is listed first, so that what S3 replicates meanwhile isn't taken for missing.
versions "$FROM" '{}' >"$TEMPORARY/versions" || fail "can't list the uploads of $STANDBY: $again when that region works"
versions "$TO" '{}' >>"$TEMPORARY/versions" || fail "can't list the uploads of $ACTIVE: $again when that is mended"

# Each line begins with its key, so sorting brings a key's versions together. Keys that are current drop out here.
LC_ALL=C sort -S 32M -T "$TEMPORARY" "$TEMPORARY/versions" | rules -n '
    foreach (inputs, {}) as $version ({open: []};
        if .open[0].key == $version.key then {open: (.open + [$version])} else {open: [$version], whole: .open} end;
        .whole | select(length > 0))
    | next_step({}).action as $action | select($action != "current") | {$action, versions: .}' >"$TEMPORARY/keys"

jq -r 'select(.action == "deleted") | "deleted \(.versions[0].key | tojson)"' "$TEMPORARY/keys" >"$TEMPORARY/results"
jq -ac 'select(.action != "deleted") | .versions' "$TEMPORARY/keys" >"$TEMPORARY/work"
if [ -s "$TEMPORARY/work" ]; then
    [ "$(s3api "$TO" get-bucket-versioning '{}' --query Status)" = '"Enabled"' ] ||
        fail "can't confirm that $TO has versioning, without which a copy could destroy a newer file"
fi

while IFS= read -r key_versions; do
    [ "$(jobs -pr | wc -l)" -lt "$WORKERS" ] || wait -n || true
    (
        trap '[ $? -eq 0 ] || echo "failed $(jq -a ".[0].key" <<<"$key_versions")"' EXIT
        settle "$key_versions"
    ) >>"$TEMPORARY/results" </dev/null &
done <"$TEMPORARY/work"
wait

grep -v '^current ' "$TEMPORARY/results" || true
missing=$(($(wc -l <"$TEMPORARY/keys") - $(count '\(current\|copied\|deleted\|erased\|revived\)')))
[ "$missing" -eq 0 ] || fail "$missing upload(s) of $STANDBY were not copied: see this step's output, and $again"
# Users wait for a switchover, so it leaves this failure to after-move.
[ "$(count revived)" -eq 0 ] || [ $# -gt 0 ] ||
    fail "$(count revived) file(s) that users deleted during a copy are back in $TO: delete them again, and $again"
summary="$ACTIVE has the uploads of $STANDBY: $(count copied) copied"
[ "$(count deleted)" -eq 0 ] || summary+="; $(count deleted) deleted in $STANDBY still exist in $ACTIVE"
[ "$(count erased)" -eq 0 ] || summary+="; $(count erased) were replicated, later erased in $ACTIVE, and stay erased"
echo "$summary"

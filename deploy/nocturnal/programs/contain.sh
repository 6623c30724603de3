#!/bin/bash
# Shuts an intruder out. Each command succeeds only when AWS shows its change, and may be repeated.
#
# Usage: contain.sh key ACCESS_KEY_ID|none     deactivates this access key
#        contain.sh address IPV4|none          blocks this address in every region
#        contain.sh secrets                    rotates ROTATED_SECRETS in every region

# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

export AWS_DEFAULT_OUTPUT=json
problems=()

# By itself, the CLI waits three minutes for a silent region. The step would time out before the others had their turn.
aws() {
    command aws --cli-connect-timeout 5 --cli-read-timeout "${ANSWER_WAIT:-20}" "$@"
}

# eventually COMMAND...: AWS shows a change only after a while.
eventually() {
    local end=$((SECONDS + ${CONTAIN_WAIT:-120}))
    until "$@"; do
        [ "$SECONDS" -lt "$end" ] || return 1
        sleep 2
    done
}

# A region or a secret that fails doesn't keep the others from their turn. The last line names all problems.
problem() {
    problems+=("$*")
}

finish() {
    [ "${#problems[@]}" -eq 0 ] || fail "$(printf '%s. ' "${problems[@]}")Run contain-breach again when that is mended."
    echo "$*"
}

key_is_inactive() {
    aws iam list-access-keys --user-name "$1" |
        jq -e --arg key "$2" 'any(.AccessKeyMetadata[]; .AccessKeyId == $key and .Status == "Inactive")' >/dev/null
}

deactivate_key() {
    local user
    if ! user=$(aws iam get-access-key-last-used --access-key-id "$1" --query UserName --output text) ||
        ! aws iam update-access-key --user-name "$user" --access-key-id "$1" --status Inactive; then
        fail "can't deactivate the key $1. If us-east-1 is down, IAM takes no changes: skip this step for now"
    fi
    eventually key_is_inactive "$user" "$1" || fail "IAM doesn't show the key $1 of $user as inactive"
    echo "the key $1 of $user is inactive"
}

# acl_state REGION ADDRESS: prints `blocked`, `unused`, `full`, or the number for a new rule. The lowest number
# decides, so a block counts only if it is for all protocols and stands before every rule that allows something.
acl_state() {
    aws ec2 describe-network-acls --region "$1" --network-acl-ids "${NETWORK_ACLS[$1]}" | jq -er --arg range "$2/32" '
        .NetworkAcls[0] | (.Entries | map(select(.Egress | not))) as $rules
        | ([100, ($rules[] | select(.RuleAction == "allow" and .CidrBlock) | .RuleNumber)] | min) as $allowing
        | if .Associations | length == 0 then "unused"
          elif any($rules[]; .RuleNumber < $allowing and .CidrBlock == $range and .Protocol == "-1") then "blocked"
          else ([range(1; $allowing)] - [$rules[].RuleNumber])[0] // "full" end'
}

is_blocked() {
    [ "$(acl_state "$@")" = blocked ]
}

# A security group can only allow, so the block is a rule of a network ACL.
block_address() {
    local region acl state byte='(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])'
    [[ $1 =~ ^($byte\.){3}$byte$ ]] || fail "$1 is not an IPv4 address"
    for region in "$ACTIVE" "$STANDBY"; do
        acl=${NETWORK_ACLS[$region]}
        state=$(acl_state "$region" "$1") || state=unknown
        case $state in
        blocked) ;;
        unknown) problem "can't read $acl in $region" ;;
        unused) problem "$acl in $region guards no subnet: correct NETWORK_ACLS" ;;
        full) problem "$acl in $region has no free number below 100 and before its first allowing rule" ;;
        *)
            aws ec2 create-network-acl-entry --region "$region" --network-acl-id "$acl" --ingress \
                --rule-number "$state" --protocol -1 --cidr-block "$1/32" --rule-action deny &&
                eventually is_blocked "$region" "$1" && state=blocked ||
                problem "$acl in $region doesn't block $1"
            ;;
        esac
        [ "$state" != blocked ] || echo "$1 is blocked in $region"
    done
    finish "$1 is blocked in ${REGIONS[*]}"
}

# is_current REGION SECRET VERSION
is_current() {
    aws secretsmanager describe-secret --region "$1" --secret-id "$2" |
        jq -e --arg version "$3" 'any(.VersionIdsToStages[$version][]?; . == "AWSCURRENT")' >/dev/null
}

# Only its primary region rotates a secret, and replicas follow. A region may also have a secret of its own.
rotate_secret() {
    local region primary
    local -A version_in=()
    for region in "$ACTIVE" "$STANDBY"; do
        if ! primary=$(aws secretsmanager describe-secret --region "$region" --secret-id "$1" \
            --query "PrimaryRegion || '$region'" --output text 2>"$TEMPORARY/error"); then
            cat "$TEMPORARY/error" >&2
            [ "$region" = "$STANDBY" ] && grep -q ResourceNotFoundException "$TEMPORARY/error" ||
                problem "can't read $1 in $region"
            continue
        fi
        [ -v "version_in[$primary]" ] ||
            version_in[$primary]=$(aws secretsmanager rotate-secret --region "$primary" --secret-id "$1" \
                --query VersionId --output text) || true
        if [ -n "${version_in[$primary]}" ]; then
            eventually is_current "$region" "$1" "${version_in[$primary]}" ||
                problem "$1 in $region still has its old value: see the log of its rotation function"
        elif [ "$primary" = "$region" ]; then
            problem "can't rotate $1 in $region"
        else
            # A promotion can't be undone, and needs a rotation function in this region. So a person decides.
            echo "If $primary stays down, promote the replica, and give it a rotation function in $region:"
            echo "aws secretsmanager stop-replication-to-replica --region $region --secret-id $1"
            problem "$1 in $region is a replica, and $primary didn't rotate it: see this step's output"
        fi
    done
}

rotate_secrets() {
    local secret
    for secret in "${ROTATED_SECRETS[@]}"; do
        rotate_secret "$secret"
    done
    finish "${#ROTATED_SECRETS[@]} secret(s) have a new value"
}

case ${1:-}:${2:-} in
key:none | address:none) echo "no $1 was named" ;;
key:?*) deactivate_key "$2" ;;
address:?*) block_address "$2" ;;
secrets:) rotate_secrets ;;
*) fail "usage: contain.sh key ID | address IPV4 | secrets" ;;
esac

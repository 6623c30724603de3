#!/bin/bash
# Shuts an intruder out.
#
# Usage: contain.sh key ACCESS_KEY_ID|none     deactivates this access key
#        contain.sh address IPV4|none          blocks this address in every region
#        contain.sh secrets                    starts the rotation of ROTATED_SECRETS

# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

deactivate_key() {
    local user
    user=$(aws iam get-access-key-last-used --access-key-id "$1" --query UserName --output text)
    aws iam update-access-key --user-name "$user" --access-key-id "$1" --status Inactive
    echo "the key $1 of $user is inactive"
}

# A security group can only allow, so the block is the first free rule of a network ACL.
block_address() {
    local region acl rules number
    for region in "$ACTIVE" "$STANDBY"; do
        acl=${NETWORK_ACLS[$region]}
        rules=$(aws ec2 describe-network-acls --region "$region" --network-acl-ids "$acl" --output text \
            --query 'NetworkAcls[].Entries[] | [?!Egress].[RuleNumber,RuleAction,CidrBlock]')
        ! grep -qF $'deny\t'"$1/32" <<<"$rules" || continue
        number=1
        while grep -q "^$number"$'\t' <<<"$rules"; do
            number=$((number + 1))
        done
        [ "$number" -le 99 ] || fail "the rules 1 to 99 of $acl are taken"
        aws ec2 create-network-acl-entry --region "$region" --network-acl-id "$acl" --ingress \
            --rule-number "$number" --protocol -1 --cidr-block "$1/32" --rule-action deny
    done
    echo "$1 is blocked in ${REGIONS[*]}"
}

rotate_secrets() {
    local secret
    for secret in "${ROTATED_SECRETS[@]}"; do
        aws secretsmanager rotate-secret --secret-id "$secret"
    done
    echo "the rotation of ${#ROTATED_SECRETS[@]} secret(s) has begun"
}

case ${1:-}:${2:-} in
key:none | address:none) echo "no $1 was named" ;;
key:?*) deactivate_key "$2" ;;
address:?*) block_address "$2" ;;
secrets:) rotate_secrets ;;
*) fail "usage: contain.sh key ID | address IPV4 | secrets" ;;
esac

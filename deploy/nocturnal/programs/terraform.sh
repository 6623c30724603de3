#!/bin/bash
# Applies the Terraform configuration of the active region. That region must hold the configuration's state.

# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

directory=$(in_region "$TERRAFORM_DIRECTORY" "$ACTIVE")
export TF_DATA_DIR=$TEMPORARY TF_IN_AUTOMATION=1
terraform -chdir="$directory" init -input=false -no-color -lockfile=readonly
terraform -chdir="$directory" apply -input=false -no-color -lock-timeout=1m -auto-approve
echo "$ACTIVE is as Terraform describes it"

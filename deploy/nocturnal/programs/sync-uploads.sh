#!/bin/bash
# Copies the uploads that S3 hasn't replicated yet into the active region's bucket. It deletes nothing.

# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

aws s3 sync --only-show-errors --source-region "$STANDBY" \
    "s3://$(in_region "$UPLOAD_BUCKET" "$STANDBY")" "s3://$(in_region "$UPLOAD_BUCKET" "$ACTIVE")" ||
    fail "can't copy the uploads of $STANDBY: run region-is-back when that region works"
echo "$ACTIVE has the uploads of $STANDBY"

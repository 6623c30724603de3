#!/bin/bash
# Replaces collections by those of a backup, then counts their documents on the server.
#
# Usage: restore.sh production|scratch YYYYMMDD_HHMMSS|latest [COLLECTION]
#
# secrets/mongo-production.yaml and secrets/mongo-scratch.yaml name the servers. The program changes nothing
# until the backup has passed its checksum. Collections that the backup lacks stay as they are.

# shellcheck source-path=SCRIPTDIR source=common.sh
. "$(dirname "$0")/common.sh"

[ $# -ge 2 ] || fail "usage: restore.sh production|scratch YYYYMMDD_HHMMSS|latest [COLLECTION]"
server=$ETC/secrets/mongo-$1.yaml
archive=mongo_$2.tar.gz
only=${3:-}
folder=s3://$(in_region "$BACKUP_BUCKET" "$ACTIVE")/backups

if [ "$2" = latest ]; then
    archive=$(aws s3 ls "$folder/" | grep -Eo 'mongo_[0-9_]+\.tar\.gz$' | sort | tail -n 1) ||
        fail "found no backup in $folder"
fi
cd "$TEMPORARY"
for file in "$archive.sha256" "$archive"; do
    aws s3 cp --only-show-errors "$folder/$file" "$file" || fail "can't download $folder/$file"
done
sha256sum --check --quiet "$archive.sha256" || fail "$archive is damaged: choose another backup"
mkdir dump
tar -xzf "$archive" -C dump
awk -v only="$only" 'only == "" || $2 == only' dump/counts >wanted
[ -s wanted ] || fail "$archive has no collection $only"
rm dump/counts

# Without --stopOnError, mongorestore exits with 0 also when the server has refused documents.
mongorestore --config "$server" --nsInclude "$DATABASE.${only:-*}" --drop --stopOnError --dir dump

total=0
while read -r count collection; do
    found=$(mongoexport --config "$server" --quiet --db "$DATABASE" --collection "$collection" --fields _id | wc -l)
    [ "$found" -eq "$count" ] || fail "$collection has $found documents, the backup has $count: does a writer run?"
    total=$((total + found))
done <wanted
echo "$total documents restored from $archive, and counted"

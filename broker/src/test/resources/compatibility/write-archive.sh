#!/usr/bin/env bash
# Writes level-LEVEL.zip, a data directory for OldDataDirectoryTest: level 4 by commit d798c71e, level 8 by 9c266aed.
# Usage: write-archive.sh PATH/TO/THAT/VERSION/bin/balsa LEVEL. An archive must never be rewritten by a later version.
set -euo pipefail
balsa=$1
archive=$(cd "$(dirname "$0")" && pwd)/level-${2:?give the feature level of that version}.zip
work=$(mktemp -d)
cd "$work"
export BALSA_BOOTSTRAP=127.0.0.1:21092
printf '%s\n' node.id=1 log.dir=data listener=$BALSA_BOOTSTRAP peer.listener=127.0.0.1:21192 \
  controller.quorum.voters=1@127.0.0.1:21192 journal.file.bytes=4MiB journal.files=4 \
  offsets.topic.num.partitions=1 transaction.state.log.num.partitions=1 > server.properties

start() { "$balsa" server start -c server.properties >> server.log 2>&1 & server=$!; until "$balsa" cluster health; do :; done; }
trap 'kill -9 $server ${producer:-} 2> /dev/null || true; rm -rf "$work"' EXIT

# Usage: begin TOPIC VALUE. Returns once the value is in the log; its transaction lasts as long as $producer.
begin() {
  rm -f input && mkfifo input
  "$balsa" produce "$1" --transactional-id "$2" -X transaction.timeout.ms=900000 < input & producer=$!
  exec 3> input
  echo "$2" >&3
  until "$balsa" consume "$1" --from earliest --until-end --isolation-level read_uncommitted | grep -x "$2"; do :; done
}
abort() { begin "$1" aborted; kill $producer; wait $producer || true; }

# A clean stop puts this part into segments and RocksDB.
start
"$balsa" topic create orders --partitions 1 --config retention.ms=-1
"$balsa" topic create empty --partitions 1
"$balsa" topic create trimmed --partitions 1 --config retention.ms=-1 --config segment.bytes=1048576
seq 1 3 | "$balsa" produce orders
"$balsa" consume orders --group billing --from earliest --max-records 2
echo committed | "$balsa" produce orders --transactional-id committed
abort orders
# Deleting a segment writes a producer snapshot, here of version 2 because of the aborted transaction.
for _ in $(seq 8); do printf '%0200000d\n' 0; done | "$balsa" produce trimmed
abort trimmed
echo kept | "$balsa" produce trimmed
"$balsa" topic delete-records trimmed --partition 0 --before 8 --yes
while [[ -e data/topics/trimmed-0/00000000000000000000.log ]]; do sleep 1; done
"$balsa" broker drain 1 --force
kill $server
wait $server || true

# A crash leaves this part to journal replay, with one transaction open.
start
begin orders open
echo last | "$balsa" produce orders
kill -9 $server $producer
wait $server || true

# RocksDB's diagnostic files name the machine and are not needed to open the database.
rm -rf data/state/LOG* data/state/OPTIONS* data/*reserve*
jar --create --no-manifest --file "$archive" -C data .

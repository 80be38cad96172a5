#!/usr/bin/env bash
# Writes level-1.zip, a data directory of the last version without feature levels (commit c4d96ff).
# Usage: level-1.sh PATH/TO/THAT/VERSION/bin/balsa. The archive must never be rewritten by a later version.
set -euo pipefail
balsa=$1
archive=$(cd "$(dirname "$0")" && pwd)/level-1.zip
work=$(mktemp -d)
cd "$work"
export BALSA_BOOTSTRAP=127.0.0.1:19092
printf '%s\n' node.id=1 log.dir=data listener=$BALSA_BOOTSTRAP peer.listener=127.0.0.1:19192 \
  journal.file.bytes=4MiB journal.files=4 segment.bytes=64MiB > server.properties
incarnation=00000000-0000-0007-0000-000000000001
"$balsa" server format -c server.properties --cluster-id level-1 --incarnation $incarnation \
  --controllers 1@127.0.0.1:19192:$incarnation

start() { "$balsa" server start -c server.properties >> server.log 2>&1 & server=$!; until "$balsa" cluster health | grep '1 brokers'; do :; done; }
trap 'kill -9 $server 2> /dev/null || true; rm -rf "$work"' EXIT

# A clean stop puts this part into segments and RocksDB.
start
"$balsa" topic create orders --partitions 1 --config retention.ms=-1
"$balsa" topic create large --partitions 1 --config retention.ms=-1
echo first | "$balsa" produce orders
seq 1 9 | "$balsa" produce orders
"$balsa" consume orders --group billing --from earliest --max-records 4
# Type 11 is written only after a checkpoint, so fill the journal.
for _ in $(seq 80); do printf '%0200000d\n' 0; done | "$balsa" produce large
kill $server
wait $server || true

# A crash leaves this part to journal replay. The large record is journal record type 11.
start
echo last | "$balsa" produce orders
printf '%0200000d\n' 0 | "$balsa" produce large
kill -9 $server
wait $server || true

# RocksDB's diagnostic files name the machine and are not needed to open the database.
rm -rf data/state/LOG* data/state/OPTIONS* data/*reserve*
jar --create --no-manifest --file "$archive" -C data .

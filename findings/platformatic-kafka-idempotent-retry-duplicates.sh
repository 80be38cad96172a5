#!/usr/bin/env bash
# @platformatic/kafka 2.15.0 against Kafka 4.4.0: with idempotent: true, a retry doubles a record if five other sends
# have passed it. A broker remembers a producer's last five batches, so it refuses the retry as out of order. The
# producer then takes a new producer id, and writes the record again. docs/guides/kafka-clients.md warns of this.
#
# Output seen:
#   5 concurrent sends resolve; records written: 5
#   6 concurrent sends resolve; records written: 7
#
# Needs a JDK 17 or newer, Maven, Node.js 24.6 or newer, and three free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19885}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
work=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || { kill -9 "$broker"; wait || true; } 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"

npm install --silent --prefix "$work" @platformatic/kafka@2.15.0 >&2
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.4.0</version></dependency>
  </dependencies>
</project>
POM
mvn -B -ntp -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:build-classpath -Dmdep.outputFile=classpath >&2
run=("$java" -Xmx512m -XX:TieredStopAtLevel=1 -cp "$(cat classpath)")

# Clients reach the broker through a proxy on the first port.
cat > kafka.properties <<PROPERTIES
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:$((port + 2))
listeners=PLAINTEXT://127.0.0.1:$((port + 1)),CONTROLLER://127.0.0.1:$((port + 2))
advertised.listeners=PLAINTEXT://127.0.0.1:$port
controller.listener.names=CONTROLLER
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
log.dirs=$work/data
PROPERTIES
"${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c kafka.properties > format.log 2>&1
"${run[@]}" kafka.Kafka kafka.properties > kafka.log 2>&1 &
broker=$!

cat > finding.mjs <<'JS'
import { connect, createServer } from 'node:net';
import { Admin, Producer, stringSerializers } from '@platformatic/kafka';
const port = Number(process.argv[2]);
let fail = false;
createServer(client => {
  const broker = connect(port + 1, '127.0.0.1');
  const close = () => [client, broker].forEach(socket => socket.destroy());
  [client, broker].forEach(socket => socket.on('error', close).on('close', close));
  let version;
  client.on('data', bytes => {
    if (fail && bytes.includes('payload')) [fail, version] = [false, bytes.readInt16BE(6)];
    broker.write(bytes);
  });
  broker.on('data', bytes => {
    // The write has succeeded. Its response becomes REQUEST_TIMED_OUT, as if the followers had been slow.
    if (version) bytes.writeInt16BE(7, version < 13 ? 17 : 31);
    version = undefined;
    client.write(bytes);
  });
}).listen(port, '127.0.0.1');

const options = { clientId: 'c', bootstrapBrokers: [`127.0.0.1:${port}`], retries: 100 };
await new Admin(options).createTopics({ topics: ['t'], partitions: 1, replicas: 1 });
const producer = new Producer({ ...options, serializers: stringSerializers, idempotent: true, retryDelay: 3000 });
const send = async () => (await producer.send({ messages: [{ topic: 't', value: 'payload' }] })).offsets[0].offset;
for (const count of [5, 6]) {
  const before = await send();
  fail = true;
  await Promise.all(Array.from({ length: count }, send));
  console.log(`${count} concurrent sends resolve; records written: ${(await send()) - before - 1n}`);
}
process.exit();
JS
timeout 180 node finding.mjs "$port" | tee seen
diff seen - <<'EXPECTED'
5 concurrent sends resolve; records written: 5
6 concurrent sends resolve; records written: 7
EXPECTED

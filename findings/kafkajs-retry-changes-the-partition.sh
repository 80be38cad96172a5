#!/usr/bin/env bash
# kafkajs 2.2.4 against Kafka 4.4.0: with idempotent: true, one lost response doubles a record and loses another, even if
# each send is awaited. The retry runs the partitioner again, so a record without a key goes to another partition. The
# sequence number of the first partition has been taken back, so the broker takes that partition's next record for a
# repetition, and acknowledges it without writing it. docs/guides/kafka-clients.md warns of this.
#
# Output seen:
#   key=null: both sends resolve; the topic holds first first
#   key=k: both sends resolve; the topic holds first second
#
# Needs a JDK 17 or newer, Maven, Node.js, and three free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19885}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
work=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || { kill -9 "$broker"; wait || true; } 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"

npm install --silent --prefix "$work" kafkajs@2.2.4 >&2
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
import kafkajs from 'kafkajs';
const port = Number(process.argv[2]);
let lose = false;
createServer(client => {
  const broker = connect(port + 1, '127.0.0.1');
  const close = () => [client, broker].forEach(socket => socket.destroy());
  [client, broker].forEach(socket => socket.on('error', close).on('close', close));
  let hit = false;
  client.on('data', bytes => {
    if (lose && bytes.includes('first')) [lose, hit] = [false, true];
    broker.write(bytes);
  });
  broker.on('data', bytes => (hit ? close() : client.write(bytes)));
}).listen(port, '127.0.0.1');

const retry = { retries: 100, maxRetryTime: 1000 };
const kafka = new kafkajs.Kafka({ brokers: [`127.0.0.1:${port}`], logLevel: kafkajs.logLevel.NOTHING, retry });
const admin = kafka.admin();
await admin.connect();
for (const key of [null, 'k']) {
  const topic = `key-${key}`;
  await admin.createTopics({ topics: [{ topic, numPartitions: 2 }], waitForLeaders: false });
  await admin.fetchTopicOffsets(topic);
  const producer = kafka.producer({ idempotent: true, createPartitioner: kafkajs.Partitioners.DefaultPartitioner });
  await producer.connect();
  lose = true;
  for (const value of ['first', 'second']) await producer.send({ topic, messages: [{ key, value }] });

  const count = (await admin.fetchTopicOffsets(topic)).reduce((sum, { high }) => sum + Number(high), 0);
  const consumer = kafka.consumer({ groupId: topic });
  await consumer.subscribe({ topic, fromBeginning: true });
  const log = [];
  await new Promise(done => consumer.run({ eachMessage: async ({ message }) => log.push(message.value) === count && done() }));
  console.log(`key=${key}: both sends resolve; the topic holds ${log.join(' ')}`);
}
process.exit();
JS
timeout 180 node finding.mjs "$port" | tee seen
diff seen - <<'EXPECTED'
key=null: both sends resolve; the topic holds first first
key=k: both sends resolve; the topic holds first second
EXPECTED

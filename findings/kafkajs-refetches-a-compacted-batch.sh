#!/usr/bin/env bash
# kafkajs 2.2.4 against Kafka 4.4.0: the consumer ignores a batch's last offset. If compaction has removed the last
# records of a batch, and the next batch does not fit into the response, it fetches that batch again once for each
# removed offset. Balsa therefore omits a batch that has no record from the fetch offset on.
#
# Output seen, for a batch of the offsets 0 to 20 of which only the first has survived:
#   read the offsets 0,21,22 with 20 fetches that had only old records
#
# Needs a JDK 17 or newer, Maven, Node.js, and two free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-21875}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
work=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || { kill -9 "$broker"; wait "$broker" || true; } 2>/dev/null; rm -rf "$work"' EXIT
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

cat > server.properties <<PROPERTIES
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:$((port + 1))
listeners=PLAINTEXT://127.0.0.1:$port,CONTROLLER://127.0.0.1:$((port + 1))
controller.listener.names=CONTROLLER
log.dirs=$work/data
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
log.cleaner.backoff.ms=200
PROPERTIES
"${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c server.properties > format.log 2>&1
"${run[@]}" kafka.Kafka server.properties > server.log 2>&1 &
broker=$!

cat > finding.js <<'JS'
const { Kafka, Partitioners, logLevel } = require('kafkajs');
const kafka = new Kafka({ brokers: [process.argv[2]], logLevel: logLevel.NOTHING, retry: { retries: 30, maxRetryTime: 2000 } });

async function main() {
  const topic = 'table';
  const options = { 'cleanup.policy': 'compact', 'segment.ms': '60000', 'min.cleanable.dirty.ratio': '0' };
  const admin = kafka.admin();
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await admin.connect();
  await producer.connect();
  const configEntries = Object.entries(options).map(([name, value]) => ({ name, value }));
  await admin.createTopics({ topics: [{ topic, configEntries }], waitForLeaders: false });
  const send = (keys, ageMs) =>
    producer.send({ topic, messages: keys.map(key => ({ key, value: 'v'.repeat(1000), timestamp: Date.now() - ageMs })) });
  await send(['kept', ...Array(20).fill('changed')], 600_000);
  await send(['changed'], 600_000);
  // This record is so much newer that it closes the segment.
  await send(['last'], 0);

  // Repeats the read until one has begun after the compaction.
  for (let attempt = 0; ; attempt++) {
    const consumer = kafka.consumer({ groupId: `readers-${attempt}`, maxWaitTimeInMs: 200, maxBytesPerPartition: 1500 });
    const offsets = [];
    let useless = 0;
    consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => (useless += payload.batchSize === 0));
    await consumer.subscribe({ topic, fromBeginning: true });
    await new Promise(finish =>
      consumer.run({ eachMessage: async ({ message }) => offsets.push(message.offset) && message.offset === '22' && finish() }));
    await consumer.disconnect();
    if (!offsets.includes('1')) {
      console.log(`read the offsets ${offsets} with ${useless} fetches that had only old records`);
      process.exit();
    }
  }
}
main();
JS
timeout 120 node finding.js "127.0.0.1:$port" | tee seen
diff seen - <<'EXPECTED'
read the offsets 0,21,22 with 20 fetches that had only old records
EXPECTED

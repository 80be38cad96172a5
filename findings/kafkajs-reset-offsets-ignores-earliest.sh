#!/usr/bin/env bash
# kafkajs 2.2.4 against Kafka 4.4.0: admin.resetOffsets({earliest: true}) does not make a group start at the beginning.
# It commits -2, or -1 for the end, instead of looking the offset up. The consumer takes both for "no offset" and then
# follows its own fromBeginning, so it can do the opposite of the reset. admin.setOffsets with a real offset works.
# Balsa stores a negative offset as Kafka does.
#
# Output seen, with the records a, b and c in the topic and d written after the consumer's first fetch:
#   earliest=true stores -2; fromBeginning=false reads d
#   earliest=false stores -1; fromBeginning=true reads abcd
#
# Needs a JDK 17 or newer, Maven, Node.js, and two free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19875}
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
PROPERTIES
"${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c server.properties > format.log 2>&1
"${run[@]}" kafka.Kafka server.properties > server.log 2>&1 &
broker=$!

cat > finding.js <<'JS'
const { Kafka, Partitioners, logLevel } = require('kafkajs');
const kafka = new Kafka({ brokers: [process.argv[2]], logLevel: logLevel.NOTHING, retry: { retries: 30, maxRetryTime: 2000 } });

async function main() {
  const admin = kafka.admin();
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await admin.connect();
  await producer.connect();
  for (const earliest of [true, false]) {
    const topic = `earliest-${earliest}`;
    const groupId = topic;
    const send = values => producer.send({ topic, messages: values.map(value => ({ value })) });
    await admin.createTopics({ topics: [{ topic }], waitForLeaders: false });
    await send(['a', 'b', 'c']);
    await admin.resetOffsets({ groupId, topic, earliest });
    const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [topic] });

    const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 200 });
    const fetched = new Promise(resolve => consumer.on(consumer.events.FETCH, resolve));
    await consumer.subscribe({ topic, fromBeginning: !earliest });
    let read = '';
    let finish;
    const finished = new Promise(resolve => (finish = resolve));
    await consumer.run({ eachMessage: async ({ message }) => (read += message.value).endsWith('d') && finish() });
    await fetched;
    await send(['d']);
    await finished;
    await consumer.disconnect();
    console.log(`earliest=${earliest} stores ${partitions[0].offset}; fromBeginning=${!earliest} reads ${read}`);
  }
  process.exit();
}
main();
JS
timeout 120 node finding.js "127.0.0.1:$port" | tee seen
diff seen - <<'EXPECTED'
earliest=true stores -2; fromBeginning=false reads d
earliest=false stores -1; fromBeginning=true reads abcd
EXPECTED

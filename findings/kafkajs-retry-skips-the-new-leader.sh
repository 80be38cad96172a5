#!/usr/bin/env bash
# kafkajs 2.2.4 against Kafka 4.4.0: send() can resolve although a record was never written, with acks=all and also with
# idempotent: true. One call writes to two brokers. The first accepts its part, and the second responds that the first
# now leads its partition. The retry leaves out every broker that has responded already, so that part is not sent again.
# The only sign is that the result lists fewer partitions. docs/guides/kafka-clients.md warns of this.
#
# Output seen, after one send of two records to the partitions 0 and 1:
#   idempotent=false: send resolves for partitions 0; records written: 1 0
#   idempotent=true: send resolves for partitions 0; records written: 1 0
#
# Needs a JDK 17 or newer, Maven, Node.js, and three free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19885}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
work=$(mktemp -d)
brokers=()
trap '[[ ${#brokers[@]} -eq 0 ]] || { kill -9 "${brokers[@]}"; wait || true; } 2>/dev/null; rm -rf "$work"' EXIT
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

for id in 1 2; do
  roles=broker listeners=PLAINTEXT://127.0.0.1:$((port + id))
  if [[ $id == 1 ]]; then roles+=,controller listeners+=,CONTROLLER://127.0.0.1:$port; fi
  cat > $id.properties <<PROPERTIES
process.roles=$roles
node.id=$id
controller.quorum.voters=1@127.0.0.1:$port
listeners=$listeners
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
log.dirs=$work/data$id
PROPERTIES
  "${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c $id.properties > format.log 2>&1
  "${run[@]}" kafka.Kafka $id.properties > $id.log 2>&1 &
  brokers+=($!)
done

cat > finding.js <<'JS'
const { setTimeout: pause } = require('node:timers/promises');
const { Kafka, Partitioners, logLevel } = require('kafkajs');
const kafka = new Kafka({ brokers: [process.argv[2]], logLevel: logLevel.NOTHING, retry: { retries: 30, maxRetryTime: 2000 } });

async function until(condition) {
  while (!(await condition())) await pause(200);
}

async function main() {
  const admin = kafka.admin();
  await admin.connect();
  await until(async () => (await admin.describeCluster()).brokers.length === 2);
  for (const idempotent of [false, true]) {
    const topic = `idempotent-${idempotent}`;
    const replicaAssignment = [{ partition: 0, replicas: [1] }, { partition: 1, replicas: [2] }];
    const ends = async () => (await admin.fetchTopicOffsets(topic)).sort((a, b) => a.partition - b.partition).map(each => +each.high);
    const send = async partitions => producer.send({ topic, acks: -1, messages: partitions.map(partition => ({ partition, value: 'x' })) });
    await admin.createTopics({ topics: [{ topic, replicaAssignment }], waitForLeaders: false });
    // A long first backoff, so that the first broker's response always arrives before the retry.
    const producer = kafka.producer({ idempotent, createPartitioner: Partitioners.DefaultPartitioner, retry: { initialRetryTime: 1000 } });
    await producer.connect();
    await send([0]);
    await send([1]);

    await admin.alterPartitionReassignments({ topics: [{ topic, partitionAssignment: [{ partition: 1, replicas: [1] }] }] });
    await until(async () => (await admin.listPartitionReassignments({})).topics.length === 0);
    // The old leader learns of the move from the controller, which no client can observe.
    await pause(3000);
    const before = await ends();
    const resolved = (await send([0, 1])).map(each => each.partition);
    const written = (await ends()).map((end, partition) => end - before[partition]);
    console.log(`idempotent=${idempotent}: send resolves for partitions ${resolved.join(' ')}; records written: ${written.join(' ')}`);
  }
  process.exit();
}
main();
JS
timeout 180 node finding.js "127.0.0.1:$((port + 1))" | tee seen
diff seen - <<'EXPECTED'
idempotent=false: send resolves for partitions 0; records written: 1 0
idempotent=true: send resolves for partitions 0; records written: 1 0
EXPECTED

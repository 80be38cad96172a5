#!/usr/bin/env bash
# @platformatic/kafka 2.15.0 against Kafka 4.4.0: the constructor of Producer accepts and validates acks, but send() does
# not use it. Unless the producer is idempotent or the call repeats the option, the request has acks=1, so a failover
# can lose an acknowledged record. docs/guides/kafka-clients.md warns of this.
#
# Output seen:
#   acks: -1 in the constructor: the request has acks=1
#   acks: -1 in send: the request has acks=-1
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
let acks;
createServer(client => {
  const broker = connect(port + 1, '127.0.0.1');
  const close = () => [client, broker].forEach(socket => socket.destroy());
  [client, broker].forEach(socket => socket.on('error', close).on('close', close));
  client.on('data', bytes => {
    // A Produce request has acks after the client id "c", the header's tagged fields and a null transactional id.
    if (bytes.includes('payload')) acks = bytes.readInt16BE(17);
    broker.write(bytes);
  });
  broker.pipe(client);
}).listen(port, '127.0.0.1');

const options = { clientId: 'c', bootstrapBrokers: [`127.0.0.1:${port}`], retries: 100 };
await new Admin(options).createTopics({ topics: ['t'], partitions: 1, replicas: 1 });
const producer = new Producer({ ...options, serializers: stringSerializers, acks: -1 });
const messages = [{ topic: 't', value: 'payload' }];
await producer.send({ messages });
console.log(`acks: -1 in the constructor: the request has acks=${acks}`);
await producer.send({ messages, acks: -1 });
console.log(`acks: -1 in send: the request has acks=${acks}`);
process.exit();
JS
timeout 180 node finding.mjs "$port" | tee seen
diff seen - <<'EXPECTED'
acks: -1 in the constructor: the request has acks=1
acks: -1 in send: the request has acks=-1
EXPECTED

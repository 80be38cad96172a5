#!/usr/bin/env bash
# Kafka 4.4.0 does not upgrade a running group of librdkafka 2.14.1 to KIP-848 if it uses the built-in assignor
# cooperative-sticky. Its assignments have user data, which Kafka takes for the sign of a custom assignor. The new
# consumer gets no partitions, and its poll returns no error. Balsa upgrades such a group (MixedGroupTest).
#
# Output seen, with the last line from the broker's log:
#   range: shares the partitions
#   cooperative-sticky: no error and 0 partitions after 30 s
#   Cannot upgrade classic group cooperative-sticky to consumer group: userData from a custom assignor would be lost.
#
# Needs a JDK 17 or newer, Maven, micromamba, and two free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19931}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
work=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || { kill -9 "$broker"; wait "$broker" || true; } 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"

micromamba create -q -y -p "$work/env" -c conda-forge librdkafka=2.14.1 python-confluent-kafka=2.14.0 >&2
cat > pom.xml <<'POM'
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>example</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>4.4.0</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-simple</artifactId><version>1.7.36</version></dependency>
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
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
log.dirs=$work/data
PROPERTIES
"${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c server.properties > format.log 2>&1 || { cat format.log >&2; exit 1; }
"${run[@]}" kafka.Kafka server.properties > server.log 2>&1 &
broker=$!
until grep -q 'Kafka Server started' server.log; do
  kill -0 "$broker" || { tail server.log >&2; exit 1; }
  sleep 0.5
done

cat > upgrade.py <<'PYTHON'
import sys, time
from confluent_kafka import Consumer
from confluent_kafka.admin import AdminClient, NewTopic

base = {"bootstrap.servers": f"127.0.0.1:{sys.argv[1]}", "log_level": 0}
admin = AdminClient(base)
admin.create_topics([NewTopic("events", 6, 1)])["events"].result()

def add(members, options):
    members.append(Consumer(base | options))
    members[-1].subscribe(["events"])
    deadline = time.time() + 30
    while any(len(member.assignment()) != 6 // len(members) for member in members):
        if time.time() > deadline:
            return f"no error and {len(members[-1].assignment())} partitions after 30 s"
        for member in members:
            event = member.poll(0.1)
            if event is not None and event.error():
                return "rejected: " + event.error().str()
    return "shares the partitions"

for assignor in ["range", "cooperative-sticky"]:
    members = []
    for _ in range(2):
        assert add(members, {"group.id": assignor, "partition.assignment.strategy": assignor}).startswith("shares")
    print(assignor + ":", add(members, {"group.id": assignor, "group.protocol": "consumer"}), flush=True)
    for member in members:
        member.close()
PYTHON
{
  env/bin/python upgrade.py "$port"
  grep -m 1 -o 'Cannot upgrade.*' server.log
} | tee seen
diff - seen <<'EXPECTED'
range: shares the partitions
cooperative-sticky: no error and 0 partitions after 30 s
Cannot upgrade classic group cooperative-sticky to consumer group: userData from a custom assignor would be lost.
EXPECTED

#!/usr/bin/env bash
# kafka-clients 4.4.0, classic group protocol: commitSync with no offsets can return before the callback of an earlier
# commitAsync has run. It waits for commits in flight, but not for one that is still waiting for the coordinator to be
# found. Earlier Javadoc of KafkaConsumer.commitSync promised without condition that such callbacks have run.
# Found by system-tests/differential. Balsa's consumer waits in both cases.
#
# Output seen:
#   coordinator unknown: callback ran = false
#   coordinator known: callback ran = true
#
# Needs a JDK 17 or newer, Maven, and two free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19871}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
work=$(mktemp -d)
broker=
trap '[[ -z $broker ]] || { kill -9 "$broker"; wait "$broker" || true; } 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"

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
PROPERTIES
"${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c server.properties > format.log 2>&1
"${run[@]}" kafka.Kafka server.properties > server.log 2>&1 &
broker=$!

cat > Finding.java <<'JAVA'
import java.util.*;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

public class Finding {
    public static void main(String[] args) throws Exception {
        Map<String, Object> options = Map.of("bootstrap.servers", args[0], "group.id", "g", "enable.auto.commit", false);
        try (Admin admin = Admin.create(options)) {
            admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
        }
        TopicPartition partition = new TopicPartition("t", 0);
        for (boolean known : new boolean[] {false, true}) {
            try (var consumer = new KafkaConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
                if (known) {
                    consumer.committed(Set.of(partition));
                }
                AtomicBoolean ran = new AtomicBoolean();
                consumer.commitAsync(Map.of(partition, new OffsetAndMetadata(0)), (offsets, failure) -> ran.set(true));
                consumer.commitSync(Map.of());
                System.out.println("coordinator " + (known ? "known" : "unknown") + ": callback ran = " + ran);
            }
        }
    }
}
JAVA
"${run[@]}" Finding.java "127.0.0.1:$port" > seen 2> client.log || { cat client.log >&2; exit 1; }
cat seen
diff - seen <<'EXPECTED'
coordinator unknown: callback ran = false
coordinator known: callback ran = true
EXPECTED

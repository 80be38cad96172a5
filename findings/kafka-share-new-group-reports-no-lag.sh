#!/usr/bin/env bash
# Kafka 4.4.0: listShareGroupOffsets maps a partition of a new share group to null, although the group has fixed its start
# (share.auto.offset.reset=latest) and even holds a record. A lag appears once it accepts that record.
#
# Output seen:
#   after empty fetches: no offset or lag
#   holding offset 3: no offset or lag
#   after accepting it: lag 0
#
# Needs a JDK 17 or newer, Maven, and two free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19893}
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
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
share.coordinator.state.topic.num.partitions=1
group.share.min.heartbeat.interval.ms=500
group.share.heartbeat.interval.ms=500
PROPERTIES
"${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c server.properties > format.log 2>&1
"${run[@]}" kafka.Kafka server.properties > server.log 2>&1 &
broker=$!

cat > Finding.java <<'JAVA'
import java.time.Duration;
import java.util.*;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

public class Finding {
    public static void main(String[] args) throws Exception {
        Map<String, Object> options = new HashMap<>(Map.of("bootstrap.servers", args[0], "linger.ms", 10_000));
        try (Admin admin = Admin.create(options);
                var producer = new KafkaProducer<>(options, new StringSerializer(), new StringSerializer())) {
            admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
            for (int i = 0; i < 3; i++) {
                producer.send(new ProducerRecord<>("t", "job"));
            }
            producer.flush();
            options.put("group.id", "g");
            Callable<String> state = () -> {
                var found = admin.listShareGroupOffsets(Map.of("g", new ListShareGroupOffsetsSpec()))
                        .partitionsToOffsetInfo("g").get().get(new TopicPartition("t", 0));
                return found == null ? "no offset or lag" : "lag " + found.lag().get();
            };
            try (var consumer = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(List.of("t"));
                while (consumer.metrics().values().stream().noneMatch(metric ->
                        metric.metricName().name().equals("fetch-total") && (double) metric.metricValue() >= 5)) {
                    consumer.poll(Duration.ofMillis(200));
                }
                System.out.println("after empty fetches: " + state.call());
                producer.send(new ProducerRecord<>("t", "new"));
                producer.flush();
                long offset = consumer.poll(Duration.ofSeconds(60)).iterator().next().offset();
                System.out.println("holding offset " + offset + ": " + state.call());
                consumer.commitSync();
                System.out.println("after accepting it: " + state.call());
            }
        }
    }
}
JAVA
timeout 120 "${run[@]}" Finding.java "127.0.0.1:$port" > seen 2> client.log || { cat client.log >&2; exit 1; }
cat seen
diff - seen <<'EXPECTED'
after empty fetches: no offset or lag
holding offset 3: no offset or lag
after accepting it: lag 0
EXPECTED

#!/usr/bin/env bash
# Kafka 4.4.0: with share.acquire.mode=record_limit, the broker limits the records that it locks, but sends their whole
# batch each time. With max.poll.records=1, a batch of 15 records crosses the network 15 times. Balsa sends only the
# locked records.
#
# Output seen:
#   batch_optimized: received 1 times the size of the batch
#   record_limit: received 15 times the size of the batch
#
# Needs a JDK 17 or newer, Maven, and two free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19885}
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
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

public class Finding {
    public static void main(String[] args) throws Exception {
        Map<String, Object> options = new HashMap<>(Map.of("bootstrap.servers", args[0], "linger.ms", 10_000));
        try (Admin admin = Admin.create(options);
                var producer = new KafkaProducer<>(options, new StringSerializer(), new StringSerializer())) {
            admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).all().get();
            for (int i = 0; i < 15; i++) {
                producer.send(new ProducerRecord<>("t", "x".repeat(1_000)));
            }
            producer.flush();
            for (String mode : List.of("batch_optimized", "record_limit")) {
                set(admin, mode, "share.auto.offset.reset", "earliest");
                options.putAll(Map.of("group.id", mode, "share.acquire.mode", mode, "max.poll.records", 1));
                try (var consumer = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
                    consumer.subscribe(List.of("t"));
                    for (int received = 0; received < 15; ) {
                        received += consumer.poll(Duration.ofSeconds(60)).count();
                    }
                    double bytes = consumer.metrics().values().stream()
                            .filter(metric -> metric.metricName().name().equals("incoming-byte-total"))
                            .mapToDouble(metric -> (double) metric.metricValue()).max().orElseThrow();
                    System.out.println(mode + ": received " + (int) (bytes / 15_000) + " times the size of the batch");
                }
            }
        }
    }

    static void set(Admin admin, String group, String name, String value) throws Exception {
        var change = new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
        admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, group), List.of(change))).all().get();
    }
}
JAVA
timeout 120 "${run[@]}" Finding.java "127.0.0.1:$port" > seen 2> client.log || { cat client.log >&2; exit 1; }
cat seen
diff - seen <<'EXPECTED'
batch_optimized: received 1 times the size of the batch
record_limit: received 15 times the size of the batch
EXPECTED

#!/usr/bin/env bash
# kafka-clients 4.4.0: with share.acquire.mode=record_limit, a share consumer fetches from one broker at a time, and waits
# out fetch.max.wait.ms at an idle broker while another has a backlog. Here one of two brokers has six records, each in
# its own batch. Balsa shortens the wait of such fetches.
#
# Output seen:
#   batch_optimized: 0 of the last 4 polls took fetch.max.wait.ms
#   record_limit: 4 of the last 4 polls took fetch.max.wait.ms
#
# Needs a JDK 17 or newer, Maven, and three free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19887}
java=${JAVA_HOME:+$JAVA_HOME/bin/}java
work=$(mktemp -d)
brokers=()
trap 'for pid in "${brokers[@]}"; do kill -9 "$pid" && wait "$pid" || true; done 2>/dev/null; rm -rf "$work"' EXIT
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
cat server.properties - > second.properties <<PROPERTIES
process.roles=broker
node.id=2
listeners=PLAINTEXT://127.0.0.1:$((port + 2))
log.dirs=$work/second
PROPERTIES
for node in server second; do
  "${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c $node.properties > format.log 2>&1
  "${run[@]}" kafka.Kafka $node.properties > $node.log 2>&1 &
  brokers+=($!)
done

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
            while (admin.describeCluster().nodes().get().size() < 2) {
                Thread.sleep(100);
            }
            admin.createTopics(List.of(new NewTopic("t", Map.of(0, List.of(1), 1, List.of(2))))).all().get();
            for (int i = 0; i < 6; i++) {
                producer.send(new ProducerRecord<>("t", 0, null, "job"));
                producer.flush();
            }
            for (String mode : List.of("batch_optimized", "record_limit")) {
                set(admin, mode, "share.auto.offset.reset", "earliest");
                options.putAll(Map.of("group.id", mode, "share.acquire.mode", mode, "max.poll.records", 1, "fetch.max.wait.ms", 3_000));
                try (var consumer = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
                    consumer.subscribe(List.of("t"));
                    int waits = 0;
                    for (int i = 0; i < 6; i++) {
                        long start = System.nanoTime();
                        consumer.poll(Duration.ofSeconds(60)).iterator().next();
                        // The first polls also join the group and open the sessions.
                        waits += i >= 2 && System.nanoTime() - start > 2_500_000_000L ? 1 : 0;
                        consumer.commitSync();
                    }
                    System.out.println(mode + ": " + waits + " of the last 4 polls took fetch.max.wait.ms");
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
batch_optimized: 0 of the last 4 polls took fetch.max.wait.ms
record_limit: 4 of the last 4 polls took fetch.max.wait.ms
EXPECTED

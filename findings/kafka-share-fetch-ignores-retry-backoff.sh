#!/usr/bin/env bash
# kafka-clients 4.4.0: a share consumer repeats a ShareFetch that has failed as a whole without waiting for
# retry.backoff.ms, and poll reports nothing. Here the broker has no share session left. The consumer has
# fetch.max.wait.ms=10.
#
# Output seen:
#   the consumer with the only session: 1 record
#   another, with a backoff of 1 s: 0 records, over 150 requests in 15 s
#
# Needs a JDK 17 or newer, Maven, and two free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19891}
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
group.share.max.share.sessions=1
group.share.max.size=1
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
            for (int i = 0; i < 1; i++) {
                producer.send(new ProducerRecord<>("t", "job"));
            }
            producer.flush();
            set(admin, "first", "share.auto.offset.reset", "earliest");
            set(admin, "second", "share.auto.offset.reset", "earliest");
            options.put("group.id", "first");
            try (var first = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
                first.subscribe(List.of("t"));
                System.out.println("the consumer with the only session: " + first.poll(Duration.ofSeconds(60)).count() + " record");
                options.putAll(Map.of("group.id", "second", "retry.backoff.ms", 1_000, "fetch.max.wait.ms", 10));
                try (var second = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
                    second.subscribe(List.of("t"));
                    int records = second.poll(Duration.ofSeconds(15)).count();
                    double requests = second.metrics().values().stream()
                            .filter(metric -> metric.metricName().name().equals("request-total"))
                            .mapToDouble(metric -> (double) metric.metricValue()).max().orElseThrow();
                    System.out.println("another, with a backoff of 1 s: " + records + " records, "
                            + (requests > 150 ? "over 150" : requests) + " requests in 15 s");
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
the consumer with the only session: 1 record
another, with a backoff of 1 s: 0 records, over 150 requests in 15 s
EXPECTED

#!/usr/bin/env bash
# Kafka 4.4.0, share groups: the broker makes a record's last delivery alone only within its partition. One poll still
# holds last deliveries from several partitions. An application that releases a whole poll when one record fails, as with
# a bulk insert, therefore loses good records of other partitions. Balsa sends a last delivery alone across partitions
# and brokers.
#
# Output seen:
#   same partition: good record stored = true
#   other partition: good record stored = false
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
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

public class Finding {
    public static void main(String[] args) throws Exception {
        System.out.println("same partition: good record stored = " + isStored(args[0], "same", 0));
        System.out.println("other partition: good record stored = " + isStored(args[0], "other", 1));
    }

    static boolean isStored(String address, String name, int partitionOfGoodRecord) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
            admin.createTopics(List.of(new NewTopic(name, 2, (short) 1))).all().get();
            var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, name), List.of(earliest))).all().get();
        }
        Map<String, Object> options = Map.of("bootstrap.servers", address, "group.id", name, "share.acknowledgement.mode", "explicit");
        try (var producer = new KafkaProducer<>(Map.<String, Object>of("bootstrap.servers", address, "linger.ms", 1000),
                        new StringSerializer(), new StringSerializer());
                var consumer = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
            // Both partitions must be assigned before the two records arrive, or one could be delivered earlier.
            consumer.subscribe(List.of(name));
            producer.send(new ProducerRecord<>(name, 0, null, "warm-up 0"));
            producer.send(new ProducerRecord<>(name, 1, null, "warm-up 1"));
            producer.flush();
            if (process(consumer, 2, 120).size() < 2) {
                throw new IllegalStateException("the consumer did not receive from both partitions");
            }
            // Lets a fetch in flight expire.
            Thread.sleep(2000);
            producer.send(new ProducerRecord<>(name, 0, null, "bad"));
            producer.send(new ProducerRecord<>(name, partitionOfGoodRecord, null, "good"));
            producer.flush();
            return process(consumer, 1, 20).contains("good");
        }
    }

    /** Stores each poll whole, or releases it whole if it holds the bad record. */
    static Set<String> process(ShareConsumer<String, String> consumer, int expected, int maxPolls) {
        Set<String> stored = new HashSet<>();
        for (int poll = 0; poll < maxPolls && stored.size() < expected; poll++) {
            var records = consumer.poll(Duration.ofSeconds(1));
            List<String> values = new ArrayList<>();
            records.forEach(record -> values.add(record.value()));
            boolean fails = values.contains("bad");
            if (!fails) {
                stored.addAll(values);
            }
            records.forEach(record -> consumer.acknowledge(record, fails ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT));
            consumer.commitSync();
        }
        return stored;
    }
}
JAVA
"${run[@]}" Finding.java "127.0.0.1:$port" > seen 2> client.log || { cat client.log >&2; exit 1; }
cat seen
diff - seen <<'EXPECTED'
same partition: good record stored = true
other partition: good record stored = false
EXPECTED

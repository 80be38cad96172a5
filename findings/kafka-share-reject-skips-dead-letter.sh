#!/usr/bin/env bash
# Kafka 4.4.0: a share group accepts errors.deadletterqueue.topic.name for a topic that does not exist. REJECT then
# succeeds and finishes the record without a dead letter, and creating the topic afterwards does not bring one. Balsa
# keeps a record unfinished until its dead letter is written.
#
# Output seen:
#   existing topic: REJECT succeeded = true, redelivered 0, lag 0, dead letters 1
#   missing topic: REJECT succeeded = true, redelivered 0, lag 0, dead letters 0
#
# Needs a JDK 17 or newer, Maven, and two free loopback ports from PORT on.
set -euo pipefail
port=${PORT:-19883}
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
import org.apache.kafka.common.TopicPartition;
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
            for (String group : List.of("existing", "missing")) {
                var topic = new NewTopic("dlq." + group, 1, (short) 1).configs(Map.of("errors.deadletterqueue.group.enable", "true"));
                if (group.equals("existing")) {
                    admin.createTopics(List.of(topic)).all().get();
                }
                set(admin, group, "share.auto.offset.reset", "earliest");
                set(admin, group, "errors.deadletterqueue.topic.name", topic.name());
                options.putAll(Map.of("group.id", group, "share.acknowledgement.mode", "explicit"));
                try (var consumer = new KafkaShareConsumer<>(options, new StringDeserializer(), new StringDeserializer())) {
                    consumer.subscribe(List.of("t"));
                    consumer.acknowledge(consumer.poll(Duration.ofSeconds(60)).iterator().next(), AcknowledgeType.REJECT);
                    System.out.print(group + " topic: REJECT succeeded = " + consumer.commitSync().values().iterator().next().isEmpty());
                    System.out.print(", redelivered " + consumer.poll(Duration.ofSeconds(3)).count());
                }
                System.out.print(", lag " + admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec()))
                        .partitionsToOffsetInfo(group).get().get(new TopicPartition("t", 0)).lag().get());
                if (group.equals("missing")) {
                    admin.createTopics(List.of(topic)).all().get();
                    Thread.sleep(10_000);
                }
                var letters = new TopicPartition(topic.name(), 0);
                System.out.println(", dead letters " + admin.listOffsets(Map.of(letters, OffsetSpec.latest())).all().get().get(letters).offset());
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
existing topic: REJECT succeeded = true, redelivered 0, lag 0, dead letters 1
missing topic: REJECT succeeded = true, redelivered 0, lag 0, dead letters 0
EXPECTED

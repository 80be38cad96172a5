#!/usr/bin/env bash
# Kafka 3.9.2: if message.timestamp.after.max.ms has the largest value, a topic enforces the deprecated
# message.timestamp.difference.max.ms in its place, although DescribeConfigs reports no limit. The value decides, and not
# whether it was set: setting "no limit" explicitly leaves the older limit in force, while any smaller value replaces it.
# Balsa's mirror therefore derives the limit from both options (TopicOptionsTest).
#
# Output seen, with a difference of one hour:
#   after.max.ms not set: described as 9223372036854775807, a timestamp of tomorrow is rejected
#   after.max.ms 9223372036854775807: described as 9223372036854775807, a timestamp of tomorrow is rejected
#   after.max.ms 172800000: described as 172800000, a timestamp of tomorrow is accepted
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
    <dependency><groupId>org.apache.kafka</groupId><artifactId>kafka_2.13</artifactId><version>3.9.2</version></dependency>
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
PROPERTIES
"${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c server.properties > format.log 2>&1
"${run[@]}" kafka.Kafka server.properties > server.log 2>&1 &
broker=$!

cat > Finding.java <<'JAVA'
import java.util.*;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.serialization.StringSerializer;

public class Finding {
    static final String AFTER = "message.timestamp.after.max.ms";

    public static void main(String[] args) throws Exception {
        Map<String, Object> options = Map.of("bootstrap.servers", args[0]);
        try (Admin admin = Admin.create(options);
                var producer = new KafkaProducer<>(options, new StringSerializer(), new StringSerializer())) {
            for (String after : List.of("not set", "" + Long.MAX_VALUE, "172800000")) {
                String topic = after.replace(' ', '-');
                var configs = new HashMap<>(Map.of("message.timestamp.difference.max.ms", "3600000"));
                if (!after.equals("not set")) {
                    configs.put(AFTER, after);
                }
                admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs))).all().get();
                String outcome = "accepted";
                try {
                    producer.send(new ProducerRecord<>(topic, 0, System.currentTimeMillis() + 86_400_000, "k", "v")).get();
                } catch (ExecutionException e) {
                    outcome = e.getCause() instanceof InvalidTimestampException ? "rejected" : e.toString();
                }
                var resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
                String described = admin.describeConfigs(List.of(resource)).all().get().get(resource).get(AFTER).value();
                System.out.println("after.max.ms " + after + ": described as " + described + ", a timestamp of tomorrow is " + outcome);
            }
        }
    }
}
JAVA
timeout 180 "${run[@]}" Finding.java "127.0.0.1:$port" > seen 2> client.log || { cat client.log server.log >&2; exit 1; }
cat seen
diff - seen <<'EXPECTED'
after.max.ms not set: described as 9223372036854775807, a timestamp of tomorrow is rejected
after.max.ms 9223372036854775807: described as 9223372036854775807, a timestamp of tomorrow is rejected
after.max.ms 172800000: described as 172800000, a timestamp of tomorrow is accepted
EXPECTED

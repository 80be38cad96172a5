#!/usr/bin/env bash
# Kafka 4.4.0: the response that opens a share session omits a requested partition, and has no error, if MaxWaitMs ends
# before the broker has loaded the group's state of it. Later, the same request lists the partition, without records.
#
# Output seen:
#   first fetch of the group: error NONE, partitions []
#   the same request later: error NONE, partitions [0 NONE]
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
# Makes the load, which writes the leader epoch, outlast the fetch on any machine.
share.coordinator.append.linger.ms=500
PROPERTIES
"${run[@]}" kafka.tools.StorageTool format -t AAAAAAAAAAAAAAAAAAAAAg -c server.properties > format.log 2>&1
"${run[@]}" kafka.Kafka server.properties > server.log 2>&1 &
broker=$!

cat > Finding.java <<'JAVA'
import java.io.*;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.*;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.*;

public class Finding {
    public static void main(String[] args) throws Exception {
        Uuid topic;
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + args[0]))) {
            topic = admin.createTopics(List.of(new NewTopic("t", 1, (short) 1))).topicId("t").get();
        }
        try (Socket socket = new Socket("127.0.0.1", Integer.parseInt(args[0]))) {
            String member = new Uuid(1, 1).toString();
            call(socket, new FindCoordinatorRequest.Builder(new FindCoordinatorRequestData().setKey("g")).build((short) 3));
            var join = new ShareGroupHeartbeatRequest.Builder(new ShareGroupHeartbeatRequestData()
                    .setGroupId("g").setMemberId(member).setSubscribedTopicNames(List.of("t"))).build((short) 1);
            ShareGroupHeartbeatResponseData.Assignment assignment;
            do {
                Thread.sleep(100);
                assignment = ((ShareGroupHeartbeatResponse) call(socket, join)).data().assignment();
            } while (assignment == null || assignment.topicPartitions().isEmpty());

            var wanted = new ShareFetchRequestData.FetchTopic().setTopicId(topic);
            wanted.partitions().add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(0));
            var data = new ShareFetchRequestData().setGroupId("g").setMemberId(member)
                    .setMaxWaitMs(1).setMinBytes(1).setMaxRecords(10).setBatchSize(10);
            data.topics().add(wanted);
            var fetch = new ShareFetchRequest.Builder(data).build((short) 2);
            String seen = describe(call(socket, fetch));
            System.out.println("first fetch of the group: " + seen);
            while (seen.endsWith("[]")) {
                seen = describe(call(socket, fetch));
            }
            System.out.println("the same request later: " + seen);
        }
    }

    static String describe(AbstractResponse response) {
        var data = ((ShareFetchResponse) response).data();
        return "error " + Errors.forCode(data.errorCode()) + ", partitions " + data.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .map(partition -> partition.partitionIndex() + " " + Errors.forCode(partition.errorCode())).toList();
    }

    static AbstractResponse call(Socket socket, AbstractRequest request) throws IOException {
        var header = new RequestHeader(request.apiKey(), request.version(), "finding", 1);
        ByteBuffer body = request.serializeWithHeader(header);
        socket.getOutputStream().write(ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array());
        var in = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
    }
}
JAVA
timeout 120 "${run[@]}" Finding.java "$port" > seen 2> client.log || { cat client.log >&2; exit 1; }
cat seen
diff - seen <<'EXPECTED'
first fetch of the group: error NONE, partitions []
the same request later: error NONE, partitions [0 NONE]
EXPECTED

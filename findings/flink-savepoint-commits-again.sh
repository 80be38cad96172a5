#!/usr/bin/env bash
# Flink 2.2.1 with flink-connector-kafka 5.0.0-2.2: a job with an exactly-once KafkaSink that was cleanly stopped with a savepoint
# cannot be restored on another Kafka 4.4.0 cluster. The stop has committed the last transaction, but the savepoint still lists it, and
# the restore commits it again with the first cluster's producer id. The job fails with InvalidPidMappingException. It runs once the
# sink has a new uid and its old state is ignored. Needs JDK 25 and Maven. Output:
#   first cluster: runs
#   first cluster, restored: runs
#   second cluster, restored: InvalidPidMappingException
#   second cluster, restored with a new uid: runs
set -euo pipefail
port=${PORT:-27950}
java=("${JAVA_HOME:+$JAVA_HOME/bin/}java" -XX:TieredStopAtLevel=1 -Xmx600m)
work=$(mktemp -d)
brokers=()
trap 'kill -9 "${brokers[@]}" || true; wait 2>/dev/null; rm -rf "$work"' EXIT
cd "$work"

# Takes the name of an Apache project, and pairs of an artifact and its version.
download() {
  {
    echo '<project><modelVersion>4.0.0</modelVersion><groupId>finding</groupId><artifactId>finding</artifactId><version>1</version><dependencies>'
    printf "<dependency><groupId>org.apache.$1</groupId><artifactId>%s</artifactId><version>%s</version></dependency>" "${@:2}"
    echo '</dependencies></project>'
  } >pom.xml
  mvn -B -q org.apache.maven.plugins:maven-dependency-plugin:3.9.0:copy-dependencies -DoutputDirectory="$1" >&2
}
download kafka kafka_2.13 4.4.0
download flink flink-connector-kafka 5.0.0-2.2 flink-connector-base 2.2.1 flink-clients 2.2.1

for own in "$port" $((port + 2)); do
  printf '%s\n' process.roles=broker,controller node.id=1 "controller.quorum.voters=1@127.0.0.1:$((own + 1))" "log.dirs=data-$own" \
    "listeners=PLAINTEXT://127.0.0.1:$own,CONTROLLER://127.0.0.1:$((own + 1))" controller.listener.names=CONTROLLER \
    transaction.state.log.{replication.factor,num.partitions,min.isr}=1 >"$own.properties"
  "${java[@]}" -cp 'kafka/*' kafka.tools.StorageTool format -t "cluster-$own" -c "$own.properties" &>"$own.log"
  "${java[@]}" -cp 'kafka/*' kafka.Kafka "$own.properties" &>"$own.log" &
  brokers+=($!)
done

cat >Finding.java <<'END'
import module java.base;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.*;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Finding {
    static volatile CompletableFuture<Void> flowing;

    public static void main(String[] args) throws Exception {
        String savepoint = run("first cluster", args[0], "sink", Map.of());
        var restore = Map.of("execution.state-recovery.path", savepoint, "execution.state-recovery.ignore-unclaimed-state", "true");
        run("first cluster, restored", args[0], "sink", restore);
        run("second cluster, restored", args[1], "sink", restore);
        run("second cluster, restored with a new uid", args[1], "new-sink", restore);
    }

    static String run(String name, String bootstrap, String uid, Map<String, String> restore) throws Exception {
        Configuration options = Configuration.fromMap(restore);
        Map.of("restart-strategy.type", "none", "jobmanager.bind-host", "127.0.0.1", "rest.bind-address", "127.0.0.1").forEach(options::setString);
        var environment = StreamExecutionEnvironment.createLocalEnvironment(1, options).enableCheckpointing(86_400_000);
        flowing = new CompletableFuture<>();
        environment.fromSequence(1, Long.MAX_VALUE - 1).uid("numbers").map(number -> {
            LockSupport.parkNanos(10_000_000);
            if (number % 200 == 0) flowing.complete(null);
            return number.toString();
        }).sinkTo(KafkaSink.<String>builder().setBootstrapServers(bootstrap)
                .setRecordSerializer(KafkaRecordSerializationSchema.builder().setTopic("numbers").setValueSerializationSchema(new SimpleStringSchema()).build())
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE).setTransactionalIdPrefix("job")
                .setProperty("transaction.timeout.ms", "900000").build()).uid(uid);
        var job = environment.executeAsync();
        try {
            CompletableFuture.anyOf(flowing, job.getJobExecutionResult()).get();
            String savepoint = job.stopWithSavepoint(false, Path.of("savepoints").toUri().toString(), SavepointFormatType.CANONICAL).get();
            IO.println(name + ": runs");
            return savepoint;
        } catch (ExecutionException e) {
            Throwable cause = e;
            while (cause.getCause() != null) cause = cause.getCause();
            IO.println(name + ": " + cause.getClass().getSimpleName());
            return null;
        }
    }
}
END
"${java[0]}c" -proc:none -cp 'flink/*' Finding.java
timeout 240 "${java[@]}" -Djava.io.tmpdir="$work" -cp '.:flink/*' Finding "127.0.0.1:$port" "127.0.0.1:$((port + 2))" | tee output
diff - output <<'END'
first cluster: runs
first cluster, restored: runs
second cluster, restored: InvalidPidMappingException
second cluster, restored with a new uid: runs
END

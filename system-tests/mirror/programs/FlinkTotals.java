import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Computes the same as StreamsTotals. When its standard input ends, it stops with a savepoint and prints its URI.
 * Arguments: bootstrap servers, the URI of a directory, the sink's uid, and options of Flink as KEY=VALUE.
 */
public final class FlinkTotals {
    public static void main(String[] arguments) throws Exception {
        KafkaSource<String> source = KafkaSource.<String>builder()
                .setBootstrapServers(arguments[0])
                .setTopics("payments")
                .setGroupId("flink")
                .setProperty("isolation.level", "read_committed")
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        KafkaSink<String> sink = KafkaSink.<String>builder()
                .setBootstrapServers(arguments[0])
                .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                        .setTopic("flink-output")
                        .setValueSerializationSchema(new SimpleStringSchema())
                        .build())
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix("flink")
                .setProperty("transaction.timeout.ms", "900000")
                .build();

        Configuration options = new Configuration();
        options.setString("execution.checkpointing.dir", arguments[1]);
        options.setString("execution.checkpointing.interval", "2 s");
        options.setString("restart-strategy.type", "none");
        options.setString("jobmanager.bind-host", "127.0.0.1");
        options.setString("rest.bind-address", "127.0.0.1");
        Arrays.stream(arguments).skip(3).map(one -> one.split("=")).forEach(pair -> options.setString(pair[0], pair[1]));
        StreamExecutionEnvironment environment = StreamExecutionEnvironment.createLocalEnvironment(1, options);
        environment
                .fromSource(source, WatermarkStrategy.noWatermarks(), "payments")
                .uid("payments")
                .keyBy(payment -> payment.split(" ")[0])
                .reduce((total, payment) -> total.split(" ")[0] + " " + (amount(total) + amount(payment)))
                .uid("totals")
                .sinkTo(sink)
                .uid(arguments[2]);
        JobClient job = environment.executeAsync();
        var savepoint = CompletableFuture.runAsync(IO::readln, Thread.ofPlatform().daemon()::start)
                .thenCompose(_ -> job.stopWithSavepoint(/* advanceToEndOfEventTime= */ false, arguments[1], SavepointFormatType.CANONICAL));
        CompletableFuture.anyOf(savepoint, job.getJobExecutionResult()).get();
        IO.println(savepoint.get());
    }

    private static long amount(String payment) {
        return Long.parseLong(payment.split(" ")[1]);
    }
}

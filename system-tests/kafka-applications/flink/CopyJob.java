import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichFlatMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.runtime.state.FunctionInitializationContext;
import org.apache.flink.runtime.state.FunctionSnapshotContext;
import org.apache.flink.shaded.guava33.com.google.common.util.concurrent.RateLimiter;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.util.Collector;

/** Copies a topic exactly once. Arguments: bootstrap servers, input, output, naming strategy, checkpoint URI. */
public final class CopyJob {
    public static void main(String[] arguments) throws Exception {
        KafkaSource<String> source = KafkaSource.<String>builder()
                .setBootstrapServers(arguments[0])
                .setTopics(arguments[1])
                .setGroupId(arguments[1])
                .setBounded(OffsetsInitializer.latest())
                .setProperty("isolation.level", "read_committed")
                .setValueOnlyDeserializer(new SimpleStringSchema())
                .build();
        KafkaSink<String> sink = KafkaSink.<String>builder()
                .setBootstrapServers(arguments[0])
                .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                        .setTopic(arguments[2])
                        .setKeySerializationSchema(new SimpleStringSchema())
                        .setValueSerializationSchema(new SimpleStringSchema())
                        .build())
                .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .setTransactionalIdPrefix(arguments[2])
                .setTransactionNamingStrategy(TransactionNamingStrategy.valueOf(arguments[3]))
                // Longer than the test waits, so a transaction that the restore overlooks hides the output.
                .setProperty("transaction.timeout.ms", "900000")
                .build();

        Configuration options = new Configuration();
        options.setString("execution.checkpointing.dir", arguments[4]);
        options.setString("execution.checkpointing.interval", "500 ms");
        options.setString("execution.checkpointing.min-pause", "500 ms");
        options.setString("restart-strategy.type", "fixed-delay");
        options.setString("restart-strategy.fixed-delay.attempts", "1");
        options.setString("jobmanager.bind-host", "127.0.0.1");
        options.setString("rest.bind-address", "127.0.0.1");
        StreamExecutionEnvironment environment = StreamExecutionEnvironment.createLocalEnvironment(1, options);
        environment
                .fromSource(source, WatermarkStrategy.noWatermarks(), "input")
                .flatMap(new Pause())
                .sinkTo(sink);
        environment.execute();
    }

    /**
     * Blocks the task once per attempt, until a line of input arrives; the line "fail" causes a restore. The sink runs
     * in the same thread, so it then has two open transactions: one in the last checkpoint, and one after it.
     */
    public static final class Pause extends RichFlatMapFunction<String, String>
            implements CheckpointedFunction, CheckpointListener {
        /** Makes the input last for many checkpoints. */
        private transient RateLimiter rate;

        private boolean isRestored;
        private boolean hasPaused;
        private boolean hasNewRecords;
        private boolean isCommitPending;
        private int commits;
        private long checkpoint;

        @Override
        public void flatMap(String value, Collector<String> output) {
            output.collect(value);
            hasNewRecords = true;
            if (hasPaused) {
                return;
            }
            // After a few commits, a pool of transactional ids has reused one.
            if (!isCommitPending || commits < 3) {
                rate.acquire();
                return;
            }
            hasPaused = true;
            IO.println("{\"value\": \"%s\", \"checkpoint\": %d, \"restored\": %b}"
                    .formatted(value, checkpoint, isRestored));
            if ("fail".equals(IO.readln())) {
                throw new IllegalStateException("The test asked for a restore");
            }
        }

        @Override
        public void initializeState(FunctionInitializationContext context) {
            isRestored = context.isRestored();
            rate = RateLimiter.create(/* permitsPerSecond= */ 20);
        }

        @Override
        public void snapshotState(FunctionSnapshotContext context) {
            checkpoint = context.getCheckpointId();
            isCommitPending = hasNewRecords;
            hasNewRecords = false;
        }

        @Override
        public void notifyCheckpointComplete(long checkpointId) {
            if (isCommitPending) {
                commits++;
            }
            isCommitPending = false;
        }
    }
}

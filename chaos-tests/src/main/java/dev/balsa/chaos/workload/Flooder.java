package dev.balsa.chaos.workload;

import com.google.protobuf.ByteString;
import dev.balsa.proto.v1.AckLevel;
import dev.balsa.proto.v1.IndexedWriteResult;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Offers records to all partitions of a topic at a fixed rate, whatever the cluster can take. Like a client library, it
 * pipelines writes on one stream for each broker, and its batches grow while it has to wait. It drops the records that
 * fail or do not fit its buffer, and the history lists none of them.
 */
public final class Flooder extends RawClient {
    /** Follows the name of the main topic in that of the flooded one. */
    public static final String TOPIC_SUFFIX = "-flood";

    private static final int MAX_WRITES_IN_FLIGHT = 5;
    private static final int MAX_BATCH_RECORDS = 8;
    private static final long ITERATION_MS = 10;
    private static final long BACKOFF_MS = 100;
    private static final int WRITE_TIMEOUT_MS = 10_000;
    private static final long STREAM_TIMEOUT_MS = 3_600_000;

    private static final class Partition {
        final TopicPartition target;
        int broker;
        int bufferedRecords;
        int writesInFlight;
        long retryAtMs = Long.MIN_VALUE;
        long acknowledged;

        Partition(TopicPartition target) {
            this.target = target;
        }
    }

    private record WriteId(long request, int index) {}

    private record Write(Partition partition, int records) {}

    private final List<Partition> partitions;
    private final Map<Integer, BrokerStream> streams = new TreeMap<>();
    private final int recordsPerSecond;
    private final Record record;
    private final long startMs;
    private long offered;

    /** @param context names the topic, which must exist */
    public Flooder(ClientProcess process, WorkloadContext context, int recordsPerSecond, int recordBytes) {
        super(process, context);
        this.recordsPerSecond = recordsPerSecond;
        this.record = Record.newBuilder()
                .setValue(ByteString.copyFrom(new byte[recordBytes]))
                .build();
        this.partitions = context.partitions().stream()
                .map(partition -> new Partition(RawProduce.wire(partition)))
                .toList();
        this.startMs = process.nowMs();
    }

    /** Returns the number of records that were due so far, including the dropped ones. */
    public long offered() {
        return offered;
    }

    /** Returns the number of acknowledged records of all partitions. */
    public long acknowledged() {
        return partitions.stream().mapToLong(each -> each.acknowledged).sum();
    }

    public long acknowledged(int partition) {
        return partitions.get(partition).acknowledged;
    }

    @Override
    public void act() {
        for (long due = (process.nowMs() - startMs) * recordsPerSecond / 1_000; offered < due; offered++) {
            Partition partition = random.pick(partitions);
            partition.bufferedRecords = Math.min(partition.bufferedRecords + 1, MAX_BATCH_RECORDS);
        }
        for (int broker = 0; broker < process.brokerCount(); broker++) {
            streams.computeIfAbsent(broker, BrokerStream::new).send();
        }
        process.schedule(ITERATION_MS, this::endIteration);
    }

    private final class BrokerStream extends ClientCall.Listener<ProduceStreamResponse> {
        private final int broker;
        private final ClientCall<ProduceStreamRequest, ProduceStreamResponse> call;
        private final Map<WriteId, Write> inFlight = new LinkedHashMap<>();
        private long requests;
        private long waitingSinceMs;
        private boolean isClosed;

        BrokerStream(int broker) {
            this.broker = broker;
            call = process.newCall(broker, ProduceServiceGrpc.getProduceStreamMethod(), STREAM_TIMEOUT_MS);
            call.start(this, new Metadata());
            call.request(Integer.MAX_VALUE);
        }

        void send() {
            long nowMs = process.nowMs();
            if (inFlight.isEmpty()) {
                waitingSinceMs = nowMs;
            } else if (!isClosed && nowMs - waitingSinceMs > WRITE_TIMEOUT_MS) {
                isClosed = true;
                call.cancel("the broker does not respond", null);
            }
            if (isClosed || !call.isReady()) {
                return;
            }
            ProduceStreamRequest.Builder request = ProduceStreamRequest.newBuilder()
                    .setCorrelationId(++requests)
                    .setAcks(AckLevel.ACK_LEVEL_QUORUM)
                    .setTimeoutMs(WRITE_TIMEOUT_MS);
            for (Partition partition : partitions) {
                if (partition.broker == broker
                        && partition.bufferedRecords > 0
                        && partition.writesInFlight < MAX_WRITES_IN_FLIGHT
                        && partition.retryAtMs <= nowMs) {
                    addWrite(request, partition);
                }
            }
            if (request.getWritesCount() > 0) {
                call.sendMessage(request.build());
            }
        }

        private void addWrite(ProduceStreamRequest.Builder request, Partition partition) {
            int records = partition.bufferedRecords;
            inFlight.put(new WriteId(requests, request.getWritesCount()), new Write(partition, records));
            request.addWrites(PartitionWrite.newBuilder()
                    .setTarget(partition.target)
                    .setResume(true)
                    .setRecords(RecordList.newBuilder().addAllRecords(Collections.nCopies(records, record))));
            partition.bufferedRecords = 0;
            partition.writesInFlight++;
        }

        @Override
        public void onMessage(ProduceStreamResponse response) {
            waitingSinceMs = process.nowMs();
            for (IndexedWriteResult indexed : response.getResultsList()) {
                Write write = inFlight.remove(new WriteId(response.getCorrelationId(), indexed.getWriteIndex()));
                if (write == null) {
                    throw new IllegalStateException("a result for no write in flight: " + response);
                }
                write.partition().writesInFlight--;
                if (indexed.getResult().hasAppended()) {
                    write.partition().acknowledged += write.records();
                } else {
                    tryNextBroker(write.partition());
                }
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            isClosed = true;
            inFlight.values().forEach(write -> write.partition().writesInFlight--);
            partitions.forEach(this::tryNextBroker);
            process.schedule(BACKOFF_MS, () -> streams.remove(broker));
        }

        private void tryNextBroker(Partition partition) {
            if (partition.broker == broker) {
                partition.broker = (broker + 1) % process.brokerCount();
                partition.retryAtMs = process.nowMs() + BACKOFF_MS;
            }
        }
    }
}

package dev.balsa.testkit.cluster;

import com.google.protobuf.ByteString;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.Murmur2;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.GetTopicRequest;
import dev.balsa.proto.v1.GetTopicResponse;
import dev.balsa.proto.v1.InitProducerRequest;
import dev.balsa.proto.v1.IsolationLevel;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListTopicsRequest;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.ProducerSequence;
import dev.balsa.proto.v1.RecordFormat;
import dev.balsa.proto.v1.RecordHeader;
import dev.balsa.proto.v1.TopicMetadata;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Creates, writes, reads and deletes the topics of a test cluster. Blocking and thread-safe. */
public final class Topics {
    private static final int BATCH_BYTES = 256 << 10;

    /** One record to write. A partition of -1 is chosen by the key, or in turn. */
    public record Input(
            @Nullable ByteString key, @Nullable ByteString value, List<RecordHeader> headers, int partition) {
        /** Encodes the texts in UTF-8. */
        public static Input of(
                @Nullable String key, @Nullable String value, Map<String, String> headers, int partition) {
            return new Input(
                    key == null ? null : ByteString.copyFromUtf8(key),
                    value == null ? null : ByteString.copyFromUtf8(value),
                    headers.entrySet().stream()
                            .map(header -> RecordHeader.newBuilder()
                                    .setKey(header.getKey())
                                    .setValue(ByteString.copyFromUtf8(header.getValue()))
                                    .build())
                            .toList(),
                    partition);
        }
    }

    /** Receives records in offset order. Their buffers are valid only during the call. */
    public interface Visitor {
        /** @return whether to continue */
        boolean visit(BatchRecord record, RecordBatch batch);
    }

    private final BrokerRpc rpc;
    private final Topology topology;

    public Topics(BrokerRpc rpc, Topology topology) {
        this.rpc = rpc;
        this.topology = topology;
    }

    /** Returns once every running broker knows the leaders. A count of 0 is the cluster's default. */
    public void create(String name, int partitions, int replicationFactor, Map<String, String> configs) {
        var created = rpc.call(
                TopicServiceGrpc.getCreateTopicMethod(),
                CreateTopicRequest.newBuilder()
                        .setName(name)
                        .setPartitions(partitions)
                        .setReplicationFactor(replicationFactor)
                        .putAllConfigs(configs)
                        .build());
        Polling.await(BrokerRpc.TIMEOUT, () -> topology.findTopic(name).isPresent(), () -> name + " has not appeared");
        var _ = topology.leader(name, created.getTopic().getPartitionsCount() - 1);
    }

    /** Reads a topic from the controller. */
    public Optional<GetTopicResponse> describe(String name) {
        return rpc.callUnless(
                ErrorReason.UNKNOWN_TOPIC,
                TopicServiceGrpc.getGetTopicMethod(),
                GetTopicRequest.newBuilder().setName(name).build());
    }

    /** Returns 0 if there is no such topic. */
    public int partitions(String name) {
        return topology.findTopic(name).map(TopicMetadata::getPartitionsCount).orElse(0);
    }

    public List<String> names() {
        List<String> names = new ArrayList<>();
        String token = "";
        do {
            var page = rpc.call(
                    TopicServiceGrpc.getListTopicsMethod(),
                    ListTopicsRequest.newBuilder().setPageToken(token).build());
            page.getTopicsList().forEach(topic -> names.add(topic.getName()));
            token = page.getNextPageToken();
        } while (!token.isEmpty());
        return names;
    }

    public void delete(String name) {
        var _ = rpc.callUnless(
                ErrorReason.UNKNOWN_TOPIC,
                TopicServiceGrpc.getDeleteTopicMethod(),
                DeleteTopicRequest.newBuilder().setName(name).build());
    }

    /** Writes each record exactly once with {@code acks=all}, and creates the topic if there is none. */
    public void write(String topic, List<Input> inputs) {
        if (describe(topic).isEmpty()) {
            create(topic, 0, 0, Map.of());
        }
        int partitions = describe(topic).orElseThrow().getTopic().getPartitionsCount();
        Map<Integer, List<Input>> byPartition = new TreeMap<>();
        int unkeyed = 0;
        for (Input input : inputs) {
            int partition = input.partition();
            if (partition < 0) {
                partition = input.key() == null
                        ? unkeyed++ % partitions
                        : Murmur2.partition(input.key().toByteArray(), partitions);
            } else if (partition >= partitions) {
                throw ControlException.notFound("topic " + Arguments.quoted(topic) + " has no partition " + partition
                        + "; use 0 to " + (partitions - 1));
            }
            byPartition.computeIfAbsent(partition, _ -> new ArrayList<>()).add(input);
        }
        long producerId = rpc.call(ProduceServiceGrpc.getInitProducerMethod(), InitProducerRequest.getDefaultInstance())
                .getProducerId();
        Polling.onAll(byPartition.entrySet(), each -> write(target(topic, each.getKey()), producerId, each.getValue()));
    }

    private void write(TopicPartition target, long producerId, List<Input> inputs) {
        for (int next = 0; next < inputs.size(); ) {
            PartitionWrite.Builder write = PartitionWrite.newBuilder()
                    .setTarget(target)
                    .setProducer(ProducerSequence.newBuilder()
                            .setProducerId(producerId)
                            .setBaseSequence(next));
            for (int bytes = 0; next < inputs.size() && bytes < BATCH_BYTES; next++) {
                Input input = inputs.get(next);
                var record = write.getRecordsBuilder()
                        .addRecordsBuilder()
                        .setHasKey(input.key() != null)
                        .setKey(Objects.requireNonNullElse(input.key(), ByteString.EMPTY))
                        .setNullValue(input.value() == null)
                        .setValue(Objects.requireNonNullElse(input.value(), ByteString.EMPTY))
                        .addAllHeaders(input.headers());
                bytes += 16 + record.build().getSerializedSize();
            }
            var _ = rpc.call(
                    ProduceServiceGrpc.getProduceMethod(),
                    ProduceRequest.newBuilder().addWrites(write).build(),
                    response -> response.getResults(0).getError());
        }
    }

    /** Returns the log start offset. */
    public long start(String topic, int partition) {
        return offset(
                ListOffsetsPartition.newBuilder()
                        .setTarget(target(topic, partition))
                        .setEarliest(true),
                false);
    }

    /** Returns an end offset above every acknowledged record, or with {@code isCommitted} the last stable offset. */
    public long end(String topic, int partition, boolean isCommitted) {
        return offset(
                ListOffsetsPartition.newBuilder()
                        .setTarget(target(topic, partition))
                        .setLatest(true),
                isCommitted);
    }

    private long offset(ListOffsetsPartition.Builder query, boolean isCommitted) {
        return rpc.call(
                        FetchServiceGrpc.getListOffsetsMethod(),
                        ListOffsetsRequest.newBuilder()
                                .addPartitions(query)
                                .setIsolationLevel(isolation(isCommitted))
                                .build(),
                        response -> response.getOffsets(0).getError())
                .getOffsets(0)
                .getOffset();
    }

    /** Reads the records from {@code start} up to {@code end}, which must not exceed {@link #end}. */
    public void read(String topic, int partition, long start, long end, boolean isCommitted, Visitor visitor) {
        for (long offset = start; offset < end; ) {
            FetchedData data = rpc.call(
                            FetchServiceGrpc.getFetchMethod(),
                            FetchRequest.newBuilder()
                                    .addPartitions(FetchPartition.newBuilder()
                                            .setTarget(target(topic, partition))
                                            .setOffset(offset))
                                    .setMaxWaitMs(500)
                                    .setFormat(RecordFormat.RECORD_FORMAT_ENCODED)
                                    .setIsolationLevel(isolation(isCommitted))
                                    .build(),
                            response -> response.getPartitions(0).getError())
                    .getPartitions(0)
                    .getData();
            for (ByteString batch : data.getEncodedBatchesList()) {
                try {
                    if (!visit(RecordBatch.of(batch.toByteArray()), offset, end, visitor)) {
                        return;
                    }
                } catch (InvalidBatchException e) {
                    throw new IllegalStateException(topic + "-" + partition + " has an unreadable batch", e);
                }
            }
            offset = data.getNextOffset();
        }
    }

    /** Whether a {@code read_committed} consumer gets a record between the offset and {@code end}. */
    public boolean hasRecord(String topic, int partition, long offset, long end) {
        AtomicBoolean isFound = new AtomicBoolean();
        if (offset < end) {
            read(topic, partition, Math.max(offset, start(topic, partition)), end, true, (_, _) -> {
                isFound.set(true);
                return false;
            });
        }
        return isFound.get();
    }

    private static boolean visit(RecordBatch batch, long start, long end, Visitor visitor)
            throws InvalidBatchException {
        try (RecordReader records = batch.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES)) {
            while (records.hasNext()) {
                BatchRecord record = records.nextFrom(start);
                if (record != null && (record.offset() >= end || !visitor.visit(record, batch))) {
                    return false;
                }
            }
        }
        return true;
    }

    public static TopicPartition target(String topic, int partition) {
        return TopicPartition.newBuilder()
                .setTopic(topic)
                .setPartition(partition)
                .build();
    }

    private static IsolationLevel isolation(boolean isCommitted) {
        return isCommitted
                ? IsolationLevel.ISOLATION_LEVEL_READ_COMMITTED
                : IsolationLevel.ISOLATION_LEVEL_READ_UNCOMMITTED;
    }
}

package dev.balsa.client.fake;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.ListOffsetsPartition;
import dev.balsa.proto.v1.ListOffsetsRequest;
import dev.balsa.proto.v1.ListOffsetsResponse;
import dev.balsa.proto.v1.ListedOffset;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/** A fake fetch service. Long polls recheck the log every few milliseconds. */
final class FakeFetch extends FetchServiceGrpc.FetchServiceImplBase {
    private static final long POLL_INTERVAL_MS = 2;

    private final FakeBroker broker;
    private final FakeCluster cluster;

    FakeFetch(FakeBroker broker, FakeCluster cluster) {
        this.broker = broker;
        this.cluster = cluster;
    }

    @Override
    public void fetch(FetchRequest request, StreamObserver<FetchResponse> observer) {
        if (rejectsSize(request.getPartitionsCount(), observer)) {
            return;
        }
        long deadlineNanos = System.nanoTime() + request.getMaxWaitMs() * 1_000_000L;
        cluster.onFetchStart();
        try {
            fetch(request, deadlineNanos, observer);
        } finally {
            cluster.onFetchEnd();
        }
    }

    private void fetch(FetchRequest request, long deadlineNanos, StreamObserver<FetchResponse> observer) {
        synchronized (cluster) {
            FetchResponse response = read(request);
            while (bytes(response) < Math.max(1, request.getMinBytes())
                    && !hasError(response)
                    && System.nanoTime() < deadlineNanos
                    && broker.isRunning()) {
                try {
                    cluster.wait(POLL_INTERVAL_MS);
                } catch (InterruptedException e) {
                    observer.onError(Status.CANCELLED.asRuntimeException());
                    return;
                }
                response = read(request);
            }
            broker.respond(observer, response);
        }
    }

    private static boolean hasError(FetchResponse response) {
        return response.getPartitionsList().stream().anyMatch(FetchedPartition::hasError);
    }

    private static int bytes(FetchResponse response) {
        return response.getPartitionsList().stream()
                .flatMap(partition -> partition.getData().getEncodedBatchesList().stream())
                .mapToInt(com.google.protobuf.ByteString::size)
                .sum();
    }

    private FetchResponse read(FetchRequest request) {
        FetchResponse.Builder response = FetchResponse.newBuilder();
        int remainingBytes = request.getMaxBytes();
        for (FetchPartition wanted : request.getPartitionsList()) {
            FetchedPartition fetched = read(wanted, remainingBytes);
            remainingBytes -= fetched.getSerializedSize();
            response.addPartitions(fetched);
        }
        return response.build();
    }

    private FetchedPartition read(FetchPartition wanted, int remainingBytes) {
        FetchedPartition.Builder fetched = FetchedPartition.newBuilder().setTarget(wanted.getTarget());
        FakePartition partition =
                cluster.find(wanted.getTarget().getTopic(), wanted.getTarget().getPartition());
        PartitionError error =
                error(isOtherTopic(wanted.getTarget(), wanted.getTopicId()) ? null : partition, wanted.getOffset());
        if (error != null || partition == null) {
            return fetched.setError(error).build();
        }
        FetchedData.Builder data = FetchedData.newBuilder()
                .setHighWatermark(partition.nextOffset)
                .setLogStartOffset(partition.logStartOffset)
                .setLeaderEpoch(partition.epoch);
        int bytes = 0;
        for (RecordBatch batch : partition.log()) {
            boolean fits = bytes == 0 || bytes + batch.sizeBytes() <= Math.min(wanted.getMaxBytes(), remainingBytes);
            if (batch.nextOffset() > wanted.getOffset() && fits && remainingBytes > 0) {
                data.addEncodedBatches(UnsafeByteOperations.unsafeWrap(batch.bytes()));
                bytes += batch.sizeBytes();
            }
        }
        return fetched.setData(data).build();
    }

    private boolean isOtherTopic(TopicPartition target, String topicId) {
        return !topicId.isEmpty() && !topicId.equals(cluster.topicId(target.getTopic()));
    }

    private static boolean rejectsSize(int partitions, StreamObserver<?> observer) {
        if (partitions > 1_000) {
            observer.onError(FakeGroupService.rejection(Reason.REASON_INVALID_REQUEST, null));
        }
        return partitions > 1_000;
    }

    private @Nullable PartitionError error(@Nullable FakePartition partition, long offset) {
        Reason reason = Reason.REASON_UNSPECIFIED;
        if (partition == null) {
            reason = Reason.REASON_UNKNOWN_TOPIC;
        } else if (partition.leaderId != broker.id()) {
            reason = Reason.REASON_NOT_LEADER;
        } else if (offset >= 0 && (offset < partition.logStartOffset || offset > partition.nextOffset)) {
            reason = Reason.REASON_OFFSET_OUT_OF_RANGE;
        }
        if (reason == Reason.REASON_UNSPECIFIED) {
            return null;
        }
        PartitionError.Builder error = PartitionError.newBuilder()
                .setCode(Status.Code.FAILED_PRECONDITION.value())
                .setReason(reason.name().substring("REASON_".length()))
                .setMessage("fake " + reason)
                .setDefinitelyNotWritten(true);
        if (reason == Reason.REASON_NOT_LEADER && partition != null) {
            error.setLeader(cluster.hint(partition));
        }
        return error.build();
    }

    @Override
    public void listOffsets(ListOffsetsRequest request, StreamObserver<ListOffsetsResponse> observer) {
        if (rejectsSize(request.getPartitionsCount(), observer)) {
            return;
        }
        ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
        synchronized (cluster) {
            for (ListOffsetsPartition wanted : request.getPartitionsList()) {
                ListedOffset.Builder listed = ListedOffset.newBuilder().setTarget(wanted.getTarget());
                FakePartition partition = cluster.find(
                        wanted.getTarget().getTopic(), wanted.getTarget().getPartition());
                PartitionError error =
                        error(isOtherTopic(wanted.getTarget(), wanted.getTopicId()) ? null : partition, -1);
                if (error != null || partition == null) {
                    listed.setError(error);
                } else {
                    find(partition, wanted, listed);
                }
                response.addOffsets(listed);
            }
            broker.respond(observer, response.build());
        }
    }

    private static void find(FakePartition partition, ListOffsetsPartition wanted, ListedOffset.Builder listed) {
        if (!wanted.hasTimestampMs()) {
            listed.setOffset(wanted.hasEarliest() ? partition.logStartOffset : partition.nextOffset);
            return;
        }
        listed.setOffset(-1);
        try {
            for (RecordBatch batch : partition.log()) {
                RecordReader reader = batch.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES);
                while (reader.hasNext()) {
                    BatchRecord record = reader.next();
                    if (record.offset() >= partition.logStartOffset
                            && record.timestampMs() >= wanted.getTimestampMs()) {
                        listed.setOffset(record.offset())
                                .setTimestampMs(record.timestampMs())
                                .setLeaderEpoch(batch.leaderEpoch());
                        return;
                    }
                }
            }
        } catch (InvalidBatchException e) {
            throw new AssertionError(e);
        }
    }
}

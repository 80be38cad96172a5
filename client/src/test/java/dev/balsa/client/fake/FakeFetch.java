package dev.balsa.client.fake;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.proto.v1.FetchConsistency;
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
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** A fake fetch service. Long polls recheck the log every few milliseconds. A broker's rack is its id. */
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
            FakeFetchSessions.Session session = cluster.fetchSessions().begin(broker.id(), request);
            if (session == null) {
                observer.onError(FakeGroupService.rejection(Reason.REASON_FETCH_SESSION_NOT_FOUND, null));
                return;
            }
            Collection<FetchPartition> partitions = session.partitions();
            FetchResponse response = read(request, partitions);
            while (bytes(response) < Math.max(1, request.getMinBytes())
                    && !isUrgent(response)
                    && session.isLatest(request)
                    && (System.nanoTime() < deadlineNanos || (cluster.holdsFetches() && request.getMaxWaitMs() > 0))
                    && broker.isRunning()) {
                try {
                    cluster.wait(POLL_INTERVAL_MS);
                } catch (InterruptedException e) {
                    observer.onError(Status.CANCELLED.asRuntimeException());
                    return;
                }
                response = read(request, partitions);
            }
            if (cluster.fetchSessions().takeLoss()) {
                observer.onError(Status.CANCELLED.asRuntimeException());
            } else {
                broker.respond(observer, session.finish(response));
            }
        }
    }

    private static boolean isUrgent(FetchResponse response) {
        return response.getPartitionsList().stream()
                .anyMatch(
                        partition -> partition.hasError() || partition.getData().hasPreferredReadReplica());
    }

    private static int bytes(FetchResponse response) {
        return response.getPartitionsList().stream()
                .flatMap(partition -> partition.getData().getEncodedBatchesList().stream())
                .mapToInt(com.google.protobuf.ByteString::size)
                .sum();
    }

    private FetchResponse read(FetchRequest request, Collection<FetchPartition> partitions) {
        FetchResponse.Builder response = FetchResponse.newBuilder();
        int remainingBytes = request.getMaxBytes();
        for (FetchPartition wanted : partitions) {
            FetchedPartition fetched = read(request, wanted, remainingBytes);
            remainingBytes -= fetched.getSerializedSize();
            response.addPartitions(fetched);
        }
        return response.build();
    }

    private FetchedPartition read(FetchRequest request, FetchPartition wanted, int remainingBytes) {
        FetchedPartition.Builder fetched = FetchedPartition.newBuilder().setTarget(wanted.getTarget());
        FakePartition partition =
                cluster.find(wanted.getTarget().getTopic(), wanted.getTarget().getPartition());
        boolean byRack = request.getConsistency() == FetchConsistency.FETCH_CONSISTENCY_FOLLOWER;
        PartitionError error = error(
                isOtherTopic(wanted.getTarget(), wanted.getTopicId()) ? null : partition, wanted.getOffset(), byRack);
        if (error != null || partition == null) {
            return fetched.setError(error).build();
        }
        FetchedData.Builder data = FetchedData.newBuilder()
                .setHighWatermark(partition.nextOffset)
                .setLogStartOffset(partition.logStartOffset)
                .setLeaderEpoch(partition.epoch);
        if (byRack && partition.leaderId == broker.id() && Integer.parseInt(request.getRack()) != broker.id()) {
            return fetched.setData(data.setPreferredReadReplica(Integer.parseInt(request.getRack())))
                    .build();
        }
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

    private @Nullable PartitionError error(@Nullable FakePartition partition, long offset, boolean byRack) {
        Reason reason = Reason.REASON_UNSPECIFIED;
        if (partition == null) {
            reason = Reason.REASON_UNKNOWN_TOPIC;
        } else if (partition.leaderId != broker.id() && !byRack) {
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
                        error(isOtherTopic(wanted.getTarget(), wanted.getTopicId()) ? null : partition, -1, false);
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

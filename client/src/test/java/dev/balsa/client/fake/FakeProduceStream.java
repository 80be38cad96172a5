package dev.balsa.client.fake;

import dev.balsa.client.TopicPartition;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.proto.v1.IndexedWriteResult;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.PartitionWriteResult;
import dev.balsa.proto.v1.ProduceStreamRequest;
import dev.balsa.proto.v1.ProduceStreamResponse;
import dev.balsa.proto.v1.Reason;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The broker side of a produce stream. As the protocol requires, it rejects a partition after a failure until it is
 * resumed.
 */
final class FakeProduceStream implements StreamObserver<ProduceStreamRequest> {
    private final FakeBroker broker;
    private final FakeCluster cluster;
    private final StreamObserver<ProduceStreamResponse> responses;
    private final Set<TopicPartition> failed = new HashSet<>();
    private boolean broken;
    private boolean dead;

    FakeProduceStream(FakeBroker broker, FakeCluster cluster, StreamObserver<ProduceStreamResponse> responses) {
        this.broker = broker;
        this.cluster = cluster;
        this.responses = responses;
    }

    /** Alternates between one response per request and one per write; the protocol allows both. */
    @Override
    public void onNext(ProduceStreamRequest request) {
        // The lock keeps a test from seeing the response without the count, or the count without the effects.
        synchronized (cluster) {
            cluster.onProduceRequest();
            handle(request);
        }
    }

    private void handle(ProduceStreamRequest request) {
        dead |= cluster.losesWrites();
        boolean isTogether = request.getCorrelationId() % 2 == 0;
        List<IndexedWriteResult> results = new ArrayList<>();
        for (int i = 0; i < request.getWritesCount() && !broken && !dead && !broker.isFrozen(); i++) {
            PartitionWriteResult result = write(request.getWrites(i));
            if (result != null) {
                results.add(IndexedWriteResult.newBuilder()
                        .setWriteIndex(i)
                        .setResult(result)
                        .build());
            }
            if (!isTogether) {
                respond(request, results);
            }
        }
        respond(request, results);
    }

    private void respond(ProduceStreamRequest request, List<IndexedWriteResult> results) {
        if (!broken && !results.isEmpty()) {
            responses.onNext(ProduceStreamResponse.newBuilder()
                    .setCorrelationId(request.getCorrelationId())
                    .addAllResults(results)
                    .build());
        }
        results.clear();
    }

    private @Nullable PartitionWriteResult write(PartitionWrite write) {
        synchronized (cluster) {
            TopicPartition target = new TopicPartition(
                    write.getTarget().getTopic(), write.getTarget().getPartition());
            if (write.getResume()) {
                failed.remove(target);
            }
            if (failed.contains(target)) {
                return error(target, Reason.REASON_STREAM_PARTITION_FAILED, true);
            }
            FakePartition partition = cluster.find(target.topic(), target.partition());
            if (partition == null) {
                return error(target, Reason.REASON_UNKNOWN_TOPIC, true);
            }
            if (partition.leaderId != broker.id()) {
                return error(target, Reason.REASON_NOT_LEADER, true);
            }
            return decide(target, partition, write.getEncodedBatch().asReadOnlyByteBuffer());
        }
    }

    private @Nullable PartitionWriteResult decide(TopicPartition target, FakePartition partition, ByteBuffer bytes) {
        if (bytes.remaining() > cluster.maxBatchBytes()) {
            return error(target, Reason.REASON_RECORD_TOO_LARGE, true);
        }
        RecordBatch batch;
        try {
            batch = RecordBatch.of(bytes);
        } catch (InvalidBatchException e) {
            return error(target, Reason.REASON_INVALID_RECORD, true);
        }
        WriteFault fault = cluster.plan().next(broker.id(), target, batch);
        if (fault instanceof WriteFault.Reject reject) {
            return error(target, reject.reason(), true);
        } else if (fault instanceof WriteFault.Reset) {
            return reset();
        } else if (fault instanceof WriteFault.DropRequest) {
            return null;
        }
        FakePartition.Result result = partition.append(bytes);
        if (fault instanceof WriteFault.WriteAndReset) {
            return reset();
        } else if (fault instanceof WriteFault.DropResponse) {
            return null;
        }
        if (result.error() != null) {
            return error(target, result.error(), true);
        }
        if (fault instanceof WriteFault.WriteAndFail fail) {
            return error(target, fail.reason(), false);
        }
        PartitionWriteResult.Builder response = PartitionWriteResult.newBuilder();
        if (result.appended() != null) {
            response.setAppended(result.appended());
        }
        return response.build();
    }

    private @Nullable PartitionWriteResult reset() {
        broken = true;
        responses.onError(Status.UNAVAILABLE.withDescription("injected reset").asRuntimeException());
        return null;
    }

    private PartitionWriteResult error(TopicPartition target, Reason reason, boolean definite) {
        failed.add(target);
        PartitionError.Builder error = PartitionError.newBuilder()
                .setCode(Status.Code.UNAVAILABLE.value())
                .setReason(reason.name().substring("REASON_".length()))
                .setMessage("injected " + reason)
                .setDefinitelyNotWritten(definite);
        FakePartition partition = cluster.find(target.topic(), target.partition());
        if (reason == Reason.REASON_NOT_LEADER && partition != null) {
            error.setLeader(cluster.hint(partition));
        }
        return PartitionWriteResult.newBuilder().setError(error).build();
    }

    @Override
    public void onError(Throwable error) {
        broken = true;
    }

    @Override
    public void onCompleted() {
        if (!broken) {
            broken = true;
            responses.onCompleted();
        }
    }
}

package dev.balsa.broker.cluster.replica;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.partition.compaction.PrefixChunk;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.CompactedFrames;
import dev.balsa.proto.internal.v1.ReadCompactedRequest;
import dev.balsa.proto.internal.v1.ReadCompactedResponse;
import dev.balsa.proto.internal.v1.ReadEntriesRequest;
import dev.balsa.proto.internal.v1.ReadEntriesResponse;
import dev.balsa.proto.internal.v1.RepairServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.io.IOException;

/**
 * Serves committed, checksum-verified entries and compacted batches to brokers that lack them or have corrupt copies.
 */
public final class RepairService extends RepairServiceGrpc.RepairServiceImplBase {
    private static final int MAX_BYTES = 1 << 20;

    private final String clusterId;
    private final LogDirectories store;

    public RepairService(String clusterId, LogDirectories store) {
        this.clusterId = clusterId;
        this.store = store;
    }

    /** Blocks on disk reads, so it must not run on an event loop. */
    @Override
    public void readEntries(ReadEntriesRequest request, StreamObserver<ReadEntriesResponse> observer) {
        respond(observer, () -> read(request));
    }

    /** Blocks like {@link #readEntries}. */
    @Override
    public void readCompacted(ReadCompactedRequest request, StreamObserver<ReadCompactedResponse> observer) {
        respond(observer, () -> read(request));
    }

    private interface Read<T> {
        T run() throws IOException;
    }

    private static <T> void respond(StreamObserver<T> observer, Read<T> read) {
        try {
            observer.onNext(read.run());
            observer.onCompleted();
        } catch (IOException e) {
            observer.onError(Status.UNAVAILABLE
                    .withDescription("this broker cannot read the entries: " + e.getMessage())
                    .asRuntimeException());
        } catch (IllegalArgumentException e) {
            observer.onError(Status.NOT_FOUND.withDescription(e.getMessage()).asRuntimeException());
        }
    }

    private ReadCompactedResponse read(ReadCompactedRequest request) throws IOException {
        PartitionLog log = store.log(new RaftGroupId(request.getGroupId()));
        if (!request.getClusterId().equals(clusterId) || log == null) {
            throw new IllegalArgumentException(
                    "no replica of group " + request.getGroupId() + " in cluster " + clusterId);
        }
        PrefixChunk chunk = PrefixChunk.read(
                log.compacted(), log.deletedOffset(), request.getFromOffset(), request.getToOffset(), MAX_BYTES);
        return ReadCompactedResponse.newBuilder()
                .setLogStartOffset(chunk.startOffset())
                .setCleanOffset(chunk.cleanOffset())
                .setTombstoneOffset(chunk.tombstoneOffset())
                .setNextOffset(chunk.nextOffset())
                .setFrames(UnsafeByteOperations.unsafeWrap(CompactedFrames.encode(chunk.batches())))
                .build();
    }

    private ReadEntriesResponse read(ReadEntriesRequest request) throws IOException {
        if (!request.getClusterId().equals(clusterId)) {
            throw new IllegalArgumentException("this broker belongs to cluster " + clusterId);
        }
        PartitionLog log = store.log(new RaftGroupId(request.getGroupId()));
        long from = request.getFromIndex();
        if (log == null || from < 1 || from > request.getToIndex()) {
            throw new IllegalArgumentException("no replica of group " + request.getGroupId() + " with entry " + from);
        }
        if (from <= log.snapshotMetadata().id().index()) {
            throw new IllegalArgumentException("entry " + from + " has been deleted on this broker");
        }
        if (from > log.storedIndex()) {
            throw new IOException("entry " + from + " is not in a segment on this broker yet");
        }
        ReadEntriesResponse.Builder response = ReadEntriesResponse.newBuilder();
        for (Entry entry : log.read(from, MAX_BYTES)) {
            if (entry.index() <= request.getToIndex()) {
                response.addEntries(UnsafeByteOperations.unsafeWrap(entry.frame()));
            }
        }
        return response.build();
    }
}

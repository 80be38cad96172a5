package dev.balsa.broker.cluster.replica;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.compaction.PrefixChunk;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.LogDirectories;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.CompactedFrames;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.proto.internal.v1.ReadCompactedRequest;
import dev.balsa.proto.internal.v1.ReadCompactedResponse;
import dev.balsa.proto.internal.v1.ReadEntriesRequest;
import dev.balsa.proto.internal.v1.ReadEntriesResponse;
import dev.balsa.proto.internal.v1.RepairServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Copies committed entries and compacted batches to brokers that lack them or have corrupt copies. Both sides verify
 * the checksums. Thread-safe and non-blocking. The target must be another broker, since the handlers read from disk.
 */
public record RepairPeers(PeerCalls peers) {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int MAX_BYTES = 1 << 20;

    private interface Read<T> {
        T run() throws IOException;
    }

    /** Serves other brokers from these logs. */
    public static void serve(PeerHandlers handlers, LogDirectories store) {
        handlers.add(RepairServiceGrpc.getReadEntriesMethod(), (_, request) -> respond(() -> read(store, request)));
        handlers.add(RepairServiceGrpc.getReadCompactedMethod(), (_, request) -> respond(() -> read(store, request)));
    }

    private static <T> CompletableFuture<T> respond(Read<T> read) throws FailureException {
        try {
            return CompletableFuture.completedFuture(read.run());
        } catch (IOException e) {
            throw new FailureException(ErrorReason.NO_LEADER, "cannot read the entries: " + e.getMessage());
        } catch (IllegalArgumentException e) {
            throw FailureException.invalid(String.valueOf(e.getMessage()));
        }
    }

    private static ReadCompactedResponse read(LogDirectories store, ReadCompactedRequest request) throws IOException {
        PartitionLog log = store.log(new RaftGroupId(request.getGroupId()));
        if (log == null) {
            throw new IllegalArgumentException("no replica of group " + request.getGroupId());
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

    private static ReadEntriesResponse read(LogDirectories store, ReadEntriesRequest request) throws IOException {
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

    /**
     * Returns one or more verified, consecutive entries from {@code fromIndex} up to at most {@code toIndex}. The
     * future fails if the broker is unreachable or returns no valid entries.
     */
    CompletableFuture<List<Entry>> readEntries(int brokerId, RaftGroupId group, long fromIndex, long toIndex) {
        ReadEntriesRequest request = ReadEntriesRequest.newBuilder()
                .setGroupId(group.value())
                .setFromIndex(fromIndex)
                .setToIndex(toIndex)
                .build();
        return peers.call(brokerId, RepairServiceGrpc.getReadEntriesMethod(), request, TIMEOUT_NANOS)
                .thenApply(response -> verified(response, fromIndex, toIndex));
    }

    private static List<Entry> verified(ReadEntriesResponse response, long fromIndex, long toIndex) {
        List<Entry> entries = new ArrayList<>();
        long index = fromIndex;
        for (ByteString bytes : response.getEntriesList()) {
            entries.add(verified(bytes, index, toIndex));
            index++;
        }
        if (entries.isEmpty()) {
            throw new IllegalArgumentException("the peer returned no entries");
        }
        return entries;
    }

    /** Implements {@link dev.balsa.broker.partition.compaction.PrefixSource}. */
    public CompletableFuture<PrefixChunk> readCompacted(
            int brokerId, RaftGroupId group, long fromOffset, long toOffset) {
        ReadCompactedRequest request = ReadCompactedRequest.newBuilder()
                .setGroupId(group.value())
                .setFromOffset(fromOffset)
                .setToOffset(toOffset)
                .build();
        return peers.call(brokerId, RepairServiceGrpc.getReadCompactedMethod(), request, TIMEOUT_NANOS)
                .thenApply(RepairPeers::verified);
    }

    private static PrefixChunk verified(ReadCompactedResponse response) {
        try {
            List<StoredEntry> batches =
                    CompactedFrames.decode(response.getFrames().toByteArray());
            if (batches.stream().mapToInt(batch -> batch.header().lengthBytes()).sum()
                    != response.getFrames().size()) {
                throw new CorruptEntryException("the last frame is truncated");
            }
            return new PrefixChunk(
                    response.getLogStartOffset(),
                    response.getCleanOffset(),
                    response.getTombstoneOffset(),
                    response.getNextOffset(),
                    batches);
        } catch (CorruptEntryException e) {
            throw new UncheckedIOException("the peer returned a corrupt batch", e);
        }
    }

    private static Entry verified(ByteString bytes, long index, long toIndex) {
        Entry entry;
        try {
            entry = EntryFrame.decode(bytes.asReadOnlyByteBuffer());
        } catch (CorruptEntryException | IllegalArgumentException e) {
            throw new IllegalArgumentException("the peer returned a corrupt entry: " + e.getMessage(), e);
        }
        if (entry.index() != index || index > toIndex || entry.sizeBytes() != bytes.size()) {
            throw new IllegalArgumentException("the peer returned " + entry + " instead of entry " + index);
        }
        return entry;
    }
}

package dev.balsa.broker.cluster.replica;

import com.google.protobuf.ByteString;
import dev.balsa.broker.grpc.protocol.UnaryCalls;
import dev.balsa.broker.partition.compaction.PrefixChunk;
import dev.balsa.broker.peer.BrokerChannels;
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
import io.grpc.CallOptions;
import io.grpc.Channel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Fetches entries from another broker and verifies their checksums and indexes. Does not block. */
public final class RepairClient implements EntrySource {
    private static final long TIMEOUT_MS = 5_000;

    private final String clusterId;
    private final BrokerChannels channels;

    public RepairClient(String clusterId, BrokerChannels channels) {
        this.clusterId = clusterId;
        this.channels = channels;
    }

    @Override
    public CompletableFuture<List<Entry>> read(int brokerId, RaftGroupId group, long fromIndex, long toIndex) {
        Channel channel = channels.channel(brokerId);
        if (channel == null) {
            return CompletableFuture.failedFuture(new IOException("the peer's address is unknown"));
        }
        ReadEntriesRequest request = ReadEntriesRequest.newBuilder()
                .setClusterId(clusterId)
                .setGroupId(group.value())
                .setFromIndex(fromIndex)
                .setToIndex(toIndex)
                .build();
        CallOptions options = CallOptions.DEFAULT
                .withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .withMaxInboundMessageSize(BrokerChannels.MAX_RESPONSE_BYTES);
        // Unlike BrokerChannels.call, this keeps the peer's description of an error, which the operator needs.
        return UnaryCalls.call(channel, RepairServiceGrpc.getReadEntriesMethod(), options, request)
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
                .setClusterId(clusterId)
                .setGroupId(group.value())
                .setFromOffset(fromOffset)
                .setToOffset(toOffset)
                .build();
        return channels.call(
                        brokerId,
                        RepairServiceGrpc.getReadCompactedMethod(),
                        request,
                        TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS))
                .thenApply(RepairClient::verified);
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

package dev.balsa.broker.tiering;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.fetch.ReadRequest;
import dev.balsa.broker.partition.fetch.RemoteRecords.Read;
import dev.balsa.broker.partition.fetch.TimestampScan;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.ObjectStoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the tiered records of one partition through the {@link RemoteCache}. Never blocks. Event loop only. */
final class RemoteReader {
    private static final Logger LOG = LoggerFactory.getLogger(RemoteReader.class);
    private static final long RETRY_MS = 250;

    /** @param range null for the index */
    private record Key(UUID topicId, int partition, RemoteSegment segment, BlockIndex.@Nullable Range range) {}

    private final RemoteCache cache;
    private final UUID topicId;
    private final PartitionId partition;

    /** Doubles when a reader catches up with it, and halves when the cache has no room for it. */
    private int readAheadBlocks = 1;

    private boolean wasCached;
    private final FailedRead corruption;
    private final FailedRead unavailability;

    RemoteReader(RemoteCache cache, UUID topicId, PartitionId partition) {
        this.cache = cache;
        this.topicId = topicId;
        this.partition = partition;
        this.corruption = new FailedRead(cache.clock(), 1, Duration.ofSeconds(10));
        this.unavailability = new FailedRead(cache.clock(), 2, Duration.ofSeconds(1));
    }

    /**
     * Reads batches of one block, if it is cached.
     *
     * @param segments starts with the one that has the offset
     * @param localOffset where read-ahead stops
     */
    Read read(List<RemoteSegment> segments, long localOffset, ReadRequest request, int maxBytes)
            throws FailureException {
        long offset = request.offset();
        try {
            CompletableFuture<BlockIndex> index = index(segments.getFirst(), download -> demand(download, request));
            if (!index.isDone()) {
                return new Read(List.of(), index);
            }
            BlockIndex.Range range = index.join().from(offset).findFirst().orElseThrow();
            RemoteCache.Download<RemoteBlock> download = block(segments.getFirst(), range);
            CompletableFuture<RemoteBlock> block = demand(download, request);
            if (!block.isDone()) {
                return new Read(List.of(), block);
            }
            List<StoredEntry> entries = block.join().read(offset, maxBytes);
            long nextOffset = entries.getLast().header().nextOffset();
            boolean fits = request.minOneBatch() || entries.getFirst().payload().remaining() <= request.maxBytes();
            if (fits && nextOffset == range.nextOffset()) {
                cache.release(download);
            }
            corruption.onRead(offset, nextOffset);
            unavailability.onRead(offset, nextOffset);
            wasCached = true;
            readAhead(segments, range.nextOffset(), localOffset);
            return new Read(entries, null);
        } catch (ObjectStoreException | CompletionException e) {
            RemoteSegment segment = segments.getFirst();
            throw failure(segment, offset, e, () -> readBatch(segment, offset)).toException();
        }
    }

    /**
     * Scans the next block of a segment that may have a match. The future completes on any thread.
     *
     * @param onWait called, on any thread, if the scan has to wait for the store
     */
    CompletableFuture<TimestampScan.Progress> search(
            RemoteSegment segment, TimestampScan scan, Executor pool, Runnable onWait) {
        return index(segment, download -> await(download, onWait)).thenCompose(index -> {
            // The last block carries the segment's largest timestamp.
            BlockIndex.Range range = index.from(scan.fromOffset())
                    .filter(one -> one.maxTimestampMs() >= scan.timestampMs())
                    .findFirst()
                    .orElseThrow();
            RemoteCache.Download<RemoteBlock> download = block(segment, range);
            return await(download, onWait)
                    .thenApplyAsync(
                            block -> {
                                try {
                                    return scan.inBlock(block.read(
                                            Math.max(scan.fromOffset(), range.baseOffset()), Integer.MAX_VALUE));
                                } catch (ObjectStoreException e) {
                                    throw new CompletionException(e);
                                } finally {
                                    cache.release(download);
                                }
                            },
                            pool);
        });
    }

    /** Returns the error for a failed read, and remembers it for health. */
    Failure failure(RemoteSegment segment, long offset, Throwable thrown, Supplier<CompletableFuture<?>> retry) {
        Throwable cause = Futures.cause(thrown);
        String subject = "offset " + offset + " of " + partition + " cannot be read from the object store: ";
        if (cause instanceof ObjectStoreException fault
                && (fault.kind() == ObjectStoreException.Kind.NOT_FOUND
                        || fault.kind() == ObjectStoreException.Kind.CORRUPT)) {
            String message = subject + fault.getMessage()
                    + "; put a copy of the object back, or give up its records with `balsa topic delete-records`";
            Failure corrupt = Failure.of(ErrorReason.OBJECT_CORRUPT, message);
            if (corruption.onFailure(offset, corrupt, retry)) {
                LOG.error("{}", message);
                cache.suspect(logKey(segment));
            }
            unavailability.onRead(offset, offset + 1);
            return corrupt;
        }
        if (cause instanceof ObjectStoreException
                && unavailability.onFailure(
                        offset,
                        Failure.of(ErrorReason.OBJECT_STORE_UNAVAILABLE, subject + cause.getMessage()),
                        retry)) {
            cache.suspect(logKey(segment));
        }
        if (!(cause instanceof IOException || cause instanceof RejectedExecutionException)) {
            LOG.error("Unexpected error while reading {} from the object store", partition, cause);
        }
        // Wrong credentials are retriable too: an operator can fix them while consumers wait.
        return Failure.of(
                        ErrorReason.OBJECT_STORE_UNAVAILABLE,
                        subject
                                + (cause instanceof ObjectStoreException
                                        ? cause.getMessage()
                                        : "the read was not completed")
                                + "; retry, and see `balsa cluster health`")
                .withRetryAfterMs(RETRY_MS);
    }

    /** As {@link FailedRead#failure}. Thread-safe. */
    Optional<Failure> corruptObject(long logStartOffset) {
        return corruption.failure(logStartOffset);
    }

    /** Likewise, for a read that the store keeps failing, whatever it does with other requests. */
    Optional<Failure> failingRead(long logStartOffset) {
        return unavailability.failure(logStartOffset);
    }

    private CompletableFuture<?> readBatch(RemoteSegment segment, long offset) {
        return index(segment, cache::get)
                .thenCompose(index ->
                        cache.get(block(segment, index.from(offset).findFirst().orElseThrow())))
                .thenApply(block -> {
                    try {
                        return block.read(offset, 1);
                    } catch (ObjectStoreException e) {
                        throw new CompletionException(e);
                    }
                });
    }

    private <T extends RemoteCache.Value> CompletableFuture<T> demand(
            RemoteCache.Download<T> download, ReadRequest request) {
        CompletableFuture<T> known = cache.find(download);
        if (wasCached && (known == null || !known.isDone())) {
            wasCached = false;
            readAheadBlocks = Math.clamp(
                    known == null ? readAheadBlocks / 2 : 2L * readAheadBlocks, 1, RemoteCache.MAX_READ_AHEAD);
        }
        if (known != null) {
            return known;
        }
        return request.mayDownload() ? cache.get(download) : new CompletableFuture<>();
    }

    private <T extends RemoteCache.Value> CompletableFuture<T> await(
            RemoteCache.Download<T> download, Runnable onWait) {
        CompletableFuture<T> value = cache.get(download);
        if (value.isDone()) {
            return value;
        }
        onWait.run();
        return cache.withTimeout(value);
    }

    /** Indexes are requested twice as far ahead as blocks, so that they have arrived when their blocks are due. */
    private void readAhead(List<RemoteSegment> segments, long fromOffset, long localOffset) {
        long distance = 0;
        for (RemoteSegment segment : segments) {
            if (distance >= 2L * readAheadBlocks || segment.extent().baseOffset() >= localOffset) {
                return;
            }
            CompletableFuture<BlockIndex> index = index(
                    segment,
                    download -> Objects.requireNonNullElseGet(cache.readAhead(download), CompletableFuture::new));
            if (index.state() != Future.State.SUCCESS) {
                distance += Math.ceilDiv(segment.extent().sizeBytes(), BlockIndex.BLOCK_BYTES);
                continue;
            }
            for (BlockIndex.Range range : index.resultNow()
                    .from(fromOffset)
                    .limit(2L * readAheadBlocks)
                    .toList()) {
                if (distance++ < readAheadBlocks) {
                    var _ = cache.readAhead(block(segment, range));
                }
            }
        }
    }

    /** A segment of one block needs no index object. */
    private CompletableFuture<BlockIndex> index(
            RemoteSegment segment, Function<RemoteCache.Download<BlockIndex>, CompletableFuture<BlockIndex>> source) {
        if (segment.extent().sizeBytes() <= BlockIndex.BLOCK_BYTES) {
            return CompletableFuture.completedFuture(BlockIndex.of(segment, List.of()));
        }
        return source.apply(new RemoteCache.Download<>(
                new Key(topicId, partition.partition(), segment, null),
                segment.indexBytes(),
                store -> BlockIndex.download(
                        store,
                        cache.keys().segmentIndex(topicId, partition.partition(), segment),
                        logKey(segment),
                        segment,
                        cache::suspect)));
    }

    private RemoteCache.Download<RemoteBlock> block(RemoteSegment segment, BlockIndex.Range range) {
        return new RemoteCache.Download<>(
                new Key(topicId, partition.partition(), segment, range),
                range.lengthBytes(),
                store -> RemoteBlock.download(store, logKey(segment), range));
    }

    private String logKey(RemoteSegment segment) {
        return cache.keys().segmentLog(topicId, partition.partition(), segment).getKey();
    }
}

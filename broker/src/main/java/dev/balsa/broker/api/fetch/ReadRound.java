package dev.balsa.broker.api.fetch;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.fetch.ReadRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;

/**
 * Reads the partitions of a fetch once, and fills the response in their order. Consecutive reads overlap if their size
 * limits fit into the response together. The last one to complete starts the next ones.
 */
final class ReadRound {
    /** Memory is reserved after a read, so this bounds the work wasted when the reservations fail. */
    private static final int MAX_BYTES_IN_FLIGHT = 4 << 20;
    /** The limit per partition while response memory is scarce, so that more clients can share it. */
    private static final int SCARCE_READ_BYTES = 1 << 20;

    /** Bounds the work on aborted and unused batches. The remaining partitions are returned empty. */
    private static final int MAX_DISCARDED_BYTES = 16 << 20;
    /** Counts the partitions that have records, since each may take a place in the queue of the cold-read pool. */
    private static final int MAX_RECORD_READS_IN_FLIGHT = 4;
    /** Keeps a wide fetch from delaying the writes on the event loops. */
    private static final int MAX_READS_IN_FLIGHT = 128;

    /** A wide fetch would otherwise download more tiered records than it can take before they are evicted. */
    private static final int MAX_DOWNLOADS = 16;

    private static final class Attempt {
        private final PartitionRead read;
        private final int maxBytes;
        private final boolean minOneBatch;
        private long discardedBytes;
        private boolean lacksMemory;
        private boolean lacksLease;

        Attempt(PartitionRead read, int maxBytes, boolean minOneBatch) {
            this.read = read;
            this.maxBytes = maxBytes;
            this.minOneBatch = minOneBatch;
        }
    }

    private final RequestContext context;
    private final FetchApi.Request request;
    private final List<PartitionRead> reads;
    private final int maxResponseBytes;
    private final int maxReadBytes;
    private final boolean stopsWhenFull;
    private final LongConsumer done;

    private int nextIndex;
    private long fetchedBytes;
    private long discardedBytes;
    private boolean isFull;
    private int downloads;

    /**
     * @param maxResponseBytes 0 to read only the offsets of the partitions
     * @param stopsWhenFull leave the partitions unread that follow a full response
     * @param done receives the bytes read; also called if the request is cancelled
     */
    ReadRound(
            RequestContext context,
            FetchApi.Request request,
            List<PartitionRead> reads,
            int maxResponseBytes,
            boolean stopsWhenFull,
            LongConsumer done) {
        this.context = context;
        this.request = request;
        this.reads = new ArrayList<>(reads);
        this.maxResponseBytes = maxResponseBytes;
        this.maxReadBytes = context.memory().isResponseMemoryScarce() && request.minBytes() <= 1
                ? SCARCE_READ_BYTES
                : MAX_BYTES_IN_FLIGHT;
        this.stopsWhenFull = stopsWhenFull;
        this.done = done;
        skipFailed();
    }

    void run() {
        if (nextIndex == reads.size() || (isFull && stopsWhenFull) || context.isCancelled()) {
            done.accept(fetchedBytes);
            return;
        }
        List<Attempt> attempts = plan();
        AtomicInteger pending = new AtomicInteger(attempts.size());
        Runnable countDown = () -> {
            if (pending.decrementAndGet() == 0) {
                accept(attempts);
                if (attempts.stream().anyMatch(attempt -> attempt.lacksLease)) {
                    confirmLeaders();
                } else {
                    run();
                }
            }
        };
        for (Attempt attempt : attempts) {
            FetchApi.Partition partition = attempt.read.request;
            Objects.requireNonNull(attempt.read.replica)
                    .read(new ReadRequest(
                            partition.offset(),
                            attempt.maxBytes,
                            attempt.minOneBatch,
                            partition.leaderEpoch(),
                            request.isolation(),
                            request.preference(),
                            downloads < MAX_DOWNLOADS,
                            context.sendsFiles(),
                            attempt.read.isConfirmed,
                            () -> {
                                attempt.lacksLease = true;
                                countDown.run();
                            },
                            outcome -> {
                                onRead(attempt, outcome);
                                countDown.run();
                            }));
        }
    }

    /**
     * Confirms the leaders of all unread partitions concurrently, and then continues. They probably lack their leases
     * for the same reason, and a wide fetch has no time for a round trip to a majority before every few reads.
     */
    private void confirmLeaders() {
        AtomicInteger pending = new AtomicInteger(1);
        Runnable countDown = () -> {
            if (pending.decrementAndGet() == 0) {
                skipFailed();
                run();
            }
        };
        for (PartitionRead read : reads.subList(nextIndex, reads.size())) {
            PartitionReplica replica = Objects.requireNonNull(read.replica);
            if (!read.isConfirmed && replica.view().leads()) {
                pending.incrementAndGet();
                replica.whenReadable(
                        () -> {
                            read.isConfirmed = true;
                            countDown.run();
                        },
                        failure -> {
                            read.failure = failure;
                            countDown.run();
                        });
            }
        }
        countDown.run();
    }

    private void skipFailed() {
        reads.subList(nextIndex, reads.size()).removeIf(read -> read.failure != null);
    }

    private List<Attempt> plan() {
        List<Attempt> attempts = new ArrayList<>();
        long roomBytes = Math.min(remainingBytes(), MAX_BYTES_IN_FLIGHT);
        long plannedBytes = 0;
        int recordReads = 0;
        for (PartitionRead read : reads.subList(nextIndex, Math.min(reads.size(), nextIndex + MAX_READS_IN_FLIGHT))) {
            var attempt = new Attempt(read, maxBytes(read), needsBatch() && recordReads == 0);
            if (attempt.maxBytes > 0
                    && read.request.offset()
                            < Objects.requireNonNull(read.replica).view().highWatermark()) {
                if (plannedBytes + attempt.maxBytes > roomBytes
                        || plannedBytes + discardedBytes >= MAX_DISCARDED_BYTES
                        || ++recordReads > MAX_RECORD_READS_IN_FLIGHT) {
                    break;
                }
                plannedBytes += attempt.maxBytes;
            }
            attempts.add(attempt);
        }
        return attempts;
    }

    private long remainingBytes() {
        return discardedBytes < MAX_DISCARDED_BYTES ? Math.max(0, maxResponseBytes - fetchedBytes) : 0;
    }

    private int maxBytes(PartitionRead read) {
        return (int) Math.min(Math.min(read.request.maxBytes(), maxReadBytes), remainingBytes());
    }

    /** The first batch is returned whatever its size, so that the consumer makes progress. */
    private boolean needsBatch() {
        return fetchedBytes == 0 && remainingBytes() > 0;
    }

    /** Runs concurrently for different attempts. */
    private void onRead(Attempt attempt, ReadOutcome outcome) {
        switch (outcome) {
            case ReadOutcome.Failed(Failure failure) -> attempt.read.failure = failure;
            case ReadOutcome.Found found -> {
                attempt.read.found = found;
                attempt.discardedBytes = found.discardedBytes();
                if (found.sizeBytes() > 0 && !context.memory().reserveResponse(found.sizeBytes())) {
                    attempt.read.discardBatches();
                    attempt.discardedBytes += found.sizeBytes();
                    attempt.lacksMemory = true;
                }
            }
        }
    }

    /** Adds results to the response, up to the first that had wrong limits or no lease. The rest is read again. */
    private void accept(List<Attempt> attempts) {
        boolean isValid = true;
        for (Attempt attempt : attempts) {
            PartitionRead read = attempt.read;
            isValid &= !attempt.lacksLease && hadValidLimits(attempt);
            if (!isValid) {
                read.discardBatches();
                read.found = null;
                read.failure = null;
                continue;
            }
            // With records from other partitions the client makes progress, and fetches the rest next time.
            if (attempt.lacksMemory && fetchedBytes == 0) {
                read.failure = FetchApi.responseMemoryExhausted();
            }
            boolean isLimitedByResponse = attempt.lacksMemory || attempt.maxBytes >= remainingBytes();
            isFull |= isLimitedByResponse && read.found != null && read.endsLongPoll(request.isolation());
            fetchedBytes += read.sizeBytes();
            discardedBytes += attempt.discardedBytes;
            downloads += read.download() == null ? 0 : 1;
            nextIndex++;
        }
    }

    private boolean hadValidLimits(Attempt attempt) {
        PartitionRead read = attempt.read;
        return needsBatch()
                ? attempt.minOneBatch
                        || read.hasAdvanced()
                        || read.download() != null
                        || read.isIdle(request.isolation())
                : read.sizeBytes() <= maxBytes(read);
    }
}

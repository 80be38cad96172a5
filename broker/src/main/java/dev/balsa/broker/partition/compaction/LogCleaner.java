package dev.balsa.broker.partition.compaction;

import dev.balsa.broker.replication.time.ClusterClock;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.io.SyncFailedException;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.schedule.BackgroundTask;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.Closeable;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the cleaning passes and prefix transfers of a broker on one thread, in throttled steps. A replica has at most
 * one of them at a time. One pass runs at a time, which bounds the memory; replicas take turns. Public methods are
 * thread-safe and never block.
 */
public final class LogCleaner implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LogCleaner.class);
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long PEER_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int MAX_TRANSFERS = 8;

    /** A transfer that no peer serves gives up its slot after this many requests. */
    private static final int MAX_FAILED_REQUESTS = 20;

    private final CleanerSettings settings;
    private final ScheduledExecutorService thread;
    private final MonotonicClock clock;
    private final BackgroundScheduler scheduler;
    private final ClusterClock clusterClock;
    private final LongSupplier secrets;
    private final Consumer<String> fatal;

    private final Map<RaftGroupId, CleanerWork> replicas = new ConcurrentSkipListMap<>();
    private final AtomicBoolean isPolling = new AtomicBoolean();
    private final LongAdder passes = new LongAdder();
    private final LongAdder readBytes = new LongAdder();
    private final LongAdder writtenBytes = new LongAdder();
    private final LongAdder copiedBytes = new LongAdder();

    /** Replicas start before the connections to other brokers exist. */
    private volatile PrefixSource source =
            (_, _, _, _) -> CompletableFuture.failedFuture(new IOException("the broker is starting"));

    // Cleaner thread only.
    /** With the boundary offset of each replica when it was queued. */
    private final SequencedMap<CleanerWork, Long> passQueue = new LinkedHashMap<>();

    private final SequencedSet<CleanerWork> transferQueue = new LinkedHashSet<>();
    private final Map<CleanerWork, Transfer> transfers = new LinkedHashMap<>();
    private @Nullable Pass pass;
    /** Set once compaction falls behind the writes, until no pass is due. Passes do not yield meanwhile. */
    private boolean isBehind;

    private long throttledUntilNanos;

    /**
     * @param thread a single thread, which the caller shuts down after {@link #close}
     * @param secrets supplies hash keys that producers cannot predict
     * @param fatal receives the reason if an fsync fails
     */
    public LogCleaner(
            CleanerSettings settings,
            ScheduledExecutorService thread,
            BackgroundScheduler scheduler,
            MonotonicClock clock,
            ClusterClock clusterClock,
            LongSupplier secrets,
            Consumer<String> fatal) {
        this.settings = settings;
        this.thread = thread;
        this.clock = clock;
        this.scheduler = scheduler;
        this.clusterClock = clusterClock;
        this.secrets = secrets;
        this.fatal = fatal;
        this.throttledUntilNanos = clock.nanos();
    }

    public void copyFrom(PrefixSource peers) {
        source = peers;
    }

    /** Looks for work on the replica now, and periodically until it is {@link #remove removed}. */
    public void submit(CleanableReplica replica) {
        CleanerWork work =
                replicas.computeIfAbsent(replica.log().descriptor().group(), _ -> new CleanerWork(replica, settings));
        schedule(0, () -> {
            enqueue(work);
            dispatch();
        });
        if (isPolling.compareAndSet(false, true)) {
            schedule(POLL_NANOS, this::poll);
        }
    }

    /** Abandons the replica's work at its next step. */
    public void remove(RaftGroupId group) {
        replicas.remove(group);
    }

    public CleanerStats stats() {
        return new CleanerStats(
                passes.sum(),
                readBytes.sum(),
                writtenBytes.sum(),
                copiedBytes.sum(),
                replicas.values().stream()
                        .mapToLong(CleanerWork::backlogOffsets)
                        .sum(),
                replicas.values().stream()
                        .map(CleanerWork::failure)
                        .filter(Objects::nonNull)
                        .toList());
    }

    @Override
    public void close() {
        replicas.clear();
        schedule(0, () -> {
            List.copyOf(transfers.values()).forEach(Transfer::end);
            if (pass != null) {
                pass.end();
            }
        });
    }

    private void poll() {
        schedule(POLL_NANOS, this::poll);
        replicas.values().forEach(this::enqueue);
        dispatch();
    }

    private boolean isCurrent(CleanerWork work) {
        return work.equals(replicas.get(work.group()));
    }

    private boolean isBusy(CleanerWork work) {
        return transfers.containsKey(work) || (pass != null && pass.work.equals(work));
    }

    private void enqueue(CleanerWork work) {
        if (!isCurrent(work) || isBusy(work) || !work.mayRetry(clock.nanos())) {
            return;
        }
        if (work.transferOffset() > 0) {
            transferQueue.add(work);
        } else if (work.goal(work.replica.target(), clusterClock.now()) != null) {
            long endOffset = work.replica.target().endOffset();
            isBehind |= passQueue.computeIfAbsent(work, _ -> endOffset) < endOffset;
        } else {
            work.onSuccess();
        }
    }

    /** Starts queued work. Its state may have changed while it was queued. */
    private void dispatch() {
        while (transfers.size() < MAX_TRANSFERS && !transferQueue.isEmpty()) {
            CleanerWork work = transferQueue.removeFirst();
            if (isCurrent(work) && !isBusy(work)) {
                Transfer transfer = new Transfer(work);
                transfers.put(work, transfer);
                schedule(0, transfer::request);
            }
        }
        while (pass == null && !passQueue.isEmpty()) {
            CleanerWork work = passQueue.pollFirstEntry().getKey();
            CleanableReplica.Target target = work.replica.target();
            CleaningPass.Goal goal = work.goal(target, clusterClock.now());
            if (goal != null && isCurrent(work) && !isBusy(work) && work.transferOffset() == 0) {
                try {
                    pass = new Pass(work, goal, target.aborted());
                    schedule(0, pass::step);
                } catch (OutOfMemoryError e) {
                    work.onFailure(
                            new IOException(
                                    "the heap has no space for the keys; lower log.cleaner.dedupe.buffer.size", e),
                            clock.nanos());
                }
            }
        }
        isBehind &= pass != null;
    }

    private void onFailure(CleanerWork work, Exception cause) {
        if (!isCurrent(work)) {
            return;
        }
        if (cause instanceof SyncFailedException) {
            // A retry could succeed without making anything durable, and segments would then be deleted.
            close();
            fatal.accept("the compacted files of " + work.name() + " cannot be written: " + cause.getMessage());
        } else {
            work.onFailure(cause, clock.nanos());
        }
    }

    /** Runs a task once the throttle has covered these bytes. */
    private void scheduleAfter(long bytes, Runnable task) {
        long nowNanos = clock.nanos();
        long debtNanos = Math.max(throttledUntilNanos - nowNanos, -BURST_NANOS)
                + bytes * TimeUnit.SECONDS.toNanos(1) / settings.maxBytesPerSecond();
        throttledUntilNanos = nowNanos + debtNanos;
        schedule(Math.max(0, debtNanos), task);
    }

    private void schedule(long delayNanos, Runnable task) {
        try {
            var _ = thread.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException stopping) {
            LOG.debug("The log cleaner has stopped", stopping);
        }
    }

    private static void release(CleanerWork work, Closeable files) {
        try {
            files.close();
        } catch (IOException e) {
            LOG.warn("Failed to delete unfinished compacted files of {}: {}", work.name(), e.toString());
        }
    }

    private final class Pass {
        private final CleanerWork work;
        private final CleaningPass.Goal goal;
        private final CleaningPass cleaning;
        private final long startNanos = clock.nanos();
        private boolean isEnded;

        Pass(CleanerWork work, CleaningPass.Goal goal, AbortedLookup aborted) {
            this.work = work;
            this.goal = goal;
            PartitionLog log = work.replica.log();
            this.cleaning = new CleaningPass(
                    log.compacted(),
                    log::readFromOffset,
                    aborted,
                    goal,
                    new SipHash(secrets.getAsLong(), secrets.getAsLong()),
                    () -> clusterClock.now().stampMs());
        }

        void step() {
            if (isEnded) {
                return;
            }
            try {
                if (isCurrent(work) && work.transferOffset() == 0 && advance()) {
                    return;
                }
            } catch (IOException | RuntimeException e) {
                // Retention removes segments without waiting for the pass.
                if (e instanceof SyncFailedException || work.replica.log().deletedOffset() <= goal.logStartOffset()) {
                    onFailure(work, e);
                }
            }
            end();
            work.replica.onPrefixChanged();
            enqueue(work);
            dispatch();
        }

        /** Returns whether another step is scheduled. */
        private boolean advance() throws IOException {
            isBehind |= work.replica.target().endOffset() > goal.endOffset();
            long delayNanos = isBehind ? 0 : scheduler.delayNanos(BackgroundTask.COMPACTION);
            if (delayNanos > 0) {
                schedule(delayNanos, this::step);
                return true;
            }
            long stepStartNanos = scheduler.nanos();
            long readBefore = cleaning.readBytes();
            long writtenBefore = cleaning.writtenBytes();
            cleaning.step();
            settings.heap().set(cleaning.heapBytes());
            long read = cleaning.readBytes() - readBefore;
            long written = cleaning.writtenBytes() - writtenBefore;
            scheduler.onStep(BackgroundTask.COMPACTION, stepStartNanos, read + written, isBehind);
            readBytes.add(read);
            writtenBytes.add(written);
            if (!cleaning.isDone()) {
                scheduleAfter(read + written, this::step);
                return true;
            }
            passes.increment();
            work.onSuccess();
            LOG.info(
                    "Compacted {} up to offset {}: read {} bytes and wrote {} in {} ms",
                    work.name(),
                    work.replica.log().compacted().prefix().endOffset(),
                    cleaning.readBytes(),
                    cleaning.writtenBytes(),
                    TimeUnit.NANOSECONDS.toMillis(clock.nanos() - startNanos));
            return false;
        }

        void end() {
            isEnded = true;
            pass = null;
            settings.heap().set(0);
            release(work, cleaning::close);
        }
    }

    private final class Transfer {
        private final CleanerWork work;
        private final PrefixTransfer transfer;
        private int peerNumber;
        private int failedRequests;
        private boolean isEnded;

        Transfer(CleanerWork work) {
            this.work = work;
            this.transfer = new PrefixTransfer(
                    work.replica.log().compacted(),
                    work.limits(),
                    () -> clusterClock.now().stampMs());
        }

        void request() {
            attempt(() -> {
                long targetOffset = work.transferOffset();
                List<Integer> peers = work.replica.peers();
                if (targetOffset == 0 || peers.isEmpty() || failedRequests >= MAX_FAILED_REQUESTS) {
                    return false;
                }
                PrefixTransfer.Range range = transfer.advance(targetOffset);
                if (range == null) {
                    LOG.info(
                            "Copied the compacted records of {} up to offset {} from its peers",
                            work.name(),
                            targetOffset);
                    work.onSuccess();
                    work.replica.onPrefixChanged();
                    return false;
                }
                int peer = peers.get(peerNumber % peers.size());
                var _ = source.read(peer, work.group(), range.fromOffset(), range.toOffset())
                        .whenComplete((chunk, error) -> schedule(0, () -> onResponse(peer, chunk, error)));
                return true;
            });
        }

        private void onResponse(int peer, @Nullable PrefixChunk chunk, @Nullable Throwable error) {
            attempt(() -> {
                long startNanos = scheduler.nanos();
                if (chunk != null && transfer.accept(chunk)) {
                    // The replica cannot follow its leader, or serve these records, until the transfer ends.
                    scheduler.onStep(BackgroundTask.CATCH_UP, startNanos, chunk.sizeBytes(), /* isUrgent= */ true);
                    failedRequests = 0;
                    copiedBytes.add(chunk.sizeBytes());
                    scheduleAfter(chunk.sizeBytes(), this::request);
                    return true;
                }
                peerNumber++;
                if (++failedRequests == MAX_FAILED_REQUESTS) {
                    LOG.warn(
                            "No replica can supply the compacted records of {} at present; retrying. Broker {}: {}",
                            work.name(),
                            peer,
                            error == null ? "it has compacted less than this one" : error.getMessage());
                }
                schedule(PEER_RETRY_NANOS, this::request);
                return true;
            });
        }

        private void attempt(Step step) {
            if (isEnded) {
                return;
            }
            try {
                if (isCurrent(work) && step.continues()) {
                    return;
                }
            } catch (IOException | RuntimeException e) {
                onFailure(work, e);
                // The failure may have followed the commit.
                work.replica.onPrefixChanged();
            }
            end();
            dispatch();
        }

        void end() {
            isEnded = true;
            transfers.remove(work);
            release(work, transfer::close);
        }
    }

    private interface Step {
        boolean continues() throws IOException;
    }
}

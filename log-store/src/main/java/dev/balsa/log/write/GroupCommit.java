package dev.balsa.log.write;

import dev.balsa.log.SpacePriority;
import dev.balsa.log.io.StorageThread;
import dev.balsa.log.journal.FramePriority;
import dev.balsa.log.journal.Journal;
import dev.balsa.log.journal.JournalRecord;
import dev.balsa.log.replica.ReplicaLog;
import dev.balsa.log.schedule.BackgroundScheduler;
import dev.balsa.log.segment.LogPrefix;
import dev.balsa.raft.runtime.MonotonicClock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Batches all queued writes into one journal frame and one fsync, then notifies the event loops. There is no linger: a
 * batch is whatever arrived during the previous fsync. {@link #runOnce} runs on the journal thread; writes may be
 * enqueued from any thread.
 */
public final class GroupCommit {
    /** A frame accepts no more writes once it reaches this size. */
    private static final int SOFT_FRAME_BYTES = 1 << 20;
    /** Soft limit with direct-to-segment writes, whose fsync takes barely longer for three times the data. */
    private static final int DIRECT_FRAME_BYTES = 3 * SOFT_FRAME_BYTES;
    /** Maximum frame size, except for a single larger entry. */
    private static final int HARD_FRAME_BYTES = 4 << 20;

    private static final int MAX_HINTS = 4096;
    /**
     * Journal bytes between commit hints. Hints bound recovery's memory use, but with many groups writing them in every
     * frame costs more than it saves.
     */
    private static final int HINT_BYTES = 1 << 20;

    /**
     * The longest that a commit waits for its hint. After a crash, a replica detects a divergence only up to its last
     * hint. Any frame in the second half of this time takes the hints along, so steady writes cause no further fsync.
     */
    private static final long HINT_NANOS = 1_000_000_000L;

    private static final long NO_DEADLINE = Long.MIN_VALUE;

    /** The journal thread's view of the background thread. */
    public interface Background {
        /** Whether segment writes are pending, which will free memory. */
        boolean hasBacklog();

        /** Whether files can be neither created nor extended, possibly for a long time. */
        boolean isDiskFull();

        /** Requests immediate segment writes, because the journal is stalled. */
        void expedite();

        void wake();
    }

    private final Journal journal;
    private final StoreFailure failure;
    private final SyncGauge syncs;
    private final MonotonicClock clock;
    private final BackgroundScheduler scheduler;
    private final Background background;
    private final Runnable wakeJournal;
    private final long queueBytes;
    private final long memoryBytes;

    private final Queue<PendingWrite> writes = new ConcurrentLinkedQueue<>();
    private final Queue<ControlRequest> control = new ConcurrentLinkedQueue<>();
    private final Queue<ReplicaLog> hints = new ConcurrentLinkedQueue<>();
    private final AtomicLong hintDeadlineNanos = new AtomicLong(NO_DEADLINE);
    private final Queue<CompletableFuture<Void>> drained = new ConcurrentLinkedQueue<>();
    private final AtomicReference<@Nullable CompletableFuture<Void>> syncProbe = new AtomicReference<>();
    /** Of all journals of the directory, like {@link #tailBytes}. */
    private final AtomicLong queuedBytes;
    /** Leaves out large entries: several leaders can send one at the same moment, before backpressure applies. */
    private final AtomicLong regularBytes = new AtomicLong();
    /** Number of queued writes without data. A vote must not be blocked by an earlier batch that lacks space. */
    private final AtomicLong waitingControl = new AtomicLong();

    private final LongAdder tailBytes;

    // Journal thread.
    private final FramePlan plan;
    private final DirectSegmentWrites directWrites;
    private final List<PendingWrite.Part> parts = new ArrayList<>();
    /** If set, event loops can be notified before the writes are applied. */
    private boolean onlyAppends;

    private final List<ControlRequest> controlInPlan = new ArrayList<>();
    /** Collected during planning, to keep the work between fsync and notification short. */
    private final List<StoreWriter> writersToNotify = new ArrayList<>();

    private long bytesInPlan;
    private long bytesSinceHints;

    private long waits;

    private volatile long publishedWaits;
    private volatile boolean isStalled;
    private volatile long heapLimitBytes = Long.MAX_VALUE;
    private final AtomicLong partsDone = new AtomicLong();

    public GroupCommit(
            Journal journal,
            long queueBytes,
            long memoryBytes,
            SyncGauge syncs,
            MonotonicClock clock,
            BackgroundScheduler scheduler,
            DirectSegmentWrites directWrites,
            StoreFailure failure,
            Background background,
            AtomicLong queuedBytes,
            LongAdder tailBytes,
            Runnable wakeJournal) {
        this.journal = journal;
        this.failure = failure;
        this.syncs = syncs;
        this.clock = clock;
        this.scheduler = scheduler;
        this.background = background;
        this.queuedBytes = queuedBytes;
        this.tailBytes = tailBytes;
        this.wakeJournal = wakeJournal;
        this.queueBytes = queueBytes;
        this.memoryBytes = memoryBytes;
        this.plan = new FramePlan(journal);
        this.directWrites = directWrites;
    }

    // ---- any thread ----

    public void enqueue(PendingWrite write) {
        if (failure.hasFailed()) {
            return;
        }
        queuedBytes.addAndGet(write.sizeBytes());
        long queued = regularBytes.addAndGet(write.regularBytes());
        if (queued > queueBytes) {
            failure.fail(
                    "the journal write queue overflowed",
                    new IllegalStateException(queued + " bytes are queued, at most " + queueBytes + " are allowed"));
            return;
        }
        if (write.group().spacePriority() != SpacePriority.NORMAL && background.isDiskFull()) {
            write.treatAsControl();
        }
        if (!write.holdsData()) {
            waitingControl.incrementAndGet();
        }
        writes.add(write);
        wakeJournal.run();
    }

    public void enqueue(ControlRequest request) {
        control.add(request);
        String cause = failure.cause();
        if (cause != null) {
            request.done().completeExceptionally(new IOException(cause));
        }
        wakeJournal.run();
    }

    /** Schedules the group's commit index for an upcoming frame. */
    public void scheduleHint(ReplicaLog group) {
        if (!group.awaitsHint.get() && group.awaitsHint.compareAndSet(false, true)) {
            hints.add(group);
            setHintDeadline();
        }
    }

    private void setHintDeadline() {
        if (hintDeadlineNanos.get() == NO_DEADLINE
                && hintDeadlineNanos.compareAndSet(NO_DEADLINE, clock.nanos() + HINT_NANOS)) {
            wakeJournal.run();
        }
    }

    public long queuedBytes() {
        return queuedBytes.get();
    }

    /**
     * Whether callers should apply backpressure: the queue is half full, or a write is stalled.
     *
     * @param copyBytes the size of the unfinished copies, which may move to the queue at any time
     */
    public boolean isCongested(long copyBytes) {
        return isStalled || queuedBytes.get() + copyBytes > queueBytes / 2 || queuedBytes.get() > heapLimitBytes / 2;
    }

    /** Lowers the threshold of congestion, and the limit on entries that are not in segments, to half of this each. */
    public void limitHeap(long bytes) {
        heapLimitBytes = bytes;
    }

    public long heapLimitBytes() {
        return heapLimitBytes;
    }

    /** Number of times writes had to wait for a free file or for memory. */
    public long waits() {
        return publishedWaits;
    }

    /** Parts of writes, creations and drops that have become durable. */
    public long partsDone() {
        return partsDone.get();
    }

    /** Requests an fsync. Callers share the pending request, so a stalled disk accumulates none. */
    public Future<Void> probeSync() {
        CompletableFuture<Void> created = new CompletableFuture<>();
        CompletableFuture<Void> pending = syncProbe.compareAndExchange(null, created);
        wakeJournal.run();
        return pending == null ? created : pending;
    }

    /** Completes {@code done} once all earlier writes are durable or the store has failed. */
    public void whenDrained(CompletableFuture<Void> done) {
        drained.add(done);
        wakeJournal.run();
    }

    // ---- journal thread ----

    /**
     * Writes and fsyncs at most one frame of queued writes.
     *
     * @return false if the queues are empty or the journal is waiting for the background thread
     */
    public boolean runOnce() {
        if (failure.hasFailed()) {
            failControl();
            return false;
        }
        try {
            CompletableFuture<Void> probe = syncProbe.getAndSet(null);
            if (probe != null) {
                journal.requireFiles();
                syncs.begin();
                journal.force();
                syncs.endProbe();
                probe.complete(null);
            }
            return drain();
        } catch (IOException | RuntimeException | Error e) {
            // Never retry: after a failed fsync the kernel may mark unwritten pages clean.
            failure.fail("the journal cannot be written", e);
            failControl();
            return false;
        }
    }

    /** Returns how long the journal thread may park after an idle {@link #runOnce}. */
    public long idleNanos() {
        // Hints can be overdue while a control request waits for space.
        return failure.hasFailed() ? StorageThread.UNTIL_WOKEN : Math.max(nanosUntilHints(), HINT_NANOS / 10);
    }

    private long nanosUntilHints() {
        long deadline = hintDeadlineNanos.get();
        return deadline == NO_DEADLINE ? StorageThread.UNTIL_WOKEN : deadline - clock.nanos();
    }

    private boolean drain() throws IOException {
        clearPlan();
        boolean more = planControl(Math.min(HARD_FRAME_BYTES, journal.capacity(FramePriority.CHECKPOINT)));
        if (!more) {
            planWrites();
        }
        if (plan.isEmpty()) {
            return completeEmptyFrame() || (!more && nanosUntilHints() <= 0 && writeHintFrame());
        }
        bytesSinceHints += plan.bytes();
        if (!more && (bytesSinceHints >= HINT_BYTES || nanosUntilHints() <= HINT_NANOS / 2)) {
            planHints(Math.min(HARD_FRAME_BYTES, journal.capacity(FramePriority.DATA)));
        }
        boolean crowdsOutHints = !more && plan.bytes() >= Math.min(HARD_FRAME_BYTES, journal.maxBodyBytes());
        if (parts.isEmpty()) {
            write();
        } else {
            writeInForeground();
        }
        if (crowdsOutHints) {
            writeHints();
        }
        return true;
    }

    private void clearPlan() {
        plan.clear();
        parts.clear();
        directWrites.clear();
        onlyAppends = true;
        controlInPlan.clear();
        bytesInPlan = 0;
    }

    /** Returns true if a request fit only partly; nothing may be written between its parts. */
    private boolean planControl(int limit) {
        for (ControlRequest next = control.peek(); next != null; next = control.peek()) {
            if (!next.addTo(plan, journal.nextLsn(), limit)) {
                return true;
            }
            control.remove();
            controlInPlan.add(next);
        }
        return false;
    }

    private void planWrites() {
        // A journal full of uncommitted entries is freed only by commits, and a closing store receives none.
        boolean isClosing = !drained.isEmpty() && !background.isDiskFull();
        int dataCapacity = journal.capacity(isClosing ? FramePriority.CHECKPOINT : FramePriority.DATA);
        int controlCapacity = journal.capacity(isClosing ? FramePriority.CHECKPOINT : FramePriority.CONTROL);
        boolean memoryFull = tailBytes.sum() > Math.min(memoryBytes, heapLimitBytes / 2) && background.hasBacklog();
        for (PendingWrite next = writes.peek(); next != null && !isFull(); next = writes.peek()) {
            if (next.reset() != null && next.group().journalState().isInPlan(plan.number())) {
                // A reset must be its group's first record in a frame, since recovery treats earlier records
                // differently.
                return;
            }
            // Writes become durable in order. On a full disk data could wait indefinitely, so it may use the capacity
            // of the control writes queued after it.
            boolean blocksControlWrite = background.isDiskFull() && waitingControl.get() > 0;
            boolean isData = next.holdsData() && !blocksControlWrite;
            PendingWrite.Part part =
                    isData && memoryFull ? null : addIfFits(next, isData ? dataCapacity : controlCapacity);
            if (part == null) {
                if (plan.isEmpty()) {
                    publishedWaits = ++waits;
                    isStalled = true;
                    journal.setWriteWaiting(true);
                    background.expedite();
                }
                return;
            }
            if (isStalled) {
                isStalled = false;
                journal.setWriteWaiting(false);
            }
            next.take(part);
            parts.add(part);
            onlyAppends &= part.onlyAppends();
            if (!part.last()) {
                return;
            }
            writes.remove();
            complete(next);
            if (!next.holdsData()) {
                waitingControl.decrementAndGet();
            }
        }
    }

    private boolean isFull() {
        return plan.bytes() >= SOFT_FRAME_BYTES
                && (plan.bytes() >= DIRECT_FRAME_BYTES || !directWrites.isWorthwhile(plan));
    }

    private PendingWrite.@Nullable Part addIfFits(PendingWrite next, int capacity) {
        int limit = Math.min(HARD_FRAME_BYTES, capacity);
        PendingWrite.Part part = next.remaining();
        List<JournalRecord> records = PendingWrite.records(part);
        if (records.isEmpty()) {
            return part;
        }
        int size = PendingWrite.sizeOf(records);
        if (plan.bytesWith(next.group(), size) > limit) {
            // Split only writes that exceed a whole frame, and only at the start of a frame.
            if (!plan.isEmpty()) {
                return null;
            }
            part = next.upTo(Math.min(limit, journal.maxEntryBytes()));
            records = PendingWrite.records(part);
            size = PendingWrite.sizeOf(records);
            if (capacity < journal.maxBodyBytes() && plan.bytesWith(next.group(), size) > capacity) {
                return null;
            }
        }
        plan.addWrite(next.group(), records, size);
        return part;
    }

    /** Completes writes that produced no records. */
    private boolean completeEmptyFrame() throws IOException {
        // An empty write is durable as soon as its predecessors are.
        boolean any = !parts.isEmpty() || !controlInPlan.isEmpty();
        for (ControlRequest request : controlInPlan) {
            request.onDurable(journal.nextLsn() - 1);
        }
        apply(journal.nextLsn() - 1);
        notifyWriters();
        if (writes.isEmpty() && control.isEmpty()) {
            completeDrained();
        }
        return any;
    }

    private void planHints(int limit) {
        // Before the queue is read, so that a concurrent commit either is seen or sets a new deadline.
        hintDeadlineNanos.set(NO_DEADLINE);
        List<ReplicaLog> requeue = new ArrayList<>();
        for (int i = 0; i < MAX_HINTS; i++) {
            ReplicaLog group = hints.peek();
            if (group == null) {
                break;
            }
            JournalRecord.CommitHint hint = new JournalRecord.CommitHint(
                    group.descriptor().group(), group.journalState().hintableIndex());
            if (plan.bytes() + Journal.sizeOf(hint) > limit) {
                break;
            }
            hints.remove();
            bytesSinceHints = 0;
            group.awaitsHint.set(false);
            if (group.isDropped()) {
                // Its last commit index is never written, so it would be requeued forever.
                continue;
            }
            if (hint.commitIndex() > group.journalState().hintedIndex()) {
                plan.addBefore(hint);
                group.journalState().onHintWritten(hint.commitIndex());
            }
            if (group.journalState().hasMoreToHint()) {
                requeue.add(group);
            }
        }
        requeue.forEach(this::scheduleHint);
        if (!hints.isEmpty()) {
            setHintDeadline();
        }
    }

    /** Writes a frame of commit hints: after a frame without room for them, and before the store closes. */
    public void writeHints() {
        if (failure.hasFailed()) {
            return;
        }
        try {
            var _ = writeHintFrame();
        } catch (IOException | RuntimeException | Error e) {
            failure.fail("the journal cannot be written", e);
        }
    }

    /** Returns false if there was nothing to write, or no space. */
    private boolean writeHintFrame() throws IOException {
        clearPlan();
        planHints(Math.min(HARD_FRAME_BYTES, journal.capacity(FramePriority.DATA)));
        if (plan.isEmpty()) {
            return false;
        }
        write();
        return true;
    }

    private void writeInForeground() throws IOException {
        scheduler.beginWrite();
        try {
            write();
        } finally {
            scheduler.endWrite();
        }
    }

    private void write() throws IOException {
        syncs.begin();
        if (!background.isDiskFull()) {
            directWrites.divertEntries(plan, parts, controlInPlan);
        }
        long lsn = journal.append(plan.groups(), plan.records(), plan.bytes());
        syncs.end();
        for (ControlRequest request : controlInPlan) {
            request.onDurable(lsn);
            partsDone.addAndGet(request.isCheckpointWork() ? 0 : 1);
        }
        if (onlyAppends) {
            notifyWriters();
        }
        apply(lsn);
        if (!onlyAppends) {
            notifyWriters();
        }
        if (!controlInPlan.isEmpty() || journal.fill() >= Journal.CHECKPOINT_FILL || journal.isLowOnSpares()) {
            background.wake();
        }
    }

    private void apply(long lsn) {
        for (PendingWrite.Part part : parts) {
            PendingWrite pending = part.pending();
            if (!pending.group().isDropped()) {
                LogPrefix reset = part.head() ? pending.reset() : null;
                if (reset != null) {
                    pending.group().journalState().onResetDurable(reset, lsn);
                }
                pending.group()
                        .journalState()
                        .onWriteDurable(
                                pending.write(),
                                part.head(),
                                part.entries(),
                                directWrites.contains(pending.group()),
                                lsn);
                if (part.last()) {
                    pending.group().journalState().onWriteCompleted();
                }
            }
        }
    }

    /** Marks a write as fully planned, so that its writer is notified once the frame is durable. */
    private void complete(PendingWrite write) {
        bytesInPlan += write.sizeBytes();
        regularBytes.addAndGet(-write.regularBytes());
        StoreWriter writer = write.writer();
        if (writer.completedTicket == 0) {
            writersToNotify.add(writer);
        }
        writer.completedTicket = write.ticket();
    }

    /** Updates the counters first, since a notified listener may read them. */
    private void notifyWriters() {
        partsDone.addAndGet(parts.size());
        queuedBytes.addAndGet(-bytesInPlan);
        for (StoreWriter writer : writersToNotify) {
            long ticket = writer.completedTicket;
            writer.completedTicket = 0;
            writer.listener().onDurable(ticket);
        }
        writersToNotify.clear();
    }

    private void completeDrained() {
        for (var done = drained.poll(); done != null; done = drained.poll()) {
            done.complete(null);
        }
    }

    private void failControl() {
        completeDrained();
        String cause = String.valueOf(failure.cause());
        for (ControlRequest next = control.poll(); next != null; next = control.poll()) {
            next.done().completeExceptionally(new IOException(cause));
        }
        for (ControlRequest planned : controlInPlan) {
            planned.done().completeExceptionally(new IOException(cause));
        }
    }
}

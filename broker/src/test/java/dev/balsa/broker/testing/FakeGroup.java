package dev.balsa.broker.testing;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.Predecessor;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.ChangeCallback;
import dev.balsa.raft.runtime.GroupListener;
import dev.balsa.raft.runtime.NextTick;
import dev.balsa.raft.runtime.RaftGroup;
import dev.balsa.raft.runtime.ReadCallback;
import dev.balsa.raft.runtime.TransferCallback;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group whose leadership, durability, commits and truncations are driven by the test. The caller of {@link #run}
 * acts as the event loop; as in production, a proposal's callback runs after the task that proposed it.
 */
public final class FakeGroup implements RaftGroup {
    private final FakeLog log;
    private final EntryFactory factory;
    private final GroupListener listener;
    private final ConcurrentLinkedQueue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final ArrayDeque<Runnable> callbacks = new ArrayDeque<>();
    private final List<Entry> entries = new ArrayList<>();

    private Role role = Role.FOLLOWER;
    private int term;
    private @Nullable ReplicaId leader;
    private long durableIndex;
    private long commitIndex;
    private long deliveredIndex;
    private long sleepNanos;
    private long asleepSinceNanos;
    private long firstInMemory = 1;
    private long tick;
    private long quorumTick;
    private boolean mayServe = true;
    private boolean loopIsFull;
    private boolean hasReaders;
    private boolean confirmsReads;
    private boolean callbacksPaused;
    private @Nullable RejectReason rejection;
    private int proposals;
    private long pinnedIndex = Long.MAX_VALUE;
    private List<PeerStatus> peers = List.of();
    private final List<PendingRead> reads = new ArrayList<>();

    private record PendingRead(long tick, ReadCallback done) {}

    FakeGroup(FakeLog log, EntryFactory factory, long appliedIndex, Function<RaftGroup, GroupListener> listener) {
        this.log = log;
        this.factory = factory;
        this.deliveredIndex = appliedIndex;
        this.listener = listener.apply(this);
    }

    // ---- test controls ----

    /** Runs the event loop until it is idle. */
    public void run() {
        for (int i = 0; i < 1_000_000; i++) {
            Runnable task = tasks.poll();
            if (task == null && !callbacksPaused) {
                task = callbacks.poll();
            }
            if (task == null) {
                return;
            }
            sleepNanos = 0;
            task.run();
        }
        throw new IllegalStateException("the event loop never becomes idle");
    }

    /** Becomes leader and appends the term's no-op, without persisting or committing it. */
    public void lead(int newTerm) {
        role = Role.LEADER;
        term = newTerm;
        leader = self();
        entries.add(factory.noop(previous(), entries.size() + 1, newTerm));
        sleepNanos = 0;
        listener.onRoleChanged(status());
        run();
    }

    /** Becomes leader and commits the no-op, so that it can serve requests. */
    public void leadReady(int newTerm) {
        lead(newTerm);
        commitAll();
    }

    public void follow(int newTerm, @Nullable Integer leaderId) {
        role = Role.FOLLOWER;
        term = newTerm;
        leader = leaderId == null ? null : replica(leaderId);
        List<PendingRead> ended = List.copyOf(reads);
        reads.clear();
        ended.forEach(read -> read.done.onFailed(RejectReason.NOT_LEADER));
        sleepNanos = 0;
        listener.onRoleChanged(status());
        run();
    }

    /** Appends entries from another leader. */
    public void receive(List<Entry> more) {
        entries.addAll(more);
    }

    public void truncateFrom(long index) {
        while (entries.size() >= index) {
            entries.removeLast();
        }
        durableIndex = Math.min(durableIndex, entries.size());
    }

    public void durableAll() {
        durableIndex = entries.size();
        listener.onDurable(durableIndex);
        run();
    }

    public void commitAll() {
        commitTo(entries.size());
    }

    public void commitTo(long index) {
        commitIndex = index;
        if (index > deliveredIndex) {
            List<Entry> delivered = List.copyOf(entries.subList((int) deliveredIndex, (int) index));
            deliveredIndex = index;
            sleepNanos = 0;
            listener.onCommitted(delivered);
        }
        run();
    }

    /** The core knows of the commit, but its entries are still being read for delivery. */
    public void commitUndelivered(long index) {
        commitIndex = index;
    }

    /** Moves the entries up to this index from memory to segments. */
    public void storeTo(long index) {
        log.store(List.copyOf(entries.subList((int) log.storedIndex(), (int) index)));
        firstInMemory = index + 1;
    }

    /** Adds entries that exist only in segments, as after a restart. */
    void recovered(List<Entry> stored) {
        entries.addAll(stored);
        durableIndex = stored.size();
        firstInMemory = stored.size() + 1;
    }

    public void tick(ManualClock clock) {
        tick++;
        listener.onTick(clock.nanos());
        run();
    }

    /** Ticks the listener as the host of a quiescent group does: only after an event or at its deadline. */
    public void tickIfDue(ManualClock clock) {
        tick++;
        if (clock.nanos() - asleepSinceNanos >= sleepNanos) {
            listener.onTick(clock.nanos());
            asleepSinceNanos = clock.nanos();
            sleepNanos = nextTick(clock).delayNanos();
        }
        run();
    }

    public NextTick nextTick(ManualClock clock) {
        return listener.nextTick(clock.nanos());
    }

    /** Simulates a quorum acknowledging the heartbeat round of the current tick. */
    public void acknowledgeHeartbeat() {
        quorumTick = tick;
        // Strictly later: a round of the same tick may have been sent before the read request.
        List<PendingRead> ready =
                reads.stream().filter(read -> read.tick < quorumTick).toList();
        reads.removeAll(ready);
        ready.forEach(read -> read.done.onReady(commitIndex));
        run();
    }

    public void mayServeReads(boolean allowed) {
        mayServe = allowed;
    }

    /** Whether new ReadIndex requests succeed without waiting for {@link #acknowledgeHeartbeat}. */
    public void confirmsReads(boolean confirms) {
        confirmsReads = confirms;
    }

    public void rejectProposals(@Nullable RejectReason reason) {
        rejection = reason;
    }

    /** Simulates a peer that is installing a snapshot and needs all entries after this index. */
    public void pin(long index, long ticksSinceContact) {
        pinnedIndex = index;
        peers = List.of(new PeerStatus(
                replica(2),
                PeerStatus.MemberType.VOTER,
                index,
                ticksSinceContact,
                false,
                false,
                true,
                false,
                true,
                true));
    }

    public void setPeers(PeerStatus... statuses) {
        peers = List.of(statuses);
    }

    public boolean hasReaders() {
        return hasReaders;
    }

    /** Sets whether proposal callbacks are delayed. */
    public void pauseCallbacks(boolean paused) {
        callbacksPaused = paused;
    }

    public void loopIsFull(boolean full) {
        loopIsFull = full;
    }

    public void halt() {
        role = Role.HALTED;
        listener.onHalted("halted by the test");
        run();
    }

    public boolean hasWork() {
        return !tasks.isEmpty() || !callbacks.isEmpty();
    }

    public List<Entry> entries() {
        return List.copyOf(entries);
    }

    public int proposals() {
        return proposals;
    }

    public EntryFactory factory() {
        return factory;
    }

    private Predecessor previous() {
        return entries.isEmpty() ? SnapshotMetadata.initial(Configuration.EMPTY) : entries.getLast();
    }

    @Nullable
    Entry last() {
        return entries.isEmpty() ? null : entries.getLast();
    }

    // ---- RaftGroup ----

    @Override
    public RaftGroupId id() {
        return log.descriptor().group();
    }

    @Override
    public FakeLog log() {
        return log;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
    }

    @Override
    public boolean offer(int sizeBytes, Runnable task) {
        return !loopIsFull && tasks.add(task);
    }

    @Override
    public void propose(long token, List<? extends Proposal> batches) {
        proposals++;
        RejectReason reason = role == Role.LEADER ? rejection : RejectReason.NOT_LEADER;
        if (reason != null) {
            callbacks.add(() -> listener.onRejected(token, reason));
            return;
        }
        long firstIndex = entries.size() + 1;
        int proposedTerm = term;
        for (Proposal batch : batches) {
            entries.add(factory.create(previous(), entries.size() + 1, term, batch));
        }
        callbacks.add(() -> listener.onProposed(token, firstIndex, proposedTerm));
    }

    @Override
    public void readIndex(ReadCallback done) {
        if (confirmsReads) {
            callbacks.add(() -> done.onReady(commitIndex));
        } else {
            reads.add(new PendingRead(tick, done));
        }
    }

    @Override
    public void transfer(@Nullable ReplicaId target, CampaignReason reason, TransferCallback done) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void changeMembership(Configuration configuration, ChangeCallback done) {
        throw new UnsupportedOperationException();
    }

    @Override
    public long pinnedIndex() {
        return pinnedIndex;
    }

    @Override
    public List<PeerStatus> peers() {
        return peers;
    }

    @Override
    public RaftStatus status() {
        Entry last = last();
        return new RaftStatus(
                self(),
                log.descriptor().logId(),
                role,
                term,
                null,
                leader,
                0,
                entries.size(),
                last == null ? 0 : last.term(),
                durableIndex,
                commitIndex,
                tick,
                quorumTick,
                commitIndex > 0 && entries.get((int) commitIndex - 1).term() == term,
                log.descriptor().initialConfiguration(),
                log.descriptor().initialConfiguration().isVoter(self()),
                CampaignReason.UNKNOWN);
    }

    @Override
    public boolean mayServeReads(long nowNanos) {
        return mayServe && role == Role.LEADER && status().committedInTerm();
    }

    @Override
    public OptionalLong readsUntilNanos() {
        return mayServeReads(0) ? OptionalLong.of(Long.MAX_VALUE / 2) : OptionalLong.empty();
    }

    @Override
    public OptionalLong leaderCommitIndex(long nowNanos) {
        return mayServe && role == Role.FOLLOWER && leader != null
                ? OptionalLong.of(commitIndex)
                : OptionalLong.empty();
    }

    @Override
    public void setHasReaders(boolean now) {
        hasReaders = now;
    }

    @Override
    public List<Entry> inMemory(long fromIndex, long toIndex, int maxBytes) {
        long to = Math.min(toIndex, entries.size());
        if (fromIndex < firstInMemory || fromIndex > to) {
            return List.of();
        }
        List<Entry> found = new ArrayList<>();
        long bytes = 0;
        for (Entry entry : entries.subList((int) fromIndex - 1, (int) to)) {
            bytes += entry.sizeBytes();
            if (!found.isEmpty() && bytes > maxBytes) {
                break;
            }
            found.add(entry);
        }
        return found;
    }

    private ReplicaId self() {
        return log.descriptor().self();
    }

    private static ReplicaId replica(int brokerId) {
        return new ReplicaId(brokerId, new UUID(7, brokerId));
    }
}

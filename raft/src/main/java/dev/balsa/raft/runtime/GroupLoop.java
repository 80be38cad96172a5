package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.deferral.DeferralLimits;
import dev.balsa.raft.deferral.DeferredAppends;
import dev.balsa.raft.liveness.PeerLiveness;
import dev.balsa.raft.liveness.Route;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The single-threaded event loop of many Raft groups. Each {@link #iterate iteration} drains pending events, steps the
 * affected groups and executes their effects together, which batches whatever arrived during the previous iteration.
 * The caller supplies the thread.
 */
final class GroupLoop {
    /**
     * The missed ticks that are replayed. Those of a longer pause are dropped, so that a process does not count its own
     * pause against its peers.
     */
    static final int MAX_CATCH_UP_TICKS = 3;

    /** The time after which an iteration takes no more events; checked periodically. */
    static final long MAX_ITERATION_NANOS = 1_000_000;

    /** Limits flush rounds, so that a listener that proposes from every callback cannot starve other events. */
    private static final int MAX_ROUNDS = 8;

    private static final int EVENTS_PER_CLOCK_CHECK = 32;
    private static final int SHUTDOWN_ITERATIONS = 16;
    private static final int MAX_IDLE_HANDOVERS = 512;

    /** Per iteration, so that control messages cannot starve the mailbox. */
    private static final int MAX_CONTROL_EVENTS = 64;

    private final HostSettings settings;
    private final HostDependencies dependencies;
    private final Runnable wakeUp;
    private final BlockingIo blockingIo;
    private final TickSchedule ticks;
    private final TickDeadlines<HostedGroup> deadlines = new TickDeadlines<>();
    private final Sleepers<HostedGroup> sleepers = new Sleepers<>();
    private final PeerLiveness liveness;
    private final Map<LogJournal, JournalWriteQueue> writeQueues = new LinkedHashMap<>();

    /**
     * Bounded by its producers. This queue type unlinks consumed nodes. Otherwise a node promoted to the old generation
     * while the loop was idle would keep all later nodes alive, and every young collection would traverse them.
     */
    private final Queue<Runnable> mailbox = new ConcurrentLinkedQueue<>();

    /**
     * Pings, votes and acknowledgements. They go before the mailbox, so that liveness never waits behind data, and work
     * that has begun ends before new work starts. Bounded by the transport's flow control.
     */
    private final Queue<Runnable> control = new ConcurrentLinkedQueue<>();

    private final AtomicLong offeredBytes = new AtomicLong();
    private final AtomicLong droppedMessages = new AtomicLong();
    private final AtomicLong statsChanges = new AtomicLong();
    private final AtomicLong listenerTicks = new AtomicLong();
    private final AtomicInteger quiescentReplicas = new AtomicInteger();

    private final AtomicReference<ElectionCounts> elections = new AtomicReference<>(ElectionCounts.NONE);
    private final List<Consumer<Halt>> haltListeners = new CopyOnWriteArrayList<>();
    private final Map<Integer, Long> replicaLag = new ConcurrentHashMap<>();
    private final Map<RaftGroupId, HostedGroup> groups = new LinkedHashMap<>();
    private final Map<Integer, ReplicaId> lastSeen = new HashMap<>();
    private final Outbox outbox;
    private final DeferralCounts deferralCounts = new DeferralCounts();
    private final DeferredAppends<GroupMessage> deferred;
    private final Queue<GroupScan> scans = new ArrayDeque<>();
    private List<HostedGroup> dirty = new ArrayList<>();
    private List<HostedGroup> flushing = new ArrayList<>();
    private boolean isStoreFailed;

    /** The last reading of the clock in this iteration. */
    private long iterationNanos;

    /** Counts events and the messages and entries in them, since one frame can hold thousands. */
    private int workSinceClockCheck;

    /**
     * @param endpoint identifies this loop and process in liveness sessions
     * @param wakeUp called from any thread after it enqueues work
     */
    GroupLoop(HostSettings settings, HostDependencies dependencies, long endpoint, Runnable wakeUp) {
        this.liveness = new PeerLiveness(endpoint, settings.maxPermits(), this::post);
        this.settings = settings;
        this.dependencies = dependencies;
        this.outbox = new Outbox(dependencies.clock());
        this.deferred = new DeferredAppends<>(DeferralLimits.DEFAULT, outbox::add, deferralCounts);
        this.wakeUp = wakeUp;
        this.blockingIo = new BlockingIo(dependencies.blockingIo(), this::execute, settings.maxBlockingTasks());
        this.ticks = new TickSchedule(
                settings.tickNanos(), MAX_CATCH_UP_TICKS, dependencies.clock().nanos());
        // Include journals that hold none of this loop's groups: any journal failure halts all groups.
        dependencies
                .store()
                .journals()
                .forEach(journal -> writeQueues.put(journal, new JournalWriteQueue(this, journal)));
    }

    void execute(Runnable task) {
        mailbox.add(task);
        wakeUp.run();
    }

    boolean offer(int sizeBytes, Runnable task) {
        if (offeredBytes.addAndGet(sizeBytes) > settings.mailboxBytes()) {
            offeredBytes.addAndGet(-sizeBytes);
            return false;
        }
        execute(() -> {
            offeredBytes.addAndGet(-sizeBytes);
            task.run();
        });
        return true;
    }

    void onMessages(List<GroupMessage> messages, Runnable processed) {
        (isControl(messages) ? control : mailbox).add(() -> {
            messages.forEach(this::deliver);
            processed.run();
        });
        wakeUp.run();
    }

    private static boolean isControl(List<GroupMessage> messages) {
        for (GroupMessage message : messages) {
            if (message.message().isData()) {
                return false;
            }
        }
        return !messages.isEmpty();
    }

    void scan(GroupScan scan) {
        execute(() -> scans.add(scan));
    }

    void onPeerUnreachable(int brokerId) {
        execute(() -> stepPeerEvent(brokerId, Input.PeerUnreachable::new));
    }

    void onConnectionRefused(int brokerId) {
        control.add(() -> {
            liveness.onConnectionRefused(brokerId);
            stepPeerEvent(brokerId, Input.ConnectionRefused::new);
        });
        wakeUp.run();
    }

    void wakeUp() {
        wakeUp.run();
    }

    void onStored(GroupLog log, long index) {
        execute(() -> release(log, index, new Input.Stored(index, settings.cacheBytes() / Math.max(1, groups.size()))));
    }

    void onLogStartAdvanced(GroupLog log, SnapshotMetadata snapshot) {
        execute(() -> release(log, snapshot.id().index(), new Input.LogStartAdvanced(snapshot)));
    }

    /**
     * Notifies a core that entries up to the index were stored or deleted. First reports them durable and delivers them
     * while they are still in memory. On the replica that syncs last all this happens in one iteration, and it would
     * otherwise read back the entries it just wrote.
     */
    private void release(GroupLog log, long index, Input input) {
        completeDurableWrites();
        HostedGroup group = groups.get(log.descriptor().group());
        if (group != null && group.log().equals(log)) {
            SnapshotMetadata applied = group.appliedSnapshot();
            if (applied == null || applied.id().index() < index) {
                flush();
            }
            group.step(input);
        }
    }

    void onCopyEnded(GroupLog log, Consumer<CatchUpWrites> report) {
        execute(() -> {
            completeDurableWrites();
            HostedGroup group = groups.get(log.descriptor().group());
            if (group != null && group.log().equals(log)) {
                report.accept(group.writes());
            }
        });
    }

    void onJournalFailed(String cause) {
        execute(() -> onStoreFailed(cause));
        dependencies.failures().onHostFailed(cause);
    }

    void addHaltListener(Consumer<Halt> listener) {
        haltListeners.add(listener);
    }

    void onHalted(Halt halt) {
        haltListeners.forEach(listener -> listener.accept(halt));
    }

    void countElections(ElectionCounts added) {
        elections.accumulateAndGet(added, ElectionCounts::plus);
    }

    /** This loop's share of {@link MultiRaftHost#replicaLag}. Thread-safe. */
    Map<Integer, Long> replicaLag() {
        return replicaLag;
    }

    ElectionCounts elections() {
        return elections.get();
    }

    void countQuiescent(int added) {
        quiescentReplicas.addAndGet(added);
    }

    int quiescentReplicas() {
        return quiescentReplicas.get();
    }

    AtomicLong listenerTicks() {
        return listenerTicks;
    }

    DeferralCounts deferralCounts() {
        return deferralCounts;
    }

    long droppedMessages() {
        return droppedMessages.get();
    }

    // ---- event loop only ----------------------------------------------------------------------------------------

    /**
     * Runs one bounded iteration of the event loop.
     *
     * @return whether more work is ready
     */
    boolean iterate(long nowNanos) {
        iterationNanos = nowNanos;
        outbox.onIteration();
        // Run ticks before the mailbox, so that a queued heartbeat resets the election timeout after them. The leader's
        // read lease relies on that timeout counting from receipt.
        runDueTicks(nowNanos);
        boolean isSending = !outbox.isEmpty();
        completeDurableWrites();
        drainControl();
        // New work waits until the entries of the previous work have been sent.
        if (!isSending) {
            drainMailbox();
        }
        iterationNanos = dependencies.clock().nanos();
        ticks.onEventsProcessed(iterationNanos, hasEvents());
        deferred.poll(iterationNanos);
        flush();
        advanceScan();
        return hasWork();
    }

    /** Runs a few more iterations at shutdown to execute the effects of the last commands. */
    void drainForShutdown() {
        for (int i = 0; i < SHUTDOWN_ITERATIONS && iterate(dependencies.clock().nanos()); i++) {
            Thread.onSpinWait();
        }
        deferred.sendAll(iterationNanos);
        outbox.send(dependencies.transport());
    }

    /** Whether any work other than ticks is pending. */
    boolean hasWork() {
        for (JournalWriteQueue writes : writeQueues.values()) {
            if (writes.hasDurableWrites()) {
                return true;
            }
        }
        return !dirty.isEmpty() || !outbox.isEmpty() || hasEvents() || !scans.isEmpty();
    }

    private boolean hasEvents() {
        return !control.isEmpty() || !mailbox.isEmpty();
    }

    /** The time until which the thread may sleep. The next iteration first runs the empty ticks that it has missed. */
    long wakeUpNanos() {
        return deferred.dueNanos(nextTickNanos());
    }

    /** As {@link DeferredAppends#dueNanos}. */
    long deferralDueNanos(long latestNanos) {
        return deferred.dueNanos(latestNanos);
    }

    private long nextTickNanos() {
        long dueTick = deadlines.earliestTick();
        return dueTick > ticks.tick() + 1 && sleepers.isIdle()
                ? ticks.deferUntil(Math.min(dueTick, liveness.dueTick()))
                : ticks.nextNanos();
    }

    void start(HostedGroup group) {
        groups.put(group.id(), group);
        group.start();
        if (isStoreFailed) {
            group.onStoreFailed("the log store has failed");
        }
    }

    void remove(HostedGroup group) {
        groups.remove(group.id(), group);
    }

    /**
     * Hands over every active group, but only some idle ones: thousands would overflow the queues to the peers and
     * start their elections at once. The followers of the others hold paced elections when the connection closes.
     */
    void resignAll() {
        int idle = 0;
        for (HostedGroup group : groups.values()) {
            if (group.isLeader() && (group.isInUse() || ++idle <= MAX_IDLE_HANDOVERS)) {
                group.step(new Input.Resign());
            }
        }
    }

    void markDirty(HostedGroup group) {
        if (group.markDirty()) {
            dirty.add(group);
        }
    }

    void write(HostedGroup group, Persist write) {
        if (isStoreFailed) {
            return;
        }
        writeQueueOf(group).write(group, write);
    }

    boolean tryCopy(HostedGroup group, List<Entry> entries, long lagBytes, boolean mayYield) {
        return writeQueueOf(group).tryCopy(group.log(), entries, lagBytes, mayYield);
    }

    private JournalWriteQueue writeQueueOf(HostedGroup group) {
        return Objects.requireNonNull(writeQueues.get(dependencies.store().journalOf(group.log())));
    }

    void post(GroupMessage message) {
        deferred.send(message.to(), message.message(), message, iterationNanos);
    }

    /** Posts the messages of one iteration of a core, except for the appends that can wait. */
    void post(RaftCore core, Effects effects, Function<Effects.Send, GroupMessage> envelope) {
        deferred.submit(core, effects, envelope, iterationNanos);
    }

    private void post(Route route, RaftMessage message) {
        post(new GroupMessage(route.group(), route.self(), route.peer(), message));
    }

    long iterationNanos() {
        return iterationNanos;
    }

    PeerLiveness liveness() {
        return liveness;
    }

    Sleepers<HostedGroup> sleepers() {
        return sleepers;
    }

    /** Counts the changes of what {@link MultiRaftHost#replicaStats} returns for this loop's groups. Thread-safe. */
    AtomicLong statsChanges() {
        return statsChanges;
    }

    CatchUpThrottle throttle() {
        return dependencies.throttle();
    }

    BlockingIo blockingIo() {
        return blockingIo;
    }

    TickSchedule ticks() {
        return ticks;
    }

    TickDeadlines<HostedGroup> deadlines() {
        return deadlines;
    }

    HostSettings settings() {
        return settings;
    }

    private void runDueTicks(long nowNanos) {
        int missed = ticks.due(nowNanos);
        if (ticks.pollPause()) {
            liveness.onPause();
        }
        for (int i = 0; i < missed; i++) {
            ticks.advance(nowNanos);
            if (ticks.hasBacklog()) {
                mailbox.add(ticks.markBacklog());
            }
            liveness.advance();
            sleepers.onTick(ticks.tick(), HostedGroup::wakeListener);
            List<HostedGroup> due = deadlines.due(ticks.tick());
            due.forEach(HostedGroup::tick);
            liveness.onTick();
            flush();
            due.forEach(group -> group.afterTick(nowNanos));
        }
        if (missed > 0) {
            ticks.onTicksDone(dependencies.clock().nanos());
        }
        if (ticks.pollLag(nowNanos)) {
            liveness.repeatPings();
            outbox.send(dependencies.transport());
        }
    }

    private void drainControl() {
        for (int i = 0; i < MAX_CONTROL_EVENTS && !control.isEmpty(); i++) {
            control.remove().run();
        }
    }

    private void advanceScan() {
        GroupScan scan = scans.peek();
        if (scan != null && !scan.advance()) {
            scans.remove();
        }
    }

    private void completeDurableWrites() {
        writeQueues.values().forEach(JournalWriteQueue::completeDurableWrites);
    }

    /**
     * The time limit counts from the first event and is checked periodically. Otherwise slow ticks or CPU starvation
     * would limit the loop to one event per iteration and delay follower responses by a second.
     */
    private void drainMailbox() {
        long startNanos = dependencies.clock().nanos();
        workSinceClockCheck = 0;
        for (int processed = 1; processed <= settings.maxIterationEvents(); processed++) {
            Runnable event = mailbox.poll();
            if (event == null) {
                return;
            }
            event.run();
            if (++workSinceClockCheck >= EVENTS_PER_CLOCK_CHECK) {
                workSinceClockCheck = 0;
                if (dependencies.clock().nanos() - startNanos > MAX_ITERATION_NANOS) {
                    return;
                }
            }
        }
    }

    /**
     * Submits writes, then sends messages, then notifies listeners, so that listeners see only effects already passed
     * to storage and transport, except for entries that the {@link Outbox} defers.
     */
    private void flush() {
        for (int round = 0; round < MAX_ROUNDS && !dirty.isEmpty(); round++) {
            List<HostedGroup> batch = dirty;
            dirty = flushing;
            flushing = batch;
            batch.forEach(HostedGroup::executeEffects);
            outbox.send(dependencies.transport());
            batch.forEach(HostedGroup::notifyListener);
            batch.clear();
        }
        outbox.send(dependencies.transport());
    }

    private void deliver(GroupMessage message) {
        workSinceClockCheck += 1 + message.entryCount();
        lastSeen.put(message.from().brokerId(), message.from());
        HostedGroup group = groups.get(message.group());
        if (message.message() instanceof RaftMessage.Liveness forSession) {
            Route route = new Route(message.group(), message.to(), message.from());
            if (liveness.onMessage(route, forSession)) {
                return;
            }
            if (forSession instanceof RaftMessage.JoinSessionResponse && (group == null || !group.isRunning())) {
                // A core that no longer leads responds likewise.
                post(
                        route,
                        new RaftMessage.Wake(forSession.term(), RaftMessage.Wake.ALL_ROUNDS, RaftMessage.Wake.NO_ACK));
            }
        }
        if (group == null || !message.isFor(group.self())) {
            droppedMessages.incrementAndGet();
            return;
        }
        group.receive(message);
    }

    private void stepPeerEvent(int brokerId, Function<ReplicaId, Input> event) {
        for (HostedGroup group : groups.values()) {
            if (!group.isQuiescent() && group.self().brokerId() != brokerId) {
                forEachReplicaOn(brokerId, group, replica -> group.step(event.apply(replica)));
            }
        }
    }

    /** Visits the group's members on that broker, and the broker's last sender, which may be an observer. */
    private void forEachReplicaOn(int brokerId, HostedGroup group, Consumer<ReplicaId> action) {
        Configuration configuration = group.status().configuration();
        List<ReplicaId> replicas = new ArrayList<>(configuration.voters());
        replicas.addAll(configuration.learners());
        replicas.removeIf(replica -> replica.brokerId() != brokerId);
        ReplicaId lastSender = lastSeen.get(brokerId);
        if (lastSender != null && !replicas.contains(lastSender)) {
            replicas.add(lastSender);
        }
        replicas.forEach(action);
    }

    private void onStoreFailed(String cause) {
        if (isStoreFailed) {
            return;
        }
        isStoreFailed = true;
        writeQueues.values().forEach(JournalWriteQueue::abandon);
        // Iterate over a copy: a stopping group that was waiting for its last write removes itself.
        List.copyOf(groups.values()).forEach(group -> group.onStoreFailed(cause));
    }
}

package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.deferral.BatchTrigger;
import dev.balsa.raft.liveness.GroupLiveness;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.membership.Configuration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Distributes a broker's Raft groups over a few event loops. A group never changes its loop. */
public final class MultiRaftHost implements RaftHost {
    private final HostDependencies dependencies;
    private final List<GroupLoop> loops = new ArrayList<>();
    private final List<LoopDriver> drivers = new ArrayList<>();
    private final Map<RaftGroupId, HostedGroup> groups = new ConcurrentHashMap<>();
    /** Whether a {@link #stepped} host is closed. */
    private boolean isStopped;

    private MultiRaftHost(HostDependencies dependencies) {
        this.dependencies = dependencies;
    }

    /**
     * Creates and starts a host that runs on the caller's executors. Sharing the threads of the sockets avoids a thread
     * wake-up for each message, but any blocking call stalls both.
     *
     * @param threads one for each event loop. Each is single-threaded, and must accept tasks until {@link #close}
     *     returns. The host does not shut them down
     */
    public static MultiRaftHost sharing(
            List<ScheduledExecutorService> threads, HostSettings settings, HostDependencies dependencies) {
        MultiRaftHost host = new MultiRaftHost(reportingOnce(dependencies));
        for (int i = 0; i < settings.loops(); i++) {
            host.addLoop(settings, new LoopDriver(threads.get(i), dependencies.clock(), host.dependencies.failures()));
        }
        return host;
    }

    /**
     * Creates a host driven only by {@link #iterate}, so that a whole cluster can run on one thread in simulated time.
     */
    public static MultiRaftHost stepped(HostSettings settings, HostDependencies dependencies) {
        MultiRaftHost host = new MultiRaftHost(reportingOnce(dependencies));
        for (int i = 0; i < settings.loops(); i++) {
            host.loops.add(new GroupLoop(settings, host.dependencies, host.nextEndpoint(), () -> {}));
        }
        return host;
    }

    /**
     * Runs one iteration of every loop of a {@link #stepped} host.
     *
     * @return whether more work is ready
     */
    public boolean iterate(long nowNanos) {
        if (!drivers.isEmpty()) {
            throw new IllegalStateException("iterate() requires a stepped host");
        }
        boolean hasMoreWork = false;
        for (GroupLoop loop : loops) {
            // As with a thread, so that simulations cover the ticks that an idle loop defers.
            if (!isStopped && (nowNanos - loop.wakeUpNanos() >= 0 || loop.hasWork())) {
                hasMoreWork |= loop.iterate(nowNanos);
            }
        }
        return hasMoreWork;
    }

    @Override
    public RaftGroup start(
            GroupLog log,
            RaftSettings settings,
            EntryFactory entries,
            long appliedIndex,
            Function<RaftGroup, GroupListener> listener) {
        RaftGroupId id = log.descriptor().group();
        RecoveredLog recovered = log.recovered();
        Function<GroupLiveness, RaftCore> core = liveness -> new RaftCore(
                settings,
                log.descriptor().self(),
                log.descriptor().logId(),
                recovered,
                new GuardedEntryFactory(entries),
                dependencies.random().apply(id),
                liveness);
        GroupLoop loop = loopOf(id);
        HostedGroup group =
                new HostedGroup(loop, log, core, settings, entries, appliedPosition(recovered, appliedIndex), listener);
        if (groups.putIfAbsent(id, group) != null) {
            throw new IllegalStateException(id + " is already running on this host");
        }
        loop.statsChanges().incrementAndGet();
        loop.execute(() -> loop.start(group));
        return group;
    }

    /** Finds the configuration in effect at the applied index. */
    private static AppliedPosition appliedPosition(RecoveredLog recovered, long appliedIndex) {
        Configuration configuration = recovered.baseConfiguration();
        long configurationIndex = recovered.base().configurationIndex();
        for (RecoveredLog.ConfigurationAt at : recovered.configurations()) {
            if (at.index() <= appliedIndex) {
                configuration = at.configuration();
                configurationIndex = at.index();
            }
        }
        return new AppliedPosition(appliedIndex, configurationIndex, configuration);
    }

    @Override
    public void stop(RaftGroupId id, Runnable whenStopped) {
        HostedGroup group = groups.get(id);
        if (group == null) {
            whenStopped.run();
            return;
        }
        loopOf(id)
                .execute(() -> group.stop(() -> {
                    groups.remove(id, group);
                    loopOf(id).statsChanges().incrementAndGet();
                    whenStopped.run();
                }));
    }

    @Override
    public @Nullable RaftGroup group(RaftGroupId id) {
        return groups.get(id);
    }

    /** Returns the hosted groups, ordered by id. Thread-safe. */
    public List<RaftGroup> groups() {
        return List.copyOf(new TreeMap<>(groups).values());
    }

    /**
     * Calls the visitor for each of these groups on its event loop, after the events that are already queued. Unlike
     * {@link RaftGroup#execute}, a scan neither delays later events nor wakes listeners. Thread-safe.
     *
     * @param visitor must only read the group; an exception ends the scan of that loop and fails the result
     */
    public CompletableFuture<Void> scan(List<RaftGroup> selected, Consumer<RaftGroup> visitor) {
        List<List<RaftGroup>> byLoop = new ArrayList<>();
        loops.forEach(_ -> byLoop.add(new ArrayList<>()));
        selected.forEach(group -> byLoop.get(loopNumber(group.id())).add(group));
        List<CompletableFuture<Void>> results = new ArrayList<>();
        for (int i = 0; i < loops.size(); i++) {
            if (!byLoop.get(i).isEmpty()) {
                GroupScan scan = new GroupScan(byLoop.get(i), visitor);
                loops.get(i).scan(scan);
                results.add(scan.done());
            }
        }
        return CompletableFuture.allOf(results.toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Inspects every replica on its event loop, after the messages that are already queued. The result is ordered by
     * group.
     */
    public CompletableFuture<List<ReplicaInspection>> inspect() {
        List<CompletableFuture<ReplicaInspection>> pending = new ArrayList<>();
        for (HostedGroup group : new TreeMap<>(groups).values()) {
            pending.add(CompletableFuture.supplyAsync(group::inspect, group::execute));
        }
        return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                .thenApply(
                        _ -> pending.stream().map(CompletableFuture::resultNow).toList());
    }

    /** Queues the input for the group, if it runs here. A later {@link #inspect} shows the outcome. */
    public void forceQuorum(RaftGroupId id, Input.ForceQuorum force) {
        force(id, force);
    }

    /** As {@link #forceQuorum}. */
    public void forceRestart(RaftGroupId id, Input.ForceRestart force) {
        force(id, force);
    }

    private void force(RaftGroupId id, Input force) {
        HostedGroup group = groups.get(id);
        if (group != null) {
            group.execute(() -> group.step(force));
        }
    }

    /**
     * Returns, by broker id, the committed entries that out-of-sync replicas lack in the groups that this host leads.
     * Thread-safe; visits no replica.
     */
    public Map<Integer, Long> replicaLag() {
        Map<Integer, Long> total = new TreeMap<>();
        loops.forEach(loop -> loop.replicaLag().forEach((broker, entries) -> total.merge(broker, entries, Long::sum)));
        return total;
    }

    /** A number that grows after every change of {@link #replicaStats}. Thread-safe. */
    public long replicaStatsVersion() {
        return loops.stream().mapToLong(loop -> loop.statsChanges().get()).sum();
    }

    /** Returns a mutable copy of what each replica last published. Thread-safe; does not involve the event loops. */
    public Map<RaftGroupId, ReplicaStats> replicaStats() {
        Map<RaftGroupId, ReplicaStats> stats = new HashMap<>();
        groups.forEach((id, group) -> stats.put(id, group.stats()));
        return stats;
    }

    /** Thread-safe; does not involve the event loops. */
    public ElectionCounts elections() {
        return loops.stream().map(GroupLoop::elections).reduce(ElectionCounts.NONE, ElectionCounts::plus);
    }

    /** The calls of {@link GroupListener#onTick} since startup. Thread-safe. */
    public long listenerTicks() {
        return loops.stream().mapToLong(loop -> loop.listenerTicks().get()).sum();
    }

    /** The appends that were deferred and then sent since startup. Thread-safe. */
    public long deferredAppends() {
        return loops.stream().mapToLong(loop -> loop.deferralCounts().appends()).sum();
    }

    /** The batches of {@link #deferredAppends} that were sent for this reason. Thread-safe. */
    public long deferredBatches(BatchTrigger trigger) {
        return loops.stream()
                .mapToLong(loop -> loop.deferralCounts().batches(trigger))
                .sum();
    }

    /**
     * Returns when a {@link #stepped} host needs {@link #iterate} for its deferred appends, or {@code latestNanos} if
     * that is earlier.
     */
    public long deferralDueNanos(long latestNanos) {
        long dueNanos = latestNanos;
        for (GroupLoop loop : loops) {
            dueNanos = loop.deferralDueNanos(dueNanos);
        }
        return dueNanos;
    }

    /** Reports every later halt, on the replica's event loop. The listener must not block or throw. Thread-safe. */
    public void addHaltListener(Consumer<Halt> listener) {
        loops.forEach(loop -> loop.addHaltListener(listener));
    }

    /** Ticks all sleeping listeners soon, in batches, because something that they poll has changed. Thread-safe. */
    public void wakeListeners() {
        loops.forEach(loop -> loop.execute(loop.sleepers()::hurry));
    }

    /**
     * Calls {@link RaftGroup#onClientWaiting} if the group runs here. Thread-safe; frequent calls are merged.
     */
    public void prioritize(RaftGroupId id) {
        HostedGroup group = groups.get(id);
        if (group != null) {
            group.prioritize(dependencies.clock().nanos());
        }
    }

    /**
     * The number of replicas that have no work outstanding and no timer. Thread-safe; does not involve the event loops.
     */
    public int quiescentReplicas() {
        return loops.stream().mapToInt(GroupLoop::quiescentReplicas).sum();
    }

    /** The number of replicas that are not {@linkplain #quiescentReplicas quiescent}. Thread-safe. */
    public int awakeReplicas() {
        return groups.size() - quiescentReplicas();
    }

    /** Completes once every event loop has run the tasks that are queued now. Thread-safe. */
    public CompletableFuture<Void> probeLoops() {
        return CompletableFuture.allOf(loops.stream()
                .map(loop -> CompletableFuture.runAsync(() -> {}, loop::execute))
                .toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Makes the local leader of a group replicate to a replica that it does not know. An observer normally asks by
     * itself, but cannot if all the voters that it remembers have left, or if it missed its own removal.
     */
    public void addObserver(RaftGroupId id, ReplicaId replica) {
        HostedGroup group = groups.get(id);
        if (group != null) {
            group.addObserver(replica);
        }
    }

    /** The number of messages dropped since startup because their recipient is not hosted here. */
    public long droppedMessages() {
        return loops.stream().mapToLong(GroupLoop::droppedMessages).sum();
    }

    @Override
    public void onMessages(List<GroupMessage> messages) {
        onMessages(messages, () -> {});
    }

    @Override
    public void onMessages(List<GroupMessage> messages, Runnable onProcessed) {
        if (loops.size() == 1 || messages.isEmpty()) {
            loops.getFirst().onMessages(messages, onProcessed);
            return;
        }
        List<List<GroupMessage>> byLoop = new ArrayList<>();
        loops.forEach(loop -> byLoop.add(new ArrayList<>()));
        messages.forEach(message -> byLoop.get(loopNumber(message.group())).add(message));
        AtomicInteger waiting = new AtomicInteger(loops.size());
        Runnable onLoopDone = () -> {
            if (waiting.decrementAndGet() == 0) {
                onProcessed.run();
            }
        };
        for (int i = 0; i < loops.size(); i++) {
            if (byLoop.get(i).isEmpty()) {
                onLoopDone.run();
            } else {
                loops.get(i).onMessages(byLoop.get(i), onLoopDone);
            }
        }
    }

    @Override
    public void onUnreachable(int brokerId) {
        loops.forEach(loop -> loop.onPeerUnreachable(brokerId));
    }

    @Override
    public void onConnectionRefused(int brokerId) {
        loops.forEach(loop -> loop.onConnectionRefused(brokerId));
    }

    @Override
    public void close() {
        loops.forEach(loop -> loop.execute(loop::resignAll));
        drivers.forEach(LoopDriver::stop);
        if (drivers.isEmpty() && !isStopped) {
            isStopped = true;
            loops.forEach(GroupLoop::drainForShutdown);
        }
    }

    private void addLoop(HostSettings settings, LoopDriver driver) {
        GroupLoop loop = new GroupLoop(settings, dependencies, nextEndpoint(), driver::wake);
        loops.add(loop);
        drivers.add(driver);
        driver.start(loop);
    }

    /** The clock tells processes apart even if they use the same seed. */
    private long nextEndpoint() {
        long seed = dependencies.random().apply(RaftGroupId.METADATA).nextLong()
                + dependencies.clock().nanos();
        return new SplittableRandom(seed + loops.size()).nextLong();
    }

    private GroupLoop loopOf(RaftGroupId id) {
        return loops.get(loopNumber(id));
    }

    /**
     * Returns an executor for each event loop. It runs a task after the queued events and their effects, and so never
     * in the iteration that has submitted it. A task must not throw.
     */
    public List<Executor> loopExecutors() {
        return loops.stream()
                .<Executor>map(loop -> task -> {
                    GroupScan endOfIteration = new GroupScan(List.of(), _ -> {});
                    var _ = endOfIteration.done().thenRun(() -> loop.execute(task));
                    loop.scan(endOfIteration);
                })
                .toList();
    }

    /** Returns the position of the group's event loop in {@link #loopExecutors}. Thread-safe. */
    public int loopNumber(RaftGroupId id) {
        return id.shard(loops.size());
    }

    /** Reports only the first failure, since several loops may observe the same one. */
    private static HostDependencies reportingOnce(HostDependencies dependencies) {
        AtomicBoolean isReported = new AtomicBoolean();
        HostFailureListener once = cause -> {
            if (isReported.compareAndSet(false, true)) {
                dependencies.failures().onHostFailed(cause);
            }
        };
        return new HostDependencies(
                dependencies.store(),
                dependencies.transport(),
                dependencies.clock(),
                dependencies.random(),
                dependencies.blockingIo(),
                once,
                dependencies.throttle());
    }
}

package dev.balsa.raft.runtime;

import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Agreement;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.EntryFactory;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.PeerStatus;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.liveness.GroupLiveness;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs one {@link RaftCore} on an event loop: executes its effects, performs its reads and calls its listener. Event
 * loop only unless marked otherwise.
 */
final class HostedGroup implements RaftGroup {
    private static final Input TICK = new Input.Tick();
    private static final Input PERMIT = new Input.Permit();
    private static final int PRIORITIZE_BYTES = 128;
    private static final long PRIORITIZE_INTERVAL_NANOS = 2_000_000_000L;
    private static final System.Logger LOG = System.getLogger(HostedGroup.class.getName());

    private enum Standing {
        MEMBER,
        NON_MEMBER,
        RETIRED
    }

    private final GroupLoop loop;
    private final GroupLog log;
    private final RaftGroupId id;
    private final ReplicaId self;
    private final RaftCore core;
    private final GroupLiveness liveness;
    private final GroupTicks ticks;
    private final Effects effects = new Effects();
    private final ListenerEventQueue events;
    private final CatchUpWrites writes;
    private final PeerReads peerReads;
    private final CommitDelivery delivery;
    private final SnapshotInstaller installer;
    private final SnapshotReads snapshotReads;
    private final DiskStateMonitor diskMonitor;
    private final ReplicaMonitor monitor;
    private final long appliedAtStart;
    private final GroupListener listener;
    private final PlainWrites plainWrites = new PlainWrites();
    private final PendingCalls calls = new PendingCalls();
    private final List<Runnable> whenStopped = new ArrayList<>();

    private final AtomicReference<Standing> standing = new AtomicReference<>(Standing.MEMBER);

    private long reportedCommitIndex;
    private int writesInFlight;
    private int readsInFlight;
    private boolean isDirty;
    private boolean isHalted;
    private @Nullable String haltReason;
    /** The cause given to {@link #fail} or {@link #halt}, which the core would report as a failure of the storage. */
    private @Nullable String failure;

    private boolean isStopping;
    private boolean isQuiescent;
    private volatile OptionalLong prioritizedNanos = OptionalLong.empty();

    HostedGroup(
            GroupLoop loop,
            GroupLog log,
            Function<GroupLiveness, RaftCore> newCore,
            RaftSettings settings,
            EntryFactory entries,
            AppliedPosition applied,
            Function<RaftGroup, GroupListener> listener) {
        this.loop = loop;
        this.log = log;

        this.id = log.descriptor().group();
        this.self = log.descriptor().self();
        this.liveness = new GroupLiveness(
                loop.liveness(),
                id,
                self,
                settings.livenessTimeouts(),
                () -> step(PERMIT),
                notice -> step(new Input.LeaderCommit(notice)));
        this.core = newCore.apply(liveness);
        updateStanding();
        this.ticks = new GroupTicks(this, loop.ticks(), loop.deadlines(), core, settings.electionTicksMin());
        this.events = new ListenerEventQueue(core, effects);
        this.writes = new CatchUpWrites(this, loop);
        this.peerReads = new PeerReads(this, loop.blockingIo(), loop.throttle());
        this.delivery = new CommitDelivery(
                this, core, loop.blockingIo(), loop.settings().deliveryBytes(), entries, applied);
        this.installer = new SnapshotInstaller(this, loop.blockingIo(), delivery);
        this.snapshotReads = new SnapshotReads(this, loop.blockingIo(), loop.throttle());
        this.diskMonitor = new DiskStateMonitor(this);
        this.monitor = new ReplicaMonitor(
                log, core, loop.replicaLag(), loop::countElections, loop.statsChanges()::incrementAndGet);
        this.appliedAtStart = applied.index();
        this.listener = listener.apply(this);
    }

    @Override
    public RaftGroupId id() {
        return id;
    }

    @Override
    public GroupLog log() {
        return log;
    }

    @Override
    public void execute(Runnable task) {
        loop.execute(() -> run(task));
    }

    @Override
    public boolean offer(int sizeBytes, Runnable task) {
        return loop.offer(sizeBytes, () -> run(task));
    }

    @Override
    public boolean offerWrite(int sizeBytes, Runnable task) {
        return loop.offer(sizeBytes, () -> runWrite(task));
    }

    @Override
    public void executeWrite(Runnable task) {
        loop.execute(() -> runWrite(task));
    }

    // ---- for the listener ---------------------------------------------------------------------------------------

    @Override
    public void propose(long token, List<? extends Proposal> proposals) {
        if (!isRunning()) {
            reject(token);
            return;
        }
        proposals.forEach(proposal -> diskMonitor.pollIfLarge(proposal.sizeBytes()));
        try {
            stepCore(new Input.Propose(token, proposals));
        } catch (GuardedEntryFactory.EntryCreationException e) {
            // Nothing was appended. Halting would let one bad batch stop each new leader in turn.
            LOG.log(Level.ERROR, () -> id + " failed to create entries for a proposal; rejecting it", e.getCause());
            reject(token);
            return;
        } catch (RuntimeException bug) {
            fail("the consensus core failed on a proposal", bug);
            return;
        }
        onStepped();
        loop.markDirty(this);
    }

    @Override
    public void onClientWaiting() {
        liveness.onClientWaiting();
    }

    @Override
    public boolean tryReserveElection() {
        return liveness.tryAcquireTransferPermit();
    }

    @Override
    public void readIndex(ReadCallback done) {
        request(new Input.ReadIndex(calls.add(done)));
    }

    @Override
    public void transfer(@Nullable ReplicaId target, CampaignReason reason, TransferCallback done) {
        request(new Input.Transfer(calls.add(done), target, reason));
    }

    @Override
    public void changeMembership(Configuration configuration, ChangeCallback done) {
        request(new Input.ChangeMembership(calls.add(done), configuration));
    }

    @Override
    public void requestReplication(List<ReplicaId> replicas) {
        RaftMessage hello = hello();
        replicas.forEach(
                replica -> loop.post(new GroupMessage(id, self, log.descriptor().logId(), replica, hello)));
    }

    private RaftMessage hello() {
        RaftStatus status = status();
        return new RaftMessage.ObserverHello(status.term(), status.lastIndex(), status.lastTerm());
    }

    private void request(Input input) {
        if (isRunning()) {
            step(input);
        } else {
            failPendingCalls();
        }
    }

    @Override
    public long pinnedIndex() {
        return core.pinnedIndex();
    }

    @Override
    public List<PeerStatus> peers() {
        catchUp();
        return core.peers();
    }

    @Override
    public RaftStatus status() {
        catchUp();
        return core.status();
    }

    @Override
    public Agreement compareCommitted(EntryId entry) {
        return core.compareCommitted(entry);
    }

    @Override
    public boolean tryRetire() {
        return standing.compareAndExchange(Standing.NON_MEMBER, Standing.RETIRED) != Standing.MEMBER;
    }

    /** Precedes every response to the entry that makes this replica a member. */
    private void updateStanding() {
        Standing before = standing.get();
        Standing now = core.isMember() ? Standing.MEMBER : Standing.NON_MEMBER;
        if (before != now && before != Standing.RETIRED) {
            standing.compareAndSet(before, now);
        }
    }

    @Override
    public long appliedIndex() {
        return delivery.deliveredIndex();
    }

    @Override
    public void halt(String reason) {
        if (isRunning() && core.role() != Role.HALTED) {
            failure = reason;
            step(new Input.PersistFailed(reason));
        }
    }

    @Override
    public @Nullable String haltReason() {
        return haltReason;
    }

    /** A halted or stopping replica no longer ticks. */
    private void catchUp() {
        if (isRunning()) {
            ticks.catchUp();
        }
    }

    @Override
    public boolean mayServeReads(long nowNanos) {
        OptionalLong until = readsUntilNanos();
        return until.isPresent() && nowNanos - until.getAsLong() < 0;
    }

    @Override
    public OptionalLong readsUntilNanos() {
        RaftStatus status = status();
        return isHalted || status.role() != Role.LEADER || !status.committedInTerm()
                ? OptionalLong.empty()
                : ticks.leaseEndNanos(status.quorumTick());
    }

    @Override
    public OptionalLong leaderCommitIndex(long nowNanos) {
        OptionalLong until =
                isRunning() && installer.isIdle() ? ticks.leaseEndNanos(core.followingTick()) : OptionalLong.empty();
        return until.isPresent() && nowNanos - until.getAsLong() < 0
                ? OptionalLong.of(core.leaderCommitIndex())
                : OptionalLong.empty();
    }

    @Override
    public void setHasReaders(boolean hasReaders) {
        step(new Input.ReadersChanged(hasReaders));
    }

    @Override
    public List<Entry> inMemory(long fromIndex, long toIndex, int maxBytes) {
        long last = Math.min(toIndex, core.status().lastIndex());
        if (fromIndex < core.firstIndexInMemory() || fromIndex > last) {
            return List.of();
        }
        List<Entry> entries = new ArrayList<>();
        long bytes = 0;
        for (long index = fromIndex; index <= last; index++) {
            Entry entry = core.entries(index, index).getFirst();
            bytes += entry.sizeBytes();
            if (bytes > maxBytes && !entries.isEmpty()) {
                break;
            }
            entries.add(entry);
        }
        return entries;
    }

    // ---- for the loop -------------------------------------------------------------------------------------------

    ReplicaId self() {
        return self;
    }

    /** Null if the group has no state beyond its log. */
    @Nullable
    GroupSnapshots snapshots() {
        return listener.snapshots();
    }

    /** Thread-safe. */
    ReplicaStats stats() {
        return monitor.stats();
    }

    ReplicaInspection inspect() {
        return new ReplicaInspection(id, status(), core.tail(), core.lastEntry());
    }

    long commitIndex() {
        return core.commitIndex();
    }

    SnapshotMetadata base() {
        return core.base();
    }

    @Nullable
    SnapshotMetadata appliedSnapshot() {
        return delivery.appliedSnapshot();
    }

    boolean isBeforeLogStart(long index) {
        return index <= core.base().id().index() || log().isDeleted(index);
    }

    /** Cheaper than {@link #status}. */
    boolean isLeader() {
        return core.role() == Role.LEADER;
    }

    boolean isThrottled(ReplicaId peer) {
        return loop.throttle().appliesTo(id, peer)
                && core.status().configuration().learners().contains(peer);
    }

    /** Whether the group is at full strength without this replica, whose catch-up is therefore background work. */
    boolean isMoveTarget(ReplicaId replica) {
        return loop.throttle().isMoveTarget(id, replica)
                && !core.status().configuration().isVoter(replica);
    }

    /** Thread-safe. Does not wake the listener, since every broker heartbeat calls it. */
    void addObserver(ReplicaId replica) {
        loop.execute(() -> greetIfUnknown(replica));
    }

    /** Thread-safe. During a failover, clients ask for thousands of groups again and again. */
    void prioritize(long nowNanos) {
        OptionalLong last = prioritizedNanos;
        if ((last.isEmpty() || nowNanos - last.getAsLong() >= PRIORITIZE_INTERVAL_NANOS)
                && offer(PRIORITIZE_BYTES, this::onClientWaiting)) {
            prioritizedNanos = OptionalLong.of(nowNanos);
        }
    }

    private void greetIfUnknown(ReplicaId replica) {
        // A hello from a known peer would count as contact, and could hide the loss of the quorum.
        if (isLeader()
                && !replica.equals(self)
                && peers().stream().noneMatch(peer -> peer.replica().equals(replica))) {
            step(new Input.Received(replica, hello()));
        }
    }

    boolean isRunning() {
        return !isHalted && !isStopping;
    }

    /** Whether clients would notice a failover at once. */
    boolean isInUse() {
        return !isQuiescent || !liveness.isPaced() || liveness.hasRecentWrites();
    }

    boolean isQuiescent() {
        return isQuiescent;
    }

    /** Runs the maintenance at the next tick. */
    void wakeListener() {
        ticks.wake();
    }

    /** Wakes the sleeping groups on this disk sooner, so that they see its new state. */
    void onSharedDiskChanged() {
        loop.sleepers().hurry();
    }

    void start() {
        ticks.begin();
        liveness.start(listener.usesSessions(), listener.isPaced());
        diskMonitor.poll();
        if (id.equals(RaftGroupId.METADATA)) {
            // Every replica serves its broker's reads of the metadata, so it must not wait for a ping to commit.
            setHasReaders(true);
        }
        if (appliedAtStart < core.base().id().index()) {
            installer.resume(core.base());
        }
        loop.markDirty(this);
    }

    void step(Input input) {
        if (tryStep(input)) {
            loop.markDirty(this);
        }
    }

    void receive(GroupMessage message) {
        if (isRunning() && message.message() instanceof RaftMessage.AppendEntries append) {
            append.entries().forEach(entry -> diskMonitor.pollIfLarge(entry.sizeBytes()));
            diskMonitor.pollIfOnReserve();
            writes.onLeaderCommit(append.commitIndex());
        }
        step(new Input.Received(message.from(), message.logId(), message.message()));
    }

    /** Most ticks have no effects, so the group is marked dirty only if needed. */
    void tick() {
        if (!ticks.isCoreDue() || !tryStep(TICK)) {
            return;
        }
        if (!isQuiescent && log.isDiskBusy() && !tryStep(new Input.DiskBusy())) {
            return;
        }
        monitor.onTick(isQuiescent || !effects.isEmpty());
        if (!(effects.isEmpty() && events.isEmpty())) {
            loop.markDirty(this);
        }
    }

    private boolean tryStep(Input input) {
        if (!isRunning()) {
            return false;
        }
        try {
            stepCore(input);
        } catch (RuntimeException bug) {
            fail("the consensus core failed on " + input.getClass().getSimpleName(), bug);
            return false;
        }
        onStepped();
        return true;
    }

    private void stepCore(Input input) {
        ticks.step(input, effects);
        if (!(input instanceof Input.Tick) && !plainWrites.includes(input) && ticks.isSleeping()) {
            ticks.wake();
        }
    }

    private void onStepped() {
        events.observe();
        setQuiescent(core.isQuiescent());
    }

    private void setQuiescent(boolean quiescent) {
        if (quiescent != isQuiescent) {
            isQuiescent = quiescent;
            loop.countQuiescent(quiescent ? 1 : -1);
        }
    }

    private void leaveSessions() {
        liveness.close();
        loop.sleepers().remove(this);
        setQuiescent(false);
    }

    /** @return false if the group was already dirty */
    boolean markDirty() {
        boolean wasDirty = isDirty;
        isDirty = true;
        return !wasDirty;
    }

    /** Submits this iteration's writes, messages and reads. */
    void executeEffects() {
        isDirty = false;
        updateStanding();
        Persist persist = effects.persist();
        if (persist != null) {
            SnapshotMetadata snapshot = persist.snapshot();
            if (snapshot != null) {
                installer.onLogResetStarted(persist.seq(), snapshot);
            }
            writes.submit(persist);
            peerReads.onAppended(persist.entries());
        }
        if (standing.get() != Standing.RETIRED) {
            loop.post(core, effects, this::envelope);
        }
        if (!PlainWrites.includesAllOf(effects)) {
            ticks.wake();
        }
        effects.reads().forEach(peerReads::submit);
        effects.snapshotReads().forEach(snapshotReads::submit);
        effects.snapshotWrites().forEach(installer::stage);
        effects.clear();
        events.onEffectsCleared();
    }

    CatchUpWrites writes() {
        return writes;
    }

    void onWriteStarted() {
        writesInFlight++;
    }

    /** Sends the messages that were waiting for this write and notifies the core. */
    void onWriteDurable(long seq, List<Effects.Send> sendAfterPersist) {
        writesInFlight--;
        if (isRunning()) {
            sendAfterPersist.forEach(this::post);
            step(new Input.Persisted(seq));
            installer.onWriteDurable(seq);
        }
        maybeFinishStop();
    }

    void onReadStarted() {
        readsInFlight++;
        ticks.wake();
    }

    void onReadCompleted() {
        readsInFlight--;
        ticks.wake();
        maybeFinishStop();
    }

    void afterTick(long nowNanos) {
        if (ticks.isMaintenanceDue() && isRunning()) {
            loop.listenerTicks().incrementAndGet();
            peerReads.tick();
            diskMonitor.poll();
            if (!snapshotReads.isIdle()) {
                snapshotReads.tick(isLeader());
            }
            installer.tick(nowNanos);
            delivery.run();
            callListener(application -> application.onTick(nowNanos));
            liveness.setHasWaitingRequests(listener.hasWaitingClients());
            scheduleMaintenance(nowNanos);
        }
    }

    private void scheduleMaintenance(long nowNanos) {
        boolean isIdle = peerReads.isIdle() && snapshotReads.isIdle() && readsInFlight == 0;
        boolean maySleep =
                ticks.isCoreAsleep() && isRunning() && delivery.isIdle() && installer.isIdle() && diskMonitor.isIdle();
        NextTick next = isIdle ? listener.nextTick(nowNanos) : NextTick.NOW;
        if (maySleep && next.delayNanos() > 0) {
            ticks.sleep(next.delayNanos());
            loop.sleepers().add(this, loop.ticks().tick(), next.isPolled() || !diskMonitor.isHealthy());
        } else {
            ticks.onMaintenanceDone(next.isIdle());
            loop.sleepers().remove(this);
        }
    }

    /** Delivers queued events. The listener may propose from a callback, which marks the group dirty again. */
    void notifyListener() {
        for (ListenerEvent event = events.poll(); event != null && !isStopping; event = events.poll()) {
            switch (event) {
                case ListenerEvent.RequestCompleted(Effects.Result result) -> deliverResult(result);
                case ListenerEvent.Durable(long durableIndex) ->
                    callForWrite(application -> application.onDurable(durableIndex));
                case ListenerEvent.CommittedTo(long index) -> delivery.advanceTo(index);
                case ListenerEvent.RoleChanged(RaftStatus status) -> deliverRoleChange(status);
                case ListenerEvent.Halted(String reason) -> onHalted(failure == null ? reason : failure);
            }
        }
        if (calls.hasAppendedChanges()) {
            callListener(application -> calls.checkChanges(core));
        }
        long commitIndex = core.commitIndex();
        if (commitIndex > reportedCommitIndex && isRunning()) {
            reportedCommitIndex = commitIndex;
            log.onCommitted(commitIndex);
        }
        reviewSleep();
        maybeFinishStop();
    }

    /** Stops the group and runs {@code task} once no I/O is in flight. */
    void stop(Runnable task) {
        isStopping = true;
        monitor.onStopped();
        writes.moveToJournal();
        leaveSessions();
        failPendingCalls();
        snapshotReads.closeAll();
        whenStopped.add(task);
        maybeFinishStop();
    }

    /** Halts the replica. In-flight writes will never complete. */
    void onStoreFailed(String cause) {
        writesInFlight = 0;
        step(new Input.PersistFailed(cause));
        maybeFinishStop();
    }

    /** Halts this replica because of a failure that the core did not detect itself. */
    void fail(String reason, Throwable cause) {
        LOG.log(Level.ERROR, () -> describe() + " is halting: " + reason, cause);
        if (!isRunning()) {
            return;
        }
        // Discard the failed step's effects, which may be incomplete.
        effects.clear();
        events.onEffectsCleared();
        if (core.role() != Role.HALTED) {
            failure = reason + ": " + cause;
        }
        try {
            ticks.step(new Input.PersistFailed(reason + ": " + cause), effects);
            events.observe();
        } catch (RuntimeException bug) {
            LOG.log(Level.ERROR, () -> id + " failed to halt cleanly", bug);
        }
        effects.clear();
        events.onEffectsCleared();
        isHalted = true;
        events.add(new ListenerEvent.Halted(reason + ": " + cause));
        loop.markDirty(this);
    }

    /** Halts the replica if the listener throws, since its state may no longer match the log. */
    void callListener(Consumer<GroupListener> call) {
        ticks.wake();
        callForWrite(call);
    }

    void deliver(List<Entry> committed) {
        if (!plainWrites.includesCommitOf(committed)) {
            ticks.wake();
        }
        callForWrite(application -> application.onCommitted(committed));
    }

    /** As {@link #callListener}, but a sleeping listener sleeps on. {@link #reviewSleep} must follow. */
    private void callForWrite(Consumer<GroupListener> call) {
        if (!ticks.isSleeping()) {
            ticks.wake();
        }
        try {
            call.accept(listener);
        } catch (RuntimeException bug) {
            fail("the state machine failed", bug);
        }
    }

    private void runWrite(Runnable task) {
        callForWrite(ignored -> task.run());
        reviewSleep();
    }

    /** Schedules the maintenance that plain writes have made necessary, if nothing else has woken the group. */
    private void reviewSleep() {
        if (!ticks.isSleeping() || !isRunning()) {
            return;
        }
        if (!delivery.isIdle() || diskMonitor.hasChanged(loop.ticks().tick())) {
            ticks.wake();
        } else {
            ticks.setWriteDeadline(listener.nanosToTickAfterWrite(loop.iterationNanos()));
        }
    }

    private void reject(long token) {
        events.add(new ListenerEvent.RequestCompleted(new Effects.Result.Rejected(token, RejectReason.HALTED, null)));
        loop.markDirty(this);
    }

    private void post(Effects.Send send) {
        if (standing.get() != Standing.RETIRED) {
            loop.post(envelope(send));
        }
    }

    private GroupMessage envelope(Effects.Send send) {
        return new GroupMessage(id, self, log.descriptor().logId(), send.to(), send.message());
    }

    private void run(Runnable task) {
        callListener(ignored -> task.run());
    }

    private void onHalted(String reason) {
        isHalted = true;
        leaveSessions();
        if (haltReason == null) {
            haltReason = reason;
            monitor.onHalted();
            LOG.log(Level.ERROR, () -> describe() + " has halted: " + reason);
            failPendingCalls();
            callListener(application -> application.onHalted(reason));
            loop.onHalted(new Halt(log, reason, core.lastCommitted(), core.hasDiverged()));
        }
    }

    private String describe() {
        return id + " replica " + self + " of " + log.descriptor().topic() + "-"
                + log.descriptor().partition();
    }

    private void failPendingCalls() {
        callListener(application -> calls.failAll());
    }

    private void deliverResult(Effects.Result result) {
        switch (result) {
            case Effects.Result.Proposed(long token, long firstIndex, int term) ->
                callForWrite(application -> application.onProposed(token, firstIndex, term));
            case Effects.Result.Rejected(long token, RejectReason reason, @Nullable ReplicaId leader) ->
                callListener(application -> application.onRejected(token, reason));
            case Effects.Result.ReadReady _,
                    Effects.Result.ReadFailed _,
                    Effects.Result.Transferred _,
                    Effects.Result.TransferFailed _,
                    Effects.Result.ChangeAppended _,
                    Effects.Result.ChangeRejected _ -> callListener(application -> calls.onResult(result));
        }
    }

    /** Logs at DEBUG, since thousands of lines would slow a failover. The owner of the host logs a summary. */
    private void deliverRoleChange(RaftStatus status) {
        monitor.onRoleChanged(status);
        LOG.log(
                id.equals(RaftGroupId.METADATA) ? Level.INFO : Level.DEBUG,
                () -> id + " replica " + self + " is " + status.role() + " in term " + status.term() + ", leader "
                        + status.leader() + ", last index " + status.lastIndex() + ", commit index "
                        + status.commitIndex());
        callListener(application -> application.onRoleChanged(status));
    }

    private void maybeFinishStop() {
        // A dirty group still has to write this iteration's effects.
        if (isStopping && !isDirty && writesInFlight == 0 && readsInFlight == 0) {
            loop.remove(this);
            ticks.end();
            List<Runnable> tasks = List.copyOf(whenStopped);
            whenStopped.clear();
            tasks.forEach(Runnable::run);
        }
    }
}

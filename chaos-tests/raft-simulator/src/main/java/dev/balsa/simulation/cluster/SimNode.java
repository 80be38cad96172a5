package dev.balsa.simulation.cluster;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.core.Proposal;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.liveness.GroupLiveness;
import dev.balsa.raft.liveness.PeerLiveness;
import dev.balsa.raft.liveness.Route;
import dev.balsa.raft.log.RecoveredLog;
import dev.balsa.raft.log.SnapshotMetadata;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Randomness;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A simulated host and its process. Batches inputs into iterations and executes their effects like the production
 * runtime. The process can crash, pause and restart.
 */
public final class SimNode implements SimDisk.Owner {
    /** Beyond this the host drops messages, as full socket buffers do. */
    private static final int MAX_INBOX = 2_000;

    private static final int MAX_TICKS_AFTER_PAUSE = 5;
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    public enum State {
        RUNNING,
        PAUSED,
        DOWN,
        /** The core stopped itself; the process lives but does nothing. */
        HALTED
    }

    private sealed interface Arrival {
        record Step(Input input) implements Arrival {}

        record Durable(List<Persist> writes) implements Arrival {}
    }

    private final SimContext context;
    private final int number;
    private ReplicaId id;
    private long logId = Configuration.INITIAL_LOG_ID;
    private final Environment.Host config;
    private final Randomness random;
    private final SimDisk disk;
    private final SimStateMachine stateMachine;
    private final SimSnapshots snapshots;
    private final SimBackgroundIo storage;
    private final Effects effects = new Effects();
    private final ArrayDeque<Arrival> inbox = new ArrayDeque<>();

    private @Nullable SimNetwork network;
    private @Nullable RaftCore core;
    private @Nullable SimOutbox outbox;
    private @Nullable PeerLiveness liveness;
    private @Nullable RaftStatus status;
    private State state = State.DOWN;
    /** Incremented on each start, to invalidate events of earlier processes. */
    private int process;

    private double clockRate;
    private boolean iterationIsDue;
    private boolean diskFailed;
    private int missedTicks;
    private LogImage log;

    SimNode(SimContext context, int number, ReplicaId id, Configuration initial) {
        this.context = context;
        this.number = number;
        this.id = id;
        this.config = context.environment().host();
        this.random = context.stream("host-" + number);
        this.disk = new SimDisk(context, number, initial, this);
        this.stateMachine = new SimStateMachine(context, this, disk);
        this.snapshots = new SimSnapshots(context, number);
        this.storage = new SimBackgroundIo(context, this, disk, snapshots);
        this.log = disk.log().copy();
        this.clockRate = context.environment().clockRates().get(number);
    }

    void connect(SimNetwork simNetwork) {
        this.network = simNetwork;
    }

    // ---- accessors for observers --------------------------------------------------------------------------------

    public int number() {
        return number;
    }

    public ReplicaId id() {
        return id;
    }

    /** The id of the node's current log, which changes whenever the node loses its log. */
    public long logId() {
        return logId;
    }

    public State state() {
        return state;
    }

    /** Whether the process is running or paused. */
    public boolean isUp() {
        return state == State.RUNNING || state == State.PAUSED;
    }

    public int process() {
        return process;
    }

    /** The core's status after its last iteration. Valid only while {@link #isUp}. */
    public RaftStatus status() {
        if (status == null) {
            throw new IllegalStateException("n" + number + " has not been started");
        }
        return status;
    }

    public boolean isLeader() {
        return isUp() && status().role() == Role.LEADER;
    }

    public boolean isQuiescent() {
        return isUp() && core != null && core.isQuiescent();
    }

    /** As {@link RaftCore#matchIndex}. */
    public long matchIndex(ReplicaId replica) {
        return core == null ? -1 : core.matchIndex(replica);
    }

    public SimDisk disk() {
        return disk;
    }

    /** The process's view of its log: all submitted writes, durable or not. */
    public LogImage log() {
        return log;
    }

    public long appliedIndex() {
        return stateMachine.appliedIndex();
    }

    /** State of the state machine at {@link #appliedIndex}. */
    public long stateDigest() {
        return stateMachine.digest();
    }

    public void start() {
        process++;
        state = State.RUNNING;
        diskFailed = false;
        missedTicks = 0;
        inbox.clear();
        effects.clear();
        iterationIsDue = false;
        log = disk.log().copy();
        stateMachine.recover();
        if (process > 1 && log.lastIndex() == 0) {
            context.reached(RareState.RESTART_WITH_EMPTY_DISK);
        } else if (disk.storedIndex() > 0) {
            context.reached(RareState.RESTART_WITH_SEGMENTS);
        }
        outbox = new SimOutbox(context, this, this::transmit);
        core = newCore();
        status = core.status();
        context.trace().record(number, "start", process, status);
        for (ClusterObserver observer : context.observers()) {
            observer.onStarted(this);
        }
        apply();
        disk.committed(status.commitIndex());
        scheduleTick(random.between(0, Environment.TICK_US));
    }

    private RaftCore newCore() {
        RaftSettings settings = context.environment().settings();
        int firstElectionTicks = number == 0 ? settings.firstElectionTicks() : 0;
        Randomness coreRandom = context.stream("core-" + number + "-" + process);
        RecoveredLog recovered = disk.recover();
        PeerLiveness sessions = new PeerLiveness(
                context.stream("endpoint-" + number + "-" + process).nextLong(),
                /* maxPermits= */ 128,
                (route, message) -> send(new Effects.Send(route.peer(), message)));
        liveness = sessions;
        GroupLiveness member = new GroupLiveness(
                sessions,
                GROUP,
                id,
                settings.livenessTimeouts(),
                () -> step(Objects.requireNonNull(core), new Input.Permit()),
                notice -> step(Objects.requireNonNull(core), new Input.LeaderCommit(notice)));
        member.start(context.usesSessions(), /* paced= */ true);
        try {
            return new RaftCore(
                    settings.withFirstElectionTicks(firstElectionTicks),
                    id,
                    logId,
                    recovered,
                    new SimEntryFactory(),
                    coreRandom,
                    member);
        } catch (RuntimeException e) {
            throw new InvariantViolation("no-throw", "n" + number + " cannot start from " + recovered, e);
        }
    }

    /** @param connectionsReset true if peers see a connection reset, false if the machine fails silently */
    public void crash(boolean connectionsReset) {
        if (isLeader() && status().commitIndex() < log.lastIndex()) {
            context.reached(RareState.CRASH_OF_LEADER_WITH_UNCOMMITTED);
        }
        state = State.DOWN;
        inbox.clear();
        core = null;
        disk.crash();
        snapshots.crash();
        context.trace()
                .record(
                        number,
                        "crash",
                        disk.log().lastIndex(),
                        "disk ends at " + disk.log().lastIndex() + "@"
                                + disk.log().lastTerm() + " with " + disk.hardState());
        for (ClusterObserver observer : context.observers()) {
            observer.onCrashed(this);
        }
        if (connectionsReset && network != null) {
            network.resetConnections(this);
        }
    }

    /** Replaces the log by an empty one, and the replica id too if the disk was lost. The node must be down. */
    void loseLog(ReplicaId successor, long successorLogId) {
        context.trace()
                .record(
                        number,
                        "wiped",
                        successorLogId,
                        id + " is succeeded by " + successor + " with log " + successorLogId);
        id = successor;
        logId = successorLogId;
        disk.wipe();
        log = disk.log().copy();
    }

    public void pause() {
        state = State.PAUSED;
        context.trace().record(number, "pause", 0, "");
    }

    public void resume() {
        state = State.RUNNING;
        context.trace().record(number, "resume", 0, "");
        context.observers().forEach(observer -> observer.onResumed(this));
        Objects.requireNonNull(outbox).poll();
        for (int i = Math.min(missedTicks, random.between(0, MAX_TICKS_AFTER_PAUSE)); i > 0; i--) {
            offer(new Input.Tick());
        }
        missedTicks = 0;
        scheduleIteration();
    }

    /** @param factor the node's ticks take this many times as long */
    public void changeClock(double factor) {
        clockRate *= factor;
    }

    private void scheduleTick(long delayUs) {
        int scheduledBy = process;
        context.queue().in(delayUs, () -> {
            if (scheduledBy != process || state == State.HALTED) {
                return;
            }
            if (state == State.PAUSED) {
                missedTicks++;
            } else {
                offer(new Input.Tick());
            }
            scheduleTick((long) (Environment.TICK_US * clockRate));
        });
    }

    // ---- inputs -------------------------------------------------------------------------------------------------

    /** Queues an input, or drops it if the process is down or its inbox is full. */
    public void offer(Input input) {
        if (inbox.size() < MAX_INBOX) {
            enqueue(new Arrival.Step(input));
        }
    }

    private void enqueue(Arrival arrival) {
        if (isUp()) {
            inbox.add(arrival);
            scheduleIteration();
        }
    }

    /** @return false if the process is down, so the proposals definitely had no effect */
    public boolean propose(long token, List<? extends Proposal> proposals) {
        if (!isUp()) {
            return false;
        }
        offer(new Input.Propose(token, proposals));
        return true;
    }

    @Override
    public void onDiskChanged() {
        for (ClusterObserver observer : context.observers()) {
            observer.onDiskChanged(this);
        }
    }

    @Override
    public void onDurable(List<Persist> writes) {
        enqueue(new Arrival.Durable(writes));
    }

    @Override
    public void onFailed(String cause) {
        diskFailed = true;
        context.trace().record(number, "diskfail", 0, cause);
        enqueue(new Arrival.Step(new Input.PersistFailed(cause)));
    }

    @Override
    public void onStored(long index) {
        enqueue(new Arrival.Step(new Input.Stored(index, Long.MAX_VALUE)));
    }

    /** Simulates retention: deletes entries up to this index that are applied and not pinned. */
    public void removeUpTo(long index) {
        RaftCore running = core;
        if (running != null && isUp()) {
            disk.removeUpTo(Math.min(index, Math.min(appliedIndex(), running.pinnedIndex())));
        }
    }

    @Override
    public void onLogStartAdvanced(SnapshotMetadata snapshot) {
        enqueue(new Arrival.Step(new Input.LogStartAdvanced(snapshot)));
    }

    @Override
    public long installSnapshot(SnapshotMetadata snapshot) {
        return snapshots.install(snapshot);
    }

    // ---- iterations
    // --------------------------------------------------------------------------------------------------

    private void scheduleIteration() {
        if (iterationIsDue || state != State.RUNNING) {
            return;
        }
        iterationIsDue = true;
        int scheduledBy = process;
        long delayUs = random.chance(0.5) ? 0 : random.between(0, config.iterationDelayMaxUs());
        context.queue().in(delayUs, () -> {
            if (scheduledBy == process) {
                iterationIsDue = false;
                iterate();
            }
        });
    }

    private void iterate() {
        RaftCore running = core;
        if (state != State.RUNNING || running == null) {
            return;
        }
        int inputs = Math.min(inbox.size(), random.between(1, config.maxInputsPerIteration()));
        if (inputs > 1) {
            context.reached(RareState.SEVERAL_INPUTS_IN_ONE_ITERATION);
        }
        RaftStatus before = status();
        for (int i = 0; i < inputs; i++) {
            processArrival(running, inbox.remove());
        }
        executeEffects(before, running.status());
        if (!inbox.isEmpty()) {
            scheduleIteration();
        }
    }

    private void processArrival(RaftCore running, Arrival arrival) {
        switch (arrival) {
            case Arrival.Step(Input input) -> {
                dispatch(running, Objects.requireNonNull(liveness), input);
                if (input instanceof Input.LogStartAdvanced advanced
                        && log.has(advanced.snapshot().id().index())) {
                    log.startAfter(advanced.snapshot().id().index());
                }
            }
            case Arrival.Durable(List<Persist> writes) -> {
                for (Persist write : writes) {
                    write.sendAfterPersist().forEach(this::send);
                }
                step(running, new Input.Persisted(writes.getLast().seq()));
            }
        }
    }

    /** Shares the inputs between the liveness sessions and the core like the production event loop. */
    private void dispatch(RaftCore running, PeerLiveness sessions, Input input) {
        if (input instanceof Input.Tick) {
            sessions.advance();
            step(running, input);
            sessions.onTick();
            return;
        }
        if (input instanceof Input.ConnectionRefused(ReplicaId peer)) {
            sessions.onConnectionRefused(peer.brokerId());
        }
        boolean isConsumed = input instanceof Input.Received(ReplicaId from, long _, RaftMessage.Liveness message)
                && sessions.onMessage(new Route(GROUP, id, from), message);
        if (!isConsumed) {
            step(running, input);
        }
    }

    private void step(RaftCore running, Input input) {
        // A broker skips the ticks before the due tick, so a timeout among them would fire late.
        boolean isIdle = input instanceof Input.Tick && running.tick() + 1 < running.dueTick() && effects.isEmpty();
        try {
            running.step(input, effects);
            if (isIdle && !effects.isEmpty()) {
                throw new IllegalStateException("tick " + running.tick() + " precedes the due tick but had effects");
            }
        } catch (RuntimeException e) {
            throw new InvariantViolation("no-throw", "n" + number + " threw " + e + " on " + input, e);
        }
    }

    private void executeEffects(RaftStatus before, RaftStatus after) {
        Persist write = effects.persist();
        if (write != null) {
            submitWrite(before, after, write);
        }
        status = after;
        if (after.configuration().isVoter(id) && !after.isVoter()) {
            context.reached(RareState.FORMER_LOG_NAMED_AS_VOTER);
        }
        if (effects.isRoleChanged()) {
            context.trace().record(number, "role", after.term(), after.role() + " in term " + after.term());
        }
        ClusterObserver.Iteration iteration = new ClusterObserver.Iteration(this, before, after, write);
        for (ClusterObserver observer : context.observers()) {
            observer.onIteration(iteration);
        }
        Objects.requireNonNull(outbox).submit(Objects.requireNonNull(core), effects);
        effects.reads().forEach(storage::read);
        effects.snapshotReads().forEach(storage::readSnapshot);
        effects.snapshotWrites().forEach(storage::stage);
        for (Effects.Result result : effects.results()) {
            deliverResult(result);
        }
        effects.marks().forEach(context.marks()::add);
        String halted = effects.haltReason();
        effects.clear();
        if (halted != null) {
            halt(before.role(), halted);
            return;
        }
        disk.committed(after.commitIndex());
        apply();
    }

    private void submitWrite(RaftStatus before, RaftStatus after, Persist write) {
        context.trace().record(number, "persist", Digests.of(write), new WriteText(write));
        for (ClusterObserver observer : context.observers()) {
            observer.onWrite(this, before, after, write);
        }
        SnapshotMetadata snapshot = write.snapshot();
        if (snapshot != null) {
            snapshots.onLogResetSubmitted(snapshot);
            log = new LogImage(snapshot);
        }
        if (write.truncateFrom() > 0) {
            if (log.lastIndex() >= write.truncateFrom() && disk.log().lastIndex() < log.lastIndex()) {
                context.reached(RareState.TRUNCATED_BEFORE_DURABLE);
            }
            if (log.lastConfigurationIndex() >= write.truncateFrom()) {
                context.reached(RareState.CONFIGURATION_ROLLED_BACK);
            }
            log.truncateFrom(write.truncateFrom());
        }
        try {
            write.entries().forEach(log::append);
        } catch (IllegalStateException e) {
            throw new InvariantViolation("contiguous", "n" + number + ": " + e.getMessage(), e);
        }
        disk.write(write, after.commitIndex());
    }

    private void send(Effects.Send send) {
        Objects.requireNonNull(outbox).send(send);
    }

    private void transmit(Effects.Send send) {
        for (ClusterObserver observer : context.observers()) {
            observer.onSend(this, send);
        }
        if (network != null) {
            network.send(this, send);
        }
    }

    private void deliverResult(Effects.Result result) {
        switch (result) {
            case Effects.Result.Proposed p -> context.trace().count(number, "proposed", p.firstIndex());
            case Effects.Result.Rejected r ->
                context.reached(
                        r.reason() == RejectReason.OVERLOADED
                                ? RareState.PROPOSAL_OVERLOADED
                                : RareState.PROPOSAL_REJECTED);
            case Effects.Result.ReadReady r -> {
                context.trace().count(number, "readable", r.index());
                context.reached(RareState.READ_CONFIRMED);
            }
            case Effects.Result.ReadFailed _ -> context.reached(RareState.READ_NOT_CONFIRMED);
            case Effects.Result.Transferred t -> {
                context.trace().record(number, "transfer", t.term(), t);
                context.reached(RareState.LEADERSHIP_TRANSFERRED);
            }
            case Effects.Result.TransferFailed t -> {
                context.trace().record(number, "aborted", t.token(), t);
                context.reached(RareState.TRANSFER_FAILED);
            }
            case Effects.Result.ChangeAppended c -> context.trace().record(number, "change", c.index(), c);
            case Effects.Result.ChangeRejected c -> {
                context.trace().record(number, "rejected", c.reason().name().hashCode(), c);
                context.reached(RareState.CONFIGURATION_REJECTED);
            }
        }
        for (ClusterObserver observer : context.observers()) {
            observer.onResult(this, result);
        }
    }

    private void halt(Role previousRole, String reason) {
        context.trace().record(number, "halt", 0, reason);
        if (!diskFailed) {
            throw new InvariantViolation("no-halt", "n" + number + " halted: " + reason);
        }
        context.reached(previousRole == Role.LEADER ? RareState.DISK_FAILED_LEADER : RareState.DISK_FAILED_FOLLOWER);
        state = State.HALTED;
        inbox.clear();
    }

    private void apply() {
        if (core != null) {
            stateMachine.apply(core);
        }
    }

    /** Lazily formats a write for the trace. */
    private record WriteText(Persist write) {
        @Override
        public String toString() {
            return "#" + write.seq()
                    + (write.snapshot() != null ? " install snapshot " + write.snapshot() : "")
                    + (write.truncateFrom() > 0 ? " truncate from " + write.truncateFrom() : "")
                    + (write.hardState() != null ? " " + write.hardState() : "")
                    + (write.entries().isEmpty() ? "" : " " + write.entries())
                    + (write.sendAfterPersist().isEmpty() ? "" : " then " + write.sendAfterPersist());
        }
    }
}

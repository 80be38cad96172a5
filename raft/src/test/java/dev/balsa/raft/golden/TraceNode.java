package dev.balsa.raft.golden;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Input;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.core.RaftCore;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.liveness.GroupLiveness;
import dev.balsa.raft.liveness.PeerLiveness;
import dev.balsa.raft.liveness.Route;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** Hosts one core and its disk. Executes effects after each step, or after each explicit iteration. */
final class TraceNode {
    private static final RaftGroupId GROUP = new RaftGroupId(1);

    final ReplicaId self;
    final TraceDisk disk;
    final List<Effects.Read> reads = new ArrayList<>();

    private final Consumer<String> output;
    private final TraceNetwork network;
    private final RandomGenerator random;
    private final Effects effects = new Effects();
    private RaftSettings settings;
    private RaftCore core;
    private PeerLiveness sessions;
    private GroupLiveness liveness;
    private boolean usesSessions;
    private int starts;
    final TraceSnapshots snapshots;
    private boolean isDown;
    private boolean isIterationOpen;

    TraceNode(
            ReplicaId self,
            Configuration initial,
            RaftSettings settings,
            TraceNetwork network,
            RandomGenerator random,
            Consumer<String> output) {
        this.self = self;
        this.disk = new TraceDisk(initial);
        this.snapshots = new TraceSnapshots(disk);
        this.settings = settings;
        this.network = network;
        this.random = random;
        this.output = output;
        this.core = newCore();
    }

    private RaftCore newCore() {
        sessions = new PeerLiveness(
                1_000L * self.brokerId() + 100L * starts++,
                /* maxPermits= */ 1,
                (route, message) -> send(new Effects.Send(route.peer(), message)));
        liveness = new GroupLiveness(
                sessions,
                GROUP,
                self,
                settings.livenessTimeouts(),
                () -> step(new Input.Permit()),
                notice -> step(new Input.LeaderCommit(notice)));
        liveness.start(usesSessions, /* paced= */ true);
        return new RaftCore(
                settings, self, Configuration.INITIAL_LOG_ID, disk.recovered(), new TraceEntries(), random, liveness);
    }

    /** Call it before the first step. */
    void useSessions() {
        usesSessions = true;
        starts = 0;
        core = newCore();
    }

    GroupLiveness liveness() {
        return liveness;
    }

    void onPause() {
        sessions.onPause();
    }

    /**
     * Gives each node the minimum timeout plus one tick per preceding node, so that the campaign order is predictable.
     */
    record FixedTimeouts(int extra) implements RandomGenerator {
        @Override
        public int nextInt(int origin, int bound) {
            return Math.min(origin + extra, bound - 1);
        }

        @Override
        public long nextLong() {
            throw new UnsupportedOperationException("only bounded ints are drawn");
        }
    }

    void crash() {
        isDown = true;
        isIterationOpen = false;
        disk.loseUnfinished();
        effects.clear();
        reads.clear();
        snapshots.crash();
    }

    void restart(RaftSettings newSettings) {
        settings = newSettings;
        core = newCore();
        isDown = false;
    }

    boolean isDown() {
        return isDown;
    }

    RaftStatus status() {
        return core.status();
    }

    long firstIndexInMemory() {
        return core.firstIndexInMemory();
    }

    RaftCore core() {
        return core;
    }

    /** Batches the following steps into one iteration. */
    void openIteration() {
        isIterationOpen = true;
    }

    void closeIteration() {
        isIterationOpen = false;
        executeEffects();
    }

    void step(Input input) {
        if (isDown) {
            return;
        }
        switch (input) {
            case Input.Tick _ -> tick();
            case Input.Received(ReplicaId from, long _, RaftMessage.Liveness message) -> {
                if (!sessions.onMessage(new Route(GROUP, self, from), message)) {
                    stepCore(input);
                }
            }
            case Input.ConnectionRefused(ReplicaId peer) -> {
                sessions.onConnectionRefused(peer.brokerId());
                stepCore(input);
            }
            default -> stepCore(input);
        }
    }

    /** Skips the ticks that are not due, as a host does. */
    private void tick() {
        sessions.advance();
        if (core.tick() + 1 < core.dueTick()) {
            core.skipTicks(1);
        } else {
            stepCore(new Input.Tick());
        }
        sessions.onTick();
    }

    private void stepCore(Input input) {
        core.step(input, effects);
        if (!isIterationOpen) {
            executeEffects();
        }
    }

    /** Completes the oldest write, sends its messages and notifies the core. */
    void persistOne() {
        Persist persist = disk.finishOne();
        if (persist.snapshot() != null) {
            snapshots.install();
        }
        persist.sendAfterPersist().forEach(this::send);
        step(new Input.Persisted(persist.seq()));
    }

    /** Whether any write or snapshot I/O is pending. */
    boolean isBusy() {
        return disk.isBusy() || !snapshots.reads.isEmpty() || !snapshots.stagings.isEmpty();
    }

    void workOne() {
        if (disk.isBusy()) {
            persistOne();
        } else if (!snapshots.reads.isEmpty()) {
            step(snapshots.completeRead(false));
        } else {
            step(snapshots.stage());
        }
    }

    private void executeEffects() {
        for (String mark : effects.marks()) {
            print("mark " + mark);
        }
        if (effects.isRoleChanged()) {
            RaftStatus status = core.status();
            print("is " + status.role() + " term=" + status.term() + " leader=" + TraceText.node(status.leader()));
        }
        Persist persist = effects.persist();
        if (persist != null) {
            print(describe(persist));
            disk.write(persist);
        }
        effects.sends().forEach(this::send);
        for (Effects.Read read : effects.reads()) {
            print("reads for " + TraceText.node(read.forPeer()) + " from " + read.fromIndex());
            reads.add(read);
        }
        for (Effects.ReadSnapshot read : effects.snapshotReads()) {
            print("reads snapshot for " + TraceText.node(read.forPeer()) + " from " + read.position());
            snapshots.reads.add(read);
        }
        for (Effects.StageSnapshot staging : effects.snapshotWrites()) {
            print("stages #" + staging.stagingId() + " " + TraceText.chunk(staging.chunk()));
            snapshots.stagings.add(staging);
        }
        for (Effects.Result result : effects.results()) {
            print(describe(result));
        }
        if (effects.isCommitAdvanced()) {
            print("commits " + core.commitIndex());
        }
        String halt = effects.haltReason();
        if (halt != null) {
            print("HALTS: " + halt);
        }
        effects.clear();
    }

    private void send(Effects.Send send) {
        boolean isSent = network.send(self, send.to(), send.message());
        print("-> " + TraceText.node(send.to()) + " " + TraceText.message(send.message()) + (isSent ? "" : " (cut)"));
    }

    private static String describe(Persist persist) {
        StringBuilder text = new StringBuilder("writes #" + persist.seq());
        if (persist.hardState() != null) {
            text.append(" term=").append(persist.hardState().term());
            text.append(" vote=").append(TraceText.node(persist.hardState().votedFor()));
        }
        if (persist.snapshot() != null) {
            text.append(" SNAPSHOT at ").append(TraceText.snapshot(persist.snapshot()));
        }
        if (persist.truncateFrom() > 0) {
            text.append(" truncate from ").append(persist.truncateFrom());
        }
        if (!persist.entries().isEmpty()) {
            text.append(' ').append(TraceText.entries(persist.entries()));
        }
        if (!persist.sendAfterPersist().isEmpty()) {
            text.append(" then ").append(persist.sendAfterPersist().size()).append(" messages");
        }
        return text.toString();
    }

    private static String describe(Effects.Result result) {
        return switch (result) {
            case Effects.Result.Proposed p ->
                "result " + p.token() + ": proposed at " + p.firstIndex() + "@" + p.term();
            case Effects.Result.Rejected r ->
                "result " + r.token() + ": rejected " + r.reason() + ", leader " + TraceText.node(r.leader());
            case Effects.Result.ReadReady r -> "result " + r.token() + ": reads up to " + r.index();
            case Effects.Result.ReadFailed r ->
                "result " + r.token() + ": read failed " + r.reason() + ", leader " + TraceText.node(r.leader());
            case Effects.Result.Transferred t -> "result " + t.token() + ": transferred to term " + t.term();
            case Effects.Result.TransferFailed t -> "result " + t.token() + ": transfer failed " + t.reason();
            case Effects.Result.ChangeAppended c ->
                "result " + c.token() + ": change appended at " + c.index() + "@" + c.term();
            case Effects.Result.ChangeRejected c -> "result " + c.token() + ": change rejected " + c.reason();
        };
    }

    private void print(String line) {
        output.accept(self.brokerId() + " " + line);
    }
}

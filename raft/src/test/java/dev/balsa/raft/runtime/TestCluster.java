package dev.balsa.raft.runtime;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.ChangeRejectReason;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.message.RaftMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Runs real hosts on one thread in simulated time. The clock advances by a millisecond when all brokers are idle. */
final class TestCluster {
    static final long MS = 1_000_000L;
    private static final long NETWORK_MS = 1;

    /** One broker: its disk outlives its process. */
    static final class Broker {
        final int id;
        final ReplicaId replica;
        final MemoryLogStore store = new MemoryLogStore();
        final Map<RaftGroupId, TestListener> listeners = new TreeMap<>();
        final Map<RaftGroupId, TestSnapshots> snapshots = new TreeMap<>();
        final List<String> failures = new ArrayList<>();
        final Queue<Runnable> blockingIo = new ArrayDeque<>();
        final List<Frame> sent = new ArrayList<>();

        @Nullable
        MultiRaftHost host;

        boolean isPaused;
        boolean isDiskStalled;
        boolean isBlockingIoPaused;
        int starts;

        /**
         * CPU time that the broker has used ahead of the cluster's clock. It runs again once the clock has caught up.
         */
        long busyNanos;

        Broker(int id) {
            this.id = id;
            this.replica = new ReplicaId(id, new UUID(id, id));
        }

        MultiRaftHost running() {
            MultiRaftHost present = host;
            if (present == null) {
                throw new IllegalStateException("broker " + id + " is down");
            }
            return present;
        }

        TestListener listener(RaftGroupId group) {
            TestListener listener = listeners.get(group);
            if (listener == null) {
                throw new IllegalStateException(group + " does not run on broker " + id);
            }
            return listener;
        }
    }

    /** The messages one iteration sent to one broker. */
    record Frame(long atNanos, int from, int to, List<GroupMessage> messages) {}

    private final long seed;
    private final HostSettings settings;
    private final RaftSettings raftSettings;
    private final List<Frame> inFlight = new ArrayList<>();
    final List<Broker> brokers = new ArrayList<>();
    final StringBuilder trace = new StringBuilder();
    Predicate<Frame> lost = frame -> false;
    Predicate<GroupMessage> dropped = message -> false;
    boolean isTraced = true;

    /** The CPU time of sending or receiving a message. */
    long nanosPerMessage;

    /** The CPU time of sending an entry. */
    long nanosPerSentEntry;

    /** Applies to brokers that boot later. */
    boolean usesSessions;

    Set<RaftGroupId> unpaced = Set.of();

    /** The broker that campaigns early after a boot, or 0. */
    int preferredLeader;

    CatchUpThrottle throttle = CatchUpThrottle.NONE;
    long nowNanos = 1_000 * MS;

    TestCluster(long seed, int brokerCount, HostSettings settings, RaftSettings raftSettings) {
        this.seed = seed;
        this.settings = settings;
        this.raftSettings = raftSettings;
        for (int id = 1; id <= brokerCount; id++) {
            brokers.add(new Broker(id));
        }
    }

    static TestCluster ofThree(long seed, int groups) {
        TestCluster cluster = new TestCluster(seed, 3, HostSettings.DEFAULT, RaftSettings.DEFAULT);
        cluster.createGroups(groups);
        cluster.brokers.forEach(cluster::boot);
        return cluster;
    }

    void createGroups(int count) {
        LongStream.rangeClosed(1, count).forEach(id -> createGroup(new RaftGroupId(id), brokers));
    }

    void createGroup(RaftGroupId group, List<Broker> voters) {
        Configuration configuration = Configuration.ofVoters(
                voters.stream().map(broker -> broker.replica).toList());
        for (Broker broker : voters) {
            broker.store.create(List.of(
                    new GroupDescriptor(group, "t", new UUID(7, group.value()), 0, broker.replica, configuration)));
        }
    }

    void boot(Broker broker) {
        broker.starts++;
        broker.blockingIo.clear();
        broker.listeners.clear();
        HostDependencies dependencies = new HostDependencies(
                broker.store,
                new TestTransport(broker),
                () -> nowNanos + broker.busyNanos,
                group -> new Random(seed * 31 + broker.id * 1_000_003L + group.value() * 101 + broker.starts),
                broker.blockingIo::add,
                broker.failures::add,
                throttle);
        broker.host = MultiRaftHost.stepped(settings, dependencies);
        broker.store.groups().forEach(log -> start(broker, log));
    }

    /** Starts one replica with a new listener. */
    void start(Broker broker, GroupLog log) {
        RaftSettings raft = broker.id == preferredLeader ? raftSettings.withFirstElectionTicks(2) : raftSettings;
        TestSnapshots snapshots = broker.snapshots.get(log.descriptor().group());
        long appliedIndex = snapshots == null ? 0 : snapshots.appliedIndex();
        broker.running().start(log, raft, new TestEntries(), appliedIndex, group -> {
            TestListener listener = new TestListener(group, appliedIndex, snapshots);
            listener.usesSessions = usesSessions;
            listener.isPaced = !unpaced.contains(group.id());
            broker.listeners.put(group.id(), listener);
            return listener;
        });
    }

    /** Crashes the broker. Its peers see a connection reset immediately. */
    void kill(Broker broker) {
        broker.host = null;
        broker.store.crash();
        broker.blockingIo.clear();
        inFlight.removeIf(frame -> frame.from == broker.id);
        for (Broker other : brokers) {
            if (other != broker && other.host != null) {
                other.host.onConnectionRefused(broker.id);
                other.host.onUnreachable(broker.id);
            }
        }
    }

    /** Lets a millisecond pass. */
    void step() {
        nowNanos += MS;
        deliverDue();
        for (Broker broker : brokers) {
            broker.busyNanos = Math.max(0, broker.busyNanos - MS);
            if (broker.host != null && !broker.isPaused && broker.busyNanos < MS) {
                runUntilIdle(broker);
            }
        }
    }

    void run(int ms) {
        for (int i = 0; i < ms; i++) {
            step();
        }
    }

    void runUntil(String description, int maxMs, BooleanSupplier condition) {
        for (int i = 0; i < maxMs && !condition.getAsBoolean(); i++) {
            step();
        }
        if (!condition.getAsBoolean()) {
            throw new AssertionError("timed out after " + maxMs + " ms (seed " + seed + "): " + description);
        }
    }

    @Nullable
    Broker leader(RaftGroupId group) {
        Broker found = null;
        int term = -1;
        for (Broker broker : brokers) {
            if (broker.host != null && !broker.isPaused) {
                var status = broker.listener(group).group.status();
                if (status.role() == Role.LEADER && status.term() > term) {
                    found = broker;
                    term = status.term();
                }
            }
        }
        return found;
    }

    Broker awaitLeader(RaftGroupId group) {
        runUntil("a leader of " + group + " that serves", 10_000, () -> {
            Broker leader = leader(group);
            return leader != null && leader.listener(group).group.mayServeReads(nowNanos);
        });
        Broker leader = leader(group);
        if (leader == null) {
            throw new AssertionError("the leader is gone");
        }
        return leader;
    }

    void propose(Broker broker, RaftGroupId group, long token, String... texts) {
        List<TestEntries.Text> proposals =
                List.of(texts).stream().map(TestEntries.Text::new).toList();
        RaftGroup handle = broker.listener(group).group;
        handle.execute(() -> handle.propose(token, proposals));
    }

    /** Commits a membership change. */
    void changeMembership(Broker leader, RaftGroupId group, Configuration configuration) {
        AtomicBoolean isCommitted = new AtomicBoolean();
        RaftGroup handle = leader.listener(group).group;
        handle.execute(() -> handle.changeMembership(configuration, new ChangeCallback() {
            @Override
            public void onCommitted(long index) {
                isCommitted.set(true);
            }

            @Override
            public void onRejected(ChangeRejectReason reason) {}

            @Override
            public void onUnknownOutcome() {}
        }));
        runUntil("the change commits", 1_000, isCommitted::get);
    }

    private void runUntilIdle(Broker broker) {
        MultiRaftHost host = broker.running();
        for (int i = 0; i < 100; i++) {
            boolean hasMoreWork = host.iterate(nowNanos + broker.busyNanos);
            for (Runnable read = nextBlockingTask(broker); read != null; read = nextBlockingTask(broker)) {
                read.run();
                hasMoreWork = true;
            }
            if (!broker.isDiskStalled) {
                hasMoreWork |= broker.store.waitingWrites() > 0;
                broker.store.sync();
            }
            if (!hasMoreWork || broker.busyNanos >= MS) {
                return;
            }
        }
        throw new AssertionError("broker " + broker.id + " does not become idle (seed " + seed + ")");
    }

    private static @Nullable Runnable nextBlockingTask(Broker broker) {
        return broker.isBlockingIoPaused ? null : broker.blockingIo.poll();
    }

    private void deliverDue() {
        List<Frame> due = inFlight.stream()
                .filter(frame -> nowNanos - frame.atNanos >= NETWORK_MS * MS)
                .toList();
        inFlight.removeAll(due);
        for (Frame frame : due) {
            Broker to = brokers.get(frame.to - 1);
            if (to.host != null && !lost.test(frame)) {
                List<GroupMessage> kept =
                        frame.messages.stream().filter(dropped.negate()).toList();
                if (isTraced) {
                    kept.forEach(
                            message -> trace.append(nowNanos).append(message).append('\n'));
                }
                to.host.onMessages(kept, () -> to.busyNanos += kept.size() * nanosPerMessage);
            }
        }
    }

    static boolean isHeartbeat(GroupMessage message) {
        return message.message() instanceof RaftMessage.Heartbeat;
    }

    private final class TestTransport implements PeerTransport {
        private final Broker from;

        TestTransport(Broker from) {
            this.from = from;
        }

        @Override
        public void send(int brokerId, List<GroupMessage> messages) {
            messages.forEach(message -> from.busyNanos += nanosPerMessage + message.entryCount() * nanosPerSentEntry);
            Frame frame = new Frame(nowNanos + from.busyNanos, from.id, brokerId, messages);
            from.sent.add(frame);
            inFlight.add(frame);
        }

        @Override
        public void close() {}
    }
}

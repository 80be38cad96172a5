package dev.balsa.bench.groups;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.HostDependencies;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MultiRaftHost;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;

/** One multi-Raft host with production settings. Tracks the CPU time of its event loop. */
final class HostUnderTest implements AutoCloseable {
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();
    private static final EmptyEntryFactory ENTRIES = new EmptyEntryFactory();
    private static final int EARLY_TICKS = 2;

    private final ReplicaId self;
    private final MemoryStore store = new MemoryStore();
    private final MemoryLink link = new MemoryLink();
    private final MultiRaftHost host;
    private final long[] loops;

    HostUnderTest(ReplicaId self) {
        this.self = self;
        long[] before = THREADS.getAllThreadIds();
        HostDependencies dependencies = new HostDependencies(
                store,
                link,
                System::nanoTime,
                group -> new Random(group.value() * 31 + self.brokerId()),
                read -> read.run(),
                cause -> {
                    throw new IllegalStateException(cause);
                });
        host = MultiRaftHost.threaded(HostSettings.DEFAULT, dependencies);
        loops = LongStream.of(THREADS.getAllThreadIds())
                .filter(thread -> LongStream.of(before).noneMatch(other -> other == thread))
                .toArray();
    }

    void connect(HostUnderTest other) {
        link.connect(other.self.brokerId(), other.host);
    }

    MemoryLink link() {
        return link;
    }

    /** Starts this broker's replica of a group. Preferred leaders are spread over the brokers. */
    void start(int group, List<ReplicaId> voters, CountDownLatch ready, LongAdder roleChanges) {
        boolean isFirst = voters.get(group % voters.size()).equals(self);
        RaftSettings settings = RaftSettings.DEFAULT.withFirstElectionTicks(isFirst ? EARLY_TICKS : 0);
        GroupDescriptor descriptor = new GroupDescriptor(
                new RaftGroupId(group), "idle", new UUID(0, 1), group, self, Configuration.ofVoters(voters));
        host.start(store.newLog(descriptor), settings, ENTRIES, 0, handle -> new IdleListener(ready, roleChanges));
    }

    /** Returns the event loop's cumulative CPU time. */
    long loopNanos() {
        return LongStream.of(loops).map(THREADS::getThreadCpuTime).sum();
    }

    @Override
    public void close() {
        host.close();
    }
}

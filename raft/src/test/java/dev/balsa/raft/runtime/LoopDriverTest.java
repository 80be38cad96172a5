package dev.balsa.raft.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.SkippedForMutants;
import dev.balsa.raft.core.RaftSettings;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import dev.balsa.raft.membership.Configuration;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests with real threads that an idle event loop loses no task or wake-up. */
@Timeout(600)
@SkippedForMutants
class LoopDriverTest {
    private static final int THREADS = 4;
    private static final int PER_THREAD = 500;
    private static final HostSettings SETTINGS = new HostSettings(
            /* loops= */ 2,
            /* tickNanos= */ 5_000_000L,
            /* maxIterationEvents= */ 64,
            /* mailboxBytes= */ 1 << 20,
            /* maxBlockingTasks= */ 4,
            /* deliveryBytes= */ 1 << 20,
            /* cacheBytes= */ 1 << 20,
            /* maxPermits= */ 128);

    private static final PeerTransport NO_PEERS = new PeerTransport() {
        @Override
        public void send(int brokerId, List<GroupMessage> messages) {
            throw new AssertionError("unexpected send");
        }

        @Override
        public void close() {}
    };

    /** Syncs on a thread of its own, as the journal does. */
    private static final class Journal implements AutoCloseable {
        final MemoryLogStore store = new MemoryLogStore();
        private final AtomicBoolean isClosed = new AtomicBoolean();

        Journal() {
            Thread.ofPlatform().daemon().start(() -> {
                while (!isClosed.get()) {
                    store.sync();
                    Thread.onSpinWait();
                }
            });
        }

        @Override
        public void close() {
            isClosed.set(true);
        }
    }

    private static final class Counter implements GroupListener {
        final CountDownLatch isLeader = new CountDownLatch(1);
        final CountDownLatch isDeposed = new CountDownLatch(1);
        final CountDownLatch committed = new CountDownLatch(THREADS * PER_THREAD);
        final CountDownLatch ticked = new CountDownLatch(10);
        final AtomicInteger completed = new AtomicInteger();

        @Override
        public void onRoleChanged(RaftStatus status) {
            if (status.role() == Role.LEADER) {
                isLeader.countDown();
            } else if (isLeader.getCount() == 0) {
                isDeposed.countDown();
            }
        }

        @Override
        public void onProposed(long token, long firstIndex, int term) {
            completed.incrementAndGet();
        }

        @Override
        public void onRejected(long token, RejectReason reason) {
            completed.incrementAndGet();
        }

        @Override
        public void onDurable(long durableIndex) {}

        @Override
        public void onCommitted(List<Entry> entries) {
            entries.stream().filter(entry -> entry.kind() == EntryKind.DATA).forEach(entry -> committed.countDown());
        }

        @Override
        public void onTick(long nowNanos) {
            ticked.countDown();
        }

        @Override
        public void onHalted(String reason) {
            throw new AssertionError(reason);
        }
    }

    private final ScheduledExecutorService shared = Executors.newSingleThreadScheduledExecutor();

    @AfterEach
    void endThread() {
        shared.shutdownNow();
    }

    private MultiRaftHost host(HostSettings settings, Journal journal, HostFailureListener failures) {
        HostDependencies dependencies = new HostDependencies(
                journal.store,
                NO_PEERS,
                System::nanoTime,
                group -> new Random(1),
                Runnable::run,
                failures,
                CatchUpThrottle.NONE);
        return MultiRaftHost.sharing(Collections.nCopies(settings.loops(), shared), settings, dependencies);
    }

    private static RaftGroup start(MultiRaftHost host, Journal journal, Counter counter) {
        ReplicaId self = new ReplicaId(1, new UUID(1, 1));
        GroupLog log = journal.store
                .create(List.of(new GroupDescriptor(
                        new RaftGroupId(3), "t", new UUID(7, 7), 0, self, Configuration.ofVoters(List.of(self)))))
                .getFirst();
        return host.start(log, RaftSettings.DEFAULT, new TestEntries(), 0, handle -> counter);
    }

    @Test
    void ticksWhileIdle() throws Exception {
        try (Journal journal = new Journal();
                MultiRaftHost host = host(SETTINGS, journal, cause -> {})) {
            Counter counter = new Counter();
            start(host, journal, counter);
            assertTrue(counter.ticked.await(60, TimeUnit.SECONDS));
        }
    }

    @Test
    void closeDrainsQueuedTasksAndIgnoresLaterOnes() {
        try (Journal journal = new Journal()) {
            MultiRaftHost host = host(SETTINGS, journal, cause -> {});
            RaftGroup group = start(host, journal, new Counter());
            AtomicInteger ran = new AtomicInteger();
            int moreThanAnIteration = 2 * SETTINGS.maxIterationEvents();
            group.execute(() -> {
                for (int i = 0; i < moreThanAnIteration; i++) {
                    group.execute(ran::incrementAndGet);
                }
                host.close();
            });
            host.close();
            assertEquals(moreThanAnIteration, ran.get());

            shared.close();
            group.execute(ran::incrementAndGet);
            host.close();
            assertEquals(moreThanAnIteration, ran.get());
        }
    }

    @Test
    void everyProposalOfManyThreadsCommits() throws Exception {
        try (Journal journal = new Journal()) {
            AtomicReference<String> failure = new AtomicReference<>();
            MultiRaftHost host = host(SETTINGS, journal, failure::set);
            Counter counter = new Counter();
            RaftGroup group = start(host, journal, counter);
            assertTrue(counter.isLeader.await(60, TimeUnit.SECONDS));
            for (int t = 0; t < THREADS; t++) {
                Thread.ofPlatform().start(() -> {
                    for (int i = 0; i < PER_THREAD; i++) {
                        long token = i;
                        while (!group.offer(1000, () -> group.propose(token, List.of(new TestEntries.Text("x"))))) {
                            Thread.onSpinWait();
                        }
                    }
                });
            }
            assertTrue(counter.committed.await(120, TimeUnit.SECONDS), counter.committed.getCount() + " are missing");
            assertEquals(THREADS * PER_THREAD, counter.completed.get());
            assertThrows(IllegalStateException.class, () -> host.iterate(0));
            host.close();
            assertEquals(0, counter.isDeposed.getCount(), "close resigns leadership");
            assertNull(failure.get());
        }
    }

    @Test
    void noWakeUpIsLost() throws Exception {
        // Ticks are an hour apart, so they cannot mask a lost wake-up.
        HostSettings rareTicks = new HostSettings(
                /* loops= */ 1,
                /* tickNanos= */ 3_600_000_000_000L,
                /* maxIterationEvents= */ 64,
                /* mailboxBytes= */ 1 << 20,
                /* maxBlockingTasks= */ 4,
                /* deliveryBytes= */ 1 << 20,
                /* cacheBytes= */ 1 << 20,
                /* maxPermits= */ 128);
        try (Journal journal = new Journal()) {
            MultiRaftHost host = host(rareTicks, journal, cause -> {});
            RaftGroup group = start(host, journal, new Counter());
            AtomicInteger ran = new AtomicInteger();
            // Spinning submits the next task just as the loop is about to park.
            for (int i = 1; i <= 20_000; i++) {
                group.execute(ran::incrementAndGet);
                long since = System.nanoTime();
                while (ran.get() < i) {
                    assertTrue(System.nanoTime() - since < 60_000_000_000L, "task " + i + " did not wake the loop");
                    Thread.onSpinWait();
                }
            }
            host.close();
        }
    }

    @Test
    void aLoopThatDiesIsReported() throws Exception {
        try (Journal journal = new Journal()) {
            CountDownLatch failed = new CountDownLatch(1);
            MultiRaftHost host = host(SETTINGS, journal, cause -> failed.countDown());
            RaftGroup group = start(host, journal, new Counter());
            group.execute(() -> {
                throw new StackOverflowError("injected event loop failure");
            });
            assertTrue(failed.await(60, TimeUnit.SECONDS));
            host.close();
        }
    }
}

package dev.balsa.log;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.log.entry.TestEntries;
import dev.balsa.log.io.NioFileIo;
import dev.balsa.log.store.JournaledLogStore;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.membership.Configuration;
import dev.balsa.raft.runtime.GroupDescriptor;
import dev.balsa.raft.runtime.GroupLog;
import dev.balsa.raft.runtime.LogWriter;
import dev.balsa.raft.runtime.WriterListener;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the store with real threads and a real disk, written by two event loops. */
class StoreThreadsTest {
    private static final ReplicaId SELF = new ReplicaId(1, new UUID(3, 4));
    private static final int GROUPS = 8;
    /** Four times the journal's capacity: each round takes at least one block, even with direct-to-segment writes. */
    private static final int ENTRIES = 2_048;

    /** Keeps writes in flight for each of its groups, like a Raft event loop. */
    private static final class Loop implements WriterListener, Runnable {
        private final BlockingQueue<Long> durable = new LinkedBlockingQueue<>();
        private final BlockingQueue<Long> copied = new LinkedBlockingQueue<>();
        private final List<GroupLog> logs;
        private final LogWriter writer;
        private final SplittableRandom random = new SplittableRandom(1);
        private volatile String outcome = "still running";

        Loop(JournaledLogStore store, List<GroupLog> logs) {
            this.logs = logs;
            this.writer = store.openWriter(this);
        }

        @Override
        public void run() {
            try {
                long ticket = 0;
                for (int index = 1; index <= ENTRIES; index++) {
                    for (GroupLog log : logs) {
                        ticket = writer.append(
                                log,
                                new Persist(
                                        index,
                                        0,
                                        null,
                                        List.of(TestEntries.data(index, 1, index - 1, 1, 1, 2_000, random)),
                                        List.of()));
                    }
                    await(durable, ticket);
                    for (GroupLog log : logs) {
                        log.onCommitted(index);
                    }
                }
                outcome = "done";
            } catch (InterruptedException | RuntimeException e) {
                outcome = e.toString();
            }
        }

        private static void await(BlockingQueue<Long> reports, long ticket) throws InterruptedException {
            long acknowledged = 0;
            while (acknowledged < ticket) {
                Long next = reports.poll(60, TimeUnit.SECONDS);
                if (next == null) {
                    throw new IllegalStateException(
                            "ticket " + ticket + " was not acknowledged; the last one was " + acknowledged);
                }
                acknowledged = next;
            }
        }

        @Override
        public void onDurable(long ticket) {
            durable.add(ticket);
        }

        @Override
        public void onCopied(GroupLog log, long index) {
            copied.add(index);
        }

        @Override
        public void onStored(GroupLog log, long index) {}

        @Override
        public void onFailed(String cause) {
            outcome = cause;
        }
    }

    /** A cancelled copy and the direct write that replaces it may write the same range of a segment at once. */
    @Test
    void copiesRaceWithTheWritesThatCancelThem(@TempDir Path temp) throws IOException, InterruptedException {
        NioFileIo io = new NioFileIo();
        Path directory = temp.resolve("data");
        LogStoreSettings settings = new LogStoreSettings(512 << 10, 4, new SegmentSettings(256 << 10, 4 << 10));
        DataDirectory.format(io, directory, new DataDirectory.Identity("c", 1, new UUID(1, 2), List.of()));
        List<Entry> entries = new ArrayList<>();
        try (JournaledLogStore store = JournaledLogStore.open(io, directory, settings)) {
            GroupLog log = store.create(List.of(StoreFixture.descriptor(1))).getFirst();
            log.recovered();
            Loop loop = new Loop(store, List.of(log));
            for (long index = 1; index <= 500; index++) {
                Entry entry = TestEntries.data(index, 1, index - 1, 1, 1, loop.random.nextInt(20_000), loop.random);
                entries.add(entry);
                ((PartitionLog) log).setServesReaders(loop.random.nextInt(4) == 0);
                if (loop.writer.tryCopy(log, List.of(entry), Long.MAX_VALUE, false) && loop.random.nextBoolean()) {
                    Loop.await(loop.copied, index);
                } else {
                    Loop.await(
                            loop.durable,
                            loop.writer.append(log, new Persist(index, 0, null, List.of(entry), List.of())));
                    log.onCommitted(index);
                }
            }
        }
        try (JournaledLogStore store = JournaledLogStore.open(io, directory, settings)) {
            for (Entry entry : entries) {
                assertArrayEquals(
                        entry.frame(),
                        store.groups()
                                .getFirst()
                                .read(entry.index(), 1)
                                .getFirst()
                                .frame());
            }
        }
    }

    @Test
    void concurrentWritesSurviveManyCheckpoints(@TempDir Path temp) throws IOException, InterruptedException {
        NioFileIo io = new NioFileIo();
        Path directory = temp.resolve("data");
        LogStoreSettings settings = new LogStoreSettings(512 << 10, 4, new SegmentSettings(1 << 20, 4 << 10));
        DataDirectory.format(io, directory, new DataDirectory.Identity("c", 1, new UUID(1, 2), List.of()));
        try (JournaledLogStore store = JournaledLogStore.open(io, directory, settings)) {
            List<GroupDescriptor> descriptors = new ArrayList<>();
            for (int i = 0; i < GROUPS; i++) {
                descriptors.add(new GroupDescriptor(
                        new RaftGroupId(i), "t", new UUID(9, 9), i, SELF, Configuration.ofVoters(List.of(SELF))));
            }
            List<GroupLog> logs = store.create(descriptors);
            logs.forEach(GroupLog::recovered);
            for (int i = 0; i < GROUPS; i++) {
                ((PartitionLog) logs.get(i)).setServesReaders(i % 3 == 0);
            }
            Loop one = new Loop(store, logs.subList(0, GROUPS / 2));
            Loop two = new Loop(store, logs.subList(GROUPS / 2, GROUPS));
            Thread first = Thread.ofPlatform().start(one);
            Thread second = Thread.ofPlatform().start(two);
            first.join();
            second.join();
            assertEquals("done", one.outcome);
            assertEquals("done", two.outcome);
            StoreStats stats = store.stats();
            assertTrue(stats.checkpoints() > 2, stats.toString());
            assertTrue(stats.frames() <= 2L * ENTRIES + stats.checkpoints() * (GROUPS + 2) + 10, stats.toString());
        }
        try (JournaledLogStore store = JournaledLogStore.open(io, directory, settings)) {
            assertEquals(GROUPS, store.groups().size());
            for (GroupLog log : store.groups()) {
                assertEquals(ENTRIES, log.recovered().lastIndex());
                assertEquals(ENTRIES, ((PartitionLog) log).storedIndex());
            }
        }
    }
}

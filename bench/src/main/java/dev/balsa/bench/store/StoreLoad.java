package dev.balsa.bench.store;

import dev.balsa.bench.runner.Await;
import dev.balsa.bench.runner.Trial;
import dev.balsa.log.DataDirectory;
import dev.balsa.log.LogStoreSettings;
import dev.balsa.log.PartitionLog;
import dev.balsa.log.entry.EntryFrame;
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
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.zip.CRC32C;
import org.HdrHistogram.Histogram;

/** A closed-loop load on a real log store: each group appends an entry as soon as its previous one is durable. */
final class StoreLoad implements AutoCloseable {
    private static final ReplicaId SELF = new ReplicaId(1, new UUID(1, 1));
    private static final int BATCH_HEADER_BYTES = 61;

    final CountingFileIo io = new CountingFileIo();
    final JournaledLogStore store;
    private final List<PartitionLog> logs = new ArrayList<>();
    private final long[] lastIndex;
    private final long[] startedNanos;
    private final ByteBuffer batch;
    private final LogWriter writer;
    private final LinkedBlockingQueue<Long> durable = new LinkedBlockingQueue<>();
    /** Maps in-flight tickets to groups; each group has one. */
    private final int[] groupOfTicket;
    /** Each group's next entry, built while the disk is busy so that encoding is not measured. */
    private final Entry[] next;

    private long acknowledged;
    private long seq;

    /** The measurements of one run. */
    record Result(
            long entries, double seconds, long frames, long syncs, long entryBytes, long diskBytes, Histogram nanos) {
        static final Result NONE = new Result(0, 0, 0, 0, 0, 0, new Histogram(3));

        Result plus(Result more) {
            Histogram both = nanos.copy();
            both.add(more.nanos);
            return new Result(
                    entries + more.entries,
                    seconds + more.seconds,
                    frames + more.frames,
                    syncs + more.syncs,
                    entryBytes + more.entryBytes,
                    diskBytes + more.diskBytes,
                    both);
        }

        void report(Trial trial, String name) {
            trial.add(name, nanos);
            trial.add(name + ", entries/s", entries / seconds);
            trial.add(name + ", entries per journal fsync", (double) entries / Math.max(1, frames));
            trial.add(name + ", fsyncs", (double) syncs);
            trial.add(name + ", bytes written per byte", (double) diskBytes / entryBytes);
        }
    }

    StoreLoad(Path directory, LogStoreSettings settings, int groups, int entryBytes) throws IOException {
        DataDirectory.format(io, directory, new DataDirectory.Identity("bench", 1, SELF.incarnation(), List.of()));
        store = JournaledLogStore.open(io, directory, settings);
        List<GroupDescriptor> descriptors = new ArrayList<>();
        for (int i = 0; i < groups; i++) {
            descriptors.add(new GroupDescriptor(
                    new RaftGroupId(i + 1), "bench", new UUID(2, 2), i, SELF, Configuration.ofVoters(List.of(SELF))));
        }
        for (GroupLog log : store.create(descriptors)) {
            log.recovered();
            logs.add((PartitionLog) log);
        }
        lastIndex = new long[groups];
        startedNanos = new long[groups];
        groupOfTicket = new int[groups];
        next = new Entry[groups];
        batch = batch(Math.max(BATCH_HEADER_BYTES, entryBytes - EntryFrame.HEADER_BYTES));
        writer = store.openWriter(new WriterListener() {
            @Override
            public void onDurable(long ticket) {
                durable.add(ticket);
            }

            @Override
            public void onStored(GroupLog log, long index) {}

            @Override
            public void onFailed(String cause) {
                throw new IllegalStateException(cause);
            }
        });
    }

    /** Builds a one-record batch with a valid header and checksum, and a meaningless payload. */
    private static ByteBuffer batch(int bytes) {
        ByteBuffer batch = ByteBuffer.allocate(bytes);
        batch.putInt(8, bytes - 12).put(16, (byte) 2).putLong(27, 1).putLong(35, 1);
        batch.putLong(43, -1).putShort(51, (short) -1).putInt(53, -1).putInt(57, 1);
        CRC32C crc = new CRC32C();
        crc.update(batch.slice(21, bytes - 21));
        return batch.putInt(17, (int) crc.getValue());
    }

    PartitionLog log(int group) {
        return logs.get(group);
    }

    private void prepare(int group) {
        long index = lastIndex[group] + 1;
        next[group] = EntryFrame.data(index, 1, index - 1, 1, index, 1, batch);
    }

    private void submit(int group, long nowNanos) {
        Entry entry = next[group];
        lastIndex[group]++;
        startedNanos[group] = nowNanos;
        groupOfTicket[(int) (seq % groupOfTicket.length)] = group;
        writer.append(logs.get(group), new Persist(++seq, 0, null, List.of(entry), List.of()));
    }

    void warmUp(Duration duration) throws InterruptedException {
        long runStartNanos = System.nanoTime();
        while (System.nanoTime() - runStartNanos < duration.toNanos()) {
            run(100L * logs.size());
        }
    }

    /** Runs until the given number of entries is durable. Must not be interrupted. */
    Result run(long entries) throws InterruptedException {
        Histogram nanos = new Histogram(3);
        long framesBefore = store.stats().frames();
        long syncsBefore = io.syncs.get();
        long bytesBefore = io.bytes.get();
        long runStartNanos = System.nanoTime();
        long submitted = 0;
        for (int group = 0; group < logs.size(); group++) {
            prepare(group);
        }
        for (int group = 0; group < logs.size() && submitted < entries; group++, submitted++) {
            submit(group, System.nanoTime());
        }
        long prepared = acknowledged;
        long done = 0;
        while (done < entries) {
            for (; prepared < seq; prepared++) {
                int group = groupOfTicket[(int) (prepared % groupOfTicket.length)];
                // As in a broker, the commit index advances after the next writes are submitted.
                logs.get(group).onCommitted(lastIndex[group] - 1);
                prepare(group);
            }
            long ticket = durable.take();
            long now = System.nanoTime();
            // Record equal latencies in bulk: recording each one would cost more than submitting the next write.
            long started = now;
            int count = 0;
            for (; acknowledged < ticket; acknowledged++, done++) {
                int group = groupOfTicket[(int) (acknowledged % groupOfTicket.length)];
                if (startedNanos[group] != started && count > 0) {
                    nanos.recordValueWithCount(now - started, count);
                    count = 0;
                }
                started = startedNanos[group];
                count++;
                if (submitted < entries) {
                    submit(group, now);
                    submitted++;
                }
            }
            nanos.recordValueWithCount(now - started, count);
        }
        double seconds = Await.secondsSince(runStartNanos);
        for (int group = 0; group < logs.size(); group++) {
            logs.get(group).onCommitted(lastIndex[group]);
        }
        awaitStored();
        long entryBytes = entries * (long) (EntryFrame.HEADER_BYTES + batch.capacity());
        return new Result(
                entries,
                seconds,
                store.stats().frames() - framesBefore,
                io.syncs.get() - syncsBefore,
                entryBytes,
                io.bytes.get() - bytesBefore,
                nanos);
    }

    /** Waits for the background preallocation of all journal files. */
    void awaitJournalFiles(int files) {
        Await.untilRemote("journal files", () -> store.stats().journalFiles() >= files);
    }

    /** If a checkpoint is near, triggers it and waits for it to finish. */
    void awaitCheckpoint() throws InterruptedException {
        long before = store.stats().checkpoints();
        if (store.stats().journalFill() < 0.3) {
            return;
        }
        while (store.stats().journalFill() < 0.5 && store.stats().checkpoints() == before) {
            run(1_000);
        }
        Await.untilRemote("a checkpoint", () -> store.stats().checkpoints() != before);
    }

    /** Waits until the segment writer has written all entries. */
    private void awaitStored() {
        for (int group = 0; group < logs.size(); group++) {
            while (logs.get(group).storedIndex() < lastIndex[group]) {
                Thread.onSpinWait();
            }
        }
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}

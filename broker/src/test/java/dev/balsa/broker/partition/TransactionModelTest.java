package dev.balsa.broker.partition;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.partition.fetch.ReadOutcome;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.partition.produce.CheckedBatch;
import dev.balsa.broker.partition.produce.WritePipeline;
import dev.balsa.broker.partition.state.MarkerPayload;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.FakeRegistrar;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs transactions against one replica while registrations and markers are delayed, reordered and duplicated, leaders
 * change, and the replica restarts. The coordinator's decisions determine what {@code read_committed} returns.
 */
class TransactionModelTest {
    private static final int PRODUCERS = 3;

    /** A transaction that is registered or decided. */
    private record Id(long producerId, int epoch) {}

    private final Map<Id, Boolean> decisions = new HashMap<>();
    private final Set<Id> registered = new LinkedHashSet<>();
    private final Map<Id, CompletableFuture<Void>> markers = new HashMap<>();
    private final List<Runnable> delayed = new ArrayList<>();
    private final int[] epochs = new int[PRODUCERS];
    private final int[] sequences = new int[PRODUCERS];
    private ReplicaFixture fixture = new ReplicaFixture();
    private int term = 1;

    static LongStream seeds() {
        return LongStream.range(0, 60);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void readsReturnExactlyTheCommittedTransactions(long seed) {
        Random random = new Random(seed);
        fixture.coordinator.responds = false;
        fixture.group.leadReady(term);
        for (int step = 0; step < 600; step++) {
            step(random);
            serveRegistrations(random);
            fixture.group.run();
        }
        for (int producer = 0; producer < PRODUCERS; producer++) {
            end(producer, false);
        }
        registered.forEach(this::sendMarker);
        fixture.group.commitAll();
        while (!delayed.isEmpty()) {
            delayed.removeLast().run();
            fixture.group.run();
        }
        fixture.group.commitAll();
        ReadOutcome.Found end = check(random, "seed " + seed);
        assertEquals(end.highWatermark(), end.lastStableOffset(), "a transaction hangs; seed " + seed);
    }

    private void step(Random random) {
        int producer = random.nextInt(PRODUCERS);
        switch (random.nextInt(20)) {
            case 0, 1, 2, 3, 4 -> {
                CheckedBatch batch = Batches.transactional(producer, epochs[producer], sequences[producer]++);
                fixture.submit(batch, Acks.QUORUM, new WritePipeline(), false);
                delayed.add(() -> fixture.submit(batch, Acks.QUORUM, new WritePipeline(), false));
            }
            case 5 -> fixture.produce(Batches.plain("plain"), Acks.QUORUM);
            case 6, 7 -> end(producer, random.nextBoolean());
            case 8, 9, 10, 11, 12, 13 -> {
                for (int i = 0; i < 2 && !delayed.isEmpty(); i++) {
                    delayed.remove(random.nextInt(delayed.size())).run();
                }
            }
            case 14, 15 -> {
                fixture.group.commitAll();
                check(random, "step");
            }
            case 16 -> {
                fixture.clock.advanceMs(600);
                fixture.group.tick(fixture.clock);
                registered.stream().filter(this::awaitsMarker).forEach(id -> delayed.add(() -> sendMarker(id)));
            }
            case 17 -> fixture.group.storeTo(Math.max(fixture.group.log().storedIndex(), commitIndex()));
            case 18 -> changeLeader(random);
            default -> {
                fixture.group.commitAll();
                long beforeOffset = random.nextLong(1 + fixture.replica.view().highWatermark() / 2);
                fixture.replica.deleteRecords(beforeOffset, _ -> {}, _ -> {});
            }
        }
    }

    private void changeLeader(Random random) {
        long commitIndex = commitIndex();
        fixture.group.follow(++term, null);
        fixture.group.truncateFrom(
                random.nextLong(commitIndex, fixture.group.entries().size() + 1) + 1);
        if (random.nextInt(3) == 0) {
            List<Entry> entries = fixture.group.entries();
            long startOffset = fixture.replica.view().logStartOffset();
            fixture = new ReplicaFixture(
                    PartitionSettings.DEFAULT, fixture.states, entries.subList(0, (int) commitIndex));
            fixture.group.log().startOffset(startOffset);
            fixture.group.receive(entries.subList((int) commitIndex, entries.size()));
            fixture.group.commitTo(commitIndex);
            fixture.coordinator.responds = false;
        }
        fixture.group.lead(++term);
    }

    private long commitIndex() {
        return fixture.group.status().commitIndex();
    }

    /** The coordinator decides at once; its response may be delayed. */
    private void serveRegistrations(Random random) {
        fixture.group.run();
        for (FakeRegistrar.Call call : fixture.coordinator.calls) {
            Id id = new Id(call.transaction().producerId(), call.transaction().producerEpoch());
            if (decisions.containsKey(id)) {
                call.reject(ErrorReason.TRANSACTION_ABORTED);
            } else if (registered.add(id) && random.nextInt(3) == 0) {
                delayed.add(call::accept);
            } else {
                call.accept();
            }
        }
        fixture.coordinator.calls.clear();
    }

    private void end(int producer, boolean isCommit) {
        Id id = new Id(producer, epochs[producer]++);
        sequences[producer] = 0;
        decisions.put(id, isCommit);
        if (registered.contains(id)) {
            delayed.add(() -> sendMarker(id));
            delayed.add(() -> sendMarker(id));
        }
    }

    private boolean awaitsMarker(Id id) {
        return decisions.containsKey(id)
                && (!markers.containsKey(id) || markers.get(id).isCompletedExceptionally());
    }

    private void sendMarker(Id id) {
        markers.put(id, fixture.mark(id.producerId(), id.epoch(), decisions.get(id)));
    }

    /** Reads from a random offset with random limits. The whole log must be committed. */
    private ReadOutcome.Found check(Random random, String where) {
        long startOffset = fixture.replica.view().logStartOffset();
        long highWatermark = fixture.replica.view().highWatermark();
        Set<Id> marked = new HashSet<>();
        List<RecordBatch> batches = new ArrayList<>();
        for (Entry entry : fixture.group.entries()) {
            TransactionMarker marker = MarkerPayload.decode(entry);
            if (marker != null) {
                marked.add(new Id(marker.producerId(), marker.producerEpoch()));
            } else if (entry.kind() == EntryKind.DATA) {
                batches.add(parse(EntryFrame.payload(entry)));
                assertFalse(marked.contains(id(batches.getLast())), "a batch follows its marker; " + where);
            }
        }
        long stableOffset = batches.stream()
                .filter(batch -> batch.isTransactional() && !marked.contains(id(batch)))
                .mapToLong(batch -> Math.max(startOffset, batch.baseOffset()))
                .findFirst()
                .orElse(highWatermark);
        long fromOffset = random.nextBoolean() ? startOffset : random.nextLong(startOffset, highWatermark + 1);
        List<Long> expected = batches.stream()
                .filter(batch -> batch.baseOffset() >= fromOffset && batch.baseOffset() < stableOffset)
                .filter(batch -> !batch.isTransactional() || decisions.get(id(batch)))
                .map(RecordBatch::baseOffset)
                .toList();

        List<Long> read = new ArrayList<>();
        long offset = fromOffset;
        ReadOutcome.Found found;
        do {
            found = fixture.readCommitted(offset, 1 << random.nextInt(14));
            assertEquals(stableOffset, found.lastStableOffset(), where);
            assertEquals(offset < stableOffset, found.nextOffset() > offset, where);
            found.batches().forEach(batch -> read.add(parse(batch).baseOffset()));
            offset = found.nextOffset();
        } while (offset < stableOffset);
        assertEquals(expected, read, where);
        assertEquals(Math.max(fromOffset, stableOffset), offset, where);
        return found;
    }

    private static Id id(RecordBatch batch) {
        return new Id(batch.producerId(), batch.producerEpoch());
    }

    private static RecordBatch parse(ByteBuffer bytes) {
        return assertDoesNotThrow(() -> RecordBatch.of(bytes));
    }
}

package dev.balsa.broker.partition.produce;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.partition.common.PartitionSettings;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.MemoryPartitionStates;
import dev.balsa.broker.testing.Produced;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.core.RejectReason;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Randomized test of one replica under rejections, leadership changes, truncations and restarts. Idempotent producers
 * retry or abandon batches and bump their epoch while delayed copies still arrive. The committed log must hold each
 * producer's epochs in order, and each sequence once, in order, without gaps and at the acknowledged offset.
 */
class ProducerDeduplicatorModelTest {
    private static final int STEPS = 500;
    private static final int PRODUCERS = 4;

    /** A producer with one batch in flight, which it retries until acknowledged or abandoned. */
    private static final class Producer {
        private final long id;
        private final List<CheckedBatch> abandoned = new ArrayList<>();
        private int epoch;
        private int sequence;
        private int records;
        private Produced pending = new Produced();
        private int batches;

        Producer(long id) {
            this.id = id;
        }
    }

    /** A producer's latest position in the log. */
    private record Position(int epoch, int nextSequence) {}

    private Random random = new Random(0);
    private ReplicaFixture fixture = new ReplicaFixture();
    private final Map<Long, List<long[]>> acknowledged = new HashMap<>();
    private int term = 1;
    private int duplicates;
    private int losses;
    private int fenced;

    @ParameterizedTest
    @ValueSource(longs = {11, 12, 13, 14, 15, 16, 17, 18, 19, 20})
    void everySequenceIsWrittenOnce(long seed) {
        random = new Random(seed);
        List<Producer> producers = new ArrayList<>();
        for (int i = 0; i < PRODUCERS; i++) {
            producers.add(new Producer(100 + i));
        }
        fixture.group.leadReady(term);
        producers.forEach(this::sendNext);
        for (int step = 0; step < STEPS; step++) {
            step(producers);
            producers.forEach(this::advance);
            if (step % 10 == 9) {
                checkLog("seed " + seed + ", step " + step);
            }
        }
        assertTrue(
                duplicates > 2 && losses > 5 && fenced > 5,
                "seed " + seed + " has insufficient coverage: " + duplicates + ", " + losses + ", " + fenced);
        assertTrue(
                producers.stream().allMatch(producer -> producer.batches > 20), "seed " + seed + " made no progress");
    }

    private void step(List<Producer> producers) {
        switch (random.nextInt(14)) {
            case 0 -> loseLeadership();
            case 1 -> restart();
            case 2 -> fixture.group.rejectProposals(random.nextBoolean() ? RejectReason.OVERLOADED : null);
            case 3 -> retryBlindly(producers.get(random.nextInt(producers.size())));
            case 4 -> {
                fixture.clock.advanceMs(400);
                fixture.group.tick(fixture.clock);
            }
            case 5, 6, 7 -> fixture.group.durableAll();
            case 8 -> abandon(producers.get(random.nextInt(producers.size())));
            case 9 -> arriveLate(producers.get(random.nextInt(producers.size())));
            default -> {
                long committed = fixture.group.status().commitIndex();
                long last = fixture.group.entries().size();
                fixture.group.commitTo(committed + random.nextLong(last - committed + 1));
            }
        }
    }

    /** Resends a batch that is still in flight, as after a broken connection. */
    private void retryBlindly(Producer producer) {
        fixture.produce(batch(producer), Acks.QUORUM);
    }

    private void abandon(Producer producer) {
        producer.abandoned.add(batch(producer));
        producer.epoch++;
        producer.sequence = 0;
        sendNext(producer);
    }

    /** Delivers a delayed copy of every abandoned batch. */
    private void arriveLate(Producer producer) {
        for (CheckedBatch late : producer.abandoned) {
            Produced result = fixture.produce(late, Acks.QUORUM);
            fenced += result.isDone()
                            && result.get() instanceof ProduceOutcome.Rejected(var failure)
                            && failure.reason() == ErrorReason.PRODUCER_FENCED
                    ? 1
                    : 0;
        }
    }

    private void loseLeadership() {
        losses++;
        long committed = fixture.group.status().commitIndex();
        fixture.group.follow(++term, 2);
        if (random.nextBoolean()) {
            fixture.group.truncateFrom(committed + 1 + random.nextInt(3));
        }
        fixture.group.rejectProposals(null);
        fixture.group.lead(++term);
    }

    /** Restarts with all committed entries and a random prefix of the uncommitted tail. */
    private void restart() {
        List<Entry> all = fixture.group.entries();
        int committed = (int) fixture.group.status().commitIndex();
        int stored = random.nextInt(committed + 1);
        int kept = committed + random.nextInt(all.size() - committed + 1);
        MemoryPartitionStates states = fixture.states;
        fixture.group.follow(++term, null);
        ReplicaFixture next = new ReplicaFixture(PartitionSettings.DEFAULT, states, all.subList(0, stored));
        next.group.receive(all.subList(stored, kept));
        next.clock.advanceMs(random.nextInt(1_000));
        fixture = next;
        fixture.group.lead(++term);
        fixture.group.commitTo(committed);
    }

    private void advance(Producer producer) {
        if (!producer.pending.isDone()) {
            return;
        }
        switch (producer.pending.get()) {
            case ProduceOutcome.Appended appended -> {
                duplicates += appended.duplicate() ? 1 : 0;
                acknowledged
                        .computeIfAbsent(producer.id, ignored -> new ArrayList<>())
                        .add(new long[] {producer.epoch, producer.sequence, appended.baseOffset()});
                producer.sequence = ProducerStamp.sequenceAfter(producer.sequence, producer.records);
                producer.batches++;
                sendNext(producer);
            }
            case ProduceOutcome.Rejected(var failure) -> {
                assertTrue(
                        switch (failure.reason()) {
                            case LEADERSHIP_LOST, COMMIT_TIMEOUT, THROTTLED, NO_LEADER, NOT_LEADER -> true;
                            default -> false;
                        },
                        () -> "producer " + producer.id + " had a valid batch rejected: " + failure);
                producer.pending = fixture.produce(batch(producer), Acks.QUORUM);
            }
        }
    }

    private void sendNext(Producer producer) {
        producer.records = 1 + random.nextInt(3);
        producer.pending = fixture.produce(batch(producer), Acks.QUORUM);
    }

    private static CheckedBatch batch(Producer producer) {
        return Batches.of(producer.id, producer.epoch, producer.sequence, producer.records);
    }

    private void checkLog(String where) {
        Map<Long, Position> producers = new HashMap<>();
        Map<String, Long> offsets = new HashMap<>();
        long committed = fixture.group.status().commitIndex();
        for (Entry entry : fixture.group.entries()) {
            if (entry.kind() != EntryKind.DATA) {
                continue;
            }
            RecordBatch batch = view(entry);
            int epoch = batch.producerEpoch();
            Position position = producers.getOrDefault(batch.producerId(), new Position(epoch, 0));
            assertTrue(
                    epoch >= position.epoch(),
                    () -> where + ": " + entry + " of producer " + batch.producerId() + " and epoch " + epoch
                            + " follows epoch " + position.epoch());
            assertEquals(
                    epoch == position.epoch() ? position.nextSequence() : 0,
                    batch.baseSequence(),
                    () -> where + ": " + entry + " of producer " + batch.producerId());
            producers.put(
                    batch.producerId(), new Position(epoch, ProducerStamp.sequenceAfter(batch.lastSequence(), 1)));
            if (entry.index() <= committed) {
                offsets.put(
                        batch.producerId() + "/" + epoch + "/" + batch.baseSequence(), EntryFrame.baseOffset(entry));
            }
        }
        acknowledged.forEach((producerId, acks) -> acks.forEach(ack -> assertEquals(
                ack[2],
                offsets.get(producerId + "/" + ack[0] + "/" + ack[1]),
                () -> where + ": acknowledged batch " + ack[1] + " of epoch " + ack[0])));
    }

    private static RecordBatch view(Entry entry) {
        try {
            return RecordBatch.of(EntryFrame.payload(entry));
        } catch (InvalidBatchException e) {
            throw new AssertionError(e);
        }
    }
}

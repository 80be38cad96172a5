package dev.balsa.broker.queue.leader;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.broker.partition.produce.Acks;
import dev.balsa.broker.testing.Batches;
import dev.balsa.broker.testing.ReplicaFixture;
import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.common.record.RecordReader;
import dev.balsa.testing.Copy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/** A leader with one queue, whose commits, reads and dead letters the test drives. */
final class QueueFixture {
    static final long ID = 7;
    static final int LOCK_MS = 2_000;
    static final QueuePolicy UNORDERED = new QueuePolicy(
            ID,
            "workers",
            /* originId= */ new UUID(6, 6),
            /* startOffset= */ 0,
            /* isKeyOrdered= */ false,
            Isolation.READ_COMMITTED,
            LOCK_MS,
            /* deliveryLimit= */ 4,
            /* maxLocks= */ 20_000,
            /* backoffMs= */ 100,
            /* maxBackoffMs= */ 300,
            "dead");
    static final QueuePolicy ORDERED =
            Copy.of(UNORDERED).with(QueuePolicy::isKeyOrdered, true).build();

    record Receipt(long offset, int count, long id) {
        QueueAck ack(QueueAck.Type type, long delayMs) {
            return new QueueAck(offset, offset, id, type, delayMs, "cause " + offset);
        }
    }

    record Attempt(DeadLetter deadLetter, CompletableFuture<Void> done) {}

    final ReplicaFixture replica = new ReplicaFixture();
    final PartitionQueues queues = PartitionQueues.of(replica.replica);
    final List<Attempt> attempts = new ArrayList<>();
    private int term = 1;

    QueueFixture(QueuePolicy policy) {
        replica.deadLetters = deadLetter -> {
            attempts.add(new Attempt(deadLetter, new CompletableFuture<>()));
            return attempts.getLast().done();
        };
        replica.group.confirmsReads(true);
        replica.group.leadReady(term);
        configure(policy);
    }

    void configure(QueuePolicy... policies) {
        replica.queues = List.of(policies);
        queues.onMetadataChanged();
        settle();
    }

    /** Appends a batch with one record per character, which is its key; {@code -} stands for no key. */
    void produce(String keys) {
        produce(keys, CompressionType.NONE);
    }

    void produce(String keys, CompressionType compression) {
        RecordBatchBuilder builder = new RecordBatchBuilder(1_024);
        keys.chars()
                .forEach(key -> builder.append(
                        Batches.TIME_MS,
                        key == '-' ? null : ByteBuffer.wrap(new byte[] {(byte) key}),
                        ByteBuffer.allocate(50),
                        List.of()));
        try {
            if (compression != CompressionType.NONE) {
                builder.compress(
                        Compressors.of(compression, CompressionLevels.DEFAULT).orElseThrow());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        replica.produce(Batches.checked(builder.build(ProducerStamp.NONE)), Acks.QUORUM);
        settle();
    }

    void deleteBefore(long offset) {
        replica.replica.deleteRecords(offset, _ -> {}, failure -> {
            throw new AssertionError(failure);
        });
        settle();
    }

    long lastIndex() {
        return replica.group.status().lastIndex();
    }

    /** Commits, but leaves cold reads pending. */
    void commit() {
        replica.group.run();
        while (replica.group.status().commitIndex() < lastIndex()) {
            replica.group.commitAll();
        }
    }

    void settle() {
        do {
            replica.runColdReads();
            commit();
        } while (!replica.coldReads.isEmpty());
    }

    /** Ticks as rarely as the host of a quiescent group does. */
    void advanceMs(long ms) {
        replica.group.tickIfDue(replica.clock);
        replica.clock.advanceMs(ms);
        replica.group.tickIfDue(replica.clock);
        settle();
    }

    /** Loses the uncommitted entries and everything that only the leader knew. */
    void failOver() {
        replica.group.follow(++term, 2);
        replica.group.truncateFrom(replica.group.status().commitIndex() + 1);
        replica.group.leadReady(++term);
        settle();
    }

    <T> T await(CompletableFuture<T> call) {
        settle();
        return call.resultNow();
    }

    Failure failure(CompletableFuture<?> call) {
        settle();
        return assertInstanceOf(FailureException.class, call.exceptionNow()).failure();
    }

    CompletableFuture<QueueResult> start(String holder, int maxRecords, QueueAck... acks) {
        return queues.acknowledgeAndAcquire(new QueueRequest(
                ID,
                QueueRequest.Caller.of(holder),
                List.of(acks),
                maxRecords,
                1 << 20,
                QueueRequest.Mode.RECORD_LIMIT));
    }

    List<Receipt> receive(int maxRecords) {
        return receipts(await(start("", maxRecords)));
    }

    QueueResult receive(QueueRequest.Caller caller, int maxRecords) {
        return receive(ID, caller, maxRecords);
    }

    QueueResult receive(long queueId, QueueRequest.Caller caller, int maxRecords) {
        return await(queues.acknowledgeAndAcquire(
                new QueueRequest(queueId, caller, List.of(), maxRecords, 8 << 20, QueueRequest.Mode.RECORD_LIMIT)));
    }

    /** Returns "ok", or the state that makes the receipt stale. */
    String ack(Receipt receipt, QueueAck.Type type) {
        return ack("", receipt.ack(type, QueueAck.BACKOFF));
    }

    String ack(String holder, QueueAck ack) {
        Failure failure = await(start(holder, 0, ack)).ackFailures().get(0);
        return failure == null
                ? "ok"
                : Objects.requireNonNull(failure.metadata().get("state"));
    }

    QueueStats stats() {
        return await(queues.describe(ID));
    }

    /** Also checks that the batches hold exactly the acquired records. */
    static List<Receipt> receipts(QueueResult result) {
        List<Receipt> receipts = result.acquired().stream()
                .flatMap(range -> LongStream.rangeClosed(range.firstOffset(), range.lastOffset())
                        .mapToObj(offset -> new Receipt(offset, range.deliveryCount(), range.acquisitionId())))
                .toList();
        List<Long> stored = new ArrayList<>();
        for (ByteBuffer bytes : result.batches()) {
            try (RecordReader reader = RecordBatch.of(bytes).records(new Decompressor(), 1 << 20)) {
                RecordBatch.of(bytes).verifyChecksum();
                while (reader.hasNext()) {
                    stored.add(reader.next().offset());
                }
            } catch (InvalidBatchException e) {
                throw new AssertionError(e);
            }
        }
        assertEquals(stored, offsets(receipts));
        assertEquals(stored.stream().sorted().toList(), stored);
        return receipts;
    }

    static List<Long> offsets(List<Receipt> receipts) {
        return receipts.stream().map(Receipt::offset).toList();
    }
}

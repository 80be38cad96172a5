package dev.balsa.chaos.simulated;

import com.google.protobuf.ByteString;
import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Invariant;
import dev.balsa.chaos.workload.RecordValue;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProducerSequence;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The batches and transactions of the {@link ShortExpiryWorkload}. Checks what read_committed returns of the records
 * that remain; the {@link RetentionOracle} checks which ones do.
 */
final class ExpiringRecords {
    private static final Invariant INVARIANT = Invariant.EXPIRING_TRANSACTIONS;
    private static final int TIMEOUT_MS = 1_000;

    /** The outcome of a transaction, as far as its producer or a reader knows. An open one is not committed. */
    enum Outcome {
        NOT_COMMITTED,
        UNKNOWN,
        COMMITTED
    }

    static final class Transaction {
        private final String id;
        private final long beganMs;
        private Outcome outcome = Outcome.NOT_COMMITTED;

        /** When a read first passed one of its records, which shows that the partition has the marker. */
        private long settledMs = Long.MAX_VALUE;

        private Transaction(String id, long beganMs) {
            this.id = id;
            this.beganMs = beganMs;
        }

        long beganMs() {
            return beganMs;
        }

        @Override
        public String toString() {
            return "the transaction that " + id + " began at " + beganMs + " ms";
        }
    }

    /** @param values consecutive, and unique in the topic */
    record Batch(
            ProduceRequest request,
            List<Long> values,
            long invokedMs,
            @Nullable Transaction transaction) {
        int size() {
            return values.size();
        }
    }

    private final WorkloadContext topic;
    private final RetentionOracle retention;
    private final ExpiryOracle expiry;
    private final LongSupplier nowMs;

    /** The batch of each value, which is its index. */
    private final List<Batch> batches = new ArrayList<>();

    /** The batches without an acknowledgement, by their first values. */
    private final Map<Long, RetentionOracle.Write> unacknowledged = new HashMap<>();

    /** The values that were acknowledged or read, by offset. */
    private final NavigableMap<Long, Long> values = new TreeMap<>();

    private final Set<Long> located = new HashSet<>();

    ExpiringRecords(WorkloadContext topic, RetentionOracle retention, ExpiryOracle expiry, LongSupplier nowMs) {
        this.topic = topic;
        this.retention = retention;
        this.expiry = expiry;
        this.nowMs = nowMs;
    }

    Transaction begin(String transactionalId) {
        return new Transaction(transactionalId, nowMs.getAsLong());
    }

    Batch newBatch(ProducerSequence producer, int size, @Nullable Transaction transaction) {
        long[] numbers =
                LongStream.range(batches.size(), (long) batches.size() + size).toArray();
        ProduceRequest.Builder request = ProduceRequest.newBuilder()
                .setTransactionalId(transaction == null ? "" : transaction.id)
                .setTimeoutMs(TIMEOUT_MS);
        PartitionWrite.Builder write = request.addWritesBuilder().setProducer(producer);
        write.getTargetBuilder().setTopic(topic.topic());
        for (long number : numbers) {
            write.getRecordsBuilder().addRecordsBuilder().setValue(ByteString.copyFrom(RecordValue.encode(number)));
        }
        Batch batch =
                new Batch(request.build(), Arrays.stream(numbers).boxed().toList(), nowMs.getAsLong(), transaction);
        batches.addAll(Collections.nCopies(size, batch));
        unacknowledged.put(numbers[0], retention.onWriteInvoked("", numbers));
        return batch;
    }

    void onAcknowledged(Batch batch, long baseOffset) {
        RetentionOracle.Write write = unacknowledged.remove(batch.values().getFirst());
        if (write != null) {
            retention.onWriteAcknowledged(write, baseOffset);
        }
        for (int i = 0; i < batch.size(); i++) {
            locate(batch.values().get(i), baseOffset + i);
        }
    }

    /** A partition that has forgotten a producer accepts sequence 0 again, and no other. */
    private void locate(long value, long offset) {
        if (topic.rollbacks().isActive()) {
            return;
        }
        Long known = values.put(offset, value);
        if (known != null && known != value) {
            throw INVARIANT.violation("Offset " + offset + " has the values " + known + " and " + value);
        }
        if (known == null && !located.add(value)) {
            Batch batch = batches.get((int) value);
            String what = "Value " + value + " was written again at offset " + offset;
            if (batch.transaction() != null
                    || batch.request().getWrites(0).getProducer().getBaseSequence() != 0) {
                throw INVARIANT.violation(what);
            }
            expiry.onProducerExpired(what, batch.invokedMs());
            topic.coverage().count(Allowance.DUPLICATE_AFTER_EXPIRY);
            // The copy counts toward the size of the log.
            retention.onWriteInvoked("", new long[] {value});
        }
    }

    void setOutcome(Transaction transaction, Outcome outcome) {
        if (transaction.outcome == Outcome.COMMITTED && outcome == Outcome.NOT_COMMITTED) {
            failUnlessTorn(transaction, "was read, and then aborted");
        }
        transaction.outcome = outcome;
    }

    /** Reports that the partition has rejected the sequence of a batch. */
    void onSequenceLost(Transaction transaction) {
        failUnlessTorn(transaction, "was open when the partition forgot its producer");
    }

    void onCommittedRead(long fromOffset, FetchedData data) {
        Set<Long> returned = new HashSet<>();
        for (dev.balsa.proto.v1.Record record : data.getRecords().getRecordsList()) {
            long value = RecordValue.decode(record.getValue().toByteArray());
            if (value < 0 || value >= batches.size()) {
                throw INVARIANT.violation("No producer has written the record at offset " + record.getOffset());
            }
            returned.add(record.getOffset());
            locate(value, record.getOffset());
            Transaction transaction = batches.get((int) value).transaction();
            if (transaction != null && transaction.outcome == Outcome.NOT_COMMITTED) {
                failUnlessTorn(
                        transaction, "is aborted or open, but read_committed returned offset " + record.getOffset());
            } else if (transaction != null) {
                transaction.outcome = Outcome.COMMITTED;
            }
        }
        values.subMap(fromOffset, Math.max(fromOffset, data.getNextOffset())).forEach((offset, value) -> {
            topic.coverage().count(INVARIANT);
            Transaction transaction = batches.get(value.intValue()).transaction();
            if (!returned.contains(offset) && transaction == null) {
                throw INVARIANT.violation("read_committed skipped offset " + offset + ", which is in no transaction");
            }
            if (!returned.contains(offset) && transaction != null && transaction.outcome == Outcome.COMMITTED) {
                failUnlessTorn(transaction, "is committed, but read_committed skipped offset " + offset);
            }
            if (transaction != null) {
                transaction.settledMs = Math.min(transaction.settledMs, nowMs.getAsLong());
            }
        });
    }

    private void failUnlessTorn(Transaction transaction, String what) {
        boolean mayBeTorn = topic.rollbacks().overlaps(transaction.beganMs, transaction.settledMs);
        if (!topic.coverage().allows(Allowance.TORN_BY_ROLLBACK, mayBeTorn)) {
            throw INVARIANT.violation("In " + topic.topic() + ", " + transaction + " " + what);
        }
    }
}

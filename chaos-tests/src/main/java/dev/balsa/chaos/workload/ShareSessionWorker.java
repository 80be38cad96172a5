package dev.balsa.chaos.workload;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Result;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.queue.api.ShareFetchApi;
import dev.balsa.broker.queue.api.ShareFetchApi.Bounds;
import dev.balsa.broker.queue.api.ShareFetchApi.Outcome;
import dev.balsa.broker.queue.api.ShareFetchApi.Partition;
import dev.balsa.broker.queue.leader.AcquiredRange;
import dev.balsa.broker.queue.leader.QueueAck;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.proto.v1.AcknowledgeType;
import dev.balsa.proto.v1.Acknowledgement;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.Record;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Consumes a queue through a share session at one broker at a time. It closes sessions, drops connections during
 * requests, and opens sessions again. Like Kafka's consumer, it discards its records after an error, so each
 * acknowledgement belongs to a known delivery, as if the member id were its receipt.
 */
final class ShareSessionWorker extends RawQueueConsumer {
    private final List<Partition> partitions;
    private final IntFunction<ShareConnection> connect;
    private final Map<QueueAttempt.Position, QueueAttempt> held = new TreeMap<>();
    private final Set<QueueAttempt> processed = new LinkedHashSet<>();
    private final Set<QueueAttempt> poisoned = new LinkedHashSet<>();
    private final List<QueueAttempt> deliveredToMember = new ArrayList<>();
    private final Set<Partition> failed = new LinkedHashSet<>();
    private ShareConnection connection;
    private int broker;
    private int epoch = ShareFetchApi.OPEN;
    private int closedSessions;

    /** @param connect takes the index of a broker */
    ShareSessionWorker(
            ClientProcess process,
            QueueLoad load,
            QueueLedger ledger,
            UUID topicId,
            IntFunction<ShareConnection> connect) {
        super(process, load, ledger);
        this.partitions = IntStream.range(0, queue.partitions().size())
                .mapToObj(index -> new Partition(topicId, index))
                .toList();
        this.connect = connect;
        this.connection = connect.apply(broker);
    }

    @Override
    public void act() {
        if (epoch != ShareFetchApi.OPEN && random.chance(0.05)) {
            epoch = ShareFetchApi.CLOSE;
            deliveredToMember.forEach(attempt -> attempt.mayUnlockFrom(process.nowMs()));
            deliveredToMember.clear();
        }
        new Exchange().send();
    }

    private String member() {
        return process.number() + "-" + closedSessions;
    }

    private void reconnect(boolean moves) {
        if (epoch == ShareFetchApi.CLOSE) {
            closedSessions++;
        }
        if (!queue.isOrdered()) {
            deliveredToMember.forEach(attempt -> attempt.mayUnlockFrom(process.nowMs()));
        }
        connection.close();
        broker = moves ? (broker + 1) % process.brokerCount() : broker;
        connection = connect.apply(broker);
        epoch = ShareFetchApi.OPEN;
        held.clear();
        processed.clear();
        poisoned.clear();
        failed.clear();
    }

    private Bounds drawBounds() {
        return epoch == ShareFetchApi.CLOSE || random.chance(0.15)
                ? Bounds.NONE
                : new Bounds(
                        random.pick(List.of(1, 3, 10, 200)),
                        random.pick(List.of(1, 500, 1 << 20)),
                        random.pick(List.of(0, 300, 1_000)),
                        random.chance(0.5));
    }

    private QueueAck.Type decide(QueueAttempt attempt) {
        var type = poisoned.remove(attempt)
                ? AcknowledgeType.ACKNOWLEDGE_TYPE_RELEASE
                : RawQueueWorker.draw(random, attempt);
        attempt.onDecided(Acknowledgement.newBuilder().setType(type), process.nowMs());
        held.remove(attempt.position());
        return switch (type) {
            case ACKNOWLEDGE_TYPE_RELEASE -> QueueAck.Type.RELEASE;
            case ACKNOWLEDGE_TYPE_REJECT -> QueueAck.Type.REJECT;
            default -> QueueAck.Type.ACCEPT;
        };
    }

    private Map<Long, Record> decode(Outcome outcome) {
        Map<Long, Record> records = new TreeMap<>();
        try {
            for (ByteBuffer bytes : outcome.batches()) {
                RecordBatch batch = RecordBatch.of(bytes);
                RecordReader reader = batch.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES);
                while (reader.hasNext()) {
                    Record record = CommonMessages.toWire(reader.next(), batch);
                    records.put(record.getOffset(), record);
                }
            }
        } catch (InvalidBatchException e) {
            report("wrong record: " + e);
        }
        return records;
    }

    /** One request and its response. */
    private final class Exchange {
        private final long invokedMs = process.nowMs();
        private final Bounds bounds = drawBounds();
        private final List<QueueAttempt> acknowledged = new ArrayList<>();
        private final List<QueueAttempt> delivered = new ArrayList<>();
        private boolean isOver;

        void send() {
            List<Partition> added = epoch == ShareFetchApi.OPEN ? partitions : List.of();
            connection.send(
                    new ShareFetchApi.Request(
                            queue.group(), member(), epoch, added, List.copyOf(failed), acks(), bounds),
                    result -> end(() -> result.match(this::onResponse, this::onFailure)));
            boolean timesOutEarly = random.chance(0.06);
            process.schedule(
                    timesOutEarly ? random.between(0, 4) : bounds.maxWaitMs() + random.between(100, TIMEOUT_MS),
                    () -> end(() -> {
                        onLost();
                        reconnect(!timesOutEarly);
                    }));
        }

        private Map<Partition, Result<List<QueueAck>>> acks() {
            Map<Partition, List<QueueAck>> acks = new LinkedHashMap<>();
            boolean renews = random.chance(0.1);
            for (QueueAttempt attempt : List.copyOf(held.values())) {
                boolean isProcessed = processed.remove(attempt);
                if (isProcessed || renews) {
                    long offset = attempt.position().offset();
                    acks.computeIfAbsent(partitions.get(attempt.position().partition()), _ -> new ArrayList<>())
                            .add(QueueAck.byHolder(
                                    offset, offset, isProcessed ? decide(attempt) : QueueAck.Type.RENEW));
                    acknowledged.add(attempt);
                }
            }
            Map<Partition, Result<List<QueueAck>>> valid = new LinkedHashMap<>();
            acks.forEach((partition, list) -> valid.put(partition, new Result.Ok<>(list)));
            return valid;
        }

        private void end(Runnable action) {
            if (!isOver) {
                isOver = true;
                action.run();
                endIteration();
            }
        }

        /** The broker may serve the request until it notices that the connection is closed. */
        private void onLost() {
            ledger.onSessionLost(invokedMs, process.nowMs() + ShareConnection.MAX_CLOSE_DELAY_MS);
        }

        private void onFailure(Failure failure) {
            onLost();
            if (!failure.reason().isRetriable() || failure.reason() == ErrorReason.FETCH_SESSION_NOT_FOUND) {
                report("share session: epoch " + epoch + " of " + member() + " failed with " + failure);
            }
            reconnect(true);
        }

        private void onResponse(ShareFetchApi.Response response) {
            for (Outcome outcome : response.outcomes()) {
                int partition = outcome.partition().index();
                onAcknowledged(outcome);
                if (outcome.fetchFailure() != null) {
                    onLost();
                    failed.add(outcome.partition());
                    held.keySet().removeIf(position -> position.partition() == partition);
                }
                onAcquired(outcome);
            }
            if (bounds.isRecordLimit() && delivered.size() > bounds.maxRecords()) {
                report("share session: " + delivered.size() + " records exceed " + bounds);
            }
            if (isPoisoned(delivered)) {
                poisoned.addAll(delivered);
            }
            writeResult(
                    delivered,
                    () -> delivered.forEach(attempt -> process.schedule(
                            random.chance(0.1) ? random.between(1, QueueLoad.LOCK_MS * 5 / 4) : 0,
                            () -> processed.add(attempt))));
            if (epoch == ShareFetchApi.CLOSE || failed.size() == partitions.size()) {
                reconnect(true);
            } else {
                epoch++;
            }
        }

        /** A failure does not tell which of several acknowledgements it belongs to. */
        private void onAcknowledged(Outcome outcome) {
            Failure failure = outcome.ackFailure();
            List<QueueAttempt> attempts = acknowledged.stream()
                    .filter(attempt -> attempt.position().partition()
                            == outcome.partition().index())
                    .toList();
            for (QueueAttempt attempt : attempts) {
                if (failure != null) {
                    held.remove(attempt.position());
                    if (attempts.size() == 1 && failure.reason() == ErrorReason.STALE_RECEIPT) {
                        attempt.onReceiptRejected(process.nowMs());
                    }
                } else if (attempt.decidedMs() == QueueAttempt.NEVER) {
                    attempt.onRenewed(invokedMs);
                } else {
                    attempt.onConfirmed(process.nowMs());
                }
            }
        }

        private void onAcquired(Outcome outcome) {
            Map<Long, Record> records = decode(outcome);
            var delivery = Delivery.newBuilder()
                    .setReceipt(member())
                    .setPartition(outcome.partition().index());
            for (AcquiredRange range : outcome.acquired()) {
                for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
                    Record record = records.remove(offset);
                    if (record == null) {
                        report("wrong record: a response lacks offset " + offset + " of " + range);
                    } else {
                        onDelivered(delivery.setRecord(record)
                                .setDeliveryCount(range.deliveryCount())
                                .build());
                    }
                }
            }
            if (!records.isEmpty()) {
                report("wrong record: a response has the offsets " + records.keySet() + " besides "
                        + outcome.acquired());
            }
        }

        private void onDelivered(Delivery delivery) {
            QueueAttempt attempt = ledger.onDelivered(delivery, invokedMs, process.nowMs());
            if (!queue.isOrdered()) {
                ledger.onSessionLock(attempt);
            }
            held.put(attempt.position(), attempt);
            delivered.add(attempt);
            deliveredToMember.add(attempt);
            load.coverage.count(Coverage.Event.KAFKA_DELIVERIES);
        }
    }
}

package dev.balsa.broker.queue.api;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.partition.PartitionReplica;
import dev.balsa.broker.queue.leader.AcquiredRange;
import dev.balsa.broker.queue.leader.PartitionQueues;
import dev.balsa.broker.queue.leader.QueueRequest;
import dev.balsa.broker.queue.leader.QueueResult;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.proto.v1.ReceiveResponse;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One queue in a partition that this broker leads. */
record PartitionSource(DeliveryDependencies shared, long queueId, Receipts receipts, PartitionReplica replica)
        implements Dispatcher.Source {
    /** Up to this size, handling a response costs an event loop less than passing it to another thread. */
    static final int MAX_INLINE_BYTES = 32 << 10;

    /** A header takes about 100 bytes of heap until the response is serialized, however small it is. */
    private static final int MAX_HEADERS = 100_000;

    /** The receipt and the other fields that a response adds to a record. */
    private static final int DELIVERY_BYTES = 80;

    @Override
    public CompletableFuture<ReceiveResponse> acquire(Demand demand) {
        StateQuota quota = StateQuota.of(shared.quotas(), demand.context());
        if (quota.meter().delayNanos() > 0) {
            return Futures.failed(quota.exceeded());
        }
        var request = new QueueRequest(
                queueId,
                quota.caller("", demand.isConcurrent()),
                List.of(),
                demand.maxRecords(),
                demand.maxBytes(),
                QueueRequest.Mode.UNCOMPRESSED);
        return PartitionQueues.of(replica)
                .acknowledgeAndAcquire(request)
                .thenCompose(result -> respond(result, demand));
    }

    private CompletableFuture<ReceiveResponse> respond(QueueResult result, Demand demand) {
        MemoryAccount memory = demand.context().memory();
        if (result.acquired().isEmpty()) {
            return result.acquireFailure() == null
                    ? CompletableFuture.completedFuture(ReceiveResponse.getDefaultInstance())
                    : Futures.failed(result.acquireFailure());
        }
        long sizeBytes = 0;
        for (ByteBuffer batch : result.batches()) {
            sizeBytes += batch.remaining();
        }
        for (AcquiredRange range : result.acquired()) {
            sizeBytes += DELIVERY_BYTES * (range.lastOffset() - range.firstOffset() + 1);
        }
        if (!memory.growResponseTo(sizeBytes)) {
            undoFrom(0, result);
            return Futures.failed(FetchApi.responseMemoryExhausted());
        }
        shared.router().observer().onFetched(replica.partition().topic(), result.batches());
        return CompletableFuture.supplyAsync(
                () -> decode(
                        result, demand.isConcurrent() && result.attempt() == QueueResult.Attempt.LAST_AFTER_EXPIRY),
                sizeBytes <= MAX_INLINE_BYTES
                        ? Runnable::run
                        : shared.responses().forConnectionOf(memory));
    }

    private ReceiveResponse decode(QueueResult result, boolean runsAlone) {
        ReceiveResponse.Builder response = ReceiveResponse.newBuilder().setLockMs(result.lockMs());
        int partition = replica.partition().partition();
        Iterator<AcquiredRange> ranges = result.acquired().iterator();
        AcquiredRange range = ranges.next();
        int headers = 0;
        try {
            for (ByteBuffer bytes : result.batches()) {
                RecordBatch batch = RecordBatch.of(bytes);
                RecordReader reader = batch.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES);
                while (reader.hasNext()) {
                    BatchRecord record = reader.next();
                    if (headers >= MAX_HEADERS) {
                        undoFrom(record.offset(), result);
                        return response.build();
                    }
                    headers += record.headers().size();
                    range = record.offset() > range.lastOffset() ? ranges.next() : range;
                    response.addDeliveries(Delivery.newBuilder()
                            .setReceipt(receipts.encode(
                                    new Receipts.Receipt(queueId, partition, record.offset(), range.acquisitionId())))
                            .setPartition(partition)
                            .setRecord(CommonMessages.toWire(record, batch))
                            .setDeliveryCount(range.deliveryCount())
                            .setRunAlone(runsAlone));
                }
            }
        } catch (InvalidBatchException e) {
            throw new IllegalStateException("cannot parse a committed batch of " + replica.partition(), e);
        }
        return response.build();
    }

    private void undoFrom(long offset, QueueResult result) {
        List<AcquiredRange> rest = result.acquired().stream()
                .filter(range -> range.lastOffset() >= offset)
                .map(range -> new AcquiredRange(
                        Math.max(offset, range.firstOffset()),
                        range.lastOffset(),
                        range.deliveryCount(),
                        range.acquisitionId()))
                .toList();
        var _ = PartitionQueues.of(replica).undo(queueId, rest);
    }

    @Override
    public CompletableFuture<?> watch() {
        return PartitionQueues.of(replica).watch(queueId, 1);
    }

    @Override
    public CompletableFuture<?> probe(CompletableFuture<?> suspect) {
        return suspect.handle((_, _) -> true);
    }
}

package dev.balsa.console;

import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.api.fetch.FetchedRecords;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.partition.fetch.Isolation;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import java.nio.ByteBuffer;
import java.util.List;

/** Reads one partition, which this broker must lead, for one request. */
final class PartitionReader {
    private static final int FETCH_BYTES = 1 << 20;

    /** Receives records whose buffers are valid only during the call. Returns whether to continue. */
    interface Visitor {
        boolean visit(BatchRecord record, RecordBatch batch) throws FailureException;
    }

    /** @param nextOffset follows the visited records and any aborted ones that the read has passed */
    record Position(long nextOffset, long logStartOffset, long lastStableOffset, long highWatermark) {}

    private final Call call;
    private final PartitionId partition;
    private final Isolation isolation;

    /** Takes the parameters {@code topic}, {@code partition} and {@code isolation}. */
    PartitionReader(Call call) throws FailureException {
        this.call = call;
        partition = call.query().partition();
        isolation = switch (call.query().text("isolation", "read_uncommitted")) {
            case "read_uncommitted" -> Isolation.READ_UNCOMMITTED;
            case "read_committed" -> Isolation.READ_COMMITTED;
            default -> throw Query.invalid("isolation must be read_uncommitted or read_committed");
        };
    }

    /** See {@link FetchApi.OffsetKind}. */
    long findOffset(FetchApi.OffsetKind kind, long timestampMs) throws FailureException {
        var query = new FetchApi.OffsetQuery(partition, kind, timestampMs, null, isolation);
        return call.valueOf(call.await(call.api().fetch().listOffsets(call.context(), List.of(query), null))
                        .getFirst())
                .offset();
    }

    /** Visits the records of one fetch: about 1 MiB, or one larger batch. */
    Position read(long offset, Visitor visitor) throws FailureException {
        var request = new FetchApi.Request(
                List.of(new FetchApi.Partition(partition, offset, FETCH_BYTES, 0)),
                0,
                0,
                FETCH_BYTES,
                false,
                isolation);
        FetchedRecords fetched = call.valueOf(call.await(call.api().fetch().fetch(call.context(), request, null))
                .getFirst());
        try {
            return new Position(
                    visit(fetched, offset, visitor),
                    fetched.logStartOffset(),
                    fetched.lastStableOffset(),
                    fetched.highWatermark());
        } finally {
            fetched.release();
        }
    }

    private long visit(FetchedRecords fetched, long offset, Visitor visitor) throws FailureException {
        Decompressor decompressor = new Decompressor();
        byte[] window = new byte[fetched.batches().isEmpty() ? 0 : Decompressor.WINDOW_BYTES];
        long nextOffset = offset;
        try {
            for (ByteBuffer bytes : fetched.batches()) {
                RecordBatch batch = RecordBatch.of(bytes);
                try (RecordReader reader = decompressor.stream(batch, window)) {
                    while (reader.hasNext()) {
                        BatchRecord record = reader.nextFrom(offset);
                        if (record == null) {
                            continue;
                        }
                        nextOffset = record.offset() + 1;
                        if (!visitor.visit(record, batch)) {
                            return nextOffset;
                        }
                    }
                }
            }
            return fetched.nextOffset();
        } catch (InvalidBatchException e) {
            // The readable records come first; the next request gets the error.
            if (nextOffset > offset) {
                return nextOffset;
            }
            throw Failure.of(
                            ErrorReason.CORRUPT_BATCH,
                            "cannot decode the batch at offset " + offset + " (" + e.getMessage()
                                    + "); seek to a later offset")
                    .toException();
        }
    }
}

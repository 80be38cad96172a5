package dev.balsa.broker.grpc;

import com.google.protobuf.CodedOutputStream;
import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Decodes the batches of one response for a client that fetches plain records. Limits apply to the decoded records,
 * which may be far larger than their batch, so a response may end inside a batch. The first record is exempt, so that a
 * client always makes progress, unless the response budget is exhausted. Not thread-safe.
 */
final class RecordDecoder {
    /**
     * Records and headers take more than 100 bytes of heap each until the response is serialized, however small they
     * are.
     */
    private static final int MAX_MESSAGES = 100_000;
    /** Bounds the heap for decompressed records, whatever the request allows. */
    private static final int MAX_BYTES = 8 << 20;
    /** Each partition decompresses its first batch from the start, so this bounds the work for one response. */
    private static final long MAX_SKIPPED_BYTES = RecordBatch.MAX_PAYLOAD_BYTES;

    private static final int RESERVATION_STEP_BYTES = 64 << 10;

    /** @param isWhole whether the list has every record of the batches from the requested offset on */
    record Decoded(RecordList records, boolean isWhole) {}

    private final Decompressor decompressor = new Decompressor();
    private final MemoryAccount memory;
    private final int maxBytes;
    private byte[] window = {};
    private long sizeBytes;
    private long reservedBytes;
    private long skippedBytes;
    private int messages;

    /** @param maxBytes bounds the serialized size of all records in the response */
    RecordDecoder(MemoryAccount memory, int maxBytes) {
        this.memory = memory;
        this.maxBytes = Math.min(maxBytes, MAX_BYTES);
    }

    /** Whether the response has no record yet. */
    boolean isEmpty() {
        return messages == 0;
    }

    /**
     * Decodes one partition's records. Those of uncompressed batches are valid until the batches are released.
     *
     * @param fromOffset records before it are left out
     * @param maxPartitionBytes bounds the serialized size of the result
     * @throws FailureException if the batch at {@code fromOffset} is unreadable
     */
    Decoded decode(List<ByteBuffer> batches, long fromOffset, int maxPartitionBytes) throws FailureException {
        RecordList.Builder list = RecordList.newBuilder();
        long limitBytes = Math.min(maxBytes, sizeBytes + maxPartitionBytes);
        try {
            for (ByteBuffer batch : batches) {
                boolean isFull = messages >= MAX_MESSAGES || skippedBytes >= MAX_SKIPPED_BYTES;
                if ((isFull && !isEmpty()) || !append(RecordBatch.of(batch), fromOffset, limitBytes, list)) {
                    return new Decoded(list.build(), false);
                }
            }
            return new Decoded(list.build(), true);
        } catch (InvalidBatchException e) {
            // The readable records come first; the client gets the error when it continues after them.
            if (list.getRecordsCount() == 0) {
                throw unreadable(fromOffset, e);
            }
            return new Decoded(list.build(), false);
        }
    }

    /** Returns whether the rest of the batch fit. */
    private boolean append(RecordBatch batch, long fromOffset, long limitBytes, RecordList.Builder list)
            throws InvalidBatchException {
        if (batch.isCompressed() && window.length == 0) {
            window = new byte[Decompressor.WINDOW_BYTES];
        }
        try (RecordReader reader = decompressor.stream(batch, window)) {
            while (reader.hasNext()) {
                BatchRecord next = reader.nextFrom(fromOffset);
                if (next == null) {
                    skippedBytes += reader.lastSizeBytes();
                    continue;
                }
                Record record = CommonMessages.toWire(next, batch);
                long totalBytes =
                        sizeBytes + CodedOutputStream.computeMessageSize(RecordList.RECORDS_FIELD_NUMBER, record);
                boolean fits = totalBytes <= limitBytes && messages < MAX_MESSAGES;
                if (!(fits || isEmpty()) || !reserve(totalBytes)) {
                    skippedBytes += reader.lastSizeBytes();
                    return false;
                }
                list.addRecords(record);
                sizeBytes = totalBytes;
                messages += 1 + record.getHeadersCount();
            }
            return true;
        }
    }

    /** The stored batches are released once the response is serialized, so their reservation counts toward it. */
    private boolean reserve(long totalBytes) {
        if (totalBytes > reservedBytes) {
            long nextBytes = totalBytes + Math.min(totalBytes, RESERVATION_STEP_BYTES);
            if (memory.growResponseTo(nextBytes)) {
                reservedBytes = nextBytes;
            } else if (isEmpty() && memory.growResponseTo(totalBytes)) {
                reservedBytes = totalBytes;
            }
        }
        return totalBytes <= reservedBytes;
    }

    private static FailureException unreadable(long offset, InvalidBatchException e) {
        return new FailureException(
                ErrorReason.INVALID_RECORD,
                "the batch at offset " + offset + " cannot be decoded: " + e.getMessage()
                        + "; fetch from a later offset");
    }
}

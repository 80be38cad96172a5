package dev.balsa.console;

import dev.balsa.broker.api.fetch.FetchApi;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.RecordBatch;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The record browser. Responses are bounded: long fields are truncated, and only a download has a whole value. */
final class RecordRoutes {
    private static final int MAX_RECORDS = 200;
    private static final Limits IN_LIST = new Limits(256, 8, 64);
    private static final Limits IN_DETAIL = new Limits(256 << 10, 200, 2 << 10);

    private record Limits(int fieldBytes, int headers, int headerBytes) {}

    /**
     * @param fromOffset where the read began
     * @param endOffset the end of the partition at the chosen isolation level
     */
    record Page(List<RecordBody> records, long fromOffset, long endOffset, PartitionReader.Position position) {}

    /**
     * @param key null if absent
     * @param value null for a tombstone
     * @param producer the producer's id and epoch; null without idempotence
     */
    record RecordBody(
            long offset,
            long timestampMs,
            @Nullable Field key,
            @Nullable Field value,
            List<HeaderBody> headers,
            int headerCount,
            boolean transactional,
            @Nullable String producer) {}

    record HeaderBody(Field key, @Nullable Field value) {}

    /** @param bytes a prefix if it is shorter than {@code size} */
    record Field(int size, byte[] bytes) {}

    private RecordRoutes() {}

    /**
     * Reads up to {@code limit} records from the highest of these offsets: the log start offset, {@code offset}, the
     * first record at or after {@code timestampMs}, and {@code last} offsets before the end. Large or aborted records
     * shorten the page, and the caller then continues at its next offset.
     */
    static Page list(Call call) throws FailureException {
        Query query = call.query();
        long limit = query.optionalNumber("limit", 1, MAX_RECORDS).orElse(MAX_RECORDS);
        long offset = query.optionalNumber("offset", 0, Long.MAX_VALUE).orElse(0);
        long last = query.optionalNumber("last", 0, Long.MAX_VALUE).orElse(Long.MAX_VALUE);
        OptionalLong timestampMs = query.optionalNumber("timestampMs", 0, Long.MAX_VALUE);

        PartitionReader reader = new PartitionReader(call);
        long end = reader.findOffset(FetchApi.OffsetKind.LATEST, 0);
        if (timestampMs.isPresent()) {
            long found = reader.findOffset(FetchApi.OffsetKind.TIMESTAMP, timestampMs.getAsLong());
            offset = Math.max(offset, found < 0 ? end : found);
        }
        long start = reader.findOffset(FetchApi.OffsetKind.EARLIEST, 0);
        long from = Math.max(start, Math.clamp(offset, end - last, end));

        List<RecordBody> records = new ArrayList<>();
        PartitionReader.Position position = reader.read(from, (record, batch) -> {
            records.add(body(record, batch, IN_LIST));
            return records.size() < limit;
        });
        return new Page(records, from, Math.max(end, position.nextOffset()), position);
    }

    static RecordBody describe(Call call) throws FailureException {
        return readOne(call, (record, batch) -> body(record, batch, IN_DETAIL));
    }

    static byte[] value(Call call) throws FailureException {
        return readOne(call, (record, _) -> {
            ByteBuffer value = record.value();
            if (value == null) {
                throw Query.invalid("the record is a tombstone and has no value");
            }
            if (!call.context().memory().growResponseTo(value.remaining())) {
                throw FetchApi.responseMemoryExhausted().toException();
            }
            return field(value, Integer.MAX_VALUE).bytes();
        });
    }

    private interface Copier<T> {
        T copy(BatchRecord record, RecordBatch batch) throws FailureException;
    }

    private static <T> T readOne(Call call, Copier<T> copier) throws FailureException {
        long offset = call.query().number("offset", 0, Long.MAX_VALUE);
        List<T> found = new ArrayList<>();
        new PartitionReader(call).read(offset, (record, batch) -> {
            if (record.offset() == offset) {
                found.add(copier.copy(record, batch));
            }
            return false;
        });
        if (found.isEmpty()) {
            throw Failure.of(ErrorReason.OFFSET_OUT_OF_RANGE, "no record has offset " + offset + "; list the records")
                    .toException();
        }
        return found.getFirst();
    }

    private static RecordBody body(BatchRecord record, RecordBatch batch, Limits limits) {
        return new RecordBody(
                record.offset(),
                record.timestampMs(),
                optionalField(record.key(), limits.fieldBytes()),
                optionalField(record.value(), limits.fieldBytes()),
                record.headers().stream()
                        .limit(limits.headers())
                        .map(header -> new HeaderBody(
                                field(StandardCharsets.UTF_8.encode(header.key()), limits.headerBytes()),
                                optionalField(header.value(), limits.headerBytes())))
                        .toList(),
                record.headers().size(),
                batch.isTransactional(),
                batch.hasProducerId() ? batch.producerId() + ", epoch " + batch.producerEpoch() : null);
    }

    private static @Nullable Field optionalField(@Nullable ByteBuffer buffer, int maxBytes) {
        return buffer == null ? null : field(buffer, maxBytes);
    }

    private static Field field(ByteBuffer buffer, int maxBytes) {
        byte[] bytes = new byte[Math.min(buffer.remaining(), maxBytes)];
        buffer.get(buffer.position(), bytes);
        return new Field(buffer.remaining(), bytes);
    }
}

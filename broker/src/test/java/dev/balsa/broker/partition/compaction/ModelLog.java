package dev.balsa.broker.partition.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.common.compression.CompressionLevels;
import dev.balsa.common.compression.Compressors;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.CompressionType;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.PayloadCompressor;
import dev.balsa.common.record.ProducerStamp;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordBatchBuilder;
import dev.balsa.common.record.RecordReader;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.entry.StoredEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** The committed log of a partition with random records, from which replicas compact. */
final class ModelLog {
    private static final CompressionType[] CODECS = CompressionType.values();

    /** @param value null for a tombstone */
    record Item(long offset, @Nullable String key, @Nullable String value) {}

    private final SplittableRandom random;
    private final List<StoredEntry> entries = new ArrayList<>();
    private final Set<Long> abortedOffsets = new HashSet<>();
    private final List<Item> committed = new ArrayList<>();
    private final List<Long> recordOffsets = new ArrayList<>();
    private final boolean isSparse;
    private long endOffset;
    private long startOffset;

    ModelLog(SplittableRandom random) {
        this.random = random;
        this.isSparse = random.nextBoolean();
    }

    long endOffset() {
        return endOffset;
    }

    long startOffset() {
        return startOffset;
    }

    void deleteBefore(long offset) {
        startOffset = Math.max(startOffset, offset);
    }

    /** The records that are not aborted. */
    List<Item> committed() {
        return committed;
    }

    /** Keys come from a moving window, so old ones keep their last value or stay deleted. */
    void appendBatch() throws IOException {
        boolean isAborted = random.nextInt(8) == 0;
        RecordBatchBuilder batch = new RecordBatchBuilder(256);
        int count = isSparse && random.nextInt(6) == 0 ? 0 : 1 + random.nextInt(6);
        for (int i = 0; i < count; i++) {
            batch.skipTo(batch.offsetCount() + hole());
            long offset = endOffset + batch.offsetCount();
            recordOffsets.add(offset);
            String key = random.nextInt(20) == 0 ? null : "k" + (recordOffsets.size() / 12 + random.nextInt(8));
            String value = random.nextInt(4) == 0 ? null : offset + "v".repeat(random.nextInt(120));
            batch.append(offset, bytes(key), bytes(value), List.of());
            if (!isAborted) {
                committed.add(new Item(offset, key, value));
            }
        }
        batch.skipTo(count == 0 ? RecordBatch.MAX_OFFSETS : batch.offsetCount() + hole());
        Optional<PayloadCompressor> compressor = random.nextInt(6) == 0
                ? Compressors.of(CODECS[random.nextInt(CODECS.length)], CompressionLevels.DEFAULT)
                : Optional.empty();
        if (compressor.isPresent()) {
            batch.compress(compressor.get());
        }
        if (isAborted) {
            abortedOffsets.add(endOffset);
        }
        entries.add(StoredEntry.of(EntryFrame.data(
                entries.size() + 1,
                1,
                endOffset,
                batch.offsetCount(),
                recordOffsets.size(),
                batch.maxTimestampMs(),
                batch.build(ProducerStamp.NONE))));
        endOffset += batch.offsetCount();
    }

    private int hole() {
        return isSparse && random.nextInt(3) == 0 ? random.nextInt(random.nextBoolean() ? 200 : 1 << 28) : 0;
    }

    /** The offsets of all records from the log start up to an offset, including aborted ones. */
    List<Long> offsetsBefore(long limitOffset) {
        return recordOffsets.stream()
                .filter(offset -> offset >= startOffset && offset < limitOffset)
                .toList();
    }

    boolean isAborted(StoredEntry entry) {
        return abortedOffsets.contains(entry.header().baseOffset());
    }

    /** Returns a few batches, whatever the size limit, so that passes take many steps. */
    StoredEntries read(long offset) {
        return StoredEntries.of(entries.stream()
                .filter(entry -> entry.header().nextOffset() > offset)
                .limit(3)
                .toList());
    }

    static List<Item> decode(StoredEntry entry) {
        try {
            RecordBatch batch = RecordBatch.of(entry.payload());
            batch.verifyChecksum();
            RecordReader reader = batch.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES);
            List<Item> items = new ArrayList<>();
            while (reader.hasNext()) {
                BatchRecord record = reader.next();
                assertEquals(record.offset(), record.timestampMs());
                items.add(new Item(record.offset(), text(record.key()), text(record.value())));
            }
            assertEquals(items.getLast().offset(), batch.maxTimestampMs());
            return items;
        } catch (InvalidBatchException e) {
            throw new AssertionError(e);
        }
    }

    private static @Nullable ByteBuffer bytes(@Nullable String text) {
        return text == null ? null : UTF_8.encode(text);
    }

    private static @Nullable String text(@Nullable ByteBuffer bytes) {
        return bytes == null ? null : UTF_8.decode(bytes).toString();
    }
}

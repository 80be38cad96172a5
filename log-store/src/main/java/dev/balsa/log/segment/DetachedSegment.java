package dev.balsa.log.segment;

import dev.balsa.log.RemoteSegment;
import dev.balsa.log.ScannedSegment;
import dev.balsa.log.SegmentExtent;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/** Reads and writes the {@code .log} file of a segment that belongs to no local log. */
public final class DetachedSegment {
    /** Independent of any broker's settings, so that every broker rebuilds the same index from a file. */
    static final int INDEX_INTERVAL_BYTES = 16 << 10;

    private DetachedSegment() {}

    /** Reads and verifies a whole file. The visitor sees each entry before the later ones have been verified. */
    public static ScannedSegment scan(InputStream file, long sizeBytes, Consumer<Entry> visitor) throws IOException {
        var in = new CheckedInputStream(file, new CRC32C());
        var stats = new SegmentStats(readHeader(in), INDEX_INTERVAL_BYTES);
        while (stats.position() < sizeBytes) {
            byte[] start = in.readNBytes(EntryFrame.HEADER_BYTES);
            EntryHeader header = EntryHeader.read(ByteBuffer.wrap(start), 0);
            if (header.index() != stats.lastIndex() + 1
                    || header.baseOffset() != stats.nextOffset()
                    || header.lengthBytes() > sizeBytes - stats.position()) {
                throw new CorruptEntryException("entry " + header.index() + " is out of place");
            }
            Entry entry = EntryFrame.ofFrame(complete(start, header.lengthBytes(), in));
            stats.add(entry);
            visitor.accept(entry);
        }
        return describe(stats, sizeBytes, (int) in.getChecksum().getValue());
    }

    private static SegmentHeader readHeader(InputStream in) throws IOException {
        try {
            byte[] start = in.readNBytes(ChecksumEnvelope.PREFIX_BYTES);
            int length = ChecksumEnvelope.claimedLength(ByteBuffer.wrap(start));
            return SegmentHeader.decode(
                    ByteBuffer.wrap(complete(start, Math.clamp(length, start.length, SegmentHeader.MAX_BYTES), in)));
        } catch (CorruptMetadataException e) {
            throw new CorruptEntryException("the segment header is invalid: " + e.getMessage());
        }
    }

    private static byte[] complete(byte[] start, int length, InputStream in) throws IOException {
        byte[] whole = Arrays.copyOf(start, length);
        if (in.readNBytes(whole, start.length, length - start.length) < length - start.length) {
            throw new CorruptEntryException("the file is truncated");
        }
        return whole;
    }

    /** @param stats has seen all entries */
    static ScannedSegment describe(SegmentStats stats, long sizeBytes, int checksum) {
        SegmentSummary summary = stats.summary().withFile(sizeBytes, checksum);
        ByteBuffer index = new IndexFile(summary, stats.index()).encode();
        CRC32C indexChecksum = new CRC32C();
        indexChecksum.update(index.duplicate());
        var extent = new SegmentExtent(
                summary.header().baseOffset(),
                summary.nextOffset(),
                sizeBytes,
                summary.firstAppendTimeMs(),
                summary.lastAppendTimeMs(),
                summary.progressBytes());
        return new ScannedSegment(
                new RemoteSegment(
                        extent, checksum, index.remaining(), (int) indexChecksum.getValue(), summary.maxTimestampMs()),
                index.asReadOnlyBuffer());
    }

    /** Returns the file of a segment with these consecutive entries. */
    public static byte[] encode(List<Entry> entries) {
        Entry first = entries.getFirst();
        var prefix = new LogPrefix(
                first.index() == 1 ? EntryId.ZERO : new EntryId(first.index() - 1, first.term()),
                EntryFrame.baseOffset(first),
                EntryFrame.appendTimeMs(first),
                0,
                Configuration.EMPTY,
                ControlState.NONE);
        ByteBuffer header = new SegmentHeader(new RaftGroupId(0), prefix).encode();
        ByteBuffer file = ByteBuffer.allocate(
                header.remaining() + entries.stream().mapToInt(Entry::sizeBytes).sum());
        file.put(header);
        entries.forEach(entry -> file.put(entry.frame()));
        return file.array();
    }

    /** Returns the outline of the segment that has this {@code .idx} file, or empty if that is corrupt. */
    public static Optional<ScannedSegment.Outline> outline(byte[] indexFile) {
        try {
            SegmentSummary summary =
                    IndexFile.decode(ByteBuffer.wrap(indexFile)).summary();
            return Optional.of(new ScannedSegment.Outline(
                    summary.header().encode(), summary.header().baseIndex(), summary.lastIndex()));
        } catch (CorruptMetadataException unusable) {
            return Optional.empty();
        }
    }
}

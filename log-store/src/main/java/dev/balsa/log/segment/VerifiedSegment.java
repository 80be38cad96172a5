package dev.balsa.log.segment;

import dev.balsa.log.CorruptRange;
import dev.balsa.log.RemoteSegment;
import dev.balsa.log.ScannedSegment;
import dev.balsa.log.SegmentFiles;
import dev.balsa.log.entry.CorruptEntryException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;

/** Derives all it needs from a closed segment's log file, so it waits for no fsync and writes nothing. Thread-safe. */
final class VerifiedSegment implements SegmentFiles {
    private final SegmentDirectory directory;
    private final Path path;
    private final RemoteSegment description;
    private final byte[] index;

    /** @throws CorruptEntryException if the header or an entry is corrupt */
    VerifiedSegment(SegmentDirectory directory, ClosedSegment segment) throws IOException {
        this.directory = directory;
        this.path = segment.path();
        // Before the scan, which then vouches for these bytes. The summary's checksum may stem from a corrupt file.
        int checksum = FileChecksum.of(directory, path, segment.endPosition());
        SegmentStats stats = new SegmentStats(segment.header(), DetachedSegment.INDEX_INTERVAL_BYTES);
        List<CorruptRange> corruption =
                SegmentScrub.locate(directory, segment, stats, segment.summary().end(segment.number()));
        if (!corruption.isEmpty()) {
            throw new CorruptEntryException(path, corruption.getFirst().position(), "the segment awaits its repair");
        }
        ScannedSegment scanned = DetachedSegment.describe(stats, segment.endPosition(), checksum);
        this.index = scanned.indexBytes();
        this.description = scanned.description();
    }

    @Override
    public RemoteSegment description() {
        return description;
    }

    @Override
    public byte[] index() {
        return index.clone();
    }

    @Override
    public InputStream openLog() {
        return new LogStream();
    }

    @Override
    public void dropPageCache() throws IOException {
        try (OpenFiles.Lease lease = directory.lease(path)) {
            lease.handle().dropPageCache();
        }
    }

    /** Holds no file between reads, so an upload that hangs does not keep a deleted segment on the disk. */
    private final class LogStream extends InputStream {
        private final CRC32C checksum = new CRC32C();
        private long position;

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            long leftBytes = description.extent().sizeBytes() - position;
            int wanted = (int) Math.min(length, leftBytes);
            if (wanted == 0) {
                return length == 0 ? 0 : -1;
            }
            try (OpenFiles.Lease lease = directory.lease(path)) {
                int read = lease.handle()
                        .read(ByteBuffer.wrap(target, offset, wanted).slice(), position);
                checksum.update(target, offset, read);
                if (read < wanted || (read == leftBytes && (int) checksum.getValue() != description.logChecksum())) {
                    throw new CorruptEntryException(path, position, "the file has changed since it was verified");
                }
                position += read;
                return read;
            }
        }
    }
}

package dev.balsa.log.journal;

import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.ParallelIo;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A read-only view of the journal as found at startup. */
final class JournalImage implements JournalClassifier.BodyReader {
    private final List<JournalFile> files;
    private final List<FileScan> scans;
    /** Idle readers, one per thread. */
    private final Queue<FrameReader> readers;

    /** @param chunk a buffer from {@link FileScan#allocateChunk} */
    JournalImage(long owner, List<JournalFile> files, ByteBuffer chunk) throws IOException {
        this(files, ParallelIo.sequential(), () -> new FrameReader(owner, chunk));
    }

    private JournalImage(List<JournalFile> files, ParallelIo threads, Supplier<FrameReader> reader) throws IOException {
        this.files = List.copyOf(files);
        this.readers = new ConcurrentLinkedQueue<>();
        for (int i = 0; i < threads.threads(); i++) {
            readers.add(reader.get());
        }
        this.scans = threads.map(files, file -> withReader(one -> one.scan(file)));
    }

    static JournalImage open(FileIo io, Path directory, long owner, ParallelIo threads) throws IOException {
        List<JournalFile> files = new ArrayList<>();
        for (String name : io.list(directory)) {
            long generation = JournalFile.generationOf(name);
            if (generation >= 0) {
                Path path = directory.resolve(name);
                var handle = io.open(path);
                files.add(new JournalFile(path, handle, generation, (int) (handle.size() / JournalBlock.BYTES)));
            }
        }
        int blocks = files.stream().mapToInt(JournalFile::blockCount).max().orElse(1);
        return new JournalImage(files, threads, () -> new FrameReader(owner, FileScan.allocateChunk(blocks)));
    }

    /** Concurrent callers must not outnumber the threads that the image was opened with. */
    private <T> T withReader(ParallelIo.Task<FrameReader, T> work) throws IOException {
        FrameReader reader = readers.remove();
        try {
            return work.apply(reader);
        } finally {
            readers.add(reader);
        }
    }

    List<JournalFile> files() {
        return files;
    }

    JournalScanResult classify() throws IOException {
        return JournalClassifier.classify(scans, this);
    }

    List<JournalInspection.FileContent> contents() {
        List<JournalInspection.FileContent> contents = new ArrayList<>();
        for (FileScan scan : scans) {
            int[] kinds = new int[FileScan.CORRUPT + 1];
            for (int block = 0; block < scan.blockCount(); block++) {
                kinds[scan.kind(block)]++;
            }
            contents.add(new JournalInspection.FileContent(
                    scan.file().toString(),
                    scan.blockCount(),
                    scan.frames().size(),
                    kinds[FileScan.INTACT],
                    kinds[FileScan.STALE],
                    kinds[FileScan.CORRUPT]));
        }
        return contents;
    }

    /** Whether no file holds even a partial frame. */
    boolean isUnused() {
        return scans.stream().allMatch(FileScan::isUnused);
    }

    boolean isUnused(JournalFile file) {
        return scans.stream().anyMatch(scan -> scan.file() == file && scan.isUnused());
    }

    @Override
    public List<JournalRecord> records(ScannedFrame frame) throws IOException {
        return withReader(reader -> RecordCodec.decode(reader.body(frame)));
    }

    /** The body of a complete frame. */
    byte[] body(ScannedFrame frame) throws IOException {
        return withReader(reader -> {
            byte[] body = new byte[frame.header().bodyLength()];
            reader.body(frame).get(body);
            return body;
        });
    }

    @Override
    public @Nullable List<Long> groups(ScannedFrame frame, boolean own) throws IOException {
        return withReader(reader -> Optional.ofNullable(RecordCodec.decodeGroups(reader.intactBody(frame), own)))
                .map(groups -> Arrays.stream(groups).boxed().toList())
                .orElse(null);
    }

    void close() throws IOException {
        for (JournalFile file : files) {
            file.handle().close();
        }
    }
}

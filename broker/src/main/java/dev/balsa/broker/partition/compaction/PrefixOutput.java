package dev.balsa.broker.partition.compaction;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedLog;
import dev.balsa.log.entry.StoredEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes batches to as many compacted files as their limits require. Not thread-safe. */
final class PrefixOutput implements AutoCloseable {
    private final CompactedLog log;
    private final FileLimits limits;
    private final List<CompactedFile> finished = new ArrayList<>();
    private CompactedLog.@Nullable Writer writer;

    PrefixOutput(CompactedLog log, FileLimits limits) {
        this.log = log;
        this.limits = limits;
    }

    /** Whether this batch would begin another file. */
    boolean isFullFor(StoredEntry entry) {
        return writer != null
                && !limits.allows(
                        writer.dataBytes() + entry.header().lengthBytes(),
                        entry.header().appendTimeMs() - writer.firstAppendTimeMs());
    }

    void append(StoredEntry entry, long tombstoneOffset) throws IOException {
        if (isFullFor(entry)) {
            finishFile();
        }
        if (writer == null) {
            writer = log.newFile(entry.header().baseOffset(), limits.minFreeBytes());
        }
        writer.append(entry, tombstoneOffset);
    }

    /** Makes everything durable and returns the files written since the previous call. */
    List<CompactedFile> takeFiles() throws IOException {
        finishFile();
        List<CompactedFile> files = List.copyOf(finished);
        finished.clear();
        return files;
    }

    private void finishFile() throws IOException {
        if (writer != null) {
            finished.add(writer.finish());
            writer = null;
        }
    }

    /** Deletes the unfinished file. Finished ones go with the next commit that does not list them. */
    @Override
    public void close() throws IOException {
        CompactedLog.Writer open = writer;
        writer = null;
        finished.clear();
        if (open != null) {
            open.close();
        }
    }
}

package dev.balsa.broker.backup.partition;

import dev.balsa.log.CompactedFile;
import dev.balsa.log.CompactedLog;
import dev.balsa.log.CompactedPrefix;
import dev.balsa.log.entry.CompactedFrames;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.proto.internal.v1.BackupChunk;
import dev.balsa.proto.internal.v1.PrefixBackup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Writes a compacted prefix from the chunks of a backup. Not thread-safe, and unusable after a failure. */
final class PrefixRestore implements AutoCloseable {
    private final CompactedLog log;
    private final PrefixBackup backup;
    private final List<CompactedFile> files = new ArrayList<>();
    private CompactedLog.@Nullable Writer writer;
    private int chunks;
    private long offset;

    PrefixRestore(CompactedLog log, PrefixBackup backup) {
        this.log = log;
        this.backup = backup;
    }

    /** Null after the last one. */
    @Nullable
    BackupChunk nextChunk() {
        return chunks < backup.getChunksCount() ? backup.getChunks(chunks) : null;
    }

    void append(byte[] chunk) throws IOException {
        if (chunks++ == 0) {
            // Deletes the files of an interrupted attempt.
            log.commit(CompactedPrefix.NONE, CompactedPrefix.NONE);
        }
        for (StoredEntry batch : CompactedFrames.decode(chunk)) {
            if (batch.header().nextOffset() <= offset) {
                continue;
            }
            PrefixBackup.File file = backup.getFiles(files.size());
            if (writer == null) {
                writer = log.newFile(batch.header().baseOffset(), /* minFreeBytes= */ 0);
            }
            writer.append(batch, file.getFirstTombstoneOffset());
            offset = batch.header().nextOffset();
            if (offset == file.getNextOffset()) {
                files.add(writer.finish());
                writer = null;
            }
        }
    }

    void commit(long startOffset) throws IOException {
        List<CompactedPrefix.Cleaning> cleanings = backup.getCleaningsList().stream()
                .map(cleaning -> new CompactedPrefix.Cleaning(cleaning.getCleanOffset(), cleaning.getTimeMs()))
                .toList();
        log.commit(
                new CompactedPrefix(
                        startOffset,
                        backup.getCleanOffset(),
                        backup.getEndOffset(),
                        backup.getTombstoneOffset(),
                        files,
                        cleanings),
                CompactedPrefix.NONE);
    }

    @Override
    public void close() throws IOException {
        if (writer != null) {
            writer.close();
        }
    }
}

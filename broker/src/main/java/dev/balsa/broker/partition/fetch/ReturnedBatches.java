package dev.balsa.broker.partition.fetch;

import dev.balsa.log.entry.FileBatch;
import dev.balsa.log.entry.StoredEntries;
import dev.balsa.log.entry.StoredEntry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The batches that a read returns. Only they are charged to the reader, so they must not keep much else alive.
 *
 * @param inFiles takes the place of {@code inMemory} after a read for {@code sendfile}
 * @param memory backs the batches
 */
record ReturnedBatches(List<ByteBuffer> inMemory, List<FileBatch> inFiles, StoredEntries memory) {
    /**
     * @param returned some of the entries that were read, in the same order
     * @param isMostlyUnused whether the buffers of the read are much larger than the returned batches
     */
    static ReturnedBatches of(StoredEntries read, List<StoredEntry> returned, boolean isMostlyUnused) {
        if (!read.list().isEmpty() && read.list().getFirst().inFile() != null) {
            return inFiles(read, returned);
        }
        List<ByteBuffer> batches = new ArrayList<>(returned.size());
        for (StoredEntry entry : returned) {
            batches.add(isMostlyUnused ? copy(entry.payload()) : entry.payload());
        }
        if (isMostlyUnused) {
            read.close();
        }
        return new ReturnedBatches(batches, List.of(), isMostlyUnused ? StoredEntries.NONE : read);
    }

    private static ReturnedBatches inFiles(StoredEntries read, List<StoredEntry> returned) {
        List<FileBatch> batches = new ArrayList<>(returned.size());
        for (StoredEntry entry : read.list()) {
            FileBatch batch = entry.inFile();
            if (batch == null) {
                continue;
            }
            if (batches.size() < returned.size()
                    && returned.get(batches.size()).header().index()
                            == entry.header().index()) {
                batches.add(batch);
            } else {
                batch.discard();
            }
        }
        return new ReturnedBatches(
                List.of(), batches, new StoredEntries(List.of(), () -> batches.forEach(FileBatch::discard)));
    }

    private static ByteBuffer copy(ByteBuffer batch) {
        return ByteBuffer.allocate(batch.remaining()).put(batch.duplicate()).flip();
    }
}

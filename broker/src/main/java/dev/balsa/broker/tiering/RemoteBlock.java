package dev.balsa.broker.tiering;

import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.log.entry.EntryHeader;
import dev.balsa.log.entry.StoredEntry;
import dev.balsa.log.io.ObjectStore;
import dev.balsa.log.io.ObjectStoreException;
import dev.balsa.raft.log.EntryKind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A downloaded block of a remote segment. It lists the batches that have passed verification, so corrupt ones leave
 * gaps, which no read crosses. Raft indexes are ignored, since a restored topic has other ones. Immutable.
 */
final class RemoteBlock implements RemoteCache.Value {
    /** Where a segment file states the length of its header. */
    private static final int HEADER_LENGTH_AT = 8;

    private static final int BATCH_HEAP_BYTES = 80;

    private final String key;
    private final BlockIndex.Range range;
    private final byte[] bytes;
    private final List<Batch> batches = new ArrayList<>();
    private @Nullable String corruption;

    private record Batch(EntryHeader header, int at) {
        int end() {
            return at + header.lengthBytes();
        }
    }

    private RemoteBlock(String key, BlockIndex.Range range, byte[] bytes) {
        this.key = key;
        this.range = range;
        this.bytes = bytes;
        verify();
    }

    /** Downloads a corrupt block twice, since clients do not retry after corruption. Blocks. */
    static RemoteBlock download(ObjectStore store, String key, BlockIndex.Range range) throws IOException {
        var block = new RemoteBlock(key, range, store.get(key, range.position(), range.lengthBytes()));
        return block.isIntact()
                ? block
                : new RemoteBlock(key, range, store.get(key, range.position(), range.lengthBytes()));
    }

    static int firstEntryAt(ByteBuffer file) throws CorruptEntryException {
        int at = file.limit() < HEADER_LENGTH_AT + Integer.BYTES ? 0 : file.getInt(HEADER_LENGTH_AT);
        if (at <= 0 || at >= file.limit()) {
            throw new CorruptEntryException("the segment header is invalid");
        }
        return at;
    }

    static EntryHeader header(ByteBuffer bytes, int at, long expectedOffset) throws CorruptEntryException {
        EntryHeader header = EntryHeader.read(bytes, at);
        if (header.baseOffset() != expectedOffset) {
            throw new CorruptEntryException("found offset " + header.baseOffset() + " instead of " + expectedOffset);
        }
        return header;
    }

    /**
     * Returns consecutive batches from the one with this offset: up to {@code maxBytes}, but at least one.
     *
     * @throws ObjectStoreException if that batch is corrupt
     */
    List<StoredEntry> read(long offset, int maxBytes) throws ObjectStoreException {
        int first = 0;
        while (first < batches.size() && batches.get(first).header().nextOffset() <= offset) {
            first++;
        }
        long intactOffset = first < batches.size() ? batches.get(first).header().baseOffset() : range.nextOffset();
        if (intactOffset > offset) {
            throw new ObjectStoreException(
                    ObjectStoreException.Kind.CORRUPT,
                    "object " + key + " is corrupt before offset " + intactOffset + " (" + corruption + ")");
        }
        int from = batches.get(first).at();
        int last = first;
        while (last + 1 < batches.size()
                && batches.get(last + 1).end() - from <= maxBytes
                && batches.get(last + 1).header().baseOffset()
                        == batches.get(last).header().nextOffset()) {
            last++;
        }
        int to = batches.get(last).end();
        // Only the returned batches are charged to the reader, so they must not keep a much larger array alive.
        ByteBuffer part = to - from < bytes.length / 2
                ? ByteBuffer.wrap(Arrays.copyOfRange(bytes, from, to))
                : ByteBuffer.wrap(bytes).slice(from, to - from);
        return batches.subList(first, last + 1).stream()
                .map(batch -> new StoredEntry(
                        batch.header(),
                        part.slice(
                                batch.at() - from + EntryFrame.HEADER_BYTES,
                                batch.header().lengthBytes() - EntryFrame.HEADER_BYTES)))
                .toList();
    }

    @Override
    public long sizeBytes() {
        return bytes.length + (long) BATCH_HEAP_BYTES * batches.size();
    }

    @Override
    public boolean isIntact() {
        return corruption == null;
    }

    private void verify() {
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        try {
            int at = range.position() == 0 ? firstEntryAt(buffer) : 0;
            for (long offset = range.baseOffset(); offset < range.nextOffset(); ) {
                var batch = new Batch(header(buffer, at, offset), at);
                offset = batch.header().nextOffset();
                at = batch.end();
                if (at > bytes.length || offset > range.nextOffset()) {
                    throw new CorruptEntryException("an entry extends beyond the end");
                }
                if (batch.header().kind() == EntryKind.DATA) {
                    addIfIntact(batch, buffer);
                }
            }
        } catch (CorruptEntryException e) {
            corruption = String.valueOf(e.getMessage());
        }
    }

    private void addIfIntact(Batch batch, ByteBuffer buffer) {
        try {
            EntryFrame.verifyPayload(batch.header(), buffer, batch.at());
            batches.add(batch);
        } catch (CorruptEntryException e) {
            corruption = String.valueOf(e.getMessage());
        }
    }
}

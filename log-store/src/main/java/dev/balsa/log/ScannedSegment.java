package dev.balsa.log;

/**
 * What follows from the {@code .log} file of a closed segment, wherever that is stored.
 *
 * @param index the content of the {@code .idx} file
 */
public record ScannedSegment(RemoteSegment description, ByteBuffer index) {
    /**
     * Reads and verifies a whole file. Blocks.
     *
     * @param visitor sees each entry, before the later ones have been verified
     * @throws CorruptEntryException if the file is malformed
     */
    public static ScannedSegment of(InputStream file, long sizeBytes, Consumer<Entry> visitor) throws IOException {
        return DetachedSegment.scan(file, sizeBytes, visitor);
    }

    /** Returns the {@code .log} file of a segment with these consecutive entries. */
    public static byte[] encode(List<Entry> entries) {
        return DetachedSegment.encode(entries);
    }

    public byte[] indexBytes() {
        byte[] bytes = new byte[index.remaining()];
        index.get(index.position(), bytes);
        return bytes;
    }
}

package dev.balsa.log.segment;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The checksummed envelope of segment headers, index files and manifests. Big-endian:
 *
 * <pre>
 *  0 magic     u64  eight ASCII letters that identify the file type
 *  8 length    u32  total length
 * 12 checksum  u32  CRC32C over bytes 0..12 and then 16..length
 * 16 version   u32  format version of the body
 * 20 body
 * </pre>
 */
public final class ChecksumEnvelope {
    static final int PREFIX_BYTES = 20;

    private static final int LENGTH_AT = 8;
    private static final int CHECKSUM_AT = 12;
    private static final int VERSION_AT = 16;

    private ChecksumEnvelope() {}

    /** A buffer for a body of this size, positioned at it; {@link #seal} completes it. */
    public static ByteBuffer allocate(int bodyBytes) {
        return ByteBuffer.allocate(PREFIX_BYTES + bodyBytes).position(PREFIX_BYTES);
    }

    /** Fills in the prefix of a buffer whose body is complete. */
    public static ByteBuffer seal(ByteBuffer sealed, long magic, int version) {
        if (sealed.hasRemaining()) {
            throw new IllegalStateException(sealed.remaining() + " bytes of the body are missing");
        }
        sealed.putLong(0, magic).putInt(LENGTH_AT, sealed.limit()).putInt(VERSION_AT, version);
        return sealed.putInt(CHECKSUM_AT, checksum(sealed, sealed.limit())).flip();
    }

    /** The unverified length field; check it against the available bytes before allocating. */
    static int claimedLength(ByteBuffer bytes) throws CorruptMetadataException {
        if (bytes.remaining() < PREFIX_BYTES) {
            throw new CorruptMetadataException("only " + bytes.remaining() + " bytes");
        }
        return bytes.getInt(bytes.position() + LENGTH_AT);
    }

    /** Verifies that {@code bytes} is exactly one envelope and returns its body. */
    public static ByteBuffer open(ByteBuffer bytes, long magic, int version) throws CorruptMetadataException {
        ByteBuffer sealed = bytes.slice();
        int length = claimedLength(sealed);
        if (sealed.getLong(0) != magic) {
            throw new CorruptMetadataException("wrong magic number");
        }
        if (length != sealed.limit()) {
            throw new CorruptMetadataException("claims a length of " + length + " in " + sealed.limit() + " bytes");
        }
        if (sealed.getInt(CHECKSUM_AT) != checksum(sealed, length)) {
            throw new CorruptMetadataException("checksum mismatch");
        }
        if (sealed.getInt(VERSION_AT) != version) {
            throw new CorruptMetadataException("unknown format version " + sealed.getInt(VERSION_AT));
        }
        return sealed.position(PREFIX_BYTES).slice();
    }

    /** The magic number of eight letters. */
    public static long magic(String letters) {
        long magic = 0;
        for (int i = 0; i < Long.BYTES; i++) {
            magic = magic << Byte.SIZE | letters.charAt(i);
        }
        return magic;
    }

    private static int checksum(ByteBuffer sealed, int length) {
        CRC32C crc = new CRC32C();
        crc.update(sealed.slice(0, CHECKSUM_AT));
        crc.update(sealed.slice(VERSION_AT, length - VERSION_AT));
        return (int) crc.getValue();
    }
}

package dev.balsa.log.segment;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.EntryId;
import dev.balsa.raft.membership.Configuration;
import java.nio.ByteBuffer;

/**
 * The header of a segment file. It is identical on all replicas and summarizes the preceding log, so that earlier
 * segments can be deleted. A {@link ChecksumEnvelope} with magic {@code BALSASEG} and this body:
 *
 * <pre>
 * 20 previousTerm        u32  term of the preceding entry, 0 if there is none
 * 24 group               u64
 * 32 baseIndex           u64  index of the first entry
 * 40 baseOffset          u64  offset of the first record; also the file name
 * 48 configurationIndex  u64  see {@link LogPrefix}
 * 56 logStartOffset      u64  see {@link ControlState}
 * 64 segmentBytes        u64
 * 72 appendTimeMs        i64  of the preceding entry
 * 80 configuration            {@link Configuration#encode}; absent if configurationIndex is 0
 * </pre>
 */
record SegmentHeader(RaftGroupId group, LogPrefix prefix) {
    /** Bounds a reader's allocation; enough for over 3,000 replicas. */
    static final int MAX_BYTES = 64 << 10;

    private static final long MAGIC = ChecksumEnvelope.magic("BALSASEG");
    private static final int VERSION = 2;
    private static final int FIXED_BODY_BYTES = 60;

    long baseIndex() {
        return prefix.previous().index() + 1;
    }

    int previousTerm() {
        return prefix.previous().term();
    }

    long baseOffset() {
        return prefix.startOffset();
    }

    ByteBuffer encode() {
        byte[] configuration = prefix.configurationIndex() == 0
                ? new byte[0]
                : prefix.configuration().encode();
        ByteBuffer out = ChecksumEnvelope.allocate(FIXED_BODY_BYTES + configuration.length);
        out.putInt(previousTerm()).putLong(group.value()).putLong(baseIndex()).putLong(baseOffset());
        out.putLong(prefix.configurationIndex());
        out.putLong(prefix.control().logStartOffset()).putLong(prefix.control().segmentBytes());
        out.putLong(prefix.appendTimeMs());
        out.put(configuration);
        return ChecksumEnvelope.seal(out, MAGIC, VERSION);
    }

    int encodedBytes() {
        return encode().remaining();
    }

    static SegmentHeader decode(ByteBuffer bytes) throws CorruptMetadataException {
        ByteBuffer in = ChecksumEnvelope.open(bytes, MAGIC, VERSION);
        if (in.remaining() < FIXED_BODY_BYTES) {
            throw new CorruptMetadataException("the body has " + in.remaining() + " bytes");
        }
        try {
            int previousTerm = in.getInt();
            RaftGroupId group = new RaftGroupId(in.getLong());
            long baseIndex = in.getLong();
            long baseOffset = in.getLong();
            long configurationIndex = in.getLong();
            ControlState control = new ControlState(in.getLong(), in.getLong());
            long appendTimeMs = in.getLong();
            Configuration configuration =
                    configurationIndex == 0 && !in.hasRemaining() ? Configuration.EMPTY : Configuration.decode(in);
            boolean valid = baseIndex >= 1
                    && previousTerm >= 0
                    && baseOffset >= 0
                    && configurationIndex >= 0
                    && configurationIndex < baseIndex;
            if (!valid) {
                throw new CorruptMetadataException("header field out of range");
            }
            EntryId previous = new EntryId(baseIndex - 1, previousTerm);
            return new SegmentHeader(
                    group,
                    new LogPrefix(previous, baseOffset, appendTimeMs, configurationIndex, configuration, control));
        } catch (IllegalArgumentException malformed) {
            throw new CorruptMetadataException(String.valueOf(malformed.getMessage()));
        }
    }
}

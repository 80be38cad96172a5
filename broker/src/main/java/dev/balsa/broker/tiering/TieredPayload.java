package dev.balsa.broker.tiering;

import dev.balsa.log.RemoteSegment;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.log.EntryKind;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The payload of a TIERED entry: a type byte and the components, big-endian. */
public sealed interface TieredPayload {
    EntryKind KIND = EntryKind.control(8);

    byte[] encode();

    /**
     * A segment is in the object store.
     *
     * @param logStartOffset as of the preceding entry
     */
    record Uploaded(long logStartOffset, RemoteSegment segment) implements TieredPayload {
        private static final byte TYPE = 1;

        @Override
        public byte[] encode() {
            byte[] encoded = segment.encode();
            return ByteBuffer.allocate(1 + Long.BYTES + encoded.length)
                    .put(TYPE)
                    .putLong(logStartOffset)
                    .put(encoded)
                    .array();
        }
    }

    /** Replicas may delete their copies of the remote segments before an offset. */
    record Released(long localStartOffset) implements TieredPayload {
        private static final byte TYPE = 2;

        @Override
        public byte[] encode() {
            return ByteBuffer.allocate(1 + Long.BYTES)
                    .put(TYPE)
                    .putLong(localStartOffset)
                    .array();
        }
    }

    /** The partition forgets the remote segments that end after an offset, so that they are uploaded again. */
    record Dropped(long offset) implements TieredPayload {
        private static final byte TYPE = 4;

        @Override
        public byte[] encode() {
            return ByteBuffer.allocate(1 + Long.BYTES).put(TYPE).putLong(offset).array();
        }
    }

    /** The partition forgets its remote segments. */
    record Disabled() implements TieredPayload {
        private static final byte TYPE = 3;

        @Override
        public byte[] encode() {
            return new byte[] {TYPE};
        }
    }

    /** Returns null for another kind of entry, and for a malformed payload, which every replica ignores alike. */
    static @Nullable TieredPayload decode(Entry entry) {
        ByteBuffer in = EntryFrame.payload(entry);
        byte type = entry.kind() == KIND && in.hasRemaining() ? in.get() : 0;
        if (type == Uploaded.TYPE && in.remaining() == Long.BYTES + RemoteSegment.ENCODED_BYTES) {
            long logStartOffset = in.getLong();
            byte[] segment = new byte[in.remaining()];
            in.get(segment);
            return new Uploaded(logStartOffset, RemoteSegment.decode(segment));
        }
        if (type == Released.TYPE && in.remaining() == Long.BYTES) {
            return new Released(in.getLong());
        }
        if (type == Dropped.TYPE && in.remaining() == Long.BYTES) {
            return new Dropped(in.getLong());
        }
        return type == Disabled.TYPE && !in.hasRemaining() ? new Disabled() : null;
    }
}

package dev.balsa.broker.peer.transport;

import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.log.entry.EntryFrame;
import dev.balsa.proto.internal.v1.EntryPart;
import dev.balsa.proto.internal.v1.PeerFrame;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Joins the parts in which {@link FrameQueue} sends a large entry over one connection. Not thread-safe. */
final class EntryAssembler {
    private final BooleanSupplier hasCapacity;
    private volatile @Nullable ByteBuffer entry;
    private boolean isDropping;

    /** @param hasCapacity if false at an entry's first part, its request is dropped, and Raft sends it again */
    EntryAssembler(BooleanSupplier hasCapacity) {
        this.hasCapacity = hasCapacity;
    }

    /** Whether it holds the memory for an entry. Thread-safe. */
    boolean isBusy() {
        return entry != null;
    }

    /** Keeps the frame's part, if it has one. Returns the frame that follows the last part with the entry restored. */
    PeerFrame accept(PeerFrame frame) throws MalformedFrameException {
        if (frame.hasEntryPart()) {
            isDropping |= entry == null && !hasCapacity.getAsBoolean();
            if (!isDropping) {
                add(frame.getEntryPart());
            }
            return frame;
        }
        if (isDropping && frame.getMessagesCount() > 0) {
            isDropping = false;
            return frame.toBuilder().removeMessages(0).build();
        }
        ByteBuffer whole = entry;
        if (whole == null) {
            return frame;
        }
        entry = null;
        if (whole.hasRemaining()
                || frame.getMessagesCount() == 0
                || !frame.getMessages(0).hasAppendRequest()) {
            throw new MalformedFrameException("a large entry is incomplete or lacks its request");
        }
        PeerFrame.Builder restored = frame.toBuilder();
        restored.getMessagesBuilder(0)
                .getAppendRequestBuilder()
                .clearEntries()
                .addEntries(UnsafeByteOperations.unsafeWrap(whole.flip()))
                .addAllEntries(frame.getMessages(0).getAppendRequest().getEntriesList());
        return restored.build();
    }

    private void add(EntryPart part) throws MalformedFrameException {
        if (entry == null && part.getEntryBytes() > 0 && part.getEntryBytes() <= EntryFrame.MAX_FRAME_BYTES) {
            entry = ByteBuffer.allocate(part.getEntryBytes());
        }
        ByteBuffer target = entry;
        if (target == null || part.getData().size() > target.remaining()) {
            throw new MalformedFrameException("a part does not fit an entry of " + part.getEntryBytes() + " bytes");
        }
        part.getData().copyTo(target);
    }
}

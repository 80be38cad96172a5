package dev.balsa.common.net;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.balsa.proto.internal.v1.AppendRequest;
import dev.balsa.proto.internal.v1.GroupMessage;
import io.grpc.MethodDescriptor;
import io.grpc.protobuf.ProtoUtils;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class ByteStringsTest {
    private static final MethodDescriptor.Marshaller<GroupMessage> MARSHALLER =
            ProtoUtils.marshaller(GroupMessage.getDefaultInstance());

    /** Replication relies on this: if the parser aliased its buffer, the next message would overwrite the entry. */
    @Test
    void parsedFieldIsNeitherCopiedNorShared() {
        byte[] sent = new byte[100_000];
        sent[99_999] = 1;
        ByteString entry = parsed(sent);
        byte[] array = ByteStrings.takeArray(entry);
        assertTrue(array == ByteStrings.takeArray(entry), "the field's own array"); // assertSame would print both.
        parsed(new byte[100_000]);
        assertArrayEquals(sent, array, "the next message of this thread left it alone");
        assertArrayEquals(new byte[0], ByteStrings.takeArray(ByteString.EMPTY));
    }

    private static ByteString parsed(byte[] entry) {
        GroupMessage message = GroupMessage.newBuilder()
                .setAppendRequest(AppendRequest.newBuilder().addEntries(UnsafeByteOperations.unsafeWrap(entry)))
                .build();
        return MARSHALLER
                .parse(new KnownLengthStream(message.toByteArray()))
                .getAppendRequest()
                .getEntries(0);
    }

    @Test
    void sliceOfSharedArrayIsCopied() {
        byte[] shared = {1, 2, 3, 4, 5};
        byte[] part = ByteStrings.takeArray(UnsafeByteOperations.unsafeWrap(shared, 1, 3));
        shared[2] = 9;
        assertArrayEquals(new byte[] {2, 3, 4}, part);
        ByteBuffer direct =
                ByteBuffer.allocateDirect(2).put((byte) 7).put((byte) 8).flip();
        ByteString joined = UnsafeByteOperations.unsafeWrap(direct).concat(ByteString.copyFrom(new byte[] {9}));
        assertArrayEquals(new byte[] {7, 8, 9}, ByteStrings.takeArray(joined));
    }

    @Test
    void viewDoesNotCopySlices() {
        byte[] shared = {1, 2, 3, 4, 5};
        ByteBuffer part = ByteStrings.view(UnsafeByteOperations.unsafeWrap(shared, 1, 3));
        assertSame(shared, part.array());
        assertEquals(ByteBuffer.wrap(new byte[] {2, 3, 4}), part);
        ByteString joined = ByteString.copyFrom(new byte[] {7}).concat(ByteString.copyFrom(new byte[] {8, 9}));
        assertEquals(ByteBuffer.wrap(new byte[] {7, 8, 9}), ByteStrings.view(joined));
        assertEquals(0, ByteStrings.view(ByteString.EMPTY).remaining());
    }
}

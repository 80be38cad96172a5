package dev.balsa.common.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class ByteStringsTest {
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

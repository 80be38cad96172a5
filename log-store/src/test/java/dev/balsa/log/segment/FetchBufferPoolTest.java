package dev.balsa.log.segment;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FetchBufferPoolTest {
    @Test
    void slowClientsHoldBoundedDirectMemory() {
        var pool = new FetchBufferPool(16 << 20);
        List<ByteBuffer> held = Stream.generate(pool::acquire).limit(20).toList();
        assertEquals(16, held.stream().filter(ByteBuffer::isDirect).count());

        pool.release(held.getFirst());
        pool.release(held.getLast());
        assertSame(held.getFirst(), pool.acquire());
        assertSame(held.getLast(), pool.acquire());
    }
}

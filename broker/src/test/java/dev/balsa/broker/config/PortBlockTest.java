package dev.balsa.broker.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class PortBlockTest {
    @Test
    void blocksAreExclusive() throws IOException {
        int first;
        try (PortBlock one = PortBlock.reserve();
                PortBlock other = PortBlock.reserve()) {
            first = one.first();
            assertTrue(Math.abs(first - other.first()) >= PortBlock.SIZE, first + " and " + other.first());
        }
        try (PortBlock again = PortBlock.reserve()) {
            assertTrue(again.first() <= first, "closing releases the block");
        }
    }

    @Test
    void skipsBlockWithPortInUse() throws IOException {
        int first;
        try (PortBlock block = PortBlock.reserve()) {
            first = block.first();
        }
        try (ServerSocket user = new ServerSocket(first + 7, 1, InetAddress.getLoopbackAddress());
                PortBlock block = PortBlock.reserve()) {
            assertEquals(first + 7, user.getLocalPort());
            assertNotEquals(first, block.first());
        }
    }
}

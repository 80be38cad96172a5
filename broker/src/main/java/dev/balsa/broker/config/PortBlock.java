package dev.balsa.broker.config;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;

/**
 * Reserves {@value #SIZE} consecutive free loopback ports against other users of this class, in any process. The ports
 * lie below the ephemeral range, so an outgoing connection cannot take the port of a restarting broker.
 */
public final class PortBlock implements AutoCloseable {
    public static final int SIZE = 512;
    private static final int FIRST = 10_240;
    private static final int END = 32_768;

    private final int first;
    /** Bound to the last port as a lock, which the OS releases even if the process crashes. */
    private final ServerSocket guard;

    private PortBlock(int first, ServerSocket guard) {
        this.first = first;
        this.guard = guard;
    }

    /** @throws IOException if no block is free */
    public static PortBlock reserve() throws IOException {
        return reserve(0);
    }

    /**
     * @param preference any number; it selects the block to try first
     * @throws IOException if no block is free
     */
    public static PortBlock reserve(int preference) throws IOException {
        int blocks = (END - FIRST) / SIZE;
        for (int i = 0; i < blocks; i++) {
            int first = FIRST + SIZE * Math.floorMod((long) preference + i, blocks);
            ServerSocket guard;
            try {
                guard = listen(first + SIZE - 1);
            } catch (IOException _) {
                continue; // already reserved
            }
            if (isFree(first)) {
                return new PortBlock(first, guard);
            }
            release(guard);
        }
        throw new IOException("no " + SIZE + " consecutive free ports on 127.0.0.1 between " + FIRST + " and " + END
                + "; stop the processes that use them");
    }

    private static boolean isFree(int first) {
        for (int port = first; port < first + SIZE - 1; port++) {
            try (ServerSocket probe = listen(port)) {
                if (!probe.isBound()) {
                    return false;
                }
            } catch (IOException _) {
                return false;
            }
        }
        return true;
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }

    /** Returns the first of the {@value #SIZE} - 1 usable ports. */
    public int first() {
        return first;
    }

    @Override
    public void close() {
        release(guard);
    }

    private static void release(ServerSocket guard) {
        try {
            guard.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

package dev.balsa.chaos.cluster;

import java.io.Closeable;
import java.io.IOException;

/** Cleans up once: when it is closed, or else when the JVM exits. */
public final class ExitHook implements Closeable {
    private final Closeable cleanUp;
    private final Thread thread;
    private boolean hasBegun;

    public ExitHook(String name, Closeable cleanUp) {
        this.cleanUp = cleanUp;
        this.thread = Thread.ofPlatform().name(name).unstarted(() -> {
            try {
                cleanUpOnce();
            } catch (IOException | RuntimeException e) {
                System.err.println("Cleanup failed; the next run will complete it: " + e.getMessage());
            }
        });
        Runtime.getRuntime().addShutdownHook(thread);
    }

    @Override
    public void close() throws IOException {
        // The hook stays until the cleanup is complete, so that a signal does not end the JVM in the middle of it.
        try {
            cleanUpOnce();
        } finally {
            removeHook();
        }
    }

    private synchronized void cleanUpOnce() throws IOException {
        if (!hasBegun) {
            hasBegun = true;
            cleanUp.close();
        }
    }

    private void removeHook() {
        try {
            Runtime.getRuntime().removeShutdownHook(thread);
        } catch (IllegalStateException e) {
            // The JVM is shutting down, and the hook finds nothing to do.
        }
    }
}

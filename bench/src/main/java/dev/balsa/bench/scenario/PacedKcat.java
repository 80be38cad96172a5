package dev.balsa.bench.scenario;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A kcat process that produces records of 100 B at a fixed rate, each with a new key. */
final class PacedKcat implements AutoCloseable {
    private static final String VALUE = "v".repeat(100);

    private final Process process;
    private final AtomicLong acknowledged = new AtomicLong();

    PacedKcat(String bootstrap, String topic, int perSecond) throws IOException {
        // At this verbosity, kcat prints a line per acknowledgement. It ends with its input if this JVM dies.
        process = new ProcessBuilder("kcat", "-P", "-vv", "-b", bootstrap, "-t", topic, "-K:", "-X", "acks=all")
                .redirectErrorStream(true)
                .start();
        Thread.ofPlatform().name("kcat-input").daemon().start(() -> feed(perSecond));
        Thread.ofPlatform().name("kcat-output").daemon().start(this::count);
    }

    private void feed(int perSecond) {
        try (OutputStream input = process.getOutputStream()) {
            long dueNanos = System.nanoTime();
            for (long key = 0; process.isAlive(); key++) {
                dueNanos += 1_000_000_000L / perSecond;
                LockSupport.parkNanos(dueNanos - System.nanoTime());
                input.write((key + ":" + VALUE + "\n").getBytes(StandardCharsets.US_ASCII));
                input.flush();
            }
        } catch (IOException exited) {
            // acknowledged() reports an early exit.
        }
    }

    private void count() {
        try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                if (line.startsWith("% Message delivered")) {
                    acknowledged.incrementAndGet();
                } else if (line.toLowerCase(Locale.ROOT).matches(".*(error|fail).*")) {
                    System.err.println("kcat: " + line);
                }
            }
        } catch (IOException exited) {
            // acknowledged() reports an early exit.
        }
    }

    /** Returns the number of records so far. */
    long acknowledged() throws IOException {
        if (!process.isAlive()) {
            throw new IOException("kcat has exited with status " + process.exitValue());
        }
        return acknowledged.get();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}

package dev.balsa.cli.local;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Tells when a process has exited. {@link ProcessHandle#isAlive} and {@link ProcessHandle#onExit} count a zombie as
 * alive, and an init process in a container may reap zombies late or never.
 */
final class Processes {
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final boolean HAS_PROCFS = Files.exists(Path.of("/proc/self/status"));

    private Processes() {}

    /** Returns true until the process has released its file locks and ports. */
    static boolean isRunning(ProcessHandle process) throws IOException {
        try {
            return process.isAlive() && !(HAS_PROCFS ? isZombieByProcfs(process) : isZombieByPs(process));
        } catch (IOException e) {
            if (process.isAlive()) {
                throw e;
            }
            return false;
        }
    }

    /** Blocks until the process has exited; returns false if the timeout elapses first. */
    static boolean awaitExit(ProcessHandle process, Duration timeout) throws IOException {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        while (isRunning(process)) {
            if (System.nanoTime() - deadlineNanos >= 0) {
                return false;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return true;
    }

    /** Linux reports the state of the main thread, but the files stay open until the last thread has exited. */
    private static boolean isZombieByProcfs(ProcessHandle process) throws IOException {
        String status =
                Files.readString(Path.of("/proc", Long.toString(process.pid()), "status"), StandardCharsets.ISO_8859_1);
        return status.contains("\nState:\tZ") && status.contains("\nThreads:\t1\n");
    }

    static boolean isZombieByPs(ProcessHandle process) throws IOException {
        Process ps = new ProcessBuilder("/bin/ps", "-o", "stat=", "-p", Long.toString(process.pid())).start();
        try (InputStream state = ps.getInputStream()) {
            return new String(state.readAllBytes(), StandardCharsets.US_ASCII)
                    .strip()
                    .startsWith("Z");
        }
    }
}

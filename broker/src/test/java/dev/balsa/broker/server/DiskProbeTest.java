package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.balsa.log.io.FileIo;
import dev.balsa.log.io.NioFileIo;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskProbeTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<Path> DIRECTORIES = List.of(Path.of("first"), Path.of("second"));

    private static FileIo files(InvocationHandler sync) {
        return (FileIo) Proxy.newProxyInstance(FileIo.class.getClassLoader(), new Class<?>[] {FileIo.class}, sync);
    }

    @Test
    void healthyDiskHasNoFailure(@TempDir Path directory) {
        assertNull(DiskProbe.failure(new NioFileIo(), List.of(directory), TIMEOUT));
    }

    @Test
    void namesTheDirectoryThatFails() {
        FileIo files = files((_, _, arguments) -> {
            if (arguments[0].equals(DIRECTORIES.getLast())) {
                throw new IOException("Input/output error");
            }
            return null;
        });
        assertEquals(
                "second cannot be synced: java.io.IOException: Input/output error",
                DiskProbe.failure(files, DIRECTORIES, TIMEOUT));
    }

    @Test
    void hangingDiskCountsAsFailed() {
        CountDownLatch released = new CountDownLatch(1);
        FileIo files = files((_, _, _) -> {
            released.await();
            return null;
        });
        try {
            assertEquals(
                    "first cannot be synced: no response within 10 ms",
                    DiskProbe.failure(files, DIRECTORIES, Duration.ofMillis(10)));
        } finally {
            released.countDown();
        }
    }
}

package dev.balsa.junit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BundledDistributionTest {
    private static final String PLATFORM = "linux-x86_64";

    private final AtomicInteger unpacked = new AtomicInteger();

    @TempDir
    private Path cache;

    @Test
    void concurrentTestsUnpackOnce() throws Exception {
        Callable<Optional<Path>> launcher = () -> distribution(PLATFORM, zip()).launcher(cache);
        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            for (Future<Optional<Path>> result : threads.invokeAll(Collections.nCopies(8, launcher))) {
                assertEquals(Optional.of(cache.resolve("balsa-1/bin/balsa")), result.get());
            }
        } finally {
            threads.shutdown();
        }
        assertEquals(1, unpacked.get());
        assertTrue(Files.isExecutable(cache.resolve("balsa-1/bin/balsa")));
        assertFalse(Files.isExecutable(cache.resolve("balsa-1/lib/a.jar")));
    }

    @Test
    void interruptedAttemptIsNeverUsed() throws IOException {
        byte[] zip = zip();
        // This ends within the content of the last file.
        int end = new String(zip, ISO_8859_1).indexOf("lib/a.jar") + 12;
        var failure = assertThrows(
                TestClusterException.class,
                () -> distribution(PLATFORM, Arrays.copyOf(zip, end)).launcher(cache));
        assertTrue(failure.getMessage().contains("BALSA_CACHE"), failure.getMessage());
        assertFalse(Files.exists(cache.resolve("balsa-1")));

        assertTrue(distribution(PLATFORM, zip).launcher(cache).isPresent());
        assertEquals("content of lib/a.jar", Files.readString(cache.resolve("balsa-1/lib/a.jar")));
    }

    @Test
    void artifactOfAnotherPlatformIsIgnored() throws IOException {
        assertEquals(Optional.empty(), distribution("macos-aarch64", zip()).launcher(cache));
    }

    private BundledDistribution distribution(String platform, byte[] zip) {
        ClassLoader loader = new ClassLoader() {
            @Override
            public InputStream getResourceAsStream(String name) {
                if (name.endsWith(PLATFORM + ".zip")) {
                    unpacked.incrementAndGet();
                    return new ByteArrayInputStream(zip);
                }
                return name.endsWith(PLATFORM + ".properties")
                        ? new ByteArrayInputStream("directory=balsa-1\nexecutables=bin/balsa".getBytes(UTF_8))
                        : null;
            }
        };
        return new BundledDistribution(loader, platform);
    }

    private static byte[] zip() throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var zip = new ZipOutputStream(bytes)) {
            for (String name : List.of("bin/balsa", "lib/a.jar")) {
                zip.putNextEntry(new ZipEntry(name));
                zip.write(("content of " + name).getBytes(UTF_8));
            }
        }
        return bytes.toByteArray();
    }
}

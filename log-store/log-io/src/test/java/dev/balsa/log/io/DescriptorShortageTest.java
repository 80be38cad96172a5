package dev.balsa.log.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class DescriptorShortageTest {
    private final AtomicInteger attempts = new AtomicInteger();

    private int failTwice(String reason) throws IOException {
        if (attempts.incrementAndGet() < 3) {
            throw new FileSystemException("segment", null, reason);
        }
        return attempts.get();
    }

    @Test
    void openingWaitsForAFreeDescriptor() throws IOException {
        assertEquals(3, DescriptorShortage.await(Duration.ofMinutes(1), () -> failTwice("Too many open files")));
    }

    @Test
    void lastingShortageIsNamedAndOtherErrorsAreNotRepeated() {
        IOException shortage = assertThrows(
                IOException.class,
                () -> DescriptorShortage.await(Duration.ZERO, () -> failTwice("Too many open files in system")));
        assertTrue(DescriptorShortage.isCauseOf(shortage.toString()));
        assertThrows(
                IOException.class,
                () -> DescriptorShortage.await(Duration.ofMinutes(1), () -> failTwice("Input/output error")));
    }
}

package dev.balsa.chaos.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileCorrupterTest {
    @TempDir
    Path directory;

    @BeforeEach
    void createSegments() throws IOException {
        for (int i = 0; i < 20; i++) {
            Files.write(directory.resolve(i + ".log"), new byte[1]);
        }
        Files.write(directory.resolve("large.log"), new byte[1 << 20]);
        Files.write(directory.resolve("large.idx"), new byte[1]);
    }

    @Test
    void aimsAtLargeSegmentsAndTheirIndexes() throws IOException {
        assertEquals(20, flipsOfLargeSegment(/* aimsAtLargeFiles= */ true));
        assertFalse(Files.exists(directory.resolve("large.idx")));
    }

    @Test
    void otherwiseTreatsAllSegmentsAlike() throws IOException {
        assertTrue(flipsOfLargeSegment(/* aimsAtLargeFiles= */ false) < 10);
        assertTrue(Files.exists(directory.resolve("large.idx")));
    }

    private long flipsOfLargeSegment(boolean aimsAtLargeFiles) throws IOException {
        return new FileCorrupter(directory, /* seed= */ 1, aimsAtLargeFiles)
                .flipBits(20).stream().filter(flip -> flip.startsWith("large")).count();
    }
}

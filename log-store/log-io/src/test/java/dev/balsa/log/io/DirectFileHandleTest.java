package dev.balsa.log.io;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectFileHandleTest {
    @TempDir
    Path directory;

    private int attempts;

    /** Each direct write consumes a byte and then fails. */
    private FileHandle failingWith(String message, Path path) throws IOException {
        NioFileIo io = new NioFileIo();
        FileHandle failing = new ForwardingFileHandle(io.create(path)) {
            @Override
            public void write(ByteBuffer source, long position) throws IOException {
                attempts++;
                source.get();
                throw new IOException(message);
            }
        };
        return new DirectFileHandle(failing, () -> io.open(path), () -> {});
    }

    @Test
    void rejectedWritesUseThePageCache() throws IOException {
        Path path = directory.resolve("file");
        try (FileHandle file = failingWith("Invalid argument", path)) {
            assertTrue(file.isDirect());
            file.write(ByteBuffer.wrap(new byte[] {1, 2}), 0);
            file.write(ByteBuffer.wrap(new byte[] {3}), 2);
            assertFalse(file.isDirect());
        }
        assertArrayEquals(new byte[] {1, 2, 3}, Files.readAllBytes(path));
        assertEquals(1, attempts);
    }

    @Test
    void otherErrorsAreNotRetried() throws IOException {
        try (FileHandle file = failingWith("Input/output error", directory.resolve("file"))) {
            assertThrows(IOException.class, () -> file.write(ByteBuffer.allocate(1), 0));
            assertEquals(0, file.size());
        }
    }
}

package dev.balsa.log.io;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class ErrnoTest {
    /** Holds in every locale, and differs from the fallback, which is in lower case. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void theTranslationIsTheMessageThatJavaReports() {
        IOException full = assertThrows(IOException.class, () -> Files.write(Path.of("/dev/full"), new byte[1]));

        assertEquals(full.getMessage(), Errno.ENOSPC.translated());
        assertNotEquals(Errno.EINVAL.isNamedIn(full.getMessage()), Errno.ENOSPC.isNamedIn(full.getMessage()));
    }
}

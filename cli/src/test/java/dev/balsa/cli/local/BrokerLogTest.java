package dev.balsa.cli.local;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.cli.CommandFailure;
import dev.balsa.cli.ExitCode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BrokerLogTest {
    @TempDir
    Path directory;

    @Test
    void showsTheErrorAndTheRemedyOfThisProcessOnly() throws IOException {
        CommandFailure failure = failure("12:00 INFO  [main] Node - Starting\nerror: a is set twice; try: one a\n");

        assertEquals(
                List.of("broker 2 exited; its log is " + file() + ":", "  error: a is set twice"),
                failure.getMessage().lines().toList());
        assertEquals("one a", failure.advice());
    }

    @Test
    void aStackTraceDoesNotDisplaceItsMessage() throws IOException {
        CommandFailure failure = failure("java.lang.OutOfMemoryError: \u00ff\n" + "\tat a.B.c(B.java:1)\n".repeat(50));

        assertEquals(2, failure.getMessage().lines().count(), failure::getMessage);
        assertEquals("again with more memory", failure.advice());
    }

    @Test
    void aSilentExitPointsToTheLog() throws IOException {
        assertEquals("read " + file(), failure("").advice());
        assertFalse(BrokerLog.fromEndOf(directory.resolve("missing")).hasLineWith(""));
    }

    /** Writes Latin-1, so that a character beyond ASCII is malformed. */
    private CommandFailure failure(String output) throws IOException {
        Files.writeString(file(), "error: an earlier process; try: something else\n");
        BrokerLog log = BrokerLog.fromEndOf(file());
        Files.writeString(file(), output, StandardCharsets.ISO_8859_1, StandardOpenOption.APPEND);
        return log.failure(ExitCode.FAILED, "broker 2 exited");
    }

    private Path file() {
        return directory.resolve("server.log");
    }
}

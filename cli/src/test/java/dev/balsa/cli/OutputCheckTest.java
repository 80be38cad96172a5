package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OutputCheckTest {
    @ParameterizedTest
    @ValueSource(strings = {"--version", "topic list --help", "generate-completion"})
    void commandFailsIfItsOutputIsLost(String arguments) {
        PrintWriter closed = new PrintWriter(Writer.nullWriter());
        closed.close();
        StringWriter errors = new StringWriter();
        int exitCode = Balsa.commandLine()
                .setOut(closed)
                .setErr(new PrintWriter(errors))
                .execute(arguments.split(" ", -1));
        assertEquals(ExitCode.FAILED, exitCode);
        assertTrue(errors.toString().contains("failed to write to standard output"), errors.toString());
    }
}

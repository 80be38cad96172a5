package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.Appender;
import dev.balsa.broker.config.ConfigException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RotatingLogTest {
    private static final int MAX_BYTES = 1_000;

    private final LoggerContext context = new LoggerContext();

    @TempDir
    Path directory;

    @Test
    void keepsTheLatestLinesInSixFilesAndStandardErrorInTheCurrentOne() throws IOException {
        Path file = directory.resolve("server.log");
        List<String> written =
                IntStream.range(0, 2_000).mapToObj(i -> "line " + i).toList();
        try (OutputStream standardError = new FileOutputStream(file.toFile(), true)) {
            Appender<ILoggingEvent> log = open(file);
            written.forEach(
                    line -> log.doAppend(new LoggingEvent("", context.getLogger("x"), Level.INFO, line, null, null)));
            standardError.write("crash\n".getBytes(StandardCharsets.UTF_8));
            log.stop();
        }

        List<String> kept = new ArrayList<>();
        for (String suffix : List.of(".5", ".4", ".3", ".2", ".1", "")) {
            Path part = Path.of(file + suffix);
            assertTrue(Files.size(part) < MAX_BYTES + 50, part + " has " + Files.size(part) + " bytes");
            kept.addAll(Files.readAllLines(part));
        }
        assertEquals("crash", kept.removeLast());
        assertEquals(written.subList(written.size() - kept.size(), written.size()), kept);
        try (Stream<Path> files = Files.list(directory)) {
            assertEquals(6, files.count());
        }
    }

    @Test
    void rejectsAFileThatCannotBeWrittenAndAnUnknownFormat() {
        assertThrows(IOException.class, () -> open(directory));
        assertThrows(ConfigException.class, () -> BrokerLogging.configure(Map.of("BALSA_LOG_FORMAT", "xml")));
    }

    private Appender<ILoggingEvent> open(Path file) throws IOException {
        context.setMDCAdapter(new LogbackMDCAdapter());
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(context);
        encoder.setPattern("%msg%n");
        encoder.start();
        return RotatingLog.open(context, encoder, file, MAX_BYTES);
    }
}

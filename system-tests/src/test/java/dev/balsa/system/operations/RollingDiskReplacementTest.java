package dev.balsa.system.operations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three nodes with the sample configuration take text (this project's documentation, repeated) from one producer while
 * each disk in turn is wiped, gated only by {@code balsa cluster health}. {@code -Dbalsa.replacement.megabytes} sets
 * the amount.
 */
@Tag("full")
class RollingDiskReplacementTest {
    private static final long MEGABYTES = Long.getLong("balsa.replacement.megabytes", 8);
    private static final int PARTITIONS = 6;

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    private final List<String> text = new ArrayList<>();
    private int written;

    @Test
    void outputEqualsInput() throws Exception {
        try (Stream<Path> files = Files.walk(RunbookSite.PROJECT.resolve("docs"))) {
            for (Path page : files.filter(file -> file.toString().endsWith(".md"))
                    .sorted()
                    .toList()) {
                text.addAll(Files.readAllLines(page));
            }
        }
        try (RunbookSite site = new RunbookSite(directory, Duration.ofSeconds(180 + MEGABYTES))) {
            site.run(site.runbook("Install three nodes"));
            site.run("balsa topic create text --partitions " + PARTITIONS);
            RunbookSite.Script producer = site.start("balsa produce text");
            try (Writer input = producer.process().outputWriter(StandardCharsets.UTF_8)) {
                writeQuarter(input);
                for (int host = 1; host <= 3; host++) {
                    RunbookSite.Script replacement = site.start(site.runbook("Replace a lost disk")
                            .replace("host3", "host" + host)
                            .replace("systemctl stop", "systemctl kill --signal=KILL"));
                    writeQuarter(input);
                    replacement.await();
                    System.out.println("Replaced disk " + host + "; " + written + " records written");
                }
            }
            producer.await();
            assertSameText(site.start("balsa consume text --from earliest --until-end --format '%p %v\\n'")
                    .await());
        }
    }

    private void writeQuarter(Writer input) throws IOException {
        for (long bytes = 0; bytes < (MEGABYTES << 20) / 4; written++) {
            String line = text.get(written % text.size());
            input.write(written + " " + line + "\n");
            bytes += line.length() + 1;
        }
        input.flush();
    }

    /** Every line occurs once, unchanged, and in input order within its partition. */
    private void assertSameText(Path output) throws IOException {
        BitSet seen = new BitSet(written);
        int[] previous = new int[PARTITIONS];
        try (Stream<String> lines = Files.lines(output)) {
            lines.forEach(line -> {
                String[] fields = line.split(" ", 3);
                int partition = Integer.parseInt(fields[0]);
                int number = Integer.parseInt(fields[1]);
                assertTrue(
                        number >= previous[partition] && !seen.get(number), () -> "duplicate or out of order: " + line);
                assertEquals(text.get(number % text.size()), fields[2]);
                previous[partition] = number;
                seen.set(number);
            });
        }
        assertEquals(written, seen.nextClearBit(0), "first missing line");
        assertEquals(written, seen.cardinality());
    }
}

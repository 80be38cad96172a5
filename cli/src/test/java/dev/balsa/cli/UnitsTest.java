package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class UnitsTest {
    @ParameterizedTest
    @CsvSource({
        "retention.ms,7d,604800000",
        "retention.ms,1h30m,5400000",
        "linger.ms,0.1ms,1",
        "retention.ms,1000,1000",
        "retention.ms,-1,-1",
        "retention.bytes,1.5GiB,1610612736",
        "batch.size,64 KiB,65536",
        "buffer.memory,10MB,10000000",
        "client.id,7d,7d"
    })
    void expandsTheUnitsThatFitTheOption(String name, String given, String expected) {
        assertEquals(Map.of(name, expected), Units.expand(Map.of(name, given)));
    }

    @ParameterizedTest
    @CsvSource({
        "retention.ms,1M",
        "retention.ms,1GiB",
        "retention.ms,1h30",
        "retention.bytes,5m",
        "retention.ms,999999999999d"
    })
    void rejectsAmbiguousAndOverflowingValues(String name, String given) {
        assertThrows(CommandFailure.class, () -> Units.expand(Map.of(name, given)));
    }

    @Test
    void flagsWithoutAUnitAreInSeconds() {
        assertEquals(0.5, new Units.Seconds().convert("0.5"));
        assertEquals(120, new Units.WholeSeconds().convert("2m"));
        assertEquals(1, new Units.WholeSeconds().convert("1ms"));
    }

    @Test
    void commentsAreExact() {
        assertEquals("  # 36h", Units.comment("retention.ms", "129600000"));
        assertEquals("  # 128MiB", Units.comment("segment.bytes", "134217728"));
        assertEquals("  # unlimited", Units.comment("flush.ms", "9223372036854775807"));
        assertEquals("", Units.comment("retention.ms", "1001"));
    }
}

package dev.balsa.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class ConnectionTest {
    @Test
    void healthChecksHaveAShortTimeoutUnlessOneIsGiven() throws IOException {
        assertEquals("15000", timeout("-b", "host:9092"));
        assertEquals("90000", timeout("-b", "host:9092", "-X", "default.api.timeout.ms=90000"));
    }

    private static String timeout(String... arguments) throws IOException {
        return CommandLine.populateCommand(new Connection(), arguments)
                .healthCheckOptions()
                .get("default.api.timeout.ms");
    }
}

package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class BrokerLoggingTest {
    /** Logback starts first. The chaos harness finds elections in the debug lines of a {@link System.Logger}. */
    @Test
    void installKeepsTheLevelsThatLogbackHasSet() {
        String name = BrokerLoggingTest.class.getName();
        ((Logger) LoggerFactory.getLogger(name)).setLevel(Level.DEBUG);

        BrokerLogging.install();

        assertTrue(System.getLogger(name).isLoggable(System.Logger.Level.DEBUG));
    }
}

package dev.balsa.broker.server;

import java.util.logging.LogManager;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Routes {@code java.util.logging} output of libraries and the Raft core to SLF4J. */
public final class BrokerLogging {
    private BrokerLogging() {}

    /** Call once, at process startup. */
    public static void install() {
        LogManager.getLogManager().reset();
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
    }
}

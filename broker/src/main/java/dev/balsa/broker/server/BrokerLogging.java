package dev.balsa.broker.server;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import dev.balsa.broker.config.ConfigException;
import dev.balsa.broker.security.access.AuditLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Completes the logging setup of {@code logback.xml}. */
public final class BrokerLogging {
    /** The environment variable that names the log file. */
    public static final String FILE_VARIABLE = "BALSA_LOG_FILE";

    /** The environment variable that gives the audit log a file of its own. */
    public static final String AUDIT_FILE_VARIABLE = "BALSA_AUDIT_FILE";

    private static final long MAX_FILE_BYTES = 10 << 20;
    private static final long MAX_AUDIT_FILE_BYTES = 100 << 20;

    private BrokerLogging() {}

    /**
     * Routes {@code java.util.logging} output of libraries and the Raft core to SLF4J. Call once, at process startup.
     */
    public static void install() {
        SLF4JBridgeHandler.removeHandlersForRootLogger();
        SLF4JBridgeHandler.install();
    }

    /**
     * Moves the log from standard error to a rotating file, if the environment names one. This is not part of {@code
     * logback.xml}, since a command run in the same environment must not write to the broker's file.
     */
    public static void configure(Map<String, String> environment) throws ConfigException, IOException {
        String format = environment.getOrDefault("BALSA_LOG_FORMAT", "text");
        if (!List.of("text", "json").contains(format)) {
            throw new ConfigException("BALSA_LOG_FORMAT is '" + format + "'; use text or json");
        }
        String file = environment.getOrDefault(FILE_VARIABLE, "");
        if (!file.isEmpty()
                && LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME) instanceof Logger root
                && root.getAppender("lines") instanceof ConsoleAppender<ILoggingEvent> console) {
            root.addAppender(
                    RotatingLog.open(root.getLoggerContext(), console.getEncoder(), Path.of(file), MAX_FILE_BYTES));
            root.detachAppender(console);
        }
        String auditFile = environment.getOrDefault(AUDIT_FILE_VARIABLE, "");
        if (!auditFile.isEmpty() && LoggerFactory.getLogger(AuditLog.LOGGER) instanceof Logger audit) {
            moveAuditLog(audit, Path.of(auditFile));
        }
    }

    /** Turns the audit log off, for a process whose brokers are all simulated. */
    public static void disableAuditLog() {
        if (LoggerFactory.getLogger(AuditLog.LOGGER) instanceof Logger audit) {
            audit.setLevel(Level.OFF);
        }
    }

    private static void moveAuditLog(Logger audit, Path file) throws IOException {
        PatternLayoutEncoder encoder = new PatternLayoutEncoder();
        encoder.setContext(audit.getLoggerContext());
        // Each event is a JSON object, whose opening brace gives way to the time.
        encoder.setPattern("{\"time\":\"%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX}\",%replace(%msg){'^.',''}%n");
        encoder.start();
        audit.addAppender(RotatingLog.open(audit.getLoggerContext(), encoder, file, MAX_AUDIT_FILE_BYTES));
        audit.setAdditive(false);
    }
}

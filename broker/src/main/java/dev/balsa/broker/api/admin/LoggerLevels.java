package dev.balsa.broker.api.admin;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import dev.balsa.broker.controller.ConfigChange;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.config.ConfigType;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.OptionEntry;
import dev.balsa.proto.v1.OptionSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Reads and changes the log levels of this process (KIP-412). The audit log is out of reach, and so are the network
 * libraries, whose debug output contains credentials.
 */
final class LoggerLevels {
    private static final String ROOT = "root";
    private static final List<String> LEVELS = List.of("TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL");

    private LoggerLevels() {}

    static List<OptionEntry> describe() {
        List<OptionEntry> entries = new ArrayList<>();
        loggers()
                .forEach((name, logger) -> entries.add(OptionEntry.newBuilder()
                        .setName(name)
                        .setValue(
                                logger.getEffectiveLevel().equals(Level.OFF)
                                        ? "FATAL"
                                        : logger.getEffectiveLevel().toString())
                        .setSource(OptionSource.OPTION_SOURCE_LOGGER)
                        .setType(ConfigType.Kind.STRING.name())
                        .build()));
        return entries;
    }

    static void alter(List<ConfigChange> changes, boolean validateOnly) throws FailureException {
        Map<String, Logger> loggers = loggers();
        List<Runnable> updates = new ArrayList<>();
        for (ConfigChange change : changes) {
            Logger logger = loggers.get(change.name());
            if (logger == null) {
                throw new FailureException(
                        ErrorReason.INVALID_CONFIG,
                        "there is no logger " + TopicName.quoted(change.name())
                                + "; describe the loggers to list them");
            }
            Level level = level(change);
            updates.add(() -> logger.setLevel(level));
        }
        if (!validateOnly) {
            updates.forEach(Runnable::run);
        }
    }

    /** Returns null for the level of the parent. */
    private static @Nullable Level level(ConfigChange change) throws FailureException {
        if (change.operation() == ConfigChange.Operation.DELETE
                && !change.name().equals(ROOT)) {
            return null;
        }
        if (change.operation() != ConfigChange.Operation.SET) {
            throw FailureException.invalid(
                    "cannot apply " + change.operation() + " to the logger " + change.name() + "; set its level");
        }
        if (!LEVELS.contains(change.value())) {
            throw new FailureException(
                    ErrorReason.INVALID_CONFIG,
                    TopicName.quoted(change.value()) + " is no log level; use one of " + LEVELS);
        }
        return Level.toLevel(change.value(), Level.OFF);
    }

    private static Map<String, Logger> loggers() {
        Map<String, Logger> loggers = new TreeMap<>();
        if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
            context.getLoggerList().stream()
                    .filter(logger -> logger.getName().startsWith("dev.balsa"))
                    .forEach(logger -> loggers.put(logger.getName(), logger));
            loggers.put(ROOT, context.getLogger(Logger.ROOT_LOGGER_NAME));
        }
        return loggers;
    }
}

package dev.balsa.broker.server;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Context;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.RollingPolicyBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.Duration;
import ch.qos.logback.core.util.FileSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/**
 * Rotates a log file by copying and truncating it. Logback's own policies rename the file, which would take along a
 * standard error stream that is redirected to it, and with it the JVM's message about a crash.
 */
final class RotatingLog extends RollingPolicyBase {
    private static final int OLD_FILES = 5;

    private final Path file;

    private RotatingLog(Path file) {
        this.file = file;
    }

    /** @throws IOException if the file cannot be written */
    static RollingFileAppender<ILoggingEvent> open(
            Context context, Encoder<ILoggingEvent> encoder, Path file, long maxBytes) throws IOException {
        RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
        appender.setContext(context);
        appender.setName("file");
        appender.setFile(file.toString());
        appender.setEncoder(encoder);

        SizeBasedTriggeringPolicy<ILoggingEvent> trigger = new SizeBasedTriggeringPolicy<>();
        trigger.setContext(context);
        trigger.setMaxFileSize(new FileSize(maxBytes));
        // By default, Logback checks the size only once a minute.
        trigger.setCheckIncrement(Duration.buildByMilliseconds(0));
        trigger.start();
        appender.setTriggeringPolicy(trigger);

        RotatingLog rotation = new RotatingLog(file);
        rotation.setContext(context);
        rotation.setParent(appender);
        rotation.start();
        appender.setRollingPolicy(rotation);

        appender.start();
        if (!appender.isStarted()) {
            throw new IOException("cannot write the log file " + file
                    + "; correct BALSA_LOG_FILE, BALSA_AUDIT_FILE or the permissions");
        }
        return appender;
    }

    @Override
    public void rollover() {
        try {
            for (int age = OLD_FILES; age > 1; age--) {
                if (Files.exists(old(age - 1))) {
                    Files.move(old(age - 1), old(age), StandardCopyOption.REPLACE_EXISTING);
                }
            }
            Files.copy(file, old(1), StandardCopyOption.REPLACE_EXISTING);
            Files.write(file, new byte[0]);
        } catch (IOException e) {
            throw new RolloverFailure("cannot rotate " + file, e);
        }
    }

    @Override
    public String getActiveFileName() {
        return file.toString();
    }

    private Path old(int age) {
        return Path.of(file + "." + age);
    }
}

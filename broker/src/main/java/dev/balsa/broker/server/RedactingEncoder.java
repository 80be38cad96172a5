package dev.balsa.broker.server;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.EncoderBase;
import dev.balsa.broker.security.access.AuditLog;
import dev.balsa.common.net.Urls;
import java.lang.reflect.Proxy;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Hides the credentials in the URLs of log messages and exceptions, which libraries quote. It leaves the audit log
 * alone, so that a client cannot hide a part of an event by its choice of a name.
 */
public final class RedactingEncoder extends EncoderBase<ILoggingEvent> {
    private @Nullable Encoder<ILoggingEvent> format;

    /** Called by Logback, before the first event. */
    public void setFormat(Encoder<ILoggingEvent> format) {
        this.format = format;
    }

    @Override
    public byte[] encode(ILoggingEvent event) {
        boolean mayHaveUrl = event.getThrowableProxy() != null
                || String.valueOf(event.getFormattedMessage()).contains("://");
        boolean redacts = mayHaveUrl && !event.getLoggerName().equals(AuditLog.LOGGER);
        return Objects.requireNonNull(format).encode(redacts ? redacted(ILoggingEvent.class, event) : event);
    }

    private static <T> T redacted(Class<T> type, T target) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (_, method, arguments) -> switch (method.invoke(
                        target, arguments)) {
                    case null -> null;
                    case String text -> Urls.redact(text);
                    case IThrowableProxy cause -> redacted(IThrowableProxy.class, cause);
                    case IThrowableProxy[] suppressed ->
                        Stream.of(suppressed)
                                .map(each -> redacted(IThrowableProxy.class, each))
                                .toArray(IThrowableProxy[]::new);
                    case Object other -> other;
                }));
    }

    @Override
    public byte[] headerBytes() {
        return new byte[0];
    }

    @Override
    public byte[] footerBytes() {
        return new byte[0];
    }
}

package dev.balsa.broker.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.ConsoleAppender;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RedactingEncoderTest {
    @ParameterizedTest
    @ValueSource(strings = {"text", "json"})
    void neitherAMessageNorAnExceptionShowsCredentials(String format) throws Exception {
        var context = new LoggerContext();
        context.setMDCAdapter(new LogbackMDCAdapter());
        var configurator = new JoranConfigurator();
        configurator.setContext(context);
        configurator.doConfigure(new ByteArrayInputStream("""
            <configuration>
              <include resource="dev/balsa/broker/logging/%s.xml"/>
              <root><appender-ref ref="lines"/></root>
            </configuration>
            """.formatted(format).getBytes(StandardCharsets.UTF_8)));
        Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
        var output = new ByteArrayOutputStream();
        assertInstanceOf(ConsoleAppender.class, root.getAppender("lines")).setOutputStream(output);
        String url = "https://a:s3cret@host/keys?key=s3cret";
        var error = new IOException(url, new IOException(url));
        error.addSuppressed(new IOException(url));

        root.warn("cannot read {}", url, error);

        String log = output.toString(StandardCharsets.UTF_8);
        assertFalse(log.contains("s3cret"), log);
        assertEquals(4, Pattern.compile("host\\\\?/keys").matcher(log).results().count(), log);
    }
}

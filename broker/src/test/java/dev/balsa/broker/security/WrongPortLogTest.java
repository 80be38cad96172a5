package dev.balsa.broker.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.security.WrongPortLog.Listener;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WrongPortLogTest {
    private final List<String> lines = new ArrayList<>();
    private long nanos;
    private final WrongPortLog log = new WrongPortLog(
            Map.of(Listener.GRPC, "a:9092 (listener)", Listener.HTTP, "a:9292 (http.listener)"),
            () -> nanos,
            lines::add);

    @ParameterizedTest
    @CsvSource({
        "h2,GRPC,true,",
        "h2,PEER,true,",
        ",KAFKA,true,",
        ",HTTP,true,",
        "h2 http/1.1,HTTP,true,",
        "h2,KAFKA,true,a:9092",
        "h2,HTTP,true,",
        "h2 http/1.1,KAFKA,true,a:9292",
        ",GRPC,true,set kafka.listener",
        ",KAFKA,false,has no TLS"
    })
    void tlsClientIsKnownByItsApplicationProtocols(String protocols, Listener reached, boolean hasTls, String advice)
            throws Exception {
        SSLEngine client = SSLContext.getDefault().createSSLEngine();
        client.setUseClientMode(true);
        SSLParameters parameters = client.getSSLParameters();
        parameters.setApplicationProtocols(protocols == null ? new String[0] : protocols.split(" "));
        client.setSSLParameters(parameters);
        ByteBuffer hello = ByteBuffer.allocate(client.getSession().getPacketBufferSize());
        client.wrap(ByteBuffer.allocate(0), hello);

        // The first read may end anywhere.
        for (int length = 0; length <= hello.position(); length++) {
            boolean isHopeless = log.inspect(reached, hasTls, hello.slice(0, length), null);
            assertFalse(isHopeless && advice == null);
        }

        assertEquals(advice == null ? 0 : 1, lines.size(), lines::toString);
        lines.forEach(line -> assertTrue(line.contains(advice), line));
    }

    @Test
    void repeatedMistakeIsCountedAndLoggedOnceAMinute() {
        for (int second = 0; second <= 60; second++) {
            nanos = TimeUnit.SECONDS.toNanos(second);
            log.report(Listener.GRPC, Listener.KAFKA, null);
        }

        assertEquals(2, lines.size());
        assertTrue(lines.getLast().contains("59 more"), lines::getLast);
    }
}

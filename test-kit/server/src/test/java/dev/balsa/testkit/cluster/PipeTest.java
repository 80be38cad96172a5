package dev.balsa.testkit.cluster;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.common.error.ErrorReason;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The pipe serializes the broker's records by reflection, so the compiler misses a change that breaks it. */
class PipeTest {
    @Test
    void messageArrivesUnchanged() {
        var request = new InterceptedRequest(
                1,
                InterceptedRequest.Operation.PRODUCE,
                /* isKafka= */ false,
                "app",
                "librdkafka",
                List.of("t"),
                "",
                "",
                -1);
        var written = new Effect("t", "id", 0, 5, 7, 1, Optional.empty());
        var failed = new Effect("t", "id", 1, -1, -1, 0, Optional.of(ErrorReason.NOT_LEADER));
        var message = Pipe.Message.of(Pipe.Kind.RESPONSE, request, List.of(), List.of(written, failed));

        var sent = new ByteArrayOutputStream();
        new Pipe(InputStream.nullInputStream(), sent).send(message);
        await().atMost(Duration.ofMinutes(1))
                .until(() -> sent.toString(StandardCharsets.UTF_8).endsWith("\n"));
        List<Pipe.Message> received = new ArrayList<>();
        new Pipe(new ByteArrayInputStream(sent.toByteArray()), OutputStream.nullOutputStream()).receive(received::add);

        assertEquals(List.of(message), received);
    }
}

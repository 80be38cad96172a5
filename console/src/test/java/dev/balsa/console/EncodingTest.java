package dev.balsa.console;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EncodingTest {
    @Test
    void aRelayedQueryKeepsLineBreaks() throws Exception {
        for (String body : List.of("", "{\n\"a\": 1\n}")) {
            Query query = new Query("/api/group", Map.of("group", "a\nb \u00e9"), body);
            assertEquals(query, Query.decode(query.encode()));
        }
    }

    @Test
    void bytesAreBase64AndDifferFromNull() throws Exception {
        var record = Json.decode(
                "{\"key\":\"AP8=\",\"value\":null,\"headers\":[{\"key\":\"a\",\"value\":\"\"}]}",
                ProduceRoutes.NewRecord.class);
        assertArrayEquals(new byte[] {0, -1}, record.key());
        assertEquals(
                "{\"key\":\"AP8=\",\"headers\":[{\"key\":\"a\",\"value\":\"\"}]}",
                new String(Json.encode(record), StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "null", "[]", "{\"value\":", "{\"value\":\"?\"}", "{\"value\":{}}", "{} {}"})
    void aMalformedBodyIsAnInvalidRequest(String body) {
        var error = assertThrows(FailureException.class, () -> Json.decode(body, ProduceRoutes.NewRecord.class));
        assertEquals(ErrorReason.INVALID_REQUEST, error.failure().reason());
    }
}

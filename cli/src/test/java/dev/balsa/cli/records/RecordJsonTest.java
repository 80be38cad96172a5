package dev.balsa.cli.records;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordJsonTest {
    @Test
    void everyPairOfBytesSurvives() throws IOException {
        for (int i = 0; i < 1 << 16; i++) {
            byte[] bytes = {(byte) (i >> 8), (byte) i};
            StringWriter line = new StringWriter();
            new RecordJson("t", 0, 0, 0, null, bytes, List.of()).write(line);
            assertEquals(1, line.toString().lines().count());
            assertArrayEquals(bytes, parse(line.toString()).value());
        }
    }

    @Test
    void aNestedValueBecomesItsText() {
        String value = "{\"id\":12345678901234567890.10,\"note\":null}";
        assertEquals(value, new String(parse("{\"value\":" + value + "}").value(), StandardCharsets.UTF_8));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "text",
                "[]",
                "{'key':'k'}",
                "{'value':'v','kye':'k'}",
                "{'value':'v'}{'value':'w'}",
                "{'value':'v'",
                "{'value':'v','value_base64':''}",
                "{'value_base64':'?'}",
                "{'value':'\\ud800'}",
                "{'value':'v','timestamp':1.5}",
                "{'value':'v','partition':4294967296}",
                "{'value':'v','headers':{}}",
                "{'value':'v','headers':[{'value':'v'}]}"
            })
    void rejectsWhatItWouldHaveToGuess(String line) {
        assertThrows(IllegalArgumentException.class, () -> parse(line.replace('\'', '"')));
    }

    private static RecordJson parse(String line) {
        return RecordJson.parse(line.getBytes(StandardCharsets.UTF_8));
    }
}

package dev.balsa.testkit.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.cli.CommandFailure;
import dev.balsa.testkit.cluster.Topics;
import dev.balsa.testkit.verdict.RecordId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InputTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 9, 40})
    void partsHoldEachRecordOnceAndInOrder(int count) {
        Input input = Input.of("orders", Integer.toString(count), 3, RecordId.NONE);

        assertEquals(
                input.records(),
                Stream.of(Input.Part.values())
                        .flatMap(part -> input.part(part).stream())
                        .toList());
        assertEquals(count >= 3, input.hasAllParts());
    }

    @Test
    void generatedRecordHasItsIdWhereTheOptionSays() {
        Input input = Input.of("orders", "1", 1, RecordId.parse("/order/a~1b"));

        assertEquals(
                List.of(Topics.Input.of("orders_1", "{\"order\":{\"a/b\":\"orders_1\"}}", Map.of(), 0)),
                input.records());
    }

    @Test
    void lineThatIsNoRecordIsNamed(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("orders.jsonl"), "{\"value\": 1}\n\n{\"id\": 2}\n");

        var failure = assertThrows(CommandFailure.class, () -> Input.of("orders", file.toString(), 1, RecordId.NONE));

        assertTrue(String.valueOf(failure.getMessage()).startsWith("line 3 of "), failure.getMessage());
    }

    @ParameterizedTest
    @ValueSource(strings = {"0", "-1", "99999999999999999999", "absent.jsonl"})
    void unusableSourceIsRejected(String source) {
        assertThrows(CommandFailure.class, () -> Input.of("orders", source, 1, RecordId.NONE));
    }
}

package dev.balsa.broker.api.search;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.common.record.BatchRecord;
import dev.balsa.proto.v1.RecordFilter;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class RecordMatcherTest {
    @Test
    void findsTextLikeStringContains() {
        Random random = new Random(1);
        for (int i = 0; i < 50_000; i++) {
            String text = word(random, 7);
            String value = word(random, 40);
            boolean ignoreCase = random.nextBoolean();
            var matcher = new RecordMatcher(RecordFilter.newBuilder()
                    .setText(text)
                    .setIgnoreCase(ignoreCase)
                    .build());
            assertEquals(
                    ignoreCase ? value.replace('A', 'a').contains(text.replace('A', 'a')) : value.contains(text),
                    matcher.matches(new BatchRecord(0, 0, null, StandardCharsets.UTF_8.encode(value), List.of())),
                    () -> text + " in " + value);
        }
    }

    private static String word(Random random, int bound) {
        return random.ints(random.nextInt(bound), 0, 4)
                .mapToObj(i -> "aaAé".substring(i, i + 1))
                .collect(Collectors.joining());
    }
}

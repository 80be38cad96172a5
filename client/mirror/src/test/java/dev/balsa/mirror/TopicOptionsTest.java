package dev.balsa.mirror;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.mirror.Source.Option;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class TopicOptionsTest {
    @Test
    void wantsEssentialDefaultsAndEverythingThatIsSet() {
        var source = Map.of(
                "retention.ms",
                new Option("7", true),
                "preallocate",
                new Option("false", true),
                "flush.ms",
                new Option("1", false),
                "leader.replication.throttled.replicas",
                new Option("0:1", false));

        assertEquals(Map.of("retention.ms", "7", "flush.ms", "1"), TopicOptions.wanted(source));
    }

    @Test
    void aRejectedOptionKeepsItsValueAndHoldsNoOther() {
        var wanted = new TreeMap<>(Map.of("a", "1", "b", "bad", "c", "1"));

        var choice = TopicOptions.choose(
                wanted,
                Map.of("b", "old", "reset", "1"),
                options -> options.containsValue("bad")
                        ? "invalid"
                        : options.containsKey("a") && !options.containsKey("c") ? "a needs c" : null);

        assertEquals(new TopicOptions.Choice(Map.of("a", "1", "b", "old", "c", "1"), Map.of("b", "invalid")), choice);
    }

    /** Kafka 2.8 describes only the difference. Kafka 3.9 enforces it wherever the newer option is unlimited. */
    @Test
    void olderLimitOnTimestampsAppliesInBothDirections() {
        String unlimited = Long.toString(Long.MAX_VALUE);
        String after = "message.timestamp.after.max.ms";
        String before = "message.timestamp.before.max.ms";
        String difference = "message.timestamp.difference.max.ms";

        assertEquals(
                Map.of(after, unlimited, before, unlimited),
                TopicOptions.wanted(Map.of(difference, new Option(unlimited, true))));
        assertEquals(
                Map.of(after, "9", before, "5"),
                TopicOptions.wanted(Map.of(
                        difference,
                        new Option("5", false),
                        after,
                        new Option("9", false),
                        before,
                        new Option(unlimited, true))));
    }
}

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
}

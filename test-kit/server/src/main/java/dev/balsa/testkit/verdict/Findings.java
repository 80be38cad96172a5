package dev.balsa.testkit.verdict;

import dev.balsa.testkit.json.Arguments;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Collects findings, and merges those of one kind, client and topic. */
final class Findings {
    private record Key(Finding.Kind kind, String client, String topic) {}

    private final Map<Key, Finding> first = new LinkedHashMap<>();
    private final Map<Key, Integer> counts = new HashMap<>();

    /** @param describe called only for the first record; returns the message, the fault and the remedy */
    void add(Finding.Kind kind, String client, String topic, Supplier<Details> describe) {
        var key = new Key(kind, client, topic);
        counts.merge(key, 1, Integer::sum);
        first.computeIfAbsent(key, _ -> {
            Details details = describe.get();
            return new Finding(
                    Arguments.nameOf(kind),
                    client,
                    topic,
                    details.message(),
                    details.fault(),
                    details.remedy(),
                    1,
                    details.events());
        });
    }

    boolean hasAny(Finding.Kind... kinds) {
        return first.keySet().stream().anyMatch(key -> List.of(kinds).contains(key.kind()));
    }

    record Details(String message, String fault, String remedy, List<Integer> events) {}

    List<Finding> toList() {
        List<Finding> all = new ArrayList<>();
        first.forEach((key, one) -> all.add(new Finding(
                one.kind(),
                one.client(),
                one.topic(),
                one.message(),
                one.fault(),
                one.remedy(),
                counts.getOrDefault(key, 1),
                one.events())));
        return all;
    }
}

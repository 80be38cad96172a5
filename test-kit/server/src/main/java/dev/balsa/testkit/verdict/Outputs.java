package dev.balsa.testkit.verdict;

import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.verdict.Findings.Details;
import dev.balsa.testkit.verdict.TopicLog.Stored;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The records that an application has derived from the test kit's input. A run with a fault gets the same input as the
 * run without, so it must not have fewer, even if no broker ever saw an attempt to write the missing ones.
 */
public final class Outputs {
    public static final Outputs NONE = new Outputs(Map.of());

    /** By topic, a preview for each key, or for each value if records have no keys. */
    private final Map<String, Map<Long, String>> topics;

    private Outputs(Map<String, Map<Long, String>> topics) {
        this.topics = topics;
    }

    /**
     * Keeps the topics whose content does not depend on timing: those with one record per input record, and those
     * whose keys are keys of the input.
     */
    static Outputs of(Collection<TopicLog> logs, List<String> inputs) {
        List<Stored> input = logs.stream()
                .filter(log -> inputs.contains(log.name()))
                .flatMap(TopicLog::records)
                .toList();
        Set<Long> keys = input.stream().map(Outputs::identity).collect(Collectors.toSet());
        Map<String, Map<Long, String>> topics = new TreeMap<>();
        for (TopicLog log : logs) {
            Map<Long, String> records = identities(log);
            if (!inputs.contains(log.name())
                    && !log.isPruned()
                    && !input.isEmpty()
                    && (records.size() == input.size() || keys.containsAll(records.keySet()))) {
                topics.put(log.name(), records);
            }
        }
        return new Outputs(topics);
    }

    private static Map<Long, String> identities(TopicLog log) {
        Map<Long, String> records = new LinkedHashMap<>();
        log.records()
                .filter(Stored::isVisible)
                .forEach(record -> records.putIfAbsent(identity(record), record.preview()));
        return records;
    }

    private static long identity(Stored record) {
        return record.content().hasKey()
                ? record.content().key()
                : record.content().value();
    }

    boolean areIn(Function<String, Optional<TopicLog>> logs) {
        return topics.entrySet().stream()
                .allMatch(topic -> logs.apply(topic.getKey())
                                .map(log -> identities(log).size())
                                .orElse(0)
                        >= topic.getValue().size());
    }

    /** Reports each of these topics that has fewer records in another run, whose application has caught up. */
    void compare(Evidence.Snapshot evidence, Map<String, TopicLog> logs, Findings findings) {
        topics.forEach((topic, expected) -> {
            TopicLog log = logs.get(topic);
            Map<Long, String> actual = log == null ? Map.of() : identities(log);
            if (actual.size() >= expected.size() || (log != null && log.isPruned())) {
                return;
            }
            Optional<String> missing = expected.entrySet().stream()
                    .filter(record -> !actual.containsKey(record.getKey()))
                    .map(Map.Entry::getValue)
                    .findFirst()
                    .filter(_ -> expected.keySet().containsAll(actual.keySet()));
            Optional<Attempt> unwritten = evidence.attempts().stream()
                    .filter(attempt -> attempt.topic().equals(topic) && !attempt.isConfirmed())
                    .findFirst();
            String client = unwritten.map(Attempt::client).orElse("");
            findings.add(
                    Finding.Kind.COMMITTED_UNPROCESSED,
                    client,
                    topic,
                    () -> new Details(
                            "the input is committed, but " + topic + " has " + actual.size()
                                    + " distinct records instead of the "
                                    + expected.size() + " of the run without faults"
                                    + missing.map(preview -> "; " + Arguments.quoted(preview) + " is missing")
                                            .orElse(""),
                            evidence.faultBefore(Integer.MAX_VALUE, "", ""),
                            unwritten.isPresent() ? SendErrorChecker.COMMIT_AFTER_OUTPUT : "",
                            unwritten.map(Attempt::event).stream().toList()));
        });
    }
}

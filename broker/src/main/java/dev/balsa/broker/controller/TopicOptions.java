package dev.balsa.broker.controller;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.metadata.TopicOption;
import dev.balsa.common.config.Suggestion;
import dev.balsa.common.error.ErrorReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** Validates topic configurations. Unknown options and invalid values fail with {@code INVALID_CONFIG}. */
final class TopicOptions {
    /** Longer names are not typos, and their edit distance is expensive to compute. */
    private static final int MAX_SUGGESTED_LENGTH = 64;

    private TopicOptions() {}

    /** Validates the options and returns them in canonical form. */
    static SortedMap<String, String> check(Map<String, String> configs) throws FailureException {
        SortedMap<String, String> checked = new TreeMap<>();
        // Sorted, so that the same request always fails with the same error.
        for (Map.Entry<String, String> config : new TreeMap<>(configs).entrySet()) {
            TopicOption option = requireOption(config.getKey());
            try {
                checked.put(option.key(), option.format(option.parse(config.getValue())));
            } catch (IllegalArgumentException e) {
                throw invalid(option.key() + ": " + e.getMessage());
            }
        }
        checkLags(checked);
        return checked;
    }

    /** Returns the configuration after applying the changes. */
    static SortedMap<String, String> alter(Map<String, String> current, Map<String, String> set, List<String> reset)
            throws FailureException {
        SortedMap<String, String> after = new TreeMap<>(current);
        for (String key : reset) {
            String name = requireOption(key).key();
            if (set.containsKey(name)) {
                throw invalid(name + " cannot be both set and deleted in one request");
            }
            after.remove(name);
        }
        after.putAll(check(set));
        checkLags(after);
        return after;
    }

    private static void checkLags(Map<String, String> checked) throws FailureException {
        String min = checked.get(TopicOption.MIN_COMPACTION_LAG_MS.key());
        String max = checked.get(TopicOption.MAX_COMPACTION_LAG_MS.key());
        if (min != null && max != null && Long.parseLong(min) > Long.parseLong(max)) {
            throw invalid("min.compaction.lag.ms (" + min + ") must not exceed max.compaction.lag.ms (" + max + ")");
        }
    }

    private static TopicOption requireOption(String key) throws FailureException {
        TopicOption option = TopicOption.of(key).orElse(null);
        if (option == null) {
            Optional<String> suggestion = key.length() > MAX_SUGGESTED_LENGTH
                    ? Optional.empty()
                    : Suggestion.closest(key, TopicOption.keys());
            throw invalid("unknown topic option " + TopicName.quoted(key) + "; "
                    + suggestion
                            .map(name -> "did you mean " + name + "?")
                            .orElse("valid options are " + String.join(", ", TopicOption.keys())));
        }
        return option;
    }

    private static FailureException invalid(String message) {
        return Failure.of(ErrorReason.INVALID_CONFIG, message).toException();
    }
}

package dev.balsa.mirror;

import dev.balsa.common.record.DeadLetterOrigin;
import dev.balsa.mirror.Source.Option;
import java.math.BigDecimal;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Chooses the options of a source topic that its copy sets. */
final class TopicOptions {
    /** These decide what a topic keeps and accepts, so the copy must not inherit its own cluster's defaults. */
    private static final Set<String> ALWAYS = Set.of(
            "cleanup.policy",
            "compression.type",
            "delete.retention.ms",
            "max.compaction.lag.ms",
            "max.message.bytes",
            "message.timestamp.after.max.ms",
            "message.timestamp.before.max.ms",
            "message.timestamp.type",
            "min.cleanable.dirty.ratio",
            "min.compaction.lag.ms",
            "retention.bytes",
            "retention.ms",
            "segment.bytes",
            "segment.ms");

    /** Kafka's only limit on timestamps before 3.6. Until 4.0, it applies in place of a newer one that is unlimited. */
    private static final String TIMESTAMP_DIFFERENCE = "message.timestamp.difference.max.ms";

    private static final String UNLIMITED = Long.toString(Long.MAX_VALUE);

    /** @param rejected by name, why the copy does not accept an option */
    record Choice(Map<String, String> accepted, Map<String, String> rejected) {}

    private TopicOptions() {}

    /** Returns the origin id that a Balsa source reports, or an empty string. No user can set a built-in default. */
    static String originId(Map<String, Option> source) {
        Option option = source.get(DeadLetterOrigin.ID_OPTION);
        return option != null && option.isDefault() ? option.value() : "";
    }

    /** Returns whether a rejection of the option changes what the topic keeps or accepts. */
    static boolean isEssential(String name) {
        return ALWAYS.contains(name) && !name.startsWith("segment.");
    }

    /** Ignores what brokers normalize: the order of a list, and the spelling of a number. */
    static boolean areEqual(String first, String second) {
        try {
            return new BigDecimal(first).compareTo(new BigDecimal(second)) == 0;
        } catch (NumberFormatException _) {
            return items(first).equals(items(second));
        }
    }

    private static Set<String> items(String list) {
        return Set.copyOf(List.of(list.toLowerCase(Locale.ROOT).split(",", -1)));
    }

    /** Omits built-in defaults that do not matter, and throttles, which name the source's brokers. */
    static Map<String, String> wanted(Map<String, Option> source) {
        Map<String, String> wanted = new TreeMap<>();
        source.forEach((name, option) -> {
            if (ALWAYS.contains(name) || !(option.isDefault() || name.endsWith(".throttled.replicas"))) {
                wanted.put(name, option.value().replace(" ", ""));
            }
        });
        if (source.containsKey(TIMESTAMP_DIFFERENCE)) {
            String difference = source.get(TIMESTAMP_DIFFERENCE).value();
            wanted.remove(TIMESTAMP_DIFFERENCE);
            for (String name : List.of("message.timestamp.after.max.ms", "message.timestamp.before.max.ms")) {
                wanted.merge(name, difference, (own, older) -> own.equals(UNLIMITED) ? older : own);
            }
        }
        return wanted;
    }

    /**
     * Finds the wanted options that the copy accepts. A rejected one keeps the value that was copied before.
     *
     * @param validate returns why the copy rejects a set of options, or null
     */
    static Choice choose(
            Map<String, String> wanted,
            Map<String, String> copied,
            Function<Map<String, String>, @Nullable String> validate) {
        if (wanted.equals(copied) || validate.apply(wanted) == null) {
            return new Choice(wanted, Map.of());
        }
        Map<String, String> accepted = new TreeMap<>(copied);
        accepted.keySet().retainAll(wanted.keySet());
        Map<String, String> rejected = new TreeMap<>();
        List<Map.Entry<String, String>> byImportance = wanted.entrySet().stream()
                .sorted(Comparator.comparing(option -> !ALWAYS.contains(option.getKey())))
                .toList();
        // One option can depend on another, such as the local retention on the total one.
        for (boolean hasGrown = true; hasGrown; ) {
            hasGrown = false;
            rejected.clear();
            for (var option : byImportance) {
                Map<String, String> candidate = new TreeMap<>(accepted);
                if (!option.getValue().equals(candidate.put(option.getKey(), option.getValue()))) {
                    String cause = validate.apply(candidate);
                    if (cause == null) {
                        accepted = candidate;
                        hasGrown = true;
                    } else {
                        rejected.put(option.getKey(), cause);
                    }
                }
            }
        }
        return new Choice(accepted, rejected);
    }
}

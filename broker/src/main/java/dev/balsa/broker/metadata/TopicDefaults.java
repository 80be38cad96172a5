package dev.balsa.broker.metadata;

import dev.balsa.broker.config.DynamicOptions;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.common.config.ConfigType;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The defaults of topic options, as one broker applies them. Immutable.
 *
 * <p>One broker's configuration must not delete records that the others would keep. So if brokers disagree about an
 * option that removes records, the value that keeps the most applies.
 */
public final class TopicDefaults {
    private static final List<TopicOption<?>> DESTRUCTIVE = List.of(
            TopicOption.RETENTION_MS,
            TopicOption.RETENTION_BYTES,
            TopicOption.CLEANUP_POLICY,
            TopicOption.DELETE_RETENTION_MS,
            TopicOption.MIN_COMPACTION_LAG_MS);

    /** Only closed segments are uploaded, so a quiet topic has to roll sooner. */
    private static final String TIERED_SEGMENT_MS = "3600000";

    /** @param settings the broker options behind the value, in order of precedence */
    public record Value(String text, List<OptionSetting> settings) {}

    private final Map<TopicOption<?>, Value> values = new LinkedHashMap<>();
    private final List<String> conflicts = new ArrayList<>();

    /** @param files by broker id; the first broker decides the options that remove no records */
    private TopicDefaults(MetadataImage image, SequencedMap<Integer, Map<String, String>> files) {
        Map.Entry<Integer, Map<String, String>> first = files.isEmpty() ? Map.entry(-1, Map.of()) : files.firstEntry();
        for (TopicOption<?> option : TopicOption.values()) {
            values.put(option, ofBroker(image, first.getKey(), first.getValue(), option));
        }
        for (TopicOption<?> option : DESTRUCTIVE) {
            Map<String, SortedSet<Integer>> brokersByValue = new TreeMap<>();
            files.forEach((id, file) -> {
                Value value = ofBroker(image, id, file, option);
                brokersByValue
                        .computeIfAbsent(value.text(), _ -> new TreeSet<>())
                        .add(id);
                values.merge(option, value, (one, other) -> safer(option, one, other));
            });
            if (brokersByValue.size() > 1) {
                conflicts.add(option.brokerKey() + " is "
                        + brokersByValue.entrySet().stream()
                                .map(value -> "'" + value.getKey() + "' on brokers " + value.getValue())
                                .collect(Collectors.joining(" and ")));
            }
        }
    }

    /** Returns the defaults of the registered brokers. */
    public static TopicDefaults of(MetadataImage image) {
        return new TopicDefaults(image, files(image));
    }

    /** @param file the topic defaults in this broker's configuration, which it may not have registered yet */
    public static TopicDefaults of(MetadataImage image, int brokerId, Map<String, String> file) {
        SequencedMap<Integer, Map<String, String>> files = files(image);
        files.putFirst(brokerId, file);
        return new TopicDefaults(image, files);
    }

    private static SequencedMap<Integer, Map<String, String>> files(MetadataImage image) {
        SequencedMap<Integer, Map<String, String>> files = new LinkedHashMap<>();
        image.brokers().values().stream()
                .filter(broker -> !broker.controllerOnly())
                .forEach(broker -> files.put(broker.id(), broker.topicDefaults()));
        return files;
    }

    /** Returns the default that one broker's options ask for. */
    public static Value ofBroker(MetadataImage image, int brokerId, Map<String, String> file, TopicOption<?> option) {
        if (option.brokerKey().isEmpty()) {
            return new Value(option.defaultText(), List.of());
        }
        List<OptionSetting> settings = new ArrayList<>(OptionSetting.ofBroker(image, brokerId, file, option.brokerKey())
                .toList());
        String text = settings.isEmpty() ? null : settings.getFirst().value();
        for (DynamicOptions.Alias alias : DynamicOptions.ALIASES) {
            String value = file.get(alias.name());
            if (alias.option() == option && value != null) {
                settings.add(new OptionSetting(alias.name(), value, OptionSetting.Source.FILE));
                text = Objects.requireNonNullElse(text, alias.convert(value));
            }
        }
        settings.add(new OptionSetting(option.brokerKey(), option.defaultText(), OptionSetting.Source.DEFAULT));
        return new Value(Objects.requireNonNullElse(text, option.defaultText()), List.copyOf(settings));
    }

    private static Value safer(TopicOption<?> option, Value one, Value other) {
        if (option == TopicOption.CLEANUP_POLICY) {
            List<String> common = new ArrayList<>(ConfigType.elements(one.text()));
            common.retainAll(ConfigType.elements(other.text()));
            return new Value(String.join(",", common), one.settings());
        }
        // A negative value means no limit.
        return Long.compareUnsigned(Long.parseLong(one.text()), Long.parseLong(other.text())) >= 0 ? one : other;
    }

    /** Describes each option that removes records and differs between brokers. */
    public List<String> conflicts() {
        return List.copyOf(conflicts);
    }

    public Value get(TopicOption<?> option) {
        return Objects.requireNonNull(values.get(option));
    }

    /** @param configs the topic's validated options, here and below */
    public String textOf(TopicOption<?> option, Map<String, String> configs) {
        Value byDefault = get(option);
        boolean rollsSooner = option == TopicOption.SEGMENT_MS
                && valueOf(TopicOption.REMOTE_STORAGE_ENABLE, configs)
                && byDefault.settings().getFirst().source() == OptionSetting.Source.DEFAULT;
        String text = option == TopicOption.CLEANUP_POLICY ? cleanupFor(configs, byDefault.text()) : byDefault.text();
        return configs.getOrDefault(option.key(), rollsSooner ? TIERED_SEGMENT_MS : text);
    }

    /**
     * Returns the part of a default {@code cleanup.policy} that applies to a topic. Tiered topics and those with dead
     * letters must not be compacted, and no controller can reject a default that a broker finds in its file.
     */
    public static String cleanupFor(Map<String, String> configs, String byDefault) {
        boolean isExempt = Boolean.parseBoolean(configs.get(TopicOption.REMOTE_STORAGE_ENABLE.key()))
                || Boolean.parseBoolean(configs.get(TopicOption.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE.key()));
        if (!isExempt) {
            return byDefault;
        }
        return byDefault.contains("delete") ? "delete" : "";
    }

    public <T> T valueOf(TopicOption<T> option, Map<String, String> configs) {
        return option.definition().parse(textOf(option, configs));
    }

    public TimestampType timestampType(Map<String, String> configs) {
        return textOf(TopicOption.MESSAGE_TIMESTAMP_TYPE, configs).equals("LogAppendTime")
                ? TimestampType.LOG_APPEND_TIME
                : TimestampType.CREATE_TIME;
    }

    public CleanupPolicy cleanupPolicy(Map<String, String> configs) {
        String policy = textOf(TopicOption.CLEANUP_POLICY, configs);
        return new CleanupPolicy(policy.contains("delete"), policy.contains("compact"));
    }

    /** Returns the defaults of the options that have an effect and that the topic does not set. */
    public SortedMap<String, String> defaultsFor(Map<String, String> configs) {
        SortedMap<String, String> unset = new TreeMap<>();
        values.keySet().forEach(option -> {
            if (option.definition().hasEffect() && !configs.containsKey(option.key())) {
                unset.put(option.key(), textOf(option, configs));
            }
        });
        return unset;
    }
}

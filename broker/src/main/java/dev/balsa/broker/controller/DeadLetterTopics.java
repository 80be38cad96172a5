package dev.balsa.broker.controller;

import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.DeadLetterOwner;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.QueueImage;
import dev.balsa.broker.metadata.ShareOptions;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Keeps the dead-letter topics of groups free of compaction, whichever of the two changes. The topic's own options are
 * checked here. Broker defaults cannot be, so the topic gets a mark that exempts it from a default of compaction.
 */
final class DeadLetterTopics {
    private static final String OPTION = GroupOptions.DEAD_LETTER_TOPIC.name();
    private static final String MARK = TopicOption.ERRORS_DEADLETTERQUEUE_GROUP_ENABLE.key();

    private DeadLetterTopics() {}

    /** Records who has set the dead-letter topic or a failure option. Repeating a value takes it over. */
    static void updateOwner(
            ControllerCommand.AlterConfigs request, List<String> failureOptions, Map<String, String> options) {
        DeadLetterOwner caller = request.caller();
        request.changes().stream()
                .map(change -> change.name())
                .filter(name -> name.equals(OPTION) || failureOptions.contains(name))
                .forEach(name -> {
                    options.remove(DeadLetterOwner.keyOf(name));
                    if (caller != null && !options.getOrDefault(name, "").isEmpty()) {
                        options.put(DeadLetterOwner.keyOf(name), caller.encode());
                    }
                });
    }

    /**
     * Checks a group's new options, and returns the records that mark its dead-letter topic. Checks only a new value,
     * so that a deleted topic does not prevent changes of other options.
     */
    static List<MetadataRecord> choose(MetadataImage image, String group, Map<String, String> options)
            throws FailureException {
        String name = options.getOrDefault(OPTION, "");
        if (name.isEmpty() || name.equals(ShareOptions.get(image, group, GroupOptions.DEAD_LETTER_TOPIC))) {
            return List.of();
        }
        TopicImage topic = image.topic(name);
        if (topic == null || TopicName.isInternal(name)) {
            throw ConfigControl.invalid(OPTION + ": there is no topic " + TopicName.quoted(name) + "; create it first");
        }
        if (TopicDefaults.of(image).cleanupPolicy(topic.configs()).compacts()) {
            throw ConfigControl.invalid(OPTION + ": compaction would remove dead letters from topic "
                    + TopicName.quoted(name) + "; choose one with cleanup.policy=delete");
        }
        if ("false".equals(topic.configs().get(MARK))) {
            throw ConfigControl.invalid(OPTION + ": topic " + TopicName.quoted(name) + " has " + MARK
                    + "=false; choose another topic, or reset that option");
        }
        QueueImage queue = image.queues().get(group, topic.id());
        if (queue != null && !queue.isRedrive()) {
            throw ConfigControl.invalid(OPTION + ": the group consumes topic " + TopicName.quoted(name)
                    + "; choose another topic, or delete that queue");
        }
        return topic.configs().containsKey(MARK)
                ? List.of()
                : List.of(MetadataRecords.topicConfigured(topic.id(), marked(topic.configs())));
    }

    /** Checks the options of a new or changed topic, and returns them with the mark if a group names the topic. */
    static SortedMap<String, String> protect(MetadataImage image, String topic, SortedMap<String, String> configs)
            throws FailureException {
        if (image.dynamicConfigs().values().stream().noneMatch(options -> topic.equals(options.get(OPTION)))) {
            return configs;
        }
        boolean compacts =
                configs.getOrDefault(TopicOption.CLEANUP_POLICY.key(), "").contains("compact");
        if (compacts || "false".equals(configs.get(MARK))) {
            // The caller may have no right to describe the group.
            throw ConfigControl.invalid("topic " + TopicName.quoted(topic)
                    + " is the dead-letter topic of a group, so it cannot "
                    + (compacts ? "be compacted" : "have " + MARK + "=false") + "; first change that group's option "
                    + OPTION + ", which `balsa queue list` shows");
        }
        return marked(configs);
    }

    private static SortedMap<String, String> marked(Map<String, String> configs) {
        SortedMap<String, String> marked = new TreeMap<>(configs);
        marked.put(MARK, "true");
        return marked;
    }
}

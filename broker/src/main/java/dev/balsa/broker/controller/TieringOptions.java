package dev.balsa.broker.controller;

import static dev.balsa.broker.controller.ConfigControl.invalid;

import dev.balsa.broker.config.TopicOption;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.TopicDefaults;
import dev.balsa.broker.metadata.TopicImage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** Validates the options of tiered storage by Kafka's rules. */
final class TieringOptions {
    private static final long SAME_AS_TOTAL = -2;

    private static final List<TopicOption<?>> RELATED = List.of(
            TopicOption.REMOTE_STORAGE_ENABLE,
            TopicOption.REMOTE_LOG_COPY_DISABLE,
            TopicOption.CLEANUP_POLICY,
            TopicOption.RETENTION_MS,
            TopicOption.RETENTION_BYTES,
            TopicOption.LOCAL_RETENTION_MS,
            TopicOption.LOCAL_RETENTION_BYTES);

    private TieringOptions() {}

    /**
     * Checks a new or changed topic. A conflict that a broker default has caused does not block
     * unrelated changes.
     */
    static void check(MetadataImage image, TopicImage topic, boolean hasObjectStore) throws FailureException {
        TopicImage existing = image.topic(topic.id());
        check(image, existing == null ? Map.of() : existing.configs(), topic.configs(), hasObjectStore);
    }

    static void check(
            MetadataImage image, Map<String, String> before, Map<String, String> after, boolean hasObjectStore)
            throws FailureException {
        boolean wasTiered = isSet(TopicOption.REMOTE_STORAGE_ENABLE, before);
        if (!isSet(TopicOption.REMOTE_STORAGE_ENABLE, after)) {
            if (wasTiered && !isSet(TopicOption.REMOTE_LOG_DELETE_ON_DISABLE, after)) {
                throw invalid("turning remote.storage.enable off deletes the records that are no longer local; confirm"
                        + " with remote.log.delete.on.disable=true, or keep them and only stop the uploads with"
                        + " remote.log.copy.disable=true");
            }
            return;
        }
        if (!wasTiered && !hasObjectStore) {
            throw invalid("remote.storage.enable=true needs an object store; set object.store.url on every node, or"
                    + " omit the option");
        }
        if (RELATED.stream().map(TopicOption::key).anyMatch(key -> !Objects.equals(before.get(key), after.get(key)))) {
            TopicDefaults defaults = TopicDefaults.of(image);
            Map<String, String> untiered = new HashMap<>(after);
            untiered.remove(TopicOption.REMOTE_STORAGE_ENABLE.key());
            // Tiering exempts a topic from a later default of compaction, but must not end a present one unasked.
            if (defaults.cleanupPolicy(wasTiered ? after : untiered).compacts()) {
                throw invalid(
                        "a compacted topic cannot be tiered; set cleanup.policy=delete or remote.storage.enable=false");
            }
            checkLocal(TopicOption.LOCAL_RETENTION_MS, TopicOption.RETENTION_MS, after, defaults);
            checkLocal(TopicOption.LOCAL_RETENTION_BYTES, TopicOption.RETENTION_BYTES, after, defaults);
        }
    }

    private static void checkLocal(
            TopicOption<Long> local, TopicOption<Long> total, Map<String, String> configs, TopicDefaults defaults)
            throws FailureException {
        long localLimit = defaults.valueOf(local, configs);
        long totalLimit = defaults.valueOf(total, configs);
        if (localLimit == SAME_AS_TOTAL || localLimit == totalLimit) {
            return;
        }
        if (totalLimit >= 0 && (localLimit < 0 || localLimit > totalLimit)) {
            throw invalid(local.key() + " (" + localLimit + ") must not exceed " + total.key() + " (" + totalLimit
                    + "); lower it, or set it to -2");
        }
        if (totalLimit >= 0 && isSet(TopicOption.REMOTE_LOG_COPY_DISABLE, configs)) {
            throw invalid(
                    local.key() + " does not apply with remote.log.copy.disable=true; set it to -2, and plan local"
                            + " disks for the whole retention");
        }
    }

    private static boolean isSet(TopicOption<?> option, Map<String, String> configs) {
        return Boolean.parseBoolean(configs.get(option.key()));
    }
}

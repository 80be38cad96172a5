package dev.balsa.client.consumer;

import dev.balsa.client.TopicPartition;
import dev.balsa.client.group.MembershipView;
import dev.balsa.client.group.Subscription;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Matches a Java pattern against a periodic listing of all topics and subscribes to the matches by name, because the
 * coordinator's RE2 lacks parts of the Java syntax.
 */
final class LocalPattern implements TopicSelection {
    private static final long MAX_INTERVAL_MS = 5_000;
    private static final long MIN_INTERVAL_MS = 100;

    private final Pattern pattern;
    private final TopicLookups lookups;
    private final long intervalMs;
    private TopicLookups.@Nullable Lookup lookup;
    private long dueMs;
    private long metadataVersion;
    private @Nullable Subscription matches;
    private Set<String> initialTopicIds = Set.of();

    LocalPattern(Pattern pattern, TopicLookups lookups, long metadataMaxAgeMs) {
        this.pattern = pattern;
        this.lookups = lookups;
        this.intervalMs = Math.max(MIN_INTERVAL_MS, Math.min(MAX_INTERVAL_MS, metadataMaxAgeMs));
    }

    @Override
    public @Nullable Subscription subscription() {
        return matches;
    }

    @Override
    public boolean includes(TopicPartition partition, MembershipView view) {
        return matches != null && matches.topics().contains(partition.topic());
    }

    @Override
    public Set<String> topics(Assignment assignment) {
        return matches == null ? Set.of() : matches.topics();
    }

    @Override
    public boolean isNew(String topicId) {
        return matches != null && !initialTopicIds.contains(topicId);
    }

    @Override
    public long step(long nowMs) {
        GetMetadataResponse listing = lookup == null ? null : lookup.response();
        if (listing != null) {
            lookup = null;
            dueMs = nowMs + intervalMs;
            match(listing);
            // Run again at once, so that the subscription reaches the coordinator.
            return nowMs;
        }
        if (lookup == null && nowMs >= dueMs) {
            lookup = lookups.start(List.of());
        }
        return lookup == null ? dueMs : Long.MAX_VALUE;
    }

    private void match(GetMetadataResponse listing) {
        if (listing.getMetadataVersion() < metadataVersion) {
            // A lagging broker would make new topics disappear again.
            return;
        }
        metadataVersion = listing.getMetadataVersion();
        if (matches == null) {
            initialTopicIds = listing.getTopicsList().stream()
                    .map(TopicMetadata::getTopicId)
                    .collect(Collectors.toSet());
        }
        matches = new Subscription(
                listing.getTopicsList().stream()
                        .map(TopicMetadata::getName)
                        .filter(pattern.asMatchPredicate())
                        .collect(Collectors.toSet()),
                "");
    }

    @Override
    public void cancel() {
        if (lookup != null) {
            lookups.cancel(lookup);
        }
    }
}

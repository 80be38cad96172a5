package dev.balsa.broker.metadata;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Resolves this node's topic defaults once per metadata image. Thread-safe. */
public final class TopicDefaultsCache {
    private record Resolved(MetadataImage image, TopicDefaults defaults) {}

    private final Function<MetadataImage, TopicDefaults> resolver;
    private volatile @Nullable Resolved latest;

    public TopicDefaultsCache(Function<MetadataImage, TopicDefaults> resolver) {
        this.resolver = resolver;
    }

    /** Take the topic's own options from the same image, or the combination may never have been configured. */
    @SuppressWarnings("ReferenceEquality") // Comparing whole images would cost more than resolving.
    public TopicDefaults of(MetadataImage image) {
        Resolved resolved = latest;
        if (resolved == null || resolved.image() != image) {
            resolved = new Resolved(image, resolver.apply(image));
            latest = resolved;
        }
        return resolved.defaults();
    }
}

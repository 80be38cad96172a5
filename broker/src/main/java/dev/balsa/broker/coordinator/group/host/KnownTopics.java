package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.config.GroupOptions;
import dev.balsa.broker.coordinator.group.decide.TopicCatalog;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.MetadataVersion;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataListener;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.common.config.ConfigKey;
import java.util.Collection;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a topic catalog from the local metadata image, and notifies listeners only of topic changes. Thread-safe.
 */
public final class KnownTopics implements MetadataListener {
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile VersionedCatalog current;

    /** Published atomically, so a reader never sees a version that is newer than the catalog. */
    private record VersionedCatalog(MetadataVersion version, Catalog catalog) {}

    public KnownTopics(MetadataImage loaded) {
        this.current = new VersionedCatalog(versionOf(loaded), new Catalog(loaded));
    }

    public TopicCatalog catalog() {
        return current.catalog();
    }

    /** Returns the locally applied metadata version. */
    MetadataVersion version() {
        return current.version();
    }

    /**
     * Calls {@code changed} on the metadata event loop whenever a topic is created, deleted or expanded, ACLs or
     * run-time options change, or the cluster is recovered or restored.
     */
    void listen(Runnable changed) {
        listeners.add(changed);
    }

    void unlisten(Runnable changed) {
        listeners.remove(changed);
    }

    @Override
    public void onMetadataChange(MetadataDelta delta) {
        MetadataVersion version = versionOf(delta.image());
        if (delta.created().isEmpty()
                && delta.image().fenced().equals(current.catalog().image().fenced())
                && delta.deleted().isEmpty()
                && delta.image()
                        .backups()
                        .runningRestore()
                        .equals(current.catalog().image().backups().runningRestore())
                && delta.image()
                        .dynamicConfigs()
                        .equals(current.catalog().image().dynamicConfigs())
                && delta.replicaChanges().stream().noneMatch(change -> isTruncated(change.assignment()))
                && delta.image().security().isSameAs(current.catalog().image().security())) {
            MetadataImage known = current.catalog().image();
            boolean isSame = delta.image().queues().equals(known.queues())
                    && mirrors(delta.image()).equals(mirrors(known));
            current = new VersionedCatalog(version, isSame ? current.catalog() : new Catalog(delta.image()));
        } else {
            current = new VersionedCatalog(version, new Catalog(delta.image()));
            listeners.forEach(Runnable::run);
        }
    }

    private static List<UUID> mirrors(MetadataImage image) {
        return image.topics().values().stream()
                .filter(TopicImage::isMirror)
                .map(TopicImage::id)
                .toList();
    }

    private boolean isTruncated(PartitionAssignment changed) {
        var key = new PartitionKey(changed.topicId(), changed.partition().partition());
        return !changed.partition().truncations().equals(current.catalog().truncations(key));
    }

    private static MetadataVersion versionOf(MetadataImage image) {
        return new MetadataVersion(image.fenced().size(), image.version());
    }

    private record Catalog(MetadataImage image) implements TopicCatalog {
        @Override
        public MetadataVersion version() {
            return versionOf(image);
        }

        @Override
        public @Nullable Topic byName(String name) {
            TopicImage topic = image.topic(name);
            return topic == null || TopicName.isInternal(name) ? null : topic(topic);
        }

        @Override
        public @Nullable Topic byId(UUID id) {
            TopicImage topic = image.topic(id);
            return topic == null || TopicName.isInternal(topic.name()) ? null : topic(topic);
        }

        @Override
        public Collection<Topic> all() {
            return image.topics().values().stream()
                    .filter(topic -> !TopicName.isInternal(topic.name()))
                    .map(Catalog::topic)
                    .toList();
        }

        @Override
        public List<LogTruncation> truncations(PartitionKey partition) {
            TopicImage topic = image.topic(partition.topicId());
            return topic == null
                            || partition.partition() < 0
                            || partition.partition() >= topic.partitions().size()
                    ? List.of()
                    : topic.partitions().get(partition.partition()).truncations();
        }

        @Override
        public long retainedSinceMs(PartitionKey partition, CommittedOffset offset) {
            TopicImage topic = image.topic(partition.topicId());
            if (topic == null || topic.mirror() == null) {
                return offset.committedAtMs();
            }
            return topic.isMirror()
                    ? Long.MAX_VALUE
                    : Math.max(offset.committedAtMs(), topic.mirror().getPromotedAtMs());
        }

        @Override
        public boolean isRestoring(UUID topicId) {
            TopicImage topic = image.topic(topicId);
            return topic != null && image.backups().isRestoring(topic.name());
        }

        @Override
        public boolean isShareGroup(String group) {
            return image.queues().hasGroup(group);
        }

        @Override
        public boolean isVisible(Topic topic, Subscription.Viewer viewer) {
            return image.security()
                    .allows(viewer.principal(), viewer.host(), AclOperation.DESCRIBE, Resource.topic(topic.name()));
        }

        @Override
        public OptionalInt groupOption(String group, ConfigKey<?> option) {
            String own = image.configs(ConfigScope.group(group)).get(option.name());
            String text = own == null
                    ? image.configs(ConfigScope.CLUSTER).get(GroupOptions.BROKER_PREFIX + option.name())
                    : own;
            return text == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(text));
        }

        private static Topic topic(TopicImage topic) {
            return new Topic(topic.name(), topic.id(), topic.partitions().size());
        }
    }
}

package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ConfigScope;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.ImageStore;
import dev.balsa.broker.metadata.MetadataDelta;
import dev.balsa.broker.metadata.MetadataFormatException;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.metadata.ReplicaTask;
import dev.balsa.broker.metadata.TopicImage;
import dev.balsa.broker.replication.statemachine.MapDiff;
import dev.balsa.broker.replication.statemachine.SnapshotFiles;
import dev.balsa.broker.replication.statemachine.StoredState;
import dev.balsa.broker.replication.store.StateBatch;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.broker.replication.store.StateStore;
import dev.balsa.broker.replication.store.StateStore.Family;
import dev.balsa.log.io.DiskFull;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.internal.v1.TopicCreated;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;

/**
 * Persists the metadata image in the state store, with one metadata record per broker, topic and partition. This
 * broker's pending replica tasks are stored separately.
 */
public final class StoredImage extends StoredState<MetadataImage> implements ImageStore {
    private static final RaftGroupId GROUP = RaftGroupId.METADATA;
    private static final byte COUNTERS = 2;
    private static final byte BROKERS = 3;
    private static final byte TOPICS = 4;
    private static final byte PARTITIONS = 5;
    private static final byte CLUSTER = 6;
    private static final byte SECURITY = 7;
    private static final byte CONFIGS = 8;
    private static final byte TIERED_TOPICS = 9;
    private static final byte QUEUES = 10;
    private static final int NEXT_GROUP_ID = 1;
    private static final int NEXT_PRODUCER_ID = 2;
    private static final int RECOVERED_PRODUCER_ID = 3;
    private static final int FEATURE_LEVEL = 1;
    private static final int FENCED = 2;
    private static final int MEMBERSHIP = 3;
    private static final int BACKUPS = 4;
    private static final int OWNERSHIP_EPOCH = 5;

    /** Key prefix of replica tasks. */
    private static final byte TASKS = 1;

    private final StateStore store;
    private final ReplicaId self;
    private final FeatureRange featureLevels;

    /** Tasks since the last checkpoint. The event loop adds to them without taking the lock. */
    private final Map<RaftGroupId, ReplicaTask> unsavedTasks = new ConcurrentSkipListMap<>();

    /** Whether a writable topic has become a mirror since the last flush. Guarded by this. */
    private boolean hasNewMirror;

    /**
     * @param self only tasks for this replica id are stored
     * @param featureLevels an image above these levels is rejected
     */
    public StoredImage(StateStore store, SnapshotFiles snapshots, ReplicaId self, FeatureRange featureLevels) {
        super(store, snapshots, GROUP, MetadataImage.EMPTY);
        this.store = store;
        this.self = self;
        this.featureLevels = featureLevels;
    }

    @Override
    protected void diff(MetadataImage before, MetadataImage after, RowWriter rows) {
        for (String name : MapDiff.changedKeys(before.topics(), after.topics())) {
            TopicImage old = before.topic(name);
            TopicImage topic = after.topic(name);
            hasNewMirror |= old != null && !old.isMirror() && topic != null && topic.isMirror();
        }
        rows.write(StateKeys.row(GROUP, COUNTERS, NEXT_GROUP_ID), StateKeys.value(after.nextGroupId()));
        rows.write(StateKeys.row(GROUP, COUNTERS, NEXT_PRODUCER_ID), StateKeys.value(after.nextProducerId()));
        if (before.recoveredProducerId() != after.recoveredProducerId()) {
            rows.write(
                    StateKeys.row(GROUP, COUNTERS, RECOVERED_PRODUCER_ID),
                    StateKeys.value(after.recoveredProducerId()));
        }
        if (before.featureLevel() != after.featureLevel()) {
            rows.write(
                    StateKeys.row(GROUP, CLUSTER, FEATURE_LEVEL),
                    MetadataRecords.featureLevelRaised(after.featureLevel()).toByteArray());
        }
        if (!before.fenced().equals(after.fenced())) {
            rows.write(
                    StateKeys.row(GROUP, CLUSTER, FENCED),
                    MetadataRecords.directoriesFenced(List.copyOf(after.fenced()))
                            .toByteArray());
        }
        if (!before.backups().equals(after.backups())) {
            rows.write(
                    StateKeys.row(GROUP, CLUSTER, BACKUPS),
                    MetadataRecords.backupsChanged(after.backups()).toByteArray());
        }
        if (!before.membership().equals(after.membership())) {
            rows.write(
                    StateKeys.row(GROUP, CLUSTER, MEMBERSHIP),
                    MetadataRecords.membershipChanged(after.membership()).toByteArray());
        }
        if (!before.ownershipEpoch().equals(after.ownershipEpoch())) {
            rows.write(
                    StateKeys.row(GROUP, CLUSTER, OWNERSHIP_EPOCH),
                    MetadataRecords.ownershipAdvanced(after.ownershipEpoch()).toByteArray());
        }
        if (!before.tieredTopics().equals(after.tieredTopics())) {
            before.tieredTopics().stream()
                    .filter(id -> !after.tieredTopics().contains(id))
                    .forEach(id -> rows.write(StateKeys.row(GROUP, TIERED_TOPICS, id), null));
            after.tieredTopics().stream()
                    .filter(id -> !before.tieredTopics().contains(id))
                    .forEach(id -> rows.write(
                            StateKeys.row(GROUP, TIERED_TOPICS, id),
                            MetadataRecords.tieredTopicChanged(id, false).toByteArray()));
        }
        diffTable(
                before.brokers(),
                after.brokers(),
                broker -> StateKeys.row(GROUP, BROKERS, broker.id()),
                MetadataRecords::brokerRegistered,
                rows);
        diffTable(
                before.topics(),
                after.topics(),
                topic -> StateKeys.row(GROUP, TOPICS, topic.id()),
                MetadataRecords::storedTopic,
                rows);
        diffTable(
                before.partitions(),
                after.partitions(),
                one -> StateKeys.row(
                        GROUP, PARTITIONS, one.topicId(), one.partition().partition()),
                one -> MetadataRecords.partitionCreated(one.topicId(), one.partition()),
                rows);
        for (ConfigScope scope : MapDiff.changedKeys(before.dynamicConfigs(), after.dynamicConfigs())) {
            SortedMap<String, String> configs = after.configs(scope);
            rows.write(
                    StateKeys.row(GROUP, CONFIGS, scope.type() + ":" + scope.name()),
                    configs.isEmpty()
                            ? null
                            : MetadataRecords.configsChanged(scope, configs).toByteArray());
        }
        diffTable(
                before.queues().byId(),
                after.queues().byId(),
                queue -> StateKeys.row(GROUP, QUEUES, Long.toHexString(queue.id())),
                MetadataRecords::queueCreated,
                rows);
        diffTable(
                before.security().entries(),
                after.security().entries(),
                entry -> StateKeys.row(GROUP, SECURITY, entry.key()),
                entry -> MetadataRecords.securityChanged(entry, false),
                rows);
    }

    private static <K extends Comparable<? super K>, V> void diffTable(
            NavigableMap<K, V> before,
            NavigableMap<K, V> after,
            Function<V, byte[]> key,
            Function<V, MetadataRecord> record,
            RowWriter rows) {
        List<K> changed = MapDiff.changedKeys(before, after);
        // Row keys are not map keys: a topic that is recreated under its name moves to another row.
        changed.stream().map(before::get).filter(Objects::nonNull).forEach(old -> rows.write(key.apply(old), null));
        changed.stream()
                .map(after::get)
                .filter(Objects::nonNull)
                .forEach(value ->
                        rows.write(key.apply(value), record.apply(value).toByteArray()));
    }

    /** Adds the replica tasks of a committed change to the next checkpoint. Does not block. */
    public void addTasks(MetadataDelta delta) {
        unsavedTasks.putAll(delta.tasksFor(self));
    }

    @Override
    protected void onReplace(MetadataImage before, MetadataImage after) {

        addTasks(MetadataDelta.between(before, after));
    }

    @Override
    protected void write(StateBatch batch) throws IOException {
        Map<RaftGroupId, ReplicaTask> tasks = new TreeMap<>();
        unsavedTasks.forEach(tasks::put);
        tasks.forEach((group, task) -> batch.put(Family.LOCAL, taskKey(group), new byte[] {code(task)}));
        store.write(batch);
        tasks.forEach(unsavedTasks::remove);
        if (hasNewMirror) {
            flushNewMirror();
        }
    }

    /** After a crash, this broker could otherwise lead the topic as a writable one until it reaches the controller. */
    private void flushNewMirror() throws IOException {
        try {
            store.flush();
            hasNewMirror = false;
        } catch (IOException e) {
            // The rows are written, so the checkpoint must advance. The next one flushes again.
            if (!DiskFull.isCauseOf(e)) {
                throw e;
            }
        }
    }

    @Override
    protected MetadataImage read(StateRows rows, long version) throws IOException {
        NavigableMap<Integer, BrokerRegistration> brokers = new TreeMap<>();
        for (MetadataRecord record : records(rows, BROKERS)) {
            BrokerRegistration broker = BrokerRegistration.of(record.getBrokerRegistered());
            brokers.put(broker.id(), broker);
        }
        NavigableMap<UUID, TopicCreated> created = new TreeMap<>();
        NavigableMap<UUID, List<PartitionImage>> placed = new TreeMap<>();
        for (MetadataRecord record : records(rows, TOPICS)) {
            UUID id = Ids.uuid(record.getTopicCreated().getTopicId());
            created.put(id, record.getTopicCreated());
            placed.put(id, new ArrayList<>());
        }
        NavigableMap<RaftGroupId, PartitionAssignment> partitions = new TreeMap<>();
        for (MetadataRecord record : records(rows, PARTITIONS)) {
            UUID topicId = Ids.uuid(record.getPartitionCreated().getTopicId());
            TopicCreated topic = created.get(topicId);
            List<PartitionImage> siblings = placed.get(topicId);
            if (topic == null || siblings == null) {
                throw new IOException("the state database has a partition of the unknown topic id " + topicId
                        + "; move it away and start again");
            }
            PartitionImage partition = PartitionImage.of(record.getPartitionCreated());
            siblings.add(partition);
            partitions.put(partition.group(), new PartitionAssignment(topic.getName(), topicId, partition));
        }
        NavigableMap<String, TopicImage> topics = new TreeMap<>();
        NavigableMap<UUID, String> names = new TreeMap<>();
        created.forEach((id, topic) -> {
            topics.put(topic.getName(), TopicImage.of(topic, placed.getOrDefault(id, List.of())));
            names.put(id, topic.getName());
        });
        MetadataImage cluster = new ImageBuilder(MetadataImage.EMPTY)
                .applyAll(records(rows, CLUSTER))
                .applyAll(records(rows, SECURITY))
                .applyAll(records(rows, CONFIGS))
                .applyAll(records(rows, QUEUES))
                .applyAll(records(rows, TIERED_TOPICS))
                .image();
        featureLevels.checkReadable(cluster.featureLevel());
        return new MetadataImage(
                version,
                counter(rows, NEXT_GROUP_ID, MetadataImage.EMPTY.nextGroupId()),
                counter(rows, NEXT_PRODUCER_ID, MetadataImage.EMPTY.nextProducerId()),
                counter(rows, RECOVERED_PRODUCER_ID, MetadataImage.EMPTY.recoveredProducerId()),
                brokers,
                topics,
                names,
                partitions,
                cluster.featureLevel(),
                cluster.fenced(),
                cluster.membership(),
                cluster.backups(),
                cluster.tieredTopics(),
                cluster.ownershipEpoch(),
                cluster.security(),
                cluster.queues(),
                cluster.dynamicConfigs());
    }

    private static List<MetadataRecord> records(StateRows rows, byte table) throws IOException {
        List<MetadataRecord> records = new ArrayList<>();
        rows.scan(Family.META, StateKeys.table(GROUP, table), (key, value) -> {
            try {
                records.add(MetadataRecords.parse(ByteBuffer.wrap(value)));
            } catch (MetadataFormatException e) {
                throw new IOException("the state database holds an unreadable row: " + e.getMessage(), e);
            }
        });
        return records;
    }

    private static long counter(StateRows rows, int number, long otherwise) throws IOException {
        byte[] value = rows.get(Family.META, StateKeys.row(GROUP, COUNTERS, number));
        return value == null ? otherwise : ByteBuffer.wrap(value).getLong();
    }

    @Override
    public synchronized SortedMap<RaftGroupId, ReplicaTask> tasks() throws IOException {
        SortedMap<RaftGroupId, ReplicaTask> tasks = new TreeMap<>();
        store.scan(Family.LOCAL, new byte[] {TASKS}, (key, value) -> {
            RaftGroupId group = new RaftGroupId(ByteBuffer.wrap(key).getLong(1));
            tasks.put(group, task(value[0]));
        });
        tasks.putAll(unsavedTasks);
        return tasks;
    }

    @Override
    public synchronized void taskDone(RaftGroupId group, ReplicaTask task) throws IOException {
        byte[] key = taskKey(group);
        byte[] saved = store.get(Family.LOCAL, key);
        // An unsaved task supersedes the saved one. A newer task of the other kind must survive this call.
        boolean wasUnsaved = unsavedTasks.remove(group, task);
        if (saved != null && (wasUnsaved || saved[0] == code(task))) {
            store.write(new StateBatch().delete(Family.LOCAL, key));
        }
    }

    private static byte[] taskKey(RaftGroupId group) {
        return ByteBuffer.allocate(9).put(TASKS).putLong(group.value()).array();
    }

    private static byte code(ReplicaTask task) {
        return switch (task) {
            case CREATE -> 1;
            case DELETE -> 2;
        };
    }

    private static ReplicaTask task(byte code) throws IOException {
        return switch (code) {
            case 1 -> ReplicaTask.CREATE;
            case 2 -> ReplicaTask.DELETE;
            default -> throw new IOException("the state database holds a task of the unknown kind " + code);
        };
    }
}

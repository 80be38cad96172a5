package dev.balsa.broker.metadata;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.config.SecurityProtocol;
import dev.balsa.broker.security.access.Acl;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.AclPermission;
import dev.balsa.broker.security.access.PatternType;
import dev.balsa.broker.security.access.Quota;
import dev.balsa.broker.security.access.QuotaEntity;
import dev.balsa.broker.security.access.ResourceType;
import dev.balsa.broker.security.access.ScramCredential;
import dev.balsa.broker.security.access.ScramMechanism;
import dev.balsa.broker.security.access.ScramUser;
import dev.balsa.broker.security.access.SecurityEntry;
import dev.balsa.proto.internal.v1.MetadataRecord;
import dev.balsa.proto.v1.MirrorLink;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/** Generates random metadata records that are valid for a given image. */
public final class RandomMetadataRecords {
    private final Random random;

    public RandomMetadataRecords(Random random) {
        this.random = random;
    }

    /** The records of one entry; never empty. */
    public List<MetadataRecord> next(MetadataImage image) {
        return switch (random.nextInt(10)) {
            case 9 ->
                List.of(
                        security(),
                        security(),
                        dynamicConfigs(),
                        MetadataRecords.tieredTopicChanged(new UUID(1, image.version() % 3), image.version() % 2 == 0),
                        MetadataRecords.ownershipAdvanced(new OwnershipEpoch(image.version(), -7, 2)));
            case 0 -> List.of(broker());
            case 1 ->
                List.of(MetadataRecords.producerIdsAllocated(image.nextProducerId(), 1 + random.nextInt(1_000), 1));
            case 2 ->
                image.topics().isEmpty()
                        ? topic(image)
                        : List.of(MetadataRecords.topicDeleted(anyTopic(image).id()));
            case 3 -> image.topics().isEmpty() ? topic(image) : partitions(image, anyTopic(image));
            case 4 -> image.partitions().isEmpty() ? topic(image) : List.of(reassignment(anyPartition(image)));
            case 5 -> image.partitions().isEmpty() ? topic(image) : List.of(replicas(anyPartition(image)));
            case 6 ->
                image.topics().isEmpty()
                        ? topic(image)
                        : List.of(configured(anyTopic(image)), queue(image), mirror(image));
            case 7 -> image.topics().isEmpty() ? topic(image) : membership(anyTopic(image));
            default -> topic(image);
        };
    }

    ClusterMembership goals(UUID topicId) {
        return ClusterMembership.INITIAL
                .withControllers(shuffled(List.of(0, 1, 2, 3), random))
                .withDecommissioned(new ReplicaId(9, new UUID(9, random.nextInt(3))))
                .withState(random.nextInt(6), BrokerState.DRAINED)
                .withState(random.nextInt(6), BrokerState.DECOMMISSIONING)
                .withRebalancing(random.nextBoolean())
                .withResizing(Map.of(topicId, 1 + random.nextInt(7)))
                .withFixedSize(topicId)
                .withThrottle(random.nextLong(1L << 40));
    }

    private List<MetadataRecord> membership(TopicImage topic) {
        return List.of(
                MetadataRecords.membershipChanged(goals(topic.id())),
                MetadataRecords.replicationFactorChanged(topic.id(), 1 + random.nextInt(7)),
                MetadataRecords.brokerUnregistered(3 + random.nextInt(3)));
    }

    /** A promoted one, since a new mirror flushes the state, which tests of crashes want to control. */
    private static MetadataRecord mirror(MetadataImage image) {
        return MetadataRecords.mirrorChanged(
                image.topicNames().lastKey(),
                MirrorLink.newBuilder()
                        .setSyncedAtMs(image.version())
                        .setPromotedAtMs(1)
                        .build());
    }

    private static MetadataRecord queue(MetadataImage image) {
        long id = image.queues().all().isEmpty() ? 1 : image.queues().byId().lastKey() + 1;
        return id > 1 && image.version() % 3 == 0
                ? MetadataRecords.queueDeleted(image.queues().byId().firstKey())
                : MetadataRecords.queueCreated(new QueueImage(
                        id, "group-" + id, image.topicNames().firstKey(), List.of(id << 32), id % 2 == 0));
    }

    private MetadataRecord security() {
        return MetadataRecords.securityChanged(securityEntry(), random.nextInt(3) == 0);
    }

    SecurityEntry securityEntry() {
        String name = "u" + random.nextInt(3);
        byte[] bytes = {(byte) random.nextInt(), 1};
        return switch (random.nextInt(4)) {
            case 0 ->
                new ScramUser(
                        name,
                        List.of(new ScramCredential(
                                ScramMechanism.values()[random.nextInt(2)], bytes, 4_096, new byte[] {2}, new byte[] {3
                                })));
            case 1 ->
                new Acl(
                        "User:" + name,
                        "10.0.0.1",
                        ResourceType.GROUP,
                        "größe",
                        PatternType.values()[random.nextInt(2)],
                        AclOperation.READ,
                        AclPermission.values()[random.nextInt(2)]);
            case 2 ->
                random.nextBoolean()
                        ? new Quota(
                                new QuotaEntity(random.nextBoolean() ? name : null, QuotaEntity.DEFAULT, null),
                                Map.of("request_percentage", random.nextDouble()))
                        : new Quota("User:" + name, random.nextLong(1L << 40), random.nextLong(1L << 40));
            default -> new SecurityEntry.Bootstrapped(name);
        };
    }

    private MetadataRecord broker() {
        return MetadataRecords.brokerRegistered(registration());
    }

    BrokerRegistration registration() {
        int id = random.nextInt(6);
        UUID incarnation = new UUID(id, random.nextInt(3));
        String host = random.nextBoolean() ? "host" : "::1";
        return new BrokerRegistration(
                id,
                incarnation,
                Stream.of(ListenerProtocol.values())
                        .limit(1 + random.nextInt(2))
                        .map(protocol -> new AdvertisedListener(
                                protocol.name(), protocol, SecurityProtocol.SSL, host + ":" + random.nextInt(65_536)))
                        .toList(),
                host + ":1",
                random.nextBoolean() ? "" : "r" + random.nextInt(3),
                random.nextInt(4) == 0,
                FeatureRange.SUPPORTED,
                random.nextBoolean() ? Map.of() : Map.of("log.retention.hours", "" + id));
    }

    private MetadataRecord dynamicConfigs() {
        ConfigScope scope = List.of(ConfigScope.CLUSTER, ConfigScope.broker(3), ConfigScope.group("3"))
                .get(random.nextInt(3));
        return MetadataRecords.configsChanged(
                scope, new TreeMap<>(random.nextBoolean() ? Map.of() : Map.of("option", "" + random.nextInt())));
    }

    private List<MetadataRecord> topic(MetadataImage image) {
        String name = "t" + random.nextInt(1_000_000);
        if (image.topic(name) != null) {
            return List.of(broker());
        }
        TreeMap<String, String> configs = configs();
        UUID id = new UUID(random.nextLong(), random.nextLong());
        List<MetadataRecord> records = new ArrayList<>(List.of(MetadataRecords.topicCreated(name, id, 1, configs)));
        addPartitions(records, id, 0, 1 + random.nextInt(4), image.nextGroupId());
        return records;
    }

    private TreeMap<String, String> configs() {
        TreeMap<String, String> configs = new TreeMap<>();
        for (int i = random.nextInt(3); i > 0; i--) {
            configs.put("k" + random.nextInt(9), "v" + random.nextInt(9));
        }
        return configs;
    }

    private MetadataRecord configured(TopicImage topic) {
        return MetadataRecords.topicConfigured(topic.id(), configs());
    }

    private List<MetadataRecord> partitions(MetadataImage image, TopicImage topic) {
        List<MetadataRecord> records = new ArrayList<>();
        addPartitions(records, topic.id(), topic.partitions().size(), 1 + random.nextInt(3), image.nextGroupId());
        return records;
    }

    private void addPartitions(List<MetadataRecord> records, UUID topicId, int first, int count, long firstGroup) {
        long group = firstGroup + random.nextInt(3);
        for (int i = 0; i < count; i++) {
            List<ReplicaId> replicas = new ArrayList<>();
            for (int r = random.nextInt(3); r >= 0; r--) {
                replicas.add(new ReplicaId(r, new UUID(r, 0)));
            }
            records.add(MetadataRecords.partitionCreated(
                    topicId, new PartitionImage(first + i, new RaftGroupId(group++), replicas)));
        }
    }

    private TopicImage anyTopic(MetadataImage image) {
        return new ArrayList<>(image.topics().values())
                .get(random.nextInt(image.topics().size()));
    }

    private static <T> List<T> shuffled(List<T> all, Random random) {
        List<T> some = new ArrayList<>(all);
        Collections.shuffle(some, random);
        return some.subList(0, 1 + random.nextInt(some.size()));
    }

    private MetadataRecord reassignment(PartitionAssignment assignment) {
        return MetadataRecords.reassignmentStarted(
                assignment.partition().group(), shuffled(List.of(0, 1, 2, 3, 4, 5), random));
    }

    private MetadataRecord replicas(PartitionAssignment assignment) {
        List<ReplicaId> replicas = new ArrayList<>();
        for (int id : shuffled(List.of(0, 1, 2, 3, 4, 5), random)) {
            replicas.add(new ReplicaId(id, new UUID(id, random.nextInt(3))));
        }
        return MetadataRecords.replicasChanged(assignment.partition().group(), replicas);
    }

    private PartitionAssignment anyPartition(MetadataImage image) {
        return new ArrayList<>(image.partitions().values())
                .get(random.nextInt(image.partitions().size()));
    }
}

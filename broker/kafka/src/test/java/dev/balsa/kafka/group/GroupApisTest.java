package dev.balsa.kafka.group;

import static dev.balsa.kafka.KafkaTestCluster.eventually;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.GroupDescription;
import dev.balsa.kafka.KafkaTestCluster;
import dev.balsa.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.GroupNotEmptyException;
import org.apache.kafka.common.errors.GroupSubscribedToTopicException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("full")
@Timeout(180)
class GroupApisTest {
    private static final String TOPIC = "events";
    private static final TopicPartition FIRST = new TopicPartition(TOPIC, 0);

    private static KafkaTestCluster cluster;
    private static Admin admin;
    private static BalsaAdmin balsa;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new KafkaTestCluster(directory, 1, Map.of());
        cluster.createTopic(TOPIC, 4);
        admin = cluster.admin(Map.of());
        balsa = new BalsaAdmin(Map.of("bootstrap.servers", cluster.grpcBootstrap()));
        admin.alterConsumerGroupOffsets("first", Map.of(FIRST, new OffsetAndMetadata(0)))
                .all()
                .get();
    }

    @AfterAll
    static void stop() {
        balsa.close();
        admin.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"eager", "cooperative", "consumer"})
    void membersSharePartitionsAndAreVisibleThroughBothProtocols(String group) throws Exception {
        boolean isClassic = !group.equals("consumer");
        Map<String, Object> options = new HashMap<>(Map.of("group.id", group, "enable.auto.commit", false));
        options.putAll(isClassic ? Map.of("heartbeat.interval.ms", 100) : Map.of("group.protocol", "consumer"));
        if (group.equals("cooperative")) {
            options.put("partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
        }
        try (var one = subscribed(options)) {
            awaitShares(4, List.of(one));
            one.commitSync(Map.of(FIRST, new OffsetAndMetadata(0, Optional.of(1), "note")));
            try (var two = subscribed(options)) {
                awaitShares(2, List.of(one, two));

                ConsumerGroupDescription described =
                        admin.describeConsumerGroups(List.of(group)).all().get().get(group);
                assertEquals(isClassic ? GroupType.CLASSIC : GroupType.CONSUMER, described.type());
                assertEquals(GroupState.STABLE, described.groupState());
                assertEquals(
                        Set.of(one.assignment(), two.assignment()),
                        described.members().stream()
                                .map(member -> member.assignment().topicPartitions())
                                .collect(Collectors.toSet()));
                assertTrue(admin.listGroups().all().get().stream()
                        .anyMatch(listed ->
                                listed.groupId().equals(group) && listed.type().orElseThrow() == described.type()));

                GroupDescription natively = balsa.groups().describe(group, false);
                assertEquals(isClassic ? "consumer" : "", natively.protocolType());
                assertEquals(
                        List.of(2, 2),
                        natively.members().stream()
                                .map(member -> member.assigned().size())
                                .toList());

                assertFails(
                        GroupNotEmptyException.class,
                        admin.deleteConsumerGroups(List.of(group)).all());
                assertFails(
                        GroupSubscribedToTopicException.class,
                        admin.deleteConsumerGroupOffsets(group, Set.of(FIRST)).all());
            }
            awaitShares(4, List.of(one));
        }
        assertEquals(
                Map.of(FIRST, new OffsetAndMetadata(0, Optional.of(1), "note")),
                admin.listConsumerGroupOffsets(group)
                        .partitionsToOffsetAndMetadata()
                        .get());
        eventually(() ->
                assertEquals("EMPTY", balsa.groups().describe(group, false).state()));
        admin.deleteConsumerGroupOffsets(group, Set.of(FIRST)).all().get();
        admin.deleteConsumerGroups(List.of(group)).all().get();
        assertFails(
                GroupIdNotFoundException.class,
                admin.describeConsumerGroups(List.of(group)).all());
    }

    @Test
    void aStaticMemberFencesItsPredecessorWithoutARebalance() throws Exception {
        Map<String, Object> options =
                Map.of("group.id", "static", "group.instance.id", "box", "enable.auto.commit", false);
        try (var old = subscribed(options)) {
            awaitShares(4, List.of(old));
            int generation = old.groupMetadata().generationId();
            try (var successor = subscribed(options)) {
                awaitShares(4, List.of(successor));
                assertEquals(generation, successor.groupMetadata().generationId());
                assertThrows(
                        FencedInstanceIdException.class, () -> old.commitSync(Map.of(FIRST, new OffsetAndMetadata(0))));
            }
        }
        admin.removeMembersFromConsumerGroup("static", new RemoveMembersFromConsumerGroupOptions())
                .all()
                .get();
        assertEquals("EMPTY", balsa.groups().describe("static", false).state());
    }

    /** kafkajs rewinds a group by committing -2 and reading it back. */
    @Test
    void aNegativeOffsetReadsBackOnlyToKafkaClients() throws Exception {
        var second = new TopicPartition(TOPIC, 1);
        admin.alterConsumerGroupOffsets(
                        "reset", Map.of(FIRST, new OffsetAndMetadata(5), second, new OffsetAndMetadata(6)))
                .all()
                .get();
        var commit = new OffsetCommitRequestData()
                .setTopics(List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                        .setName(TOPIC)
                        .setPartitions(List.of(
                                new OffsetCommitRequestData.OffsetCommitRequestPartition().setCommittedOffset(-2)))));
        try (RawClient client = new RawClient(cluster.kafkaPort(1))) {
            for (String group : List.of("reset", "reset", "never-committed")) {
                assertError(
                        Errors.NONE,
                        client.call(commit.setGroupId(group), 5, OffsetCommitResponseData.class)
                                .topics()
                                .getFirst()
                                .partitions()
                                .getFirst()
                                .errorCode());
                var fetch = new OffsetFetchRequestData().setGroupId(group).setTopics(null);
                assertEquals(
                        -2,
                        client.call(fetch, 5, OffsetFetchResponseData.class)
                                .topics()
                                .getFirst()
                                .partitions()
                                .getFirst()
                                .committedOffset());
            }
        }
        assertEquals(List.of(6L), List.copyOf(balsa.groups().committed("reset").values()));
        assertEquals(
                OptionalLong.empty(),
                balsa.groups().lag("reset", List.of()).partitions().getFirst().committedOffset());
    }

    /** Each version also goes through an error response, whose encoding differs between versions. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7, 8, 9})
    void everyVersionServesAnOpaqueProtocol(int version) throws IOException {
        String group = "connect-" + version;
        byte[] opaque = {1, 2, 3};
        try (RawClient client = new RawClient(cluster.kafkaPort(1))) {
            var join = new JoinGroupRequestData()
                    .setGroupId(group)
                    .setRebalanceTimeoutMs(60_000)
                    .setProtocolType("connect");
            join.protocols()
                    .add(new JoinGroupRequestData.JoinGroupRequestProtocol()
                            .setName("sessioned")
                            .setMetadata(opaque));
            assertError(
                    Errors.INVALID_SESSION_TIMEOUT,
                    client.call(join, version, JoinGroupResponseData.class).errorCode());
            var joined = client.call(join.setSessionTimeoutMs(60_000), version, JoinGroupResponseData.class);
            if (version >= 4) {
                assertError(Errors.MEMBER_ID_REQUIRED, joined.errorCode());
                joined = client.call(join.setMemberId(joined.memberId()), version, JoinGroupResponseData.class);
            }
            String id = joined.memberId();
            int generation = joined.generationId();
            assertEquals(id, joined.leader());
            assertArrayEquals(opaque, joined.members().getFirst().metadata());

            var sync = new SyncGroupRequestData().setGroupId(group).setMemberId(id);
            sync.assignments()
                    .add(new SyncGroupRequestData.SyncGroupRequestAssignment()
                            .setMemberId(id)
                            .setAssignment(opaque));
            assertError(
                    Errors.ILLEGAL_GENERATION,
                    client.call(sync, Math.min(version, 5), SyncGroupResponseData.class)
                            .errorCode());
            assertArrayEquals(
                    opaque,
                    client.call(sync.setGenerationId(generation), Math.min(version, 5), SyncGroupResponseData.class)
                            .assignment());

            var heartbeat =
                    new HeartbeatRequestData().setGroupId(group).setMemberId(id).setGenerationId(generation);
            assertError(
                    Errors.NONE,
                    client.call(heartbeat, Math.min(version, 4), HeartbeatResponseData.class)
                            .errorCode());

            var describe = new DescribeGroupsRequestData()
                    .setGroups(List.of(group, "missing"))
                    .setIncludeAuthorizedOperations(version >= 3);
            var described = client.call(describe, Math.min(version, 6), DescribeGroupsResponseData.class)
                    .groups();
            assertArrayEquals(opaque, described.getFirst().members().getFirst().memberAssignment());
            // READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS and ALTER_CONFIGS.
            assertEquals(
                    version >= 3 ? 0b1101_0100_1000 : Integer.MIN_VALUE,
                    described.getFirst().authorizedOperations());
            assertError(
                    version < 6 ? Errors.NONE : Errors.GROUP_ID_NOT_FOUND,
                    described.getLast().errorCode());
            assertTrue(
                    client
                            .call(new ListGroupsRequestData(), Math.min(version, 5), ListGroupsResponseData.class)
                            .groups()
                            .stream()
                            .anyMatch(listed -> listed.groupId().equals(group)
                                    && listed.protocolType().equals("connect")));

            commitAndFetch(client, group, id, generation, version);

            var leave = new LeaveGroupRequestData().setGroupId(group);
            if (version < 3) {
                leave.setMemberId(id);
            } else {
                leave.members().add(new LeaveGroupRequestData.MemberIdentity().setMemberId(id));
            }
            assertError(
                    Errors.NONE,
                    client.call(leave, Math.min(version, 5), LeaveGroupResponseData.class)
                            .errorCode());
            assertError(
                    Errors.UNKNOWN_MEMBER_ID,
                    client.call(heartbeat, Math.min(version, 4), HeartbeatResponseData.class)
                            .errorCode());
        }
    }

    private static void commitAndFetch(RawClient client, String group, String memberId, int generation, int version)
            throws IOException {
        var commit = new OffsetCommitRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setGenerationIdOrMemberEpoch(generation);
        commit.topics()
                .add(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                        .setName(TOPIC)
                        .setPartitions(Stream.of(0, 99)
                                .map(index -> new OffsetCommitRequestData.OffsetCommitRequestPartition()
                                        .setPartitionIndex(index)
                                        .setCommittedOffset(7)
                                        .setCommittedMetadata(null))
                                .toList()));
        var committed = client.call(commit, Math.max(version, 2), OffsetCommitResponseData.class)
                .topics()
                .getFirst()
                .partitions();
        assertError(Errors.NONE, committed.getFirst().errorCode());
        assertError(Errors.UNKNOWN_TOPIC_OR_PARTITION, committed.getLast().errorCode());

        int single = Math.clamp(version, 1, 7);
        var fetch = new OffsetFetchRequestData()
                .setTopics(List.of(new OffsetFetchRequestData.OffsetFetchRequestTopic()
                        .setName(TOPIC)
                        .setPartitionIndexes(List.of(0, 1))));
        var failed = client.call(fetch, single, OffsetFetchResponseData.class);
        assertError(
                Errors.INVALID_GROUP_ID,
                single == 1 ? failed.topics().getFirst().partitions().getFirst().errorCode() : failed.errorCode());
        assertEquals(
                List.of(7L, -1L),
                client
                        .call(fetch.setGroupId(group), single, OffsetFetchResponseData.class)
                        .topics()
                        .getFirst()
                        .partitions()
                        .stream()
                        .map(partition -> partition.committedOffset())
                        .toList());
    }

    /** A Kafka client confirms only changes that it has seen. */
    @Test
    void partitionsThatAMemberNeverSawAreReleasedForIt() throws IOException {
        try (RawClient client = new RawClient(cluster.kafkaPort(1))) {
            var joined = heartbeat(client, "a", 0, List.of());
            assertEquals(0, partitions(joined));
            heartbeat(client, "b", 0, List.of(TOPIC));
            assertNull(heartbeat(client, "a", joined.memberEpoch(), null).assignment(), "nothing has changed");
            joined = heartbeat(client, "a", joined.memberEpoch(), List.of(TOPIC));
            assertEquals(0, partitions(joined), "b still owns all partitions");

            // Between two of its heartbeats, a receives four partitions and is asked to release two.
            heartbeat(client, "b", -1, null);
            var third = heartbeat(client, "c", 0, List.of(TOPIC));
            assertEquals(3_000, third.heartbeatIntervalMs(), "a client may use the interval as its timeout");
            joined = heartbeat(client, "a", joined.memberEpoch(), null);
            assertEquals(2, partitions(joined));
            assertNull(heartbeat(client, "c", third.memberEpoch(), null).assignment(), "the heartbeat may be late");
            heartbeat(client, "a", joined.memberEpoch(), null);
            assertEquals(2, partitions(heartbeat(client, "c", third.memberEpoch(), null)));
        }
    }

    @ParameterizedTest
    @CsvSource({"apache-kafka-java,-1,0", "librdkafka,-2,0", "confluent-kafka-go,-1,2147483645"})
    void lateLeaveDoesNotAffectAMemberThatHasJoinedAgain(String software, int leaveEpoch, int firstId)
            throws IOException {
        var join = consumerJoin("late-" + software, "a").setInstanceId("one");
        var leave = join.duplicate().setMemberEpoch(leaveEpoch);
        Class<ConsumerGroupHeartbeatResponseData> type = ConsumerGroupHeartbeatResponseData.class;
        try (RawClient abandoned = connect(software);
                RawClient current = connect(software)) {
            abandoned.call(join, 1, firstId + 1, type);
            assertEquals(4, partitions(current.call(join, 1, (firstId + 3) & Integer.MAX_VALUE, type)));

            assertNotEquals(0, abandoned.call(leave, 1, firstId + 2, type).errorCode());
            var other = join.duplicate().setMemberId("b").setInstanceId(null);
            assertEquals(0, partitions(current.call(other, 1, type)));

            assertError(Errors.NONE, current.call(leave, 1, 10, type).errorCode());
        }
    }

    @Test
    void leaveOfAClientWithUnorderedCorrelationIdsTakesEffect() throws IOException {
        var join = consumerJoin("unordered", "a");
        try (RawClient client = connect("other")) {
            client.call(join, 1, 9, ConsumerGroupHeartbeatResponseData.class);
            var left = client.call(join.setMemberEpoch(-1), 1, 1, ConsumerGroupHeartbeatResponseData.class);
            assertError(Errors.NONE, left.errorCode());
        }
    }

    @Test
    void memberWhoseCorrelationIdsRestartJoinsByRetrying() throws IOException {
        var join = consumerJoin("renumbered", "a");
        Class<ConsumerGroupHeartbeatResponseData> type = ConsumerGroupHeartbeatResponseData.class;
        try (RawClient client = connect("apache-kafka-java")) {
            client.call(join, 1, 1_000, type);
            for (int id = 1; id <= 5; id++) {
                assertError(
                        Errors.COORDINATOR_LOAD_IN_PROGRESS,
                        client.call(join, 1, id, type).errorCode());
            }
            assertEquals(4, partitions(client.call(join, 1, 6, type)));
        }
    }

    /** A classic client discards its member id when it leaves, so the id identifies a late request. */
    @Test
    void lateClassicLeaveDoesNotRemoveTheSuccessorOfAStaticMember() throws IOException {
        var join = classicJoin("late-leave").setGroupInstanceId("one");
        try (RawClient client = connect("other")) {
            String first = client.call(join, 5, JoinGroupResponseData.class).memberId();
            client.call(join, 5, JoinGroupResponseData.class);
            var identity = new LeaveGroupRequestData.MemberIdentity()
                    .setMemberId(first)
                    .setGroupInstanceId("one");
            var leave = new LeaveGroupRequestData().setGroupId(join.groupId()).setMembers(List.of(identity));
            var left = client.call(leave, 3, LeaveGroupResponseData.class);
            assertError(Errors.FENCED_INSTANCE_ID, left.members().getFirst().errorCode());
        }
    }

    @Test
    void lateClassicJoinStartsNoGeneration() throws IOException {
        var join = classicJoin("late-join");
        try (RawClient abandoned = connect("apache-kafka-java");
                RawClient current = connect("apache-kafka-java")) {
            join.setMemberId(
                    abandoned.call(join, 5, 1, JoinGroupResponseData.class).memberId());
            int generation =
                    current.call(join, 5, 3, JoinGroupResponseData.class).generationId();
            var sync = new SyncGroupRequestData()
                    .setGroupId(join.groupId())
                    .setMemberId(join.memberId())
                    .setGenerationId(generation);
            assertError(
                    Errors.NONE,
                    current.call(sync, 3, 4, SyncGroupResponseData.class).errorCode());

            abandoned.call(join, 5, 2, JoinGroupResponseData.class);
            assertError(
                    Errors.NONE,
                    current.call(sync, 3, 5, SyncGroupResponseData.class).errorCode());
        }
    }

    @Test
    void illegalNamesInASubscriptionCountAsMissingTopics() throws IOException {
        var names = List.of(TOPIC, "two words", "", "__groups", "x".repeat(300));
        assertEquals(
                4, partitions(expect(Errors.NONE, consumerJoin("illegal", "a").setSubscribedTopicNames(names))));
    }

    @Test
    void anInstanceIdIsHeldUntilItsMemberLeavesOrIsRemoved() throws Exception {
        var first = consumerJoin("held", "a").setInstanceId("box");
        var second = consumerJoin("held", "b").setInstanceId("box");
        var beat =
                renewal("held", "a", expect(Errors.NONE, first).memberEpoch()).setInstanceId("box");
        expect(Errors.UNRELEASED_INSTANCE_ID, second);
        expect(Errors.FENCED_INSTANCE_ID, second.duplicate().setMemberEpoch(-2));
        expect(Errors.NONE, beat);

        expect(Errors.NONE, beat.duplicate().setMemberEpoch(-2));
        expect(Errors.FENCED_MEMBER_EPOCH, beat);
        assertEquals(4, partitions(expect(Errors.NONE, second)));
        expect(Errors.FENCED_INSTANCE_ID, beat);
        expect(Errors.UNRELEASED_INSTANCE_ID, first);

        admin.removeMembersFromConsumerGroup("held", new RemoveMembersFromConsumerGroupOptions())
                .all()
                .get();
        assertEquals(4, partitions(expect(Errors.NONE, first)));
    }

    @Test
    void aGroupThatOnlyStoresOffsetsIsASimpleClassicGroup() throws Exception {
        var described =
                admin.describeConsumerGroups(List.of("first")).all().get().get("first");
        assertEquals(GroupType.CLASSIC, described.type());
        assertTrue(described.isSimpleConsumerGroup());
        assertTrue(admin.listGroups().all().get().stream()
                .anyMatch(listed -> listed.groupId().equals("first") && listed.isSimpleConsumerGroup()));
    }

    @Test
    void offsetsOfARecreatedTopicAreNotReachableByItsFormerId() throws Exception {
        var partition = new TopicPartition("recreated", 0);
        cluster.createTopic(partition.topic(), 1);
        Uuid former = admin.describeTopics(List.of(partition.topic()))
                .allTopicNames()
                .get()
                .get(partition.topic())
                .topicId();
        assertEquals(List.of(Errors.NONE, Errors.NONE, 7L), commitAndFetchById(former));

        admin.deleteTopics(List.of(partition.topic())).all().get();
        cluster.createTopic(partition.topic(), 1);
        admin.alterConsumerGroupOffsets("by-id", Map.of(partition, new OffsetAndMetadata(1)))
                .all()
                .get();
        assertEquals(List.of(Errors.UNKNOWN_TOPIC_ID, Errors.UNKNOWN_TOPIC_ID, -1L), commitAndFetchById(former));
    }

    /** Returns both errors and the fetched offset. */
    private static List<Object> commitAndFetchById(Uuid id) throws IOException {
        var offset = new OffsetCommitRequestData.OffsetCommitRequestPartition().setCommittedOffset(7);
        var commit = new OffsetCommitRequestData()
                .setGroupId("by-id")
                .setTopics(List.of(new OffsetCommitRequestData.OffsetCommitRequestTopic()
                        .setTopicId(id)
                        .setPartitions(List.of(offset))));
        var topic = new OffsetFetchRequestData.OffsetFetchRequestTopics()
                .setTopicId(id)
                .setPartitionIndexes(List.of(0));
        var fetch = new OffsetFetchRequestData()
                .setGroups(List.of(new OffsetFetchRequestData.OffsetFetchRequestGroup()
                        .setGroupId("by-id")
                        .setTopics(List.of(topic))));
        try (RawClient client = connect("other")) {
            var committed = client.call(commit, 10, OffsetCommitResponseData.class)
                    .topics()
                    .getFirst();
            var group = client.call(fetch, 10, OffsetFetchResponseData.class)
                    .groups()
                    .getFirst();
            var fetched = group.topics().getFirst().partitions().getFirst();
            return List.of(
                    Errors.forCode(committed.partitions().getFirst().errorCode()),
                    Errors.forCode(fetched.errorCode()),
                    fetched.committedOffset());
        }
    }

    private static ConsumerGroupHeartbeatResponseData expect(Errors error, ConsumerGroupHeartbeatRequestData request)
            throws IOException {
        try (RawClient client = connect("other")) {
            var response = client.call(request, 1, ConsumerGroupHeartbeatResponseData.class);
            assertError(error, response.errorCode());
            return response;
        }
    }

    private static ConsumerGroupHeartbeatRequestData renewal(String group, String id, int epoch) {
        return new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(id)
                .setMemberEpoch(epoch);
    }

    private static ConsumerGroupHeartbeatRequestData consumerJoin(String group, String id) {
        return renewal(group, id, 0)
                .setRebalanceTimeoutMs(300_000)
                .setSubscribedTopicNames(List.of(TOPIC))
                .setTopicPartitions(List.of());
    }

    private static JoinGroupRequestData classicJoin(String group) {
        var join = new JoinGroupRequestData()
                .setGroupId(group)
                .setSessionTimeoutMs(30_000)
                .setRebalanceTimeoutMs(30_000)
                .setProtocolType("custom");
        join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("any"));
        return join;
    }

    private static RawClient connect(String software) throws IOException {
        RawClient client = new RawClient(cluster.kafkaPort(1));
        var hello = new ApiVersionsRequestData().setClientSoftwareName(software).setClientSoftwareVersion("1");
        client.call(hello, 3, ApiVersionsResponseData.class);
        return client;
    }

    private static ConsumerGroupHeartbeatResponseData heartbeat(
            RawClient client, String id, int epoch, @Nullable List<String> topics) throws IOException {
        var request = (epoch == 0 ? consumerJoin("unseen", id) : renewal("unseen", id, epoch))
                .setSubscribedTopicNames(topics);
        var response = client.call(request, 1, ConsumerGroupHeartbeatResponseData.class);
        assertError(Errors.NONE, response.errorCode());
        return response;
    }

    private static int partitions(ConsumerGroupHeartbeatResponseData response) {
        return response.assignment() == null
                ? 0
                : response.assignment().topicPartitions().stream()
                        .mapToInt(topic -> topic.partitions().size())
                        .sum();
    }

    private static KafkaConsumer<String, String> subscribed(Map<String, Object> options) {
        Map<String, Object> all = new HashMap<>(options);
        // Closing waits for the last fetch.
        all.put("fetch.max.wait.ms", 20);
        KafkaConsumer<String, String> consumer = cluster.consumer(all);
        consumer.subscribe(List.of(TOPIC));
        return consumer;
    }

    private static void awaitShares(int partitions, List<KafkaConsumer<String, String>> consumers) {
        eventually(() -> {
            consumers.forEach(consumer -> consumer.poll(Duration.ofMillis(20)));
            consumers.forEach(
                    consumer -> assertEquals(partitions, consumer.assignment().size()));
        });
    }

    private static void assertError(Errors expected, short code) {
        assertEquals(expected, Errors.forCode(code));
    }

    private static void assertFails(Class<? extends Exception> expected, KafkaFuture<?> future) {
        assertInstanceOf(
                expected, assertThrows(ExecutionException.class, future::get).getCause());
    }
}

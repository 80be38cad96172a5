package dev.balsa.kafka.group;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.kafka.protocol.ClientSoftware;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.jspecify.annotations.Nullable;

/**
 * Serves ConsumerGroupHeartbeat (KIP-848) on groups with server-side assignment, which Kafka and Balsa consumers can
 * therefore share. Kafka clients send only what has changed, so one of their heartbeats may take two of Balsa's.
 */
final class ConsumerMembership {
    static final String DEFAULT_ASSIGNOR = "uniform";

    /** Kafka clients cannot long poll, so a member asks more often while its partitions change hands. */
    private static final int RECONCILING_INTERVAL_MS = 250;

    private final KafkaRequest request;
    private final ConsumerGroupHeartbeatRequestData body;
    private final String memberId;
    private final boolean toleratesShortInterval;

    /** Null if unchanged. */
    private final @Nullable SortedSet<PartitionKey> owned;

    private ConsumerMembership(KafkaRequest request, ConsumerGroupHeartbeatRequestData body) {
        this.request = request;
        this.body = body;
        this.toleratesShortInterval =
                ClientSoftware.of(request.connection().orElseThrow()).toleratesShortHeartbeatInterval();
        // Only clients of version 0 leave the id to the broker (KIP-1082).
        this.memberId = body.memberId().isEmpty() && body.memberEpoch() == 0
                ? Uuid.randomUuid().toString()
                : body.memberId();
        this.owned = body.topicPartitions() == null ? null : keys(body.topicPartitions());
    }

    static CompletableFuture<ConsumerGroupHeartbeatResponseData> heartbeat(
            KafkaRequest request, ConsumerGroupHeartbeatRequestData body) {
        validate(body, request.version());
        return new ConsumerMembership(request, body).serve().exceptionally(error -> {
            Failure failure = Futures.failure(error);
            // This is the error that clients expect for a group of another type.
            Errors code = failure.reason() == ErrorReason.INCONSISTENT_GROUP_PROTOCOL
                    ? Errors.GROUP_ID_NOT_FOUND
                    : KafkaErrors.coordinator(failure);
            return new ConsumerGroupHeartbeatResponseData()
                    .setErrorCode(code.code())
                    .setErrorMessage(failure.message());
        });
    }

    private static void validate(ConsumerGroupHeartbeatRequestData body, int version) {
        boolean isJoin = body.memberEpoch() == 0;
        require(!body.groupId().isBlank(), "set a group id");
        require(!body.memberId().isBlank() || (isJoin && version == 0), "set a member id");
        require(!"".equals(body.instanceId()) && !"".equals(body.rackId()), "send null for no instance id or rack");
        require(
                body.memberEpoch() != ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH
                        || body.instanceId() != null,
                "send the instance id to leave temporarily");
        if (isJoin) {
            require(body.rebalanceTimeoutMs() != -1, "join with a rebalance timeout");
            require(List.of().equals(body.topicPartitions()), "join with an empty list of partitions");
            require(
                    body.subscribedTopicNames() != null || body.subscribedTopicRegex() != null,
                    "join with topic names or a pattern");
        }
    }

    static void require(boolean condition, String remedy) {
        if (!condition) {
            throw Errors.INVALID_REQUEST.exception("the heartbeat is malformed; " + remedy);
        }
    }

    private CompletableFuture<ConsumerGroupHeartbeatResponseData> serve() {
        int epoch = body.memberEpoch();
        boolean isAway = epoch == ConsumerGroupHeartbeatRequest.LEAVE_GROUP_STATIC_MEMBER_EPOCH;
        if (isAway || epoch == ConsumerGroupHeartbeatRequest.LEAVE_GROUP_MEMBER_EPOCH) {
            return request.api()
                    .groups()
                    .leave(
                            request,
                            new GroupRequest.Leave(
                                    body.groupId(), memberId, Parts.orEmpty(body.instanceId()), 0, isAway, ""),
                            Parts.BYTES)
                    .thenApply(_ -> new ConsumerGroupHeartbeatResponseData()
                            .setMemberId(memberId)
                            .setMemberEpoch(epoch));
        }
        return send(epoch == 0 ? subscription(Subscription.NONE) : null, owned)
                .thenCompose(this::updateSubscription)
                .thenApply(this::response);
    }

    /** The topic names and the pattern change independently. Names that are too long to match are not stored. */
    private Subscription subscription(Subscription current) {
        return new Subscription(
                Objects.requireNonNullElse(body.subscribedTopicNames(), current.topics()).stream()
                        .filter(name -> name.length() <= TopicName.MAX_LENGTH)
                        .toList(),
                Objects.requireNonNullElse(body.subscribedTopicRegex(), current.pattern()));
    }

    private CompletableFuture<Member> updateSubscription(Member member) {
        Subscription current = member.profile().subscription();
        Subscription wanted = subscription(current);
        return wanted.topics().equals(current.topics()) && wanted.pattern().equals(current.pattern())
                ? CompletableFuture.completedFuture(member)
                : send(wanted, null);
    }

    private CompletableFuture<Member> send(
            @Nullable Subscription subscription, @Nullable SortedSet<PartitionKey> partitions) {
        int epoch = body.memberEpoch();
        var heartbeat = new GroupRequest.Heartbeat(
                body.groupId(),
                memberId,
                epoch,
                Parts.orEmpty(body.instanceId()),
                subscription,
                partitions == null ? null : GroupRequest.Owned.of(partitions),
                0,
                0,
                0,
                Math.max(0, body.rebalanceTimeoutMs()),
                Objects.requireNonNullElse(body.serverAssignor(), epoch == 0 ? DEFAULT_ASSIGNOR : ""),
                request.clientId(),
                request.clientHost(),
                true);
        int elements = 1
                + (subscription == null ? 0 : subscription.topics().size())
                + (partitions == null ? 0 : partitions.size());
        return request.api().groups().heartbeat(request, heartbeat, 0, Parts.BYTES * elements);
    }

    private ConsumerGroupHeartbeatResponseData response(Member member) {
        int intervalMs = member.profile().heartbeatIntervalMs();
        boolean asksOften = toleratesShortInterval && !member.isReconciled();
        var response = new ConsumerGroupHeartbeatResponseData()
                .setMemberId(memberId)
                .setMemberEpoch(Math.toIntExact(member.epoch()))
                .setHeartbeatIntervalMs(asksOften ? Math.min(intervalMs, RECONCILING_INTERVAL_MS) : intervalMs);
        // Clients send every field after an error.
        boolean isComplete = body.rebalanceTimeoutMs() >= 0 && owned != null;
        if (member.epoch() != body.memberEpoch() || isComplete) {
            var assignment = new ConsumerGroupHeartbeatResponseData.Assignment();
            TopicIds.byTopic(member.assigned().keySet())
                    .forEach((id, partitions) -> assignment
                            .topicPartitions()
                            .add(new ConsumerGroupHeartbeatResponseData.TopicPartitions()
                                    .setTopicId(TopicIds.toKafka(id))
                                    .setPartitions(partitions)));
            response.setAssignment(assignment);
        }
        return response;
    }

    private static SortedSet<PartitionKey> keys(List<ConsumerGroupHeartbeatRequestData.TopicPartitions> topics) {
        SortedSet<PartitionKey> keys = new TreeSet<>();
        for (ConsumerGroupHeartbeatRequestData.TopicPartitions topic : topics) {
            UUID id = TopicIds.fromKafka(topic.topicId());
            topic.partitions().forEach(partition -> keys.add(new PartitionKey(id, partition)));
        }
        return keys;
    }
}

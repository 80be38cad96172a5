package dev.balsa.kafka.admin;

import dev.balsa.broker.api.admin.AdminApi;
import dev.balsa.broker.controller.ControllerCommand;
import dev.balsa.broker.controller.ControllerCommand.Resizing;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.PartitionImage;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.Chunks;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignablePartitionResponse;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData.ReassignableTopicResponse;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData.ListPartitionReassignmentsTopics;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingPartitionReassignment;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Starts, cancels and lists reassignments (KIP-455). */
public final class ReassignmentHandlers {
    /** Leaves most of the controller's queue to other requests. */
    private static final int MAX_IN_FLIGHT = 200;

    private ReassignmentHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ControllerRelay.api(
                                ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
                                1,
                                AlterPartitionReassignmentsRequestData.class,
                                AlterPartitionReassignmentsResponseData.class,
                                ReassignmentHandlers::alter)
                        .withNote("At most 7 replicas. A move needs a majority of the present ones."),
                ControllerRelay.api(
                                ApiKeys.LIST_PARTITION_REASSIGNMENTS,
                                0,
                                ListPartitionReassignmentsRequestData.class,
                                ListPartitionReassignmentsResponseData.class,
                                ReassignmentHandlers::list)
                        .withNote("Internal topics only if they are named."));
    }

    private static CompletableFuture<AlterPartitionReassignmentsResponseData> alter(
            KafkaRequest request, AlterPartitionReassignmentsRequestData body) throws FailureException {
        // Each partition is authorized anyway, but clients expect a denial for the whole request.
        request.api().access().of(request).require(AclOperation.ALTER, Resource.CLUSTER);
        var response = new AlterPartitionReassignmentsResponseData()
                .setErrorMessage(null)
                .setAllowReplicationFactorChange(body.allowReplicationFactorChange());
        Resizing resizing = body.allowReplicationFactorChange() ? Resizing.PERMANENT : Resizing.FORBIDDEN;
        List<Supplier<CompletableFuture<Errors>>> changes = new ArrayList<>();
        for (ReassignableTopic topic : body.topics()) {
            var results = new ReassignableTopicResponse().setName(topic.name());
            response.responses().add(results);
            for (ReassignablePartition partition : topic.partitions()) {
                var result = new ReassignablePartitionResponse().setPartitionIndex(partition.partitionIndex());
                results.partitions().add(result);
                changes.add(() -> AdminErrors.of(
                                () -> change(request, topic.name(), partition, resizing), ReassignmentHandlers::error)
                        .thenApply(error -> {
                            result.setErrorCode(error.error().code()).setErrorMessage(error.message());
                            return error.error();
                        }));
            }
        }
        return Chunks.run(changes, MAX_IN_FLIGHT)
                .thenApply(errors -> Set.copyOf(errors).equals(Set.of(Errors.NOT_CONTROLLER))
                        ? response.setErrorCode(Errors.NOT_CONTROLLER.code())
                        : response);
    }

    private static CompletableFuture<PartitionImage> change(
            KafkaRequest request, String topic, ReassignablePartition partition, Resizing resizing) {
        AdminApi admin = request.api().admin();
        int index = partition.partitionIndex();
        return partition.replicas() == null
                ? admin.cancelReassignment(request, new PartitionId(topic, index))
                : admin.reassignPartition(
                        request,
                        new ControllerCommand.ReassignPartition(
                                topic,
                                index,
                                partition.replicas(),
                                /* validateOnly= */ false,
                                resizing,
                                /* allowsDownBrokers= */ true));
    }

    private static Errors error(Failure failure) {
        return switch (failure.reason()) {
            case INVALID_NAME -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case UNKNOWN_BROKER, INVALID_REQUEST -> Errors.INVALID_REPLICA_ASSIGNMENT;
            default -> KafkaErrors.controller(failure);
        };
    }

    private static CompletableFuture<ListPartitionReassignmentsResponseData> list(
            KafkaRequest request, ListPartitionReassignmentsRequestData body) {
        Predicate<PartitionId> isSelected = PartitionSelection.filter(PartitionSelection.named(
                body.topics(),
                ListPartitionReassignmentsTopics::name,
                ListPartitionReassignmentsTopics::partitionIndexes));
        return request.api().admin().listReassignments(request).thenApply(moves -> {
            Map<String, OngoingTopicReassignment> topics = new TreeMap<>();
            for (PartitionAssignment move : moves) {
                if (isSelected.test(
                        new PartitionId(move.topic(), move.partition().partition()))) {
                    topics.computeIfAbsent(move.topic(), name -> new OngoingTopicReassignment().setName(name))
                            .partitions()
                            .add(describe(move.partition()));
                }
            }
            return new ListPartitionReassignmentsResponseData()
                    .setErrorMessage(null)
                    .setTopics(List.copyOf(topics.values()));
        });
    }

    private static OngoingPartitionReassignment describe(PartitionImage partition) {
        return new OngoingPartitionReassignment()
                .setPartitionIndex(partition.partition())
                .setReplicas(partition.allBrokers())
                .setAddingReplicas(without(partition.target(), partition.currentBrokers()))
                .setRemovingReplicas(without(partition.currentBrokers(), partition.target()));
    }

    private static List<Integer> without(List<Integer> brokers, List<Integer> others) {
        return brokers.stream().filter(id -> !others.contains(id)).sorted().toList();
    }
}

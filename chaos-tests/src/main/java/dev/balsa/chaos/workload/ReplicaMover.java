package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.BrokerMetadata;
import dev.balsa.proto.v1.CancelReassignmentRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** Transfers the leadership of the workload's partitions, and moves their replicas if the cluster has spare brokers. */
final class ReplicaMover extends RawClient {
    private static final double MOVE_CHANCE = 0.2;
    private static final double CANCEL_CHANCE = 0.3;

    /** About as long as a move takes, so that a cancellation meets each of its steps. */
    private static final int MAX_CANCEL_DELAY_MS = 1_500;

    ReplicaMover(ClientProcess process, WorkloadContext context) {
        super(process, context);
    }

    static List<Function<ClientProcess, RawClient>> forEach(List<WorkloadContext> topics) {
        return topics.stream()
                .<Function<ClientProcess, RawClient>>map(topic -> process -> new ReplicaMover(process, topic))
                .toList();
    }

    @Override
    public void act() {
        call(
                MetadataServiceGrpc.getGetMetadataMethod(),
                GetMetadataRequest.newBuilder().addTopics(context.topic()).build(),
                this::change,
                failure -> endIteration());
    }

    private void change(GetMetadataResponse metadata) {
        if (metadata.getTopicsCount() == 0 || metadata.getTopics(0).getPartitionsCount() == 0) {
            endIteration();
            return;
        }
        PartitionMetadata now = random.pick(metadata.getTopics(0).getPartitionsList());
        TopicPartition partition = new TopicPartition(context.topic(), now.getPartition());
        if (now.getTargetReplicasCount() == 0 && random.chance(MOVE_CHANCE)) {
            List<Integer> brokers = new ArrayList<>(metadata.getBrokersList().stream()
                    .map(BrokerMetadata::getId)
                    .toList());
            random.shuffle(brokers);
            List<Integer> target = Reassigner.next(now.getReplicasList(), brokers);
            send(
                    "replicas of " + partition + " to " + target,
                    PartitionServiceGrpc.getReassignPartitionMethod(),
                    ReassignPartitionRequest.newBuilder()
                            .setTarget(RawProduce.wire(partition))
                            .addAllReplicas(target)
                            .build(),
                    now.getReplicasList().containsAll(target) ? this::endIteration : () -> maybeCancel(partition));
        } else {
            int leader = random.pick(now.getReplicasList());
            send(
                    "leader of " + partition + " to " + leader,
                    PartitionServiceGrpc.getTransferLeadershipMethod(),
                    TransferLeadershipRequest.newBuilder()
                            .setTarget(RawProduce.wire(partition))
                            .setToBroker(leader)
                            .build(),
                    this::endIteration);
        }
    }

    private void maybeCancel(TopicPartition partition) {
        if (!random.chance(CANCEL_CHANCE)) {
            endIteration();
            return;
        }
        var request = CancelReassignmentRequest.newBuilder()
                .setTarget(RawProduce.wire(partition))
                .build();
        process.schedule(
                random.between(0, MAX_CANCEL_DELAY_MS),
                () -> send(
                        "cancel the move of " + partition,
                        PartitionServiceGrpc.getCancelReassignmentMethod(),
                        request,
                        this::endIteration));
    }

    private <Q, S> void send(String what, MethodDescriptor<Q, S> method, Q request, Runnable onSuccess) {
        PendingOperation operation = invoke(new Request.Admin(what));
        call(
                method,
                request,
                response -> {
                    operation.succeeded(new Response.Done());
                    onSuccess.run();
                },
                failure -> {
                    operation.failed(failure);
                    endIteration();
                });
    }
}

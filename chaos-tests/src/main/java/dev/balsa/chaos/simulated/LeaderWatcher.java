package dev.balsa.chaos.simulated;

import dev.balsa.chaos.workload.ClientProcess;
import dev.balsa.chaos.workload.RawClient;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.FindTransactionCoordinatorRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.TopicMetadata;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the partition leaders, controller and coordinators, so that faults can target them. Its view may be
 * stale.
 */
final class LeaderWatcher extends RawClient {

    private final Map<String, Integer> leaders = new HashMap<>();
    private final List<String> transactionalIds;
    private final Map<String, Integer> transactionCoordinators = new HashMap<>();
    private int controller;
    private int coordinator;
    private int iteration;

    LeaderWatcher(ClientProcess process, WorkloadContext context, List<String> transactionalIds) {
        super(process, context);
        this.transactionalIds = transactionalIds;
    }

    /** Returns the last known leader, or 0. */
    int leader(String partition) {
        return leaders.getOrDefault(partition, 0);
    }

    /** Returns the last known controller, or 0. */
    int controller() {
        return controller;
    }

    /** Returns the last known coordinator of the workload's group, or 0. */
    int coordinator() {
        return coordinator;
    }

    /** Returns the last known coordinator of a transactional id, or 0. */
    int transactionCoordinator(String id) {
        return transactionCoordinators.getOrDefault(id, 0);
    }

    @Override
    public void act() {
        if (iteration++ % 2 == 0) {
            fetchMetadata();
        } else if (transactionalIds.isEmpty()) {
            findCoordinator();
        } else {
            findTransactionCoordinator(transactionalIds.get(iteration / 2 % transactionalIds.size()));
        }
    }

    private void findTransactionCoordinator(String id) {
        call(
                TransactionServiceGrpc.getFindTransactionCoordinatorMethod(),
                FindTransactionCoordinatorRequest.newBuilder()
                        .setTransactionalId(id)
                        .build(),
                response -> {
                    if (response.getCoordinator().getLeaderId() > 0) {
                        transactionCoordinators.put(
                                id, response.getCoordinator().getLeaderId());
                    }
                    endIteration();
                },
                failure -> endIteration());
    }

    private void fetchMetadata() {
        call(
                MetadataServiceGrpc.getGetMetadataMethod(),
                GetMetadataRequest.getDefaultInstance(),
                response -> {
                    onMetadata(response);
                    // A partitioned broker has stale metadata.
                    switchBroker();
                    endIteration();
                },
                failure -> endIteration());
    }

    private void findCoordinator() {
        call(
                GroupServiceGrpc.getFindCoordinatorMethod(),
                FindCoordinatorRequest.newBuilder().setGroup(context.group()).build(),
                response -> {
                    if (response.getCoordinator().getLeaderId() > 0) {
                        coordinator = response.getCoordinator().getLeaderId();
                    }
                    endIteration();
                },
                failure -> endIteration());
    }

    private void onMetadata(GetMetadataResponse response) {
        if (response.getControllerId() > 0) {
            controller = response.getControllerId();
        }
        for (TopicMetadata topic : response.getTopicsList()) {
            for (PartitionMetadata partition : topic.getPartitionsList()) {
                if (partition.getLeader().getLeaderId() > 0) {
                    leaders.put(
                            topic.getName() + "-" + partition.getPartition(),
                            partition.getLeader().getLeaderId());
                }
            }
        }
    }
}

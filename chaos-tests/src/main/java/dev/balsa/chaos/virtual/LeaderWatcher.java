package dev.balsa.chaos.virtual;

import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.TopicMetadata;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the partition leaders, controller and group coordinator, so that faults can target them. Its view may be
 * stale.
 */
final class LeaderWatcher extends VirtualClient {
    private static final long PAUSE_MS = 75;

    private final Map<String, Integer> leaders = new HashMap<>();
    private int controller;
    private int coordinator;
    private int turn;

    LeaderWatcher(VirtualClientContext context, int number) {
        super(context, number);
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

    @Override
    String load() {
        throw new IllegalStateException("this client is not part of a workload");
    }

    @Override
    VirtualClient successor(int other) {
        throw new IllegalStateException("this client never crashes");
    }

    @Override
    void start() {
        scheduleNext();
    }

    @Override
    long pauseUs() {
        return VirtualRun.us(PAUSE_MS) * Math.ceilDiv(context.slowdown(), 2);
    }

    @Override
    void act() {
        if (turn++ % 2 == 0) {
            fetchMetadata();
        } else {
            findCoordinator();
        }
    }

    private void fetchMetadata() {
        call(
                MetadataServiceGrpc.getGetMetadataMethod(),
                GetMetadataRequest.getDefaultInstance(),
                response -> {
                    onMetadata(response);
                    // A partitioned broker has stale metadata.
                    switchBroker();
                    scheduleNext();
                },
                failure -> scheduleNext());
    }

    private void findCoordinator() {
        call(
                GroupServiceGrpc.getFindCoordinatorMethod(),
                FindCoordinatorRequest.newBuilder().setGroup(GroupMember.GROUP).build(),
                response -> {
                    if (response.getCoordinator().getLeaderId() > 0) {
                        coordinator = response.getCoordinator().getLeaderId();
                    }
                    scheduleNext();
                },
                failure -> scheduleNext());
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

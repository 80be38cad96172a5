package dev.balsa.chaos.workload;

import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.BalsaException;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.BrokerDescription;
import dev.balsa.client.admin.PartitionDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * Transfers leadership and reassigns replicas under load, one partition at a time. Without a spare broker only the
 * preferred leader changes, since the checked guarantees need three replicas.
 */
final class Reassigner implements Client {
    private static final int CANCEL_EVERY = 3;

    private final int process;
    private final WorkloadContext context;
    private final BalsaAdmin admin;
    private int iteration;
    private int moves;

    Reassigner(int process, WorkloadContext context, BalsaAdmin admin) {
        this.process = process;
        this.context = context;
        this.admin = admin;
    }

    @Override
    public void act() {
        TopicPartition partition = context.partition(iteration / 2);
        try {
            List<PartitionDescription> partitions =
                    admin.describeTopic(partition.topic()).partitions();
            if (iteration++ % 2 == 0) {
                transfer(partition, partitions.get(partition.partition()));
            } else {
                reassign(partition, partitions.get(partition.partition()));
            }
        } catch (BalsaException e) {
            // The cluster is unavailable, and no change was started.
            iteration++;
        }
    }

    private void transfer(TopicPartition partition, PartitionDescription now) {
        List<Integer> followers =
                now.replicas().stream().filter(id -> id != now.leader()).toList();
        if (!followers.isEmpty()) {
            int next = followers.get(iteration % followers.size());
            change(
                    "leader of " + partition + " to " + next,
                    () -> admin.transferLeadership(partition, OptionalInt.of(next)));
        }
    }

    private void reassign(TopicPartition partition, PartitionDescription now) {
        if (now.targetReplicas().isEmpty()) {
            List<Integer> target = next(
                    now.replicas(),
                    admin.describeCluster().brokers().stream()
                            .filter(BrokerDescription::alive)
                            .map(BrokerDescription::id)
                            .toList());
            change("replicas of " + partition + " to " + target, () -> admin.reassignPartition(partition, target));
            if (!now.replicas().containsAll(target) && ++moves % CANCEL_EVERY == 0) {
                change("cancel the move of " + partition, () -> admin.cancelReassignment(partition));
            }
        }
    }

    /**
     * Returns the next assignment: replaces the last replica with a spare broker, if any, and makes it the preferred
     * leader.
     */
    static List<Integer> next(List<Integer> replicas, List<Integer> alive) {
        List<Integer> target = new ArrayList<>(replicas);
        alive.stream().filter(id -> !replicas.contains(id)).findFirst().ifPresent(free -> {
            target.removeLast();
            target.add(free);
        });
        target.addFirst(target.removeLast());
        return List.copyOf(target);
    }

    private void change(String what, Runnable call) {
        PendingOperation operation = context.invoke(process, new Request.Admin(what));
        try {
            call.run();
            operation.succeeded(new Response.Done());
        } catch (BalsaException e) {
            operation.failed(FailedCall.of(e));
        }
    }

    @Override
    public void close() {
        admin.close();
    }
}

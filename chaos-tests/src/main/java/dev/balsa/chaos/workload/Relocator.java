package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.proto.v1.AlterConfigsRequest;
import dev.balsa.proto.v1.AlterTopicRequest;
import dev.balsa.proto.v1.BrokerMetadata;
import dev.balsa.proto.v1.CancelReassignmentRequest;
import dev.balsa.proto.v1.ChangeReplicationFactorRequest;
import dev.balsa.proto.v1.ConfigResourceType;
import dev.balsa.proto.v1.ConfigServiceGrpc;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.MembershipServiceGrpc;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.OptionChange;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.ReassignPartitionRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Moves whole replica sets to other brokers and back to former ones, often so slowly that the copy takes seconds. It
 * also changes the replication factor, and cancels or redirects moves. Each partition comes to rest after a few moves,
 * so that a halted replica can stay long enough to be rebuilt.
 */
public final class Relocator extends RawClient {
    /** The broker option with which this client slows down its moves. */
    public static final String THROTTLE = "leader.replication.throttled.rate";

    private static final String THROTTLED_PARTITIONS = "leader.replication.throttled.replicas";
    private static final long CALL_TIMEOUT_MS = 1_000;
    private static final int MAX_MOVES = 8;

    private static final class Partition {
        final TopicPartition name;
        final List<List<Integer>> formerSets = new ArrayList<>();
        int movesLeft;

        Partition(TopicPartition name, int moves) {
            this.name = name;
            this.movesLeft = moves;
        }
    }

    private final int minReplicas;
    private final int maxReplicas;
    private final BooleanSupplier isSuspended;
    private final List<Partition> partitions;
    private final SortedSet<Integer> throttled = new TreeSet<>();
    private boolean hasRate;

    /** @param isSuspended while it holds, the client starts no change and lifts the throttle */
    public Relocator(
            ClientProcess process,
            WorkloadContext context,
            int minReplicas,
            int maxReplicas,
            BooleanSupplier isSuspended) {
        super(process, context);
        this.minReplicas = minReplicas;
        this.maxReplicas = maxReplicas;
        this.isSuspended = isSuspended;
        this.partitions = context.partitions().stream()
                .map(name -> new Partition(name, random.between(1, MAX_MOVES)))
                .toList();
    }

    @Override
    protected long timeoutMs() {
        return CALL_TIMEOUT_MS;
    }

    @Override
    public void act() {
        if (!hasRate && !isSuspended.getAsBoolean()) {
            setRate();
        } else if (isSuspended.getAsBoolean() || partitions.stream().anyMatch(partition -> partition.movesLeft > 0)) {
            call(
                    MetadataServiceGrpc.getGetMetadataMethod(),
                    GetMetadataRequest.newBuilder().addTopics(context.topic()).build(),
                    this::next,
                    _ -> endIteration());
        } else {
            endIteration();
        }
    }

    private void setRate() {
        int bytesPerSecond = 1_024 << random.between(0, 4);
        var request = AlterConfigsRequest.newBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER);
        request.addChangesBuilder().setName(THROTTLE).setValue(Integer.toString(bytesPerSecond));
        send("throttle to " + bytesPerSecond, ConfigServiceGrpc.getAlterConfigsMethod(), request.build(), () -> {
            hasRate = true;
            endIteration();
        });
    }

    /** The rate also limits the moves of a throttled rebalance or decommission, whose partitions are not listed. */
    private void removeRate() {
        hasRate = false;
        send("lift the throttle", ConfigServiceGrpc.getAlterConfigsMethod(), removalOfRate(), this::endIteration);
    }

    /** Returns the request that lets all replicas be copied at full speed. */
    public static AlterConfigsRequest removalOfRate() {
        var request = AlterConfigsRequest.newBuilder().setType(ConfigResourceType.CONFIG_RESOURCE_TYPE_BROKER);
        request.addChangesBuilder().setName(THROTTLE).setOperation(OptionChange.Operation.OPERATION_DELETE);
        return request.build();
    }

    private void next(GetMetadataResponse metadata) {
        List<PartitionMetadata> all = metadata.getTopicsCount() == 0
                ? List.of()
                : metadata.getTopics(0).getPartitionsList();
        if (isSuspended.getAsBoolean()) {
            // Repeatedly, since an earlier request may arrive late, and a rollback may lose this one.
            boolean isMoving = all.stream().anyMatch(Relocator::isMoving);
            if (context.coverage().allows(Allowance.THROTTLE_LIFTED_FOR_HEALTH, hasRate || isMoving)) {
                removeRate();
            } else {
                endIteration();
            }
            return;
        }
        boolean interrupts = random.chance(0.08);
        List<PartitionMetadata> candidates = all.stream()
                .filter(now -> isMoving(now) == interrupts && partitions.get(now.getPartition()).movesLeft > 0)
                .toList();
        if (candidates.isEmpty()) {
            endIteration();
            return;
        }
        PartitionMetadata now = random.pick(candidates);
        Partition partition = partitions.get(now.getPartition());
        if (interrupts && random.chance(0.6)) {
            cancel(partition);
        } else if (random.chance(0.04)) {
            changeReplicationFactor();
        } else {
            move(partition, now.getReplicasList(), metadata.getBrokersList());
        }
    }

    private static boolean isMoving(PartitionMetadata partition) {
        return partition.getTargetReplicasCount() > 0;
    }

    private void move(Partition partition, List<Integer> current, List<BrokerMetadata> brokers) {
        List<List<Integer>> former = partition.formerSets.stream()
                .filter(set -> !current.containsAll(set) && set.size() >= minReplicas)
                .toList();
        boolean returns = !former.isEmpty() && random.chance(0.6);
        List<Integer> target = returns ? random.pick(former) : newSet(current, brokers);
        if (target.size() < minReplicas) {
            endIteration();
            return;
        }
        Runnable reassign = () -> send(
                "replicas of " + partition.name + " to " + target,
                PartitionServiceGrpc.getReassignPartitionMethod(),
                ReassignPartitionRequest.newBuilder()
                        .setTarget(RawProduce.wire(partition.name))
                        .addAllReplicas(target)
                        .setAllowDownBrokers(random.chance(0.3))
                        .build(),
                () -> {
                    partition.movesLeft--;
                    partition.formerSets.add(current);
                    context.coverage().count(returns ? Coverage.Event.SETS_MOVED_BACK : Coverage.Event.SETS_MOVED);
                    endIteration();
                });
        // The first moves are quick, so that the log has old configurations when a slow copy passes them.
        boolean isSlow = partition.formerSets.size() >= 2 && random.chance(returns ? 0.8 : 0.3);
        int number = partition.name.partition();
        if (isSlow ? throttled.add(number) : throttled.remove(number)) {
            sendThrottled(reassign);
        } else {
            reassign.run();
        }
    }

    /** Draws a set that usually shares as few brokers as possible with the current one. */
    private List<Integer> newSet(List<Integer> current, List<BrokerMetadata> brokers) {
        List<Integer> ids =
                new ArrayList<>(brokers.stream().map(BrokerMetadata::getId).toList());
        random.shuffle(ids);
        if (random.chance(0.7)) {
            ids.sort(Comparator.comparing(Set.copyOf(current)::contains));
        }
        return List.copyOf(ids.subList(0, Math.min(ids.size(), random.between(minReplicas, maxReplicas))));
    }

    private void sendThrottled(Runnable then) {
        // Brokers read only the partition of each entry.
        String list = throttled.stream().map(number -> number + ":1").collect(Collectors.joining(","));
        var request = AlterTopicRequest.newBuilder().setName(context.topic());
        if (list.isEmpty()) {
            request.addDeleteConfigs(THROTTLED_PARTITIONS);
        } else {
            request.putSetConfigs(THROTTLED_PARTITIONS, list);
        }
        send("throttle the partitions " + throttled, TopicServiceGrpc.getAlterTopicMethod(), request.build(), then);
    }

    private void cancel(Partition partition) {
        send(
                "cancel the move of " + partition.name,
                PartitionServiceGrpc.getCancelReassignmentMethod(),
                CancelReassignmentRequest.newBuilder()
                        .setTarget(RawProduce.wire(partition.name))
                        .build(),
                () -> {
                    context.coverage().count(Coverage.Event.MOVES_CANCELLED);
                    endIteration();
                });
    }

    private void changeReplicationFactor() {
        int factor = random.between(minReplicas, maxReplicas);
        send(
                "replication factor " + factor,
                MembershipServiceGrpc.getChangeReplicationFactorMethod(),
                ChangeReplicationFactorRequest.newBuilder()
                        .setTopic(context.topic())
                        .setReplicationFactor(factor)
                        .build(),
                () -> {
                    context.coverage().count(Coverage.Event.REPLICATION_FACTORS_CHANGED);
                    endIteration();
                });
    }

    /** Records a change, and ends the iteration if it fails. */
    private <Q, S> void send(String what, MethodDescriptor<Q, S> method, Q request, Runnable onSuccess) {
        PendingOperation operation = invoke(new Request.Admin(what));
        call(
                method,
                request,
                _ -> {
                    operation.succeeded(new Response.Done());
                    onSuccess.run();
                },
                failure -> {
                    operation.failed(failure);
                    endIteration();
                });
    }
}

package dev.balsa.chaos.simulated;

import dev.balsa.proto.v1.CreateTopicRequest;
import dev.balsa.proto.v1.CreateTopicResponse;
import dev.balsa.proto.v1.TopicServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.simulation.engine.EventQueue;
import dev.balsa.simulation.engine.InvariantViolation;
import dev.balsa.simulation.engine.Trace;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;

/**
 * Counts the messages of a large idle cluster of simulated brokers, three of which are controllers. Computation takes
 * no simulated time, so the results show what the protocols cost and not whether a machine keeps up.
 */
public final class SimulatedScale {
    private static final int CONTROLLERS = 3;
    private static final int REPLICAS = 3;
    /** Limits the simulator's memory, since a new broker exchanges all directory histories with every other. */
    private static final int STARTS_AT_ONCE = 5;

    private static final long STEP_MS = 50;

    /** Covers one round of complete lineage exchanges among 100 brokers. */
    private static final long SETTLE_MS = 30_000;
    /** The longest period of any exchange between brokers. */
    private static final long WINDOW_MS = 4_000;

    private static final long TIMEOUT_MS = 60_000;

    /** The traffic that the average broker receives per second. */
    public record Traffic(double messages, double bytes) {
        public static final Traffic NONE = new Traffic(0, 0);

        public Traffic plus(Traffic other) {
            return new Traffic(messages + other.messages, bytes + other.bytes);
        }
    }

    private final EventQueue queue = new EventQueue(Long.MAX_VALUE);
    private final Map<String, Traffic> received = new TreeMap<>();
    private final SimulatedNetwork network;
    private final List<SimulatedMachine> machines = new ArrayList<>();
    private int partitions;

    /**
     * Starts the brokers and waits until all of them are registered.
     *
     * @param progress receives the number of registered brokers
     */
    public SimulatedScale(long seed, int brokers, IntConsumer progress) {
        SimulatedWorld world = SimulatedWorld.of(seed, queue, new Trace(queue, null));
        double share = 1_000.0 / WINDOW_MS / brokers;
        network = new SimulatedNetwork(
                world, (method, bytes) -> received.merge(method, new Traffic(share, share * bytes), Traffic::plus));
        for (int id = 1; id <= brokers; id++) {
            machines.add(new SimulatedMachine(world, network, id, CONTROLLERS, (machine, reason) -> {
                throw new InvariantViolation("no-exit", "broker " + machine.id() + ": " + reason);
            }));
            machines.getLast().start();
            if (id % STARTS_AT_ONCE == 0 || id == brokers) {
                await(
                        "all brokers are registered",
                        () -> machines.stream()
                                .allMatch(machine -> machine.image().brokers().size() == machines.size()));
                progress.accept(id);
            }
        }
    }

    /** Creates a topic with three replicas and waits until every partition has a leader. */
    public void createTopic(int topicPartitions) {
        SimulatedChannel channel = new SimulatedChannel(
                network,
                SimulatedProcess.plain(queue, Hosts.FIRST_CLIENT + machines.size()),
                Hosts.listener(1),
                new SimulatedChannel.Timeouts(SimulatedRun.us(TIMEOUT_MS), SimulatedRun.us(TIMEOUT_MS)));
        CreateTopicRequest request = CreateTopicRequest.newBuilder()
                .setName("from-" + partitions)
                .setPartitions(topicPartitions)
                .setReplicationFactor(REPLICAS)
                .build();
        TopicServiceGrpc.newStub(channel).createTopic(request, new StreamObserver<>() {
            @Override
            public void onNext(CreateTopicResponse response) {}

            @Override
            public void onError(Throwable failure) {
                throw new InvariantViolation("liveness", "the topic was not created", failure);
            }

            @Override
            public void onCompleted() {}
        });
        partitions += topicPartitions;
        await("the new partitions have leaders", this::haveLeaders);
    }

    /** Lets the cluster settle, and returns its traffic by gRPC method. */
    public Map<String, Traffic> idleTraffic() {
        advance(SETTLE_MS);
        received.clear();
        advance(WINDOW_MS);
        return new TreeMap<>(received);
    }

    /** Kills the last broker and returns the simulated milliseconds until every partition has a leader again. */
    public long failOver() {
        machines.getLast().kill();
        return await("all partitions have leaders again", this::haveLeaders);
    }

    private boolean haveLeaders() {
        return machines.stream()
                        .flatMap(machine -> machine.runningReplicas().stream())
                        .filter(group -> !group.id().equals(RaftGroupId.METADATA) && leads(group.status()))
                        .map(group -> group.id())
                        .distinct()
                        .count()
                == partitions;
    }

    private static boolean leads(RaftStatus status) {
        return status.role() == Role.LEADER && status.committedInTerm();
    }

    private long await(String what, BooleanSupplier condition) {
        long elapsedMs = 0;
        for (; !condition.getAsBoolean(); elapsedMs += STEP_MS) {
            if (elapsedMs >= TIMEOUT_MS) {
                throw new InvariantViolation("liveness", "Timed out after " + TIMEOUT_MS + " ms waiting until " + what);
            }
            advance(STEP_MS);
        }
        return elapsedMs;
    }

    private void advance(long ms) {
        queue.runUntil(queue.nowUs() + SimulatedRun.us(ms));
    }
}

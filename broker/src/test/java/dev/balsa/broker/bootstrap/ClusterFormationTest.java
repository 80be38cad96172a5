package dev.balsa.broker.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.peer.transport.ProtocolVersions;
import dev.balsa.proto.internal.v1.DirectoryLineage;
import dev.balsa.proto.internal.v1.DirectoryStart;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.proto.internal.v1.ProbeRequest;
import dev.balsa.proto.internal.v1.ProbeResponse;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Three controllers under random message delays, restarts and wiped disks. */
class ClusterFormationTest {
    private static final Map<Integer, String> VOTERS = Map.of(0, "h:1", 1, "h:2", 2, "h:3");

    private final List<Controller> nodes = new ArrayList<>();
    private final List<Runnable> inFlight = new ArrayList<>();
    private final List<Runnable> delayed = new ArrayList<>();
    private final Random random = new Random(0);

    @Test
    void twoClustersNeverExistAndEveryNodeEventuallyJoins() {
        for (int seed = 0; seed < 50; seed++) {
            random.setSeed(seed);
            nodes.clear();
            inFlight.clear();
            delayed.clear();
            IntStream.range(0, 3).forEach(id -> nodes.add(new Controller(id, newId().toString())));
            for (int step = 0; step < 3_000; step++) {
                int id = random.nextInt(3);
                Controller node = nodes.get(id);
                if (random.nextInt(node.isMember() ? 6 : 300) == 0) {
                    nodes.set(
                            id, new Controller(id, node.isMember() ? newId().toString() : node.state.getIncarnation()));
                }
                step();
                assertTrue(clusters() <= 1, "two clusters with seed " + seed);
            }
            for (int step = 0; step < 20_000 && !nodes.stream().allMatch(Controller::isMember); step++) {
                step();
            }
            assertTrue(clusters() == 1 && nodes.stream().allMatch(Controller::isMember), "stuck with seed " + seed);
        }
    }

    @Test
    void delayedResponseOfAWipedFounderIsDiscarded() {
        IntStream.range(0, 3).forEach(id -> nodes.add(new Controller(id, newId().toString())));
        Controller wiped = nodes.getFirst();
        wiped.state = wiped.state.toBuilder()
                .setClusterId("wiped")
                .addInitialControllers("0@h:1:" + newId())
                .setLineage(DirectoryLineage.newBuilder().addStarts(DirectoryStart.getDefaultInstance()))
                .build();
        nodes.get(1).run(() -> {});
        takeMessages().forEach(Runnable::run);
        List<Runnable> lateResponses = takeMessages();

        Controller founder = new Controller(0, newId().toString());
        nodes.set(0, founder);
        for (int tick = 0; tick < 100 && !founder.isMember(); tick++) {
            founder.run(() -> founder.prober.tick(founder.formation));
            takeMessages().forEach(Runnable::run);
        }
        lateResponses.forEach(Runnable::run);

        assertTrue(founder.isMember());
        assertEquals(1, clusters());
    }

    private List<Runnable> takeMessages() {
        List<Runnable> messages = new ArrayList<>(inFlight);
        messages.addAll(delayed);
        inFlight.clear();
        delayed.clear();
        return messages;
    }

    private long clusters() {
        return nodes.stream()
                .filter(Controller::isMember)
                .map(node -> node.state.getClusterId())
                .distinct()
                .count();
    }

    private void step() {
        List<Runnable> queue = random.nextInt(40) == 0 ? delayed : inFlight;
        if (queue.isEmpty()) {
            Controller node = nodes.get(random.nextInt(3));
            node.run(() -> node.prober.tick(node.formation));
        } else {
            queue.remove(random.nextInt(queue.size())).run();
        }
    }

    private void send(Runnable delivery) {
        (random.nextInt(6) == 0 ? delayed : inFlight).add(delivery);
    }

    private UUID newId() {
        return new UUID(random.nextLong(), random.nextLong());
    }

    private final class Controller {
        final Prober prober = new Prober(_ -> new DelayingChannel(), this::run);
        final ClusterFormation formation;
        NodeState state;

        Controller(int id, String incarnation) {
            state = NodeState.newBuilder()
                    .setNodeId(id)
                    .setIncarnation(incarnation)
                    .setEndpoint("h:" + (id + 1))
                    .putAllVoters(VOTERS)
                    .build();
            formation = new ClusterFormation(state, Optional.empty(), prober, ClusterFormationTest.this::newId);
            prober.setBrokerRunning(true);
        }

        boolean isMember() {
            return !state.getClusterId().isEmpty();
        }

        void run(Runnable event) {
            if (nodes.contains(this) && !isMember()) {
                event.run();
                formation
                        .decide()
                        .ifPresentOrElse(
                                identity -> state = state.toBuilder()
                                        .setClusterId(identity.clusterId())
                                        .addAllInitialControllers(identity.initialControllers())
                                        .setLineage(DirectoryLineage.newBuilder()
                                                .addStarts(DirectoryStart.getDefaultInstance()))
                                        .build(),
                                () -> prober.poll(formation));
            }
        }
    }

    /** Delivers responses even after shutdown, like one that is already queued for the node's thread. */
    private final class DelayingChannel extends ManagedChannel {
        @Override
        public <Q, S> ClientCall<Q, S> newCall(MethodDescriptor<Q, S> method, CallOptions options) {
            return new ClientCall<>() {
                private Listener<S> listener = new Listener<>() {};

                @Override
                public void start(Listener<S> listener, Metadata headers) {
                    this.listener = listener;
                }

                @Override
                public void sendMessage(Q message) {
                    NodeState request = ((ProbeRequest) message).getState();
                    send(() -> {
                        Controller receiver = nodes.get(request.getReceiverId());
                        ProbeResponse response = ProbeResponse.newBuilder()
                                .setProtocolVersion(ProtocolVersions.SUPPORTED.min())
                                .setMaxProtocolVersion(ProtocolVersions.SUPPORTED.max())
                                .setState(receiver.state)
                                .build();
                        receiver.run(() -> receiver.formation.onRequest(request));
                        send(() -> {
                            listener.onMessage(
                                    method.parseResponse(response.toByteString().newInput()));
                            listener.onClose(Status.OK, new Metadata());
                        });
                    });
                }

                @Override
                public void request(int count) {}

                @Override
                public void cancel(@Nullable String message, @Nullable Throwable cause) {}

                @Override
                public void halfClose() {}
            };
        }

        @Override
        public String authority() {
            return "test";
        }

        @Override
        public ConnectivityState getState(boolean requestConnection) {
            return ConnectivityState.IDLE;
        }

        @Override
        public ManagedChannel shutdown() {
            return this;
        }

        @Override
        public ManagedChannel shutdownNow() {
            return this;
        }

        @Override
        public boolean isShutdown() {
            return false;
        }

        @Override
        public boolean isTerminated() {
            return false;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return false;
        }
    }
}

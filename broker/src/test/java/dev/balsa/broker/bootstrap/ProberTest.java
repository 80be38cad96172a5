package dev.balsa.broker.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.broker.peer.transport.ProtocolVersions;
import dev.balsa.proto.internal.v1.DiscoveryServiceGrpc;
import dev.balsa.proto.internal.v1.NodeState;
import dev.balsa.proto.internal.v1.ProbeRequest;
import dev.balsa.proto.internal.v1.ProbeResponse;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ProberTest {
    private record Peer(List<String> addresses) implements Discovery {
        @Override
        public NavigableMap<Integer, List<String>> targets() {
            return new TreeMap<>(Map.of(2, addresses));
        }

        @Override
        public NodeState request(int nodeId) {
            return NodeState.newBuilder().setReceiverId(nodeId).build();
        }

        @Override
        public void onResponse(NodeState request, NodeState response) {}

        @Override
        public void onFailure(int nodeId, ProbeFailure failure) {}

        @Override
        public NodeState onRequest(NodeState request) {
            throw new UnsupportedOperationException();
        }
    }

    /** An empty controller listens for surviving brokers for less than the interval between unchanged probes. */
    @Test
    void probesSoonAfterTheConnectionIsLost() throws IOException {
        var peer = new Peer(List.of(InProcessServerBuilder.generateName()));
        AtomicInteger probes = new AtomicInteger();
        Server first = serve(peer.addresses().getFirst(), probes);
        Server second = null;
        try (var prober = new Prober(
                address -> InProcessChannelBuilder.forName(address)
                        .directExecutor()
                        .build(),
                Runnable::run)) {
            prober.setBrokerRunning(true);
            run(prober, peer, 300);
            assertEquals(1, probes.get());
            first.shutdownNow();
            second = serve(peer.addresses().getFirst(), probes);
            run(prober, peer, 300);
            assertEquals(2, probes.get());
        } finally {
            (second == null ? first : second).shutdownNow();
        }
    }

    @Test
    void peersRequestsReplaceUnchangedProbesExceptForClockSamples() throws IOException {
        var peer = new Peer(List.of(InProcessServerBuilder.generateName()));
        AtomicInteger probes = new AtomicInteger();
        Server server = serve(peer.addresses().getFirst(), probes);
        try (var prober = new Prober(
                address -> InProcessChannelBuilder.forName(address)
                        .directExecutor()
                        .build(),
                Runnable::run)) {
            prober.setBrokerRunning(true);
            for (int i = 0; i < 10; i++) {
                run(prober, peer, 500);
                prober.onProbedBy(2);
            }
            assertEquals(3, probes.get());

            run(prober, peer, 800);
            assertEquals(4, probes.get());
        } finally {
            server.shutdownNow();
        }
    }

    private static Server serve(String address, AtomicInteger probes) throws IOException {
        var service = new DiscoveryServiceGrpc.DiscoveryServiceImplBase() {
            @Override
            public void probe(ProbeRequest request, StreamObserver<ProbeResponse> responses) {
                probes.incrementAndGet();
                responses.onNext(ProbeResponse.newBuilder()
                        .setProtocolVersion(ProtocolVersions.SUPPORTED.min())
                        .setMaxProtocolVersion(ProtocolVersions.SUPPORTED.max())
                        .setState(NodeState.newBuilder()
                                .setNodeId(2)
                                .setIncarnation(new UUID(0, 2).toString())
                                .setEndpoint("peer:9192"))
                        .build());
                responses.onCompleted();
            }
        };
        return InProcessServerBuilder.forName(address)
                .directExecutor()
                .addService(service)
                .build()
                .start();
    }

    private static void run(Prober prober, Peer peer, int durationMs) {
        for (int ms = 0; ms < durationMs; ms += Prober.TICK_MS) {
            prober.tick(peer);
            prober.poll(peer);
        }
    }

    @Test
    void triesTheNewAddressIfAnotherServerHasTheOldOne() throws IOException {
        var peer = new Peer(List.of(InProcessServerBuilder.generateName(), InProcessServerBuilder.generateName()));
        Server other = InProcessServerBuilder.forName(peer.addresses().getFirst())
                .directExecutor()
                .build()
                .start();
        List<String> opened = new ArrayList<>();
        try (var prober = new Prober(
                address -> {
                    opened.add(address);
                    return InProcessChannelBuilder.forName(address)
                            .directExecutor()
                            .build();
                },
                Runnable::run)) {
            for (int tick = 0; tick < 20 && opened.size() < 2; tick++) {
                prober.tick(peer);
                prober.poll(peer);
            }
            assertEquals(peer.addresses(), opened);
        } finally {
            other.shutdownNow();
        }
    }
}

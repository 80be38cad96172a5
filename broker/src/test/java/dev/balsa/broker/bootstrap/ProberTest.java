package dev.balsa.broker.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.proto.internal.v1.NodeState;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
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

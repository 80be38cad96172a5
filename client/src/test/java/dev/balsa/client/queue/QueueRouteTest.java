package dev.balsa.client.queue;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.client.fake.ScriptedNetwork;
import dev.balsa.proto.v1.GetMetadataResponse;
import org.junit.jupiter.api.Test;

class QueueRouteTest {
    private final ScriptedNetwork wire = new ScriptedNetwork();

    @Test
    void movesOnlyToABrokerThatKnowsMoreLeaders() {
        QueueRoute route = new QueueRoute(wire.connect(false, "a", "b", "c").newChannels(), "t", wire);
        assertEquals("a", route.endpoint());
        respond("a", "a", "");
        respond("b", "a", "");
        wire.run(1_000);
        assertEquals("a", route.endpoint());
        respond("a", "a", "");
        respond("c", "a", "c");
        assertEquals("c", route.endpoint());
    }

    @Test
    void singleAddressIgnoresTheLeaders() {
        QueueRoute route = new QueueRoute(wire.connect(true, "proxy").newChannels(), "t", wire);
        assertEquals("proxy", route.endpoint());
        respond("proxy", "a");
        route.avoid("proxy");
        assertEquals("proxy", route.endpoint());
    }

    private void respond(String from, String... leaders) {
        assertEquals(from, wire.last().endpoint());
        var response = GetMetadataResponse.newBuilder();
        var topic = response.addTopicsBuilder();
        for (String leader : leaders) {
            response.addBrokersBuilder().setEndpoint(leader);
            topic.addPartitionsBuilder().getLeaderBuilder().setEndpoint(leader);
        }
        wire.last().respond(response.build());
    }
}

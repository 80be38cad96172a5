package dev.balsa.broker.api.fetch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.config.ListenerProtocol;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.broker.partition.fetch.ReadPreference;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ReplicaSelectorTest {
    private static ReplicaSelector selector(boolean isRackAware) {
        MetadataImage image = new ImageBuilder(MetadataImage.EMPTY)
                .apply(MetadataRecords.brokerRegistered(
                        new BrokerRegistration(1, new UUID(1, 1), "h:1", "p:1", "a", false)))
                .image();
        return new ReplicaSelector(() -> image, isRackAware);
    }

    @Test
    void nearbyBrokerHasTheRackAndTheListenerOfTheClient() {
        ReplicaSelector selector = selector(true);
        assertTrue(selector.forRack("a", broker -> broker.endpoint(ListenerProtocol.GRPC, "GRPC"))
                .isNearby()
                .test(1));
        assertFalse(selector.forRack("a", broker -> broker.endpoint(ListenerProtocol.GRPC, "GRPC"))
                .isNearby()
                .test(2));
        assertFalse(selector.forRack("b", broker -> broker.endpoint(ListenerProtocol.GRPC, "GRPC"))
                .isNearby()
                .test(1));
        assertFalse(selector.forRack("a", broker -> broker.endpoint(ListenerProtocol.GRPC, "OTHER"))
                .isNearby()
                .test(1));
    }

    @Test
    void referralsCanBeTurnedOff() {
        assertEquals(
                ReadPreference.ANY_REPLICA,
                selector(false).forRack("a", broker -> broker.endpoint(ListenerProtocol.GRPC, "GRPC")));
    }
}

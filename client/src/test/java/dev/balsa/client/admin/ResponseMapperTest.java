package dev.balsa.client.admin;

import static org.junit.jupiter.api.Assertions.assertFalse;

import dev.balsa.proto.v1.ClusterBroker;
import dev.balsa.proto.v1.GetClusterResponse;
import org.junit.jupiter.api.Test;

class ResponseMapperTest {
    @Test
    void aDeadBrokerIsUnhealthyEvenIfTheResponseHasNoVerdict() {
        GetClusterResponse response = GetClusterResponse.newBuilder()
                .addBrokers(ClusterBroker.newBuilder().setAlive(false))
                .build();
        assertFalse(ResponseMapper.cluster(response).isHealthy());
    }
}

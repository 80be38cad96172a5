package dev.balsa.broker.cluster.recovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.grpc.CallerVerification;
import dev.balsa.broker.testing.TestContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.GetFeaturesRequest;
import dev.balsa.proto.v1.MaintenanceServiceGrpc;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class MaintenanceClientTest {
    @Test
    void missingServiceIsRetriableOnlyIfTheBrokerMayStillBeStarting() throws IOException {
        String name = InProcessServerBuilder.generateName();
        Server peer = InProcessServerBuilder.forName(name).build().start();
        try {
            MaintenanceClient client = new MaintenanceClient(
                    new BrokerIdentity("cluster", 1),
                    null,
                    null,
                    _ -> name,
                    endpoint -> InProcessChannelBuilder.forName(endpoint).build(),
                    CallerVerification.caller(1, 1));
            assertEquals(ErrorReason.NO_LEADER, reason(client.inspect(2)));
            assertEquals(
                    ErrorReason.UNSUPPORTED_VERSION,
                    reason(client.forward(
                            new TestContext(),
                            2,
                            MaintenanceServiceGrpc.getGetFeaturesMethod(),
                            GetFeaturesRequest.getDefaultInstance())));
        } finally {
            peer.shutdownNow();
        }
    }

    private static ErrorReason reason(CompletableFuture<?> call) {
        return Futures.failure(assertThrows(CompletionException.class, call::join))
                .reason();
    }
}

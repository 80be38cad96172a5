package dev.balsa.broker.peer;

import com.google.protobuf.ByteString;
import dev.balsa.broker.api.Futures;
import dev.balsa.broker.api.Relay;
import dev.balsa.broker.api.RequestContext;
import dev.balsa.proto.internal.v1.RelayRequest;
import dev.balsa.proto.internal.v1.RelayResponse;
import dev.balsa.proto.internal.v1.RelayServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** Calls the {@link RelayService} of other brokers. */
public record RelayClient(String clusterId, BrokerChannels channels) implements Relay {
    @Override
    public CompletableFuture<byte[]> send(
            RequestContext context, int brokerId, String protocol, byte[] request, long timeoutNanos) {
        RelayRequest message = RelayRequest.newBuilder()
                .setClusterId(clusterId)
                .setProtocol(protocol)
                .setPrincipal(context.principal().name())
                .setCredentialId(context.principal().credentialId())
                .setExpiresAtMs(context.principal().expiresAtMs())
                .setClientHost(context.clientHost())
                .setPayload(ByteString.copyFrom(request))
                .build();
        CompletableFuture<RelayResponse> call =
                channels.call(brokerId, RelayServiceGrpc.getRelayMethod(), message, timeoutNanos);
        CompletableFuture<byte[]> payload =
                call.thenApply(response -> response.getPayload().toByteArray());
        var _ = Futures.cancelling(payload, call);
        return payload;
    }
}

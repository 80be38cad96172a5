package dev.balsa.kafka.security;

import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** The requests of a SASL exchange (KIP-43, KIP-152), which may be repeated on an open connection (KIP-368). */
public final class SaslHandlers {
    private SaslHandlers() {}

    public static List<ApiHandler<?>> all() {
        return List.of(
                ApiHandler.of(
                                ApiKeys.SASL_HANDSHAKE,
                                0,
                                1,
                                SaslHandshakeRequestData.class,
                                (request, body) -> CompletableFuture.completedFuture(
                                        login(request).handshake(body.mechanism(), request.version())))
                        .withNote("PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER."),
                ApiHandler.of(
                        ApiKeys.SASL_AUTHENTICATE,
                        0,
                        2,
                        SaslAuthenticateRequestData.class,
                        (request, body) -> login(request).authenticate(body.authBytes())));
    }

    private static ConnectionLogin login(KafkaRequest request) {
        return request.connection().orElseThrow().state(ConnectionLogin.class, () -> {
            throw new IllegalStateException("a connection registers its login when it opens");
        });
    }
}

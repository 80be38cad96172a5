package dev.balsa.broker.testing;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.frontend.Relay;
import dev.balsa.broker.security.access.Principal;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;

/** Responds to a relayed request with the principal that it arrived with. */
public final class PrincipalEcho implements Relay.Handler {
    public static final String PROTOCOL = "principal-echo";

    /** Includes the credential, which {@link Principal#toString} omits. */
    public static String describe(Principal principal) {
        return principal.name() + " " + principal.credentialId() + " " + principal.expiresAtMs();
    }

    @Override
    public String protocol() {
        return PROTOCOL;
    }

    @Override
    public CompletableFuture<byte[]> handle(BrokerApi api, RequestContext context, byte[] request) {
        return CompletableFuture.completedFuture(describe(context.principal()).getBytes(StandardCharsets.UTF_8));
    }
}

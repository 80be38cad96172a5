package dev.balsa.broker.grpc.protocol;

import dev.balsa.broker.security.access.Principal;
import io.grpc.Context;

/** Carries the principal of a gRPC call from the interceptor that establishes it to the call's handler. */
public final class CallPrincipal {
    public static final Context.Key<Principal> KEY = Context.keyWithDefault("principal", Principal.ANONYMOUS);

    private CallPrincipal() {}

    /** Returns the principal of the call on this thread. */
    public static Principal current() {
        return KEY.get();
    }
}

package dev.balsa.common.net;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a host name that {@link URI} cannot hold, such as that of a container with an underscore. gRPC 1.85 rejects
 * these, although DNS and Kafka's clients accept them. Runs in the synchronization context of its channel.
 */
final class LenientNameResolver extends NameResolver {
    private final Endpoint endpoint;
    private final Args args;
    private @Nullable Listener2 listener;
    private boolean isResolving;

    private LenientNameResolver(Endpoint endpoint, Args args) {
        this.endpoint = endpoint;
        this.args = args;
    }

    /** Returns a factory that ignores the target of its channel. */
    static NameResolver.Factory factory(Endpoint endpoint) {
        return new NameResolver.Factory() {
            @Override
            public NameResolver newNameResolver(URI target, Args args) {
                return new LenientNameResolver(endpoint, args);
            }

            @Override
            public String getDefaultScheme() {
                return "dns";
            }
        };
    }

    /** Has no port, which gRPC could not separate from this host for TLS. */
    @Override
    public String getServiceAuthority() {
        return endpoint.host();
    }

    @Override
    public void start(Listener2 listener) {
        this.listener = listener;
        refresh();
    }

    @Override
    public void refresh() {
        if (isResolving) {
            return;
        }
        isResolving = true;
        Objects.requireNonNull(args.getOffloadExecutor()).execute(() -> {
            var result =
                    ResolutionResult.newBuilder().setAddressesOrError(lookUp()).build();
            args.getSynchronizationContext().execute(() -> {
                isResolving = false;
                if (listener != null) {
                    listener.onResult2(result);
                }
            });
        });
    }

    private StatusOr<List<EquivalentAddressGroup>> lookUp() {
        try {
            return StatusOr.fromValue(Stream.of(InetAddress.getAllByName(endpoint.host()))
                    .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, endpoint.port())))
                    .toList());
        } catch (UnknownHostException e) {
            return StatusOr.fromStatus(Status.UNAVAILABLE
                    .withDescription("cannot resolve " + endpoint.host())
                    .withCause(e));
        }
    }

    @Override
    public void shutdown() {
        listener = null;
    }
}

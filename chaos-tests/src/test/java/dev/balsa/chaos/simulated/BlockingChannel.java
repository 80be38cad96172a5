package dev.balsa.chaos.simulated;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.Objects;

/**
 * A client's channel to one simulated broker that supports gRPC's generated stubs. A call of a blocking stub runs the
 * simulation until the response arrives. A call of any other stub proceeds whenever the simulation runs.
 *
 * <p>gRPC's deadlines use real time, so they are ignored, and each unary call has a timeout in simulated time.
 */
final class BlockingChannel extends Channel {
    private static final long TIMEOUT_MS = 30_000;
    private static final long STEP_US = 100;
    private static final SimulatedChannel.Timeouts CONNECTION_TIMEOUTS =
            new SimulatedChannel.Timeouts(SimulatedRun.us(2_000), SimulatedRun.us(5_000));

    private final SimulatedWorld world;
    private final SimulatedChannel channel;

    BlockingChannel(SimulatedNetwork network, int host) {
        this(network, host, Hosts.listener(host));
    }

    BlockingChannel(SimulatedNetwork network, int host, String endpoint) {
        world = network.world();
        SimulatedProcess client = SimulatedProcess.plain(world.queue(), Hosts.FIRST_CLIENT + host);
        channel = new SimulatedChannel(network, client, endpoint, CONNECTION_TIMEOUTS);
    }

    @Override
    public <Q, S> ClientCall<Q, S> newCall(MethodDescriptor<Q, S> method, CallOptions options) {
        // Only blocking stubs bring an executor, on which they would wait for the response.
        boolean isBlocking = options.getExecutor() != null;
        boolean isUnary = method.getType() == MethodDescriptor.MethodType.UNARY;
        if (isBlocking && !isUnary) {
            throw new IllegalArgumentException("Use an asynchronous stub for " + method.getFullMethodName());
        }
        long timeoutMs =
                Objects.requireNonNullElse(options.getOption(SimulatedChannel.TIMEOUT_MS), isUnary ? TIMEOUT_MS : 0);
        ClientCall<Q, S> call =
                channel.newCall(method, CallOptions.DEFAULT.withOption(SimulatedChannel.TIMEOUT_MS, timeoutMs));
        return isBlocking ? new BlockingCall<>(call) : call;
    }

    @Override
    public String authority() {
        return channel.authority();
    }

    private final class BlockingCall<Q, S> extends SimpleForwardingClientCall<Q, S> {
        private boolean isClosed;

        BlockingCall(ClientCall<Q, S> call) {
            super(call);
        }

        @Override
        public void start(Listener<S> listener, Metadata headers) {
            super.start(
                    new SimpleForwardingClientCallListener<>(listener) {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            isClosed = true;
                            super.onClose(status, trailers);
                        }
                    },
                    headers);
        }

        /** A stub calls this last before it waits, and then finds that the call is complete. */
        @Override
        public void halfClose() {
            super.halfClose();
            while (!isClosed) {
                world.queue().runUntil(world.queue().nowUs() + STEP_US);
            }
        }
    }
}

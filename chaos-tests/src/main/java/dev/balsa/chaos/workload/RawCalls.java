package dev.balsa.chaos.workload;

import dev.balsa.common.net.GrpcChannels;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * The connections of a client that uses only the generated stubs, so that the client library's bugs and retries cannot
 * mask a broker bug. Uses one broker until a call fails, then switches to the next.
 */
final class RawCalls implements AutoCloseable {
    /**
     * By default, a connection attempt during a network partition lasts 20 s, retransmitting after 1, 3, 7 and 15 s.
     * Calls would keep failing long after the broker became reachable.
     */
    private static final int CONNECT_TIMEOUT_MS = 500;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private int current;

    /** @param bootstrap the brokers to use, as {@code host:port,...} */
    RawCalls(String bootstrap, int first) {
        for (String endpoint : bootstrap.split(",", -1)) {
            channels.add(GrpcChannels.builder(endpoint)
                    .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                    // Otherwise gRPC's reconnect backoff could avoid a recovered broker for a minute.
                    .idleTimeout(5, TimeUnit.SECONDS)
                    .build());
        }
        current = first % channels.size();
    }

    /** Returns the channel to the current broker. */
    Channel channel() {
        return channels.get(current);
    }

    /** Returns one channel per broker. */
    List<Channel> all() {
        return List.copyOf(channels);
    }

    void switchBroker() {
        current = (current + 1) % channels.size();
        channels.get(current).resetConnectBackoff();
    }

    /** The outcome of a call. */
    sealed interface Outcome<T> {
        record Done<T>(T response) implements Outcome<T> {}

        record Failed<T>(FailedCall failure) implements Outcome<T> {}
    }

    /** Calls the current broker once, without retries. */
    <T> Outcome<T> call(Function<Channel, T> call) {
        try {
            return new Outcome.Done<>(call.apply(channel()));
        } catch (StatusRuntimeException e) {
            switchBroker();
            return new Outcome.Failed<>(FailedCall.of(e));
        }
    }

    /** Closes all connections abruptly, abandoning in-flight calls. */
    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}

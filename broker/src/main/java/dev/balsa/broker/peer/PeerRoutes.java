package dev.balsa.broker.peer;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Holds the detours that {@link LinkMonitor} has chosen, and opens channels that follow them. To the users of such a
 * channel, a change of its route looks like a lost connection at worst. Thread-safe.
 */
public final class PeerRoutes {
    /** From the endpoint of a target to that of the next broker on the way. */
    private final Map<String, String> detours = new ConcurrentHashMap<>();

    private final Set<RoutedChannel> channels = Collections.synchronizedSet(new LinkedHashSet<>());

    /** Returns a factory of channels that use the current route to their endpoint. */
    public CallChannels follow(Traffic traffic, CallChannels network) {
        return endpoint -> {
            var channel = new RoutedChannel(endpoint, traffic, network);
            channels.add(channel);
            return channel;
        };
    }

    /** Returns the endpoint that connections for a target go to, which is its own unless it has a detour. */
    public String nextHop(String endpoint) {
        return detours.getOrDefault(endpoint, endpoint);
    }

    public boolean hasDetour(String endpoint) {
        return detours.containsKey(endpoint);
    }

    /** @param oldRouteWorks whether the unary calls in flight may finish; otherwise they fail at once */
    public void set(String endpoint, String nextHop, boolean oldRouteWorks) {
        if (nextHop.equals(endpoint)) {
            detours.remove(endpoint);
        } else {
            detours.put(endpoint, nextHop);
        }
        for (RoutedChannel channel : new ArrayList<>(channels)) {
            if (channel.endpoint.equals(endpoint)) {
                channel.reroute(oldRouteWorks);
            }
        }
    }

    private record Connection(String nextHop, ManagedChannel channel) {}

    private final class RoutedChannel extends ManagedChannel {
        private final String endpoint;
        private final Traffic traffic;
        private final CallChannels network;
        private @Nullable Connection connection;
        private boolean isShutdown;

        RoutedChannel(String endpoint, Traffic traffic, CallChannels network) {
            this.endpoint = endpoint;
            this.traffic = traffic;
            this.network = network;
        }

        private synchronized Connection connection() {
            if (connection == null) {
                String nextHop = nextHop(endpoint);
                connection = new Connection(nextHop, network.open(nextHop));
            }
            return connection;
        }

        void reroute(boolean oldRouteWorks) {
            Connection old;
            synchronized (this) {
                old = connection;
                if (old == null || isShutdown) {
                    return;
                }
                connection = null;
            }
            if (oldRouteWorks) {
                old.channel().shutdown();
            } else {
                old.channel().shutdownNow();
            }
        }

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            Connection current = connection();
            return current.nextHop().equals(endpoint)
                    ? current.channel().newCall(method, options)
                    : new Detour(endpoint, method.getFullMethodName(), traffic)
                            .newCall(current.channel(), method, options);
        }

        @Override
        public String authority() {
            return endpoint;
        }

        @Override
        public ConnectivityState getState(boolean requestConnection) {
            return connection().channel().getState(requestConnection);
        }

        @Override
        public void resetConnectBackoff() {
            connection().channel().resetConnectBackoff();
        }

        @Override
        public ManagedChannel shutdown() {
            retire().shutdown();
            return this;
        }

        @Override
        public ManagedChannel shutdownNow() {
            retire().shutdownNow();
            return this;
        }

        private synchronized ManagedChannel retire() {
            isShutdown = true;
            channels.remove(this);
            return connection().channel();
        }

        @Override
        public synchronized boolean isShutdown() {
            return isShutdown;
        }

        @Override
        public boolean isTerminated() {
            return connection().channel().isTerminated();
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
            return connection().channel().awaitTermination(timeout, unit);
        }
    }
}

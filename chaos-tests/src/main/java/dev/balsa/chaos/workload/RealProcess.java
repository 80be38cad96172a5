package dev.balsa.chaos.workload;

import dev.balsa.client.net.ClientSecurity;
import dev.balsa.common.net.ChannelSecurity;
import dev.balsa.common.net.GrpcChannels;
import dev.balsa.simulation.engine.Randomness;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Hosts a {@link RawClient} that talks to real brokers. The calling thread is its event loop during each iteration. */
final class RealProcess<C extends RawClient> implements ClientProcess, Client {
    /**
     * By default, a connection attempt during a network partition lasts 20 s, retransmitting after 1, 3, 7 and 15 s.
     * Calls would keep failing long after the broker became reachable.
     */
    private static final int CONNECT_TIMEOUT_MS = 500;

    /** An iteration that waits this long has no call in flight and no timer, which is a bug in the client. */
    private static final long MAX_IDLE_MS = 120_000;

    private record Timer(long dueMs, Runnable task) {}

    private final int number;
    private final Randomness random = new Randomness(ThreadLocalRandom.current().nextLong());
    private final List<ManagedChannel> channels = new ArrayList<>();
    /** Callbacks of calls, added by gRPC's threads. Bounded by the calls in flight. */
    private final BlockingQueue<Runnable> callbacks = new LinkedBlockingQueue<>();

    private final PriorityQueue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueMs));
    private final C client;
    private boolean isInIteration;

    RealProcess(int number, Bootstrap bootstrap, Function<ClientProcess, C> factory) {
        this.number = number;
        ChannelSecurity security = ClientSecurity.of(bootstrap.security());
        for (String endpoint : bootstrap.servers().split(",", -1)) {
            channels.add(GrpcChannels.builder(endpoint, security)
                    .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
                    .build());
        }
        this.client = factory.apply(this);
    }

    C client() {
        return client;
    }

    @Override
    public int number() {
        return number;
    }

    @Override
    public Randomness random() {
        return random;
    }

    @Override
    public long nowMs() {
        return clockMs();
    }

    /** The clock that all real clients share. */
    static long clockMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    @Override
    public void schedule(long delayMs, Runnable task) {
        timers.add(new Timer(nowMs() + delayMs, task));
    }

    @Override
    public int brokerCount() {
        return channels.size();
    }

    @Override
    public <Q, S> ClientCall<Q, S> newCall(int broker, MethodDescriptor<Q, S> method, long timeoutMs) {
        ManagedChannel channel = channels.get(broker);
        if (channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            // Otherwise gRPC's reconnect backoff could avoid a recovered broker for a minute.
            channel.resetConnectBackoff();
        }
        ClientCall<Q, S> call =
                channel.newCall(method, CallOptions.DEFAULT.withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS));
        return new QueuedCall<>(call);
    }

    @Override
    public void onIterationEnded() {
        isInIteration = false;
    }

    @Override
    public void act() {
        runIteration(client::act);
    }

    private void runIteration(Runnable start) {
        isInIteration = true;
        start.run();
        try {
            while (isInIteration) {
                nextEvent().run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("process " + number + " was interrupted during an operation", e);
        }
    }

    private Runnable nextEvent() throws InterruptedException {
        Timer timer = timers.peek();
        long waitMs = timer == null ? MAX_IDLE_MS : timer.dueMs() - nowMs();
        Runnable callback = callbacks.poll(waitMs, TimeUnit.MILLISECONDS);
        if (callback != null) {
            return callback;
        }
        if (timer == null) {
            throw new IllegalStateException(client.getClass().getSimpleName() + " did not end its iteration");
        }
        return timers.remove().task();
    }

    /** Closes all connections abruptly, abandoning in-flight calls. */
    @Override
    public void crash() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    @Override
    public void close() {
        try {
            runIteration(client::shutDown);
        } finally {
            crash();
        }
    }

    /** Moves a listener to the event loop. With a call executor instead, gRPC would catch the listener's exceptions. */
    private final class QueuedCall<Q, S> extends ForwardingClientCall.SimpleForwardingClientCall<Q, S> {
        QueuedCall(ClientCall<Q, S> call) {
            super(call);
        }

        @Override
        public void start(Listener<S> listener, Metadata headers) {
            super.start(
                    new Listener<>() {
                        @Override
                        public void onMessage(S message) {
                            callbacks.add(() -> listener.onMessage(message));
                        }

                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            callbacks.add(() -> listener.onClose(status, trailers));
                        }
                    },
                    headers);
        }
    }
}

package dev.balsa.client.fake;

import com.google.protobuf.Empty;
import dev.balsa.client.net.ChannelFactory;
import dev.balsa.client.net.ClientClock;
import dev.balsa.client.net.ClientNetwork;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Channels on which a test decides what arrives, and a clock that it advances. Confined to the test's thread, except
 * that a client with a real timer may add probes.
 */
public final class ScriptedNetwork implements ChannelFactory, ClientClock {
    private final List<Call<?, ?>> calls = new CopyOnWriteArrayList<>();
    private final List<Runnable> timers = new ArrayList<>();
    private final Set<String> silent = new HashSet<>();
    private int opened;
    private int closed;
    private int forgottenBelow;
    private boolean holdsNextProbe;
    private long nowMs;

    public ClientNetwork connect(boolean singleAddress, String... bootstrap) {
        return new ClientNetwork(this, List.of(bootstrap), singleAddress, this, timers::add);
    }

    /** Sets the brokers that ignore probes. */
    public void silence(String... endpoints) {
        silent.clear();
        silent.addAll(List.of(endpoints));
    }

    /** Loses the probes on all channels that exist now. */
    public void forgetConnections() {
        forgottenBelow = opened;
    }

    /** Never responds to the next probe, as if a proxy had given it to a frozen broker. */
    public void holdNextProbe() {
        holdsNextProbe = true;
    }

    /** Runs the client's timer, and responds to its probes. */
    public void run(long durationMs) {
        for (long untilMs = nowMs + durationMs; nowMs < untilMs; ) {
            nowMs += 100;
            List<Runnable> due = List.copyOf(timers);
            timers.clear();
            due.forEach(Runnable::run);
            for (Call<?, ?> call : List.copyOf(calls)) {
                if (call.request instanceof Empty
                        && !call.isHeld
                        && !silent.contains(call.endpoint())
                        && call.channel.number >= forgottenBelow) {
                    call.respond(Empty.getDefaultInstance());
                }
            }
        }
    }

    /** Lets time pass in which the client does not run. */
    public void pause(long durationMs) {
        nowMs += durationMs;
    }

    public boolean hasTimer() {
        return !timers.isEmpty();
    }

    public int openChannels() {
        return opened - closed;
    }

    /** Returns the calls in flight whose latest request has this type. */
    public List<Call<?, ?>> calls(Class<?> type) {
        return calls.stream().filter(call -> type.isInstance(call.request)).toList();
    }

    /** Returns the latest call in flight. */
    public Call<?, ?> last() {
        return calls.get(calls.size() - 1);
    }

    @Override
    public long nowMs() {
        return nowMs;
    }

    @Override
    public long wallMs() {
        return nowMs;
    }

    @Override
    public ManagedChannel open(String endpoint) {
        return new ScriptedChannel(endpoint, opened++);
    }

    /** A call in flight. Its deadline has no effect. */
    public final class Call<Q, R> extends ClientCall<Q, R> {
        private final ScriptedChannel channel;
        private final ClientStreamTracer tracer;
        private Listener<R> listener = new Listener<>() {};
        private Object request = "";
        private boolean hasHeaders;
        private boolean isHeld;

        private Call(ScriptedChannel channel, CallOptions options) {
            this.channel = channel;
            this.tracer = options.getStreamTracerFactories()
                    .get(0)
                    .newClientStreamTracer(
                            ClientStreamTracer.StreamInfo.newBuilder().build(), new Metadata());
        }

        public String endpoint() {
            return channel.endpoint;
        }

        public int channelNumber() {
            return channel.number;
        }

        public Object sent() {
            return request;
        }

        /** Delivers a part of the response. */
        public void deliver(int bytes) {
            if (!hasHeaders) {
                hasHeaders = true;
                tracer.inboundHeaders();
            }
            tracer.inboundWireSize(bytes);
        }

        /** Delivers a message of a stream. */
        @SuppressWarnings("unchecked")
        public void emit(Object response) {
            deliver(0);
            listener.onMessage((R) response);
        }

        public void respond(Object response) {
            emit(response);
            end(Status.OK);
        }

        /** Ends the call as a broker does that needs its resources for another principal. */
        public void evict() {
            Metadata trailers = new Metadata();
            trailers.put(Metadata.Key.of("balsa-reason", Metadata.ASCII_STRING_MARSHALLER), "THROTTLED");
            end(Status.RESOURCE_EXHAUSTED, trailers);
        }

        public void end(Status status) {
            end(status, new Metadata());
        }

        private void end(Status status, Metadata trailers) {
            if (calls.remove(this)) {
                listener.onClose(status, trailers);
            }
        }

        @Override
        public void start(Listener<R> responses, Metadata headers) {
            listener = responses;
            calls.add(this);
        }

        @Override
        public void sendMessage(Q message) {
            request = message;
            if (holdsNextProbe && message instanceof Empty) {
                holdsNextProbe = false;
                isHeld = true;
            }
        }

        @Override
        public void cancel(@Nullable String message, @Nullable Throwable cause) {
            end(Status.CANCELLED);
        }

        @Override
        public void request(int messages) {}

        @Override
        public void halfClose() {}
    }

    private final class ScriptedChannel extends ManagedChannel {
        private final String endpoint;
        private final int number;
        private boolean isShutdown;

        ScriptedChannel(String endpoint, int number) {
            this.endpoint = endpoint;
            this.number = number;
        }

        @Override
        public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
            return new Call<>(this, options);
        }

        @Override
        public ManagedChannel shutdown() {
            closed += isShutdown ? 0 : 1;
            isShutdown = true;
            return this;
        }

        @Override
        public ManagedChannel shutdownNow() {
            List.copyOf(calls).stream()
                    .filter(call -> call.channel.number == number)
                    .forEach(call -> call.end(Status.UNAVAILABLE));
            return shutdown();
        }

        @Override
        public boolean isShutdown() {
            return isShutdown;
        }

        @Override
        public boolean isTerminated() {
            return isShutdown;
        }

        @Override
        public boolean awaitTermination(long timeout, TimeUnit unit) {
            return isShutdown;
        }

        @Override
        public String authority() {
            return endpoint;
        }
    }
}

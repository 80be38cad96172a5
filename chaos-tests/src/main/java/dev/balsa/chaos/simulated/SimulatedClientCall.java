package dev.balsa.chaos.simulated;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The client side of a simulated gRPC call. */
final class SimulatedClientCall<Q, S> extends ClientCall<Q, S> implements SimulatedConnection.End {
    /**
     * Deadlines of calls between brokers use real time. To keep runs deterministic, each is rounded up to one of these
     * values.
     */
    private static final long[] COARSE_TIMEOUTS_MS = {1_000, 5_000, 30_000, 300_000};

    private final SimulatedNetwork network;
    private final SimulatedProcess process;
    private final SimulatedChannel channel;
    private final MethodDescriptor<Q, S> method;
    private final long timeoutMs;
    private final Inbox inbox;
    private final Outbox outbox;
    private final List<Runnable> beforeBegin = new ArrayList<>();
    private @Nullable Listener<S> listener;
    private @Nullable SimulatedConnection connection;
    private @Nullable SimulatedServerCall<?, ?> other;
    private final Metadata requestHeaders = new Metadata();
    private boolean isClosed;

    SimulatedClientCall(
            SimulatedNetwork network,
            SimulatedProcess process,
            SimulatedChannel channel,
            MethodDescriptor<Q, S> method,
            CallOptions options) {
        this.network = network;
        this.process = process;
        this.channel = channel;
        this.method = method;
        this.timeoutMs = timeoutMs(options);
        this.inbox = new Inbox(process, this::deliver);
        this.outbox = new Outbox(process, () -> listener().onReady());
    }

    /** Returns the call's timeout, or 0 for none. */
    private static long timeoutMs(CallOptions options) {
        Long exact = options.getOption(SimulatedChannel.TIMEOUT_MS);
        if (exact != null) {
            return exact;
        }
        Deadline deadline = options.getDeadline();
        if (deadline == null) {
            return 0;
        }
        long leftMs = deadline.timeRemaining(TimeUnit.MILLISECONDS);
        for (long coarseMs : COARSE_TIMEOUTS_MS) {
            if (leftMs <= coarseMs) {
                return coarseMs;
            }
        }
        return COARSE_TIMEOUTS_MS[COARSE_TIMEOUTS_MS.length - 1];
    }

    private Listener<S> listener() {
        return Objects.requireNonNull(listener);
    }

    @Override
    public void start(Listener<S> responseListener, Metadata headers) {
        listener = responseListener;
        requestHeaders.merge(headers);
        if (timeoutMs > 0) {
            process.in(TimeUnit.MILLISECONDS.toMicros(timeoutMs), this::onTimeout);
        }
        // Deferred, because the caller may not expect a reentrant callback.
        process.in(network.startDelayUs(method.getFullMethodName()), () -> {
            if (!isClosed) {
                channel.start(this);
            }
        });
    }

    Metadata requestHeaders() {
        return requestHeaders;
    }

    private void onTimeout() {
        if (!isClosed) {
            cancelOther();
            abort(Status.DEADLINE_EXCEEDED.withDescription("no response within " + timeoutMs + " ms"), new Metadata());
        }
    }

    void begin(SimulatedConnection through, SimulatedServer server) {
        if (isClosed) {
            return;
        }
        connection = through;
        through.addClientEnd(this);
        ServerMethodDefinition<?, ?> definition = server.method(method.getFullMethodName());
        if (definition == null) {
            onDisconnect(Status.UNIMPLEMENTED.withDescription(method.getFullMethodName()));
            return;
        }
        SimulatedServerCall<?, ?> call =
                SimulatedServerCall.open(network, server, definition, through, this, process.host(), timeoutMs);
        other = call;
        through.toServer(call::begin);
        process.in(0, () -> {
            if (!isClosed) {
                listener().onReady();
            }
        });
        beforeBegin.forEach(Runnable::run);
        beforeBegin.clear();
    }

    private void whenBegun(Runnable action) {
        if (other == null) {
            beforeBegin.add(action);
        } else {
            action.run();
        }
    }

    @Override
    public void request(int messages) {
        inbox.request(messages);
    }

    @Override
    public void sendMessage(Q message) {
        if (isClosed) {
            return;
        }
        byte[] bytes = MessageStream.serialize(method.streamRequest(message));
        outbox.onSent(bytes.length);
        whenBegun(() -> {
            SimulatedServerCall<?, ?> call = Objects.requireNonNull(other);
            Objects.requireNonNull(connection).toServer(bytes.length, () -> call.onArrived(bytes));
        });
    }

    @Override
    public void halfClose() {
        whenBegun(() -> Objects.requireNonNull(connection).toServer(Objects.requireNonNull(other)::onHalfClosed));
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        if (!isClosed) {
            cancelOther();
            abort(Status.CANCELLED.withDescription(message).withCause(cause), new Metadata());
        }
    }

    private void cancelOther() {
        channel.forget(this);
        SimulatedConnection current = connection;
        SimulatedServerCall<?, ?> call = other;
        if (current != null && call != null) {
            current.toServer(() -> call.onDisconnect(Status.CANCELLED));
        }
    }

    @Override
    public boolean isReady() {
        return other != null && outbox.isReady();
    }

    // ---- inbound ----

    /** Called when a message reaches this process. */
    void onArrived(byte[] message) {
        if (!isClosed) {
            network.traceMessage(process.host(), method.getFullMethodName(), message);
            inbox.arrived(message);
        }
    }

    private void deliver(byte[] message) {
        SimulatedServerCall<?, ?> call = other;
        if (call != null) {
            call.onConsumed(message.length);
        }
        listener().onMessage(method.parseResponse(new MessageStream(message)));
    }

    void onHeaders(Metadata headers) {
        if (!isClosed) {
            listener().onHeaders(headers);
        }
    }

    /** Called when the server closes the stream. */
    void onClosed(Status status, Metadata trailers) {
        if (!isClosed) {
            isClosed = true;
            detach();
            inbox.end(() -> listener().onClose(status, trailers));
        }
    }

    void onConsumed(int bytes) {
        if (!isClosed) {
            outbox.onConsumed(bytes);
        }
    }

    @Override
    public void onDisconnect(Status status) {
        if (!isClosed) {
            abort(status, new Metadata());
        }
    }

    private void abort(Status status, Metadata trailers) {
        isClosed = true;
        detach();
        inbox.abort(() -> listener().onClose(status, trailers));
    }

    private void detach() {
        SimulatedConnection current = connection;
        if (current != null) {
            current.removeClientEnd(this);
        }
    }
}

package dev.balsa.chaos.simulated;

import dev.balsa.broker.grpc.protocol.CallPrincipal;
import dev.balsa.broker.security.WrongPortLog.Listener;
import dev.balsa.broker.security.access.Principal;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import java.net.InetSocketAddress;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** The server side of a simulated gRPC call. */
final class SimulatedServerCall<Q, S> extends ServerCall<Q, S> implements SimulatedConnection.End {
    /** Names the user of a call, in place of a login. Only simulated servers know this header. */
    static final Metadata.Key<String> USER = Metadata.Key.of("simulated-user", Metadata.ASCII_STRING_MARSHALLER);

    private final SimulatedNetwork network;
    private final SimulatedProcess process;
    private final ServerMethodDefinition<Q, S> definition;
    private final MethodDescriptor<Q, S> method;
    private final SimulatedConnection connection;
    private final SimulatedClientCall<?, ?> other;
    private final int caller;
    private final Context.CancellableContext context;
    private final Inbox inbox;
    private final Outbox outbox;
    private @Nullable Listener<Q> listener;
    private boolean isClosed;
    private boolean isCancelled;

    private SimulatedServerCall(
            SimulatedNetwork network,
            SimulatedProcess process,
            ServerMethodDefinition<Q, S> definition,
            SimulatedConnection connection,
            SimulatedClientCall<?, ?> other,
            int caller,
            long timeoutMs) {
        this.network = network;
        this.process = process;
        this.definition = definition;
        this.method = definition.getMethodDescriptor();
        this.connection = connection;
        this.other = other;
        this.caller = caller;
        this.inbox = new Inbox(process, this::deliver);
        this.outbox = new Outbox(process, () -> inContext(() -> listener().onReady()));
        this.context = timeoutMs == 0
                ? Context.ROOT.withCancellation()
                : Context.ROOT.withDeadline(
                        Deadline.after(
                                timeoutMs,
                                TimeUnit.MILLISECONDS,
                                network.world().ticker()),
                        new SimulatedExecutor(process::in, () -> 0));
    }

    /** @param timeoutMs the client's timeout, or 0 for none */
    static <Q, S> SimulatedServerCall<Q, S> open(
            SimulatedNetwork network,
            SimulatedServer server,
            ServerMethodDefinition<Q, S> definition,
            SimulatedConnection connection,
            SimulatedClientCall<?, ?> client,
            int caller,
            long timeoutMs) {
        return new SimulatedServerCall<>(network, server.process(), definition, connection, client, caller, timeoutMs);
    }

    private Listener<Q> listener() {
        return Objects.requireNonNull(listener);
    }

    private void inContext(Runnable action) {
        if (!isCancelled && !isClosed) {
            context.run(action);
        }
    }

    /** Starts the handler when the call reaches this process. */
    void begin() {
        if (isCancelled) {
            return;
        }
        connection.addServerEnd(this);
        context.run(() -> listener = startHandler(other.requestHeaders()));
        process.in(0, () -> inContext(() -> listener().onReady()));
    }

    private Listener<Q> startHandler(Metadata headers) {
        String user = headers.get(USER);
        var handler = definition.getServerCallHandler();
        return user == null
                ? handler.startCall(this, headers)
                : Contexts.interceptCall(
                        context.withValue(CallPrincipal.KEY, Principal.user(user)), this, headers, handler);
    }

    void onArrived(byte[] message) {
        if (!isCancelled) {
            network.traceMessage(process.host(), method.getFullMethodName(), message);
            inbox.arrived(message);
        }
    }

    private void deliver(byte[] message) {
        other.onConsumed(message.length);
        inContext(() -> listener().onMessage(method.parseRequest(new MessageStream(message))));
    }

    void onHalfClosed() {
        inbox.end(() -> inContext(() -> listener().onHalfClose()));
    }

    void onConsumed(int bytes) {
        outbox.onConsumed(bytes);
    }

    @Override
    public void onDisconnect(Status status) {
        if (isCancelled || isClosed) {
            return;
        }
        isCancelled = true;
        connection.removeServerEnd(this);
        if (listener != null) {
            inbox.abort(() -> context.run(() -> listener().onCancel()));
        }
        context.cancel(status.asRuntimeException());
    }

    // ---- called by the handler ----

    @Override
    public void request(int messages) {
        inbox.request(messages);
    }

    @Override
    public void sendHeaders(Metadata headers) {
        connection.toClient(() -> other.onHeaders(headers));
    }

    @Override
    public void sendMessage(S message) {
        if (isCancelled) {
            return;
        }
        byte[] bytes = MessageStream.serialize(method.streamResponse(message));
        outbox.onSent(bytes.length);
        connection.toClient(bytes.length, () -> other.onArrived(bytes));
    }

    @Override
    public void close(Status status, Metadata trailers) {
        if (isClosed || isCancelled) {
            return;
        }
        isClosed = true;
        connection.removeServerEnd(this);
        connection.toClient(() -> other.onClosed(status, trailers));
        inbox.abort(() -> context.run(() -> listener().onComplete()));
        process.in(0, () -> context.cancel(null));
    }

    @Override
    public boolean isCancelled() {
        return isCancelled;
    }

    @Override
    public boolean isReady() {
        return outbox.isReady();
    }

    @Override
    public MethodDescriptor<Q, S> getMethodDescriptor() {
        return method;
    }

    @Override
    public Attributes getAttributes() {
        return Attributes.newBuilder()
                .set(Grpc.TRANSPORT_ATTR_REMOTE_ADDR, InetSocketAddress.createUnresolved("machine-" + caller, 1))
                .build();
    }
}

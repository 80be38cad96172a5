package dev.balsa.kafka.network;

import dev.balsa.broker.access.Principal;
import dev.balsa.broker.api.MemoryAccount;
import dev.balsa.kafka.protocol.KafkaConnection;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The view that handlers have of a connection. */
final class ConnectionContext implements KafkaConnection {
    private final Channel channel;
    private final String clientHost;
    private final MemoryAccount memory;
    private final Consumer<String> closer;
    private final Cancellation cancellation = new Cancellation();
    private final Map<Class<?>, Object> states = new HashMap<>();

    /** @param closer closes the connection for a reason; called on the event loop */
    ConnectionContext(Channel channel, MemoryAccount memory, Consumer<String> closer) {
        this.channel = channel;
        this.clientHost = channel.remoteAddress() instanceof InetSocketAddress address ? address.getHostString() : "";
        this.memory = memory;
        this.closer = closer;
    }

    /** Idempotent. */
    void end() {
        cancellation.cancel();
        memory.close();
    }

    @Override
    public ScheduledExecutorService loop() {
        return channel.eventLoop();
    }

    @Override
    public <T> T state(Class<T> type, Supplier<T> factory) {
        return type.cast(states.computeIfAbsent(type, _ -> factory.get()));
    }

    @Override
    public void close(String reason) {
        loop().execute(() -> closer.accept(reason));
    }

    @Override
    public Principal principal() {
        return Principal.ANONYMOUS;
    }

    @Override
    public String listener() {
        return "kafka";
    }

    @Override
    public String clientHost() {
        return clientHost;
    }

    @Override
    public long remainingNanos() {
        return Long.MAX_VALUE;
    }

    @Override
    public boolean isCancelled() {
        return cancellation.isCancelled();
    }

    @Override
    public void onCancel(Runnable handler) {
        cancellation.setHandler(handler);
    }

    @Override
    public MemoryAccount memory() {
        return memory;
    }
}

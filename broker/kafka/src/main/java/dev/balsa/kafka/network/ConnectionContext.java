package dev.balsa.kafka.network;

import dev.balsa.broker.api.access.Quotas;
import dev.balsa.broker.api.memory.MemoryAccount;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.security.ListenerTls;
import dev.balsa.broker.security.access.Principal;
import dev.balsa.kafka.protocol.KafkaConnection;
import dev.balsa.kafka.security.ConnectionLogin;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The view that handlers have of a connection. */
final class ConnectionContext implements KafkaConnection {
    private final Channel channel;
    private final ScheduledExecutorService loop;
    private final @Nullable SslHandler tls;
    private final String listener;
    private final String clientHost;
    private final MemoryAccount memory;
    private final Consumer<String> closer;
    private final ConnectionLogin login;
    private final Cancellation cancellation = new Cancellation();
    private final Map<Class<?>, Object> states = new HashMap<>();
    private final List<Runnable> endActions = new ArrayList<>();
    private volatile String clientId = "";

    /** @param closer closes the connection for a reason; called on the event loop */
    ConnectionContext(
            Channel channel,
            ScheduledExecutorService loop,
            ListenerDependencies dependencies,
            MemoryAccount memory,
            Consumer<String> closer) {
        this.loop = loop;
        this.listener = dependencies.config().name();
        this.channel = channel;
        this.clientHost = channel.remoteAddress() instanceof InetSocketAddress address
                ? address.getAddress().getHostAddress()
                : "";
        this.tls = channel.pipeline().get(SslHandler.class);
        this.memory = memory;
        this.closer = closer;
        this.login = new ConnectionLogin(
                dependencies.security().authenticator(), dependencies.api().access(), this, this::certificates);
        states.put(ConnectionLogin.class, login);
    }

    private List<X509Certificate> certificates() {
        return tls == null ? List.of() : ListenerTls.certificates(tls.engine().getSession());
    }

    ConnectionLogin login() {
        return login;
    }

    /** The connection's produce session is metered under the id of its latest Produce request. */
    void setClientId(String id) {
        clientId = id.substring(0, Math.min(id.length(), Quotas.MAX_CLIENT_ID_CHARS));
    }

    /** Idempotent. */
    void end() {
        cancellation.cancel();
        memory.close();
        endActions.forEach(Runnable::run);
        endActions.clear();
    }

    @Override
    public void onEnd(Runnable action) {
        endActions.add(action);
    }

    @Override
    public ScheduledExecutorService loop() {
        return loop;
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
        return login.principal();
    }

    @Override
    public boolean speaksKafka() {
        return true;
    }

    @Override
    public boolean sendsFiles() {
        return tls == null && channel instanceof SocketChannel;
    }

    @Override
    public String listener() {
        return listener;
    }

    @Override
    public String clientHost() {
        return clientHost;
    }

    @Override
    public String clientId() {
        return clientId;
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
    public boolean isConnected() {
        return channel.isActive();
    }

    @Override
    public void disconnect(String reason) {
        close(reason);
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

package dev.balsa.broker.http;

import dev.balsa.broker.api.memory.HttpBudget;
import dev.balsa.broker.security.ListenerTls;
import dev.balsa.broker.security.WrongPortLog;
import dev.balsa.common.net.TcpKeepalive;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SelectorManager;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.IO;
import org.jspecify.annotations.Nullable;

/**
 * A connector with one acceptor and one selector. It charges each connection to the budget, and shows its first bytes
 * to the log of wrong ports.
 */
final class BudgetedConnector extends ServerConnector {
    /** Includes one call over HTTP/1.1. With a waiting one, 10 KiB were measured. */
    private static final long CONNECTION_BYTES = 12 << 10;

    private static final long TLS_BYTES = 8 << 10;
    private static final Duration ADMISSION_RETRY = Duration.ofMillis(50);

    private final HttpBudget budget;
    private final TcpKeepalive keepalive;
    private final WrongPortLog wrongPorts;
    private final boolean expectsTls;
    private final Map<SelectableChannel, Admission> admissions = new ConcurrentHashMap<>();

    /** @param tls null for plaintext */
    BudgetedConnector(
            Server server,
            TcpKeepalive keepalive,
            HttpBudget budget,
            @Nullable ListenerTls tls,
            WrongPortLog wrongPorts) {
        super(server, 1, 1, HttpProtocols.factories(tls));
        this.budget = budget;
        this.wrongPorts = tls != null && tls.servesPlaintext() ? WrongPortLog.silent() : wrongPorts;
        this.keepalive = keepalive;
        this.expectsTls = tls != null;
        addBean(new Admissions());
    }

    static HttpBudget.Connection chargeOf(Request request) {
        return chargeOf(request.getConnectionMetaData().getConnection().getEndPoint());
    }

    static HttpBudget.Connection chargeOf(EndPoint endPoint) {
        return endPoint instanceof EndPoint.Wrapper tls ? chargeOf(tls.unwrap()) : ((Socket) endPoint).charge;
    }

    /** The idle timeout does not cover a connection with a waiting call or a stream. */
    @Override
    protected void configure(java.net.Socket accepted) {
        super.configure(accepted);
        try {
            keepalive.enable(accepted.getChannel());
        } catch (IOException e) {
            LOG.debug("Cannot enable TCP keepalive", e);
        }
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
        Admission admission = Objects.requireNonNull(admissions.get(channel), "the connection was not admitted");
        var socket = new Socket(channel, selector, key, admission.charge());
        if (socket.getRemoteSocketAddress() instanceof InetSocketAddress address) {
            admission.charge().setHost(address.getAddress().getHostAddress());
        }
        socket.setIdleTimeout(getIdleTimeout());
        admission.eviction().target = socket;
        return socket;
    }

    private record Admission(HttpBudget.Connection charge, Eviction eviction) {}

    /** Jetty learns of a close only through the end point, which it creates after the admission. */
    private static final class Eviction implements Runnable {
        volatile AutoCloseable target;

        Eviction(SelectableChannel channel) {
            target = channel;
        }

        @Override
        public void run() {
            IO.close(target);
        }
    }

    private final class Admissions implements SelectorManager.AcceptListener {
        private final Semaphore closes = new Semaphore(0);

        /** Blocks the acceptor until there is room, so that further clients wait in the kernel's accept queue. */
        @Override
        public void onAccepting(SelectableChannel channel) {
            var eviction = new Eviction(channel);
            long bytes = CONNECTION_BYTES + (expectsTls ? TLS_BYTES : 0);
            long acceptedNanos = budget.nanos();
            try {
                Optional<HttpBudget.Connection> charge = budget.tryConnect(bytes, acceptedNanos, eviction);
                for (; charge.isEmpty(); charge = budget.tryConnect(bytes, acceptedNanos, eviction)) {
                    // Room comes from a close, or from the end of a grace period.
                    var _ = closes.tryAcquire(ADMISSION_RETRY.toMillis(), TimeUnit.MILLISECONDS);
                }
                admissions.put(channel, new Admission(charge.get(), eviction));
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                eviction.run();
            }
        }

        @Override
        public void onAcceptFailed(SelectableChannel channel, Throwable cause) {
            onClosed(channel);
        }

        @Override
        public void onClosed(SelectableChannel channel) {
            Admission admission = admissions.remove(channel);
            if (admission != null) {
                admission.charge().close();
                if (closes.hasQueuedThreads()) {
                    closes.release();
                }
            }
        }
    }

    private final class Socket extends SocketChannelEndPoint {
        final HttpBudget.Connection charge;
        private volatile boolean isInspected;

        Socket(SocketChannel channel, ManagedSelector selector, SelectionKey key, HttpBudget.Connection charge) {
            super(channel, selector, key, BudgetedConnector.this.getScheduler());
            this.charge = charge;
        }

        @Override
        public int fill(ByteBuffer buffer) throws IOException {
            int bytes = super.fill(buffer);
            if (bytes > 0 && !isInspected) {
                isInspected = true;
                wrongPorts.inspect(WrongPortLog.Listener.HTTP, expectsTls, buffer, getRemoteSocketAddress());
            }
            return bytes;
        }
    }
}

package dev.balsa.broker.server;

import dev.balsa.broker.peer.CallChannels;
import dev.balsa.broker.peer.transport.PeerSocket;
import dev.balsa.broker.peer.transport.PeerThread;
import dev.balsa.broker.peer.transport.RaftChannels;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.common.net.Endpoint;
import dev.balsa.raft.runtime.HostDependencies;
import dev.balsa.raft.runtime.HostSettings;
import dev.balsa.raft.runtime.MultiRaftHost;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Passes the connections between brokers in this JVM through TCP proxies, so that a test can break one link. */
final class ProxiedLinks implements AutoCloseable {
    /** Identifies brokers by the ports of their peer listeners. */
    private record Link(int from, int to) {}

    private final Map<Link, ServerSocket> proxies = new HashMap<>();
    private final Map<Socket, Link> sockets = new HashMap<>();
    private final Set<Link> broken = new HashSet<>();

    /** Closes the connections between two brokers, and those that they open later. */
    synchronized void cut(int onePort, int otherPort) throws IOException {
        broken.addAll(List.of(new Link(onePort, otherPort), new Link(otherPort, onePort)));
        for (var open : sockets.entrySet()) {
            if (broken.contains(open.getValue())) {
                open.getKey().close();
            }
        }
    }

    synchronized void heal() {
        broken.clear();
    }

    BrokerPlatform platform(int ownPort) {
        UnaryOperator<Endpoint> redirect = target -> target.withPort(proxyPort(new Link(ownPort, target.port())));
        return new SystemPlatform() {
            @Override
            public BrokerNetwork network(BrokerSecurity security) {
                return redirecting(super.network(security), redirect);
            }

            @Override
            public MultiRaftHost host(HostSettings settings, HostDependencies dependencies, RaftChannels channels) {
                return super.host(settings, dependencies, ((Redirected) channels).real());
            }
        };
    }

    @Override
    public synchronized void close() throws IOException {
        for (ServerSocket proxy : proxies.values()) {
            proxy.close();
        }
    }

    private record Redirected(RaftChannels real, UnaryOperator<Endpoint> redirect) implements RaftChannels {
        @Override
        public int loops() {
            return real.loops();
        }

        @Override
        public PeerThread thread(int loop) {
            return real.thread(loop);
        }

        @Override
        public PeerSocket open(Endpoint address, int loop) {
            return real.open(redirect.apply(address), loop);
        }

        @Override
        public void close() {
            real.close();
        }
    }

    private static BrokerNetwork redirecting(BrokerNetwork real, UnaryOperator<Endpoint> redirect) {
        InvocationHandler handler = (_, method, arguments) -> switch (method.invoke(real, arguments)) {
            case RaftChannels channels -> new Redirected(channels, redirect);
            case CallChannels calls ->
                (CallChannels) endpoint ->
                        calls.open(redirect.apply(Endpoint.parse(endpoint)).toString());
            case Object other -> other;
            case null -> null;
        };
        return (BrokerNetwork) Proxy.newProxyInstance(
                BrokerNetwork.class.getClassLoader(), new Class<?>[] {BrokerNetwork.class}, handler);
    }

    private synchronized int proxyPort(Link link) {
        return proxies.computeIfAbsent(link, this::listen).getLocalPort();
    }

    private ServerSocket listen(Link link) {
        try {
            var proxy = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
            inBackground(() -> {
                while (!proxy.isClosed()) {
                    Socket client = proxy.accept();
                    inBackground(() -> forward(client, link));
                }
            });
            return proxy;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void forward(Socket client, Link link) throws IOException {
        try (client;
                var server = new Socket(InetAddress.getLoopbackAddress(), link.to())) {
            if (admit(client, link)) {
                inBackground(() -> copy(server, client));
                copy(client, server);
            }
        }
    }

    private synchronized boolean admit(Socket client, Link link) {
        sockets.put(client, link);
        return !broken.contains(link);
    }

    private static void copy(Socket from, Socket to) throws IOException {
        try (to) {
            to.setTcpNoDelay(true);
            from.getInputStream().transferTo(to.getOutputStream());
        }
    }

    private interface SocketTask {
        void run() throws IOException;
    }

    private static void inBackground(SocketTask task) {
        Thread.startVirtualThread(() -> {
            try {
                task.run();
            } catch (IOException closed) {
                System.getLogger(ProxiedLinks.class.getName()).log(Level.TRACE, "A proxy's socket has closed", closed);
            }
        });
    }
}

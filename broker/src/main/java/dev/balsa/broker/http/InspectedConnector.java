package dev.balsa.broker.http;

import dev.balsa.broker.security.BrokerTls;
import dev.balsa.broker.security.WrongPortLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.jspecify.annotations.Nullable;

/** A connector with one acceptor and one selector that shows each connection's first bytes to the log. */
final class InspectedConnector extends ServerConnector {
    private final WrongPortLog wrongPorts;
    private final boolean expectsTls;

    /** @param tls null for plaintext */
    InspectedConnector(Server server, HttpConfiguration http, @Nullable BrokerTls tls, WrongPortLog wrongPorts) {
        super(server, 1, 1, TlsConnectors.factories(http, tls));
        this.wrongPorts = wrongPorts;
        this.expectsTls = tls != null;
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
        SocketChannelEndPoint endPoint = new SocketChannelEndPoint(channel, selector, key, getScheduler()) {
            private volatile boolean isInspected;

            @Override
            public int fill(ByteBuffer buffer) throws IOException {
                int bytes = super.fill(buffer);
                if (bytes > 0 && !isInspected) {
                    isInspected = true;
                    wrongPorts.inspect(WrongPortLog.Listener.HTTP, expectsTls, buffer, getRemoteSocketAddress());
                }
                return bytes;
            }
        };
        endPoint.setIdleTimeout(getIdleTimeout());
        return endPoint;
    }
}

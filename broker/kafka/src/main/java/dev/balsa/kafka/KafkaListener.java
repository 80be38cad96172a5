package dev.balsa.kafka;

import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.broker.peer.transport.EventLoops;
import dev.balsa.kafka.network.KafkaServer;
import dev.balsa.kafka.protocol.ApiTable;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;

/** Binds a listener for Kafka clients. */
public final class KafkaListener implements ListenerExtension {
    @Override
    public Bound bind(InetSocketAddress address, EventLoops loops, ListenerDependencies dependencies)
            throws IOException {
        return new KafkaServer(address, loops, dependencies, Apis::table);
    }

    /**
     * For the cluster simulator: returns an action that serves a channel without a socket, or closes it if the broker
     * accepts no connections yet. Such a channel has no TLS and no timeouts, and does not count as a connection.
     *
     * @param loop runs the handlers and their timers, on the thread that uses the channels
     */
    public static Consumer<Channel> embedded(ListenerDependencies dependencies, ScheduledExecutorService loop) {
        ApiTable apis = Apis.table();
        return channel -> KafkaServer.serveEmbedded(channel, loop, dependencies, apis);
    }
}

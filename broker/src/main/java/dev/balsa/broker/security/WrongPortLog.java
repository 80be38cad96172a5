package dev.balsa.broker.security;

import dev.balsa.broker.config.PeerTlsMode;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the operator where a client should have connected, since the client sees only a closed connection. Logs each
 * kind of mistake at most once a minute. Thread-safe.
 */
public final class WrongPortLog {
    private static final Logger LOG = LoggerFactory.getLogger(WrongPortLog.class);
    private static final long INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The kinds of listeners. */
    public enum Listener {
        GRPC("gRPC", "listener", "A gRPC client"),
        PEER("peer", "peer.listener", "A broker"),
        KAFKA("Kafka", "kafka.listener", "A Kafka client"),
        HTTP("HTTP", "http.listener", "An HTTP client");

        private final String title;
        private final String option;
        private final String client;

        Listener(String title, String option, String client) {
            this.title = title;
            this.option = option;
            this.client = client;
        }

        /** The simple option that enables it. */
        public String option() {
            return option;
        }
    }

    private record Mistake(String client, Listener reached, String remedy) {}

    private record Logged(long atNanos, long suppressed) {}

    private final Map<Listener, String> addresses;
    private final LongSupplier nanos;
    private final Consumer<String> out;
    private final Map<Mistake, Logged> logged = new HashMap<>();

    /** @param addresses describes where the enabled listeners of each kind are */
    public WrongPortLog(Map<Listener, String> addresses, LongSupplier nanos) {
        this(addresses, nanos, LOG::warn);
    }

    WrongPortLog(Map<Listener, String> addresses, LongSupplier nanos, Consumer<String> out) {
        this.addresses = Map.copyOf(addresses);
        this.nanos = nanos;
        this.out = out;
    }

    /** Logs nothing. */
    public static WrongPortLog silent() {
        return new WrongPortLog(Map.of(), () -> 0, _ -> {});
    }

    /**
     * Checks the first bytes of a connection, without consuming them.
     *
     * @return whether the listener certainly cannot serve the client
     */
    public boolean inspect(Listener reached, boolean expectsTls, ByteBuffer first, @Nullable SocketAddress from) {
        Greeting greeting = Greeting.parse(first);
        if (greeting == null) {
            return false;
        }
        Listener spoken = reached == Listener.PEER ? Listener.GRPC : reached;
        // The HTTP listener speaks HTTP/2 too, and recognizes gRPC by its content type.
        Listener wanted =
                reached == Listener.HTTP && greeting.listener() == Listener.GRPC ? reached : greeting.listener();
        if (wanted != null && wanted != spoken && wanted != reached) {
            report(wanted, reached, from);
            // A proxy in between may have added the application protocol.
            return !(greeting.isTls() && expectsTls);
        }
        if (wanted == null && spoken == Listener.GRPC) {
            log(
                    new Mistake(
                            "A TLS client without HTTP/2",
                            reached,
                            "if it is a Kafka client, " + remedy(Listener.KAFKA)),
                    from);
            return true;
        }
        if (greeting.isTls() == expectsTls) {
            return false;
        }
        if (reached == Listener.PEER) {
            log(
                    new Mistake(expectsTls ? "A broker without TLS" : "A broker with TLS", reached, PeerTlsMode.REMEDY),
                    from);
            return true;
        }
        log(
                expectsTls
                        ? new Mistake(
                                "A plaintext client",
                                reached,
                                "this port requires TLS, so enable it in the client, for example with security.protocol")
                        : new Mistake(
                                "A TLS client",
                                reached,
                                "this port has no TLS, so disable it in the client, or set ssl.certificate.location"),
                from);
        return true;
    }

    /** Logs that a client of one listener has reached another. */
    public void report(Listener wanted, Listener reached, @Nullable SocketAddress from) {
        log(new Mistake(wanted.client, reached, remedy(wanted)), from);
    }

    /**
     * Returns a handler for one connection that inspects its first read, and then removes itself. It closes a Kafka
     * connection that cannot be served, whereas the other listeners respond with an error.
     */
    public ChannelHandler handler(Listener reached, boolean expectsTls) {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object message) {
                if (message instanceof ByteBuf bytes
                        && inspect(
                                reached,
                                expectsTls,
                                bytes.nioBuffer(),
                                context.channel().remoteAddress())
                        && reached == Listener.KAFKA) {
                    bytes.release();
                    var _ = context.close();
                } else {
                    context.pipeline().remove(this);
                    context.fireChannelRead(message);
                }
            }
        };
    }

    private String remedy(Listener wanted) {
        String address = addresses.get(wanted);
        if (address == null) {
            return "this node has no " + wanted.title + " port, so set " + wanted.option
                    + " on every broker and connect to that";
        }
        return "connect it to " + address;
    }

    private synchronized void log(Mistake mistake, @Nullable SocketAddress from) {
        long nowNanos = nanos.getAsLong();
        Logged last = logged.get(mistake);
        if (last != null && nowNanos - last.atNanos() < INTERVAL_NANOS) {
            logged.put(mistake, new Logged(last.atNanos(), last.suppressed() + 1));
            return;
        }
        logged.put(mistake, new Logged(nowNanos, 0));
        String origin = from instanceof InetSocketAddress address ? " at " + address.getHostString() : "";
        String repeats = last == null || last.suppressed() == 0
                ? ""
                : " (" + last.suppressed() + " more since the last warning)";
        out.accept(mistake.client() + origin + " connected to the " + mistake.reached().title + " port" + repeats + "; "
                + mistake.remedy());
    }
}

package dev.balsa.system.memory;

import dev.balsa.bench.fairness.HeldCall;
import dev.balsa.bench.fairness.HoldingConnection;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/** The connections and calls that one client holds in one round of {@link HeldCallsTest}. */
final class Holding implements AutoCloseable {
    /** A full broker accepts 32 more until they have logged in. */
    private static final int CONNECTIONS_WITHOUT_LOGIN = HeldBroker.MAX_CONNECTIONS + 32 + 8;

    private static final int CONNECTIONS_WITH_LOGIN = HeldBroker.MAX_CONNECTIONS + 8;
    /** The broker is full once this many connections in a row have added no call. */
    private static final int FUTILE_CONNECTIONS = 8;

    private static final int MAX_CALLS_PER_CONNECTION = 255;
    /** Large headers fill the HTTP listener with fewer requests. The last requests have none, to fill the gaps. */
    private static final String PADDING = "p".repeat(6_500);
    /** More than a fifth of the heap holds, at 32 KiB each. */
    private static final int PADDED_CONNECTIONS = HeldBroker.HEAP_MIB * 1024 / 5 / 32;

    private static final int PLAIN_CONNECTIONS = 32;
    private static final int PIPELINED_REQUESTS = 4;
    private static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final int port;
    private final @Nullable String user;
    private final String authorization;
    private final List<Socket> sockets = new ArrayList<>();
    private final List<HoldingConnection> connections = new ArrayList<>();

    /**
     * @param user null for a client without a login
     * @param authorization the user's header for gRPC and HTTP
     */
    Holding(int port, @Nullable String user, String authorization) {
        this.authorization = authorization;
        this.port = port;
        this.user = user;
    }

    /** Returns the number of HTTP/2 streams that the broker has not ended. */
    int openStreams() {
        return connections.stream().mapToInt(HoldingConnection::openCalls).sum();
    }

    private Socket connect() throws IOException {
        var socket = new Socket();
        sockets.add(socket);
        socket.setTcpNoDelay(true);
        socket.setReceiveBufferSize(4 << 10);
        // Otherwise the connections of all rounds would use up the ports.
        socket.setSoLinger(true, 0);
        socket.connect(new InetSocketAddress("127.0.0.1", port));
        return socket;
    }

    private int minConnections() {
        return user == null ? CONNECTIONS_WITHOUT_LOGIN : CONNECTIONS_WITH_LOGIN;
    }

    private HeldCall authorized(HeldCall call) {
        return user == null ? call : call.with("authorization", authorization);
    }

    void holdGrpc(HeldCall login, IntFunction<HeldCall> calls) throws IOException {
        holdStreams(login, calls, minConnections());
    }

    void holdHttp2(HeldCall login, IntFunction<HeldCall> calls) throws IOException {
        holdStreams(login, number -> calls.apply(number).with("x-padding", PADDING), 0);
        holdStreams(login, calls, 0);
    }

    private void holdStreams(HeldCall login, IntFunction<HeldCall> calls, int minConnections) throws IOException {
        int most = openStreams();
        int batch = 32;
        int futile = 0;
        while (futile < FUTILE_CONNECTIONS || connections.size() < minConnections) {
            HoldingConnection connection = HoldingConnection.over(connect());
            int first = connections.size();
            connections.add(connection);
            if (user != null) {
                connection.logIn(authorized(login), TIMEOUT);
            }
            connection.start(IntStream.range(first, first + batch)
                    .mapToObj(calls)
                    .map(this::authorized)
                    .toList());
            if (!connection.ping(TIMEOUT)) {
                connection.close();
            }
            int added = Math.max(0, openStreams() - most);
            most += added;
            futile = added > 0 ? 0 : futile + 1;
            batch = Math.min(MAX_CALLS_PER_CONNECTION, 2 * added + 2);
        }
    }

    /** Every eighth unfinished request stops in its headers. Finished ones are sent twice. */
    void holdHttp1(IntFunction<HeldCall> calls) throws IOException {
        for (int i = 0; i < PADDED_CONNECTIONS + PLAIN_CONNECTIONS; i++) {
            HeldCall call = authorized(calls.apply(i));
            if (i < PADDED_CONNECTIONS) {
                call = call.with("x-padding", PADDING);
            }
            if (call.isFinished()) {
                call = call.with("content-length", Integer.toString(call.body().size()));
            }
            var text = new StringBuilder(call.method() + " " + call.path() + " HTTP/1.1\r\nhost: 127.0.0.1\r\n");
            call.headers().forEach((name, value) -> text.append(name + ": " + value + "\r\n"));
            if (call.isFinished() || i % 8 != 7) {
                text.append("\r\n").append(call.body().toStringUtf8());
            }
            write(connect(), text.toString().repeat(call.isFinished() ? 2 : 1).getBytes(StandardCharsets.UTF_8));
        }
    }

    /**
     * Counts the HTTP/1.1 connections that are open, up to a limit, and reads their responses. Those that the broker
     * has asked to close count too, since it does so only once the attack has crowded the listener.
     */
    long openHttp1Connections() {
        return sockets.reversed().stream()
                .filter(Holding::wasHeld)
                .limit(PLAIN_CONNECTIONS)
                .count();
    }

    private static boolean wasHeld(Socket socket) {
        try {
            socket.setSoTimeout(1);
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1)
                    .contains("\r\nConnection: close\r\n");
        } catch (IOException e) {
            return e instanceof SocketTimeoutException;
        }
    }

    /** Unfinished frames claim ever smaller sizes, so that the later ones fill the gaps. */
    void holdKafka(ApiKeys key, byte[] frame, boolean isFinished) throws IOException {
        for (int i = 0; i < minConnections(); i++) {
            Socket socket = connect();
            try {
                var kafka = new KafkaSocket(socket);
                if (user != null) {
                    kafka.logIn(user, HeldBroker.PASSWORD);
                    // The connection counts to its principal from its first request.
                    kafka.call(new MetadataRequestData(), 12);
                }
                if (key == ApiKeys.SASL_AUTHENTICATE) {
                    kafka.call(new SaslHandshakeRequestData().setMechanism("SCRAM-SHA-256"), 1);
                }
            } catch (IOException e) {
                // The broker is full.
                continue;
            }
            if (isFinished) {
                boolean isLogin = key == ApiKeys.SASL_HANDSHAKE || key == ApiKeys.SASL_AUTHENTICATE;
                for (int copy = 0; copy < (isLogin ? 1 : PIPELINED_REQUESTS); copy++) {
                    write(socket, frame);
                }
            } else {
                int claimedBytes = Math.max(frame.length, (user == null ? 64 << 10 : 1 << 20) >> (i / 8));
                write(
                        socket,
                        ByteBuffer.wrap(frame.clone()).putInt(claimedBytes).array());
            }
        }
    }

    private static void write(Socket socket, byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException e) {
            // The broker has closed it. The test checks what is held in the end.
        }
    }

    @Override
    public void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}

package dev.balsa.bench.fairness;

import com.google.protobuf.ByteString;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.SecurityServiceGrpc;
import dev.balsa.proto.v1.SubscribeRequest;
import dev.balsa.proto.v1.TopicPartition;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;

/**
 * A tenant that takes all the gRPC connections and calls that one broker gives it: subscriptions, unread fetches and
 * unfinished requests. It then keeps asking for more at a moderate rate, which replaces what the broker has closed.
 */
public final class Hoarder implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    /** Below the default of {@code max.calls.per.connection}. */
    private static final int CALLS_PER_CONNECTION = 240;
    /** These can hold more calls than the default heap admits. The others are leaked after their login. */
    private static final int CONNECTIONS_WITH_CALLS = 64;

    private static final int KINDS = 3;
    private static final int CALLS_PER_RETRY = 10;
    private static final int REJECTIONS_WHEN_FULL = 5;

    /**
     * @param login the value of the {@code authorization} header
     * @param topic has records in each of its partitions
     * @param retryInterval between two attempts to open a further connection and some calls
     */
    public record Settings(SSLContext tls, String login, String topic, int partitions, Duration retryInterval) {}

    private final URI broker;
    private final Settings settings;
    private final List<HeldCall> calls = new ArrayList<>();
    private final List<HoldingConnection> connections = new CopyOnWriteArrayList<>();
    private final Map<HoldingConnection, Integer> kinds = new WeakHashMap<>();
    private final CompletableFuture<Void> full = new CompletableFuture<>();
    private volatile boolean isClosed;
    private int nextKind;

    private Hoarder(String endpoint, Settings settings) {
        this.broker = URI.create("tcp://" + endpoint);
        this.settings = settings;
        for (int partition = 0; partition < settings.partitions(); partition++) {
            var target = TopicPartition.newBuilder().setTopic(settings.topic()).setPartition(partition);
            var subscribe = SubscribeRequest.newBuilder()
                    .setTarget(target)
                    .setLatest(true)
                    .build();
            var fetch = FetchRequest.newBuilder()
                    .addPartitions(FetchPartition.newBuilder().setTarget(target))
                    .build();
            calls.add(
                    HeldCall.grpc(FetchServiceGrpc.getSubscribeMethod().getFullMethodName(), subscribe.toByteString()));
            calls.add(HeldCall.grpc(FetchServiceGrpc.getFetchMethod().getFullMethodName(), fetch.toByteString()));
            calls.add(
                    HeldCall.grpc(ProduceServiceGrpc.getProduceMethod().getFullMethodName(), ByteString.EMPTY, 1 << 10)
                            .unfinishedAfter(Integer.MAX_VALUE));
        }
        calls.replaceAll(call -> call.with("authorization", settings.login()));
    }

    public static Hoarder start(String endpoint, Settings settings) {
        var hoarder = new Hoarder(endpoint, settings);
        Thread.ofPlatform().name("hoarder").daemon().start(hoarder::run);
        return hoarder;
    }

    /** Waits until the broker rejects further connections and calls. */
    public void awaitFull() {
        full.join();
    }

    public int connections() {
        return (int) connections.stream().filter(HoldingConnection::isOpen).count();
    }

    public int calls() {
        return connections.stream().mapToInt(HoldingConnection::openCalls).sum();
    }

    private void run() {
        try {
            fill();
            full.complete(null);
            for (int retry = 0; !isClosed; retry++) {
                LockSupport.parkNanos(settings.retryInterval().toNanos());
                connect();
                connections.removeIf(connection -> !connection.isOpen());
                // The newest connections, since the broker closes the longest idle ones first.
                connections.reversed().stream()
                        .skip(retry % CONNECTIONS_WITH_CALLS)
                        .findFirst()
                        .ifPresent(connection -> addCalls(connection, CALLS_PER_RETRY));
            }
        } catch (RuntimeException e) {
            full.completeExceptionally(e);
            throw e;
        } finally {
            connections.forEach(HoldingConnection::close);
        }
    }

    private void fill() {
        int rejections = 0;
        while (rejections < REJECTIONS_WHEN_FULL && !isClosed) {
            int before = connections();
            connect();
            rejections = connections() > before ? 0 : rejections + 1;
        }
        connections.reversed().stream()
                .filter(HoldingConnection::isOpen)
                .limit(CONNECTIONS_WITH_CALLS)
                .forEach(connection -> addCalls(connection, CALLS_PER_CONNECTION));
    }

    private void connect() {
        try {
            var socket = (SSLSocket) settings.tls().getSocketFactory().createSocket(broker.getHost(), broker.getPort());
            socket.setTcpNoDelay(true);
            SSLParameters parameters = socket.getSSLParameters();
            parameters.setApplicationProtocols(new String[] {"h2"});
            socket.setSSLParameters(parameters);
            HoldingConnection connection = HoldingConnection.over(socket);
            connections.add(connection);
            connection.logIn(
                    HeldCall.grpc(SecurityServiceGrpc.getGetPrincipalMethod().getFullMethodName(), ByteString.EMPTY)
                            .with("authorization", settings.login()),
                    TIMEOUT);
            connection.ping(TIMEOUT);
        } catch (IOException e) {
            // A full broker may close a new connection at once.
        }
    }

    /** A connection has calls of one kind, so that subscriptions survive when the broker closes stalled connections. */
    private void addCalls(HoldingConnection connection, int count) {
        int kind = kinds.computeIfAbsent(connection, _ -> nextKind++ % KINDS);
        connection.start(IntStream.range(0, Math.min(count, CALLS_PER_CONNECTION - connection.openCalls()))
                .mapToObj(i -> calls.get(i % settings.partitions() * KINDS + kind))
                .toList());
        connection.ping(TIMEOUT);
    }

    @Override
    public void close() {
        isClosed = true;
        connections.forEach(HoldingConnection::close);
    }
}

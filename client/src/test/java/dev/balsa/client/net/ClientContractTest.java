package dev.balsa.client.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import dev.balsa.client.TopicPartition;
import dev.balsa.client.fake.ScriptedNetwork;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.common.net.Backoff;
import dev.balsa.proto.v1.DeleteTopicRequest;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchSession;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.PartitionWrite;
import dev.balsa.proto.v1.ProduceRequest;
import dev.balsa.proto.v1.ProduceServiceGrpc;
import dev.balsa.proto.v1.QueueServiceGrpc;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.ReceiveRequest;
import dev.balsa.proto.v1.TopicServiceGrpc;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.slf4j.event.SubstituteLoggingEvent;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.SubstituteLogger;

/** The rules of {@code docs/reference/client-contract.md} that all roles share. */
class ClientContractTest {
    private static final FetchRequest FETCH = FetchRequest.newBuilder()
            .setNoForward(true)
            .setRack("east")
            .setSession(FetchSession.getDefaultInstance())
            .build();

    private final ScriptedNetwork wire = new ScriptedNetwork();
    private final List<BrokerFailure> failures = new ArrayList<>();
    private ClientNetwork network = wire.connect(false, "a", "b", "c");
    private BrokerChannels channels = network.newChannels();

    @Test
    void forwardsAroundASilentBrokerUntilItResponds() {
        wire.silence("a");
        fetch(FETCH);
        failsAfter(2_500);

        var forwarded = fetch(FETCH);
        assertNotEquals("a", forwarded.endpoint());
        assertEquals(FetchRequest.getDefaultInstance(), forwarded.sent());
        forwarded.end(Status.UNAVAILABLE);
        assertEquals(Set.of("b", "c"), Set.of(forwarded.endpoint(), fetch(FETCH).endpoint()));
        fetch(FETCH.toBuilder()
                .setSession(FetchSession.newBuilder().setEpoch(1))
                .build());
        assertEquals(Reason.REASON_FETCH_SESSION_NOT_FOUND, failures.get(1).reason());

        wire.silence();
        wire.run(1_200);
        assertEquals(FETCH, fetch(FETCH).sent());
        assertEquals("a", wire.last().endpoint());
    }

    @Test
    void forwardsAroundABrokerThatRefusesConnections() {
        wire.silence("a");
        fetch(FETCH).end(Status.UNAVAILABLE);
        wire.run(2_000);
        assertFalse(network.route("a").isForwarded());
        wire.run(100);
        assertTrue(network.route("a").isForwarded());
    }

    @Test
    void waitsForTheTimeoutIfNoBrokerResponds() {
        wire.silence("a", "b", "c");
        fetch(FETCH);
        failsAfter(30_100);
        assertFalse(network.isUnreachable("a"));
    }

    @Test
    void waitsForASlowBrokerThatRespondsToProbes() {
        fetch(FETCH.toBuilder().setMaxWaitMs(500).build());
        failsAfter(30_100);
        assertEquals(1, wire.openChannels());
    }

    @Test
    void ownPauseIsNoSilence() {
        wire.silence("a");
        fetch(FETCH);
        wire.run(1_500);
        wire.pause(60_000);
        failsAfter(1_000);
    }

    @Test
    void replacesAForgottenConnectionWithAGrowingTimeout() {
        for (long afterMs : List.of(2_500L, 4_500L, 8_500L)) {
            fetch(FETCH);
            wire.forgetConnections();
            failsAfter(afterMs);
            assertFalse(network.isUnreachable("a"));
            wire.run(10_000);
            assertEquals(0, wire.openChannels());
            assertFalse(wire.hasTimer());
        }
        fetch(FETCH).respond(FetchResponse.getDefaultInstance());
        fetch(FETCH);
        wire.forgetConnections();
        failsAfter(2_500);
    }

    @Test
    void forgottenConnectionTakesTheIdleOnesWithIt() {
        ManagedChannel idle = channels.get("b").channel();
        fetch(FETCH);
        wire.forgetConnections();
        failsAfter(2_500);
        assertTrue(idle.isShutdown());
    }

    @Test
    void reconnectLeavesCallsTheirTimeout() {
        fetch(FETCH);
        channels.get("a").reconnect();
        failsAfter(30_100);
    }

    @Test
    void forwardsToALeaderWithoutAnAddress() {
        var metadata = GetMetadataResponse.newBuilder();
        metadata.addTopicsBuilder()
                .setName("t")
                .addPartitionsBuilder()
                .getLeaderBuilder()
                .setLeaderEpoch(1);
        MetadataCache cache = new MetadataCache();
        cache.update(metadata.build());
        Leader leader = Objects.requireNonNull(cache.leader(new TopicPartition("t", 0)));
        assertTrue(network.route(leader.endpoint()).isForwarded());
    }

    @Test
    void abandonsAFetchThatWasSizedForAFasterLink() {
        assertEquals(4 << 20, windowAfter(1 << 20, 1));
        var call = fetch(FETCH.toBuilder().setMaxBytes(4 << 20).build());
        for (int tick = 0; tick < 30; tick++) {
            assertEquals(List.of(), failures);
            call.deliver(8 << 10);
            wire.run(100);
        }
        assertEquals(1, failures.size());
        assertEquals(128 << 10, channels.get("a").window().bytes());
    }

    @Test
    void responseMayTakeAnyTimeWhileItArrives() {
        var call = fetch(FETCH.toBuilder().setMaxBytes(128 << 10).build());
        wire.silence("a");
        for (int second = 0; second < 1_024; second++) {
            call.deliver(1 << 10);
            wire.run(1_000);
        }
        assertEquals(List.of(), failures);
        call.respond(FetchResponse.getDefaultInstance());
        assertEquals(16 << 10, channels.get("a").window().bytes());
    }

    @Test
    void probeMayWaitBehindAnUpload() {
        var write = PartitionWrite.newBuilder().setEncodedBatch(ByteString.copyFrom(new byte[1 << 20]));
        start(
                ProduceServiceGrpc.getProduceMethod(),
                ProduceRequest.newBuilder().addWrites(write).build());
        wire.forgetConnections();
        failsAfter(2_500 + 8 * 4_000);
        assertEquals(64_000, channels.get("a").uploadTimeMs(1 << 20));
    }

    @Test
    void windowFollowsTheLinkAndIgnoresLongPolls() {
        assertEquals(512 << 10, windowAfter(128 << 10, 1));
        assertEquals(2 << 20, windowAfter(512 << 10, 100));
        assertEquals(2 << 20, windowAfter(100, 100));
        assertEquals(256 << 10, windowAfter(2 << 20, 8_000));
    }

    @Test
    void singleAddressForwardsAndReconnectsAfterAFailure() {
        connectToProxy();
        network.onDiscovered(List.of("a", "b", "c"));
        assertEquals(List.of("proxy"), network.brokers());
        assertEquals(FetchRequest.getDefaultInstance(), fetch(FETCH).sent());
        assertEquals("proxy", wire.last().endpoint());
        for (int i = 0; i < 3; i++) {
            wire.last().end(Status.DEADLINE_EXCEEDED);
            assertEquals(1, fetch(FETCH).channelNumber());
        }
    }

    @Test
    void abandonsStuckCallsWithoutAGrowingTimeout() {
        connectToProxy();
        for (int i = 0; i < 4; i++) {
            fetch(FETCH.toBuilder().setMaxWaitMs(500).build());
            failsAfter(2_000);
            assertEquals(1, wire.calls(FetchRequest.class).size());
        }
        start(QueueServiceGrpc.getReceiveMethod(), ReceiveRequest.getDefaultInstance());
        failsAfter(3_000);
    }

    @Test
    void lateResponseRaisesTheAttemptTimeoutForAWhile() {
        connectToProxy();
        var slow = fetch(FETCH);
        failsAfter(1_500);
        wire.run(2_500);
        slow.respond(FetchResponse.getDefaultInstance());
        fetch(FETCH);
        failsAfter(8_000);
        wire.run(2_000);
        fetch(FETCH);
        failsAfter(4_000);
    }

    @Test
    void callIsNotStuckWhileTheProxyIsSilentOrAResponseArrives() {
        connectToProxy();
        wire.silence("proxy");
        var arriving = fetch(FETCH);
        fetch(FETCH);
        wire.run(5_000);
        for (int tick = 0; tick < 50; tick++) {
            arriving.deliver(1 << 10);
            wire.run(100);
        }
        assertEquals(List.of(), failures);
    }

    @Test
    void changeOutlastsAProbeThatAFrozenBrokerHolds() {
        connectToProxy();
        wire.holdNextProbe();
        start(TopicServiceGrpc.getDeleteTopicMethod(), DeleteTopicRequest.getDefaultInstance());
        wire.run(20_000);
        assertEquals(List.of(), failures);
    }

    @Test
    void changeWaitsForARoundOfProbes() throws IOException, InterruptedException {
        AtomicInteger probes = new AtomicInteger();
        var health = ServerCalls.<Empty, Empty>asyncUnaryCall((request, response) -> response.onError(
                (probes.incrementAndGet() == 1 ? Status.DEADLINE_EXCEEDED : Status.UNIMPLEMENTED).asException()));
        var service = ServerServiceDefinition.builder("grpc.health.v1.Health").addMethod(Connection.PROBE, health);
        String name = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(name)
                .directExecutor()
                .addService(service.build())
                .build();
        server.start();
        ChannelFactory factory = endpoint -> InProcessChannelBuilder.forName(name)
                .directExecutor()
                .intercept(new NoDeadlines())
                .build();
        try (var proxied = new ClientNetwork(factory, List.of("proxy"), true, wire, tick -> {})) {
            Connection connection = proxied.newChannels().get("proxy");
            connection.awaitHealthyProxy(TopicServiceGrpc.getGetTopicMethod(), 60_000);
            assertEquals(0, probes.get());
            connection.awaitHealthyProxy(TopicServiceGrpc.getDeleteTopicMethod(), 60_000);
            assertEquals(16, probes.get());
        } finally {
            server.shutdownNow();
        }
    }

    /** Keeps a slow machine from missing a deadline. */
    private static final class NoDeadlines implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return next.newCall(method, options.withDeadline(null));
        }
    }

    @Test
    void brokerWithoutALeaderIsNotAskedNext() {
        var refresher = new MetadataRefresher(
                new UnaryCalls(channels, Runnable::run),
                new MetadataCache(),
                network.brokers(),
                300_000,
                new Backoff(1, 1, new Random(1)),
                new Random(1),
                changed -> {});
        refresher.deprioritize("b", 1);
        refresher.deprioritize("c", 2);
        var leaderless = GetMetadataResponse.newBuilder();
        leaderless.addTopicsBuilder().setName("t").addPartitionsBuilder();
        for (String expected : List.of("a", "b", "c")) {
            wire.run(100);
            refresher.requestUpdate(wire.nowMs());
            refresher.poll(wire.nowMs(), List.of("t"));
            assertEquals(expected, wire.last().endpoint());
            wire.last().respond(leaderless.build());
        }
    }

    @Test
    void closeEndsCallsAndProbes() {
        wire.silence("a", "b", "c");
        fetch(FETCH);
        wire.run(2_000);
        network.close();
        wire.run(100);
        assertEquals(1, failures.size());
        assertEquals(0, wire.openChannels());
        assertFalse(wire.hasTimer());
        assertThrows(IllegalStateException.class, () -> fetch(FETCH));
    }

    @Test
    void logsALastingStallAtABoundedRate() {
        Queue<SubstituteLoggingEvent> events = new ArrayDeque<>();
        StallLog stalls = new StallLog(new SubstituteLogger("test", events, false));
        stalls.onStalled("t-0", "a", BrokerFailure.ofClient(Status.Code.UNAVAILABLE, "reset"), 0);
        for (long nowMs = 0; nowMs < 70_000; nowMs += 100) {
            stalls.onStalled("t-0", "a", null, nowMs);
            stalls.onStalled("t-1", null, null, nowMs);
        }
        stalls.onProgress("t-0", 70_000);
        stalls.onProgress("t-1", 70_000);
        assertEquals(
                List.of(
                        "No progress on t-0 and 1 more for 30 s; broker a, last error: UNAVAILABLE, reset",
                        "No progress on t-0 and 1 more for 60 s; broker a, last error: UNAVAILABLE, reset",
                        "Progress on t-0 resumed after 70 s"),
                events.stream()
                        .map(event -> MessageFormatter.basicArrayFormat(event.getMessage(), event.getArgumentArray()))
                        .toList());
    }

    private void connectToProxy() {
        network = wire.connect(true, "proxy");
        channels = network.newChannels();
    }

    private int windowAfter(int bytes, long transferMs) {
        var call = fetch(FETCH);
        wire.run(5_000);
        call.deliver(bytes);
        wire.pause(transferMs);
        call.respond(FetchResponse.getDefaultInstance());
        return channels.get("a").window().bytes();
    }

    private void failsAfter(long durationMs) {
        wire.run(durationMs - 100);
        assertEquals(List.of(), failures);
        wire.run(100);
        assertEquals(1, failures.size());
        assertTrue(failures.remove(0).isUnavailable());
    }

    private ScriptedNetwork.Call<?, ?> fetch(FetchRequest request) {
        start(FetchServiceGrpc.getFetchMethod(), request);
        return wire.last();
    }

    private <Q, R> void start(MethodDescriptor<Q, R> method, Q request) {
        new UnaryCalls(channels, Runnable::run).start(network.route("a"), method, request, 30_000, outcome -> {
            if (outcome instanceof Outcome.Failed<R> failed) {
                failures.add(failed.failure());
            }
        });
    }
}

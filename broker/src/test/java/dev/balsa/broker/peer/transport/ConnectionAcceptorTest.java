package dev.balsa.broker.peer.transport;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.proto.internal.v1.AppendRequest;
import dev.balsa.proto.internal.v1.ConnectRequest;
import dev.balsa.proto.internal.v1.ConnectResponse;
import dev.balsa.proto.internal.v1.EntryPart;
import dev.balsa.proto.internal.v1.GroupMessage;
import dev.balsa.proto.internal.v1.LeadershipAnnouncement;
import dev.balsa.proto.internal.v1.PeerFrame;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.proto.internal.v1.PeerServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Handshakes and protocol violations on inbound peer connections. */
@Timeout(120)
class ConnectionAcceptorTest {
    private static final PeerIdentity PEER = new PeerIdentity(TestBroker.CLUSTER, 2, new UUID(2, 2));

    private final TestBroker broker = new TestBroker(1, 0);
    private final CompletableFuture<Status> ended = new CompletableFuture<>();
    private final CompletableFuture<PeerHello> helloResponse = new CompletableFuture<>();
    private final ManagedChannel channel = channel();
    private final StreamObserver<ConnectRequest> stream = openStream();

    private ManagedChannel channel() {
        return NettyChannelBuilder.forAddress("127.0.0.1", broker.port())
                .usePlaintext()
                .directExecutor()
                .build();
    }

    private StreamObserver<ConnectRequest> openStream() {
        return PeerServiceGrpc.newStub(channel).connect(new StreamObserver<>() {
            @Override
            public void onNext(ConnectResponse response) {
                helloResponse.complete(response.getHello());
            }

            @Override
            public void onError(Throwable error) {
                ended.complete(Status.fromThrowable(error));
            }

            @Override
            public void onCompleted() {
                ended.complete(Status.OK);
            }
        });
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        broker.close();
    }

    private Status status() throws Exception {
        return ended.get();
    }

    private void hello(PeerHello hello) {
        stream.onNext(ConnectRequest.newBuilder().setHello(hello).build());
    }

    private void frame(PeerFrame.Builder frame) {
        stream.onNext(ConnectRequest.newBuilder().setFrame(frame).build());
    }

    private void assertRejected(PeerHello hello, String expected) throws Exception {
        hello(hello);
        assertEquals(Status.Code.FAILED_PRECONDITION, status().getCode());
        String description = String.valueOf(status().getDescription());
        assertTrue(description.contains(expected), description);
        assertEquals(1, broker.transport.counters().snapshot().rejectedHandshakes());
    }

    @Test
    void respondsToHello() throws Exception {
        hello(PeerHandshake.hello(PEER, ConnectionType.DATA));
        PeerHello expected = PeerHandshake.hello(broker.identity, ConnectionType.DATA).toBuilder()
                .setMaxBatchBytes(TestBroker.MAX_BATCH_BYTES)
                .build();
        assertEquals(expected, helloResponse.get());
    }

    @Test
    void rejectsAnotherCluster() throws Exception {
        PeerIdentity other = new PeerIdentity("x\n\u001b[31m", 2, PEER.incarnation());
        assertRejected(PeerHandshake.hello(other, ConnectionType.CONTROL), "belongs to cluster x??[31m,");
    }

    @Test
    void rejectsOwnBrokerId() throws Exception {
        assertRejected(PeerHandshake.hello(broker.identity, ConnectionType.CONTROL), "this broker's own");
    }

    @Test
    void rejectsUnsupportedVersion() throws Exception {
        assertRejected(
                PeerHandshake.hello(PEER, ConnectionType.CONTROL).toBuilder()
                        .setProtocolVersion(ProtocolVersions.SUPPORTED.max() + 1)
                        .build(),
                "run the same version");
    }

    @Test
    void rejectsUnknownConnectionType() throws Exception {
        assertRejected(
                PeerHandshake.hello(PEER, ConnectionType.CONTROL).toBuilder()
                        .setConnectionType(9)
                        .build(),
                "connection type 9");
    }

    @Test
    void requiresHelloFirst() throws Exception {
        frame(PeerFrame.newBuilder().setAlive(true));
        assertEquals(Status.Code.INVALID_ARGUMENT, status().getCode());
    }

    @Test
    void rejectsSecondHello() throws Exception {
        hello(PeerHandshake.hello(PEER, ConnectionType.CONTROL));
        hello(PeerHandshake.hello(PEER, ConnectionType.CONTROL));
        assertEquals(Status.Code.INVALID_ARGUMENT, status().getCode());
    }

    @Test
    void dropsTheConnectionForACorruptEntry() throws Exception {
        byte[] entry = RandomMessages.data(5, 3, 500).frame().clone();
        entry[300] ^= 1;
        hello(PeerHandshake.hello(PEER, ConnectionType.DATA));
        frame(PeerFrame.newBuilder()
                .addMessages(GroupMessage.newBuilder()
                        .setGroupId(1)
                        .setToIncarnation(Ids.toMessage(broker.identity.incarnation()))
                        .setAppendRequest(
                                AppendRequest.newBuilder().setTerm(3).addEntries(ByteString.copyFrom(entry)))));
        assertEquals(Status.Code.DATA_LOSS, status().getCode());
        assertEquals(1, broker.transport.counters().snapshot().badFrames());
        assertTrue(broker.received.isEmpty());
    }

    @Test
    void dropsALargeEntryWhileTooManyOthersArrive() {
        var firstByte = EntryPart.newBuilder().setEntryBytes(100).setData(ByteString.copyFrom(new byte[1]));
        var partial =
                ConnectRequest.newBuilder().setFrame(PeerFrame.newBuilder().setEntryPart(firstByte));
        List<StreamObserver<ConnectRequest>> others = new ArrayList<>();
        for (int i = 0; i < ConnectionAcceptor.MAX_LARGE_ENTRIES; i++) {
            PeerIdentity other = new PeerIdentity(TestBroker.CLUSTER, 10 + i, PEER.incarnation());
            PeerHello hello = PeerHandshake.hello(other, ConnectionType.DATA);
            others.add(openStream());
            others.getLast().onNext(ConnectRequest.newBuilder().setHello(hello).build());
            // A frame is counted before it is handled, so only the second proves that the first was.
            others.getLast().onNext(partial.build());
            others.getLast().onNext(partial.build());
        }
        await().until(() -> broker.transport.counters().snapshot().framesReceived() == 2L * others.size());

        hello(PeerHandshake.hello(PEER, ConnectionType.DATA));
        appendInParts();
        frame(PeerFrame.newBuilder()
                .addAnnouncements(
                        LeadershipAnnouncement.newBuilder().setGroupId(3).setTerm(2)));
        await().until(() -> broker.leaderships.leadership(new RaftGroupId(3)) != null);
        assertTrue(broker.received.isEmpty());

        others.getFirst().onCompleted();
        await().until(() -> {
            appendInParts();
            return !broker.received.isEmpty();
        });
    }

    private void appendInParts() {
        ByteString entry = ByteString.copyFrom(RandomMessages.data(1, 3, 500).frame());
        var part = EntryPart.newBuilder().setEntryBytes(entry.size()).setData(entry);
        frame(PeerFrame.newBuilder().setEntryPart(part));
        frame(PeerFrame.newBuilder()
                .addMessages(GroupMessage.newBuilder()
                        .setGroupId(1)
                        .setToIncarnation(Ids.toMessage(broker.identity.incarnation()))
                        .setAppendRequest(AppendRequest.newBuilder().setTerm(3))));
    }

    @Test
    void dropsTheConnectionForAnImpossibleAnnouncement() throws Exception {
        hello(PeerHandshake.hello(PEER, ConnectionType.CONTROL));
        frame(PeerFrame.newBuilder()
                .addAnnouncements(
                        LeadershipAnnouncement.newBuilder().setGroupId(-4).setTerm(1)));
        assertEquals(Status.Code.DATA_LOSS, status().getCode());
    }

    @Test
    void dropsTheConnectionForAFrameThatIsTooLarge() throws Exception {
        int tooLarge = TransportSettings.DEFAULT.inboundMaxBytes() + 1;
        hello(PeerHandshake.hello(PEER, ConnectionType.DATA));
        frame(PeerFrame.newBuilder()
                .addMessages(GroupMessage.newBuilder()
                        .setAppendRequest(
                                AppendRequest.newBuilder().addEntries(ByteString.copyFrom(new byte[tooLarge])))));
        // gRPC resets the stream, so the original status may be lost.
        Set<Status.Code> expected = Set.of(Status.Code.RESOURCE_EXHAUSTED, Status.Code.CANCELLED);
        assertTrue(expected.contains(status().getCode()), String.valueOf(status()));
        assertTrue(broker.received.isEmpty());
        assertEquals(0, broker.transport.counters().snapshot().framesReceived());
    }

    @Test
    void newConnectionReplacesOlderOne() throws Exception {
        hello(PeerHandshake.hello(PEER, ConnectionType.CONTROL));
        helloResponse.get();
        StreamObserver<ConnectRequest> newer = PeerServiceGrpc.newStub(channel).connect(new StreamObserver<>() {
            @Override
            public void onNext(ConnectResponse response) {}

            @Override
            public void onError(Throwable error) {}

            @Override
            public void onCompleted() {}
        });
        newer.onNext(ConnectRequest.newBuilder()
                .setHello(PeerHandshake.hello(PEER, ConnectionType.CONTROL))
                .build());
        assertEquals(Status.Code.ABORTED, status().getCode());
        newer.onNext(ConnectRequest.newBuilder()
                .setFrame(PeerFrame.newBuilder()
                        .addAnnouncements(LeadershipAnnouncement.newBuilder()
                                .setGroupId(3)
                                .setTerm(2)))
                .build());
        await().until(() -> broker.leaderships.leadership(new RaftGroupId(3)) != null);
    }
}

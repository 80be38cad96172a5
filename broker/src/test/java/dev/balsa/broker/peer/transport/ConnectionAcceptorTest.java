package dev.balsa.broker.peer.transport;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import dev.balsa.testing.Copy;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Handshakes and protocol violations on inbound peer connections. */
@Timeout(120)
class ConnectionAcceptorTest {
    private static final PeerIdentity PEER = new PeerIdentity(TestBroker.CLUSTER, 2, new UUID(2, 2));
    private static final PeerHello CONTROL = PeerHandshake.hello(PEER, ConnectionType.CONTROL, 0, 1);

    private final List<Socket> sockets = new ArrayList<>();
    private TestBroker broker = new TestBroker(1, 0);

    /** The connecting end, on a blocking socket. */
    private final class Peer {
        final Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.port());
        final FrameDecoder decoder = new FrameDecoder(PEER.replica(), 1 << 20, new Semaphore(0), false);

        Peer(byte[] first) throws IOException {
            sockets.add(socket);
            write(first);
        }

        Peer(Frame first) throws IOException {
            this(FrameDecoderTest.withPreface(MemorySocket.encode(first)));
        }

        void write(byte[] bytes) throws IOException {
            socket.getOutputStream().write(bytes);
        }

        Frame read() throws Exception {
            Frame frame = null;
            while (frame == null) {
                byte[] next = socket.getInputStream().readNBytes(1);
                assertEquals(1, next.length, "the connection is closed");
                frame = decoder.next(Unpooled.wrappedBuffer(next));
            }
            return frame;
        }

        String assertClosed(Status.Code expected) throws Exception {
            Status status = assertInstanceOf(Frame.Close.class, read()).status();
            assertEquals(expected, status.getCode(), status::toString);
            assertEquals(-1, socket.getInputStream().read());
            return String.valueOf(status.getDescription());
        }
    }

    @AfterEach
    void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        broker.close();
    }

    private Peer established(PeerHello hello) throws Exception {
        Peer peer = new Peer(new Frame.Hello(hello));
        assertInstanceOf(Frame.Hello.class, peer.read());
        peer.decoder.establish(broker.replica());
        return peer;
    }

    private void restartWith(TransportSettings settings) {
        broker.close();
        broker = new TestBroker(1, 0, TestBroker.CLUSTER, settings);
    }

    private void assertRejected(PeerHello hello, String expected) throws Exception {
        String description = new Peer(new Frame.Hello(hello)).assertClosed(Status.Code.FAILED_PRECONDITION);
        assertTrue(description.contains(expected), description);
        assertEquals(1, broker.counters().rejectedHandshakes());
    }

    private static byte[] announcement(int term) {
        return MemorySocket.encode(new Frame.Announcement(new RaftGroupId(3), new Leadership(term, PEER.brokerId())));
    }

    private byte[] appends(int count) {
        var append = new RaftMessage.AppendEntries(1, 1, 0, 0, 0, List.of(RandomMessages.data(5, 3, 50)));
        var message = new GroupMessage(new RaftGroupId(1), PEER.replica(), broker.replica(), append);
        return MemorySocket.encode(broker.identity.incarnation(), Collections.nCopies(count, message));
    }

    @Test
    void respondsToHello() throws Exception {
        PeerHello expected = PeerHandshake.hello(broker.identity, ConnectionType.DATA, 2, 1).toBuilder()
                .setMaxBatchBytes(TestBroker.MAX_BATCH_BYTES)
                .build();
        Peer peer = new Peer(new Frame.Hello(PeerHandshake.hello(PEER, ConnectionType.DATA, 2, 3)));
        assertEquals(new Frame.Hello(expected), peer.read());
    }

    @Test
    void rejectsAnotherCluster() throws Exception {
        assertRejected(CONTROL.toBuilder().setClusterId("x\n\u001b[31m").build(), "belongs to cluster x??[31m,");
    }

    @Test
    void rejectsOwnBrokerId() throws Exception {
        assertRejected(CONTROL.toBuilder().setBrokerId(broker.id).build(), "this broker's own");
    }

    @Test
    void rejectsUnsupportedVersion() throws Exception {
        assertRejected(
                CONTROL.toBuilder()
                        .setProtocolVersion(ProtocolVersions.SUPPORTED.max() + 1)
                        .build(),
                "run the same version");
    }

    @Test
    void rejectsUnknownConnectionType() throws Exception {
        assertRejected(CONTROL.toBuilder().setConnectionType(9).build(), "connection type 9");
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "-1, 2", "2, 2", "0, 2147483647"})
    void rejectsAnImpossibleEventLoop(int loop, int loops) throws Exception {
        assertRejected(PeerHandshake.hello(PEER, ConnectionType.DATA, loop, loops), "event loop");
    }

    @Test
    void requiresHelloFirst() throws Exception {
        new Peer(new Frame.KeepAlive()).assertClosed(Status.Code.INVALID_ARGUMENT);
    }

    @Test
    void rejectsSecondHello() throws Exception {
        Peer peer = established(CONTROL);
        peer.write(MemorySocket.encode(new Frame.Hello(CONTROL)));
        peer.assertClosed(Status.Code.DATA_LOSS);
    }

    @Test
    void closesAConnectionThatDoesNotFinishItsHandshake() throws Exception {
        restartWith(Copy.of(TestBroker.LONG_TIMEOUTS)
                .with(TransportSettings::handshakeTimeout, Duration.ofMillis(200))
                .build());
        // The broker gives a reason only if it has read the first byte in time.
        for (byte[] start : List.of(new byte[0], FrameDecoderTest.withPreface(new byte[1]))) {
            new Peer(start).socket.getInputStream().readAllBytes();
        }
    }

    @Test
    void closesAConnectionThatFallsSilentWithinARequest() throws Exception {
        restartWith(Copy.of(TestBroker.LONG_TIMEOUTS)
                .with(TransportSettings::idlePingInterval, Duration.ofMillis(20))
                .with(TransportSettings::silenceTimeout, Duration.ofMillis(50))
                .build());
        Peer idle = established(CONTROL);
        Peer frozen = established(PeerHandshake.hello(PEER, ConnectionType.DATA, 0, 1));
        byte[] request = appends(1);

        frozen.write(Arrays.copyOf(request, request.length - 1));

        frozen.assertClosed(Status.Code.DEADLINE_EXCEEDED);
        // Still open, since it was between two requests.
        idle.write(announcement(0));
        idle.assertClosed(Status.Code.DATA_LOSS);
    }

    @Test
    void sendsKeepAliveFramesWhileIdle() throws Exception {
        restartWith(Copy.of(TestBroker.LONG_TIMEOUTS)
                .with(TransportSettings::idlePingInterval, Duration.ofMillis(20))
                .with(TransportSettings::keepAliveInterval, Duration.ofMillis(20))
                .build());
        Peer peer = established(PeerHandshake.hello(PEER, ConnectionType.DATA, 0, 1));
        assertEquals(List.of(new Frame.KeepAlive(), new Frame.KeepAlive()), List.of(peer.read(), peer.read()));
    }

    @Test
    void dropsTheConnectionForACorruptEntry() throws Exception {
        Peer peer = established(PeerHandshake.hello(PEER, ConnectionType.DATA, 0, 1));
        byte[] bytes = appends(1);
        bytes[bytes.length - 1]++;
        peer.write(bytes);
        peer.assertClosed(Status.Code.DATA_LOSS);
        assertEquals(1, broker.counters().badFrames());
        assertTrue(broker.received.isEmpty());
    }

    @Test
    void dropsTheConnectionForAnImpossibleAnnouncement() throws Exception {
        Peer peer = established(CONTROL);
        peer.write(announcement(0));
        peer.assertClosed(Status.Code.DATA_LOSS);
    }

    @Test
    void dropsTheConnectionForAFrameThatIsTooLarge() throws Exception {
        Peer peer = established(CONTROL);
        peer.write(FrameDecoderTest.header(TransportSettings.DEFAULT.messageMaxBytes() + 1, FrameType.PING));
        peer.assertClosed(Status.Code.DATA_LOSS);
    }

    @Test
    void manySmallEntriesArriveInBatchesAndFillTheWindow() throws Exception {
        broker.consumesImmediately = false;
        int count = FrameReader.WINDOW_ENTRIES + 2 * FrameReader.BATCH_ENTRIES;
        established(PeerHandshake.hello(PEER, ConnectionType.DATA, 0, 1)).write(appends(count));
        await().until(() -> broker.unconsumed.size() >= FrameReader.WINDOW_ENTRIES / FrameReader.BATCH_ENTRIES
                && broker.received.size() >= FrameReader.WINDOW_ENTRIES);
        await().during(Duration.ofMillis(200)).until(() -> broker.received.size() < count);
        await().until(() -> {
            broker.consumeAll();
            return broker.received.size() == count;
        });
    }

    @Test
    void newConnectionReplacesOlderOne() throws Exception {
        Peer older = established(CONTROL);
        Peer newer = established(CONTROL);
        older.assertClosed(Status.Code.ABORTED);
        newer.write(announcement(2));
        await().until(() -> broker.leaderships.leadership(new RaftGroupId(3)) != null);
    }

    /** A power cut leaves the connections of the previous process open. */
    @Test
    void anotherNumberOfLoopsReplacesAllConnections() throws Exception {
        Peer first = established(PeerHandshake.hello(PEER, ConnectionType.DATA, 0, 3));
        Peer last = established(PeerHandshake.hello(PEER, ConnectionType.DATA, 2, 3));
        established(PeerHandshake.hello(PEER, ConnectionType.DATA, 1, 2));
        first.assertClosed(Status.Code.ABORTED);
        last.assertClosed(Status.Code.ABORTED);
    }

    @Test
    void disconnectsAPeerThatIsNoLongerAdmitted() throws Exception {
        Peer control = established(CONTROL);
        Peer data = established(PeerHandshake.hello(PEER, ConnectionType.DATA, 0, 1));
        broker.transport.onAdmissionChanged(PEER.brokerId(), false);
        control.assertClosed(Status.Code.UNAVAILABLE);
        data.assertClosed(Status.Code.UNAVAILABLE);
    }

    @Test
    void aDetourLeadsOnlyToAConnectedPeerAndNeverInACircle() throws Exception {
        try (TestBroker target = new TestBroker(3, 0)) {
            String endpoint = target.address().toString();
            new Peer(new Frame.DetourRequest(endpoint, 0, List.of())).assertClosed(Status.Code.UNAVAILABLE);
            broker.addPeer(target);
            await().until(() -> broker.isConnectedTo(target));
            new Peer(new Frame.DetourRequest(endpoint, 0, List.of(broker.id))).assertClosed(Status.Code.UNAVAILABLE);

            Peer peer = new Peer(new Frame.DetourRequest(endpoint, 0, List.of()));
            peer.write(MemorySocket.encode(new Frame.Hello(CONTROL)));
            assertEquals(target.id, ((Frame.Hello) peer.read()).hello().getBrokerId());
        }
    }
}

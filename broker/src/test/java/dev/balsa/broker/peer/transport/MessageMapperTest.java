package dev.balsa.broker.peer.transport;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.proto.internal.v1.AppendRequest;
import dev.balsa.proto.internal.v1.ConnectRequest;
import dev.balsa.proto.internal.v1.GroupMessage;
import dev.balsa.proto.internal.v1.Heartbeats;
import dev.balsa.proto.internal.v1.PeerFrame;
import dev.balsa.proto.internal.v1.PeerServiceGrpc;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class MessageMapperTest {
    private static final ReplicaId FROM = new ReplicaId(1, new UUID(11, 12));
    private static final ReplicaId TO = new ReplicaId(2, new UUID(-21, 22));
    private static final int ROUNDS = 2_000;
    private static final MethodDescriptor.Marshaller<ConnectRequest> MARSHALLER =
            PeerServiceGrpc.getConnectMethod().getRequestMarshaller();

    @Test
    void everyMessageTypeRoundTrips() throws Exception {
        RandomMessages random = new RandomMessages(1);
        Set<Class<?>> kinds = new HashSet<>();
        for (int i = 0; i < ROUNDS; i++) {
            dev.balsa.raft.runtime.GroupMessage message = random.group(FROM, TO);
            kinds.add(message.message().getClass());
            PeerFrame frame = frame(message);
            assertTrue(
                    frame.getSerializedSize() <= MessageMapper.maxEncodedBytes(message.message()),
                    () -> "size of " + message);
            byte[] bytes = ConnectRequest.newBuilder().setFrame(frame).build().toByteArray();
            ConnectRequest read = MARSHALLER.parse(new ByteArrayInputStream(bytes));
            assertSame(message, onlyMessage(read.getFrame()));
        }
        Set<Class<?>> all = new HashSet<>(List.of(RaftMessage.class.getPermittedSubclasses()));
        all.remove(RaftMessage.Liveness.class);
        all.addAll(List.of(RaftMessage.Liveness.class.getPermittedSubclasses()));
        assertEquals(all, kinds, "all kinds were tried");
    }

    private static PeerFrame frame(dev.balsa.raft.runtime.GroupMessage message) {
        PeerFrame.Builder frame = PeerFrame.newBuilder();
        if (!new HeartbeatMapper(frame).add(message)) {
            frame.addMessages(MessageMapper.toWire(message));
        }
        return frame.build();
    }

    private static dev.balsa.raft.runtime.GroupMessage onlyMessage(PeerFrame frame) throws MalformedFrameException {
        List<dev.balsa.raft.runtime.GroupMessage> messages = new ArrayList<>();
        for (Heartbeats heartbeats : frame.getHeartbeatsList()) {
            HeartbeatMapper.fromWire(heartbeats, FROM, TO.brokerId(), messages);
        }
        for (GroupMessage wire : frame.getMessagesList()) {
            assertEquals(TO.incarnation(), MessageMapper.receiver(wire));
            messages.add(MessageMapper.fromWire(wire, FROM, TO.brokerId()));
        }
        assertEquals(1, messages.size());
        return messages.getFirst();
    }

    @Test
    void batchedHeartbeatsRoundTripInOrder() throws Exception {
        ReplicaId formerDisk = new ReplicaId(TO.brokerId(), new UUID(1, 1));
        List<dev.balsa.raft.runtime.GroupMessage> sent = new ArrayList<>();
        PeerFrame.Builder frame = PeerFrame.newBuilder();
        HeartbeatMapper mapper = new HeartbeatMapper(frame);
        for (int i = 0; i < 100; i++) {
            ReplicaId to = i < 50 ? TO : formerDisk;
            sent.add(new dev.balsa.raft.runtime.GroupMessage(
                    new RaftGroupId(i), FROM, to, new RaftMessage.Heartbeat(i + 1, 2L * i, 3L * i)));
            assertTrue(mapper.add(sent.getLast()));
        }
        List<dev.balsa.raft.runtime.GroupMessage> received = new ArrayList<>();
        for (Heartbeats heartbeats : frame.build().getHeartbeatsList()) {
            HeartbeatMapper.fromWire(heartbeats, FROM, TO.brokerId(), received);
        }
        assertEquals(sent, received);
    }

    @Test
    void rejectsMalformedHeartbeats() {
        List<Heartbeats.Builder> bad = List.of(
                Heartbeats.newBuilder().addAllRequests(List.of(1L, 1L, 1L)),
                Heartbeats.newBuilder().addAllRequests(List.of(-1L, 1L, 1L, 1L)),
                Heartbeats.newBuilder().addAllRequests(List.of(1L, 1L << 32, 1L, 1L)),
                Heartbeats.newBuilder().addAllResponses(List.of(1L, 1L, 1L, 1L)),
                Heartbeats.newBuilder().addAllResponses(List.of(1L, 1L, 1L, 1L, 1L << 40)));
        for (Heartbeats.Builder wire : bad) {
            assertThrows(
                    MalformedFrameException.class,
                    () -> HeartbeatMapper.fromWire(wire.build(), FROM, TO.brokerId(), new ArrayList<>()),
                    wire::toString);
        }
    }

    /** Entries compare by identity of their frames, so they are compared byte by byte. */
    private static void assertSame(
            dev.balsa.raft.runtime.GroupMessage expected, dev.balsa.raft.runtime.GroupMessage actual) {
        if (!(expected.message() instanceof RaftMessage.AppendEntries sent)) {
            assertEquals(expected, actual);
            return;
        }
        RaftMessage.AppendEntries got = assertInstanceOf(RaftMessage.AppendEntries.class, actual.message());
        assertEquals(expected.group(), actual.group());
        assertEquals(expected.from(), actual.from());
        assertEquals(expected.to(), actual.to());
        assertEquals(
                new RaftMessage.AppendEntries(
                        sent.term(), sent.session(), sent.prevIndex(), sent.prevTerm(), sent.commitIndex(), List.of()),
                new RaftMessage.AppendEntries(
                        got.term(), got.session(), got.prevIndex(), got.prevTerm(), got.commitIndex(), List.of()));
        assertEquals(sent.entries().size(), got.entries().size());
        for (int i = 0; i < sent.entries().size(); i++) {
            Entry one = sent.entries().get(i);
            Entry other = got.entries().get(i);
            assertArrayEquals(one.frame(), other.frame());
            assertEquals(one.id(), other.id());
            assertEquals(one.kind(), other.kind());
            assertEquals(one.configuration(), other.configuration());
        }
    }

    @Test
    void rejectsCorruptEntries() {
        Random random = new Random(2);
        Entry entry = RandomMessages.data(5, 3, 200);
        for (int i = 0; i < ROUNDS; i++) {
            byte[] frame = entry.frame().clone();
            int bit = random.nextInt(frame.length * 8);
            frame[bit / 8] ^= (byte) (1 << (bit % 8));
            GroupMessage wire = append(ByteString.copyFrom(frame));
            MalformedFrameException rejected = assertThrows(
                    MalformedFrameException.class, () -> MessageMapper.fromWire(wire, FROM, 2), "bit " + bit);
            assertInstanceOf(CorruptEntryException.class, rejected.getCause());
        }
        for (int length = 0; length < entry.frame().length; length += 7) {
            GroupMessage wire = append(ByteString.copyFrom(entry.frame(), 0, length));
            assertThrows(MalformedFrameException.class, () -> MessageMapper.fromWire(wire, FROM, 2));
        }
    }

    @Test
    void rejectsMalformedMessages() {
        assertThrows(
                MalformedFrameException.class,
                () -> MessageMapper.fromWire(
                        GroupMessage.newBuilder().setGroupId(1).build(), FROM, 2));
        assertThrows(
                MalformedFrameException.class,
                () -> MessageMapper.fromWire(
                        append(ByteString.EMPTY).toBuilder().setGroupId(-1).build(), FROM, 2));
    }

    @Test
    void rejectsRandomBytesWithStatus() {
        Random random = new Random(3);
        int rejected = 0;
        for (int i = 0; i < ROUNDS; i++) {
            byte[] noise = new byte[random.nextInt(64)];
            random.nextBytes(noise);
            try {
                MARSHALLER.parse(new ByteArrayInputStream(noise));
            } catch (StatusRuntimeException e) {
                assertEquals(Status.Code.INTERNAL, e.getStatus().getCode());
                rejected++;
            }
        }
        assertTrue(rejected > ROUNDS / 2, rejected + " rejected");
    }

    @Test
    void bulkMessagesUseDataConnection() {
        RandomMessages random = new RandomMessages(4);
        for (int kind = 0; kind < RandomMessages.KINDS; kind++) {
            RaftMessage message = random.message(kind);
            boolean isBulk =
                    message instanceof RaftMessage.AppendEntries || message instanceof RaftMessage.InstallSnapshot;
            ConnectionType expected = isBulk ? ConnectionType.DATA : ConnectionType.CONTROL;
            assertEquals(expected, ConnectionType.of(message));
        }
    }

    private static GroupMessage append(ByteString entry) {
        return GroupMessage.newBuilder()
                .setGroupId(new RaftGroupId(1).value())
                .setAppendRequest(AppendRequest.newBuilder().setTerm(3).addEntries(entry))
                .build();
    }
}

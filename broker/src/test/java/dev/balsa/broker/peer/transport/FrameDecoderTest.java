package dev.balsa.broker.peer.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.log.entry.CorruptEntryException;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.ReplicaId;
import dev.balsa.raft.log.Entry;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.raft.runtime.GroupMessage;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class FrameDecoderTest {
    private static final long SEED = Long.getLong("seed", 1);
    private static final ReplicaId FROM = new ReplicaId(1, new UUID(11, 12));
    private static final ReplicaId TO = new ReplicaId(2, new UUID(-21, 22));
    private static final int MAX_BYTES = TransportSettings.DEFAULT.messageMaxBytes();
    private static final int ROUNDS = 2_000;

    private final Random random = new Random(SEED);
    private final RandomMessages messages = new RandomMessages(SEED);
    private final Semaphore largeEntries = new Semaphore(1);

    @BeforeAll
    static void printSeed() {
        System.out.println("seed " + SEED);
    }

    @Test
    void everyMessageTypeRoundTripsHoweverTheBytesAreSplit() throws Exception {
        Set<Class<?>> kinds = new HashSet<>();
        for (int i = 0; i < ROUNDS; i++) {
            List<GroupMessage> sent = randomMessages();
            sent.forEach(message -> kinds.add(message.message().getClass()));
            byte[] bytes = encode(sent);
            assertTrue(bytes.length
                    <= sent.stream()
                            .mapToLong(message -> MessageCodec.maxEncodedBytes(message.message()))
                            .sum());
            assertEquals(
                    sent.stream().map(FrameDecoderTest::comparable).toList(),
                    decode(established(), bytes).stream()
                            .map(frame -> comparable(((Frame.Message) frame).message()))
                            .toList());
        }
        Set<Class<?>> all = new HashSet<>(List.of(RaftMessage.class.getPermittedSubclasses()));
        all.remove(RaftMessage.Liveness.class);
        all.addAll(List.of(RaftMessage.Liveness.class.getPermittedSubclasses()));
        assertEquals(all, kinds, "all kinds were tried");
    }

    @Test
    void otherFramesRoundTrip() throws Exception {
        for (Frame frame : laterFrames()) {
            assertEquals(List.of(frame), decode(established(), MemorySocket.encode(frame)));
        }
        for (Frame frame : firstFrames()) {
            assertEquals(List.of(frame), decode(fresh(), withPreface(MemorySocket.encode(frame))));
        }
        byte[] close = MemorySocket.encode(new Frame.Close(Status.ABORTED.withDescription("a\nb")));
        Status status = ((Frame.Close) decode(established(), close).getFirst()).status();
        assertEquals(Status.Code.ABORTED, status.getCode());
        assertEquals("a?b", status.getDescription());
    }

    /** A change of these bytes needs a new protocol version, and a change of the documentation. */
    @Test
    void layoutIsStable() {
        var accepted = new GroupMessage(new RaftGroupId(7), FROM, 9, TO, new RaftMessage.AppendAccepted(1, 2, 3, true));
        assertEquals(
                "00000025 55 0000000000000007 0000000000000009 00000001 0000000000000002 0000000000000003 01"
                        .replace(" ", ""),
                ByteBufUtil.hexDump(encode(List.of(accepted))));
    }

    @Test
    void rejectsEveryFlippedBitOfAnEntry() {
        Entry entry = RandomMessages.data(5, 3, 200);
        byte[] valid = encode(List.of(append(entry)));
        for (int bit = 8 * (valid.length - entry.sizeBytes()); bit < 8 * valid.length; bit++) {
            byte[] bytes = valid.clone();
            bytes[bit / 8] = (byte) (bytes[bit / 8] ^ (1 << (bit % 8)));
            var rejected = assertThrows(MalformedFrameException.class, () -> decode(established(), bytes));
            assertInstanceOf(CorruptEntryException.class, rejected.getCause());
        }
    }

    @Test
    void rejectsFramesThatAreOutOfPlace() {
        Entry entry = RandomMessages.data(1, 1, 10);
        byte[] append = encode(List.of(append(entry)));
        int split = append.length - entry.sizeBytes() - FrameType.HEADER_BYTES;
        byte[] keepAlive = MemorySocket.encode(new Frame.KeepAlive());
        byte[] hello = MemorySocket.encode(firstFrames().getFirst());

        assertMalformed(fresh(), hello);
        assertMalformed(fresh(), withPreface(append));
        assertMalformed(fresh(), withPreface(keepAlive));
        assertMalformed(established(), hello);
        assertMalformed(established(), Arrays.copyOfRange(append, split, append.length));
        assertMalformed(established(), join(Arrays.copyOf(append, split), keepAlive));
    }

    @Test
    void aClaimedLengthAllocatesNothingLarge() throws Exception {
        Entry entry = RandomMessages.data(1, 1, 10);
        byte[] append = encode(List.of(append(entry)));
        ByteBuffer.wrap(append).putInt(append.length - entry.sizeBytes() - FrameType.HEADER_BYTES, MAX_BYTES);
        assertMalformed(established(), append);

        long before = allocatedBytes();
        assertMalformed(established(), append);
        assertMalformed(fresh(), withPreface(header(FrameType.MAX_SMALL_BYTES + 1, FrameType.HELLO)));
        assertMalformed(established(), header(MAX_BYTES + 1, FrameType.INSTALL_SNAPSHOT));
        assertMalformed(established(), header(-1, FrameType.PING));
        assertEquals(
                List.of(), decode(established(), join(header(MAX_BYTES, FrameType.INSTALL_SNAPSHOT), new byte[100])));
        assertTrue(allocatedBytes() - before < 1 << 20);
    }

    @Test
    void theEntriesOfARequestShareOneLimit() {
        Entry entry = RandomMessages.data(1, 1, 1_000);
        var decoder = new FrameDecoder(TO, 2 * entry.sizeBytes(), largeEntries, false);
        decoder.establish(FROM);
        assertMalformed(decoder, encode(List.of(append(entry, entry, entry))));
    }

    @Test
    void dropsALargeEntryWhileTooManyOthersArrive() throws Exception {
        GroupMessage large = append(RandomMessages.data(1, 1, 9 << 20), RandomMessages.data(2, 1, 10));
        GroupMessage small = append(RandomMessages.data(3, 1, 10));
        byte[] bytes = encode(List.of(large, small));
        FrameDecoder other = established();
        assertEquals(List.of(), decode(other, Arrays.copyOf(bytes, 1_000)));

        FrameDecoder decoder = established();
        List<Frame> frames = decode(decoder, bytes);
        assertEquals(1, frames.size());
        assertEquals(1, decoder.pollDropped());
        assertEquals(0, decoder.pollDropped());
        assertEquals(comparable(small), comparable(((Frame.Message) frames.getFirst()).message()));

        other.close();
        assertEquals(2, decode(established(), bytes).size());
        assertEquals(1, largeEntries.availablePermits());
    }

    @Test
    void mutatedAndRandomBytesAreDecodedOrRejectedWithLittleMemory() {
        int rounds = 10 * ROUNDS;
        int rejected = 0;
        for (int i = 0; i < rounds; i++) {
            boolean isFirst = i % 5 == 0;
            byte[] bytes = mutate(
                    isFirst
                            ? withPreface(MemorySocket.encode(firstFrames().get(i % 2)))
                            : join(MemorySocket.encode(laterFrames().get(i % 2)), encode(randomMessages())));
            FrameDecoder decoder = isFirst ? fresh() : established();
            long before = allocatedBytes();
            try {
                decode(decoder, bytes);
            } catch (MalformedFrameException e) {
                rejected++;
            }
            // Loading the classes for a new kind of error takes some memory too.
            assertTrue(allocatedBytes() - before < (2 << 20) + 100L * bytes.length, "round " + i);
            decoder.close();
            assertEquals(1, largeEntries.availablePermits());
        }
        assertTrue(rejected > rounds / 4 && rejected < rounds, rejected + " rejected");
    }

    private byte[] mutate(byte[] bytes) {
        // Most fields are near the start; the rest is mostly payload.
        int at = random.nextInt(random.nextBoolean() ? bytes.length : Math.min(bytes.length, 120));
        byte[] noise = new byte[random.nextInt(1, 64)];
        random.nextBytes(noise);
        byte[] head = Arrays.copyOf(bytes, at);
        byte[] replacement = switch (random.nextInt(5)) {
            case 0 -> new byte[] {(byte) (bytes[at] ^ (1 << random.nextInt(8)))};
            case 1 -> ByteBuffer.allocate(4).putInt(random.nextInt(MAX_BYTES)).array();
            case 2 ->
                ByteBuffer.allocate(4)
                        .putInt(random.nextBoolean() ? -1 : Integer.MAX_VALUE)
                        .array();
            case 3 -> join(header(noise.length, FrameType.values()[random.nextInt(FrameType.values().length)]), noise);
            default -> noise;
        };
        int removed = random.nextInt(4) == 0 ? random.nextInt(20) : replacement.length;
        return join(
                join(head, replacement), Arrays.copyOfRange(bytes, Math.min(bytes.length, at + removed), bytes.length));
    }

    private List<GroupMessage> randomMessages() {
        ReplicaId formerDisk = new ReplicaId(TO.brokerId(), new UUID(1, 1));
        return Stream.generate(() -> messages.group(FROM, random.nextInt(4) == 0 ? formerDisk : TO))
                .limit(random.nextInt(1, 5))
                .toList();
    }

    private static List<Frame> firstFrames() {
        var sender = new PeerIdentity("cluster", FROM.brokerId(), FROM.incarnation());
        return List.of(
                new Frame.Hello(PeerHandshake.hello(sender, ConnectionType.DATA, 1, 2)),
                new Frame.DetourRequest("host:1", RaftChannels.CONTROL, List.of(4, 5)));
    }

    private static List<Frame> laterFrames() {
        var leadership = new Leadership(3, FROM.brokerId(), List.of(2, 7), CampaignReason.DRAIN, true);
        return List.of(new Frame.KeepAlive(), new Frame.Announcement(new RaftGroupId(9), leadership));
    }

    private FrameDecoder fresh() {
        return new FrameDecoder(TO, MAX_BYTES, largeEntries, true);
    }

    private FrameDecoder established() {
        var decoder = new FrameDecoder(TO, MAX_BYTES, largeEntries, false);
        decoder.establish(FROM);
        return decoder;
    }

    /** Offers the bytes in pieces of random sizes. */
    private List<Frame> decode(FrameDecoder decoder, byte[] bytes) throws MalformedFrameException {
        List<Frame> frames = new ArrayList<>();
        int maxPiece = Math.max(bytes.length / 1_000, 1 << random.nextInt(16));
        for (int at = 0; at < bytes.length; ) {
            ByteBuf piece =
                    Unpooled.wrappedBuffer(bytes, at, Math.min(bytes.length - at, 1 + random.nextInt(maxPiece)));
            at += piece.readableBytes();
            for (Frame frame = decoder.next(piece); frame != null; frame = decoder.next(piece)) {
                frames.add(frame);
            }
            assertFalse(piece.isReadable());
            assertTrue(piece.release(), "the decoder keeps no buffer");
        }
        return frames;
    }

    private void assertMalformed(FrameDecoder decoder, byte[] bytes) {
        assertThrows(MalformedFrameException.class, () -> decode(decoder, bytes));
    }

    /** Entries are equal only if they share their array, so this replaces them by their content. */
    static Object comparable(GroupMessage message) {
        if (!(message.message() instanceof RaftMessage.AppendEntries append)) {
            return message;
        }
        var head = new RaftMessage.AppendEntries(
                append.term(),
                append.session(),
                append.prevIndex(),
                append.prevTerm(),
                append.commitIndex(),
                List.of());
        return List.of(
                new GroupMessage(message.group(), message.from(), message.logId(), message.to(), head),
                append.entries().stream()
                        .map(entry -> Arrays.asList(
                                entry.id(), entry.kind(), entry.configuration(), ByteBuffer.wrap(entry.frame())))
                        .toList());
    }

    private static GroupMessage append(Entry... entries) {
        return new GroupMessage(
                new RaftGroupId(1), FROM, TO, new RaftMessage.AppendEntries(1, 1, 0, 0, 0, List.of(entries)));
    }

    private static byte[] encode(List<GroupMessage> sent) {
        return MemorySocket.encode(TO.incarnation(), sent);
    }

    static byte[] header(int length, FrameType type) {
        return ByteBuffer.allocate(FrameType.HEADER_BYTES)
                .putInt(length)
                .put((byte) type.code())
                .array();
    }

    static byte[] withPreface(byte[] bytes) {
        return join(
                ByteBuffer.allocate(Integer.BYTES).putInt(FrameCodec.PREFACE).array(), bytes);
    }

    private static byte[] join(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + second.length)
                .put(first)
                .put(second)
                .array();
    }

    private static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}

package dev.balsa.broker.peer.transport;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.balsa.broker.replication.leadership.ElectionCauses;
import dev.balsa.broker.replication.leadership.Leadership;
import dev.balsa.broker.security.ListenerTransport;
import dev.balsa.proto.internal.v1.PeerHello;
import dev.balsa.proto.v1.ElectionCause;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import io.grpc.Status;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** Encodes and decodes single frames. {@link MessageCodec} does so for those with Raft messages. */
final class FrameCodec {
    /** "BLSR", the first bytes from the connecting broker. Neither HTTP/2 nor TLS starts with the first of them. */
    static final int PREFACE = ListenerTransport.RAFT_PREFACE;

    private static final int MAX_DESCRIPTION_CHARS = 1_000;
    private static final int ANNOUNCEMENT_BYTES = 32;

    private FrameCodec() {}

    /** Writes a frame to the socket, without flushing it. */
    static void write(PeerSocket socket, Frame frame) {
        ByteBuf out = socket.allocator().ioBuffer();
        write(out, frame);
        socket.write(out);
    }

    /** Tells the connecting broker why its connection ends, and closes it. */
    static void reject(PeerSocket socket, Status status) {
        if (!socket.isClosed()) {
            write(socket, new Frame.Close(status));
            socket.flush();
            socket.close();
        }
    }

    static int maxBytes(Frame.Announcement announcement) {
        return ANNOUNCEMENT_BYTES
                + Integer.BYTES * announcement.leadership().outOfSync().size();
    }

    static void write(ByteBuf out, Frame frame) {
        int start = begin(out);
        FrameType type = switch (frame) {
            case Frame.Hello(PeerHello hello) -> {
                out.writeBytes(hello.toByteArray());
                yield FrameType.HELLO;
            }
            case Frame.Close(Status status) -> {
                out.writeByte(status.getCode().value());
                writeText(out, printable(Objects.requireNonNullElse(status.getDescription(), "")));
                yield FrameType.CLOSE;
            }
            case Frame.DetourRequest detour -> {
                writeIds(out.writeInt(detour.loop()), detour.path());
                writeText(out, detour.endpoint());
                yield FrameType.DETOUR;
            }
            case Frame.Announcement(RaftGroupId group, Leadership leadership) -> {
                out.writeLong(group.value())
                        .writeInt(leadership.term())
                        .writeByte(code(leadership.reason()))
                        .writeBoolean(leadership.hasEnded());
                writeIds(out, leadership.outOfSync());
                yield FrameType.ANNOUNCEMENT;
            }
            case Frame.KeepAlive _ -> FrameType.KEEP_ALIVE;
            case Frame.Message _ -> throw new IllegalArgumentException("a message needs its recipient: " + frame);
        };
        end(out, start, type.code());
    }

    /** Reserves the header of a frame, and returns its position for {@link #end}. */
    static int begin(ByteBuf out) {
        int start = out.writerIndex();
        out.writeInt(0).writeByte(0);
        return start;
    }

    static void end(ByteBuf out, int start, int typeByte) {
        out.setInt(start, out.writerIndex() - start - FrameType.HEADER_BYTES).setByte(start + Integer.BYTES, typeByte);
    }

    /** @throws IndexOutOfBoundsException if the body is too short */
    static Frame read(FrameType type, ByteBuf in, int senderId) throws MalformedFrameException {
        return switch (type) {
            case HELLO -> readHello(in);
            case CLOSE ->
                new Frame.Close(Status.fromCodeValue(in.readUnsignedByte()).withDescription(readText(in)));
            case DETOUR -> {
                int loop = in.readInt();
                List<Integer> path = readIds(in);
                yield new Frame.DetourRequest(readText(in), loop, path);
            }
            case ANNOUNCEMENT -> readAnnouncement(in, senderId);
            case KEEP_ALIVE -> new Frame.KeepAlive();
            default -> throw new IllegalArgumentException(type + " is part of a message");
        };
    }

    /** Reads the number of the elements that follow, and checks that the frame has room for them. */
    static int readCount(ByteBuf in, int elementBytes) throws MalformedFrameException {
        int count = in.readInt();
        if (count < 0 || count > in.readableBytes() / elementBytes) {
            throw new MalformedFrameException(count + " elements do not fit in " + in.readableBytes() + " bytes");
        }
        return count;
    }

    static int code(CampaignReason reason) {
        return ElectionCauses.encode(reason).getNumber();
    }

    static CampaignReason readReason(ByteBuf in) {
        ElectionCause cause = ElectionCause.forNumber(in.readUnsignedByte());
        return cause == null ? CampaignReason.UNKNOWN : ElectionCauses.decode(cause);
    }

    private static Frame readHello(ByteBuf in) throws MalformedFrameException {
        try {
            return new Frame.Hello(PeerHello.parseFrom(ByteBufUtil.getBytes(in.readSlice(in.readableBytes()))));
        } catch (InvalidProtocolBufferException e) {
            throw new MalformedFrameException("the handshake cannot be parsed", e);
        }
    }

    private static Frame readAnnouncement(ByteBuf in, int senderId) throws MalformedFrameException {
        RaftGroupId group = new RaftGroupId(in.readLong());
        int term = in.readInt();
        if (term < 1) {
            throw new MalformedFrameException("invalid leadership announcement for " + group + " in term " + term);
        }
        CampaignReason reason = readReason(in);
        boolean hasEnded = in.readBoolean();
        return new Frame.Announcement(group, new Leadership(term, senderId, readIds(in), reason, hasEnded));
    }

    private static void writeIds(ByteBuf out, List<Integer> ids) {
        out.writeInt(ids.size());
        ids.forEach(out::writeInt);
    }

    private static List<Integer> readIds(ByteBuf in) throws MalformedFrameException {
        List<Integer> ids = new ArrayList<>();
        for (int left = readCount(in, Integer.BYTES); left > 0; left--) {
            ids.add(in.readInt());
        }
        return ids;
    }

    private static void writeText(ByteBuf out, String text) {
        out.writeBytes(text.getBytes(StandardCharsets.US_ASCII));
    }

    private static String readText(ByteBuf in) {
        return printable(in.readCharSequence(in.readableBytes(), StandardCharsets.US_ASCII)
                .toString());
    }

    /** The text ends up in a log. */
    private static String printable(String text) {
        return text.substring(0, Math.min(text.length(), MAX_DESCRIPTION_CHARS)).replaceAll("[^\\x20-\\x7e]", "?");
    }
}

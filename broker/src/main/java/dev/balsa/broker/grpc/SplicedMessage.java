package dev.balsa.broker.grpc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.WireFormat;
import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A protobuf message whose fields may refer to buffers. A generated message would need a copy of each direct buffer on
 * the heap. The buffers must stay valid until the message has been serialized. Add the fields in the order of their
 * numbers, on which the JSON printer relies. Not thread-safe.
 */
final class SplicedMessage {
    /** gRPC accepts only arrays, so direct buffers pass through one that fits into the processor's first cache. */
    private static final int TRANSFER_BYTES = 16 << 10;

    private static final MethodDescriptor.Marshaller<SplicedMessage> MARSHALLER = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(SplicedMessage message) {
            return message.new Serialized();
        }

        @Override
        public SplicedMessage parse(InputStream stream) {
            throw new UnsupportedOperationException("a server parses no responses");
        }
    };

    private interface Content {
        void writeTo(CodedOutputStream output) throws IOException;
    }

    private final List<Content> parts = new ArrayList<>();
    private int sizeBytes;

    /** Returns the method with this class as its response type. */
    static <Q> MethodDescriptor<Q, SplicedMessage> asResponseOf(MethodDescriptor<Q, ?> method) {
        return method.toBuilder(method.getRequestMarshaller(), MARSHALLER).build();
    }

    /** Adds a field of type {@code bytes} with the remaining bytes of the buffer, whose position does not change. */
    SplicedMessage add(int fieldNumber, ByteBuffer bytes) {
        return add(fieldNumber, bytes.remaining(), output -> output.write(bytes.duplicate()));
    }

    /** Adds a nested message, which must be complete. */
    SplicedMessage add(int fieldNumber, SplicedMessage nested) {
        return add(fieldNumber, nested.sizeBytes, nested::writeTo);
    }

    private SplicedMessage add(int fieldNumber, int contentBytes, Content content) {
        parts.add(output -> {
            output.writeTag(fieldNumber, WireFormat.WIRETYPE_LENGTH_DELIMITED);
            output.writeUInt32NoTag(contentBytes);
            content.writeTo(output);
        });
        sizeBytes += CodedOutputStream.computeUInt32Size(fieldNumber, contentBytes) + contentBytes;
        return this;
    }

    /** Adds the fields that are set in a generated message of the same type. */
    SplicedMessage addAll(MessageLite fields) {
        parts.add(fields::writeTo);
        sizeBytes += fields.getSerializedSize();
        return this;
    }

    byte[] toByteArray() {
        byte[] bytes = new byte[sizeBytes];
        try {
            writeTo(CodedOutputStream.newInstance(bytes));
        } catch (IOException e) {
            throw new UncheckedIOException("a message is larger than its computed size", e);
        }
        return bytes;
    }

    private void writeTo(CodedOutputStream output) throws IOException {
        for (Content part : parts) {
            part.writeTo(output);
        }
    }

    /** Network transports drain this stream. Others read it, which copies the message first. */
    private final class Serialized extends InputStream implements Drainable, KnownLength {
        private @Nullable InputStream rest;

        @Override
        public int drainTo(OutputStream target) throws IOException {
            if (rest != null) {
                return (int) rest.transferTo(target);
            }
            rest = InputStream.nullInputStream();
            CodedOutputStream output = CodedOutputStream.newInstance(target, Math.min(sizeBytes, TRANSFER_BYTES));
            writeTo(output);
            output.flush();
            return sizeBytes;
        }

        @Override
        public int available() throws IOException {
            return rest == null ? sizeBytes : rest.available();
        }

        @Override
        public int read() throws IOException {
            return copy().read();
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            return copy().read(target, offset, length);
        }

        private InputStream copy() {
            if (rest == null) {
                rest = new ByteArrayInputStream(toByteArray());
            }
            return rest;
        }
    }
}

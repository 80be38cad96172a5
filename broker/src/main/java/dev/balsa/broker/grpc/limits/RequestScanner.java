package dev.balsa.broker.grpc.limits;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.OneofDescriptor;
import com.google.protobuf.WireFormat;
import dev.balsa.broker.error.FailureException;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordHeader;
import java.io.IOException;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Walks the bytes of a request without building it. It estimates the heap that the request takes once parsed, which
 * can be a hundred times its encoded size, and rejects what a protobuf parser would accept with a guess: two members
 * of a oneof, a oneof flag that is false, an unknown enum value, a field of the wrong type, and a negative number.
 */
final class RequestScanner {
    private static final int MESSAGE_BYTES = 64;
    /** An element of a list also has state in its handler and an element in the response. */
    private static final int LIST_ELEMENT_BYTES = 256;

    private static final int STRING_BYTES = 48;
    /** Handlers copy lists of numbers into sets. */
    private static final int LIST_NUMBER_BYTES = 64;

    private static final int UNKNOWN_FIELD_BYTES = 320;

    private static final String PUBLIC_PACKAGE = "balsa.v1";

    /** Fields that may be negative, or whose handler has a more specific error for that. */
    private static final Set<String> SIGNED = Set.of(
            "balsa.v1.AddPartitionsRequest.partitions",
            "balsa.v1.CreateTopicRequest.partitions",
            "balsa.v1.CreateTopicRequest.replication_factor",
            "balsa.v1.DeleteRecordsRequest.before_offset",
            "balsa.v1.FetchPartition.offset",
            "balsa.v1.FetchSession.epoch",
            "balsa.v1.GroupHeartbeatRequest.heartbeat_interval_ms",
            "balsa.v1.GroupHeartbeatRequest.session_timeout_ms",
            "balsa.v1.InitTransactionsRequest.transaction_timeout_ms",
            "balsa.v1.MirrorOffset.expected_offset",
            "balsa.v1.MirrorOffset.offset",
            "balsa.v1.MirrorPartition.end_offset",
            "balsa.v1.MirrorPartition.source_end_offset",
            "balsa.v1.MirrorPromotion.end_offsets",
            "balsa.v1.OffsetCommit.expected_offset",
            "balsa.v1.OffsetCommit.leader_epoch",
            "balsa.v1.OffsetCommit.offset",
            "balsa.v1.ProduceStreamRequest.correlation_id",
            "balsa.v1.Record.offset",
            "balsa.v1.Record.timestamp_ms",
            "balsa.v1.ResetOffsetsRequest.shift_by",
            "balsa.v1.SubscribeRequest.offset",
            "balsa.v1.TopicPartition.partition");

    private final CodedInputStream input;
    private final long maxDecodedBytes;
    private final boolean checksValues;
    private long decodedBytes;

    private RequestScanner(Descriptor type, byte[] request, long maxDecodedBytes) {
        this.input = CodedInputStream.newInstance(request);
        this.maxDecodedBytes = maxDecodedBytes;
        this.checksValues = type.getFile().getPackage().equals(PUBLIC_PACKAGE);
        this.decodedBytes = request.length;
    }

    /**
     * Returns the estimated heap size of the parsed request, in bytes.
     *
     * @throws FailureException {@code INVALID_REQUEST} if the request is ambiguous or exceeds the limit
     * @throws IOException if the bytes are not a protobuf message
     */
    static long decodedBytes(Descriptor type, byte[] request, long maxDecodedBytes)
            throws FailureException, IOException {
        RequestScanner scanner = new RequestScanner(type, request, maxDecodedBytes);
        scanner.scanMessage(type);
        return scanner.decodedBytes;
    }

    /** No request type contains itself, so the schema bounds the recursion. */
    private void scanMessage(Descriptor type) throws FailureException, IOException {
        int oneofs = type.getRealOneofCount();
        @Nullable FieldDescriptor @Nullable [] chosen = oneofs == 0 ? null : new FieldDescriptor[oneofs];
        for (int tag = input.readTag(); tag != 0; tag = input.readTag()) {
            FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
            if (field == null) {
                skipUnknown(tag);
                continue;
            }
            OneofDescriptor oneof = field.getRealContainingOneof();
            if (oneof != null && chosen != null) {
                FieldDescriptor other = chosen[oneof.getIndex()];
                if (other != null && !other.equals(field)) {
                    throw invalid(name(field) + " and " + other.getName() + " are both set; set only one of them");
                }
                chosen[oneof.getIndex()] = field;
            }
            scanField(field, tag);
        }
    }

    /** Unknown fields are kept, so that a newer leader sees them in a forwarded request. */
    private void skipUnknown(int tag) throws FailureException, IOException {
        int wireType = WireFormat.getTagWireType(tag);
        if (wireType == WireFormat.WIRETYPE_START_GROUP || wireType == WireFormat.WIRETYPE_END_GROUP) {
            throw new IOException("proto3 has no groups");
        }
        input.skipField(tag);
        add(UNKNOWN_FIELD_BYTES);
    }

    private void scanField(FieldDescriptor field, int tag) throws FailureException, IOException {
        int wireType = WireFormat.getTagWireType(tag);
        if (wireType == WireFormat.WIRETYPE_LENGTH_DELIMITED && field.isPackable()) {
            int outer = input.pushLimit(input.readRawVarint32());
            while (!input.isAtEnd()) {
                scanNumber(field);
            }
            input.popLimit(outer);
            return;
        }
        if (wireType != field.getLiteType().getWireType()) {
            throw invalid(name(field) + " has the wrong type; generate the client from this broker's .proto files");
        }
        switch (field.getJavaType()) {
            case MESSAGE -> {
                Descriptor type = field.getMessageType();
                boolean isRecordData = type.equals(Record.getDescriptor()) || type.equals(RecordHeader.getDescriptor());
                add(field.isRepeated() && !isRecordData ? LIST_ELEMENT_BYTES : MESSAGE_BYTES);
                int outer = input.pushLimit(input.readRawVarint32());
                scanMessage(type);
                input.popLimit(outer);
            }
            case STRING, BYTE_STRING -> {
                int length = input.readRawVarint32();
                input.skipRawBytes(length);
                // A string is a copy, with up to two bytes per character.
                add(STRING_BYTES + (field.getJavaType() == FieldDescriptor.JavaType.STRING ? 2L * length : 0));
            }
            default -> scanNumber(field);
        }
    }

    private void scanNumber(FieldDescriptor field) throws FailureException, IOException {
        add(field.isRepeated() ? LIST_NUMBER_BYTES : 0);
        switch (field.getLiteType().getWireType()) {
            case WireFormat.WIRETYPE_FIXED32 -> input.skipRawBytes(Integer.BYTES);
            case WireFormat.WIRETYPE_FIXED64 -> input.skipRawBytes(Long.BYTES);
            default -> {
                long value = input.readRawVarint64();
                if (checksValues) {
                    check(field, value);
                }
            }
        }
    }

    private static void check(FieldDescriptor field, long value) throws FailureException {
        switch (field.getType()) {
            case BOOL -> {
                if (value == 0 && field.getRealContainingOneof() != null) {
                    throw invalid(name(field) + " is false; set it to true, or omit it and set another alternative");
                }
            }
            case ENUM -> {
                if (field.getEnumType().findValueByNumber((int) value) == null) {
                    throw invalid(name(field) + " is " + (int) value + "; use a value of "
                            + field.getEnumType().getName() + " that this broker knows");
                }
            }
            // The parser keeps the low 32 bits.
            case INT32 -> checkSign(field, value << Integer.SIZE >> Integer.SIZE);
            case INT64 -> checkSign(field, value);
            default -> {}
        }
    }

    private static void checkSign(FieldDescriptor field, long value) throws FailureException {
        if (value < 0 && !SIGNED.contains(field.getFullName())) {
            throw invalid(name(field) + " is " + value + "; it must not be negative");
        }
    }

    private void add(long bytes) throws FailureException {
        decodedBytes += bytes;
        if (decodedBytes > maxDecodedBytes) {
            throw invalid("the request has too many elements: it would take more than " + maxDecodedBytes
                    + " bytes of memory; divide it into several");
        }
    }

    private static String name(FieldDescriptor field) {
        return field.getContainingType().getName() + "." + field.getName();
    }

    static FailureException invalid(String message) {
        return FailureException.invalid(message);
    }
}

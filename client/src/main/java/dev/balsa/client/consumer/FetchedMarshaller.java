package dev.balsa.client.consumer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses fetch responses so that batches are copied only once, from network buffers into a pooled array. The generated
 * parser would copy the whole message and then each batch again.
 */
final class FetchedMarshaller implements MethodDescriptor.Marshaller<FetchResult> {
    private static final int PARTITION = field(FetchResponse.PARTITIONS_FIELD_NUMBER);
    private static final int SESSION_ID = FetchResponse.SESSION_ID_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;
    private static final int TARGET = field(FetchedPartition.TARGET_FIELD_NUMBER);
    private static final int DATA = field(FetchedPartition.DATA_FIELD_NUMBER);
    private static final int ERROR = field(FetchedPartition.ERROR_FIELD_NUMBER);

    private final MethodDescriptor.Marshaller<FetchResponse> delegate;
    private final FetchBufferPool pool = new FetchBufferPool();

    private FetchedMarshaller(MethodDescriptor.Marshaller<FetchResponse> delegate) {
        this.delegate = delegate;
    }

    /** Returns a Fetch descriptor with its own buffer pool. */
    static MethodDescriptor<FetchRequest, FetchResult> fetch() {
        MethodDescriptor<FetchRequest, FetchResponse> method = FetchServiceGrpc.getFetchMethod();
        return method.toBuilder(method.getRequestMarshaller(), new FetchedMarshaller(method.getResponseMarshaller()))
                .build();
    }

    @Override
    public InputStream stream(FetchResult value) {
        FetchResponse.Builder response = FetchResponse.newBuilder().setSessionId(value.sessionId());
        value.partitions().forEach(each -> response.addPartitions(each.partition()));
        return delegate.stream(response.build());
    }

    @Override
    public FetchResult parse(InputStream stream) {
        try {
            // A decompressing stream does not know its length.
            InputStream known =
                    stream instanceof KnownLength ? stream : new ByteArrayInputStream(stream.readAllBytes());
            FieldReader fields = new FieldReader(known, known.available());
            List<FetchedBatches> partitions = new ArrayList<>();
            int sessionId = 0;
            for (int tag = fields.tag(); tag != 0; tag = fields.tag()) {
                if (tag == PARTITION) {
                    int outerRemaining = fields.enter();
                    partitions.add(partition(fields));
                    fields.leave(outerRemaining);
                } else if (tag == SESSION_ID) {
                    sessionId = fields.varint();
                } else {
                    fields.skip(tag);
                }
            }
            return new FetchResult(partitions, sessionId);
        } catch (IOException e) {
            throw Status.INTERNAL
                    .withDescription("malformed fetch response")
                    .withCause(e)
                    .asRuntimeException();
        }
    }

    private FetchedBatches partition(FieldReader fields) throws IOException {
        FetchedPartition.Builder partition = FetchedPartition.newBuilder();
        Runnable release = () -> {};
        for (int tag = fields.tag(); tag != 0; tag = fields.tag()) {
            if (tag == TARGET) {
                partition.setTarget(TopicPartition.parseFrom(fields.bytes()));
            } else if (tag == DATA) {
                int bytes = fields.length();
                byte[] array = pool.acquire(bytes);
                fields.read(array, bytes);
                partition.setData(data(array, bytes));
                release = () -> pool.release(array);
            } else if (tag == ERROR) {
                partition.setError(PartitionError.parseFrom(fields.bytes()));
            } else {
                fields.skip(tag);
            }
        }
        return new FetchedBatches(partition.build(), release);
    }

    /** Parses with aliasing, so the batches reference the array. */
    private static FetchedData data(byte[] array, int bytes) throws IOException {
        CodedInputStream input =
                UnsafeByteOperations.unsafeWrap(array, 0, bytes).newCodedInput();
        input.enableAliasing(true);
        FetchedData data = FetchedData.parseFrom(input);
        input.checkLastTagWas(0);
        return data;
    }

    private static int field(int number) {
        return number << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED;
    }
}

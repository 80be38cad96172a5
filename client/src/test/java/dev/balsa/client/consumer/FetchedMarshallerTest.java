package dev.balsa.client.consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.PartitionError;
import dev.balsa.proto.v1.Record;
import dev.balsa.proto.v1.RecordList;
import dev.balsa.proto.v1.TopicPartition;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Checks the hand-written parser against the generated one. */
class FetchedMarshallerTest {
    private static final long SEED = 20_261_221;
    private static final int ROUNDS = 1_000;

    private final MethodDescriptor.Marshaller<FetchResult> marshaller =
            FetchedMarshaller.fetch().getResponseMarshaller();

    @Test
    void matchesGeneratedParser() {
        Random random = new Random(SEED);
        for (int round = 0; round < ROUNDS; round++) {
            FetchResponse response = response(random);
            assertEquals(response, read(response.toByteArray()), "round " + round + " of seed " + SEED);
            FetchResult parsed = marshaller.parse(stream(response));
            assertEquals(response, toResponse(marshaller.parse(marshaller.stream(parsed))));
        }
    }

    /** Fails when a field is added, which the marshaller would drop silently. */
    @Test
    void everyFieldIsKnown() {
        assertEquals(2, FetchResponse.getDescriptor().getFields().size());
        assertEquals(3, FetchedPartition.getDescriptor().getFields().size());
        assertEquals(8, FetchedData.getDescriptor().getFields().size());
    }

    @Test
    void skipsUnknownFields() {
        FetchResponse response = response(new Random(SEED));
        // Field 15, once as a varint and once as four length-delimited bytes.
        byte[] later = {15 << 3, 7, 15 << 3 | 2, 4, 1, 2, 3, 4};
        byte[] bytes = response.toByteArray();
        byte[] longer = Arrays.copyOf(bytes, bytes.length + later.length);
        System.arraycopy(later, 0, longer, bytes.length, later.length);
        assertEquals(response, read(longer));
    }

    @Test
    void matchesGeneratedParserOnTruncatedInput() throws Exception {
        Random random = new Random(SEED);
        int rejected = 0;
        for (int round = 0; round < ROUNDS; round++) {
            byte[] bytes = response(random).toByteArray();
            byte[] cut = Arrays.copyOf(bytes, random.nextInt(bytes.length + 1));
            FetchResponse expected = null;
            try {
                expected = FetchResponse.parseFrom(cut);
            } catch (com.google.protobuf.InvalidProtocolBufferException e) {
                rejected++;
            }
            if (expected == null) {
                assertThrows(StatusRuntimeException.class, () -> read(cut), "round " + round + " of seed " + SEED);
            } else {
                assertEquals(expected, read(cut), "round " + round + " of seed " + SEED);
            }
        }
        assertTrue(rejected > ROUNDS / 10, rejected + " rejected");
    }

    @Test
    void batchesStayValidUntilReleased() {
        Random random = new Random(SEED);
        FetchResponse first = large(random);
        FetchResult kept = marshaller.parse(stream(first));
        FetchResponse second = large(random);
        FetchResult done = marshaller.parse(stream(second));
        assertEquals(first, toResponse(kept));
        assertEquals(second, toResponse(done));

        done.partitions().forEach(each -> each.release().run());
        FetchResponse third = large(random);
        assertEquals(third, toResponse(marshaller.parse(stream(third))));
        assertEquals(first, toResponse(kept));
        assertNotEquals(second, toResponse(done), "the released buffer should have been reused");
    }

    private static FetchResponse large(Random random) {
        byte[] batch = new byte[200_000];
        random.nextBytes(batch);
        return FetchResponse.newBuilder()
                .addPartitions(FetchedPartition.newBuilder()
                        .setData(FetchedData.newBuilder().addEncodedBatches(ByteString.copyFrom(batch))))
                .build();
    }

    private FetchResponse read(byte[] bytes) {
        return toResponse(marshaller.parse(new ByteArrayInputStream(bytes)));
    }

    /** Returns a KnownLength stream, as gRPC does for uncompressed messages. */
    private static InputStream stream(FetchResponse response) {
        return FetchServiceGrpc.getFetchMethod().getResponseMarshaller().stream(response);
    }

    private static FetchResponse toResponse(FetchResult parsed) {
        FetchResponse.Builder response = FetchResponse.newBuilder().setSessionId(parsed.sessionId());
        parsed.partitions().forEach(each -> response.addPartitions(each.partition()));
        return response.build();
    }

    private static FetchResponse response(Random random) {
        FetchResponse.Builder response = FetchResponse.newBuilder().setSessionId(random.nextInt());
        for (int i = random.nextInt(5); i >= 0; i--) {
            FetchedPartition.Builder partition = FetchedPartition.newBuilder()
                    .setTarget(TopicPartition.newBuilder()
                            .setTopic("topic-" + random.nextInt(10))
                            .setPartition(random.nextInt(100)));
            if (random.nextInt(5) == 0) {
                partition.setError(PartitionError.newBuilder().setCode(9).setMessage("not the leader"));
            } else {
                partition.setData(data(random));
            }
            response.addPartitions(partition);
        }
        return response.build();
    }

    private static FetchedData data(Random random) {
        FetchedData.Builder data = FetchedData.newBuilder()
                .setLastStableOffset(random.nextInt(1_000))
                .setNextOffset(random.nextInt(1_000))
                .setHighWatermark(random.nextLong())
                .setLogStartOffset(random.nextInt(1_000))
                .setLeaderEpoch(random.nextInt(100) - 1);
        if (random.nextInt(4) == 0) {
            data.setRecords(
                    RecordList.newBuilder().addRecords(Record.newBuilder().setValue(bytes(random, 50))));
        }
        for (int i = random.nextInt(4); i > 0; i--) {
            // Include sizes above the parser's 4 KiB buffer.
            data.addEncodedBatches(bytes(random, 20_000));
        }
        return data.build();
    }

    private static ByteString bytes(Random random, int maxBytes) {
        byte[] bytes = new byte[random.nextInt(maxBytes)];
        random.nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }
}

package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.SubscribeResponse;
import io.grpc.Drainable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Random;
import org.junit.jupiter.api.Test;

class SplicedMessageTest {
    @Test
    void hasTheBytesOfTheGeneratedMessageWhetherDrainedOrRead() throws IOException {
        FetchedData.Builder generated = FetchedData.newBuilder().setHighWatermark(7);
        SplicedMessage data = new SplicedMessage().addAll(generated.build());
        Random random = new Random(1);
        for (int size : new int[] {0, 1, 127, 128, 16 << 10, 1 << 20}) {
            byte[] bytes = new byte[size];
            random.nextBytes(bytes);
            generated.addEncodedBatches(ByteString.copyFrom(bytes));
            ByteBuffer buffer = size % 2 == 0 ? ByteBuffer.allocateDirect(size + 3) : ByteBuffer.allocate(size + 3);
            data.add(
                    FetchedData.ENCODED_BATCHES_FIELD_NUMBER,
                    buffer.put(3, bytes).position(3));
        }
        byte[] expected =
                SubscribeResponse.newBuilder().setData(generated).build().toByteArray();
        SplicedMessage response = new SplicedMessage().add(SubscribeResponse.DATA_FIELD_NUMBER, data);
        var method = SplicedMessage.asResponseOf(FetchServiceGrpc.getSubscribeMethod());

        for (int readFirst : new int[] {0, 5, expected.length}) {
            InputStream stream = method.streamResponse(response);
            ByteArrayOutputStream sent = new ByteArrayOutputStream();
            if (readFirst > 0) {
                sent.write(stream.readNBytes(readFirst));
            }
            assertEquals(expected.length - readFirst, stream.available());
            assertEquals(expected.length - readFirst, ((Drainable) stream).drainTo(sent));
            assertArrayEquals(expected, sent.toByteArray());
            assertEquals(-1, stream.read());
        }
    }
}

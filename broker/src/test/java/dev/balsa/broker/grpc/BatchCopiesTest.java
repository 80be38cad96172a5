package dev.balsa.broker.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BatchCopiesTest {
    @Test
    void openResponsesNeverShareBytes() {
        BatchCopies.Pool pool = new BatchCopies.Pool();
        Random random = new Random(1);
        for (int round = 0; round < 3; round++) {
            List<ByteString> expected = new ArrayList<>();
            List<ByteString> copied = new ArrayList<>();
            try (BatchCopies first = new BatchCopies(pool);
                    BatchCopies second = new BatchCopies(pool)) {
                for (int size : new int[] {1, (256 << 10) - 1, 70, 1 << 20, 16_000}) {
                    for (BatchCopies copies : List.of(first, second)) {
                        byte[] bytes = new byte[size];
                        random.nextBytes(bytes);
                        expected.add(ByteString.copyFrom(bytes));
                        copied.add(copies.of(ByteBuffer.allocateDirect(size + 3)
                                .put(3, bytes)
                                .position(3)));
                    }
                }
                assertEquals(expected, copied);
            }
        }
    }
}

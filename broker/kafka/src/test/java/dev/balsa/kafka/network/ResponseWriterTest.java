package dev.balsa.kafka.network;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.balsa.kafka.protocol.BatchRecords;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;

class ResponseWriterTest {
    @Test
    void encodesAsKafkaDoesAndKeepsDirectBatchesUntilTheyAreWritten() {
        var random = new Random(1);
        ByteBuffer all = ByteBuffer.allocate(1 << 20);
        List<ByteBuffer> batches = new ArrayList<>();
        for (int sizeBytes : new int[] {100, 300_001, 20_000, 70, 400_000, 5_001}) {
            byte[] bytes = new byte[sizeBytes];
            random.nextBytes(bytes);
            all.put(bytes);
            batches.add(
                    sizeBytes % 2 == 0
                            ? ByteBuffer.allocateDirect(sizeBytes).put(bytes).flip()
                            : ByteBuffer.wrap(bytes));
        }
        var releases = new AtomicInteger();
        var partition = new FetchResponseData.PartitionData().setRecords(MemoryRecords.readableRecords(all.flip()));
        var response = new FetchResponseData()
                .setResponses(
                        List.of(new FetchResponseData.FetchableTopicResponse().setPartitions(List.of(partition))));
        short version = 12;
        ByteBuffer expected =
                MessageUtil.toByteBufferAccessor(response, version).buffer();
        partition.setRecords(BatchRecords.of(batches, releases::incrementAndGet));

        var allocator = new UnpooledByteBufAllocator(true);
        var writer = new ResponseWriter(allocator, 0, response, version);
        ByteBuf frame = Unpooled.wrappedBuffer(writer.encode().toArray(ByteBuf[]::new));
        int headerBytes = 9;
        assertEquals(expected, frame.skipBytes(headerBytes).nioBuffer());
        assertEquals(0, releases.get());

        frame.release();
        writer.releases().forEach(Runnable::run);
        assertEquals(1, releases.get());
        assertEquals(0, allocator.metric().usedDirectMemory());
    }
}

package dev.balsa.broker.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.balsa.proto.internal.v1.MetadataRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class MetadataRecordBatchTest {
    @ParameterizedTest
    @ValueSource(longs = {11, 12, 13})
    void recordsRoundTrip(long seed) throws MetadataFormatException {
        RandomMetadataRecords random = new RandomMetadataRecords(new Random(seed));
        MetadataImage image = MetadataImage.EMPTY;
        for (int round = 0; round < 300; round++) {
            List<MetadataRecord> records = random.next(image);
            ByteBuffer batch = MetadataRecordBatch.encode(records, 1_000);
            assertEquals(records, MetadataRecordBatch.decode(batch), "seed " + seed + " round " + round);
            image = new ImageBuilder(image).applyAll(records).image();
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {21, 22})
    void corruptBytesCauseOnlyFormatErrors(long seed) {
        Random random = new Random(seed);
        RandomMetadataRecords records = new RandomMetadataRecords(random);
        for (int round = 0; round < 5_000; round++) {
            ByteBuffer batch = MetadataRecordBatch.encode(records.next(MetadataImage.EMPTY), 1_000);
            byte[] bytes = new byte[batch.remaining()];
            batch.get(bytes);
            for (int flips = 1 + random.nextInt(4); flips > 0; flips--) {
                bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
            }
            try {
                MetadataRecordBatch.decode(ByteBuffer.wrap(bytes));
            } catch (MetadataFormatException expected) {
                assertEquals(MetadataFormatException.class, expected.getClass());
            }
        }
    }

    @Test
    void rejectsUnknownRecordType() {
        byte[] unknown = {(byte) 0xFA, 0x01, 0x00};
        MetadataFormatException error =
                assertThrows(MetadataFormatException.class, () -> MetadataRecords.parse(ByteBuffer.wrap(unknown)));
        assertEquals("the metadata log contains an unknown record type; run a newer version", error.getMessage());
    }
}

package dev.balsa.broker.api.produce;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.ImageBuilder;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.MetadataRecord.FeatureLevelRaised;
import dev.balsa.broker.metadata.MetadataRecord.ProducerIdsAllocated;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class CheckedProducerIdsTest {
    private static final MetadataRecord LEVEL_2 = new FeatureLevelRaised(FeatureLevel.OPERATIONS);

    private static CheckedProducerIds broker(long serial, MetadataRecord... applied) {
        ImageBuilder builder = new ImageBuilder(MetadataImage.EMPTY);
        for (MetadataRecord record : applied) {
            builder.apply(record);
        }
        MetadataImage image = builder.image();
        return new CheckedProducerIds((onId, _) -> onId.accept(serial), () -> image, "cluster");
    }

    private static long issue(long serial) {
        AtomicLong id = new AtomicLong();
        broker(serial).next(id::set, failure -> {});
        return id.get();
    }

    @Test
    void brokerThatHasSeenNoAllocationAcceptsIssuedIds() {
        for (long serial : new long[] {1, 2, 1_001, (3L << 32) + 7}) {
            assertTrue(broker(0, LEVEL_2).isIssued(issue(serial)));
            assertEquals(issue(serial), (long) (double) issue(serial), "exact as a JavaScript number");
        }
    }

    @Test
    void madeUpIdsAreRejected() {
        CheckedProducerIds ids = broker(0, LEVEL_2, new ProducerIdsAllocated(1, 1_000, 1));
        for (long id : new long[] {0, 1, 42, 1L << 40, issue(1) + 1, issue(1) - 1, issue(1) + 4_096, Long.MAX_VALUE}) {
            assertFalse(ids.isIssued(id), "id " + id);
        }
    }

    @Test
    void idsOfOlderBrokersStayValid() {
        assertTrue(broker(0).isIssued(5_000), "at level 1, an allocation may not have arrived yet");
        CheckedProducerIds upgraded =
                broker(0, new ProducerIdsAllocated(1, 1_000, 1), LEVEL_2, new ProducerIdsAllocated(1_001, 1_000, 1));
        assertTrue(upgraded.isIssued(1_000));
        assertFalse(upgraded.isIssued(1_001));
    }
}

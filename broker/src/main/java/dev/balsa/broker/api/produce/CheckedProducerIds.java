package dev.balsa.broker.api.produce;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Issues producer ids that carry a checksum, so that any broker recognizes them without asking the controller, however
 * far its metadata lags. A made-up id must be rejected: the producer that later receives it would have its batches
 * dropped as duplicates. The checksum catches mistakes; it is no authentication.
 *
 * <p>An id is 2^52 + serial number * 2^12 + checksum, which a JavaScript number holds exactly. Versions that support
 * only feature level 1 issue the plain serial number.
 */
public final class CheckedProducerIds implements ProducerIds {
    private static final long FIRST_CHECKED_ID = 1L << 52;
    private static final int CHECKSUM_BITS = 12;
    /** Far beyond what the controller allocates, including the gaps that recoveries leave. */
    private static final long MAX_SERIAL = 1L << 46;
    /** 2^64 divided by the golden ratio, for multiplicative hashing. */
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final ProducerIds serials;
    private final MetadataSource metadata;
    private final long clusterHash;

    /** @param serials allocates numbers that are unique in the cluster */
    public CheckedProducerIds(ProducerIds serials, MetadataSource metadata, String clusterId) {
        this.serials = serials;
        this.metadata = metadata;
        this.clusterHash = (long) clusterId.hashCode() << Integer.SIZE;
    }

    @Override
    public void next(LongConsumer onId, Consumer<Failure> onFailure) {
        serials.next(serial -> onId.accept(id(serial)), onFailure);
    }

    @Override
    public boolean isIssued(long id) {
        if (id >= FIRST_CHECKED_ID) {
            long serial = (id - FIRST_CHECKED_ID) >> CHECKSUM_BITS;
            return serial > 0 && serial < MAX_SERIAL && id == id(serial);
        }
        // At level 1 an older broker may have issued the id a moment ago. An image at a higher level includes all
        // allocations of older brokers.
        MetadataImage image = metadata.image();
        return id > 0 && (image.featureLevel() == FeatureLevel.BASELINE || id < image.plainProducerIdLimit());
    }

    /** Returns whether the id was allocated before the latest forced recovery that the image knows. */
    public static boolean predatesRecovery(long id, MetadataImage image) {
        long serial = id >= FIRST_CHECKED_ID ? (id - FIRST_CHECKED_ID) >> CHECKSUM_BITS : id;
        // A recovery raises the limit to the first serial number that follows it.
        return !image.fenced().isEmpty() && serial < image.plainProducerIdLimit();
    }

    private long id(long serial) {
        long checksum = ((serial + clusterHash) * MULTIPLIER) >>> (Long.SIZE - CHECKSUM_BITS);
        return FIRST_CHECKED_ID + (serial << CHECKSUM_BITS) + checksum;
    }
}

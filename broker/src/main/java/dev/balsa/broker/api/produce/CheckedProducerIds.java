package dev.balsa.broker.api.produce;

import dev.balsa.broker.metadata.MetadataImage;
import java.util.concurrent.CompletableFuture;

/**
 * Issues producer ids that carry a checksum, so that any broker recognizes them without asking the controller, however
 * far its metadata lags. A made-up id must be rejected: the producer that later receives it would have its batches
 * dropped as duplicates. The checksum catches mistakes; it is no authentication.
 *
 * <p>An id is 2^52 + serial number * 2^12 + checksum, which a JavaScript number holds exactly.
 */
public final class CheckedProducerIds implements ProducerIds {
    private static final long FIRST_ID = 1L << 52;
    private static final int CHECKSUM_BITS = 12;
    /** Far beyond what the controller allocates, including the gaps that recoveries leave. */
    private static final long MAX_SERIAL = 1L << 46;
    /** 2^64 divided by the golden ratio, for multiplicative hashing. */
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final ProducerIds serials;
    private final long clusterHash;

    /** @param serials allocates numbers that are unique in the cluster */
    public CheckedProducerIds(ProducerIds serials, String clusterId) {
        this.serials = serials;
        this.clusterHash = (long) clusterId.hashCode() << Integer.SIZE;
    }

    @Override
    public CompletableFuture<Long> next() {
        return serials.next().thenApply(this::id);
    }

    @Override
    public CompletableFuture<Long> next(String owner) {
        return serials.next(owner).thenApply(this::id);
    }

    @Override
    public boolean isIssued(long id) {
        long serial = serial(id);
        return serial > 0 && serial < MAX_SERIAL && id == id(serial);
    }

    /** Returns whether the id was allocated before the latest forced recovery that the image knows. */
    public static boolean predatesRecovery(long id, MetadataImage image) {
        return !image.fenced().isEmpty() && serial(id) < image.recoveredProducerId();
    }

    private static long serial(long id) {
        return (id - FIRST_ID) >> CHECKSUM_BITS;
    }

    private long id(long serial) {
        long checksum = ((serial + clusterHash) * MULTIPLIER) >>> (Long.SIZE - CHECKSUM_BITS);
        return FIRST_ID + (serial << CHECKSUM_BITS) + checksum;
    }
}

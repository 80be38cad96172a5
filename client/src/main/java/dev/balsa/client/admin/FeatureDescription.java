package dev.balsa.client.admin;

import java.util.List;

/**
 * The cluster's feature level, which decides the disk and peer formats that brokers use.
 *
 * @param brokers ordered by id
 */
public record FeatureDescription(int level, List<SupportedLevels> brokers) {
    public FeatureDescription {
        brokers = List.copyOf(brokers);
    }

    /** The levels that a broker supported when it last registered, both bounds inclusive. */
    public record SupportedLevels(int broker, int min, int max) {}
}

package dev.balsa.broker.config;

/**
 * How a consumer group with members may change its protocol. An upgrade leads from Kafka's classic protocol to
 * server-side assignment, and a downgrade leads back.
 */
public enum MigrationPolicy {
    BIDIRECTIONAL,
    UPGRADE,
    DOWNGRADE,
    DISABLED;

    public boolean allowsUpgrade() {
        return this == BIDIRECTIONAL || this == UPGRADE;
    }

    public boolean allowsDowngrade() {
        return this == BIDIRECTIONAL || this == DOWNGRADE;
    }
}

package dev.balsa.broker.controller;

import dev.balsa.broker.config.OptionCatalog;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.security.access.ScramUser;
import java.util.List;
import java.util.Optional;

/**
 * Defaults and limits that the controller applies.
 *
 * @param defaultReplicationFactor 0 means 3, or the number of brokers if that is lower
 * @param maxPartitionsPerTopic bounds the size of one metadata log entry
 * @param maxPartitions cluster-wide; bounds the size of the image
 * @param producerIdBlock producer ids per allocation
 * @param growsInternalTopics internal topics gain replicas as brokers join, up to {@link
 *     #RECOMMENDED_REPLICATION_FACTOR}
 * @param hasObjectStore whether this node has one, and so allows tiered topics
 * @param firstAdministrator created once, with ACLs that allow everything
 * @param featureLevels the levels that this node supports
 * @param options the options of brokers and groups that can be set
 */
public record ControllerSettings(
        int defaultPartitions,
        int defaultReplicationFactor,
        int maxPartitionsPerTopic,
        int maxPartitions,
        int producerIdBlock,
        boolean growsInternalTopics,
        boolean hasObjectStore,
        Optional<ScramUser> firstAdministrator,
        FeatureRange featureLevels,
        OptionCatalog options) {
    /** The smallest replication factor that survives the loss of a broker. */
    public static final int RECOMMENDED_REPLICATION_FACTOR = 3;

    /** More copies than this only make writes slower. */
    public static final int MAX_REPLICATION_FACTOR = 7;

    public static final ControllerSettings DEFAULT = new ControllerSettings(
            /* defaultPartitions= */ 1,
            /* defaultReplicationFactor= */ 0,
            /* maxPartitionsPerTopic= */ 10_000,
            /* maxPartitions= */ 20_000,
            /* producerIdBlock= */ 1_000,
            /* growsInternalTopics= */ true,
            /* hasObjectStore= */ true,
            /* firstAdministrator= */ Optional.empty(),
            FeatureRange.SUPPORTED,
            new OptionCatalog(/* ofFeatures= */ List.of()));
}

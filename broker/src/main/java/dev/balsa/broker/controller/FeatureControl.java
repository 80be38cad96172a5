package dev.balsa.broker.controller;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecords;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.MetadataRecord;
import java.util.List;

/** Keeps the feature level within the range that every broker supports. */
final class FeatureControl {
    private FeatureControl() {}

    /**
     * Checks that the broker supports the cluster's level.
     *
     * @param supported the controller's own range
     * @return the record that sets the initial level if this is the cluster's first registration, otherwise nothing
     */
    static List<MetadataRecord> admit(MetadataImage image, BrokerRegistration broker, FeatureRange supported)
            throws FailureException {
        int level = image.featureLevel();
        if (image.brokers().isEmpty()) {
            level = Math.max(level, Math.clamp(broker.features().max(), supported.min(), supported.max()));
        }

        if (!broker.features().contains(level)) {
            throw invalid("the cluster is at feature level " + level + ", but broker " + broker.id() + " supports "
                    + broker.features() + "; run the same version of Balsa as on the other brokers");
        }
        return level == image.featureLevel() ? List.of() : List.of(MetadataRecords.featureLevelRaised(level));
    }

    /** @param supported the controller's own range */
    static CommandDecision raise(MetadataImage image, int level, FeatureRange supported) throws FailureException {
        if (level < image.featureLevel()) {
            throw invalid("the cluster is at feature level " + image.featureLevel() + ", which cannot be lowered to "
                    + level);
        }
        if (level > supported.max()) {
            throw invalid("the controller supports feature levels " + supported + ", not " + level
                    + "; upgrade every broker first");
        }
        List<Integer> outdated = image.brokers().values().stream()
                .filter(broker ->
                        !broker.features().contains(level) && !image.fenced().contains(broker.replicaId()))
                .map(BrokerRegistration::id)
                .toList();
        if (!outdated.isEmpty()) {
            throw invalid("brokers " + outdated + " do not support feature level " + level
                    + "; restart them with the new version first");
        }
        return new CommandDecision(
                level == image.featureLevel() ? List.of() : List.of(MetadataRecords.featureLevelRaised(level)),
                new CommandResult.ClusterChanged());
    }

    private static FailureException invalid(String message) {
        return new FailureException(ErrorReason.INVALID_CONFIG, message);
    }
}

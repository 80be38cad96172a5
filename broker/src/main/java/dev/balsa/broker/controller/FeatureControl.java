package dev.balsa.broker.controller;

import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.FeatureLevel;
import dev.balsa.broker.metadata.FeatureRange;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataRecord;
import dev.balsa.broker.metadata.MetadataRecord.FeatureLevelRaised;
import dev.balsa.common.error.ErrorReason;
import java.util.List;

/**
 * Keeps the feature level within the range that every broker supports, and new record kinds out of the log until it is
 * raised.
 */
final class FeatureControl {
    private FeatureControl() {}

    /**
     * Checks that the broker supports the cluster's level.
     *
     * @return the record that sets the initial level if this is the cluster's first registration, otherwise nothing
     */
    static List<MetadataRecord> admit(MetadataImage image, BrokerRegistration broker) throws FailureException {
        if (!broker.features().contains(image.featureLevel())) {
            throw invalid("the cluster is at feature level " + image.featureLevel() + ", but broker " + broker.id()
                    + " supports " + broker.features() + "; run the same version of Balsa as on the other brokers");
        }
        int initial = Math.min(broker.features().max(), FeatureLevel.LATEST);
        return image.brokers().isEmpty() && initial > image.featureLevel()
                ? List.of(new FeatureLevelRaised(initial))
                : List.of();
    }

    static CommandDecision raise(MetadataImage image, int level) throws FailureException {
        if (level < image.featureLevel()) {
            throw invalid("the cluster is at feature level " + image.featureLevel() + ", which cannot be lowered to "
                    + level);
        }
        if (level > FeatureLevel.LATEST) {
            throw invalid("the controller supports feature levels " + FeatureRange.SUPPORTED + ", not " + level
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
                level == image.featureLevel() ? List.of() : List.of(new FeatureLevelRaised(level)),
                new CommandResult.ClusterChanged());
    }

    /** Rejects records that a broker at the cluster's level may be unable to read. */
    static void checkEnabled(MetadataImage image, List<MetadataRecord> records) throws FailureException {
        int level = image.featureLevel();
        for (MetadataRecord record : records) {
            if (record instanceof FeatureLevelRaised raised) {
                level = Math.max(level, raised.level());
            } else {
                checkLevel("this request", record.featureLevel(), level);
            }
        }
    }

    static void checkLevel(String subject, int needed, int current) throws FailureException {
        if (needed > current) {
            throw Failure.of(
                            ErrorReason.UNSUPPORTED_VERSION,
                            subject + " needs feature level " + needed + ", but the cluster is at " + current
                                    + "; upgrade every broker and run `balsa cluster features --upgrade`")
                    .toException();
        }
    }

    private static FailureException invalid(String message) {
        return Failure.of(ErrorReason.INVALID_CONFIG, message).toException();
    }
}

package dev.balsa.kafka.cluster;

import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.security.access.AclOperation;
import dev.balsa.broker.security.access.Resource;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesRequestData.FeatureUpdateKey;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData.UpdatableFeatureResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Kafka's features (KIP-584). The listener supports one level of each, whatever Balsa's own feature level is. */
public final class KafkaFeatures {
    /**
     * Clients choose KIP-848 groups and KIP-890 transactions by these. Management tools infer the Kafka release, and so
     * the calls that they may use, from {@code metadata.version}; level 33 is 4.4-IV2.
     */
    static final Map<String, Short> LEVELS = Map.of(
            "group.version",
            (short) 1,
            "share.version",
            (short) 2,
            "transaction.version",
            (short) 2,
            "metadata.version",
            (short) 33);

    private KafkaFeatures() {}

    public static ApiHandler<?> api() {
        return ApiHandler.of(ApiKeys.UPDATE_FEATURES, 0, 2, UpdateFeaturesRequestData.class, KafkaFeatures::update)
                .withNote(
                        "Accepts only the current levels. Balsa's own level is raised with `balsa cluster features`.");
    }

    private static CompletableFuture<UpdateFeaturesResponseData> update(
            KafkaRequest request, UpdateFeaturesRequestData body) throws FailureException {
        request.api().access().of(request).require(AclOperation.ALTER, Resource.CLUSTER);
        var response = new UpdateFeaturesResponseData().setErrorMessage(null);
        for (FeatureUpdateKey update : body.featureUpdates()) {
            short level = LEVELS.getOrDefault(update.feature(), (short) 0);
            if (update.maxVersionLevel() != level) {
                throw Errors.INVALID_UPDATE_VERSION.exception("the only supported level of "
                        + TopicName.quoted(update.feature()) + " is " + level
                        + "; to finish an upgrade of Balsa, run `balsa cluster features --upgrade`");
            }
            response.results()
                    .add(new UpdatableFeatureResult()
                            .setFeature(update.feature())
                            .setErrorMessage(null));
        }
        return CompletableFuture.completedFuture(response);
    }
}

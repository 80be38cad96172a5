package dev.balsa.kafka.cluster;

import dev.balsa.broker.api.BrokerIdentity;
import dev.balsa.kafka.protocol.ApiHandler;
import dev.balsa.kafka.protocol.ClientSoftware;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.ApiVersionsResponseData.SupportedFeatureKey;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Tells clients which APIs, versions and features the listener has. */
public final class ApiVersionsHandler {
    private static final int MAX_VERSION = 5;

    private final List<ApiHandler<?>> others;

    private ApiVersionsHandler(List<ApiHandler<?>> others) {
        this.others = List.copyOf(others);
    }

    public static ApiHandler<?> advertising(List<ApiHandler<?>> others) {
        return ApiHandler.of(
                        ApiKeys.API_VERSIONS,
                        0,
                        MAX_VERSION,
                        ApiVersionsRequestData.class,
                        new ApiVersionsHandler(others)::handle)
                .withNote(
                        "Reports `transaction.version` 2, `group.version` 1, `share.version` 2 and `metadata.version` 4.4-IV2.");
    }

    private CompletableFuture<ApiVersionsResponseData> handle(KafkaRequest request, ApiVersionsRequestData body) {
        BrokerIdentity self = request.api().identity();
        if ((body.clusterId() != null && !body.clusterId().equals(self.clusterId()))
                || (body.nodeId() >= 0 && body.nodeId() != self.brokerId())) {
            throw Errors.REBOOTSTRAP_REQUIRED.exception();
        }
        ClientSoftware.of(request.connection().orElseThrow()).setName(body.clientSoftwareName());
        var response = new ApiVersionsResponseData().setFinalizedFeaturesEpoch(0);
        response.apiKeys().add(range(ApiKeys.API_VERSIONS, 0, MAX_VERSION));
        for (ApiHandler<?> api : others) {
            // Older librdkafka versions compress only if Produce 0 is advertised. Kafka does the same.
            response.apiKeys()
                    .add(range(api.key(), api.key() == ApiKeys.PRODUCE ? 0 : api.minVersion(), api.maxVersion()));
        }
        response.apiKeys().sort(Comparator.comparingInt(ApiVersion::apiKey));
        new TreeMap<>(KafkaFeatures.LEVELS).forEach((name, level) -> {
            response.supportedFeatures()
                    .add(new SupportedFeatureKey()
                            .setName(name)
                            .setMinVersion(level)
                            .setMaxVersion(level));
            response.finalizedFeatures()
                    .add(new FinalizedFeatureKey()
                            .setName(name)
                            .setMinVersionLevel(level)
                            .setMaxVersionLevel(level));
        });
        return CompletableFuture.completedFuture(response);
    }

    private static ApiVersion range(ApiKeys key, int minVersion, int maxVersion) {
        return new ApiVersion()
                .setApiKey(key.id)
                .setMinVersion((short) minVersion)
                .setMaxVersion((short) maxVersion);
    }
}

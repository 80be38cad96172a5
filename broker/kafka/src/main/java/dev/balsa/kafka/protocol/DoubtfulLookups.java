package dev.balsa.kafka.protocol;

import dev.balsa.broker.api.admin.MetadataApi;
import java.util.EnumSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Sends a client away from a broker that has lost most of its peers. Kafka clients ask the broker that they are
 * connected to for as long as it responds, and no error makes them ask another. So a connection gets one response that
 * may be outdated, from which a new client learns the other brokers, and is closed if it asks again.
 */
public final class DoubtfulLookups {
    private final Set<ApiKeys> served = EnumSet.noneOf(ApiKeys.class);

    private DoubtfulLookups() {}

    /**
     * Notes a response that names leaders or coordinators. Thread-safe.
     *
     * @param brokerIds the brokers that it names, with -1 for each one that is unknown
     */
    public static void onResponse(KafkaRequest request, ApiKeys key, IntStream brokerIds) {
        MetadataApi metadata = request.api().metadata();
        if (metadata.isCutOff() && !brokerIds.allMatch(metadata::isConnected)) {
            request.connection()
                    .ifPresent(connection -> connection.loop().execute(() -> {
                        if (!connection
                                .state(DoubtfulLookups.class, DoubtfulLookups::new)
                                .served
                                .add(key)) {
                            connection.close(
                                    "this broker reaches no majority of the nodes, and another may know the leaders");
                        }
                    }));
        }
    }
}

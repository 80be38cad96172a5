package dev.balsa.kafka.protocol;

import dev.balsa.broker.api.admin.MetadataApi;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Sends a client away from a broker that has lost most of its peers. Kafka clients ask the broker that they are
 * connected to for as long as it responds, and no error makes them ask another. So a connection gets responses that
 * may be outdated for a moment, from which a new client learns the other brokers, and is closed if it asks again later.
 */
public final class DoubtfulLookups {
    /** librdkafka asks twice at once, and reports all brokers as down if it has not yet read the first response. */
    private static final long GRACE_MS = 500;

    private final Set<ApiKeys> expired = EnumSet.noneOf(ApiKeys.class);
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
                    .ifPresent(connection -> connection
                            .loop()
                            .execute(() -> connection
                                    .state(DoubtfulLookups.class, DoubtfulLookups::new)
                                    .onLookup(connection, key)));
        }
    }

    private void onLookup(KafkaConnection connection, ApiKeys key) {
        if (expired.contains(key)) {
            connection.close("this broker reaches no majority of the nodes, and another may know the leaders");
        } else if (served.add(key)) {
            Runnable expire = () -> expired.add(key);
            var _ = connection.loop().schedule(expire, GRACE_MS, TimeUnit.MILLISECONDS);
        }
    }
}

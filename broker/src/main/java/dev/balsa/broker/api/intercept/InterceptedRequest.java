package dev.balsa.broker.api.intercept;

import java.util.List;

/**
 * A client request, in terms that both listeners share. Text is empty where it does not apply.
 *
 * @param id unique until the broker restarts
 * @param isKafka whether it arrived on the Kafka listener
 * @param software the library that a Kafka client has named in ApiVersions (KIP-511)
 * @param topics for a metadata request, empty if it asks for all
 * @param acks of a produce request: 0, 1, or -1 for all
 */
public record InterceptedRequest(
        long id,
        Operation operation,
        boolean isKafka,
        String clientId,
        String software,
        List<String> topics,
        String group,
        String transactionalId,
        int acks) {
    /** The kinds of request that are intercepted. */
    public enum Operation {
        PRODUCE,
        FETCH,
        COMMIT,
        HEARTBEAT,
        JOIN,
        END_TRANSACTION,
        METADATA,
        RECEIVE,
        /** Ends locks of a queue. A request that only renews them is not intercepted. */
        ACKNOWLEDGE
    }
}

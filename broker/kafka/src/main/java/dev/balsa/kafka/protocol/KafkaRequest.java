package dev.balsa.kafka.protocol;

import dev.balsa.broker.api.RequestContext;
import dev.balsa.broker.frontend.BrokerApi;
import java.util.Optional;

/** The context of one Kafka request. It has no deadline, and is cancelled when its client disconnects. */
public interface KafkaRequest extends RequestContext {
    short version();

    BrokerApi api();

    /** Empty if another broker has relayed the request. */
    Optional<KafkaConnection> connection();

    default KafkaCluster cluster() {
        return new KafkaCluster(api().metadata(), listener());
    }
}

package dev.balsa.kafka;

import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.kafka.network.KafkaServer;
import java.io.IOException;

/** Binds {@code kafka.listener}. */
public final class KafkaListener implements ListenerExtension {
    @Override
    public Bound bind(ListenerDependencies dependencies) throws IOException {
        return new KafkaServer(dependencies, Apis::table);
    }
}

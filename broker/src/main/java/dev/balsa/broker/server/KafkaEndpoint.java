package dev.balsa.broker.server;

import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.common.net.Endpoint;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The broker's optional Kafka listener.
 *
 * @param endpoint the advertised address, with the bound port
 */
record KafkaEndpoint(ListenerExtension.@Nullable Bound listener, Optional<Endpoint> endpoint) implements AutoCloseable {
    /** Binds the listener if it is configured, and registers it to be closed with the broker. */
    static KafkaEndpoint open(
            BrokerContext context, ApplicationLayer layer, BrokerSecurity security, ConnectionBudget connections)
            throws IOException {
        BrokerSettings settings = context.settings();
        Endpoint address = settings.kafkaListener().orElse(null);
        if (address == null) {
            return new KafkaEndpoint(null, Optional.empty());
        }
        var dependencies = new ListenerDependencies(
                layer.api(), security, layer.memory(), layer.observer(), connections, context.faults()::isPaused);
        ListenerExtension.Bound bound =
                context.resources().add("Kafka listener", context.network().kafkaListener(address, dependencies));
        return new KafkaEndpoint(bound, Optional.of(settings.advertisedKafkaListener(bound.port())));
    }

    @Override
    public void close() {
        if (listener != null) {
            listener.close();
        }
    }
}

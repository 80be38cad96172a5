package dev.balsa.broker.server;

import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.http.listener.ListenerDependencies;
import dev.balsa.broker.http.listener.ListenerExtension;
import dev.balsa.broker.security.BrokerSecurity;
import dev.balsa.common.net.Endpoint;
import java.io.IOException;
import java.util.Optional;
import java.util.ServiceLoader;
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
        ListenerExtension extension =
                ServiceLoader.load(ListenerExtension.class).findFirst().orElse(null);
        if (extension == null || !(context.network() instanceof NettyNetwork network)) {
            throw new IOException("kafka.listener is set, but the Kafka listener is not installed; add the balsa-kafka"
                    + " jar to this broker's class path, or remove the option");
        }
        var dependencies = new ListenerDependencies(
                GrpcServers.address(address),
                layer.api(),
                security,
                layer.memory(),
                layer.observer(),
                network.loops(),
                connections,
                context.faults()::isPaused);
        try {
            ListenerExtension.Bound bound = context.resources().add("Kafka listener", extension.bind(dependencies));
            return new KafkaEndpoint(bound, Optional.of(settings.advertisedKafkaListener(bound.port())));
        } catch (IOException e) {
            throw new IOException(
                    "cannot listen on kafka.listener=" + address + ": " + e.getMessage()
                            + "; stop the process that uses this address, or choose another one",
                    e);
        }
    }

    @Override
    public void close() {
        if (listener != null) {
            listener.close();
        }
    }
}

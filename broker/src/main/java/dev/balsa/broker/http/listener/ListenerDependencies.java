package dev.balsa.broker.http.listener;

import dev.balsa.broker.api.RequestObserver;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.api.memory.ConnectionBudget;
import dev.balsa.broker.config.ListenerConfig;
import dev.balsa.broker.frontend.BrokerApi;
import dev.balsa.broker.security.ListenerSecurity;
import java.util.function.BooleanSupplier;

/**
 * The parts of a broker that a {@link ListenerExtension} uses.
 *
 * @param memory shared with the other listeners, as is {@code connections}
 * @param isPaused whether an injected fault forbids starting requests
 */
public record ListenerDependencies(
        ListenerConfig config,
        BrokerApi api,
        ListenerSecurity security,
        ClientMemory memory,
        RequestObserver observer,
        ConnectionBudget.Listener connections,
        BooleanSupplier isPaused) {}

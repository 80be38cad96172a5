package dev.balsa.broker.server;

import dev.balsa.broker.cluster.health.HealthCheck;
import dev.balsa.broker.cluster.health.ObjectStoreHealth;
import dev.balsa.broker.limit.LimitSource;
import dev.balsa.broker.metric.MetricSource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;

/**
 * The health checks, limits and metrics that the components of a broker have registered. All of them register before
 * the listeners start, so that no report is incomplete. The lists are thread-safe.
 */
final class Monitors {
    final List<HealthCheck> healthChecks = new CopyOnWriteArrayList<>();
    final List<ObjectStoreHealth.User> storeUsers = new CopyOnWriteArrayList<>();
    final List<LimitSource> limits = new CopyOnWriteArrayList<>();

    /** Whether a component has held requests back in the last second, for lack of capacity. Polled every second. */
    final List<BooleanSupplier> overloadSignals = new CopyOnWriteArrayList<>();
    /** Used only if the HTTP listener is enabled. */
    final List<MetricSource> metrics = new CopyOnWriteArrayList<>();
}

package dev.balsa.broker.http.metrics;

import dev.balsa.broker.api.memory.ByteBudget;
import dev.balsa.broker.api.memory.ClientMemory;
import dev.balsa.broker.metric.Metric;
import dev.balsa.broker.metric.MetricSource;
import dev.balsa.broker.metric.Samples;
import java.util.function.IntSupplier;

/** Reports the resources that clients hold. */
public record ClientMetrics(ClientMemory memory, IntSupplier connections) implements MetricSource {
    @Override
    public void collect(Samples samples) {
        samples.add(Metric.CLIENT_CONNECTIONS, connections.getAsInt());
        collect(samples, "produce", memory.produce());
        collect(samples, "responses", memory.responses());
        collect(samples, "requests", memory.requests());
    }

    private static void collect(Samples samples, String name, ByteBudget budget) {
        samples.add(Metric.CLIENT_MEMORY_USED_BYTES, (double) budget.usedBytes(), name);
        samples.add(Metric.CLIENT_MEMORY_LIMIT_BYTES, (double) budget.limitBytes(), name);
    }
}

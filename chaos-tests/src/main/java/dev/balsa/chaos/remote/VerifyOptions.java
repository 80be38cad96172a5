package dev.balsa.chaos.remote;

import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.workload.LoadKind;
import java.util.Map;
import java.util.Set;

/**
 * Options of a verification run.
 *
 * @param client client options, including {@code bootstrap.servers}
 * @param name the run's name, which prefixes its temporary topics and groups
 * @param seed seed of the fault plan
 * @param sendsPerSecond rate of each sender
 * @param wantsFaults false to inject no faults even if the cluster allows them
 */
public record VerifyOptions(
        Map<String, String> client,
        String name,
        long seed,
        long seconds,
        int partitions,
        int sendsPerSecond,
        Set<LoadKind> loads,
        boolean wantsFaults,
        String replay) {
    private static final long QUIET_SECONDS = 3;
    private static final long MIN_OPERATIONS_PER_SECOND = 20;

    public VerifyOptions {
        client = Map.copyOf(client);
        loads = Set.copyOf(loads);
    }

    String topic() {
        return name;
    }

    String group() {
        return name + "-group";
    }

    long quietMs() {
        return Math.min(QUIET_SECONDS, seconds / 4) * 1_000;
    }

    long faultsMs() {
        return seconds * 1_000 - quietMs();
    }

    HistoryHeader.MinimumActivity floor(int faults) {
        return new HistoryHeader.MinimumActivity(seconds * MIN_OPERATIONS_PER_SECOND, faults);
    }
}

package dev.balsa.bench.network;

import dev.balsa.bench.runner.Await;
import dev.balsa.chaos.net.NetworkLab;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Chooses the brokers for a fault until it has hit one that each client uses. The first is the groups' coordinator.
 * More are needed for a client that works through a single broker, as a worker may. Not thread-safe.
 */
public final class Victims {
    /** Above the share of heartbeats and metadata, and below that of a third of the partitions. */
    private static final double MIN_TRAFFIC_SHARE = 0.15;

    private static final int MAX_VICTIMS = 6;

    private final ClientLab lab;
    private final SteadyLoad load;
    private final List<LoadProcess> spared;
    private int chosen;

    /** A broker, and the clients whose records pass through it. */
    public record Victim(int broker, List<LoadProcess> users) {}

    public Victims(ClientLab lab, SteadyLoad load) {
        this.lab = lab;
        this.load = load;
        this.spared = new ArrayList<>(load.clients());
    }

    public boolean hasNext() {
        return !spared.isEmpty();
    }

    /**
     * Spreads the leaders evenly, and watches the traffic to choose a broker.
     *
     * @throws IllegalStateException if a client makes no progress, or keeps avoiding the chosen brokers
     */
    public Victim next() throws IOException {
        if (++chosen > MAX_VICTIMS) {
            throw new IllegalStateException("the fault did not reach " + spared);
        }
        load.restoreLeaders();
        List<String> stalled = load.catchUp(SteadyLoad.RECOVERY_TIMEOUT);
        if (!stalled.isEmpty()) {
            throw new IllegalStateException("without a fault, " + stalled);
        }
        List<Victim> candidates = watchTraffic();
        Victim victim = chosen == 1
                ? candidates.get(load.coordinator() - 1)
                : Collections.max(candidates, Comparator.comparingLong(this::sparedUsers));
        spared.removeAll(victim.users());
        return victim;
    }

    private long sparedUsers(Victim victim) {
        return victim.users().stream().filter(spared::contains).count();
    }

    private List<Victim> watchTraffic() throws IOException {
        List<NetworkLab.Connection> before = lab.connections();
        Await.pause(Duration.ofSeconds(1));
        List<NetworkLab.Connection> after = lab.connections();
        List<Victim> candidates = lab.network().brokers().stream()
                .map(broker -> new Victim(broker, new ArrayList<>()))
                .toList();
        for (LoadProcess client : load.clients()) {
            long[] bytes = new long[candidates.size()];
            for (NetworkLab.Connection each : after) {
                if (each.host() == client.spec().host()) {
                    bytes[each.broker() - 1] += each.bytes()
                            - before.stream()
                                    .filter(each::isSameAs)
                                    .mapToLong(NetworkLab.Connection::bytes)
                                    .sum();
                }
            }
            for (Victim candidate : candidates) {
                if (bytes[candidate.broker() - 1]
                        > MIN_TRAFFIC_SHARE * Arrays.stream(bytes).sum()) {
                    candidate.users().add(client);
                }
            }
        }
        return candidates;
    }
}

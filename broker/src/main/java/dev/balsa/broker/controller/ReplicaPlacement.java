package dev.balsa.broker.controller;

import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.raft.ReplicaId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Places new partitions deterministically. The broker with the fewest preferred leaderships leads, and those with the
 * fewest replicas follow, from different racks as far as possible. Ties are broken in ring order of broker ids.
 *
 * <p>Brokers that are down get up to a minority of the replicas, if too few are alive or if that spans more racks. The
 * partition is usable immediately, and an outage leaves no lasting weakness in its placement.
 */
final class ReplicaPlacement {
    private static final class Load {
        final BrokerRegistration broker;
        final int position;
        final boolean isDown;
        /** Its data directory was declared lost, so it may never return. */
        final boolean isLost;

        int replicas;
        int preferred;

        Load(BrokerRegistration broker, int position, boolean isDown, boolean isLost) {
            this.broker = broker;
            this.position = position;
            this.isDown = isDown;
            this.isLost = isLost;
        }
    }

    private final List<Load> loads = new ArrayList<>();
    private final Racks racks;

    ReplicaPlacement(MetadataImage image, PlacementCandidates candidates) {
        racks = new Racks(image);
        TreeMap<ReplicaId, Load> byReplica = new TreeMap<>();
        for (BrokerRegistration broker : Stream.concat(candidates.live().stream(), candidates.down().stream())
                .toList()) {
            Load load = new Load(
                    broker,
                    loads.size(),
                    candidates.down().contains(broker),
                    image.fenced().contains(broker.replicaId()));
            loads.add(load);
            byReplica.put(broker.replicaId(), load);
        }
        for (PartitionAssignment assignment : image.partitions().values()) {
            List<ReplicaId> replicas = assignment.partition().replicas();
            for (int i = 0; i < replicas.size(); i++) {
                Load load = byReplica.get(replicas.get(i));
                if (load != null) {
                    load.replicas++;
                    load.preferred += i == 0 ? 1 : 0;
                }
            }
        }
    }

    /**
     * Returns the next partition's replicas, preferred leader first, and adds them to the brokers' load.
     *
     * @param replicationFactor one that {@link PlacementCandidates#select} accepts
     */
    List<ReplicaId> next(int replicationFactor) {
        Load leader = loads.stream()
                .filter(load -> !load.isDown)
                .min(Comparator.<Load>comparingInt(load -> load.preferred)
                        .thenComparingInt(load -> load.replicas)
                        .thenComparingInt(load -> load.position))
                .orElseThrow();
        Comparator<Load> followersFirst = Comparator.<Load>comparingInt(load -> load.replicas)
                .thenComparingInt(load -> Math.floorMod(load.position - leader.position, loads.size()));
        List<Load> chosen = new ArrayList<>();
        List<Load> down = new ArrayList<>();
        List<Integer> taken = new ArrayList<>(List.of(leader.broker.id()));
        while (taken.size() < replicationFactor) {
            boolean allowsDown = down.size() < Racks.minority(replicationFactor);
            Load follower = loads.stream()
                    .filter(load -> !taken.contains(load.broker.id()) && (allowsDown || !load.isDown))
                    .min(Comparator.<Load, Boolean>comparing(load -> load.isLost)
                            .thenComparingInt(load -> racks.neighbors(load.broker.id(), taken))
                            .thenComparing(load -> load.isDown)
                            .thenComparing(followersFirst))
                    .orElseThrow();
            (follower.isDown ? down : chosen).add(follower);
            taken.add(follower.broker.id());
        }
        // Followers take over in this order, so rotating spreads a failed broker's leaderships.
        Collections.rotate(chosen, leader.preferred);
        chosen.addFirst(leader);
        chosen.addAll(down);
        leader.preferred++;
        chosen.forEach(load -> load.replicas++);
        return chosen.stream().map(load -> load.broker.replicaId()).toList();
    }
}

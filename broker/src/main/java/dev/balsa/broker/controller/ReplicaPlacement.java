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

/**
 * Places new partitions deterministically. The broker with the fewest preferred leaderships leads, and those with the
 * fewest replicas follow, from different racks as far as possible. Ties are broken in ring order of broker ids.
 */
final class ReplicaPlacement {
    private static final class Load {
        final BrokerRegistration broker;
        final int position;
        int replicas;
        int preferred;

        Load(BrokerRegistration broker, int position) {
            this.broker = broker;
            this.position = position;
        }
    }

    private final List<Load> loads = new ArrayList<>();
    private final Racks racks;

    /** @param candidates brokers that may take replicas, ordered by id */
    ReplicaPlacement(MetadataImage image, List<BrokerRegistration> candidates) {
        racks = new Racks(image);
        TreeMap<ReplicaId, Load> byReplica = new TreeMap<>();
        for (BrokerRegistration broker : candidates) {
            Load load = new Load(broker, loads.size());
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
     * @param replicationFactor at most the number of candidates
     */
    List<ReplicaId> next(int replicationFactor) {
        Load leader = loads.stream()
                .min(Comparator.<Load>comparingInt(load -> load.preferred)
                        .thenComparingInt(load -> load.replicas)
                        .thenComparingInt(load -> load.position))
                .orElseThrow();
        Comparator<Load> followersFirst = Comparator.<Load>comparingInt(load -> load.replicas)
                .thenComparingInt(load -> Math.floorMod(load.position - leader.position, loads.size()));
        List<Load> chosen = new ArrayList<>();
        List<Integer> taken = new ArrayList<>(List.of(leader.broker.id()));
        while (taken.size() < replicationFactor) {
            Load follower = loads.stream()
                    .filter(load -> !taken.contains(load.broker.id()))
                    .min(Comparator.<Load>comparingInt(load -> racks.neighbors(load.broker.id(), taken))
                            .thenComparing(followersFirst))
                    .orElseThrow();
            chosen.add(follower);
            taken.add(follower.broker.id());
        }
        // Followers take over in this order, so rotating spreads a failed broker's leaderships.
        Collections.rotate(chosen, leader.preferred);
        chosen.addFirst(leader);
        leader.preferred++;
        chosen.forEach(load -> load.replicas++);
        return chosen.stream().map(load -> load.broker.replicaId()).toList();
    }
}

package dev.balsa.broker.api;

import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.transaction.MarkerSender;
import dev.balsa.broker.error.LeaderAddress;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.transaction.TransactionParticipant;
import dev.balsa.raft.GroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Routes transaction markers to the leaders of their participants, with one request per broker. Thread-safe. */
public final class MarkerRouter implements MarkerSender {
    /** Short, because a leader that is cut off does not respond, and its successor is elected within that time. */
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final int MAX_MARKERS_PER_REQUEST = 4_096;

    private record Remote(Delivery delivery, CompletableFuture<Void> result) {}

    private final int brokerId;
    private final MetadataSource metadata;
    private final KnownLeaders leaders;
    private final Replicas replicas;
    private final Coordinators groups;
    private final TransactionPeers peers;

    public MarkerRouter(
            int brokerId,
            MetadataSource metadata,
            KnownLeaders leaders,
            Replicas replicas,
            Coordinators groups,
            TransactionPeers peers) {
        this.brokerId = brokerId;
        this.metadata = metadata;
        this.leaders = leaders;
        this.replicas = replicas;
        this.groups = groups;
        this.peers = peers;
    }

    @Override
    public List<CompletableFuture<Void>> send(List<Delivery> deliveries) {
        MetadataImage image = metadata.image();
        List<CompletableFuture<Void>> results = new ArrayList<>(deliveries.size());
        SortedMap<Integer, List<Remote>> byLeader = new TreeMap<>();
        for (Delivery delivery : deliveries) {
            GroupId participant = delivery.participant();
            LeaderAddress leader = leaders.leader(participant);
            if (isDeleted(image, participant)) {
                results.add(CompletableFuture.completedFuture(null));
            } else if (!leader.isKnown() || leader.leaderId() == brokerId) {
                results.add(writeLocally(delivery));
            } else {
                Remote remote = new Remote(delivery, new CompletableFuture<>());
                byLeader.computeIfAbsent(leader.leaderId(), _ -> new ArrayList<>())
                        .add(remote);
                results.add(remote.result());
            }
        }
        byLeader.forEach((leaderId, remotes) -> {
            for (int from = 0; from < remotes.size(); from += MAX_MARKERS_PER_REQUEST) {
                forward(leaderId, remotes.subList(from, Math.min(remotes.size(), from + MAX_MARKERS_PER_REQUEST)));
            }
        });
        return results;
    }

    /** Group ids are allocated in order and never reused, so even stale metadata cannot mistake a new group. */
    static boolean isDeleted(MetadataImage image, GroupId group) {
        return group.value() < image.nextGroupId() && image.partition(group) == null;
    }

    private void forward(int leaderId, List<Remote> remotes) {
        List<Delivery> deliveries = remotes.stream().map(Remote::delivery).toList();
        var _ = peers.writeMarkers(leaderId, deliveries, TIMEOUT_NANOS).whenComplete((errors, thrown) -> {
            for (int i = 0; i < remotes.size(); i++) {
                CompletableFuture<Void> result = remotes.get(i).result();
                if (errors == null) {
                    result.completeExceptionally(Futures.cause(thrown));
                } else if (errors.get(i).isPresent()) {
                    result.completeExceptionally(errors.get(i).get().toException());
                } else {
                    result.complete(null);
                }
            }
        });
    }

    /** Writes a marker if this broker leads its participant. The future completes once it is committed. */
    public CompletableFuture<Void> writeLocally(Delivery delivery) {
        TransactionParticipant participant = replicas.find(delivery.participant());
        if (participant == null) {
            participant = groups.find(delivery.participant());
        }
        return participant == null
                ? Futures.failed(
                        Failures.noLeader("broker " + brokerId + " has no replica of " + delivery.participant()))
                : participant.writeMarker(delivery.marker());
    }
}

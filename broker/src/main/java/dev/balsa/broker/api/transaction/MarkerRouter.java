package dev.balsa.broker.api.transaction;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.routing.KnownLeaders;
import dev.balsa.broker.coordinator.group.host.Coordinators;
import dev.balsa.broker.coordinator.transaction.MarkerSender;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.Futures;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.broker.metadata.TransactionParticipant;
import dev.balsa.broker.partition.Replicas;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.proto.internal.v1.MarkerResult;
import dev.balsa.proto.internal.v1.MarkerWrite;
import dev.balsa.proto.internal.v1.TransactionPeerServiceGrpc;
import dev.balsa.proto.internal.v1.WriteMarkersRequest;
import dev.balsa.proto.internal.v1.WriteMarkersResponse;
import dev.balsa.proto.v1.Delivery;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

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
    private final PeerCalls peers;

    public MarkerRouter(
            int brokerId,
            MetadataSource metadata,
            KnownLeaders leaders,
            Replicas replicas,
            Coordinators groups,
            PeerCalls peers) {
        this.brokerId = brokerId;
        this.metadata = metadata;
        this.leaders = leaders;
        this.replicas = replicas;
        this.groups = groups;
        this.peers = peers;
    }

    /** Serves the markers of other brokers. */
    public void serve(PeerHandlers handlers) {
        handlers.add(TransactionPeerServiceGrpc.getWriteMarkersMethod(), (_, request) -> {
            List<Delivery> deliveries =
                    request.getMarkersList().stream().map(MarkerRouter::decode).toList();
            List<CompletableFuture<Void>> written =
                    deliveries.stream().map(this::writeLocally).toList();
            return Futures.all(written.stream().map(MarkerRouter::result).toList())
                    .thenApply(results -> WriteMarkersResponse.newBuilder()
                            .addAllResults(results)
                            .build());
        });
    }

    @Override
    public List<CompletableFuture<Void>> send(List<Delivery> deliveries) {
        MetadataImage image = metadata.image();
        List<CompletableFuture<Void>> results = new ArrayList<>(deliveries.size());
        SortedMap<Integer, List<Remote>> byLeader = new TreeMap<>();
        for (Delivery delivery : deliveries) {
            RaftGroupId participant = delivery.participant();
            LeaderAndEpoch leader = leaders.leader(participant);
            if (image.isDeleted(participant)) {
                results.add(CompletableFuture.completedFuture(null));
            } else if (leader.leaderId() == brokerId) {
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
                List<Remote> part = remotes.subList(from, Math.min(remotes.size(), from + MAX_MARKERS_PER_REQUEST));
                finish(part, write(leaderId, part));
            }
        });
        return results;
    }

    /** Returns the error of each marker, if any. Without a known leader, it tries the local replicas. */
    private CompletableFuture<List<Optional<Failure>>> write(int targetId, List<Remote> remotes) {
        List<Delivery> deliveries = remotes.stream().map(Remote::delivery).toList();
        if (targetId != LeaderAndEpoch.UNKNOWN_ID) {
            WriteMarkersRequest.Builder request = WriteMarkersRequest.newBuilder();
            deliveries.forEach(delivery -> request.addMarkers(encode(delivery)));
            return peers.call(
                            targetId,
                            TransactionPeerServiceGrpc.getWriteMarkersMethod(),
                            request.build(),
                            TIMEOUT_NANOS)
                    .thenApply(response -> IntStream.range(0, deliveries.size())
                            .mapToObj(index -> error(response.getResults(index)))
                            .toList());
        }
        return Futures.all(deliveries.stream()
                .map(delivery -> writeLocally(delivery)
                        .handle((_, thrown) -> Optional.ofNullable(thrown).map(Futures::failure)))
                .toList());
    }

    private static void finish(List<Remote> remotes, CompletableFuture<List<Optional<Failure>>> response) {
        var _ = response.whenComplete((errors, thrown) -> {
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
    private CompletableFuture<Void> writeLocally(Delivery delivery) {
        TransactionParticipant participant = replicas.find(delivery.participant());
        if (participant == null) {
            participant = groups.find(delivery.participant());
        }
        return participant == null
                ? Futures.failed(
                        Failures.noLeader("broker " + brokerId + " has no replica of " + delivery.participant()))
                : participant.writeMarker(delivery.marker());
    }

    private static MarkerWrite.Builder encode(Delivery delivery) {
        TransactionMarker marker = delivery.marker();
        return MarkerWrite.newBuilder()
                .setParticipant(delivery.participant().value())
                .setProducerId(marker.producerId())
                .setProducerEpoch(marker.producerEpoch())
                .setTransactionNumber(marker.transactionNumber())
                .setCommit(marker.isCommit())
                .setFencesEpoch(marker.fencesEpoch());
    }

    private static Delivery decode(MarkerWrite message) {
        TransactionMarker marker = new TransactionMarker(
                message.getProducerId(),
                (short) message.getProducerEpoch(),
                message.getTransactionNumber(),
                message.getCommit(),
                message.getFencesEpoch());
        return new Delivery(new RaftGroupId(message.getParticipant()), marker);
    }

    private static CompletableFuture<MarkerResult> result(CompletableFuture<Void> written) {
        return written.handle((_, thrown) -> thrown == null
                ? MarkerResult.getDefaultInstance()
                : MarkerResult.newBuilder()
                        .setError(CommonMessages.toPartitionError(Futures.failure(thrown)))
                        .build());
    }

    private static Optional<Failure> error(MarkerResult result) {
        return result.hasError() ? Optional.of(CommonMessages.toFailure(result.getError())) : Optional.empty();
    }
}

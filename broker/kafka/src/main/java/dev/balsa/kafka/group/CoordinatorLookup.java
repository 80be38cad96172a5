package dev.balsa.kafka.group;

import dev.balsa.broker.api.Failures;
import dev.balsa.broker.api.routing.CoordinatorLocation;
import dev.balsa.broker.error.Futures;
import dev.balsa.kafka.protocol.DoubtfulLookups;
import dev.balsa.kafka.protocol.KafkaErrors;
import dev.balsa.kafka.protocol.KafkaRequest;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;

/** Serves FindCoordinator. */
final class CoordinatorLookup {
    private static final int BATCHED_VERSION = 4;

    private CoordinatorLookup() {}

    static CompletableFuture<FindCoordinatorResponseData> find(KafkaRequest request, FindCoordinatorRequestData body) {
        boolean isBatched = request.version() >= BATCHED_VERSION;
        return Parts.each(
                        isBatched ? body.coordinatorKeys() : List.of(body.key()),
                        key -> locate(request, body.keyType(), key)
                                .thenApply(location -> found(request, key, location)),
                        (key, failure) -> failed(
                                key,
                                failure.reason().isRetriable()
                                        ? Errors.COORDINATOR_NOT_AVAILABLE
                                        : KafkaErrors.of(failure),
                                failure.message()))
                .thenApply(found -> {
                    DoubtfulLookups.onResponse(
                            request, ApiKeys.FIND_COORDINATOR, found.stream().mapToInt(Coordinator::nodeId));
                    return isBatched
                            ? new FindCoordinatorResponseData().setCoordinators(found)
                            : single(found.getFirst());
                });
    }

    private static CompletableFuture<CoordinatorLocation> locate(KafkaRequest request, byte type, String key) {
        if (type == CoordinatorType.GROUP.id()) {
            return request.api().groups().findCoordinator(request, key);
        }
        if (type == CoordinatorType.TRANSACTION.id()) {
            return request.api().transactions().findCoordinator(request, key);
        }
        return Futures.failed(Failures.invalid(
                "there are no coordinators of type " + type + "; ask for that of a group or a transactional id"));
    }

    private static Coordinator found(KafkaRequest request, String key, CoordinatorLocation location) {
        int brokerId = location.leader().leaderId();
        return request.cluster()
                .node(brokerId)
                .map(node -> new Coordinator()
                        .setKey(key)
                        .setNodeId(node.id())
                        .setHost(node.host())
                        .setPort(node.port())
                        .setErrorMessage(null))
                .orElseGet(() -> failed(
                        key,
                        Errors.COORDINATOR_NOT_AVAILABLE,
                        "the coordinator, broker " + brokerId
                                + ", has no Kafka listener; set kafka.listener on every broker"));
    }

    private static Coordinator failed(String key, Errors error, String message) {
        return new Coordinator()
                .setKey(key)
                .setNodeId(-1)
                .setPort(-1)
                .setErrorCode(error.code())
                .setErrorMessage(message);
    }

    private static FindCoordinatorResponseData single(Coordinator coordinator) {
        return new FindCoordinatorResponseData()
                .setErrorCode(coordinator.errorCode())
                .setErrorMessage(coordinator.errorMessage())
                .setNodeId(coordinator.nodeId())
                .setHost(coordinator.host())
                .setPort(coordinator.port());
    }
}

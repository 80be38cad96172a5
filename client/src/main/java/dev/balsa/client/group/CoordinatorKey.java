package dev.balsa.client.group;

import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.FindCoordinatorResponse;
import dev.balsa.proto.v1.FindTransactionCoordinatorRequest;
import dev.balsa.proto.v1.FindTransactionCoordinatorResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.TransactionServiceGrpc;

/** What a coordinator is responsible for. */
public sealed interface CoordinatorKey {
    /** Names the coordinator in error messages. */
    String role();

    /** Names the group or transactional id in the log. */
    String subject();

    /** Asks one broker for the coordinator. */
    void find(UnaryCalls calls, String endpoint, long timeoutMs, UnaryCalls.Receiver<FindCoordinatorResponse> receiver);

    /** A consumer group. */
    record Group(String id) implements CoordinatorKey {
        @Override
        public String role() {
            return "the group's coordinator";
        }

        @Override
        public String subject() {
            return "group " + id;
        }

        @Override
        public void find(
                UnaryCalls calls,
                String endpoint,
                long timeoutMs,
                UnaryCalls.Receiver<FindCoordinatorResponse> receiver) {
            FindCoordinatorRequest request =
                    FindCoordinatorRequest.newBuilder().setGroup(id).build();
            calls.start(endpoint, GroupServiceGrpc.getFindCoordinatorMethod(), request, timeoutMs, receiver);
        }
    }

    /** A transactional id. */
    record Transaction(String id) implements CoordinatorKey {
        @Override
        public String role() {
            return "the transaction coordinator";
        }

        @Override
        public String subject() {
            return "transactional id " + id;
        }

        @Override
        public void find(
                UnaryCalls calls,
                String endpoint,
                long timeoutMs,
                UnaryCalls.Receiver<FindCoordinatorResponse> receiver) {
            FindTransactionCoordinatorRequest request = FindTransactionCoordinatorRequest.newBuilder()
                    .setTransactionalId(id)
                    .build();
            calls.start(
                    endpoint,
                    TransactionServiceGrpc.getFindTransactionCoordinatorMethod(),
                    request,
                    timeoutMs,
                    outcome -> {
                        if (outcome instanceof Outcome.Success<FindTransactionCoordinatorResponse> found) {
                            receiver.onComplete(new Outcome.Success<>(FindCoordinatorResponse.newBuilder()
                                    .setCoordinator(found.value().getCoordinator())
                                    .setClusterId(found.value().getClusterId())
                                    .build()));
                        } else if (outcome instanceof Outcome.Failed<FindTransactionCoordinatorResponse> failed) {
                            receiver.onComplete(new Outcome.Failed<>(failed.failure()));
                        }
                    });
        }
    }
}

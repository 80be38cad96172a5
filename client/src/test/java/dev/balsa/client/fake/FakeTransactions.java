package dev.balsa.client.fake;

import dev.balsa.proto.v1.EndTransactionRequest;
import dev.balsa.proto.v1.EndTransactionResponse;
import dev.balsa.proto.v1.FindTransactionCoordinatorRequest;
import dev.balsa.proto.v1.FindTransactionCoordinatorResponse;
import dev.balsa.proto.v1.InitTransactionsRequest;
import dev.balsa.proto.v1.InitTransactionsResponse;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.Reason;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A transaction coordinator on broker 1 that records outcomes and fails on request. Writes no markers. Thread-safe. */
public final class FakeTransactions extends TransactionServiceGrpc.TransactionServiceImplBase {
    private static final long PRODUCER_ID = 7;

    private final FakeCluster cluster;
    private final List<String> outcomes = new ArrayList<>();
    private final List<String> instanceIds = new ArrayList<>();
    private @Nullable Reason failure;
    private int endAttempts;

    FakeTransactions(FakeCluster cluster) {
        this.cluster = cluster;
    }

    /** Fails InitTransactions and EndTransaction until this is called with null. */
    public synchronized void failWith(@Nullable Reason reason) {
        failure = reason;
    }

    /** Returns the ended transactions, such as {@code COMMIT 0} for a commit in epoch 0. */
    public synchronized List<String> outcomes() {
        return List.copyOf(outcomes);
    }

    public synchronized int endAttempts() {
        return endAttempts;
    }

    /** Returns the instance id of each InitTransactions attempt. */
    public synchronized List<String> instanceIds() {
        return List.copyOf(instanceIds);
    }

    @Override
    public void findTransactionCoordinator(
            FindTransactionCoordinatorRequest request, StreamObserver<FindTransactionCoordinatorResponse> observer) {
        observer.onNext(FindTransactionCoordinatorResponse.newBuilder()
                .setCoordinator(LeaderHint.newBuilder()
                        .setLeaderId(1)
                        .setEndpoint(cluster.endpoint(1))
                        .setLeaderEpoch(1))
                .setClusterId(cluster.clusterId())
                .build());
        observer.onCompleted();
    }

    @Override
    public synchronized void initTransactions(
            InitTransactionsRequest request, StreamObserver<InitTransactionsResponse> observer) {
        instanceIds.add(request.getInstanceId());
        if (failure != null) {
            observer.onError(FakeGroupService.rejection(failure, null));
            return;
        }
        observer.onNext(
                InitTransactionsResponse.newBuilder().setProducerId(PRODUCER_ID).build());
        observer.onCompleted();
    }

    @Override
    public synchronized void endTransaction(
            EndTransactionRequest request, StreamObserver<EndTransactionResponse> observer) {
        endAttempts++;
        if (failure != null) {
            observer.onError(FakeGroupService.rejection(failure, null));
            return;
        }
        int epoch = request.getTransaction().getProducerEpoch();
        outcomes.add(request.getOutcome().name().replace("TRANSACTION_OUTCOME_", "") + " " + epoch);
        observer.onNext(EndTransactionResponse.newBuilder()
                .setProducerId(PRODUCER_ID)
                .setProducerEpoch(epoch + 1)
                .build());
        observer.onCompleted();
    }
}

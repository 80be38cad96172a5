package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.coordinator.Coordinator;
import dev.balsa.broker.coordinator.CoordinatorCapture;
import dev.balsa.broker.coordinator.RecordValues;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.LeaderAndEpoch;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.Rejections;
import dev.balsa.broker.replication.statemachine.StateMachine;
import dev.balsa.broker.replication.statemachine.StateMachineRuntime;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.internal.v1.StoredTransactionalId;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.runtime.RaftGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * This broker's replica of one partition of the transactions topic. Thread-safe and non-blocking. Futures complete on
 * the event loop and fail with {@link dev.balsa.broker.error.FailureException}.
 */
public final class TransactionCoordinator extends Coordinator {
    private static final int REQUEST_BYTES = 512;
    private static final int ELEMENT_BYTES = 32;

    /** The requests for all ids that are not in the heap, or do not exist, have one share of the queue. */
    private static final String UNKNOWN_OWNER = "idle and unknown transactional ids";

    /** A record holds the whole state of an id, so few commands per entry also bound the size of an entry. */
    private static final StateMachineRuntime.Options OPTIONS = new StateMachineRuntime.Options(
            "transaction coordinator",
            /* maxPendingRequests= */ 20_000,
            /* maxCommandsPerEntry= */ 128,
            /* maxEntriesInFlight= */ 4,
            /* isEssential= */ false);

    private final TransactionDependencies dependencies;
    private final StateMachineRuntime<TransactionsState, TransactionCommand, TransactionRecord> runtime;
    private final TransactionDeadlines deadlines = new TransactionDeadlines();
    private final Consumer<TransactionalId.Outcome> onEnded;
    private final Rejections rejections;

    // Event loop only.
    private @Nullable TransactionLeader lastLeader;
    private String lastCutId = "";

    TransactionCoordinator(
            int partition,
            RaftGroup group,
            TransactionDependencies dependencies,
            StoredTransactions store,
            Consumer<TransactionalId.Outcome> onEnded,
            Rejections rejections) {
        super(partition, group, dependencies.leadership(), store);
        this.onEnded = onEnded;
        this.rejections = rejections;
        this.dependencies = dependencies;
        this.runtime = new StateMachineRuntime<>(
                group,
                new Machine(),
                store,
                OPTIONS,
                new StateMachineRuntime.Dependencies(
                        dependencies.worker(),
                        dependencies.retention(),
                        dependencies.targetAssignments().apply(group.id()),
                        dependencies.fatal()));
        deadlines.observe(runtime.state(), dependencies.clock().nanos());
    }

    /** The transactional ids of this replica, which may be stale. */
    public long idCount() {
        return runtime.state().ids().sizes().count();
    }

    @Override
    public long idleBytes() {
        return runtime.state().ids().sizes().idleBytes();
    }

    @Override
    public long activeBytes() {
        return runtime.state().ids().sizes().activeBytes();
    }

    @Override
    public StateMachineRuntime<?, ?, ?> listener() {
        return runtime;
    }

    /**
     * Executes a request. The future completes once a quorum has confirmed the result.
     *
     * @param spareProducerId see {@link TransactionReply.NeedsProducerId}
     * @param deadlineNanos on the broker's monotonic clock
     */
    public CompletableFuture<TransactionReply> submit(
            TransactionRequest request, OptionalLong spareProducerId, long deadlineNanos) {
        int elements = switch (request) {
            case TransactionRequest.Register register -> register.participants().size();
            case TransactionRequest.EndWrite end ->
                Objects.requireNonNullElse(end.baseOffsets(), List.of()).size();
            case TransactionRequest.Import(TransactionalId id) ->
                id.writes().baseOffsets().size();
            default -> 0;
        };
        TransactionCommand command = new TransactionCommand(
                request, ownerOf(request), spareProducerId, REQUEST_BYTES + ELEMENT_BYTES * elements, deadlineNanos);
        command.countRejection(rejections);
        runtime.submit(command);
        return command.reply();
    }

    /** Returns the holder of a request's place in the queue. A partition's leader registers for the id's principal. */
    public String ownerOf(TransactionRequest request) {
        return switch (request) {
            case TransactionRequest.TakeOver takeOver -> takeOver.principal();
            case TransactionRequest.Import _ -> FairShares.ANONYMOUS;
            default -> {
                TransactionalId id = runtime.state().ids().getResident(request.transactionalId());
                yield id == null ? UNKNOWN_OWNER : id.owner().principal();
            }
        };
    }

    /** Reads all ids of this partition, including every change acknowledged before this call. */
    public CompletableFuture<TransactionsState> read(long deadlineNanos) {
        return read(FairShares.ANONYMOUS, deadlineNanos);
    }

    /** @param owner the holder of the read's place in the queue */
    public CompletableFuture<TransactionsState> read(String owner, long deadlineNanos) {
        return runtime.read(owner, state -> state, REQUEST_BYTES, deadlineNanos);
    }

    /**
     * Delays new commit decisions, waits until all participants have the markers of the earlier ones, and captures the
     * ids. Ends any other hold.
     *
     * @param cutId must differ from that of the previous hold, so that a late duplicate cannot hide a gap
     * @param deadlineNanos when the hold ends by itself
     */
    public CompletableFuture<CoordinatorCapture> holdCommits(String cutId, long deadlineNanos) {
        return runtime.read(state -> state, 0, deadlineNanos)
                .thenComposeAsync(_ -> startHold(cutId, deadlineNanos), group::execute);
    }

    private CompletableFuture<CoordinatorCapture> startHold(String cutId, long deadlineNanos) {
        if (!isServing() || cutId.equals(lastCutId)) {
            return CompletableFuture.failedFuture(CommitHold.broken());
        }
        lastCutId = cutId;
        return Objects.requireNonNull(lastLeader)
                .holdCommits(cutId, deadlineNanos)
                .thenApply(_ -> new CoordinatorCapture(
                        runtime.captureRows(),
                        StoredTransactions.idTable(id()),
                        (row, rows) -> rows.addTransactionalIds(TransactionCodec.export(row.value()))));
    }

    /** Ends a hold. Succeeds only if no replica has decided a commit between its start and this call. */
    public CompletableFuture<Void> releaseCommits(String cutId, long deadlineNanos) {
        return CompletableFuture.supplyAsync(
                        () -> lastLeader != null && lastLeader.releaseCommits(cutId) ? runtime.leadingTerm() : -1,
                        group::execute)
                .thenCompose(heldTerm -> runtime.read(_ -> runtime.status().term() == heldTerm, 0, deadlineNanos))
                .thenCompose(isUnbroken -> isUnbroken
                        ? CompletableFuture.completedFuture(null)
                        : CompletableFuture.failedFuture(CommitHold.broken()));
    }

    /** Adds an id of a {@link CoordinatorCapture}, unless it exists. Its expiry counts from now. */
    public CompletableFuture<TransactionReply> importId(StoredTransactionalId id, long deadlineNanos) {
        return submit(
                new TransactionRequest.Import(TransactionCodec.imported(id)), OptionalLong.empty(), deadlineNanos);
    }

    /** The committed state of this replica, which may be stale. */
    public TransactionsState state() {
        return runtime.state();
    }

    private final class Machine implements StateMachine<TransactionsState, TransactionCommand, TransactionRecord> {
        @Override
        public ByteBuffer encode(Batch<TransactionRecord> batch) {
            List<ByteBuffer> values = batch.records().stream()
                    .map(record -> ByteBuffer.wrap(TransactionCodec.encode(record)))
                    .toList();
            return new RecordValues(values, batch.timeMs()).encode();
        }

        @Override
        public Batch<TransactionRecord> decode(ByteBuffer payload) throws IOException {
            RecordValues batch = RecordValues.decode(payload);
            List<TransactionRecord> records = new ArrayList<>();
            for (ByteBuffer value : batch.values()) {
                records.add(TransactionCodec.decode(value));
            }
            return new Batch<>(records, batch.timeMs());
        }

        @Override
        public TransactionsState apply(
                TransactionsState state,
                long index,
                Batch<TransactionRecord> batch,
                @Nullable TransactionsState decided) {
            for (TransactionRecord record : batch.records()) {
                switch (record) {
                    case TransactionRecord.Stored(TransactionalId id) ->
                        deadlines.observe(id, dependencies.clock().nanos());
                    case TransactionRecord.Removed(String name) -> deadlines.forget(name);
                }
            }
            return decided != null ? decided : state.apply(batch.records());
        }

        @Override
        public TransactionLeader lead() {
            lastLeader = new TransactionLeader(runtime, group::execute, dependencies, deadlines, onEnded);
            return lastLeader;
        }

        @Override
        public Failure redirect(int leaderId, int term) {
            return Failure.of(
                            ErrorReason.NOT_COORDINATOR,
                            "the transaction coordinator is broker " + leaderId + "; retry there")
                    .withLeader(new LeaderAndEpoch(leaderId, term));
        }

        @Override
        public void onRoleChange(RaftStatus status) {
            publish(View.of(status));
        }

        @Override
        public void onSnapshotInstalled(TransactionsState before, TransactionsState after) {
            deadlines.observe(after, dependencies.clock().nanos());
        }

        @Override
        public void onHalt() {
            publish(new View(view().term(), LeaderAndEpoch.UNKNOWN_ID, false));
        }
    }
}

package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.coordinator.transaction.TransactionReply.Done;
import dev.balsa.broker.coordinator.transaction.TransactionReply.NeedsProducerId;
import dev.balsa.broker.coordinator.transaction.TransactionReply.Next;
import dev.balsa.broker.coordinator.transaction.TransactionReply.Registered;
import dev.balsa.broker.coordinator.transaction.TransactionReply.Written;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Ended;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Open;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Outcome;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Owner;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Writes;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionIdentity;
import dev.balsa.raft.RaftGroupId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePSet;

/** Decides the requests that share one log entry. Has no side effects, and a rejected request changes nothing. */
final class TransactionDecider {
    private static final int SMALL_HOLDER_DIVISOR = 16;

    private final TransactionSettings settings;
    private final long nowMs;
    private final Map<String, TransactionRecord> records = new LinkedHashMap<>();
    private TransactionsState state;

    /** @param nowMs the start time of new transactions, and the time from which a changed id counts as idle */
    TransactionDecider(TransactionSettings settings, TransactionsState state, long nowMs) {
        this.settings = settings;
        this.state = state;
        this.nowMs = nowMs;
    }

    /** One record for each changed id. */
    List<TransactionRecord> records() {
        return List.copyOf(records.values());
    }

    TransactionsState state() {
        return state;
    }

    /** @param spare an unused producer id, for a new transactional id or one whose epochs are exhausted */
    TransactionReply decide(TransactionRequest request, OptionalLong spare) throws FailureException {
        return decide(request, spare, false);
    }

    /**
     * @param retiresProducerId a new owner gets the spare producer id, because a forced recovery may have lost epochs
     *     of the current one that participants have already fenced
     */
    TransactionReply decide(TransactionRequest request, OptionalLong spare, boolean retiresProducerId)
            throws FailureException {
        return switch (request) {
            case TransactionRequest.Init init -> init(init, spare, retiresProducerId);
            case TransactionRequest.Register register -> register(register);
            case TransactionRequest.End end -> end(end, spare);
            case TransactionRequest.BeginWrite begin -> beginWrite(begin, spare, retiresProducerId);
            case TransactionRequest.EndWrite end -> endWrite(end);
            case TransactionRequest.Abort abort -> abort(abort);
            case TransactionRequest.TimeOut timeOut -> timeOut(timeOut);
            case TransactionRequest.Complete complete -> complete(complete);
            case TransactionRequest.Expire expire -> expire(expire);
            case TransactionRequest.Import(TransactionalId id) -> importId(id);
        };
    }

    private TransactionReply importId(TransactionalId id) throws FailureException {
        if (state.find(id.name()) != null) {
            return new Done(false);
        }
        checkRoomForId(FairShares.ANONYMOUS);
        store(id);
        return new Done(true);
    }

    private TransactionReply init(TransactionRequest.Init init, OptionalLong spare, boolean retiresProducerId)
            throws FailureException {
        int timeoutMs = timeoutMs(init.timeoutMs(), TransactionSettings.DEFAULT_TIMEOUT_MS);
        TransactionalId id = state.find(init.transactionalId());
        if (id != null
                && !init.instanceId().isEmpty()
                && init.instanceId().equals(id.owner().instanceId())) {
            // A restarted process that repeats its instance id must not continue its predecessor's transaction.
            if (!id.owner().isUnused()) {
                throw TransactionErrors.alreadyInitialized(id.name());
            }
            return new Next(id.producer());
        }
        if (id != null && init.current() != null && !isOwner(id, init.current())) {
            throw TransactionErrors.fenced(id.name());
        }
        TransactionalId taken = takeOver(init, init.instanceId(), timeoutMs, spare, retiresProducerId);
        if (taken == null) {
            return new NeedsProducerId();
        }
        WriteRequestId latest = new WriteRequestId(taken.writes().latest().sequence(), "");
        store(taken.withWrites(taken.writes().withLatest(latest)));
        return new Next(taken.producer());
    }

    /** The owner may have missed an epoch that the coordinator raised, for example after a timeout. */
    private static boolean isOwner(TransactionalId id, ProducerEpoch producer) {
        return producer.producerId() == id.producer().producerId()
                && producer.epoch() >= id.owner().firstEpoch()
                && producer.epoch() <= id.producer().epoch();
    }

    /** Returns the id with a new owner and a new epoch, or null if that takes a producer id and there is no spare. */
    private @Nullable TransactionalId takeOver(
            TransactionRequest.TakeOver request,
            String instanceId,
            int timeoutMs,
            OptionalLong spare,
            boolean retiresProducerId)
            throws FailureException {
        String name = request.transactionalId();
        TransactionalId id = state.find(name);
        if (id == null) {
            checkRoomForId(request.principal());
            Owner first = new Owner(instanceId, (short) 0, timeoutMs, true, request.principal());
            return spare.isEmpty() ? null : TransactionalId.create(name, spare.getAsLong(), first);
        }
        ProducerEpoch next = retiresProducerId ? firstEpochOf(spare) : successor(id.producer(), spare);
        if (next == null) {
            return null;
        }
        // The former owner may still learn that its commit succeeded. For all else it is fenced.
        Ended kept =
                id.ended() != null && id.ended().outcome() == Outcome.COMMITTED && !id.keptEpoch() ? id.ended() : null;
        return id.end(Outcome.ABORTED, next)
                .withEnded(kept)
                .withOwner(new Owner(instanceId, next.epoch(), timeoutMs, true, request.principal()));
    }

    private void checkRoomForId(String principal) throws FailureException {
        long freeIds = settings.maxIds() - state.ids().sizes().count();
        if (freeIds <= 0) {
            throw TransactionErrors.tooManyIds();
        }
        long heldIds = state.holdings().of(principal).ids();
        if (FairShares.headroom(heldIds + 1) > freeIds - 1) {
            throw TransactionErrors.overIdShare(principal);
        }
        long unsavedBytes = state.ids().sizes().idleBytes() - settings.cacheBytes();
        long maxUnsavedBytes =
                settings.isHeapShort().getAsBoolean() ? settings.maxStateBytes() / 4 : settings.maxStateBytes();
        // Assumes that all ids of the principal are unsaved, so one with few ids gets past a flood of another.
        long ownBytes = Math.clamp(unsavedBytes, 0, heldIds * TransactionalId.BASE_BYTES);
        if (FairShares.headroom(ownBytes) >= maxUnsavedBytes - unsavedBytes) {
            throw TransactionErrors.awaitingCheckpoint();
        }
    }

    private static @Nullable ProducerEpoch successor(ProducerEpoch producer, OptionalLong spare) {
        return producer.epoch() < ProducerEpoch.MAX_USABLE ? producer.next() : firstEpochOf(spare);
    }

    private static @Nullable ProducerEpoch firstEpochOf(OptionalLong spare) {
        return spare.isEmpty() ? null : new ProducerEpoch(spare.getAsLong(), (short) 0);
    }

    private int timeoutMs(int requestedMs, int defaultMs) throws FailureException {
        if (requestedMs < 0 || requestedMs > settings.maxTimeoutMs()) {
            throw TransactionErrors.invalidTimeout(requestedMs, settings.maxTimeoutMs());
        }
        return requestedMs == 0 ? Math.min(defaultMs, settings.maxTimeoutMs()) : requestedMs;
    }

    private TransactionReply register(TransactionRequest.Register register) throws FailureException {
        TransactionalId id = state.existing(register.transactionalId());
        if (!isCurrent(id, register.transaction())) {
            throw notCurrent(id, register.transaction());
        }
        if (id.open() != null && id.open().participants().containsAll(register.participants())) {
            return new Registered(id.transactionNumber());
        }
        if (id.keptEpoch() && !register.isByProducer()) {
            throw TransactionErrors.invalidState(
                    register.transaction(), "does not include the partition; add it before writing");
        }
        TransactionalId begun = id.open() == null ? begin(id) : id;
        Open open = Objects.requireNonNull(begun.open());
        TreePSet<RaftGroupId> participants = open.participants().plusAll(register.participants());
        if (participants.size() > TransactionSettings.MAX_PARTICIPANTS) {
            throw TransactionErrors.tooLarge();
        }
        TransactionalId grown = begun.withOpen(new Open(open.startedAtMs(), participants));
        if (grown.participants() > TransactionSettings.MAX_PARTICIPANTS) {
            throw TransactionErrors.awaitingMarkers(id.name());
        }
        // A transaction that has begun may go on, so that it ends and frees its memory.
        if (state.ids().sizes().activeBytes() / 2 >= settings.maxStateBytes()) {
            throw TransactionErrors.full();
        }
        checkGrowth(grown);
        store(grown);
        return new Registered(grown.transactionNumber());
    }

    private TransactionalId begin(TransactionalId id) throws FailureException {
        // Batches carry no transaction number, so two transactions of one epoch must not overlap at a participant.
        int maxPending = id.keptEpoch() ? 1 : TransactionSettings.MAX_PENDING_MARKERS;
        if (id.markers().size() >= maxPending) {
            throw TransactionErrors.awaitingMarkers(id.name());
        }
        if (state.ids().sizes().activeBytes() >= settings.maxStateBytes()
                || settings.isHeapShort().getAsBoolean()) {
            throw TransactionErrors.full();
        }
        String principal = id.owner().principal();
        if (FairShares.headroom(state.holdings().of(principal).activeBytes()) > freeBytes()) {
            throw TransactionErrors.overMemoryShare(principal);
        }
        return id.begin(nowMs);
    }

    /** The begun transactions of a large holder may use half of its headroom, and leave the rest to new ones. */
    private void checkGrowth(TransactionalId id) throws FailureException {
        String principal = id.owner().principal();
        long heldBytes = state.holdings().of(principal).activeBytes();
        if (heldBytes > settings.maxStateBytes() / SMALL_HOLDER_DIVISOR
                && FairShares.headroom(heldBytes) / 2 > freeBytes()) {
            throw TransactionErrors.overMemoryShare(principal);
        }
    }

    private long freeBytes() {
        return settings.maxStateBytes() - state.ids().sizes().activeBytes();
    }

    private TransactionReply end(TransactionRequest.End end, OptionalLong spare) throws FailureException {
        TransactionalId id = state.existing(end.transactionalId());
        boolean repeatsKeptEpoch = end.keepsEpoch() && id.keptEpoch() && id.open() == null;
        if (!isCurrent(id, end.transaction()) || repeatsKeptEpoch) {
            return endAgain(id, end, spare);
        }
        // An empty transaction also uses up its epoch, because one of its writes may still be in flight.
        ProducerEpoch next = end.keepsEpoch() ? id.producer() : successor(id.producer(), spare);
        if (next == null) {
            return new NeedsProducerId();
        }
        store(id.end(end.isCommit() ? Outcome.COMMITTED : Outcome.ABORTED, next));
        return new Next(next);
    }

    /** Responds to a request for a transaction that has already ended, without touching a later one. */
    private TransactionReply endAgain(TransactionalId id, TransactionRequest.End end, OptionalLong spare)
            throws FailureException {
        Ended ended = id.ended();
        if (ended == null || !ended.producer().equals(ProducerEpoch.of(end.transaction()))) {
            throw notCurrent(id, end.transaction());
        }
        if (end.isCommit() && ended.outcome() != Outcome.COMMITTED) {
            throw ended.outcome() == Outcome.ABORTED
                    ? TransactionErrors.invalidState(end.transaction(), "is aborted; write its records in a new one")
                    : TransactionErrors.aborted(id, ended.outcome());
        }
        if (!end.isCommit() && ended.outcome() == Outcome.COMMITTED) {
            throw TransactionErrors.invalidState(
                    end.transaction(), "is committed; after a commit with an unknown outcome, repeat the commit");
        }
        if (ended.next().isUsable() || !ended.next().equals(id.producer())) {
            return new Next(ended.next());
        }
        // The coordinator aborted the last epoch of the producer id.
        ProducerEpoch next = successor(id.producer(), spare);
        if (next == null) {
            return new NeedsProducerId();
        }
        store(id.end(ended.outcome(), next).withEnded(new Ended(ended.producer(), ended.outcome(), next)));
        return new Next(next);
    }

    private static boolean isCurrent(TransactionalId id, TransactionIdentity transaction) {
        return id.producer().equals(ProducerEpoch.of(transaction))
                && id.producer().isUsable();
    }

    private static FailureException notCurrent(TransactionalId id, TransactionIdentity transaction) {
        Ended ended = id.ended();
        if (ended != null
                && ended.outcome() != Outcome.COMMITTED
                && ended.producer().equals(ProducerEpoch.of(transaction))) {
            return TransactionErrors.aborted(id, ended.outcome());
        }
        if (transaction.producerId() != id.producer().producerId()
                || transaction.producerEpoch() < id.owner().firstEpoch()) {
            return TransactionErrors.fenced(id.name());
        }
        return TransactionErrors.invalidState(
                transaction, "is not the current one; use the producer id and epoch of the last response");
    }

    private TransactionReply beginWrite(
            TransactionRequest.BeginWrite begin, OptionalLong spare, boolean retiresProducerId)
            throws FailureException {
        int timeoutMs = timeoutMs(begin.timeoutMs(), TransactionSettings.DEFAULT_WRITE_TIMEOUT_MS);
        String name = begin.transactionalId();
        WriteRequestId request = begin.request();
        TransactionalId id = state.find(name);
        Writes writes = id == null ? Writes.NONE : id.writes();
        if (writes.committed().isSameRequest(request)) {
            return new Written(writes.baseOffsets(), writes.committed().partitionCounts(), true);
        }
        if (writes.committed().sequence() == request.sequence()) {
            throw TransactionErrors.sequenceReused(
                    name, request.sequence(), writes.latest().sequence());
        }
        if (request.sequence() < writes.latest().sequence()) {
            throw TransactionErrors.staleSequence(
                    name, request.sequence(), writes.latest().sequence());
        }
        if (id != null && id.open() != null && writes.latest().equals(request)) {
            // Attempts share the transaction. Their batches have equal sequences, so the partitions deduplicate them.
            return new Next(id.producer());
        }
        TransactionalId taken = takeOver(begin, "", timeoutMs, spare, retiresProducerId);
        if (taken == null) {
            return new NeedsProducerId();
        }
        store(begin(taken).withWrites(writes.withLatest(request)));
        return new Next(taken.producer());
    }

    private TransactionReply endWrite(TransactionRequest.EndWrite end) throws FailureException {
        TransactionalId id = state.existing(end.transactionalId());
        if (id.writes().committed().isSameRequest(end.request())) {
            return new Written(
                    id.writes().baseOffsets(), id.writes().committed().partitionCounts(), true);
        }
        if (!isCurrent(id, end.transaction())) {
            return new Done(false);
        }
        List<Long> baseOffsets = end.baseOffsets();
        if (baseOffsets == null) {
            return abortOpen(id, Outcome.ABORTED);
        }
        store(id.end(Outcome.COMMITTED, id.producer().next())
                .withWrites(new Writes(end.request(), end.request(), baseOffsets)));
        return new Written(baseOffsets, end.request().partitionCounts(), false);
    }

    private TransactionReply abort(TransactionRequest.Abort abort) throws FailureException {
        TransactionalId id = state.existing(abort.transactionalId());
        return abort.transactionNumber().orElse(id.transactionNumber()) == id.transactionNumber()
                ? abortOpen(id, Outcome.ABORTED_BY_OPERATOR)
                : new Done(false);
    }

    private TransactionReply abortOpen(TransactionalId id, Outcome outcome) {
        if (id.open() != null) {
            store(id.end(outcome, id.producer().next()));
        }
        return new Done(id.open() != null);
    }

    private TransactionReply timeOut(TransactionRequest.TimeOut timeOut) {
        TransactionalId id = state.find(timeOut.transactionalId());
        return id != null && id.transactionNumber() == timeOut.transactionNumber()
                ? abortOpen(id, Outcome.TIMED_OUT)
                : new Done(false);
    }

    private TransactionReply complete(TransactionRequest.Complete complete) {
        TransactionalId id = state.find(complete.transactionalId());
        if (id == null
                || id.markers().stream().noneMatch(pending -> pending.marker().equals(complete.marker()))) {
            return new Done(false);
        }
        store(id.withoutMarker(complete.marker().transactionNumber()));
        return new Done(true);
    }

    private TransactionReply expire(TransactionRequest.Expire expire) {
        TransactionalId id = state.find(expire.transactionalId());
        if (id == null || !id.isIdle() || id.updatedAtMs() > expire.idleSinceMs()) {
            return new Done(false);
        }
        add(new TransactionRecord.Removed(id.name()));
        return new Done(true);
    }

    private void store(TransactionalId id) {
        add(new TransactionRecord.Stored(id.touched(nowMs)));
    }

    private void add(TransactionRecord record) {
        records.put(record.name(), record);
        state = state.apply(record);
    }
}

package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.coordinator.transaction.TransactionalId.Ended;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Open;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Outcome;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Owner;
import dev.balsa.broker.coordinator.transaction.TransactionalId.PendingMarker;
import dev.balsa.broker.coordinator.transaction.TransactionalId.Writes;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.metadata.ProducerEpoch;
import dev.balsa.broker.metadata.TransactionMarker;
import dev.balsa.proto.internal.v1.StoredEndedTransaction;
import dev.balsa.proto.internal.v1.StoredOpenTransaction;
import dev.balsa.proto.internal.v1.StoredOutcome;
import dev.balsa.proto.internal.v1.StoredPendingMarker;
import dev.balsa.proto.internal.v1.StoredTransactionalId;
import dev.balsa.proto.internal.v1.StoredWriteRequest;
import dev.balsa.proto.internal.v1.TransactionLogRecord;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.pcollections.TreePSet;

/** Maps records to the messages of {@code transaction_log.proto}. */
final class TransactionCodec {
    private TransactionCodec() {}

    static byte[] encode(TransactionRecord record) {
        TransactionLogRecord.Builder message = TransactionLogRecord.newBuilder();
        switch (record) {
            case TransactionRecord.Stored(TransactionalId id) -> message.setStored(message(id));
            case TransactionRecord.Removed(String name) -> message.setRemoved(name);
        }
        return message.build().toByteArray();
    }

    /** @throws IOException if the bytes are not a record that this version knows */
    static TransactionRecord decode(ByteBuffer bytes) throws IOException {
        TransactionLogRecord message = TransactionLogRecord.parseFrom(bytes);
        return switch (message.getChangeCase()) {
            case STORED -> new TransactionRecord.Stored(id(message.getStored()));
            case REMOVED -> new TransactionRecord.Removed(message.getRemoved());
            case CHANGE_NOT_SET -> throw unknown("record type");
        };
    }

    /** Returns what a backup keeps of a stored id. */
    static StoredTransactionalId export(byte[] record) throws IOException {
        StoredTransactionalId id = TransactionLogRecord.parseFrom(record).getStored();
        return StoredTransactionalId.newBuilder()
                .setName(id.getName())
                .setProducerId(id.getProducerId())
                .setTimeoutMs(id.getTimeoutMs())
                .setLatestWrite(id.getLatestWrite())
                .setCommittedWrite(id.getCommittedWrite())
                .addAllBaseOffsets(id.getBaseOffsetsList())
                .build();
    }

    /**
     * Returns an exported id with all of its epochs used up. That fences every producer of the original cluster, which
     * may have gone on after the backup, and gives the next owner a new producer id.
     */
    static TransactionalId imported(StoredTransactionalId message) {
        return new TransactionalId(
                message.getName(),
                new ProducerEpoch(message.getProducerId(), Short.MAX_VALUE),
                new Owner("", Short.MAX_VALUE, message.getTimeoutMs(), /* isUnused= */ false, FairShares.ANONYMOUS),
                /* transactionNumber= */ 0,
                /* updatedAtMs= */ 0,
                /* open= */ null,
                /* ended= */ null,
                List.of(),
                writes(message));
    }

    private static StoredTransactionalId.Builder message(TransactionalId id) {
        StoredTransactionalId.Builder message = StoredTransactionalId.newBuilder()
                .setName(id.name())
                .setProducerId(id.producer().producerId())
                .setProducerEpoch(id.producer().epoch())
                .setInstanceId(id.owner().instanceId())
                .setFirstEpoch(id.owner().firstEpoch())
                .setTimeoutMs(id.owner().timeoutMs())
                .setUnused(id.owner().isUnused())
                .setTransactionNumber(id.transactionNumber())
                .setUpdatedAtMs(id.updatedAtMs())
                .setLatestWrite(message(id.writes().latest()))
                .setCommittedWrite(message(id.writes().committed()))
                .addAllBaseOffsets(id.writes().baseOffsets());
        if (!id.owner().principal().equals(FairShares.ANONYMOUS)) {
            message.setPrincipal(id.owner().principal());
        }
        Open open = id.open();
        if (open != null) {
            message.setOpen(StoredOpenTransaction.newBuilder()
                    .setStartedAtMs(open.startedAtMs())
                    .addAllParticipants(values(open.participants())));
        }
        Ended ended = id.ended();
        if (ended != null) {
            message.setEnded(StoredEndedTransaction.newBuilder()
                    .setProducerId(ended.producer().producerId())
                    .setProducerEpoch(ended.producer().epoch())
                    .setOutcome(message(ended.outcome()))
                    .setNextProducerId(ended.next().producerId())
                    .setNextProducerEpoch(ended.next().epoch()));
        }
        for (PendingMarker pending : id.markers()) {
            TransactionMarker marker = pending.marker();
            message.addMarkers(StoredPendingMarker.newBuilder()
                    .setProducerId(marker.producerId())
                    .setProducerEpoch(marker.producerEpoch())
                    .setTransactionNumber(marker.transactionNumber())
                    .setCommit(marker.isCommit())
                    .setFencesEpoch(marker.fencesEpoch())
                    .addAllParticipants(values(pending.participants())));
        }
        return message;
    }

    private static StoredWriteRequest.Builder message(WriteRequestId request) {
        return StoredWriteRequest.newBuilder()
                .setSequence(request.sequence())
                .setDigest(request.digest())
                .addAllPartitionCounts(request.partitionCounts());
    }

    private static StoredOutcome message(Outcome outcome) {
        return switch (outcome) {
            case COMMITTED -> StoredOutcome.STORED_OUTCOME_COMMITTED;
            case ABORTED -> StoredOutcome.STORED_OUTCOME_ABORTED;
            case TIMED_OUT -> StoredOutcome.STORED_OUTCOME_TIMED_OUT;
            case ABORTED_BY_OPERATOR -> StoredOutcome.STORED_OUTCOME_ABORTED_BY_OPERATOR;
        };
    }

    private static List<Long> values(Set<RaftGroupId> groups) {
        return groups.stream().map(RaftGroupId::value).toList();
    }

    private static TransactionalId id(StoredTransactionalId message) throws IOException {
        StoredOpenTransaction open = message.getOpen();
        return new TransactionalId(
                message.getName(),
                new ProducerEpoch(message.getProducerId(), (short) message.getProducerEpoch()),
                new Owner(
                        message.getInstanceId(),
                        (short) message.getFirstEpoch(),
                        message.getTimeoutMs(),
                        message.getUnused(),
                        message.getPrincipal().isEmpty() ? FairShares.ANONYMOUS : message.getPrincipal()),
                message.getTransactionNumber(),
                message.getUpdatedAtMs(),
                message.hasOpen() ? new Open(open.getStartedAtMs(), groups(open.getParticipantsList())) : null,
                message.hasEnded() ? ended(message.getEnded()) : null,
                message.getMarkersList().stream().map(TransactionCodec::marker).toList(),
                writes(message));
    }

    private static Writes writes(StoredTransactionalId message) {
        return new Writes(
                request(message.getLatestWrite()),
                request(message.getCommittedWrite()),
                List.copyOf(message.getBaseOffsetsList()));
    }

    private static Ended ended(StoredEndedTransaction message) throws IOException {
        Outcome outcome = switch (message.getOutcome()) {
            case STORED_OUTCOME_COMMITTED -> Outcome.COMMITTED;
            case STORED_OUTCOME_ABORTED -> Outcome.ABORTED;
            case STORED_OUTCOME_TIMED_OUT -> Outcome.TIMED_OUT;
            case STORED_OUTCOME_ABORTED_BY_OPERATOR -> Outcome.ABORTED_BY_OPERATOR;
            case STORED_OUTCOME_UNSPECIFIED, UNRECOGNIZED -> throw unknown("outcome");
        };
        return new Ended(
                new ProducerEpoch(message.getProducerId(), (short) message.getProducerEpoch()),
                outcome,
                new ProducerEpoch(message.getNextProducerId(), (short) message.getNextProducerEpoch()));
    }

    private static PendingMarker marker(StoredPendingMarker message) {
        return new PendingMarker(
                new TransactionMarker(
                        message.getProducerId(),
                        (short) message.getProducerEpoch(),
                        message.getTransactionNumber(),
                        message.getCommit(),
                        message.getFencesEpoch()),
                groups(message.getParticipantsList()));
    }

    private static WriteRequestId request(StoredWriteRequest message) {
        return new WriteRequestId(
                message.getSequence(), message.getDigest(), List.copyOf(message.getPartitionCountsList()));
    }

    private static TreePSet<RaftGroupId> groups(List<Long> values) {
        return TreePSet.from(values.stream().map(RaftGroupId::new).toList());
    }

    private static IOException unknown(String what) {
        return new IOException("a transaction record has an unknown " + what + "; upgrade this broker");
    }
}

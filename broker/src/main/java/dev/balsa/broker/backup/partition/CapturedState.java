package dev.balsa.broker.backup.partition;

import dev.balsa.broker.partition.state.AbortedChunk;
import dev.balsa.broker.partition.state.AbortedRange;
import dev.balsa.broker.partition.state.AbortedTransactions;
import dev.balsa.broker.partition.state.CommittedTransactions;
import dev.balsa.broker.partition.state.CompactionState;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.broker.partition.state.PartitionSnapshotCodec;
import dev.balsa.broker.partition.state.PartitionState;
import dev.balsa.broker.partition.state.ProducerRow;
import dev.balsa.broker.partition.state.SavedState;
import dev.balsa.broker.partition.state.StateRow;
import dev.balsa.broker.partition.state.TransactionState;
import dev.balsa.broker.queue.state.QueueStates;
import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.proto.internal.v1.PartitionBackup;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * What a backup keeps of a partition's state. It omits sequence numbers and epochs, because the same producer ids may
 * belong to other producers where it is restored.
 */
public record CapturedState(
        List<AbortedChunk> aborted,
        List<TransactionState> open,
        CompactionState compaction,
        RemoteSegments remote,
        SavedQueues queues) {
    /**
     * Event loop only.
     *
     * @param queues captured earlier, so that the backup has the results and dead letters of their finished records
     */
    public static CapturedState of(PartitionState state, RemoteSegments remote, SavedQueues queues) {
        CommittedTransactions transactions = state.transactions();
        return new CapturedState(
                transactions.aborted().all(), List.copyOf(transactions.openRows()), state.compaction(), remote, queues);
    }

    /** Encodes the snapshot of a log that ends here, with the open transactions aborted and no locks. */
    public byte[] encode(long lastIndex, long endOffset) throws IOException {
        AbortedTransactions all = new AbortedTransactions(aborted);
        for (TransactionState producer : open) {
            OpenTransaction transaction = Objects.requireNonNull(producer.open());
            // Ranges with one end offset share a chunk, so the stable offsets between them do not matter.
            all.add(new AbortedRange(transaction.producerId(), transaction.firstOffset(), endOffset), endOffset);
        }
        List<StateRow> rows = Stream.of(
                        all.all().stream().map(AbortedChunk::toRow).toList(),
                        compaction.toRows(),
                        remote.toRows(),
                        queues.withoutLocks().toRows())
                .flatMap(List::stream)
                .toList();
        try (InputStream bytes = PartitionSnapshotCodec.encode(new SavedState(lastIndex, rows))) {
            return bytes.readAllBytes();
        }
    }

    /**
     * Decodes the state of a backup, which has no open transactions.
     *
     * @throws IOException if it is corrupt or has another version
     */
    public static CapturedState decode(PartitionBackup backup) throws IOException {
        SavedState saved = PartitionSnapshotCodec.decode(backup.getState()::newInput);
        if (saved.table(ProducerRow.TAG).findAny().isPresent()) {
            throw new IOException("the partition snapshot is corrupt: a backup cannot contain producers");
        }
        try {
            SavedQueues queues = SavedQueues.of(saved);
            var _ = QueueStates.of(queues.states());
            return new CapturedState(
                    AbortedChunk.allOf(saved), List.of(), CompactionState.of(saved), RemoteSegments.of(saved), queues);
        } catch (IllegalArgumentException e) {
            throw new IOException("the partition snapshot is corrupt: " + e, e);
        }
    }
}

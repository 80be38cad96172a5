package dev.balsa.broker.backup.partition;

import dev.balsa.broker.partition.state.CommittedProducers;
import dev.balsa.broker.partition.state.OpenTransaction;
import dev.balsa.broker.partition.state.AbortedTransactions;
import dev.balsa.broker.queue.state.SavedQueues;
import dev.balsa.broker.tiering.RemoteSegments;
import dev.balsa.broker.partition.state.CommittedTransactions;
import dev.balsa.broker.partition.state.TransactionState;
import dev.balsa.broker.partition.state.PartitionStateStore;
import dev.balsa.broker.partition.state.PartitionSnapshotCodec;
import dev.balsa.broker.partition.state.AbortedRange;
import dev.balsa.broker.partition.state.CompactionState;
import dev.balsa.broker.partition.state.AbortedChunk;
import dev.balsa.broker.partition.state.PartitionStateStore.Saved;
import dev.balsa.broker.replication.store.SnapshotSource;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;

/**
 * What a backup keeps of the producer state. It omits sequence numbers and epochs, because the same producer ids may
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
    public static CapturedState of(CommittedProducers producers, RemoteSegments remote, SavedQueues queues) {
        CommittedTransactions transactions = producers.transactions();
        return new CapturedState(
                transactions.aborted().all(),
                List.copyOf(transactions.openRows()),
                producers.compaction(),
                remote,
                queues);
    }

    /** Encodes the producer snapshot of a log that ends here, with the open transactions aborted and no locks. */
    public byte[] encode(long lastIndex, long endOffset) throws IOException {
        AbortedTransactions all = new AbortedTransactions(aborted);
        for (TransactionState producer : open) {
            OpenTransaction transaction = Objects.requireNonNull(producer.open());
            // Ranges with one end offset share a chunk, so the stable offsets between them do not matter.
            all.add(new AbortedRange(transaction.producerId(), transaction.firstOffset(), endOffset), endOffset);
        }
        Saved state = Saved.of(lastIndex, List.of(), 0, all.all(), compaction)
                .withRemote(remote)
                .withQueues(queues.withoutLocks());
        try (InputStream bytes = PartitionSnapshotCodec.encode(state)) {
            return bytes.readAllBytes();
        }
    }

    /** @throws IOException if the snapshot is corrupt or has an unsupported version */
    public static Saved decode(SnapshotSource snapshot) throws IOException {
        return PartitionSnapshotCodec.decode(snapshot, _ -> {});
    }
}

package dev.balsa.broker.coordinator.group.codec;

import dev.balsa.broker.coordinator.CoordinatorCapture;
import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.metadata.LogTruncation;
import dev.balsa.broker.replication.store.StateKeys;
import dev.balsa.broker.replication.store.StateRows;
import dev.balsa.proto.internal.v1.CoordinatorRows;
import dev.balsa.proto.internal.v1.GroupOffsetRow;
import dev.balsa.proto.internal.v1.StoredOffset;
import dev.balsa.raft.RaftGroupId;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;

/** Converts the rows of committed offsets to their form in a backup. */
public final class OffsetExporter implements CoordinatorCapture.RowExporter {
    private final byte[] prefix;
    private final Function<PartitionKey, List<LogTruncation>> truncations;

    /** @param truncations the forced recoveries of each partition, which a restored cluster does not know */
    public OffsetExporter(RaftGroupId group, Function<PartitionKey, List<LogTruncation>> truncations) {
        this.prefix = StateKeys.group(group);
        this.truncations = truncations;
    }

    /** The key prefix of the rows. */
    public byte[] table() {
        return StateKeys.concat(prefix, new byte[] {GroupRows.OFFSETS});
    }

    @Override
    public void export(StateRows.Row row, CoordinatorRows.Builder rows) throws IOException {
        StoredOffset stored = StoredOffset.parseFrom(row.value());
        PartitionKey partition = GroupValueCodec.partition(stored);
        CommittedOffset offset = GroupValueCodec.read(stored).limitedBy(truncations.apply(partition));
        GroupOffsetRow.Builder exported = GroupOffsetRow.newBuilder();
        offset.importedOffset().ifPresent(exported::setImportedOffset);
        rows.addOffsets(exported.setGroup(GroupReader.name(prefix, row))
                .setTopicId(partition.topicId().toString())
                .setPartition(partition.partition())
                .setOffset(offset.offset())
                .setLeaderEpoch(offset.leaderEpoch())
                .setMetadata(offset.metadata())
                .setImported(offset.isImported())
                .setCommitterId(offset.committerId())
                .setCommitSequence(offset.committerId() == 0 ? 0 : offset.sequence()));
    }
}

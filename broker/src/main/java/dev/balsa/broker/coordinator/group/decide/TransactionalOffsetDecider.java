package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.CommittedOffset;
import dev.balsa.broker.coordinator.group.state.GroupRecord.OffsetsPending;
import dev.balsa.broker.coordinator.group.state.GroupRecord.TransactionEnded;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.PendingOffsets.Pending;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Handles the offset commits and the markers of transactions (KIP-447). */
final class TransactionalOffsetDecider {
    static final int MAX_PENDING_PER_PARTITION = 100;

    private TransactionalOffsetDecider() {}

    /** Accepts all offsets or none, so that a client cannot overlook that its transaction lacks one. */
    static Decision commit(GroupsState state, GroupRequest.CommitInTransaction request, TopicCatalog catalog)
            throws FailureException {
        GroupRequest.Commit commit = request.commit();
        Member member = OffsetDecider.validate(state, commit, true);
        SortedMap<PartitionKey, CommittedOffset> accepted = new TreeMap<>();
        for (GroupRequest.Commit.Offset offset : commit.offsets()) {
            try {
                PartitionKey partition = OffsetDecider.resolve(offset, catalog);
                OffsetDecider.checkOwner(member, commit, partition);
                int others = state.pending().countOthers(commit.group(), partition, request.transaction());
                OffsetDecider.checkExpected(
                        catalog.committed(state.group(commit.group()), partition), offset, others > 0);
                if (others >= MAX_PENDING_PER_PARTITION) {
                    throw GroupErrors.unstable().toException();
                }
                if (!isSuperseded(state.pending().of(commit.group(), partition), request)) {
                    var pending = new CommittedOffset(
                            offset.offset(), offset.leaderEpoch(), offset.metadata(), 0, 0, commit.sequence());
                    accepted.put(partition, pending.committedAfter(catalog.truncations(partition)));
                }
            } catch (FailureException e) {
                throw named(offset, e.failure()).toException();
            }
        }
        return accepted.isEmpty()
                ? Decision.NO_OP
                : Decision.of(List.of(new OffsetsPending(commit.group(), request.transaction(), accepted)));
    }

    /** Whether this commit or a later one of the same transaction is already stored. */
    private static boolean isSuperseded(List<Pending> pending, GroupRequest.CommitInTransaction request) {
        long sequence = request.commit().sequence();
        return sequence > 0
                && pending.stream()
                        .anyMatch(each -> each.transaction().equals(request.transaction())
                                && sequence <= each.offset().sequence());
    }

    private static Failure named(GroupRequest.Commit.Offset offset, Failure failure) {
        return Failure.of(
                failure.reason(),
                "cannot commit the offset of partition " + offset.partition() + " of "
                        + TopicName.quoted(offset.topic()) + ": " + failure.message());
    }

    static Decision end(GroupsState state, GroupRequest.EndTransaction end) {
        return state.pending().targets(end.transaction()).isEmpty()
                ? Decision.NO_OP
                : Decision.of(List.of(new TransactionEnded(end.transaction(), end.isCommitted())));
    }
}

package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.replication.statemachine.Request;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A consumer group request that awaits its response. */
final class CoordinatorRequest extends Request<CoordinatorReply> {
    private final GroupRequest request;
    private final int sequence;
    private final long maxWaitNanos;
    private final TransactionFence.@Nullable Watch watch;

    /**
     * @param sequence orders the requests of one member; negative if unknown
     * @param maxWaitNanos how long a heartbeat may long-poll for an assignment change
     */
    CoordinatorRequest(
            GroupRequest request,
            String principal,
            int sequence,
            int sizeBytes,
            long maxWaitNanos,
            long deadlineNanos) {
        super(principal, sizeBytes, deadlineNanos);
        this.request = request;
        this.sequence = sequence;
        this.maxWaitNanos = maxWaitNanos;
        this.watch = null;
    }

    CoordinatorRequest(
            GroupRequest.CommitInTransaction request,
            String principal,
            TransactionFence.Watch watch,
            int sizeBytes,
            long deadlineNanos) {
        super(principal, sizeBytes, deadlineNanos);
        this.request = request;
        this.sequence = -1;
        this.maxWaitNanos = 0;
        this.watch = watch;
    }

    /** @throws FailureException if this is a transactional commit that may have missed its marker */
    void checkNotFenced() throws FailureException {
        if (request instanceof GroupRequest.CommitInTransaction commit) {
            Objects.requireNonNull(watch).check(commit.transaction());
        }
    }

    GroupRequest request() {
        return request;
    }

    int sequence() {
        return sequence;
    }

    long maxWaitNanos() {
        return maxWaitNanos;
    }

    void complete(List<@Nullable Failure> partFailures) {
        reply().complete(new CoordinatorReply(null, null, partFailures));
    }

    void complete(Member member) {
        reply().complete(new CoordinatorReply(member, null, List.of()));
    }

    void complete(Group group) {
        reply().complete(new CoordinatorReply(null, group, List.of()));
    }
}

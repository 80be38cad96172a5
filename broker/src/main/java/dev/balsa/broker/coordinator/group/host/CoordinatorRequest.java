package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.error.Failure;
import dev.balsa.broker.statemachine.Request;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A consumer group request that awaits its response. */
final class CoordinatorRequest extends Request<CoordinatorReply> {
    private final GroupRequest request;
    private final long maxWaitNanos;

    /** @param maxWaitNanos how long a heartbeat may long-poll for an assignment change */
    CoordinatorRequest(GroupRequest request, int sizeBytes, long maxWaitNanos, long deadlineNanos) {
        super(sizeBytes, deadlineNanos);
        this.request = request;
        this.maxWaitNanos = maxWaitNanos;
    }

    GroupRequest request() {
        return request;
    }

    long maxWaitNanos() {
        return maxWaitNanos;
    }

    void complete(List<@Nullable Failure> partFailures) {
        reply().complete(new CoordinatorReply(null, partFailures));
    }

    void complete(Member member) {
        reply().complete(new CoordinatorReply(member, List.of()));
    }
}

package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.error.Failure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a request, confirmed by a quorum.
 *
 * @param member the member's current state, for heartbeats only
 * @param group the current state of the group, for the syncs and completed joins of the classic protocol only
 * @param partFailures one element per part of a request that can fail in parts, null for success
 */
public record CoordinatorReply(
        @Nullable Member member, @Nullable Group group, List<@Nullable Failure> partFailures) {
    public CoordinatorReply {
        partFailures = Collections.unmodifiableList(new ArrayList<>(partFailures));
    }
}

package dev.balsa.console;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.api.group.GroupApi;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.Rebalance;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.proto.v1.GetGroupLagRequest;
import dev.balsa.proto.v1.GetGroupLagResponse;
import dev.balsa.proto.v1.GroupState;
import dev.balsa.proto.v1.ListGroupsRequest;
import dev.balsa.proto.v1.ListGroupsResponse;
import dev.balsa.proto.v1.PartitionLag;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Consumer groups: members, rebalance history and lag. */
final class GroupRoutes {
    private static final int MAX_LISTED = 1_000;

    /**
     * @param truncated whether more groups match the filter
     * @param unreachablePartitions the partitions of the group topic whose groups are missing
     */
    record Groups(List<ListingBody> groups, boolean truncated, int unreachablePartitions) {}

    record ListingBody(String group, String state, int members, int coordinatorId, String protocolType) {}

    /** @param history newest first */
    record GroupBody(
            String state,
            long epoch,
            String assignor,
            String protocolType,
            int coordinator,
            List<MemberBody> members,
            List<Rebalance> history) {}

    record MemberBody(
            MemberProfile profile, boolean away, int assigned, int revoking, int awaited, long sinceHeartbeatMs) {}

    record LagBody(long lagRecords, long lagMs, int uncountedPartitions, List<PartitionBody> partitions) {}

    /** @param error why the end offset and lag are missing */
    record PartitionBody(
            PartitionId id,
            @Nullable String owner,
            @Nullable Long committed,
            @Nullable Long end,
            @Nullable Long lag,
            @Nullable String error) {}

    private GroupRoutes() {}

    static Groups list(Call call) throws FailureException {
        List<ListingBody> groups = new ArrayList<>();
        Set<Integer> unreachable = new HashSet<>();
        String token = "";
        do {
            var query = ListGroupsRequest.newBuilder().setPageToken(token).build();
            ListGroupsResponse page = call.await(call.api().groups().list(call.context(), query));
            page.getGroupsList().stream()
                    .filter(group -> call.query().matchesFilter(group.getGroup()))
                    .forEach(group -> groups.add(new ListingBody(
                            group.getGroup(),
                            name(group.getState()),
                            group.getMembers(),
                            group.getCoordinatorId(),
                            group.getProtocolType())));
            unreachable.addAll(page.getUnreachablePartitionsList());
            token = page.getNextPageToken();
        } while (!token.isEmpty() && groups.size() <= MAX_LISTED);
        return new Groups(groups.stream().limit(MAX_LISTED).toList(), groups.size() > MAX_LISTED, unreachable.size());
    }

    static GroupBody describe(Call call) throws FailureException {
        GroupApi.Description description = call.await(
                call.api().groups().describe(call.context(), call.query().text("group")));
        Group group = description.group();
        return new GroupBody(
                name(GroupApi.state(group)),
                group.epoch(),
                group.assignor(),
                group.protocolType(),
                description.coordinator().leaderId(),
                description.members().stream()
                        .map(member -> new MemberBody(
                                member.profile(),
                                member.away(),
                                member.assigned().size(),
                                member.revoking().size(),
                                member.awaited().size(),
                                description.sinceHeartbeatMs().getOrDefault(member.id(), -1L)))
                        .toList(),
                group.history());
    }

    static LagBody lag(Call call) throws FailureException {
        var request = GetGroupLagRequest.newBuilder()
                .setGroup(call.query().text("group"))
                .build();
        GetGroupLagResponse lag = call.await(call.api().offsets().lag(call.context(), request));
        return new LagBody(
                lag.getLagRecords(),
                lag.getLagMs(),
                lag.getUncountedPartitions(),
                lag.getPartitionsList().stream().map(GroupRoutes::partition).toList());
    }

    private static PartitionBody partition(PartitionLag lag) {
        return new PartitionBody(
                CommonMessages.partition(lag.getTarget()),
                lag.getMemberId().isEmpty() ? null : lag.getMemberId(),
                lag.hasCommittedOffset() ? lag.getCommittedOffset() : null,
                lag.hasError() ? null : lag.getHighWatermark(),
                lag.hasError() || !lag.hasCommittedOffset() ? null : lag.getLagRecords(),
                lag.hasError() ? lag.getError().getMessage() : null);
    }

    private static String name(GroupState state) {
        return state.name().replace("GROUP_STATE_", "");
    }
}

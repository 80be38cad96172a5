package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.GroupEvent.Cause;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Handles the validated requests of classic members in a group with server-side assignment. No member leads, and none
 * waits for another: a join reports the partitions that the member has kept, and a sync returns its current ones.
 */
final class MixedDecider {
    private MixedDecider() {}

    /** @param previous the member that the join updates or replaces, or null */
    static Decision join(Group group, @Nullable Member previous, ClassicJoin join) {
        long generation = group.epoch() + 1;
        MemberProfile profile = join.profile();
        var joined = new GroupRecord.MixedMemberJoined(group.name(), profile.id(), join.protocols(), generation);
        if (previous == null) {
            return Decision.of(
                    List.of(new GroupRecord.MemberStored(group.name(), profile, generation), joined),
                    GroupEvent.of(Cause.MEMBER_JOINED, profile, ""));
        }
        if (!previous.id().equals(profile.id())) {
            return Decision.of(
                    List.of(new GroupRecord.MemberReplaced(group.name(), previous.id(), profile, generation), joined),
                    GroupEvent.of(Cause.STATIC_MEMBER_RETURNED, profile, "replaced member " + previous.id()));
        }
        return MemberDecider.updateProfile(
                        group,
                        previous,
                        profile.withInstanceId(previous.profile().instanceId()))
                .after(List.of(joined));
    }

    /**
     * Releases the revoked partitions that the join did not claim. The join itself cannot, because it may be one that
     * the client gave up on long ago. The generation of the sync proves that the client was waiting for its response.
     */
    static Decision sync(Group group, Member member, TopicCatalog catalog) {
        if (!member.requireClassic().hasJoined()) {
            return Decision.NO_OP;
        }
        List<GroupRecord> records = new ArrayList<>();
        records.add(new GroupRecord.MixedMemberSynced(
                group.name(),
                member.id(),
                ClassicPartitions.assignment(member, member.assigned().keySet(), catalog)));
        SortedMap<PartitionKey, Long> revoking = new TreeMap<>(member.revoking());
        if (revoking.keySet().retainAll(ClassicPartitions.claimed(member, catalog))) {
            records.add(new GroupRecord.PartitionsChanged(
                    group.name(), member.id(), member.epoch(), member.assigned(), revoking, member.awaited()));
        }
        return Decision.of(records);
    }

    static boolean mustJoin(Member member) {
        return member.isOutOfSync() && !member.requireClassic().hasJoined();
    }
}

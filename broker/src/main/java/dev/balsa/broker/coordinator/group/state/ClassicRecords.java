package dev.balsa.broker.coordinator.group.state;

import dev.balsa.broker.coordinator.group.state.ClassicGroup.Phase;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Applies the records of classic groups. */
final class ClassicRecords {
    private ClassicRecords() {}

    static Group apply(Group group, GroupRecord.Classic record, long nowMs) {
        return switch (record) {
            case GroupRecord.ClassicMemberStored stored -> store(group, stored);
            case GroupRecord.JoinPhaseStarted _ ->
                group.withClassic(group.requireClassic().in(Phase.PREPARING));
            case GroupRecord.GenerationStarted started -> start(group, started);
            case GroupRecord.GenerationAssigned assigned -> assign(group, assigned, nowMs);
        };
    }

    private static Group store(Group group, GroupRecord.ClassicMemberStored stored) {
        MemberProfile profile = stored.profile();
        String previousId = stored.replacedId().isEmpty() ? profile.id() : stored.replacedId();
        Member previous = group.member(previousId);
        ClassicGroup classic = group.members().isEmpty()
                ? new ClassicGroup(stored.protocolType(), Phase.STABLE, group.epoch(), "")
                : group.requireClassic();
        Member member;
        if (previous == null) {
            member = Member.joining(profile, classic.generation());
        } else if (stored.replacedId().isEmpty()) {
            member = previous.withProfile(profile);
        } else {
            member = previous.replacedBy(profile, classic.generation());
        }
        Bytes assignment =
                previous == null ? Bytes.EMPTY : previous.requireClassic().assignment();
        member = member.withClassic(new ClassicMember(stored.protocols(), stored.hasJoined(), assignment));
        String leaderId = classic.leaderId().equals(previousId) ? profile.id() : classic.leaderId();
        return group.withMembers(group.members().minus(previousId).plus(member.id(), member))
                .withClassic(new ClassicGroup(stored.protocolType(), classic.phase(), classic.generation(), leaderId));
    }

    private static Group start(Group group, GroupRecord.GenerationStarted started) {
        Group next = group.withEpoch(started.generation())
                .withClassic(new ClassicGroup(
                        group.requireClassic().protocolType(),
                        Phase.COMPLETING,
                        started.generation(),
                        started.leaderId()));
        for (Member member : group.members().values()) {
            next = next.withMember(inGeneration(
                    member,
                    started.generation(),
                    member.assigned().keySet(),
                    false,
                    member.requireClassic().assignment()));
        }
        return next;
    }

    private static Group assign(Group group, GroupRecord.GenerationAssigned assigned, long nowMs) {
        ClassicGroup classic = group.requireClassic();
        Group next = group.withClassic(classic.in(Phase.STABLE));
        int partitions = 0;
        int moved = 0;
        for (Member member : group.members().values()) {
            GroupRecord.GenerationAssigned.Share share =
                    assigned.shares().getOrDefault(member.id(), GroupRecord.GenerationAssigned.Share.NONE);
            for (PartitionKey partition : share.partitions()) {
                partitions++;
                moved += member.assigned().containsKey(partition) ? 0 : 1;
            }
            next = next.withMember(inGeneration(
                    member,
                    classic.generation(),
                    share.partitions(),
                    member.requireClassic().hasJoined(),
                    share.assignment()));
        }
        return next.withOutcome(partitions, moved).completedAt(nowMs);
    }

    private static Member inGeneration(
            Member member, long generation, Set<PartitionKey> partitions, boolean hasJoined, Bytes assignment) {
        SortedMap<PartitionKey, Long> assigned = new TreeMap<>();
        partitions.forEach(partition -> assigned.put(partition, generation));
        return member.withProfile(member.profile())
                .withPartitions(generation, assigned, new TreeMap<>(), new TreeSet<>())
                .withClassic(new ClassicMember(member.requireClassic().protocols(), hasJoined, assignment));
    }
}

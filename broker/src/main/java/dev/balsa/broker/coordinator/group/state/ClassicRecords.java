package dev.balsa.broker.coordinator.group.state;

import dev.balsa.broker.coordinator.group.state.ClassicGroup.Phase;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/** Applies the records of the classic protocol. */
final class ClassicRecords {
    private ClassicRecords() {}

    static Group apply(Group group, GroupRecord.Classic record, long nowMs) {
        return switch (record) {
            case GroupRecord.ClassicMemberStored stored -> store(group, stored);
            case GroupRecord.JoinPhaseStarted _ ->
                group.withClassic(group.requireClassic().in(Phase.PREPARING));
            case GroupRecord.GenerationStarted started -> start(group, started);
            case GroupRecord.GenerationAssigned assigned -> assign(group, assigned, nowMs);
            case GroupRecord.GroupUpgraded upgraded -> upgrade(group, upgraded.generation());
            case GroupRecord.GroupDowngraded downgraded -> downgrade(group, downgraded.knownEpoch());
            case GroupRecord.MixedMemberJoined joined -> join(group, joined);
            case GroupRecord.MixedMemberSynced synced -> {
                Member member = GroupsState.member(group, synced.memberId());
                yield group.withMember(
                        member.withClassic(member.requireClassic().synced(false, synced.assignment(), member.epoch())));
            }
        };
    }

    private static Group join(Group group, GroupRecord.MixedMemberJoined joined) {
        var classic =
                new ClassicMember(joined.protocols(), true, Bytes.EMPTY, joined.generation(), ClassicMember.NOT_SYNCED);
        return group.withEpoch(joined.generation())
                .withMember(GroupsState.member(group, joined.memberId()).withClassic(classic));
    }

    private static Group upgrade(Group group, long generation) {
        Group next = group.withEpoch(generation).withClassic(null);
        boolean isStable = group.requireClassic().phase() == Phase.STABLE;
        for (Member member : group.members().values()) {
            ClassicMember classic = member.requireClassic();
            if (isStable && !classic.hasJoined()) {
                continue;
            }
            // A static member that was late for the join phase may still consume, so it is no longer away.
            next = next.withMember(member.withProfile(member.profile())
                    .withClassic(classic.unsynced(
                            classic.hasJoined(), classic.hasJoined() ? generation : classic.generation())));
        }
        return next;
    }

    /** Each member keeps its generation, so that it can commit before it joins again. */
    private static Group downgrade(Group group, long knownEpoch) {
        long generation = group.epoch() + 1;
        Group next = group.withEpoch(generation)
                .withClassic(new ClassicGroup(ClassicGroup.CONSUMER, Phase.PREPARING, generation, ""));
        for (Member member : group.members().values()) {
            ClassicMember classic = member.requireClassic();
            next = next.withMember(inGeneration(
                    member,
                    generation,
                    member.owned(),
                    classic.unsynced(classic.generation() > knownEpoch, classic.generation())));
        }
        return next;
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
        ClassicMember before = previous == null
                ? new ClassicMember(List.of(), false, Bytes.EMPTY, classic.generation(), ClassicMember.NOT_SYNCED)
                : previous.requireClassic();
        member = member.withClassic(new ClassicMember(
                stored.protocols(),
                stored.hasJoined(),
                before.assignment(),
                before.generation(),
                before.syncedEpoch()));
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
            ClassicMember before = member.requireClassic();
            next = next.withMember(inGeneration(
                    member,
                    started.generation(),
                    member.assigned().keySet(),
                    new ClassicMember(
                            before.protocols(),
                            false,
                            before.assignment(),
                            started.generation(),
                            before.syncedEpoch())));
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
                    member.requireClassic()
                            .synced(member.requireClassic().hasJoined(), share.assignment(), classic.generation())));
        }
        return next.withOutcome(partitions, moved).completedAt(nowMs);
    }

    private static Member inGeneration(
            Member member, long generation, Set<PartitionKey> partitions, ClassicMember classic) {
        SortedMap<PartitionKey, Long> assigned = new TreeMap<>();
        partitions.forEach(partition -> assigned.put(partition, generation));
        return member.withProfile(member.profile())
                .withPartitions(generation, assigned, new TreeMap<>(), new TreeSet<>())
                .withClassic(classic);
    }
}

package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicGroup.Phase;
import dev.balsa.broker.coordinator.group.state.ClassicMember.Protocol;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.GroupEvent.Cause;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.Rebalance;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Starts and ends the join phase of a classic group. */
final class ClassicRebalancer {
    private ClassicRebalancer() {}

    /** @param reasons the events of this round that call for a rebalance; may be empty */
    static List<GroupRecord> advance(Group group, List<GroupEvent> reasons, TopicCatalog catalog, long nowMs) {
        List<GroupRecord> records = new ArrayList<>();
        boolean isPreparing = group.requireClassic().phase() == Phase.PREPARING;
        if (!reasons.isEmpty()) {
            records.add(new GroupRecord.RebalanceRecorded(
                    group.name(),
                    new Rebalance(
                            group.members().isEmpty() ? group.epoch() : group.epoch() + 1,
                            nowMs,
                            group.members().isEmpty() ? nowMs : Rebalance.OPEN,
                            reasons.subList(0, Math.min(reasons.size(), Rebalance.MAX_EVENTS)),
                            Math.max(0, reasons.size() - Rebalance.MAX_EVENTS),
                            group.members().size(),
                            0,
                            0)));
            if (!isPreparing && !group.members().isEmpty()) {
                records.add(new GroupRecord.JoinPhaseStarted(group.name()));
                isPreparing = true;
            }
        }
        if (isPreparing) {
            records.addAll(startGeneration(group, catalog));
        }
        return records;
    }

    /** Returns no records while the group has to wait for a member. */
    private static List<GroupRecord> startGeneration(Group group, TopicCatalog catalog) {
        Member leader = null;
        for (Member member : group.members().values()) {
            if (member.requireClassic().hasJoined()) {
                if (leader == null || member.id().equals(group.requireClassic().leaderId())) {
                    leader = member;
                }
            } else if (!member.away()) {
                return List.of();
            }
        }
        if (leader == null) {
            return List.of();
        }
        long generation = group.epoch() + 1;
        String protocol = selectProtocol(group.members().values().stream()
                .map(member -> member.requireClassic().protocols())
                .toList());
        return List.of(
                new GroupRecord.AssignmentMade(
                        group.name(), generation, protocol, new Subscriptions(catalog).subscribedTopics(group)),
                new GroupRecord.GenerationStarted(group.name(), generation, leader.id()));
    }

    /**
     * Removes the members that have not joined, or the leader that has not sent an assignment. As in Kafka, a static
     * member that has not joined stays in the next generation, until its session expires.
     */
    static Decision timeOut(GroupsState state, GroupRequest.PhaseTimeout timeout) {
        Group group = state.group(timeout.group());
        ClassicGroup classic = group == null ? null : group.classic();
        if (group == null
                || classic == null
                || classic.phase() != timeout.phase()
                || classic.generation() != timeout.generation()) {
            return Decision.NO_OP;
        }
        boolean isJoining = classic.phase() == Phase.PREPARING;
        List<GroupRecord> records = new ArrayList<>();
        GroupEvent event = null;
        for (Member member : group.members().values()) {
            boolean isLate = isJoining
                    ? !member.requireClassic().hasJoined() && !member.away()
                    : member.id().equals(classic.leaderId());
            if (isLate && isJoining && member.profile().isStatic()) {
                records.add(new GroupRecord.MemberAway(group.name(), member.id()));
            } else if (isLate) {
                records.add(new GroupRecord.MemberRemoved(group.name(), member.id(), group.epoch()));
                event = GroupEvent.of(
                        Cause.REBALANCE_TIMEOUT,
                        member.profile(),
                        isJoining ? "did not join again in time" : "did not send the assignment in time");
            }
        }
        return Decision.of(records, event);
    }

    /** Returns the protocols that every member offers, in the order of the first member. */
    static Set<String> commonProtocols(List<List<Protocol>> offers) {
        Set<String> common = new LinkedHashSet<>(names(offers.getFirst()));
        offers.forEach(offer -> common.retainAll(names(offer)));
        return common;
    }

    /** Each member votes for its first choice among the common protocols, of which there is at least one. */
    static String selectProtocol(List<List<Protocol>> offers) {
        Set<String> common = commonProtocols(offers);
        SortedMap<String, Integer> votes = new TreeMap<>();
        for (List<Protocol> offer : offers) {
            votes.merge(
                    names(offer).stream().filter(common::contains).findFirst().orElseThrow(), 1, Integer::sum);
        }
        return Collections.max(votes.entrySet(), Map.Entry.comparingByValue()).getKey();
    }

    private static List<String> names(List<Protocol> offer) {
        return offer.stream().map(Protocol::name).toList();
    }
}

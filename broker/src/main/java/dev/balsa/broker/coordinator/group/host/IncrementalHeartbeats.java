package dev.balsa.broker.coordinator.group.host;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.error.FailureException;
import dev.balsa.common.error.ErrorReason;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Infers the revocations that a Kafka client has completed but will not report again, since it reports its partitions
 * only when they change. A heartbeat with an old epoch may be one that the client gave up on long ago, so only two
 * things count as evidence:
 *
 * <ul>
 *   <li>The heartbeat omits the partition, and has an epoch in which the partition was already revoked.
 *   <li>The client went from an epoch before the assignment straight to one after the revocation. It leaves an epoch
 *       only by a heartbeat with that epoch, so it was never told of the partition.
 * </ul>
 *
 * Not replicated: a new leader asks a client that was behind for a full report. Event loop only.
 */
final class IncrementalHeartbeats {
    /** @param revokedEpoch a member epoch whose assignment, like all later ones, lacks the partition */
    private record Revocation(long ownedSince, long revokedEpoch, boolean isComplete) {}

    private static final class Client {
        /** The member's epoch when this term began, or 0 if it joined later. */
        final long inheritedEpoch;

        final SortedMap<PartitionKey, Revocation> revocations = new TreeMap<>();
        long highestEpoch;
        boolean needsReport;

        Client(long inheritedEpoch) {
            this.inheritedEpoch = inheritedEpoch;
        }

        void observe(Member member) {
            revocations.keySet().retainAll(member.revoking().keySet());
            member.revoking().forEach((partition, since) -> {
                Revocation known = revocations.get(partition);
                if (known == null || known.ownedSince() != since) {
                    revocations.put(partition, new Revocation(since, member.epoch(), false));
                }
            });
        }

        void onHeartbeat(long epoch, GroupRequest.@Nullable Owned owned) {
            long previousEpoch = Math.max(highestEpoch, inheritedEpoch);
            revocations.replaceAll((partition, revocation) -> {
                boolean isAbsent = owned == null
                        ? revocation.ownedSince() > previousEpoch
                        : !owned.partitions().contains(partition);
                return isAbsent && revocation.revokedEpoch() <= epoch
                        ? new Revocation(revocation.ownedSince(), revocation.revokedEpoch(), true)
                        : revocation;
            });
            highestEpoch = Math.max(highestEpoch, epoch);
        }

        /** The partitions that the member must revoke, and that the client may still have. */
        SortedSet<PartitionKey> held(Member member) {
            SortedSet<PartitionKey> held = new TreeSet<>();
            member.revoking().forEach((partition, since) -> {
                Revocation known = revocations.get(partition);
                if (known == null || known.ownedSince() != since || !known.isComplete()) {
                    held.add(partition);
                }
            });
            return held;
        }
    }

    private final Map<MemberKey, Client> clients = new HashMap<>();

    IncrementalHeartbeats(GroupsState state) {
        for (Group group : state.groups().resident()) {
            for (Map.Entry<String, Member> member : group.members().entrySet()) {
                if (member.getValue().classic() == null) {
                    Client client = new Client(member.getValue().epoch());
                    client.observe(member.getValue());
                    clients.put(new MemberKey(group.name(), member.getKey()), client);
                }
            }
        }
    }

    /** @param state the state after applying the record */
    void onApplied(GroupRecord record, GroupsState state) {
        switch (record) {
            case GroupRecord.MemberStored stored -> {
                Member member = MemberSessions.member(
                        state, stored.group(), stored.profile().id());
                if (member != null && member.classic() == null) {
                    add(stored.group(), stored.profile().id());
                }
            }
            case GroupRecord.MemberReplaced replaced -> {
                clients.remove(new MemberKey(replaced.group(), replaced.replacedId()));
                add(replaced.group(), replaced.profile().id());
            }
            case GroupRecord.MemberRemoved removed ->
                clients.remove(new MemberKey(removed.group(), removed.memberId()));
            case GroupRecord.MixedMemberJoined joined ->
                clients.remove(new MemberKey(joined.group(), joined.memberId()));
            case GroupRecord.PartitionsChanged changed -> {
                Client client = clients.get(new MemberKey(changed.group(), changed.memberId()));
                Member member = MemberSessions.member(state, changed.group(), changed.memberId());
                if (client != null && member != null) {
                    client.observe(member);
                }
            }
            default -> {}
        }
    }

    private void add(String group, String memberId) {
        clients.putIfAbsent(new MemberKey(group, memberId), new Client(0));
    }

    /**
     * Returns the request to decide. An incremental heartbeat then acknowledges the completed revocations.
     *
     * @param state includes the uncommitted decisions
     * @throws FailureException a retriable error, after which clients send all fields
     */
    GroupRequest resolve(GroupRequest request, GroupsState state) throws FailureException {
        if (!(request instanceof GroupRequest.Heartbeat beat) || !beat.isIncremental()) {
            return request;
        }
        Client client = clients.get(new MemberKey(beat.group(), beat.memberId()));
        Member member = MemberSessions.member(state, beat.group(), beat.memberId());
        long epoch = beat.memberEpoch();
        if (client == null || member == null || epoch > member.epoch()) {
            return beat;
        }
        if (epoch < member.joinEpoch()) {
            // A member that joins again has dropped its partitions, unless the join is a late one.
            client.needsReport |= epoch == 0;
            return beat;
        }
        // The client does not repeat a subscription that a late heartbeat would undo.
        GroupRequest.Heartbeat current = epoch < client.highestEpoch ? beat.withSubscription(null) : beat;
        client.onHeartbeat(epoch, beat.owned());
        SortedSet<PartitionKey> held = client.held(member);
        boolean neededReport = client.needsReport;
        client.needsReport = epoch < client.inheritedEpoch;
        if (neededReport && !client.needsReport && beat.owned() == null && !held.isEmpty()) {
            throw new FailureException(
                    ErrorReason.THROTTLED,
                    "the coordinator does not know which partitions the member has; send a full heartbeat");
        }
        boolean isReport = epoch == member.epoch() && beat.owned() != null;
        return isReport || held.size() == member.revoking().size()
                ? current
                : current.withOwned(member.epoch(), GroupRequest.Owned.of(held));
    }
}

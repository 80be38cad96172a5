package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.config.MigrationPolicy;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.ConsumerEncoding;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupRecord.GenerationAssigned.Share;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.common.error.ErrorReason;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Changes a running group from the classic protocol to server-side assignment, and back (KIP-848). */
final class ProtocolChange {
    /** Bounds the size of the entry if many members claim the same partitions. */
    private static final int MAX_REVOCATIONS = 100_000;

    private ProtocolChange() {}

    /**
     * Returns the records that turn a classic group into a mixed one, in any phase. A member owns whatever it may still
     * be consuming: its last assignment, and the partitions that it kept during its last join.
     *
     * @throws FailureException {@code INCONSISTENT_GROUP_PROTOCOL} if the group must stay a classic one
     */
    static List<GroupRecord> upgrade(Group group, MigrationPolicy policy, TopicCatalog catalog)
            throws FailureException {
        if (!policy.allowsUpgrade()) {
            throw staysClassic(group, "group.consumer.migration.policy allows no upgrade");
        }
        if (!group.requireClassic().isConsumer()) {
            throw staysClassic(group, "its protocol type is " + TopicName.quoted(group.protocolType()));
        }
        long epoch = group.epoch() + 1;
        List<GroupRecord> records = new ArrayList<>();
        records.add(new GroupRecord.GroupUpgraded(group.name(), epoch));
        Set<PartitionKey> taken = new HashSet<>();
        int revocations = 0;
        for (Member member : group.members().values()) {
            SortedMap<PartitionKey, Long> assigned = new TreeMap<>(member.assigned());
            assigned.keySet().removeIf(taken::contains);
            taken.addAll(assigned.keySet());
            SortedMap<PartitionKey, Long> revoking = new TreeMap<>();
            held(group, member, catalog).forEach(partition -> revoking.put(partition, member.epoch()));
            revoking.keySet().removeAll(assigned.keySet());
            revocations += revoking.size();
            if (revocations > MAX_REVOCATIONS) {
                throw staysClassic(group, "its members would revoke more than " + MAX_REVOCATIONS + " partitions");
            }
            if (!revoking.isEmpty()) {
                records.add(new GroupRecord.PartitionsChanged(
                        group.name(), member.id(), epoch, assigned, revoking, new TreeSet<>()));
            }
        }
        return records;
    }

    private static Set<PartitionKey> held(Group group, Member member, TopicCatalog catalog) throws FailureException {
        ClassicMember classic = member.requireClassic();
        var assignment = ConsumerEncoding.readAssignment(classic.assignment());
        if (assignment.isEmpty()
                || ClassicPartitions.metadata(classic.protocols()).isEmpty()) {
            throw staysClassic(group, "its subscriptions or assignments are not in the format of a consumer");
        }
        // librdkafka's built-in assignor only returns to each member the user data of its own subscription.
        if (assignment.get().hasUserData() && !group.assignor().equals(ClassicGroup.COOPERATIVE_ASSIGNOR)) {
            throw staysClassic(
                    group, "its assignor " + TopicName.quoted(group.assignor()) + " passes user data to the members");
        }
        Set<PartitionKey> held = member.owned();
        held.addAll(ClassicPartitions.claimed(member, catalog));
        // The leader may have known of partitions before the coordinator did.
        held.addAll(ClassicPartitions.resolve(assignment.get().partitions(), catalog));
        return held;
    }

    private static FailureException staysClassic(Group group, String cause) {
        return new FailureException(
                ErrorReason.INCONSISTENT_GROUP_PROTOCOL,
                "group " + TopicName.quoted(group.name())
                        + " cannot leave Kafka's classic protocol while it runs, because " + cause
                        + "; stop all its members first, or use another group");
    }

    /**
     * Returns the record that turns a mixed group into a classic one, if only classic members are left.
     *
     * @param before the group at the start of the round
     */
    static List<GroupRecord> downgrade(@Nullable Group before, @Nullable Group group, MigrationPolicy policy) {
        return group != null && group.classic() == null && group.hasOnlyClassicMembers() && policy.allowsDowngrade()
                ? List.of(new GroupRecord.GroupDowngraded(group.name(), before == null ? 0 : before.epoch()))
                : List.of();
    }

    /**
     * Removes from the first cooperative assignment after a downgrade the partitions that another member still has. The
     * members come from different generations, and an assignor may ignore the claims of all but the latest. The member
     * that loses a partition then revokes it and starts the next rebalance (KIP-429).
     */
    static void withholdOwned(Group group, Map<String, Share> shares, TopicCatalog catalog) {
        if (!group.assignor().equals(ClassicGroup.COOPERATIVE_ASSIGNOR)) {
            return;
        }
        Map<PartitionKey, String> owners = new HashMap<>();
        for (Member member : group.members().values()) {
            if (member.requireClassic().syncedEpoch() == ClassicMember.NOT_SYNCED) {
                ClassicPartitions.claimed(member, catalog).stream()
                        .filter(partition -> member.ownedSince(partition) != null)
                        .forEach(partition -> owners.put(partition, member.id()));
            }
        }
        shares.replaceAll((id, share) -> {
            SortedSet<PartitionKey> free = new TreeSet<>(share.partitions());
            return free.removeIf(
                            partition -> !owners.getOrDefault(partition, id).equals(id))
                    ? new Share(
                            ClassicPartitions.assignment(Objects.requireNonNull(group.member(id)), free, catalog), free)
                    : share;
        });
    }
}

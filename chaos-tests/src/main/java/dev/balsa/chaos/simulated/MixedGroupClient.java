package dev.balsa.chaos.simulated;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin.IdOrigin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicSync;
import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ClassicGroup;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.ConsumerEncoding;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.PartitionKey;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.workload.WorkloadContext;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.simulation.engine.Randomness;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A consumer that restarts at random until {@link #settle}, each time with any of the group protocols. */
final class MixedGroupClient {
    private static final String GROUP = "mixed";
    private static final int SESSION_MS = 3_000;

    /** Above the session timeout, since a classic group reassigns the partitions of a late static member. */
    private static final int REBALANCE_MS = 20_000;

    private static final long CALL_TIMEOUT_MS = 700;
    private static final int REQUEST_BYTES = 100;

    private enum Protocol {
        EAGER,
        COOPERATIVE,
        KIP_848,
        GRPC
    }

    private enum Step {
        JOIN,
        SYNC,
        HEARTBEAT
    }

    private final WorkloadContext workload;
    private final MixedGroupOracle oracle;
    private final CoordinatorCaller caller;
    private final Randomness random;
    private final String instanceId;
    private Protocol protocol = Protocol.COOPERATIVE;
    private Step step = Step.JOIN;
    private String memberId = "";

    /** The member epoch or the generation; 0 before the first. */
    private long epoch;

    /** The latest assignment, and the partitions that the member owns. Revocation takes an iteration. */
    private Set<Integer> assigned = Set.of();

    private Set<Integer> held = Set.of();
    private SortedSet<PartitionKey> reported = new TreeSet<>();

    /** As of this classic member's last join. */
    private @Nullable Group joined;

    private boolean isStable;
    private boolean isSettling;
    private boolean isStopped;

    /** @param instanceId empty for a dynamic member */
    MixedGroupClient(SimulatedCluster cluster, MixedGroupOracle oracle, int number, String instanceId) {
        this.workload = cluster.context().workload();
        this.oracle = oracle;
        this.instanceId = instanceId;
        this.random = cluster.world().random("mixed-member-" + number);
        this.caller = new CoordinatorCaller(cluster.world(), cluster.machines(), random, this::onFailure, this::start);
        reset();
    }

    void start() {
        caller.after(random.between(1, step == Step.HEARTBEAT || !held.equals(assigned) ? 300 : 40), this::act);
    }

    void settle() {
        isSettling = true;
        caller.settle();
    }

    void stop() {
        isStopped = true;
    }

    /** Whether the last heartbeat asked nothing of the member. */
    boolean isStable() {
        return isStable;
    }

    private boolean isClassic() {
        return protocol == Protocol.EAGER || protocol == Protocol.COOPERATIVE;
    }

    private void act() {
        if (isStopped) {
            return;
        }
        if (!isSettling && epoch > 0 && random.chance(0.08)) {
            restart();
        }
        if (protocol == Protocol.EAGER && step == Step.JOIN) {
            assigned = Set.of();
        }
        hold(assigned);
        if (!isClassic()) {
            heartbeat();
            return;
        }
        switch (step) {
            case JOIN -> join();
            case SYNC -> sync();
            case HEARTBEAT -> {
                var beat = new GroupRequest.ClassicHeartbeat(GROUP, memberId, instanceId, epoch);
                call(
                        (api, request) -> api.classicGroups().heartbeat(request, beat, REQUEST_BYTES),
                        _ -> isStable = true);
            }
        }
    }

    private void restart() {
        boolean isCrash = random.chance(0.05);
        if (!isCrash && !isClassic()) {
            var leave = new GroupRequest.Leave(GROUP, memberId, 0, !instanceId.isEmpty(), "");
            caller.send((api, request) -> api.groups().leave(request, leave, REQUEST_BYTES));
        } else if (!isCrash && instanceId.isEmpty()) {
            var leave = new GroupRequest.RemoveMember(GROUP, memberId, "", "");
            caller.send((api, request) -> api.classicGroups().remove(request, leave, REQUEST_BYTES));
        }
        // A majority of classic members makes the group change its type often.
        protocol = random.pick(
                random.chance(0.7)
                        ? List.of(Protocol.EAGER, Protocol.COOPERATIVE)
                        : List.of(Protocol.KIP_848, Protocol.GRPC));
        reset();
    }

    private void reset() {
        assigned = Set.of();
        reported = new TreeSet<>();
        hold(assigned);
        memberId = protocol + "-" + Long.toHexString(random.nextLong());
        epoch = 0;
        joined = null;
        step = Step.JOIN;
    }

    private void hold(Set<Integer> partitions) {
        if (!partitions.equals(held)) {
            held = partitions;
            oracle.onHolding(memberId, held);
        }
    }

    private void onAssigned(Collection<Integer> partitions) {
        assigned = new TreeSet<>(partitions);
        Set<Integer> all = new TreeSet<>(held);
        all.addAll(assigned);
        hold(all);
    }

    private Subscription subscription() {
        return Subscription.ofTopics(List.of(workload.topic()));
    }

    private void heartbeat() {
        var beat = new GroupRequest.Heartbeat(
                GROUP,
                memberId,
                epoch,
                instanceId,
                subscription(),
                GroupRequest.Owned.of(reported),
                /* lastEpoch= */ 0,
                SESSION_MS,
                /* heartbeatIntervalMs= */ 300,
                REBALANCE_MS,
                /* assignor= */ "",
                /* clientId= */ "",
                /* clientHost= */ "",
                /* isIncremental= */ protocol == Protocol.KIP_848);
        call((api, request) -> api.groups().heartbeat(request, beat, 0, REQUEST_BYTES), member -> {
            epoch = member.epoch();
            step = Step.HEARTBEAT;
            isStable = member.isReconciled();
            reported = new TreeSet<>(member.assigned().keySet());
            onAssigned(reported.stream().map(PartitionKey::partition).toList());
        });
    }

    private void join() {
        Bytes metadata =
                ConsumerEncoding.metadata(subscription().topics(), Map.of(workload.topic(), List.copyOf(held)));
        var join = new ClassicJoin(
                GROUP,
                epoch == 0 ? IdOrigin.GENERATED : IdOrigin.CLIENT,
                new MemberProfile(memberId, instanceId, "", "", subscription(), "", SESSION_MS, 0, REBALANCE_MS),
                ClassicGroup.CONSUMER,
                List.of(new ClassicMember.Protocol(ClassicGroup.COOPERATIVE_ASSIGNOR, metadata)));
        call(
                (api, request) -> api.classicGroups().join(request, join, REQUEST_BYTES),
                response -> onJoined(response.orElseThrow()));
    }

    private void onJoined(Group group) {
        if (joined != null && (joined.classic() == null) != (group.classic() == null)) {
            workload.coverage()
                    .count(group.classic() == null ? Coverage.Event.GROUP_UPGRADES : Coverage.Event.GROUP_DOWNGRADES);
        }
        joined = group;
        epoch = self(group).generation();
        step = Step.SYNC;
    }

    private ClassicMember self(Group group) {
        return Objects.requireNonNull(group.member(memberId)).requireClassic();
    }

    private void sync() {
        Group group = Objects.requireNonNull(joined);
        boolean leads = group.classic() != null && group.classic().leaderId().equals(memberId);
        var sync = new ClassicSync(GROUP, memberId, instanceId, epoch, "", "", leads ? assign(group) : Map.of());
        call((api, request) -> api.classicGroups().sync(request, sync, REQUEST_BYTES), synced -> {
            onAssigned(ConsumerEncoding.readAssignment(self(synced).assignment())
                    .orElseThrow()
                    .partitions()
                    .getOrDefault(workload.topic(), List.of()));
            step = held.equals(assigned) ? Step.HEARTBEAT : Step.JOIN;
        });
    }

    /** Assigns in rotation, but leaves out a partition that another member must revoke first (KIP-429). */
    private Map<String, ClassicSync.Assignment> assign(Group group) {
        Map<Integer, String> owners = new TreeMap<>();
        group.members()
                .forEach((id, member) -> ConsumerEncoding.readMetadata(
                                member.requireClassic().metadata(group.assignor()))
                        .orElseThrow()
                        .owned()
                        .getOrDefault(workload.topic(), List.of())
                        .forEach(partition -> owners.put(partition, id)));
        Map<String, ClassicSync.Assignment> shares = new TreeMap<>();
        for (String id : group.members().keySet()) {
            List<Integer> numbers = IntStream.range(0, workload.partitions().size())
                    .filter(partition -> partition % group.members().size() == shares.size()
                            && owners.getOrDefault(partition, id).equals(id))
                    .boxed()
                    .toList();
            Map<String, List<Integer>> partitions = Map.of(workload.topic(), numbers);
            shares.put(id, new ClassicSync.Assignment(ConsumerEncoding.assignment(0, partitions), partitions));
        }
        return shares;
    }

    private <T> void call(CoordinatorCaller.Call<T> call, Consumer<T> onResponse) {
        long sentAt = oracle.position();
        isStable = false;
        caller.call(call, CALL_TIMEOUT_MS, response -> {
            oracle.onAccepted(memberId, sentAt);
            onResponse.accept(response);
        });
    }

    private boolean onFailure(ErrorReason reason) {
        switch (reason) {
            case UNKNOWN_MEMBER, FENCED_INSTANCE_ID, FENCED_MEMBER_EPOCH, ILLEGAL_GENERATION -> reset();
            case REBALANCE_IN_PROGRESS -> step = Step.JOIN;
            default -> {
                return false;
            }
        }
        return true;
    }
}

package dev.balsa.chaos.simulated;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.balsa.broker.coordinator.group.decide.GroupRequest;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicJoin.IdOrigin;
import dev.balsa.broker.coordinator.group.decide.GroupRequest.ClassicSync;
import dev.balsa.broker.coordinator.group.state.Bytes;
import dev.balsa.broker.coordinator.group.state.ClassicMember;
import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.Member;
import dev.balsa.broker.coordinator.group.state.MemberProfile;
import dev.balsa.broker.coordinator.group.state.Subscription;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.simulation.engine.Randomness;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A member of a classic group. That protocol has no gRPC service, so the member calls the application layer of a broker
 * directly, with delays and lost responses of its own. Until {@link #settle}, it restarts and asks for rebalances at
 * random.
 */
final class ClassicGroupClient {
    private static final String GROUP = "classic";
    private static final int SESSION_MS = 3_000;
    private static final int REBALANCE_MS = 2_000;
    private static final long CALL_TIMEOUT_MS = 1_000;
    private static final int REQUEST_BYTES = 100;

    private enum Step {
        JOIN,
        SYNC,
        HEARTBEAT
    }

    private final SimulatedClientContext context;
    private final CoordinatorCaller caller;
    private final ClassicGroupOracle oracle;
    private final String instanceId;
    private final Randomness random;
    private Step step = Step.JOIN;
    private String memberId = "";
    private long generation;
    private int metadataVersion;

    /** The members to assign to; empty unless this one leads. */
    private Set<String> followers = Set.of();

    private boolean isSettling;
    private boolean isStopped;

    /** @param instanceId empty for a dynamic member */
    ClassicGroupClient(
            SimulatedClientContext context,
            List<SimulatedMachine> machines,
            ClassicGroupOracle oracle,
            int number,
            String instanceId) {
        this.context = context;
        this.oracle = oracle;
        this.instanceId = instanceId;
        this.random = context.world().random("classic-member-" + number);
        this.caller = new CoordinatorCaller(context.world(), machines, random, this::onFailure, this::start);
    }

    void start() {
        caller.after(random.between(1, step == Step.HEARTBEAT ? 400 : 60), this::act);
    }

    void settle() {
        isSettling = true;
        caller.settle();
    }

    void stop() {
        isStopped = true;
    }

    /** Whether the member holds an assignment of the latest generation. */
    boolean isStable() {
        return step == Step.HEARTBEAT && generation >= oracle.latestGeneration();
    }

    private void act() {
        if (isStopped) {
            return;
        }
        if (!isSettling && random.chance(0.02)) {
            step = Step.JOIN;
            if (random.chance(0.5)) {
                memberId = "";
            } else {
                metadataVersion++;
            }
        }
        switch (step) {
            case JOIN -> join();
            case SYNC -> sync();
            case HEARTBEAT -> {
                if (random.chance(0.3)) {
                    commit();
                }
                var beat = new GroupRequest.ClassicHeartbeat(GROUP, memberId, instanceId, generation);
                caller.call(
                        (api, request) -> api.classicGroups().heartbeat(request, beat, REQUEST_BYTES),
                        CALL_TIMEOUT_MS,
                        _ -> {});
            }
        }
    }

    private void join() {
        String id = memberId.isEmpty() ? Long.toHexString(random.nextLong()) : memberId;
        IdOrigin origin =
                !memberId.isEmpty() ? IdOrigin.CLIENT : instanceId.isEmpty() ? IdOrigin.OFFERED : IdOrigin.GENERATED;
        var join = new ClassicJoin(
                GROUP,
                origin,
                new MemberProfile(id, instanceId, "", "", Subscription.NONE, "", SESSION_MS, 0, REBALANCE_MS),
                "simulated",
                List.of(new ClassicMember.Protocol("only", bytes("version " + metadataVersion))));
        caller.call(
                (api, request) -> api.classicGroups().join(request, join, REQUEST_BYTES),
                REBALANCE_MS + CALL_TIMEOUT_MS,
                joined -> {
                    memberId = id;
                    joined.ifPresent(this::onJoined);
                });
    }

    private void onJoined(Group group) {
        String leaderId = group.requireClassic().leaderId();
        generation = group.requireClassic().generation();
        followers = leaderId.equals(memberId) ? group.members().keySet() : Set.of();
        step = Step.SYNC;
        oracle.onJoined(
                generation,
                name(Objects.requireNonNull(group.member(leaderId))),
                group.members().values().stream()
                        .map(ClassicGroupClient::name)
                        .collect(Collectors.toCollection(TreeSet::new)));
    }

    private static String name(Member member) {
        return member.profile().isStatic() ? member.profile().instanceId() : member.id();
    }

    /** Each attempt sends another assignment, of which only one may take effect. */
    private void sync() {
        var share = new ClassicSync.Assignment(bytes(generation + "/" + random.nextLong()), Map.of());
        Map<String, ClassicSync.Assignment> shares = new TreeMap<>();
        followers.forEach(id -> shares.put(id, share));
        var sync = new ClassicSync(GROUP, memberId, instanceId, generation, "", "", shares);
        caller.call(
                (api, request) -> api.classicGroups().sync(request, sync, REQUEST_BYTES),
                REBALANCE_MS + CALL_TIMEOUT_MS,
                group -> {
                    Bytes assignment = Objects.requireNonNull(group.member(memberId))
                            .requireClassic()
                            .assignment();
                    oracle.onSynced(generation, new String(assignment.toArray(), UTF_8));
                    step = Step.HEARTBEAT;
                });
    }

    /** Commits in the background, sometimes with the previous generation, like a delayed request. */
    private void commit() {
        long claimed = generation - random.between(0, 1);
        long latest = oracle.latestGeneration();
        var offset = new GroupRequest.Commit.Offset(context.workload().topic(), null, 0, claimed, -1, "");
        var commit = new GroupRequest.Commit(GROUP, memberId, instanceId, claimed, 0, List.of(offset));
        caller.send((api, request) -> api.offsets()
                .commit(request, commit, REQUEST_BYTES)
                .thenRun(() -> oracle.onCommitted(claimed, latest)));
    }

    private boolean onFailure(ErrorReason reason) {
        if (reason == ErrorReason.UNKNOWN_MEMBER || reason == ErrorReason.FENCED_INSTANCE_ID) {
            // A delayed join of this member's earlier process can fence it.
            memberId = "";
            step = Step.JOIN;
        } else if (reason == ErrorReason.REBALANCE_IN_PROGRESS || reason == ErrorReason.ILLEGAL_GENERATION) {
            step = Step.JOIN;
        } else {
            return false;
        }
        return true;
    }

    private static Bytes bytes(String text) {
        return Bytes.copyOf(text.getBytes(UTF_8));
    }
}

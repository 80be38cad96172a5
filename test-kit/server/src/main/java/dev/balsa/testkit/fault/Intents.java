package dev.balsa.testkit.fault;

import dev.balsa.proto.fault.v1alpha1.FaultServiceGrpc;
import dev.balsa.proto.fault.v1alpha1.ForceRebalanceRequest;
import dev.balsa.proto.fault.v1alpha1.MoveCoordinatorRequest;
import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.GroupMember;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.PartitionServiceGrpc;
import dev.balsa.proto.v1.TransactionState;
import dev.balsa.proto.v1.TransferLeadershipRequest;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.cluster.Brokers;
import dev.balsa.testkit.cluster.Groups;
import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.cluster.Topics;
import dev.balsa.testkit.cluster.Topology;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Evidence;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Carries out faults that name their target by its role, such as a partition's leader. Blocking and thread-safe. */
public final class Intents {
    /** How long a group or a transaction gets to appear, since the application may still be starting. */
    private static final Duration TARGET_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration REBALANCE_TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> TARGETS = List.of("broker", "topic", "group", "transactional_id");

    public enum Intent {
        KILL,
        STOP,
        START,
        RESTART,
        PAUSE,
        RESUME,
        ROLLING_RESTART,
        MOVE_LEADER,
        MOVE_COORDINATOR,
        REBALANCE,
        EXPIRE_SESSION,
        ABORT_TRANSACTION,
        LOSE_UNREPLICATED,
        UNAVAILABLE
    }

    /** The parts of the test kit that faults act on. */
    public record Cluster(Brokers brokers, BrokerRpc rpc, Topology topology, Groups groups) {}

    private final Brokers brokers;
    private final BrokerRpc rpc;
    private final Topology topology;
    private final Groups groups;
    private final BrokerFaults faults;
    private final Rules rules;
    private final Evidence evidence;

    public Intents(Cluster cluster, BrokerFaults faults, Rules rules, Evidence evidence) {
        this.brokers = cluster.brokers();
        this.rpc = cluster.rpc();
        this.topology = cluster.topology();
        this.groups = cluster.groups();
        this.faults = faults;
        this.rules = rules;
        this.evidence = evidence;
    }

    /** Returns the JSON response. */
    public Object inject(Arguments fields) {
        return switch (fields.choice("do", Intent.class)) {
            case KILL -> onBroker(fields, faults::kill);
            case STOP -> onBroker(fields, faults::stop);
            case PAUSE -> onBroker(fields, faults::pause);
            case RESTART ->
                onBroker(fields, broker -> {
                    faults.kill(broker);
                    faults.start(broker);
                });
            case START -> onBrokerById(fields, faults::start);
            case RESUME -> onBrokerById(fields, faults::resume);
            case ROLLING_RESTART -> {
                fields.only("do");
                faults.rollingRestart();
                yield Map.of();
            }
            case MOVE_LEADER -> Map.of("broker", moveLeader(fields.only("do", "topic", "partition", "to")));
            case MOVE_COORDINATOR -> Map.of("broker", moveCoordinator(fields.only("do", "group", "to", "timeout_ms")));
            case REBALANCE -> rebalance(fields.only("do", "group", "wait", "timeout_ms"));
            case EXPIRE_SESSION -> Map.of("members", expire(fields.only("do", "group", "member", "timeout_ms")));
            case ABORT_TRANSACTION -> abort(fields.only("do", "transactional_id", "timeout_ms"));
            case LOSE_UNREPLICATED ->
                loseUnreplicated(fields.only("do", "topic").text("topic"));
            case UNAVAILABLE -> unavailable(fields.only("do", "topic", "ms"));
        };
    }

    private static Object onBrokerById(Arguments fields, Consumer<Integer> fault) {
        int broker = fields.only("do", "broker").number("broker", Integer.MIN_VALUE, Integer.MAX_VALUE);
        fault.accept(broker);
        return Map.of("broker", broker);
    }

    private Object onBroker(Arguments fields, Consumer<Integer> fault) {
        fields.only("do", "broker", "topic", "partition", "group", "transactional_id", "timeout_ms");
        int broker = target(fields);
        fault.accept(broker);
        return Map.of("broker", broker);
    }

    /** Finds the broker that has the role which the fields name. */
    public int target(Arguments fields) {
        List<String> named = TARGETS.stream().filter(fields::has).toList();
        if (named.size() != 1 || (fields.has("partition") && !fields.has("topic"))) {
            throw ControlException.invalid(
                    "name exactly one target: \"broker\", \"topic\" with an optional \"partition\" for its"
                            + " leader, or \"group\" or \"transactional_id\" for its coordinator");
        }
        return switch (named.getFirst()) {
            case "broker" -> fields.number("broker", Integer.MIN_VALUE, Integer.MAX_VALUE);
            case "topic" ->
                topology.leader(fields.text("topic"), partition(fields)).getLeaderId();
            case "group" -> topology.coordinator(group(fields).getGroup());
            default -> {
                String id = fields.text("transactional_id");
                Polling.until(
                        fields.timeout(TARGET_TIMEOUT),
                        () -> Optional.of(id).filter(groups.transactionalIds(List.of())::contains),
                        () -> Topology.unknown("transactional id", id, groups.transactionalIds(List.of())));
                yield topology.transactionCoordinator(id);
            }
        };
    }

    private static int partition(Arguments fields) {
        return fields.number("partition", 0, Integer.MAX_VALUE, 0);
    }

    private DescribeGroupResponse group(Arguments fields) {
        return groups.await(fields.text("group"), fields.timeout(TARGET_TIMEOUT));
    }

    private int moveLeader(Arguments fields) {
        String topic = fields.text("topic");
        int partition = partition(fields);
        int from = topology.leader(topic, partition).getLeaderId();
        int to = successor(
                fields, from, topology.partition(topic, partition).getReplicasList(), topic + "-" + partition);
        evidence.onFault(
                "move_leader of " + topic + "-" + partition + " from broker " + from + " to " + to,
                false,
                "",
                List.of(topic));
        var request = TransferLeadershipRequest.newBuilder()
                .setTarget(Topics.target(topic, partition))
                .setToBroker(to)
                .build();
        Polling.await(
                BrokerRpc.TIMEOUT,
                () -> {
                    var _ = rpc.call(PartitionServiceGrpc.getTransferLeadershipMethod(), request);
                    return topology.leader(topic, partition).getLeaderId() == to;
                },
                () -> "broker " + to + " has not become the leader of " + topic + "-" + partition);
        return to;
    }

    private int moveCoordinator(Arguments fields) {
        String group = group(fields).getGroup();
        int from = topology.coordinator(group);
        int index = rpc.call(
                        GroupServiceGrpc.getFindCoordinatorMethod(),
                        FindCoordinatorRequest.newBuilder().setGroup(group).build())
                .getPartition();
        String subject = "group " + Arguments.quoted(group);
        int to = successor(
                fields, from, topology.partition("__groups", index).getReplicasList(), "the coordinator of " + subject);
        evidence.onFault("move_coordinator of " + subject + " from broker " + from + " to " + to, true);
        var request = MoveCoordinatorRequest.newBuilder()
                .setGroup(group)
                .setToBroker(to)
                .build();
        Polling.await(
                BrokerRpc.TIMEOUT,
                () -> {
                    int current = topology.coordinator(group);
                    if (current != to) {
                        var _ = rpc.tryOn(current, FaultServiceGrpc.getMoveCoordinatorMethod(), request);
                    }
                    return current == to;
                },
                () -> "broker " + to + " has not become the coordinator of " + subject);
        return to;
    }

    private int successor(Arguments fields, int from, List<Integer> replicas, String subject) {
        List<Integer> candidates = replicas.stream()
                .filter(broker -> brokers.state(broker) == Brokers.State.RUNNING)
                .toList();
        if (fields.has("to")) {
            int to = fields.number("to", Integer.MIN_VALUE, Integer.MAX_VALUE);
            if (!candidates.contains(to)) {
                throw ControlException.notFound(
                        "broker " + to + " has no running replica of " + subject + "; use one of " + candidates);
            }
            return to;
        }
        if (candidates.size() < 2) {
            throw ControlException.conflict(subject + " has no other running replica; use more brokers or replicas");
        }
        return candidates.get((candidates.indexOf(from) + 1) % candidates.size());
    }

    private Object rebalance(Arguments fields) {
        String name = group(fields).getGroup();
        Duration timeout = fields.timeout(REBALANCE_TIMEOUT);
        boolean waits = fields.flag("wait", true);
        long epoch = awaitStable(
                        name, -1, waits ? timeout : fields.timeout(TARGET_TIMEOUT), "has no member with partitions")
                .getGroupEpoch();
        evidence.onFault("rebalance of group " + Arguments.quoted(name), false);
        groups.onCoordinator(
                name,
                FaultServiceGrpc.getForceRebalanceMethod(),
                ForceRebalanceRequest.newBuilder().setGroup(name).build());
        if (waits) {
            var _ = awaitStable(
                    name,
                    epoch,
                    timeout,
                    "has not rebalanced; its members must poll meanwhile, or else set \"wait\" to false");
            evidence.onRecovery("group " + Arguments.quoted(name) + " is stable");
        }
        return Map.of();
    }

    private DescribeGroupResponse awaitStable(String name, long afterEpoch, Duration timeout, String problem) {
        return Polling.until(
                timeout,
                () -> groups.find(name).filter(group -> Groups.isStable(group) && group.getGroupEpoch() > afterEpoch),
                () -> Polling.timeout(timeout, "group " + Arguments.quoted(name) + " " + problem));
    }

    private List<String> expire(Arguments fields) {
        String name = group(fields).getGroup();
        String wanted = fields.textOrEmpty("member");
        List<String> members = Polling.until(
                fields.timeout(TARGET_TIMEOUT),
                () -> groups.find(name)
                        .map(group -> group.getMembersList().stream()
                                .filter(member -> wanted.isEmpty()
                                        || List.of(member.getMemberId(), member.getClientId(), member.getInstanceId())
                                                .contains(wanted))
                                .map(GroupMember::getMemberId)
                                .toList())
                        .filter(found -> !found.isEmpty()),
                () -> ControlException.notFound("group " + Arguments.quoted(name) + " has no member"
                        + (wanted.isEmpty() ? "" : " " + Arguments.quoted(wanted)) + "; its members are "
                        + groups.find(name).map(Groups::members).orElse(List.of())));
        evidence.onFault("expire_session of " + members + " in group " + Arguments.quoted(name), true);
        members.forEach(member -> groups.expire(name, member));
        return members;
    }

    private Object abort(Arguments fields) {
        String id = fields.text("transactional_id");
        List<TransactionState> open = List.of(TransactionState.TRANSACTION_STATE_ONGOING);
        Polling.until(
                fields.timeout(TARGET_TIMEOUT),
                () -> Optional.of(id).filter(groups::abort),
                () -> Topology.unknown("open transaction of", id, groups.transactionalIds(open)));
        evidence.onFault("abort_transaction of " + Arguments.quoted(id), true);
        return Map.of();
    }

    private Object loseUnreplicated(String topic) {
        int replicas = topology.findTopic(topic)
                .map(found -> found.getPartitions(0).getReplicasCount())
                .orElse(brokers.ids().size());
        if (replicas < 3) {
            throw ControlException.conflict(
                    "topic " + Arguments.quoted(topic) + " has " + replicas
                            + " replicas, and only a majority without the leader can lose its writes; use three brokers and replicas");
        }
        return rules.add(Rule.parse(Arguments.of("on", "produce", "do", "lose_unreplicated", "topic", topic)))
                .status();
    }

    private Object unavailable(Arguments fields) {
        String topic = topology.topic(fields.text("topic")).getName();
        int durationMs = fields.number("ms", 1, 3_600_000, 0);
        ActiveRule rule = rules.add(Rule.unavailable(topic));
        if (durationMs > 0) {
            CompletableFuture.delayedExecutor(durationMs, TimeUnit.MILLISECONDS, Runnable::run)
                    .execute(rule::deactivate);
        }
        return rule.status();
    }
}

package dev.balsa.testkit.cluster;

import dev.balsa.proto.v1.BrokerMetadata;
import dev.balsa.proto.v1.ClusterServiceGrpc;
import dev.balsa.proto.v1.FindCoordinatorRequest;
import dev.balsa.proto.v1.FindCoordinatorResponse;
import dev.balsa.proto.v1.FindTransactionCoordinatorRequest;
import dev.balsa.proto.v1.FindTransactionCoordinatorResponse;
import dev.balsa.proto.v1.GetClusterRequest;
import dev.balsa.proto.v1.GetMetadataRequest;
import dev.balsa.proto.v1.GetMetadataResponse;
import dev.balsa.proto.v1.GroupServiceGrpc;
import dev.balsa.proto.v1.LeaderHint;
import dev.balsa.proto.v1.MetadataServiceGrpc;
import dev.balsa.proto.v1.PartitionMetadata;
import dev.balsa.proto.v1.TopicMetadata;
import dev.balsa.proto.v1.TransactionServiceGrpc;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;

/** Finds out which brokers lead and coordinate, and waits until they are ready. Blocking and thread-safe. */
public final class Topology {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(90);

    private final Brokers brokers;
    private final BrokerRpc rpc;

    public Topology(Brokers brokers, BrokerRpc rpc) {
        this.brokers = brokers;
        this.rpc = rpc;
    }

    /** Returns a topic as some running broker knows it, which works without a controller. */
    public Optional<TopicMetadata> findTopic(String name) {
        return brokers.idsIn(Brokers.State.RUNNING).stream()
                .flatMap(broker -> topicAt(broker, name).stream())
                .findFirst();
    }

    private Optional<TopicMetadata> topicAt(int broker, String name) {
        return metadata(broker, name)
                .flatMap(found -> found.getTopicsList().stream().findFirst());
    }

    private Optional<GetMetadataResponse> metadata(int broker, String topic) {
        return rpc.tryOn(
                broker,
                MetadataServiceGrpc.getGetMetadataMethod(),
                GetMetadataRequest.newBuilder().addTopics(topic).build());
    }

    /** @throws ControlException if there is no such topic or partition */
    public PartitionMetadata partition(String topic, int partition) {
        TopicMetadata found = topic(topic);
        if (partition >= found.getPartitionsCount()) {
            throw ControlException.notFound("topic " + Arguments.quoted(topic) + " has no partition " + partition
                    + "; use 0 to " + (found.getPartitionsCount() - 1));
        }
        return found.getPartitions(partition);
    }

    /** @throws ControlException if there is no such topic */
    public TopicMetadata topic(String name) {
        return findTopic(name).orElseThrow(() -> {
            if (brokers.idsIn(Brokers.State.RUNNING).isEmpty()) {
                return ControlException.conflict("no broker is running; heal the cluster first");
            }
            List<String> names = rpc
                    .call(MetadataServiceGrpc.getGetMetadataMethod(), GetMetadataRequest.getDefaultInstance())
                    .getTopicsList()
                    .stream()
                    .map(TopicMetadata::getName)
                    .toList();
            return unknown("topic", name, names);
        });
    }

    /** Returns the error for a name that does not exist. */
    public static ControlException unknown(String kind, String name, List<String> existing) {
        return ControlException.notFound("there is no " + kind + " " + Arguments.quoted(name) + "; "
                + (existing.isEmpty()
                        ? "none exists yet"
                        : "there are "
                                + existing.stream()
                                        .limit(20)
                                        .map(Arguments::quoted)
                                        .toList()));
    }

    /** Waits until the running brokers agree on a running leader. */
    public LeaderHint leader(String topic, int partition) {
        var _ = partition(topic, partition);
        return agreed("leader of " + topic + "-" + partition, broker -> leaderAt(broker, topic, partition));
    }

    /** Returns the leader that one broker knows. */
    public Optional<LeaderHint> leaderAt(int broker, String topic, int partition) {
        return topicAt(broker, topic)
                .filter(found -> partition < found.getPartitionsCount())
                .map(found -> found.getPartitions(partition).getLeader());
    }

    public int coordinator(String group) {
        var request = FindCoordinatorRequest.newBuilder().setGroup(group).build();
        return agreed(
                        "coordinator of group " + Arguments.quoted(group),
                        broker -> rpc.tryOn(broker, GroupServiceGrpc.getFindCoordinatorMethod(), request)
                                .map(FindCoordinatorResponse::getCoordinator))
                .getLeaderId();
    }

    public int transactionCoordinator(String transactionalId) {
        var request = FindTransactionCoordinatorRequest.newBuilder()
                .setTransactionalId(transactionalId)
                .build();
        return agreed(
                        "coordinator of transactional id " + Arguments.quoted(transactionalId),
                        broker -> rpc.tryOn(
                                        broker, TransactionServiceGrpc.getFindTransactionCoordinatorMethod(), request)
                                .map(FindTransactionCoordinatorResponse::getCoordinator))
                .getLeaderId();
    }

    private LeaderHint agreed(String role, IntFunction<Optional<LeaderHint>> ask) {
        return Polling.until(
                BrokerRpc.TIMEOUT,
                () -> {
                    List<Integer> running = brokers.idsIn(Brokers.State.RUNNING);
                    List<Optional<LeaderHint>> views = running.stream()
                            .map(broker -> ask.apply(broker)
                                    .map(hint ->
                                            hint.toBuilder().clearEndpoint().build()))
                            .distinct()
                            .toList();
                    return views.size() == 1
                            ? views.getFirst().filter(hint -> running.contains(hint.getLeaderId()))
                            : Optional.empty();
                },
                () -> Polling.timeout(
                        BrokerRpc.TIMEOUT,
                        "there is no " + role + "; brokers " + brokers.idsIn(Brokers.State.RUNNING)
                                + " are running, so heal the cluster or name a broker by its id"));
    }

    /** Waits until a broker serves requests. Without a majority of the brokers, it only waits for the listener. */
    public void awaitStarted(int id) {
        Polling.await(
                START_TIMEOUT,
                () -> {
                    failIfDown(List.of(id));
                    return metadata(id, "").isPresent();
                },
                () -> "broker " + id + " has not started; see " + brokers.log());
        if (2 * brokers.idsIn(Brokers.State.RUNNING).size() > brokers.ids().size()) {
            awaitRegistered();
        }
    }

    /** Waits until every running broker has a controller and knows all of them as alive. */
    public void awaitRegistered() {
        List<Integer> running = brokers.idsIn(Brokers.State.RUNNING);
        Polling.await(
                START_TIMEOUT,
                () -> {
                    failIfDown(running);
                    return running.stream()
                            .allMatch(id -> metadata(id, "")
                                    .filter(view -> knowsAll(view, running))
                                    .isPresent());
                },
                () -> "brokers " + running + " have not formed a cluster; see " + brokers.log());
    }

    private static boolean knowsAll(GetMetadataResponse view, List<Integer> running) {
        return running.contains(view.getControllerId())
                && view.getBrokersList().stream()
                        .filter(BrokerMetadata::getAlive)
                        .map(BrokerMetadata::getId)
                        .toList()
                        .containsAll(running);
    }

    /** Waits until all brokers are registered, and every replica is in sync. */
    public void awaitHealthy() {
        awaitRegistered();
        Set<String> transientKinds = Set.of(
                "NO_CONTROLLER",
                "BROKER_UNREACHABLE",
                "BROKER_NOT_READY",
                "PEER_UNREACHABLE",
                "LEADERLESS",
                "COORDINATOR_UNAVAILABLE",
                "UNDER_REPLICATED");
        List<String> problems = new ArrayList<>();
        Polling.await(
                START_TIMEOUT,
                () -> {
                    problems.clear();
                    rpc
                            .call(ClusterServiceGrpc.getGetClusterMethod(), GetClusterRequest.getDefaultInstance())
                            .getProblemsList()
                            .stream()
                            .filter(problem -> transientKinds.contains(problem.getKind()))
                            .forEach(problem -> problems.add(problem.getMessage()));
                    return problems.isEmpty();
                },
                () -> "the cluster is not healthy: " + String.join("; ", problems));
    }

    private void failIfDown(List<Integer> ids) {
        for (int id : ids) {
            if (brokers.state(id) == Brokers.State.DOWN) {
                throw ControlException.conflict("broker " + id + " has ended: " + brokers.endReason(id));
            }
        }
    }
}

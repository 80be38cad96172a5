package dev.balsa.broker.bootstrap;

import dev.balsa.broker.config.ControllerVoter;
import dev.balsa.log.DataDirectory;
import dev.balsa.proto.internal.v1.NodeState;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the cluster of a node whose directories are empty. The node joins the cluster of any peer that has one. Only
 * the founder, the controller with the lowest id, creates a cluster, after two consecutive rounds in which every
 * controller reported the same empty directory. Two rounds prove that all were empty at one instant; the second also
 * makes them discard delayed responses from a cluster that no longer exists.
 */
public final class ClusterFormation implements Discovery {
    /** Time for surviving brokers, whose addresses an empty controller cannot know, to probe it first. */
    private static final int LISTEN_MS = 600;

    private static final int CALLER_EXPIRY_MS = 3_000;

    /** A node that treats this one as a peer, and has a cluster or other controllers. */
    private record Caller(NodeState state, long heardMs) {}

    private final NodeState self;
    private final NavigableMap<Integer, String> voters;
    private final Optional<String> requiredClusterId;
    private final Prober prober;
    private final Supplier<UUID> ids;
    private final Map<Integer, NodeState> responses = new TreeMap<>();
    private final Map<Integer, Caller> callers = new TreeMap<>();
    /** Incarnations seen in the first round; empty unless the second round is running. */
    private final Map<Integer, String> firstRound = new TreeMap<>();

    /**
     * @param self node id, incarnation, endpoint and at least one voter
     * @param requiredClusterId if present, the node joins only this cluster and never creates one
     */
    public ClusterFormation(NodeState self, Optional<String> requiredClusterId, Prober prober, Supplier<UUID> ids) {
        this.self = self;
        this.voters = new TreeMap<>(self.getVotersMap());
        this.requiredClusterId = requiredClusterId;
        this.prober = prober;
        this.ids = ids;
    }

    /** Includes this node's own entry: a second node with its id finds the first one there. */
    @Override
    public NavigableMap<Integer, List<String>> targets() {
        NavigableMap<Integer, List<String>> targets = new TreeMap<>();
        callers.forEach((id, caller) -> targets.put(id, List.of(caller.state().getEndpoint())));
        voters.forEach((id, endpoint) -> targets.put(id, List.of(endpoint)));
        return targets;
    }

    @Override
    public NodeState request(int nodeId) {
        return self.toBuilder()
                .setReceiverId(nodeId)
                .setConfirm(!firstRound.isEmpty())
                .build();
    }

    @Override
    public void onResponse(NodeState request, NodeState response) {
        responses.put(response.getNodeId(), response);
    }

    @Override
    public void onFailure(int nodeId, ProbeFailure failure) {
        if (nodeId == self.getNodeId() && self.getEndpoint().equals(voters.get(nodeId))) {
            // Behind NAT a node may be unable to reach its own advertised address.
            responses.put(nodeId, self);
        } else {
            responses.remove(nodeId);
        }
    }

    @Override
    public NodeState onRequest(NodeState request) {
        int id = request.getNodeId();
        if (id != self.getNodeId() && request.getReceiverId() == self.getNodeId()) {
            if (request.getConfirm()) {
                responses.clear();
                prober.restart();
            }
            boolean otherControllers =
                    request.containsVoters(id) && !request.getVotersMap().equals(voters);
            if ((isMember(request) || otherControllers)
                    && callers.put(id, new Caller(request, prober.nowMs())) == null) {
                prober.probeNow(id);
            }
        }
        return self;
    }

    /**
     * Returns the identity to format with, once it is known. The caller must format before it handles another event.
     */
    public Optional<DataDirectory.Identity> decide() {
        callers.values().removeIf(caller -> prober.nowMs() - caller.heardMs() > CALLER_EXPIRY_MS);
        responses.keySet().removeIf(id -> !voters.containsKey(id) && !callers.containsKey(id));
        if (responses.values().stream().noneMatch(this::revealsDuplicate)) {
            for (NodeState peer : responses.values()) {
                if (mayJoin(peer)) {
                    return Optional.of(identity(peer.getClusterId(), peer.getInitialControllersList()));
                }
            }
        }
        if (self.getNodeId() != voters.firstKey() || !objections().isEmpty()) {
            firstRound.clear();
            return Optional.empty();
        }
        if (!responses.keySet().equals(voters.keySet()) || prober.nowMs() < LISTEN_MS) {
            return Optional.empty();
        }
        Map<Integer, String> round = new TreeMap<>();
        responses.forEach((id, peer) -> round.put(id, peer.getIncarnation()));
        if (round.equals(firstRound)) {
            List<String> controllers = new ArrayList<>();
            round.forEach((id, incarnation) -> controllers.add(id + "@" + voters.get(id) + ":" + incarnation));
            return Optional.of(identity(ids.get().toString(), controllers));
        }
        firstRound.putAll(round);
        responses.clear();
        prober.restart();
        return Optional.empty();
    }

    /** Describes why the node is still waiting. */
    public String status() {
        List<String> reasons = new ArrayList<>(objections());
        voters.forEach((id, endpoint) -> {
            if (!responses.containsKey(id)) {
                String problem = prober.problem(id);
                reasons.add("no response from controller " + id + " at " + endpoint
                        + (problem.isEmpty() ? "" : " (" + problem + ")"));
            }
        });
        return "The data directory is empty; waiting for a member of an existing cluster, or for all controllers to create one: "
                + (reasons.isEmpty() ? "see the log of controller " + voters.firstKey() : String.join("; ", reasons));
    }

    /** Reasons not to create a cluster. */
    private Set<String> objections() {
        Set<String> objections = new LinkedHashSet<>();
        requiredClusterId.ifPresent(id -> objections.add(
                "cluster.id is set, so this node only joins cluster " + id + " (remove it to create a cluster)"));
        Stream.concat(responses.values().stream(), callers.values().stream().map(Caller::state))
                .forEach(peer -> {
                    String name = "node " + peer.getNodeId() + " at " + peer.getEndpoint();
                    if (revealsDuplicate(peer)) {
                        objections.add("node.id=" + self.getNodeId() + " is in use according to " + name
                                + " (give each node its own id)");
                    } else if (peer.getControllersCount() > 0) {
                        objections.add(name + " belongs to cluster " + peer.getClusterId()
                                + ", whose controllers are now " + new TreeMap<>(peer.getControllersMap())
                                + " (put them in controller.quorum.voters)");
                    } else if (!peer.getVotersMap().equals(voters)) {
                        objections.add(name + " has controller.quorum.voters " + new TreeMap<>(peer.getVotersMap())
                                + ", this node " + voters + " (make them equal)");
                    } else if (isMember(peer)) {
                        objections.add(name + " belongs to cluster " + peer.getClusterId());
                    }
                });
        return objections;
    }

    private boolean revealsDuplicate(NodeState peer) {
        return peer.getIdInUse()
                || (peer.getNodeId() == self.getNodeId()
                        && !peer.getIncarnation().equals(self.getIncarnation()));
    }

    /**
     * One mistyped address must not lead into another cluster, so a single peer has to name the same controllers: as
     * its configuration, as the current ones, or as the initial ones that have since changed.
     */
    private boolean mayJoin(NodeState peer) {
        if (!isMember(peer)) {
            return false;
        }
        if (requiredClusterId.isPresent()) {
            return requiredClusterId.get().equals(peer.getClusterId());
        }

        long agreeing = responses.values().stream()
                .filter(other -> voters.containsKey(other.getNodeId())
                        && other.getClusterId().equals(peer.getClusterId()))
                .count();
        return matchesVoters(peer.getVotersMap())
                || matchesVoters(peer.getControllersMap())
                || (peer.getControllersCount() > 0 && matchesVoters(initialControllers(peer)))
                || agreeing > voters.size() / 2;
    }

    private boolean matchesVoters(Map<Integer, String> controllers) {
        Map<Integer, String> theirs = new TreeMap<>(controllers);
        // A replacement machine may have a new address.
        theirs.computeIfPresent(self.getNodeId(), voters::getOrDefault);
        return theirs.equals(voters);
    }

    private static Map<Integer, String> initialControllers(NodeState peer) {
        return ControllerVoter.parseAll(peer.getInitialControllersList()).stream()
                .collect(Collectors.toMap(
                        ControllerVoter::brokerId,
                        controller -> controller.endpoint().toString()));
    }

    private static boolean isMember(NodeState peer) {
        return !peer.getClusterId().isEmpty();
    }

    private DataDirectory.Identity identity(String clusterId, List<String> controllers) {
        return new DataDirectory.Identity(
                clusterId, self.getNodeId(), UUID.fromString(self.getIncarnation()), controllers);
    }
}

package dev.balsa.broker.cluster.health;

import dev.balsa.broker.controller.Racks;
import dev.balsa.broker.metadata.BrokerRegistration;
import dev.balsa.broker.metadata.MetadataImage;
import dev.balsa.broker.metadata.PartitionAssignment;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * Warns of partitions and a controller quorum that the loss of one rack would stop. A cluster in a single
 * rack is not meant to survive that, so it gets no warning.
 */
public record RackHealth(List<Integer> initialControllers) implements HealthCheck {

    static final String DEPENDENCY = "RACK_DEPENDENCY";
    static final String MISSING = "RACK_MISSING";

    private static final int MIN_RACKS = 3;

    private record Affected(Set<String> racks, List<PartitionId> partitions) {}

    @Override
    public List<Problem> checkCluster(Cluster cluster) {
        return check(cluster.image());
    }

    /** Checks the intended placement, which a reassignment may not have reached yet. */
    public List<Problem> check(MetadataImage image) {
        Racks racks = new Racks(image);
        List<Integer> nodes = staying(image, _ -> true);
        List<Integer> hosts = staying(image, broker -> !broker.controllerOnly());
        List<Integer> unlabeled =
                hosts.stream().filter(id -> racks.of(id).isEmpty()).toList();
        List<Problem> problems = new ArrayList<>();
        if (!unlabeled.isEmpty() && unlabeled.size() < hosts.size()) {
            problems.add(Problem.warning(
                    MISSING,
                    Problem.CLUSTER,
                    "brokers " + unlabeled + " have no broker.rack, so each counts as a rack of its own and may share a"
                            + " real one with other replicas; set broker.rack on them, and restart them"));
        }
        if (nodes.stream()
                        .map(racks::of)
                        .filter(rack -> !rack.isEmpty())
                        .distinct()
                        .count()
                > 1) {
            problems.addAll(checkPartitions(racks, hosts));
            checkControllers(racks, nodes).ifPresent(problems::add);
        }
        return problems;
    }

    private static List<Integer> staying(MetadataImage image, Predicate<BrokerRegistration> selected) {
        return image.brokers().values().stream()
                .filter(selected)
                .map(BrokerRegistration::id)
                .filter(id -> !image.membership().isDecommissioning(id))
                .toList();
    }

    private static List<Problem> checkPartitions(Racks racks, List<Integer> hosts) {
        Map<Integer, String> remedies = new HashMap<>();
        Map<String, Affected> byRemedy = new TreeMap<>();
        for (PartitionAssignment assignment : racks.image().partitions().values()) {
            List<Integer> brokers = assignment.partition().brokers();
            racks.criticalRack(brokers).ifPresent(rack -> {
                Affected affected = byRemedy.computeIfAbsent(
                        remedies.computeIfAbsent(brokers.size(), size -> partitionRemedy(racks, size, hosts)),
                        _ -> new Affected(new TreeSet<>(), new ArrayList<>()));
                affected.racks().add(TopicName.quoted(rack));
                affected.partitions()
                        .add(new PartitionId(
                                assignment.topic(), assignment.partition().partition()));
            });
        }
        List<Problem> problems = new ArrayList<>();
        byRemedy.forEach((remedy, affected) -> problems.add(
                warning(String.join(" or ", affected.racks()), Problem.names(affected.partitions()), remedy)));
        return problems;
    }

    private static String partitionRemedy(Racks racks, int replicas, List<Integer> hosts) {
        if (racks.canSpread(replicas, hosts)) {
            return "run `balsa cluster rebalance`";
        }
        return (racks.canSpread(MIN_RACKS, hosts)
                        ? "no placement of that many replicas in these racks avoids this, so add racks or run `balsa"
                                + " topic alter TOPIC --replication-factor 3`"
                        : "add a broker in a third rack")
                + ", and then run `balsa cluster rebalance`";
    }

    private Optional<Problem> checkControllers(Racks racks, List<Integer> nodes) {
        List<Integer> voters = racks.image().membership().controllersOr(initialControllers);
        return racks.criticalRack(voters)
                .map(rack -> warning(
                        TopicName.quoted(rack), "the controller quorum", controllerRemedy(racks, voters, rack, nodes)));
    }

    /** Names one step. A quorum that needs several gets the next one from the next check. */
    private static String controllerRemedy(Racks racks, List<Integer> voters, String rack, List<Integer> nodes) {
        if (!racks.canSpread(MIN_RACKS, nodes)) {
            return "add a node in a third rack, and make it a controller";
        }
        int from = voters.stream()
                .filter(id -> racks.of(id).equals(rack))
                .findFirst()
                .orElseThrow();
        String addition = nodes.stream()
                .filter(to -> !voters.contains(to) && racks.costOfMove(voters, from, to) < 0)
                .findFirst()
                .map(to -> "`balsa controller add " + to + "` and then ")
                .orElse("");
        return "run " + addition + "`balsa controller remove " + from + "`";
    }

    private static Problem warning(String racks, String stopped, String remedy) {
        return Problem.warning(
                DEPENDENCY,
                Problem.CLUSTER,
                "the loss of rack " + racks + " would leave " + stopped + " without a majority; " + remedy);
    }
}

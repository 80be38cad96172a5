package dev.balsa.chaos.nemesis;

import dev.balsa.chaos.plan.PlanText;
import dev.balsa.chaos.plan.Target;
import dev.balsa.client.BalsaException;
import dev.balsa.client.admin.BalsaAdmin;
import dev.balsa.client.admin.PartitionDescription;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Resolves a fault target to broker ids through the admin API. Falls back to the last known result, so that faults
 * continue while the cluster is unavailable.
 */
final class Targets {
    /** Thrown when a target cannot currently be resolved. */
    static final class UnknownTargetException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        UnknownTargetException(String message) {
            super(message);
        }
    }

    private final List<Integer> brokers;
    private final Supplier<BalsaAdmin> admins;

    private final UnaryOperator<String> names;
    private final Map<Target.Role, Integer> lastKnown = new ConcurrentHashMap<>();

    /**
     * @param brokers all broker ids
     * @param admins creates admin clients with short timeouts
     * @param names maps a partition, group or transactional id of the plan to that of the cluster
     */
    Targets(List<Integer> brokers, Supplier<BalsaAdmin> admins, UnaryOperator<String> names) {
        this.names = names;
        this.brokers = List.copyOf(brokers);
        this.admins = admins;
    }

    /**
     * Returns the target's broker ids; empty for a client target.
     *
     * @throws UnknownTargetException if the target is a role whose broker has never been known
     */
    List<Integer> resolve(Target target) {
        return target.resolve(brokers, this::holder);
    }

    private int holder(Target.Role role) {
        String problem = "no broker is " + PlanText.target(role);
        try (BalsaAdmin admin = admins.get()) {
            int broker = lookUp(admin, role);
            if (broker >= 1) {
                lastKnown.put(role, broker);
            }
        } catch (BalsaException e) {
            problem = String.valueOf(e.getMessage());
        }
        Integer broker = lastKnown.get(role);
        if (broker == null) {
            throw new UnknownTargetException(problem);
        }
        return broker;
    }

    /** Returns less than 1 if no broker has the role. */
    private int lookUp(BalsaAdmin admin, Target.Role role) {
        return switch (role) {
            case Target.Leader(String partition) -> describe(admin, partition).leader();
            case Target.Follower(String partition, int pick) -> follower(describe(admin, partition), pick);
            case Target.ControllerLeader() -> admin.describeCluster().controller();
            case Target.Coordinator(String group) ->
                admin.groups().describe(names.apply(group), false).coordinator();
            case Target.TransactionCoordinator(String id) ->
                admin.transactions().describe(names.apply(id)).coordinator();
        };
    }

    private static int follower(PartitionDescription partition, int pick) {
        List<Integer> followers = partition.replicas().stream()
                .filter(id -> id != partition.leader())
                .sorted()
                .toList();
        return followers.isEmpty() ? -1 : followers.get(pick % followers.size());
    }

    private PartitionDescription describe(BalsaAdmin admin, String planned) {
        String partition = names.apply(planned);
        int dash = partition.lastIndexOf('-');
        return admin.describeTopic(partition.substring(0, dash))
                .partitions()
                .get(Integer.parseInt(partition.substring(dash + 1)));
    }
}

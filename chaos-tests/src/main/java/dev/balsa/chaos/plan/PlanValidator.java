package dev.balsa.chaos.plan;

import java.util.List;
import java.util.Optional;

/**
 * Checks that a plan can be executed on a cluster, before any broker starts.
 *
 * @param brokers number of brokers; their ids start at 1
 * @param partitions the workload's partitions, as {@code topic-number}
 * @param groups the workload's consumer groups
 * @param transactionalIds the workload's transactional ids
 */
public record PlanValidator(int brokers, List<String> partitions, List<String> groups, List<String> transactionalIds) {
    /** Returns one message for each fault that cannot be injected; empty if the plan is valid. */
    public List<String> errors(Plan plan) {
        return plan.faults().stream()
                .flatMap(planned -> error(planned).map(error -> "fault " + planned.id() + ": " + error).stream())
                .toList();
    }

    /** Returns a generated plan without the faults for which the cluster is too small. */
    public Plan retainValid(Plan plan) {
        return plan.with(plan.faults().stream()
                .filter(planned -> error(planned).isEmpty())
                .toList());
    }

    private Optional<String> error(PlannedFault planned) {
        FaultKind kind = planned.fault().kind();
        if (kind.scope() == FaultKind.Scope.SIMULATED) {
            return Optional.of(kind.text() + " exists only in balsa simulate --cluster");
        }
        if ((OperatorScript.KINDS.contains(kind) || kind.corruptsDisk()) && brokers < 3) {
            return Optional.of(kind.text() + " needs at least 3 brokers");
        }
        return switch (planned.target()) {
            case Target.Leader(String partition) -> unknown("partition", partition, partitions);
            case Target.Follower _ when brokers == 1 -> Optional.of("a single broker has no followers");
            case Target.Follower(String partition, int _) -> unknown("partition", partition, partitions);
            case Target.Coordinator(String group) -> unknown("group", group, groups);
            case Target.TransactionCoordinator(String id) -> unknown("transactional id", id, transactionalIds);
            case Target.Broker(int id)
            when id < 1 || id > brokers ->
                Optional.of("unknown broker " + id + "; this run has brokers 1 to " + brokers);
            case Target.Broker _,
                    Target.ControllerLeader _,
                    Target.One _,
                    Target.Minority _,
                    Target.Majority _,
                    Target.All _,
                    Target.Client _ -> Optional.empty();
        };
    }

    private static Optional<String> unknown(String kind, String name, List<String> known) {
        return known.contains(name)
                ? Optional.empty()
                : Optional.of("unknown " + kind + " " + name + "; this run has "
                        + (known.isEmpty() ? "none" : String.join(", ", known)));
    }
}

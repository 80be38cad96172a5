package dev.balsa.chaos.plan;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Plans as text:
 *
 * <pre>
 * balsa-plan 1
 * seed 42
 * duration 60000ms
 * 1 at 3000ms for 2000ms kill leader(chaos-0)
 * 2 at 7200ms for 1500ms loss(20) minority(3)
 * </pre>
 *
 * Empty lines and lines that begin with # are skipped.
 */
public final class PlanText {
    static final String FIRST_LINE = "balsa-plan 1";

    private PlanText() {}

    public static List<String> lines(Plan plan) {
        List<String> lines = new ArrayList<>();
        lines.add(FIRST_LINE);
        lines.add("seed " + plan.seed());
        lines.add("duration " + plan.durationMs() + "ms");
        for (PlannedFault fault : plan.faults()) {
            lines.add(line(fault));
        }
        return lines;
    }

    /** @throws PlanFormatException at the first malformed line */
    public static Plan parse(List<String> lines) throws PlanFormatException {
        return PlanParser.parse(lines);
    }

    public static String line(PlannedFault planned) {
        return planned.id() + " at " + planned.atMs() + "ms for " + planned.durationMs() + "ms "
                + fault(planned.fault()) + " " + target(planned.target());
    }

    /** Formats a fault in plan syntax, such as {@code loss(20)}. */
    public static String fault(Fault fault) {
        String arguments = fault.kind().parameters().stream()
                .map(parameter -> parameter.format(fault.get(parameter)))
                .collect(Collectors.joining(","));
        return arguments.isEmpty() ? fault.kind().text() : call(fault.kind().text(), arguments);
    }

    /** Formats a target in plan syntax, such as {@code leader(orders-0)}. */
    public static String target(Target target) {
        return switch (target) {
            case Target.Leader(String partition) -> call("leader", partition);
            case Target.Follower(String partition, int pick) -> call("follower", partition + "," + pick);
            case Target.ControllerLeader() -> "controller-leader";
            case Target.TransactionCoordinator(String id) -> call("transaction-coordinator", id);
            case Target.Coordinator(String group) -> call("coordinator", group);
            case Target.Broker(int id) -> call("broker", id);
            case Target.One(int pick) -> call("one", pick);
            case Target.Minority(int pick) -> call("minority", pick);
            case Target.Majority(int pick) -> call("majority", pick);
            case Target.All() -> "all";
            case Target.Client(int pick) -> call("client", pick);
        };
    }

    private static String call(String name, Object arguments) {
        return name + "(" + arguments + ")";
    }
}

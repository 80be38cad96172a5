package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;

/** Detects a partition assigned to two members in one generation or in one coordinator response. */
final class DualOwner implements Checker {
    private final RollbackPeriods rollbacks;
    private final Findings findings = new Findings(Anomaly.DUAL_OWNER);
    private final Map<Assignment, Owner> owners = new HashMap<>();

    private record Assignment(String group, long generation, String partition) {}

    private record Owner(String member, long line) {}

    DualOwner(RollbackPeriods rollbacks) {
        this.rollbacks = rollbacks;
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.Gained gained
                && gained.generation() != Response.NONE
                && !rollbacks.isDiverged(line.number())) {
            for (String partition : gained.partitions()) {
                findings.countCheck();
                Assignment assignment = new Assignment(gained.group(), gained.generation(), partition);
                Owner owner = owners.putIfAbsent(assignment, new Owner(gained.member(), line.number()));
                if (owner != null && !owner.member().equals(gained.member())) {
                    findings.add(
                            partition + " belongs to " + owner.member() + " and to " + gained.member()
                                    + " in generation " + gained.generation() + " of " + gained.group(),
                            owner.line(),
                            line.number());
                }
            }
        }
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (!(response instanceof Response.Owned owned)) {
            return;
        }
        Map<String, String> memberOf = new HashMap<>();
        for (Request.Ownership owner : owned.owners()) {
            for (String partition : owner.partitions()) {
                findings.countCheck();
                String other = memberOf.putIfAbsent(partition, owner.member());
                if (other != null && !other.equals(owner.member())) {
                    findings.add(
                            "the coordinator reports that " + partition + " belongs to " + other + " and to "
                                    + owner.member(),
                            line.number());
                }
            }
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("the history contains no numbered generations or ownership responses");
    }
}

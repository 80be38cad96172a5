package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;

/** Detects an accepted offset commit for a partition already assigned to another member. */
final class StaleCommit implements Checker {
    private final RollbackPeriods rollbacks;
    private final Findings findings = new Findings(Anomaly.STALE_COMMIT);
    private final Map<GroupPartition, Owner> owners = new HashMap<>();
    private final Map<Long, Late> late = new HashMap<>();

    private record GroupPartition(String group, String partition) {}

    private record Owner(String member, long line) {}

    /** A commit that must be rejected. */
    private record Late(String partition, Owner owner) {}

    StaleCommit(RollbackPeriods rollbacks) {
        this.rollbacks = rollbacks;
    }

    @Override
    public void onEvent(HistoryLine line, HistoryEvent event) {
        if (event instanceof HistoryEvent.Gained gained) {
            for (String partition : gained.partitions()) {
                owners.put(new GroupPartition(gained.group(), partition), new Owner(gained.member(), line.number()));
            }
        }
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (!(operation.request() instanceof Request.Commit commit)
                || commit.member().isEmpty()) {
            return;
        }
        for (String partition : commit.offsets().keySet()) {
            Owner owner = owners.get(new GroupPartition(commit.group(), partition));
            if (owner != null && !owner.member().equals(commit.member())) {
                late.put(operation.number(), new Late(partition, owner));
                return;
            }
        }
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (!(operation.request() instanceof Request.Commit commit)
                || commit.member().isEmpty()) {
            return;
        }
        findings.countCheck();
        Late known = late.remove(operation.number());
        if (known != null && !rollbacks.isDiverged(known.owner().line()) && !rollbacks.isDiverged(line.number())) {
            findings.add(
                    "a commit of " + commit.member() + " for " + known.partition() + " was accepted although "
                            + known.owner().member() + " already owned the partition",
                    known.owner().line(),
                    operation.line(),
                    line.number());
        }
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        late.remove(operation.number());
    }

    @Override
    public void onUnknown(HistoryLine line, Operation operation) {
        late.remove(operation.number());
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no member of a group committed");
    }
}

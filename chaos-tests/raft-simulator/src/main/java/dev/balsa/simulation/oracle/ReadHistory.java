package dev.balsa.simulation.oracle;

import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.engine.InvariantViolation;
import java.util.ArrayList;
import java.util.List;

/** I16: a linearizable read sees every write acknowledged by any node before it began, and no uncommitted one. */
public final class ReadHistory {
    private final ClientHistory writes;
    private final CommittedLog committed;
    /** The minimum index that each read must observe. */
    private final List<Long> minIndexes = new ArrayList<>();

    private long completed;

    public ReadHistory(ClientHistory writes, CommittedLog committed) {
        this.writes = writes;
        this.committed = committed;
    }

    /** Starts a read and returns its id. */
    public long invoke() {
        minIndexes.add(writes.lastAckedIndex());
        return minIndexes.size() - 1L;
    }

    /** Checks a read served at this index, even if its client has timed out. */
    public void completed(SimNode by, long read, long index) {
        if (read < 0 || read >= minIndexes.size()) {
            throw violated("read " + read + " was never made");
        }
        long acknowledged = minIndexes.get((int) read);
        if (index < acknowledged) {
            throw violated("n" + by.number() + " serves read " + read + " with index " + index + " although index "
                    + acknowledged + " had been acknowledged before it began");
        }
        if (index > by.status().commitIndex() || index > committed.lastIndex()) {
            throw violated("n" + by.number() + " serves read " + read + " with index " + index
                    + ", but the commit index is " + committed.lastIndex());
        }
        completed++;
    }

    /** The number of successful reads. */
    public long completed() {
        return completed;
    }

    private static InvariantViolation violated(String message) {
        return new InvariantViolation("I16", message);
    }
}

package dev.balsa.simulation.cluster;

import dev.balsa.raft.core.Persist;

/** Lazily formats a write for the trace. */
record WriteText(Persist write) {
    @Override
    public String toString() {
        return "#" + write.seq()
                + (write.snapshot() != null ? " install snapshot " + write.snapshot() : "")
                + (write.truncateFrom() > 0 ? " truncate from " + write.truncateFrom() : "")
                + (write.hardState() != null ? " " + write.hardState() : "")
                + (write.entries().isEmpty() ? "" : " " + write.entries())
                + (write.sendAfterPersist().isEmpty() ? "" : " then " + write.sendAfterPersist());
    }
}

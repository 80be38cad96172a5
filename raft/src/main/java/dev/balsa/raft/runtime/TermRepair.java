package dev.balsa.raft.runtime;

import dev.balsa.raft.core.Input;
import dev.balsa.raft.log.DiskState;

/**
 * Reloads the core's term boundaries once corruption is repaired. The core assumes an earlier term for entries that
 * were unreadable at startup, and as leader would send that wrong term. Event loop only.
 */
final class TermRepair {
    private final HostedGroup group;
    /** Initially true: corruption found when the log was opened may already be repaired. */
    private boolean needsReload = true;

    TermRepair(HostedGroup group) {
        this.group = group;
    }

    /** Call before reporting a healthy disk to the core, which makes it eligible to lead. */
    void onDiskState(DiskState disk) {
        if (disk.isCorrupt()) {
            needsReload = true;
        } else if (needsReload) {
            needsReload = false;
            group.step(new Input.TermsRead(group.log().terms()));
        }
    }
}

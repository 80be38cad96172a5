package dev.balsa.broker.cluster.recovery;

import java.util.List;

/** The result of one {@link ClusterRecovery#recover} call. */
public sealed interface RecoveryOutcome {
    /** Another broker is the active controller or has newer metadata; the request has to be sent there. */
    record Redirect(int brokerId) implements RecoveryOutcome {}

    /**
     * The state of the cluster before the call's step.
     *
     * @param complete no further call is needed
     * @param unreachableBrokers the ids that the operator has to declare lost
     */
    record Progress(boolean complete, List<LostGroup> groups, List<Integer> unreachableBrokers)
            implements RecoveryOutcome {}
}

package dev.balsa.simulation.fault;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Persist;
import dev.balsa.raft.core.RaftStatus;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.message.RaftMessage;
import dev.balsa.simulation.cluster.ClusterObserver;
import dev.balsa.simulation.cluster.RareState;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimNode;
import java.util.ArrayList;
import java.util.List;

/**
 * Crashes nodes on specific protocol events. Random timing rarely hits the window between a write and its fsync, or
 * between a vote and its use.
 */
final class CrashTriggers implements ClusterObserver {
    private final SimCluster cluster;
    private final List<Fault.TriggeredCrash> armed = new ArrayList<>();
    private boolean isDisabled;

    CrashTriggers(SimCluster cluster) {
        this.cluster = cluster;
    }

    /** @return an action that disarms the trigger */
    Runnable arm(Fault.TriggeredCrash fault) {
        armed.add(fault);
        return () -> armed.remove(fault);
    }

    /** Disarms all triggers and cancels their pending crashes and restarts. */
    void disable() {
        armed.clear();
        isDisabled = true;
    }

    @Override
    public void onWrite(SimNode node, RaftStatus before, RaftStatus after, Persist write) {
        boolean hasHardState = write.hardState() != null;
        boolean hasEntries = !write.entries().isEmpty();
        if (hasHardState) {
            fire(Fault.TriggeredCrash.Trigger.WRITES_HARD_STATE, node);
        }
        if (hasHardState && hasEntries) {
            fire(Fault.TriggeredCrash.Trigger.WRITES_HARD_STATE_AND_ENTRIES, node);
        }
        if (hasEntries) {
            fire(Fault.TriggeredCrash.Trigger.WRITES_ENTRIES, node);
        }
        if (write.entries().stream().anyMatch(entry -> entry.configuration() != null)) {
            fire(Fault.TriggeredCrash.Trigger.WRITES_CONFIGURATION, node);
        }
        if (write.truncateFrom() > 0) {
            fire(Fault.TriggeredCrash.Trigger.TRUNCATES, node);
        }
    }

    @Override
    public void onIteration(Iteration iteration) {
        boolean isLeader = iteration.after().role() == Role.LEADER;
        boolean wasLeader = iteration.before().role() == Role.LEADER;
        if (isLeader && !wasLeader) {
            fire(Fault.TriggeredCrash.Trigger.BECOMES_LEADER, iteration.node());
        }
        if (isLeader && iteration.after().commitIndex() > iteration.before().commitIndex()) {
            fire(Fault.TriggeredCrash.Trigger.COMMITS_AS_LEADER, iteration.node());
        }
    }

    @Override
    public void onSend(SimNode node, Effects.Send send) {
        if (send.message() instanceof RaftMessage.VoteResponse response && response.granted()) {
            fire(Fault.TriggeredCrash.Trigger.GRANTS_VOTE, node);
        } else if (send.message() instanceof RaftMessage.AppendAccepted) {
            fire(Fault.TriggeredCrash.Trigger.ACKNOWLEDGES, node);
        }
    }

    private void fire(Fault.TriggeredCrash.Trigger trigger, SimNode node) {
        for (int i = armed.size() - 1; i >= 0; i--) {
            Fault.TriggeredCrash fault = armed.get(i);
            if (fault.trigger() == trigger) {
                armed.remove(i);
                int process = node.process();
                // Always deferred, because the node is in the middle of an iteration.
                cluster.context().queue().in(fault.delayUs(), () -> crash(fault, node, process));
            }
        }
    }

    private void crash(Fault.TriggeredCrash fault, SimNode node, int process) {
        if (isDisabled || !node.isUp() || node.process() != process) {
            return;
        }
        cluster.context().reached(RareState.CRASH_AT_TRIGGER);
        node.crash(fault.connectionsReset());
        Runnable restart = FaultInjector.restartAction(node);
        cluster.context().queue().in(fault.downUs(), () -> {
            if (!isDisabled) {
                restart.run();
            }
        });
    }
}

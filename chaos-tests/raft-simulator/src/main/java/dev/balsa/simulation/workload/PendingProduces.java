package dev.balsa.simulation.workload;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.core.Role;
import dev.balsa.raft.log.Entry;
import dev.balsa.simulation.cluster.ClusterObserver;
import dev.balsa.simulation.cluster.SimNode;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Models a broker's produce responses: success once the entry with the proposed index and term commits, or an unknown
 * outcome if leadership is lost. The index alone is not enough, since another leader may commit a different entry there
 * (KAFKA-20634).
 */
final class PendingProduces implements ClusterObserver {
    /** Receives results. Must tolerate tokens that are already complete. */
    interface Listener {
        void onRejected(SimNode by, Effects.Result.Rejected result);

        void onCommitted(SimNode by, long token, Entry entry);

        void onUnknownOutcome(SimNode by, long token);
    }

    private record Pending(long token, int term) {}

    private final Listener listener;
    /** Per node: by index of the entry. */
    private final List<SortedMap<Long, Pending>> pending = new ArrayList<>();

    /** Supplies the number of entries proposed with a token. */
    interface Sizes {
        int entries(long token);
    }

    private final Sizes sizes;

    PendingProduces(int nodes, Sizes sizes, Listener listener) {
        this.sizes = sizes;
        this.listener = listener;
        for (int i = 0; i < nodes; i++) {
            pending.add(new TreeMap<>());
        }
    }

    @Override
    public void onResult(SimNode node, Effects.Result result) {
        switch (result) {
            case Effects.Result.Proposed p -> {
                for (int i = 0; i < sizes.entries(p.token()); i++) {
                    pending.get(node.number()).put(p.firstIndex() + i, new Pending(p.token(), p.term()));
                }
                // If leadership was lost in the same iteration, no later event would complete the request.
                if (node.status().role() != Role.LEADER || node.status().term() != p.term()) {
                    failAll(node);
                }
            }
            case Effects.Result.Rejected r -> listener.onRejected(node, r);
            case Effects.Result.ReadReady _,
                    Effects.Result.ReadFailed _,
                    Effects.Result.Transferred _,
                    Effects.Result.TransferFailed _,
                    Effects.Result.ChangeAppended _,
                    Effects.Result.ChangeRejected _ -> {}
        }
    }

    @Override
    public void onApplied(SimNode node, List<Entry> entries) {
        SortedMap<Long, Pending> waiting = pending.get(node.number());
        for (Entry entry : entries) {
            Pending completed = waiting.remove(entry.index());
            if (completed == null) {
                continue;
            }
            if (completed.term == entry.term()) {
                listener.onCommitted(node, completed.token, entry);
            } else {
                listener.onUnknownOutcome(node, completed.token);
            }
        }
    }

    @Override
    public void onIteration(Iteration iteration) {
        boolean stillLeads = iteration.after().role() == Role.LEADER
                && iteration.before().role() == Role.LEADER
                && iteration.after().term() == iteration.before().term();
        if (!stillLeads) {
            failAll(iteration.node());
        }
    }

    @Override
    public void onCrashed(SimNode node) {
        failAll(node);
    }

    private void failAll(SimNode node) {
        SortedMap<Long, Pending> waiting = pending.get(node.number());
        if (waiting.isEmpty()) {
            return;
        }
        List<Pending> dropped = List.copyOf(waiting.values());
        waiting.clear();
        for (Pending request : dropped) {
            listener.onUnknownOutcome(node, request.token);
        }
    }
}

package dev.balsa.broker.metadata;

import java.util.Collections;
import java.util.Set;
import java.util.TreeSet;

/**
 * The brokers that may hold the only copy of committed records. The metadata keeps their reports, so that neither an
 * outage of the broker nor a change of controller hides one.
 *
 * @param reported ids of the brokers whose last heartbeat reported a divergence
 * @param forced ids of the decommissioning brokers that the operator wants removed despite such a report
 */
public record Divergences(Set<Integer> reported, Set<Integer> forced) {
    static final Divergences NONE = new Divergences(Set.of(), Set.of());

    public Divergences {
        reported = Collections.unmodifiableSet(new TreeSet<>(reported));
        forced = Collections.unmodifiableSet(new TreeSet<>(forced));
    }

    /** Returns whether the decommission of this broker has to wait even if the broker is down. */
    public boolean blocksRemoval(int brokerId) {
        return reported.contains(brokerId) && !forced.contains(brokerId);
    }

    /** A report ends an override, which is meant for a broker that is down and whose data is lost. */
    public Divergences withReport(int brokerId, boolean hasDivergence) {
        return new Divergences(
                with(reported, brokerId, hasDivergence), hasDivergence ? with(forced, brokerId, false) : forced);
    }

    public Divergences withForce(int brokerId, boolean isForced) {
        return new Divergences(reported, with(forced, brokerId, isForced));
    }

    private static Set<Integer> with(Set<Integer> ids, int id, boolean isMember) {
        Set<Integer> changed = new TreeSet<>(ids);
        if (isMember) {
            changed.add(id);
        } else {
            changed.remove(id);
        }
        return changed;
    }
}

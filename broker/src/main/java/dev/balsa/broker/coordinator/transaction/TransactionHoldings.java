package dev.balsa.broker.coordinator.transaction;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.Holding;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.pcollections.TreePMap;

/** What each principal has in one partition of the transactions topic. Leaves out anonymous clients. Immutable. */
public record TransactionHoldings(TreePMap<String, Held> byPrincipal) {
    static final TransactionHoldings NONE = new TransactionHoldings(TreePMap.empty());

    /** @param activeBytes the heap of the ids with unfinished transactions */
    public record Held(long ids, long activeBytes) {
        private static final Held NOTHING = new Held(0, 0);
    }

    Held of(String principal) {
        return byPrincipal.getOrDefault(principal, Held.NOTHING);
    }

    /** Returns the holdings after a change of one id, which is null while it does not exist. */
    TransactionHoldings replace(@Nullable TransactionalId before, @Nullable TransactionalId after) {
        return add(before, -1).add(after, 1);
    }

    private TransactionHoldings add(@Nullable TransactionalId id, int sign) {
        if (id == null || id.owner().principal().equals(FairShares.ANONYMOUS)) {
            return this;
        }
        String principal = id.owner().principal();
        Held held = of(principal);
        var changed = new Held(held.ids() + sign, held.activeBytes() + (id.isIdle() ? 0 : sign * id.sizeBytes()));
        return new TransactionHoldings(
                changed.ids() == 0 ? byPrincipal.minus(principal) : byPrincipal.plus(principal, changed));
    }

    /** @param free what the limit of this amount has left */
    Holding largest(ToLongFunction<Held> amount, long free) {
        Holding largest = Holding.NONE;
        for (Map.Entry<String, Held> entry : byPrincipal.entrySet()) {
            long held = amount.applyAsLong(entry.getValue());
            if (held > largest.used()) {
                largest = new Holding(entry.getKey(), held, FairShares.isNearShare(held, free));
            }
        }
        return largest;
    }
}

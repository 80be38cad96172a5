package dev.balsa.broker.partition.produce;

import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.GrowthShares;
import java.util.HashMap;
import java.util.Map;

/** The principals of the transactions that have opened in a partition under its present leader. Event loop only. */
final class OpenTransactionShares {
    private final Map<Long, String> owners = new HashMap<>();
    private final GrowthShares shares = new GrowthShares();

    /** @param open the number of all open transactions */
    boolean admits(String owner, int open, int maxOpen) {
        return shares.admits(owner, 1, open, maxOpen);
    }

    void onOpened(long producerId, String owner) {
        if (!owner.equals(FairShares.ANONYMOUS) && owners.putIfAbsent(producerId, owner) == null) {
            shares.add(owner, 1);
        }
    }

    /** Returns the owner of the transaction, or {@link FairShares#ANONYMOUS} if it is unknown. */
    String onEnded(long producerId) {
        String owner = owners.remove(producerId);
        if (owner == null) {
            return FairShares.ANONYMOUS;
        }
        shares.add(owner, -1);
        return owner;
    }

    void clear() {
        owners.values().forEach(owner -> shares.add(owner, -1));
        owners.clear();
    }
}

package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.Group;
import dev.balsa.broker.coordinator.group.state.GroupClaim;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.coordinator.group.state.GroupsState;
import dev.balsa.broker.limit.FairShares;
import dev.balsa.broker.limit.GrowthShares;
import dev.balsa.broker.limit.Tally;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Counts each stored group to the first principal that has enlarged it under this leader. Event loop only. */
final class StoredOwners {
    private static final int MAX_HOLDERS = 1_024;

    private final long term;
    private final Tally bytes;

    /** The changes of the latest round, and the size of the state after them. */
    private final Map<String, Long> ofRound = new LinkedHashMap<>();

    private long expectedBytes;

    StoredOwners(GrowthShares shares, long term) {
        this.term = term;
        this.bytes = new Tally(shares::add, MAX_HOLDERS);
    }

    /** Takes the previous round back if the state lacks it, because the log has rejected its entry. */
    void beginRound(GroupsState state) {
        if (state.groups().sizes().bytes() != expectedBytes) {
            ofRound.forEach((owner, change) -> bytes.add(owner, -change));
        }
        ofRound.clear();
    }

    /** Returns the owner of the group, or else the principal that would become it. */
    String ownerOr(@Nullable Group group, String principal) {
        return group != null && isClaimed(group) ? group.claim().owner() : principal;
    }

    private boolean isClaimed(Group group) {
        return group.claim().term() == term && !group.claim().equals(GroupClaim.NONE);
    }

    /** Counts the change of these groups, and returns the records that give the principal those without an owner. */
    List<GroupRecord> charge(String principal, Iterable<String> names, GroupsState before, GroupsState after) {
        expectedBytes = after.groups().sizes().bytes();
        List<GroupRecord> claims = new ArrayList<>();
        for (String name : names) {
            Group old = before.group(name);
            Group changed = after.group(name);
            long oldBytes = old == null ? 0 : old.sizeBytes();
            long newBytes = changed == null ? 0 : changed.sizeBytes();
            if (old != null && isClaimed(old)) {
                // The records may have replaced the group with a new one of the same name.
                add(old.claim().owner(), (changed != null && isClaimed(changed) ? newBytes : 0) - oldBytes);
            } else if (newBytes > oldBytes && !principal.equals(FairShares.ANONYMOUS)) {
                add(principal, newBytes);
                claims.add(new GroupRecord.GroupClaimed(name, new GroupClaim(principal, term)));
            }
        }
        return claims;
    }

    private void add(String owner, long change) {
        if (change != 0) {
            bytes.add(owner, change);
            ofRound.merge(owner, change, Long::sum);
        }
    }
}

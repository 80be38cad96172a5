package dev.balsa.broker.coordinator.group.decide;

import dev.balsa.broker.coordinator.group.state.GroupEvent;
import dev.balsa.broker.coordinator.group.state.GroupRecord;
import dev.balsa.broker.error.Failure;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The immutable records and result of one group request.
 *
 * @param records the records to commit before responding; empty if the request changes nothing
 * @param rebalance the reason to recompute the assignment after the records are applied, or null
 * @param partFailures for a request with several parts, the error of each part, or null if it succeeded
 */
public record Decision(
        List<GroupRecord> records, @Nullable GroupEvent rebalance, List<@Nullable Failure> partFailures) {
    static final Decision NO_OP = new Decision(List.of(), null, List.of());

    public Decision {
        records = List.copyOf(records);
        partFailures = Collections.unmodifiableList(new ArrayList<>(partFailures));
    }

    static Decision of(List<GroupRecord> records) {
        return new Decision(records, null, List.of());
    }

    static Decision of(List<GroupRecord> records, @Nullable GroupEvent rebalance) {
        return new Decision(records, rebalance, List.of());
    }

    /** Returns this decision with other records before its own. */
    Decision after(List<GroupRecord> earlier) {
        List<GroupRecord> all = new ArrayList<>(earlier);
        all.addAll(records);
        return new Decision(all, rebalance, partFailures);
    }

    static Decision ofParts(List<GroupRecord> records, List<@Nullable Failure> partFailures) {
        return new Decision(records, null, partFailures);
    }
}

package dev.balsa.broker.replication.retention;

import dev.balsa.log.SegmentExtent;
import java.util.List;

/** The tiered part of a log, as retention sees it. Event loop only. */
public interface RemoteLog {
    RemoteLog NONE = new RemoteLog() {};

    /** Also true while the replica's state is too old to tell what precedes its local log. */
    default boolean mayHaveRecords() {
        return false;
    }

    /** Returns the log start offset of a replica whose local records start at this offset. */
    default long logStartOffset(long firstLocalOffset) {
        return firstLocalOffset;
    }

    /** Returns the segments that are only remote, and then the local ones, so that each counts once. */
    default List<SegmentExtent> prependTo(List<SegmentExtent> local) {
        return local;
    }
}

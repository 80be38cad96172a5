package dev.balsa.broker.replication.retention;

import dev.balsa.log.SegmentExtent;
import java.util.List;

/** The tiered part of a log, as retention sees it. Event loop only. */
public interface RemoteLog {
    RemoteLog NONE = new RemoteLog() {
        @Override
        public boolean mayHaveRecords() {
            return false;
        }

        @Override
        public long logStartOffset(long firstLocalOffset) {
            return firstLocalOffset;
        }

        @Override
        public List<SegmentExtent> prependTo(List<SegmentExtent> local) {
            return local;
        }
    };

    /** Also true while the replica's state is too old to tell what precedes its local log. */
    boolean mayHaveRecords();

    long logStartOffset(long firstLocalOffset);

    /** Returns the segments that are only remote, and then the local ones, so that each counts once. */
    List<SegmentExtent> prependTo(List<SegmentExtent> local);
}

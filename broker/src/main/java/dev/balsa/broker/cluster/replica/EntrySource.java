package dev.balsa.broker.cluster.replica;

import dev.balsa.raft.RaftGroupId;
import dev.balsa.raft.log.Entry;
import java.io.IOException;
import java.util.List;

/** Reads committed entries from another broker, to repair a corrupt local copy. Blocking. */
public interface EntrySource {
    /**
     * @return one or more verified, consecutive entries from {@code fromIndex} up to at most {@code toIndex}
     * @throws IOException if the broker is unreachable or returns no valid entries
     */
    List<Entry> read(int brokerId, RaftGroupId group, long fromIndex, long toIndex) throws IOException;
}

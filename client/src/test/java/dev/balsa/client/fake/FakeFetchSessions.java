package dev.balsa.client.fake;

import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchedPartition;
import dev.balsa.proto.v1.TopicPartition;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The fetch sessions of all brokers of a {@link FakeCluster}, guarded by its lock. */
public final class FakeFetchSessions {
    private final FakeCluster cluster;
    private final Map<Integer, Session> sessions = new HashMap<>();
    private int lastId;
    private int listed;
    private int lastSource;
    private boolean declines;
    private boolean losesResponse;

    FakeFetchSessions(FakeCluster cluster) {
        this.cluster = cluster;
    }

    /** A session, or with id zero a standalone request. */
    final class Session {
        private final int id;
        private final int brokerId;
        private final Map<TopicPartition, FetchPartition> partitions = new LinkedHashMap<>();
        private final Map<TopicPartition, Long> reportedEnds = new HashMap<>();
        private int epoch;

        Session(int id, int brokerId) {
            this.id = id;
            this.brokerId = brokerId;
        }

        List<FetchPartition> partitions() {
            return List.copyOf(partitions.values());
        }

        boolean isLatest(FetchRequest request) {
            return id == 0
                    || (sessions.containsKey(id)
                            && epoch == request.getSession().getEpoch());
        }

        /** Omits the partitions without news. */
        FetchResponse finish(FetchResponse full) {
            FetchResponse.Builder response = FetchResponse.newBuilder().setSessionId(id);
            for (FetchedPartition fetched : full.getPartitionsList()) {
                long end = fetched.getData().getHighWatermark();
                Long reported = reportedEnds.put(fetched.getTarget(), end);
                boolean hasRecords = fetched.getData().getEncodedBatchesCount() > 0;
                if (hasRecords
                        || fetched.hasError()
                        || fetched.getData().hasPreferredReadReplica()
                        || reported == null
                        || reported != end) {
                    response.addPartitions(fetched);
                }
                lastSource = hasRecords ? brokerId : lastSource;
            }
            return response.build();
        }
    }

    /** Returns null if the request continues no session. */
    @Nullable
    Session begin(int brokerId, FetchRequest request) {
        listed += request.getPartitionsCount();
        int epoch = request.hasSession() ? request.getSession().getEpoch() : -1;
        Session session = sessions.get(request.getSession().getId());
        if (epoch <= 0) {
            sessions.remove(request.getSession().getId());
            session = new Session(epoch < 0 || declines ? 0 : ++lastId, brokerId);
            if (session.id != 0) {
                sessions.put(session.id, session);
            }
        } else if (session == null || session.epoch + 1 != epoch) {
            return null;
        }
        session.epoch = epoch;
        request.getSession().getForgottenList().forEach(session.partitions::remove);
        request.getSession().getForgottenList().forEach(session.reportedEnds::remove);
        for (FetchPartition partition : request.getPartitionsList()) {
            session.partitions.remove(partition.getTarget());
            session.partitions.put(partition.getTarget(), partition);
        }
        return session;
    }

    boolean takeLoss() {
        boolean lost = losesResponse;
        losesResponse = false;
        return lost;
    }

    public void loseNextResponse() {
        synchronized (cluster) {
            losesResponse = true;
        }
    }

    /** @param decline whether to reject new sessions from now on */
    public void evictAll(boolean decline) {
        synchronized (cluster) {
            sessions.clear();
            declines = decline;
        }
    }

    /** Counts the partitions of the sessions that have had an incremental request. */
    public int cachedPartitions() {
        synchronized (cluster) {
            return sessions.values().stream()
                    .filter(session -> session.epoch > 0)
                    .mapToInt(session -> session.partitions.size())
                    .sum();
        }
    }

    /** Counts the partitions of all requests so far. */
    public int listedPartitions() {
        synchronized (cluster) {
            return listed;
        }
    }

    /** Returns the broker that returned records most recently. */
    public int lastSource() {
        synchronized (cluster) {
            return lastSource;
        }
    }
}

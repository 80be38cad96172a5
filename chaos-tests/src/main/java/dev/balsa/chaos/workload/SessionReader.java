package dev.balsa.chaos.workload;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.client.TopicPartition;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.FetchResponse;
import dev.balsa.proto.v1.FetchServiceGrpc;
import dev.balsa.proto.v1.FetchSession;
import dev.balsa.proto.v1.FetchedData;
import dev.balsa.proto.v1.FetchedPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Reads partitions from the beginning through one fetch session per broker, from leaders or from followers. At random
 * it loses responses, overtakes a waiting request, and continues in a session that the broker no longer has.
 */
public final class SessionReader extends RawClient {
    /** The history lists every partition of a session in every poll. */
    private static final int MAX_PARTITIONS = 12;

    private static final int CLOSE_EPOCH = -1;
    private static final int MAX_WAIT_MS = 150;
    private static final int PARTITION_BYTES = 64 << 10;
    private static final double LOSS_CHANCE = 0.1;
    private static final double OVERTAKE_CHANCE = 0.03;
    private static final double SMALL_RESPONSE_CHANCE = 0.2;

    /** A new session would hide a stalled one, so most sessions last longer than the checker's limit. */
    private static final long MAX_EVICTION_INTERVAL_MS = 30_000;

    private static final class Session {
        private final int broker;
        private int id;
        private int epoch;

        /** The offsets that the broker was last sent. */
        private Map<TopicPartition, Long> offsets = Map.of();

        Session(int broker) {
            this.broker = broker;
        }
    }

    private final boolean readsFollowers;
    private final boolean readCommitted;
    private final String rack;
    private final List<Session> sessions;
    private final Map<TopicPartition, Long> positions = new LinkedHashMap<>();
    private final Map<TopicPartition, Integer> sources = new LinkedHashMap<>();
    private final Map<TopicPartition, Long> highWatermarks = new HashMap<>();
    private final FailingReads failingReads = new FailingReads();

    private long evictionMs;
    private int iteration;

    SessionReader(ClientProcess process, WorkloadContext context, boolean readsFollowers, boolean readCommitted) {
        super(process, context);
        this.readsFollowers = readsFollowers;
        this.readCommitted = readCommitted;
        this.sessions =
                IntStream.range(0, process.brokerCount()).mapToObj(Session::new).toList();
        // Without a rack it tries any replica, including those that no leader would recommend.
        this.rack = readsFollowers && random.chance(0.5) ? rackOf(random.between(1, sessions.size())) : "";
        context.partitions().stream().limit(MAX_PARTITIONS).forEach(partition -> {
            positions.put(partition, 0L);
            sources.put(partition, random.pick(sessions).broker);
        });
        scheduleEviction();
    }

    /** Returns the rack of a broker of the harness. Each has its own. */
    public static String rackOf(int brokerId) {
        return "rack-" + brokerId;
    }

    private void scheduleEviction() {
        evictionMs = process.nowMs() + random.between(0, MAX_EVICTION_INTERVAL_MS);
    }

    @Override
    public void act() {
        do {
            iteration = (iteration + 1) % sessions.size();
        } while (!sources.containsValue(iteration));
        Session session = sessions.get(iteration);
        if (session.epoch > 0 && process.nowMs() >= evictionMs) {
            scheduleEviction();
            sendAndIgnore(session, request(session.id, CLOSE_EPOCH));
        } else if (session.epoch > 0 && random.chance(OVERTAKE_CHANCE)) {
            sendAndIgnore(session, nextRequest(session));
        }
        pollSession(session);
    }

    private void sendAndIgnore(Session session, FetchRequest.Builder request) {
        call(session.broker, FetchServiceGrpc.getFetchMethod(), request.build(), _ -> {}, _ -> {});
    }

    private FetchRequest.Builder request(int sessionId, int epoch) {
        return FetchRequest.newBuilder()
                .setNoForward(true)
                .setIsolationLevel(isolation(readCommitted))
                .setConsistency(
                        readsFollowers
                                ? FetchConsistency.FETCH_CONSISTENCY_FOLLOWER
                                : FetchConsistency.FETCH_CONSISTENCY_LEADER)
                .setRack(rack)
                .setSession(FetchSession.newBuilder().setId(sessionId).setEpoch(epoch));
    }

    private FetchRequest.Builder nextRequest(Session session) {
        FetchRequest.Builder request = request(session.id, session.epoch)
                .setMaxWaitMs(random.between(0, MAX_WAIT_MS))
                .setMinBytes(random.pick(List.of(1, 1, 1_000)))
                .setMaxBytes(random.chance(SMALL_RESPONSE_CHANCE) ? random.between(1, 1_000) : 0);
        Map<TopicPartition, Long> known = session.epoch == 0 ? Map.of() : session.offsets;
        Map<TopicPartition, Long> wanted = new LinkedHashMap<>(positions);
        sources.forEach((partition, broker) -> {
            if (broker != session.broker) {
                wanted.remove(partition);
            }
        });
        wanted.forEach((partition, offset) -> {
            if (!offset.equals(known.get(partition))) {
                request.addPartitions(FetchPartition.newBuilder()
                        .setTarget(RawProduce.wire(partition))
                        .setOffset(offset)
                        .setMaxBytes(PARTITION_BYTES));
            }
        });
        known.keySet().stream()
                .filter(partition -> !wanted.containsKey(partition))
                .forEach(partition -> request.getSessionBuilder().addForgotten(RawProduce.wire(partition)));
        session.offsets = wanted;
        session.epoch++;
        return request;
    }

    private void pollSession(Session session) {
        FetchRequest request = nextRequest(session).build();
        PendingOperation operation = invoke(new Request.Poll(null, readCommitted, Request.NO_TRANSACTION, true));
        call(
                session.broker,
                FetchServiceGrpc.getFetchMethod(),
                request,
                response -> {
                    if (random.chance(LOSS_CHANCE)) {
                        operation.unknown(new FailedCall("response lost", false));
                        // The id of a new session is lost with the response.
                        session.epoch = request.getSession().getEpoch() == 0 ? 0 : session.epoch;
                    } else {
                        session.id = response.getSessionId();
                        session.epoch = session.id == 0 ? 0 : session.epoch;
                        operation.succeeded(accept(session, response, request.getMaxBytes() > 0));
                    }
                    endIteration();
                },
                failure -> {
                    operation.unknown(failure);
                    session.epoch = 0;
                    if (!failure.is(ErrorReason.FETCH_SESSION_NOT_FOUND)) {
                        session.offsets.keySet().forEach(partition -> moveTo(partition, session.broker + 1));
                    }
                    endIteration();
                });
    }

    /** @param isLimited the response may have had no room for the records of some partitions */
    private Response.Polled accept(Session session, FetchResponse response, boolean isLimited) {
        List<Response.Batch> batches = new ArrayList<>();
        session.offsets.forEach((partition, offset) -> {
            FetchedPartition fetched = response.getPartitionsList().stream()
                    .filter(candidate -> candidate.getTarget().equals(RawProduce.wire(partition)))
                    .findFirst()
                    .orElse(FetchedPartition.getDefaultInstance());
            FetchedData data = fetched.getData();
            if (fetched.hasError()) {
                FailedCall failure = FailedCall.of(fetched.getError());
                if (failure.is(ErrorReason.OBJECT_CORRUPT) || failure.is(ErrorReason.OBJECT_STORE_UNAVAILABLE)) {
                    failingReads.onStoreError(partition, process.nowMs());
                }
                int leaderId = fetched.getError().getLeader().getLeaderId();
                boolean followsHint = leaderId > 0 && random.chance(readsFollowers && rack.isEmpty() ? 0.2 : 0.9);
                moveTo(partition, followsHint ? leaderId - 1 : session.broker + 1);
            } else if (data.hasPreferredReadReplica()) {
                moveTo(partition, data.getPreferredReadReplica() - 1);
            } else {
                RawRead read = RawRead.of(data, offset);
                Response.Batch batch = read.batch(partition);
                positions.put(partition, read.nextOffset());
                if (batch.offsets().length > 0
                        || (!isLimited
                                && read.nextOffset() == offset
                                && !failingReads.excusesEmptyResponse(
                                        partition, process.nowMs(), context.coverage()))) {
                    if (fetched.hasData() && readsFollowers) {
                        long highest = highWatermarks.merge(partition, batch.highWatermark(), Math::max);
                        context.coverage().allows(Allowance.FOLLOWER_HIGH_WATERMARK, batch.highWatermark() < highest);
                    }
                    // The high watermark of a follower may be below one that another replica has reported.
                    long highWatermark = fetched.hasData() && !readsFollowers ? batch.highWatermark() : Response.NONE;
                    batches.add(new Response.Batch(batch.partition(), highWatermark, batch.offsets(), batch.values()));
                }
            }
        });
        return new Response.Polled(batches);
    }

    /** The harness numbers its brokers from 1. On another cluster, a wrong index costs only further attempts. */
    private void moveTo(TopicPartition partition, int brokerIndex) {
        sources.put(partition, Math.floorMod(brokerIndex, sessions.size()));
    }
}

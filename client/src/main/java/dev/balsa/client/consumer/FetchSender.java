package dev.balsa.client.consumer;

import dev.balsa.client.net.ClientNetwork;
import dev.balsa.client.net.IsolationLevels;
import dev.balsa.client.net.Leader;
import dev.balsa.client.net.PartitionMessages;
import dev.balsa.client.net.UnaryCalls;
import dev.balsa.client.net.UnaryCalls.Outcome;
import dev.balsa.proto.v1.FetchConsistency;
import dev.balsa.proto.v1.FetchPartition;
import dev.balsa.proto.v1.FetchRequest;
import dev.balsa.proto.v1.RecordFormat;
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Sends fetch requests within the memory budget. Partitions wait for new records in one session per broker. Those with
 * a backlog use standalone requests, because a session transfers only one response at a time.
 */
final class FetchSender {
    /**
     * Keeps a response, including overhead, under 4 MiB, which gRPC reads in a single pass. More requests give better
     * throughput than larger responses.
     */
    static final int MAX_RESPONSE_BYTES = (4 << 20) - (64 << 10);

    private static final int MAX_CALLS_PER_BROKER = 5;

    /** The size of a Fetch or ListOffsets request that every broker accepts. */
    private static final int MAX_REQUEST_PARTITIONS = 1_000;

    /** Brokers also evict unused sessions, so an unresponsive one is not worth a longer wait. */
    private static final long CLOSE_TIMEOUT_MS = 500;

    private static final int CLOSING_EPOCH = -1;

    private final MethodDescriptor<FetchRequest, FetchResult> method = FetchedMarshaller.fetch();
    private final ConsumerContext context;
    private final Assignment assigned;
    private final BiConsumer<InFlightFetch, Outcome<FetchResult>> receiver;
    /** Each with the action that cancels it. */
    private final Map<InFlightFetch, Runnable> calls = new LinkedHashMap<>();

    private final Map<FetchRoute, FetchSession> sessions = new LinkedHashMap<>();

    /** Sequence number of the latest fetch on each route. */
    private final Map<FetchRoute, Long> lastFetches = new HashMap<>();

    private long fetches;
    private long leaders;

    FetchSender(
            ConsumerContext context, Assignment assigned, BiConsumer<InFlightFetch, Outcome<FetchResult>> receiver) {
        this.context = context;
        this.assigned = assigned;
        this.receiver = receiver;
    }

    /** Splits the items for one broker into the fewest requests that it accepts. */
    static <T> List<List<T>> split(List<T> items) {
        List<List<T>> parts = new ArrayList<>();
        for (int from = 0; from < items.size(); from += MAX_REQUEST_PARTITIONS) {
            parts.add(items.subList(from, Math.min(items.size(), from + MAX_REQUEST_PARTITIONS)));
        }
        return parts;
    }

    List<InFlightFetch> inFlight() {
        return List.copyOf(calls.keySet());
    }

    /** Cancels an overdue request, ends its session and frees its share of the budget. */
    void abandon(InFlightFetch call) {
        call.session().end();
        Objects.requireNonNull(calls.remove(call)).run();
    }

    /** Must be called after a change of the assignment or the metadata. */
    void countLeaders() {
        leaders = assigned.all().stream()
                .map(partition -> context.metadata().leader(partition.partition()))
                .filter(Objects::nonNull)
                .map(Leader::endpoint)
                .distinct()
                .count();
    }

    /** Continues the sessions, and fetches as many of the due partitions as the limits allow. */
    void send(Map<FetchRoute, List<AssignedPartition>> due, long nowMs) {
        List<FetchRoute> routes = new ArrayList<>(due.keySet());
        sessions.forEach((route, session) -> {
            if (!session.isEmpty() && !due.containsKey(route)) {
                routes.add(route);
            }
        });
        // The budget is split, so that a long poll to an idle broker does not block the others.
        long shareBytes = context.settings().fetchMaxBytes() / Math.max(1, Math.max(leaders, routes.size()));
        // A tight budget allows only one fetch. Serve the least recently used broker first, so that an idle one cannot
        // starve the rest.
        routes.sort(Comparator.comparingLong(route -> lastFetches.getOrDefault(route, 0L)));
        for (FetchRoute route : routes) {
            send(route, due.getOrDefault(route, List.of()), shareBytes, nowMs);
        }
    }

    private void send(FetchRoute route, List<AssignedPartition> due, long shareBytes, long nowMs) {
        int maxBytes = (int) Math.max(1, Math.min(MAX_RESPONSE_BYTES, shareBytes));
        FetchSession session = session(route);
        // Until the response to the full request arrives, there is no session to join.
        int room =
                session.isWaiting() && !session.isEstablished() ? 0 : Math.min(MAX_REQUEST_PARTITIONS, session.room());
        // With room for only one request, a backlog would have to wait for the session's long poll.
        boolean parallel = shareBytes >= 2L * maxBytes;
        List<AssignedPartition> joining = new ArrayList<>();
        List<AssignedPartition> others = new ArrayList<>();
        for (AssignedPartition partition : due) {
            (joining.size() == room || (parallel && partition.hasBacklog()) ? others : joining).add(partition);
        }
        boolean needed = !joining.isEmpty() || !(session.isWaiting() || session.isEmpty());
        if (needed && session.maySend()) {
            send(session, joining, maxBytes, nowMs);
        }
        for (List<AssignedPartition> part : split(others)) {
            send(FetchSession.standalone(route), part, maxBytes, nowMs);
        }
    }

    /** Does nothing if the broker's request slots, its transfer window or the memory budget are exhausted. */
    private void send(FetchSession session, List<AssignedPartition> partitions, int limitBytes, long nowMs) {
        String endpoint = session.route().endpoint();
        ClientNetwork.Route route = context.calls().network().route(endpoint);
        int windowBytes = context.calls().connection(route).window().bytes();
        int maxBytes =
                Math.min(limitBytes, Math.max(windowBytes, context.settings().fetchMinBytes()));
        int partitionBytes = Math.min(
                maxBytes, context.settings().partitionFetchBytes(assigned.all().size()));
        long backlogBytes = Math.min(
                maxBytes,
                partitionBytes
                        * partitions.stream()
                                .filter(AssignedPartition::hasBacklog)
                                .count());
        int competing = session.isEstablished()
                ? 0
                : (int) calls.keySet().stream()
                        .filter(call -> call.endpoint().equals(endpoint))
                        .count();
        if (competing >= MAX_CALLS_PER_BROKER
                || !fitsBudget(maxBytes)
                || !fitsWindow(route, backlogBytes, windowBytes)) {
            return;
        }
        // Shorten each additional long poll, so that idle partitions cannot occupy every request slot.
        int maxWaitMs = context.settings().fetchMaxWaitMs() >> competing;
        FetchRequest.Builder request = request(session.route())
                .setMaxWaitMs(maxWaitMs)
                .setMinBytes(Math.min(maxBytes, context.settings().fetchMinBytes()))
                .setMaxBytes(maxBytes);
        for (AssignedPartition partition : partitions) {
            Leader leader = context.metadata().leader(partition.partition());
            session.add(partition, leader == null ? 0 : leader.epoch());
            request.addPartitions(FetchPartition.newBuilder()
                    .setTarget(PartitionMessages.toProto(partition.partition()))
                    .setTopicId(partition.topicId())
                    .setOffset(partition.nextFetchOffset())
                    .setMaxBytes(partitionBytes));
        }
        if (partitions.size() == MAX_REQUEST_PARTITIONS) {
            // Partitions that find no free request slot go first next time.
            partitions.forEach(assigned::moveToEnd);
        }
        InFlightFetch call =
                new InFlightFetch(session, route, session.stamp(request), nowMs, maxWaitMs, maxBytes, backlogBytes);
        lastFetches.put(session.route(), ++fetches);
        long timeoutMs = maxWaitMs + context.settings().requestTimeoutMs();
        calls.put(call, context.calls().start(route, method, request.build(), timeoutMs, outcome -> {
            calls.remove(call);
            receiver.accept(call, outcome);
        }));
    }

    private FetchSession session(FetchRoute route) {
        FetchSession session = sessions.get(route);
        if (session == null || session.isEnded()) {
            session = FetchSession.incremental(route, session == null ? 0 : session.id());
            sessions.put(route, session);
        }
        return session;
    }

    private FetchRequest.Builder request(FetchRoute route) {
        FetchRequest.Builder request = FetchRequest.newBuilder()
                .setFormat(RecordFormat.RECORD_FORMAT_ENCODED)
                .setIsolationLevel(IsolationLevels.toProto(context.settings().isolation()))
                .setNoForward(true)
                .setClusterId(context.cluster().id());
        if (route.byRack()) {
            request.setConsistency(FetchConsistency.FETCH_CONSISTENCY_FOLLOWER)
                    .setRack(context.settings().rack());
        }
        return request;
    }

    /** Always allows long polls, and one fetch of a backlog. */
    private boolean fitsWindow(ClientNetwork.Route route, long backlogBytes, int windowBytes) {
        if (backlogBytes == 0) {
            return true;
        }
        long usedBytes = calls.keySet().stream()
                .filter(call -> call.route().equals(route))
                .mapToLong(InFlightFetch::backlogBytes)
                .sum();
        return usedBytes == 0 || usedBytes + backlogBytes <= windowBytes;
    }

    /** Always allows one fetch if nothing is buffered or in flight, so that a small budget still makes progress. */
    private boolean fitsBudget(int maxBytes) {
        long usedBytes =
                calls.keySet().stream().mapToLong(InFlightFetch::maxBytes).sum();
        for (AssignedPartition partition : assigned.active()) {
            // Paused partitions may hold their buffers indefinitely, so they do not count.
            usedBytes += partition.isReadable() ? partition.cursor().bufferedBytes() : 0;
        }
        return usedBytes == 0 || usedBytes + maxBytes <= context.settings().fetchMaxBytes();
    }

    /**
     * Tells the brokers to drop the sessions, and waits briefly for their responses.
     *
     * @param direct completes calls without the event loop
     */
    void close(UnaryCalls direct, long timeoutMs) {
        List<FetchSession> open =
                sessions.values().stream().filter(session -> session.id() != 0).toList();
        CountDownLatch closed = new CountDownLatch(open.size());
        for (FetchSession session : open) {
            FetchRequest.Builder request = request(session.route());
            request.getSessionBuilder().setId(session.id()).setEpoch(CLOSING_EPOCH);
            direct.start(
                    direct.network().route(session.route().endpoint()),
                    method,
                    request.build(),
                    CLOSE_TIMEOUT_MS,
                    outcome -> closed.countDown());
        }
        try {
            closed.await(Math.min(timeoutMs, CLOSE_TIMEOUT_MS), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

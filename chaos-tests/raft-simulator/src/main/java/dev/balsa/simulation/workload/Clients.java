package dev.balsa.simulation.workload;

import dev.balsa.raft.core.Effects;
import dev.balsa.raft.log.Entry;
import dev.balsa.simulation.cluster.ClusterObserver;
import dev.balsa.simulation.cluster.Environment;
import dev.balsa.simulation.cluster.SimCluster;
import dev.balsa.simulation.cluster.SimEntryFactory;
import dev.balsa.simulation.cluster.SimNode;
import dev.balsa.simulation.engine.Randomness;
import dev.balsa.simulation.oracle.ClientHistory;
import dev.balsa.simulation.oracle.CommittedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Closed-loop write clients, each with one request in flight and a think time between requests. Rejected and unknown
 * outcomes are retried at random.
 */
public final class Clients implements PendingProduces.Listener {
    private static final double RANDOM_NODE_SHARE = 0.1;
    private static final double RETRY_SHARE = 0.7;
    private static final int MAX_RECORDS = 5;
    private static final long NONE = -1;

    private static final class Client {
        /** Token of the in-flight request. */
        private long token = NONE;

        private List<Long> retry = List.of();
    }

    /** @param attempts ids in the order of the proposals */
    private record Request(Client client, long token, List<Long> values, List<Long> attempts, List<Long> waiting) {
        boolean isInFlight() {
            return client.token == token;
        }
    }

    private final SimCluster cluster;
    private final Environment.Clients config;
    private final Randomness random;
    private final ClientHistory history;
    private final CommittedLog committed;
    private final PendingProduces pendingProduces;
    /** All requests by token, retained because results may arrive late. */
    private final SortedMap<Long, Request> requests = new TreeMap<>();

    private boolean stopped;
    private boolean paused;
    private long nextToken;
    private int presumedLeader;

    public Clients(SimCluster cluster, ClientHistory history, CommittedLog committed) {
        this.cluster = cluster;
        this.config = cluster.context().environment().clients();
        this.random = Randomness.stream(cluster.context().seed(), "clients");
        this.history = history;
        this.committed = committed;
        this.pendingProduces = new PendingProduces(cluster.nodes().size(), this::entriesOf, this);
    }

    /** Must be registered after the committed log. */
    public ClusterObserver observer() {
        return pendingProduces;
    }

    public void start() {
        for (int i = 0; i < config.count(); i++) {
            think(new Client());
        }
    }

    private int entriesOf(long token) {
        Request request = requests.get(token);
        return request == null ? 0 : request.attempts.size();
    }

    /** Suspends new requests until {@link #resume}. */
    public void pause() {
        paused = true;
    }

    public void resume() {
        paused = false;
    }

    /** Stops new requests. Those in flight complete normally. */
    public void stop() {
        stopped = true;
    }

    private void think(Client client) {
        cluster.context().queue().in(random.between(config.thinkMinUs(), config.thinkMaxUs()), () -> {
            if (paused) {
                think(client);
            } else if (!stopped) {
                send(client);
            }
        });
    }

    private void send(Client client) {
        List<Long> values = client.retry;
        client.retry = List.of();
        if (values.isEmpty()) {
            values = new ArrayList<>();
            for (int i = random.between(1, config.maxBatch()); i > 0; i--) {
                values.add(history.newValue());
            }
        }
        List<Long> attempts = new ArrayList<>();
        List<SimEntryFactory.Records> proposals = new ArrayList<>();
        for (long value : values) {
            long attempt = history.invoke(value);
            attempts.add(attempt);
            int sizeBytes = random.between(SimEntryFactory.HEADER_BYTES, config.maxEntryBytes());
            proposals.add(new SimEntryFactory.Records(attempt, random.between(1, MAX_RECORDS), sizeBytes));
        }
        Request request = new Request(client, nextToken++, values, attempts, new ArrayList<>(attempts));
        requests.put(request.token, request);
        client.token = request.token;
        // Occasionally try a random node, to reach a new leader while the old one has not yet stepped down.
        SimNode node = cluster.node(random.chance(RANDOM_NODE_SHARE) ? randomNode() : presumedLeader);
        cluster.context().queue().in(random.between(50, 1_000), () -> {
            if (!node.propose(request.token, proposals)) {
                guessLeader();
                rejectAll(request);
            }
        });
        cluster.context().queue().in(config.timeoutUs(), () -> abandon(request));
    }

    private void guessLeader() {
        presumedLeader = randomNode();
    }

    private int randomNode() {
        return random.between(0, cluster.nodes().size() - 1);
    }

    // ---- results ------------------------------------------------------------------------------------------------

    @Override
    public void onRejected(SimNode by, Effects.Result.Rejected result) {
        SimNode leader = result.leader() == null ? null : cluster.node(result.leader());
        if (leader != null) {
            presumedLeader = leader.number();
        } else if (by.number() == presumedLeader) {
            guessLeader();
        }
        Request request = requests.get(result.token());
        if (request != null) {
            rejectAll(request);
        }
    }

    private void rejectAll(Request request) {
        request.attempts.forEach(history::reject);
        if (request.isInFlight()) {
            request.client.retry = random.chance(RETRY_SHARE) ? request.values : List.of();
            end(request);
        }
    }

    @Override
    public void onCommitted(SimNode by, long token, Entry entry) {
        Request request = requests.get(token);
        if (request == null) {
            return;
        }
        long attempt = SimEntryFactory.attempt(entry);
        history.ack(attempt, committed, entry.index(), SimEntryFactory.baseOffset(entry));
        request.waiting.remove(attempt);
        if (request.waiting.isEmpty()) {
            end(request);
        }
    }

    @Override
    public void onUnknownOutcome(SimNode by, long token) {
        Request request = requests.get(token);
        if (request != null) {
            abandon(request);
        }
    }

    private void abandon(Request request) {
        if (request.waiting.isEmpty() || !request.isInFlight()) {
            return;
        }
        request.waiting.forEach(history::markUnknown);
        if (random.chance(RETRY_SHARE)) {
            request.client.retry = valuesOf(request);
        }
        guessLeader();
        end(request);
    }

    private static List<Long> valuesOf(Request request) {
        List<Long> values = new ArrayList<>();
        for (int i = 0; i < request.attempts.size(); i++) {
            if (request.waiting.contains(request.attempts.get(i))) {
                values.add(request.values.get(i));
            }
        }
        return values;
    }

    private void end(Request request) {
        if (request.isInFlight()) {
            request.client.token = NONE;
            think(request.client);
        }
    }
}

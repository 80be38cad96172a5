package dev.balsa.testkit.verdict;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.json.Arguments;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What each client of the application has last done. This shows whether the application has met a fault, and whether
 * it has recovered. Times are ids of events. Thread-safe.
 */
public final class Activity {
    /** Bounds the memory if an application makes up a client id for each connection. */
    private static final int MAX_ENTRIES = 10_000;

    private static final Set<Operation> WORK = Set.of(
            Operation.PRODUCE,
            Operation.FETCH,
            Operation.COMMIT,
            Operation.END_TRANSACTION,
            Operation.RECEIVE,
            Operation.ACKNOWLEDGE);

    /** The last error that a client has got for one operation. */
    public record ClientError(int event, String client, Operation operation, String what) {
        public String text() {
            return "client " + Arguments.quoted(client) + " got " + what;
        }
    }

    public record Join(int event, String client) {}

    private static final class Client {
        private final Map<Operation, Integer> successes = new EnumMap<>(Operation.class);
        private ClientLibrary library = ClientLibrary.UNKNOWN;
        /** The errors since the client has last done work or joined a group. */
        private final Map<Operation, ClientError> errors = new EnumMap<>(Operation.class);
    }

    private final Map<String, Client> clients = new HashMap<>();
    private final Set<String> readTopics = new HashSet<>();
    private final List<Join> joins = new ArrayList<>();
    private int lastWork = -1;
    private long requests;

    synchronized void clear() {
        clients.clear();
        readTopics.clear();
        joins.clear();
        lastWork = -1;
    }

    /** Records the arrival of a request. */
    public synchronized void onRequest(InterceptedRequest request) {
        if (request.clientId().equals(BrokerRpc.CLIENT_ID)) {
            return;
        }
        requests++;
        if (clients.size() < MAX_ENTRIES) {
            Client client = clients.computeIfAbsent(Evidence.client(request), _ -> new Client());
            // Some libraries name themselves on only one of their connections.
            if (client.library == ClientLibrary.UNKNOWN) {
                client.library = ClientLibrary.of(request);
            }
        }
        if ((request.operation() == Operation.FETCH || request.operation() == Operation.RECEIVE)
                && readTopics.size() < MAX_ENTRIES) {
            readTopics.addAll(request.topics());
        }
    }

    /** Records the assignor of a client's group, whose name can identify a library that does not name itself. */
    synchronized void onAssignor(String client, String assignor) {
        find(client)
                .filter(found -> found.library == ClientLibrary.UNKNOWN)
                .ifPresent(found -> found.library = ClientLibrary.ofAssignor(assignor));
    }

    /** Records that a request has taken effect, whatever becomes of its response. */
    public synchronized void onSuccess(InterceptedRequest request) {
        find(Evidence.client(request))
                .ifPresent(client -> client.successes.merge(request.operation(), 1, Integer::sum));
    }

    /** Records a successful response that no rule has hit. Its event is -1 if it has achieved nothing. */
    synchronized void onWork(int event, InterceptedRequest request) {
        find(Evidence.client(request)).ifPresent(client -> {
            client.errors.remove(request.operation());
            if (WORK.contains(request.operation())) {
                lastWork = Math.max(lastWork, event);
            }
        });
    }

    synchronized void onJoin(int event, String client) {
        joins.add(new Join(event, client));
        find(client)
                .ifPresent(found -> found.errors
                        .keySet()
                        .removeAll(Set.of(Operation.COMMIT, Operation.HEARTBEAT, Operation.FETCH, Operation.JOIN)));
    }

    synchronized void onError(int event, String client, Operation operation, String what) {
        find(client).ifPresent(found -> found.errors.put(operation, new ClientError(event, client, operation, what)));
    }

    /** Whether the client's retries keep failing with this error, which the timeline shows only once. */
    synchronized boolean repeatsError(String client, String what) {
        return find(client).stream()
                .flatMap(found -> found.errors.values().stream())
                .anyMatch(error -> error.what().equals(what));
    }

    private Optional<Client> find(String client) {
        return Optional.ofNullable(clients.get(client));
    }

    /**
     * Returns the last error after which no such request of its client has succeeded. Errors of heartbeats come last,
     * since a library handles them without the application.
     */
    public synchronized Optional<ClientError> unrecoveredError() {
        return clients.values().stream()
                .flatMap(client -> client.errors.values().stream())
                .max(Comparator.comparing((ClientError error) -> WORK.contains(error.operation()))
                        .thenComparingInt(ClientError::event));
    }

    /**
     * Counts the requests that have taken effect. A fetch counts if it has returned records.
     *
     * @param client a client id, or empty for all
     */
    public synchronized Map<Operation, Integer> successes(String client) {
        Map<Operation, Integer> sums = new EnumMap<>(Operation.class);
        clients.forEach((id, each) -> {
            if (client.isEmpty() || client.equals(id)) {
                each.successes.forEach((operation, count) -> sums.merge(operation, count, Integer::sum));
            }
        });
        return sums;
    }

    /** Returns the client ids, sorted. */
    public synchronized List<String> clients() {
        return clients.keySet().stream().sorted().toList();
    }

    synchronized Map<String, ClientLibrary> libraries() {
        return clients.entrySet().stream()
                .collect(Collectors.toMap(Map.Entry::getKey, each -> each.getValue().library));
    }

    /** Counts all requests of the application. */
    public synchronized long requests() {
        return requests;
    }

    /** Forgets the errors of a program that has been killed. */
    public synchronized void forgetErrors() {
        clients.values().forEach(client -> client.errors.clear());
    }

    /** Resets {@link #isRead}, since the application has been restarted. */
    public synchronized void forgetReads() {
        readTopics.clear();
    }

    /** Whether a client has asked for records of the topic. */
    public synchronized boolean isRead(String topic) {
        return readTopics.contains(topic);
    }

    /** Whether a client has since written, fetched records, committed or acknowledged, undisturbed by a rule. */
    public synchronized boolean hasWorkAfter(int event) {
        return lastWork > event;
    }

    public synchronized Optional<Join> joinAfter(int event) {
        return joins.stream().filter(join -> join.event() > event).findFirst();
    }
}

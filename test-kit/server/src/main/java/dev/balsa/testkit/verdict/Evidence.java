package dev.balsa.testkit.verdict;

import dev.balsa.broker.api.intercept.InterceptedRequest;
import dev.balsa.broker.api.intercept.InterceptedRequest.Operation;
import dev.balsa.broker.api.intercept.RequestAction;
import dev.balsa.broker.api.intercept.RequestInterceptor.Batch;
import dev.balsa.broker.api.intercept.RequestInterceptor.Effect;
import dev.balsa.common.compression.Decompressor;
import dev.balsa.common.error.ErrorReason;
import dev.balsa.common.record.BatchRecord;
import dev.balsa.common.record.InvalidBatchException;
import dev.balsa.common.record.RecordBatch;
import dev.balsa.common.record.RecordReader;
import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.json.Arguments;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What clients have sent and were told since the last reset, and the faults between. A broker reports an outcome here
 * before it responds, so no acknowledgement is missing after it is killed. Thread-safe.
 */
public final class Evidence {
    /** Bounds the memory, at about 250 bytes per record or event. */
    static final int MAX_ITEMS = 500_000;

    private static final Logger LOG = LoggerFactory.getLogger(Evidence.class);
    private static final long SETTLE_MS = 1_000;

    /** Identifies a request across brokers and their restarts. */
    public record RequestKey(long brokerRun, long id) {}

    /**
     * @param client the client that it has hit, or empty
     * @param topics the topics that it has hit; a fault with neither concerns everything
     */
    record Fault(String description, String client, List<String> topics) {
        boolean concerns(String otherClient, String topic) {
            return (client.isEmpty() && topics.isEmpty())
                    || (otherClient.isEmpty() && topic.isEmpty())
                    || (!client.isEmpty() && client.equals(otherClient))
                    || topics.contains(topic);
        }
    }

    /**
     * An unchanging copy. An event's id is its index.
     *
     * @param faults by event id
     */
    record Snapshot(
            List<Event> events,
            NavigableMap<Integer, Fault> faults,
            List<Attempt> attempts,
            Consumption consumption,
            Map<String, ClientLibrary> libraries,
            boolean isComplete) {
        /** Names the last earlier fault that concerns the client or the topic, or returns an empty string. */
        String faultBefore(int event, String client, String topic) {
            return first(faults.headMap(event, false).descendingMap(), client, topic);
        }

        /** Names the rule that hit the attempt, or else the fault that is most likely to have disturbed it. */
        String faultAround(Attempt attempt, int until) {
            if (!attempt.fault().isEmpty()) {
                return attempt.fault();
            }
            String inFlight = first(
                    faults.subMap(attempt.event(), false, Math.max(until, attempt.event()), false),
                    attempt.client(),
                    attempt.topic());
            return inFlight.isEmpty() ? faultBefore(attempt.event(), attempt.client(), attempt.topic()) : inFlight;
        }

        private static String first(Map<Integer, Fault> candidates, String client, String topic) {
            return candidates.values().stream()
                    .filter(fault -> fault.concerns(client, topic))
                    .map(Fault::description)
                    .findFirst()
                    .orElse("");
        }

        ClientLibrary library(String client) {
            return libraries.getOrDefault(client, ClientLibrary.UNKNOWN);
        }
    }

    private final List<Event> events = new ArrayList<>();
    private final List<Attempt> attempts = new ArrayList<>();
    /** For each write of a produce request, its index in {@link #attempts}, or -1 if it has no records. */
    private final Map<RequestKey, int[]> writes = new HashMap<>();

    private final NavigableMap<Integer, Fault> faults = new TreeMap<>();
    private final Activity activity = new Activity();

    private Consumption consumption = new Consumption();
    private long startNanos = System.nanoTime();
    private int items;

    public synchronized void clear() {
        events.clear();
        attempts.clear();
        writes.clear();
        faults.clear();
        activity.clear();
        consumption = new Consumption();
        startNanos = System.nanoTime();
        items = 0;
    }

    /** Records the end of a fault. */
    public synchronized void onRecovery(String description) {
        if (admit(1)) {
            add(Event.Kind.RECOVERY, Event.FAULTS, description);
        }
    }

    /** Records the removal of members whose process has ended. That is no fault, but it excuses repeated processing. */
    public synchronized void onSessionsOfDeadProgram(String description) {
        consumption.hasDisturbedCommits = true;
        onRecovery(description);
    }

    /** Records a SIGKILL to the program under test. */
    public synchronized void onKill() {
        onFault("SIGKILL to the program", true);
        consumption.lastKill = mark();
    }

    /** Records a start or an exit of the program under test. */
    public synchronized void onProcess(String description) {
        if (admit(1)) {
            add(Event.Kind.PROCESS, Event.PROGRAM, description);
        }
    }

    /** Records a fault that concerns all clients and topics. */
    public void onFault(String description, boolean disturbsCommits) {
        onFault(description, disturbsCommits, "", List.of());
    }

    /**
     * @param disturbsCommits whether it may keep a consumer from committing, which excuses repeated processing
     * @param client the client that it has hit, or empty
     */
    public synchronized void onFault(String description, boolean disturbsCommits, String client, List<String> topics) {
        consumption.hasDisturbedCommits |= disturbsCommits;
        if (admit(1)) {
            faults.put(add(Event.Kind.FAULT, Event.FAULTS, description), new Fault(description, client, topics));
        }
    }

    /**
     * Records an error that a client gets.
     *
     * @param error its name, or empty for a lost connection
     */
    public synchronized void onError(RequestKey key, InterceptedRequest request, String error) {
        if (request.clientId().equals(BrokerRpc.CLIENT_ID)) {
            return;
        }
        String client = client(request);
        String text = (error.isEmpty() ? "no response" : error) + " for its "
                + Arguments.nameOf(request.operation()).replace('_', ' ') + " request";
        if (request.operation() == Operation.PRODUCE) {
            // Its attempt is on the timeline already.
            firstAttempt(key).ifPresent(event -> activity.onError(event, client, request.operation(), text));
        } else if (!activity.repeatsError(client, text) && admit(1)) {
            activity.onError(add(Event.Kind.FAILED, client, "gets " + text), client, request.operation(), text);
        }
        if (request.operation() == Operation.COMMIT) {
            consumption.lastFailedCommit = mark();
        }
    }

    private OptionalInt firstAttempt(RequestKey key) {
        return IntStream.of(writes.getOrDefault(key, new int[0]))
                .filter(index -> index >= 0)
                .map(index -> attempts.get(index).event())
                .findFirst();
    }

    public Activity activity() {
        return activity;
    }

    /** Returns the id of the latest event, or -1. */
    public synchronized int mark() {
        return events.size() - 1;
    }

    /** Returns the event id of the first fault, or -1. */
    public synchronized int firstFault() {
        return faults.isEmpty() ? -1 : faults.firstKey();
    }

    /** Runs a query, which must not block, on the current state of the consumers. */
    synchronized <T> T consumption(Function<Consumption, T> query) {
        return query.apply(consumption);
    }

    /** Records the arrival of a produce request. */
    public void onProduce(RequestKey key, InterceptedRequest request, List<Batch> batches) {
        List<Optional<Attempt>> decoded =
                batches.stream().map(batch -> decode(request, batch)).toList();
        synchronized (this) {
            int[] indexes = new int[batches.size()];
            for (int i = 0; i < indexes.length; i++) {
                Attempt attempt = decoded.get(i).orElse(null);
                indexes[i] = attempt != null && admit(attempt.records().size()) ? attempts.size() : -1;
                if (attempt != null && indexes[i] >= 0) {
                    attempts.add(attempt.at(events.size()));
                    events.add(attempts.getLast().toEvent(nowMs()));
                    writes.put(key, indexes);
                }
            }
        }
    }

    private static Optional<Attempt> decode(InterceptedRequest request, Batch batch) {
        List<Attempt.Sent> records = new ArrayList<>();
        try {
            RecordBatch parsed = RecordBatch.of(batch.bytes());
            parsed.verifyChecksum();
            try (RecordReader reader = parsed.records(new Decompressor(), RecordBatch.MAX_PAYLOAD_BYTES)) {
                while (reader.hasNext() && records.size() <= MAX_ITEMS) {
                    BatchRecord record = reader.next();
                    records.add(new Attempt.Sent(Content.of(record), record.timestampMs(), Content.preview(record)));
                }
            }
            return records.isEmpty()
                    ? Optional.empty()
                    : Optional.of(Attempt.sent(client(request), request, batch, parsed.hasProducerId(), records));
        } catch (InvalidBatchException e) {
            LOG.debug("The broker will reject this batch", e);
            return Optional.empty();
        }
    }

    /**
     * Records that a rule has ended a request before its effect.
     *
     * @param error the name of the error that {@code action} sends
     * @param isHeld whether the test has held the request
     */
    public synchronized void onIntercepted(
            RequestKey key, RequestAction action, String error, String rule, boolean isHeld) {
        Attempt.Outcome silence = isHeld ? Attempt.Outcome.ABANDONED : Attempt.Outcome.NO_RESPONSE;
        update(key, (_, attempt) -> switch (action.kind()) {
            case PROCEED -> attempt.with(attempt.outcome(), attempt.error(), rule);
            // Unless the client is still there, in which case the response revises this.
            case PROCEED_IF_CONNECTED, DISCONNECT -> attempt.with(silence, "", rule);
            case FAIL ->
                action.topic().isEmpty() || action.topic().equals(attempt.topic())
                        ? attempt.with(Attempt.Outcome.FAILED, error, rule)
                        : attempt;
        });
    }

    /** Records the effects of a produce request, whose response a rule may still change. */
    public synchronized void onAppended(RequestKey key, List<Effect> effects) {
        update(key, (index, attempt) -> attempt.after(effects.get(index)));
    }

    /**
     * Records a response.
     *
     * @param action what becomes of it
     * @param rule the rule that has hit it, or empty
     */
    public synchronized void onResponse(
            RequestKey key, InterceptedRequest request, List<Effect> effects, RequestAction action, String rule) {
        String client = client(request);
        boolean isSent = action.kind() != RequestAction.Kind.DISCONNECT && action.kind() != RequestAction.Kind.FAIL;
        boolean isWork = rule.isEmpty()
                && (effects.isEmpty()
                        || effects.stream().anyMatch(effect -> effect.error().isEmpty()));
        switch (request.operation()) {
            case PRODUCE -> update(key, (index, attempt) -> told(attempt, effects.get(index), rule));
            case FETCH -> {
                for (Effect effect : effects) {
                    if (isSent && !request.clientId().equals(BrokerRpc.CLIENT_ID) && admit(1)) {
                        String text = "fetches " + name(effect) + " from offset " + effect.firstOffset() + " to "
                                + (effect.endOffset() - 1);
                        consumption.onFetched(add(Event.Kind.FETCHED, client, text), client, effect);
                    }
                }
            }
            case END_TRANSACTION -> {
                if (admit(1)) {
                    String id = Arguments.quoted(request.transactionalId());
                    int event = add(Event.Kind.COORDINATED, client, "ends a transaction of " + id);
                    consumption.onTransactionEnd(request.transactionalId(), event);
                    if (!isSent) {
                        consumption.replays.add(new Consumption.Replay(
                                0,
                                event,
                                null,
                                -1,
                                "transactional id " + id + " did not learn that its transaction had ended"));
                    }
                }
            }
            case RECEIVE -> {
                if (isSent && admit(1)) {
                    add(Event.Kind.FETCHED, client, "receives records for group " + Arguments.quoted(request.group()));
                }
            }
            case COMMIT, HEARTBEAT, JOIN, METADATA, ACKNOWLEDGE -> {}
        }
        if (isWork) {
            // An idle consumer keeps committing the same offsets.
            boolean isIdle = request.operation() == Operation.COMMIT
                    && effects.stream().noneMatch(effect -> consumption.hasAdvanced(request.group(), effect));
            activity.onWork(isIdle ? -1 : firstAttempt(key).orElse(mark()), request);
        }
    }

    /** Records the effect of a group request, which it has whatever becomes of the response. */
    public synchronized void onCoordinated(InterceptedRequest request, List<Effect> effects, String rule) {
        String client = client(request);
        String group = Arguments.quoted(request.group());
        if (request.operation() == Operation.JOIN && admit(1)) {
            int event = add(Event.Kind.COORDINATED, client, "joins group " + group);
            consumption.onMember(event, client, request.group());
            activity.onJoin(event, client);
        }
        for (Effect effect : effects) {
            if (request.operation() == Operation.COMMIT && effect.error().isEmpty() && admit(1)) {
                int event = add(
                        Event.Kind.COORDINATED,
                        client,
                        "commits offset " + effect.endOffset() + " of " + name(effect) + " for group " + group
                                + (request.transactionalId().isEmpty() ? "" : ", in a transaction"));
                consumption.onCommitted(
                        request, new Consumption.Commit(event, client, effect.endOffset(), rule), effect);
            } else if (request.operation() == Operation.ACKNOWLEDGE && admit(1)) {
                int event = add(
                        Event.Kind.COORDINATED,
                        client,
                        "accepts " + name(effect) + " from offset " + effect.firstOffset() + " to "
                                + (effect.endOffset() - 1) + " for group " + group);
                consumption.onAccepted(
                        request.group(), new Consumption.Commit(event, client, effect.endOffset(), rule), effect);
            }
        }
    }

    private static Attempt told(Attempt attempt, Effect effect, String rule) {
        if (effect.error().isEmpty()) {
            return attempt.with(Attempt.Outcome.ACKNOWLEDGED, "", rule);
        }
        if (attempt.outcome() == Attempt.Outcome.FAILED) {
            // The error was injected, and is known by the name that the client saw.
            return attempt;
        }
        ErrorReason reason = effect.error().get();
        return attempt.with(
                reason.isRetriable() ? Attempt.Outcome.FAILED : Attempt.Outcome.REJECTED, reason.name(), rule);
    }

    /** Records that the client had disconnected before its response. */
    public synchronized void onUndelivered(RequestKey key, boolean wasHeld) {
        update(
                key,
                (_, attempt) ->
                        attempt.with(wasHeld ? Attempt.Outcome.ABANDONED : Attempt.Outcome.NO_RESPONSE, "", ""));
    }

    private void update(RequestKey key, BiFunction<Integer, Attempt, Attempt> change) {
        int[] indexes = writes.getOrDefault(key, new int[0]);
        for (int i = 0; i < indexes.length; i++) {
            if (indexes[i] >= 0) {
                Attempt changed = change.apply(i, attempts.get(indexes[i]));
                attempts.set(indexes[i], changed);
                events.set(
                        changed.event(),
                        changed.toEvent(events.get(changed.event()).atMs()));
            }
        }
    }

    /** Waits briefly for the writes in flight, which a client with {@code acks=0} does not do. */
    Snapshot settle() {
        Polling.holdsWithin(Duration.ofMillis(SETTLE_MS), this::isSettled);
        synchronized (this) {
            return new Snapshot(
                    List.copyOf(events),
                    new TreeMap<>(faults),
                    List.copyOf(attempts),
                    consumption.copy(),
                    activity.libraries(),
                    items <= MAX_ITEMS);
        }
    }

    private synchronized boolean isSettled() {
        return attempts.reversed().stream()
                .takeWhile(attempt -> nowMs() - events.get(attempt.event()).atMs() < SETTLE_MS)
                .noneMatch(attempt -> attempt.outcome() == Attempt.Outcome.PENDING
                        && attempt.fault().isEmpty());
    }

    private boolean admit(int count) {
        items = Math.min(items + count, MAX_ITEMS + 1);
        return items <= MAX_ITEMS;
    }

    private int add(Event.Kind kind, String actor, String text) {
        events.add(new Event(events.size(), nowMs(), kind, actor, text));
        return events.size() - 1;
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    private static String name(Effect effect) {
        return effect.topic() + "-" + effect.partition();
    }

    /** The name of a request's client in messages. */
    public static String client(InterceptedRequest request) {
        return request.clientId().isEmpty() ? "(no client id)" : request.clientId();
    }
}

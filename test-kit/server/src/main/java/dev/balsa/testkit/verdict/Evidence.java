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
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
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
     * An unchanging copy. An event's id is its index.
     *
     * @param faults their descriptions by event id
     */
    record Snapshot(
            List<Event> events,
            NavigableMap<Integer, String> faults,
            List<Attempt> attempts,
            Consumption consumption,
            boolean isComplete) {
        /** Names the fault that is most likely to have caused something, or returns an empty string. */
        String faultBefore(int event, String hitBy) {
            Map.Entry<Integer, String> last = faults.lowerEntry(event);
            return hitBy.isEmpty() && last != null ? last.getValue() : hitBy;
        }

        /** Like {@link #faultBefore}, for a fault that may have struck while the request was in flight. */
        String faultAround(Attempt attempt, int until) {
            Map.Entry<Integer, String> next = faults.higherEntry(attempt.event());
            return attempt.fault().isEmpty() && next != null && next.getKey() < until
                    ? next.getValue()
                    : faultBefore(attempt.event(), attempt.fault());
        }
    }

    private final List<Event> events = new ArrayList<>();
    private final List<Attempt> attempts = new ArrayList<>();
    /** For each write of a produce request, its index in {@link #attempts}, or -1 if it has no records. */
    private final Map<RequestKey, int[]> writes = new HashMap<>();

    private Consumption consumption = new Consumption();
    private long startNanos = System.nanoTime();
    private int items;

    public synchronized void clear() {
        events.clear();
        attempts.clear();
        writes.clear();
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

    /** @param disturbsCommits whether it may keep a consumer from committing, which excuses repeated processing */
    public synchronized void onFault(String description, boolean disturbsCommits) {
        consumption.hasDisturbedCommits |= disturbsCommits;
        if (admit(1)) {
            add(Event.Kind.FAULT, Event.FAULTS, description);
        }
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
                    if (!isSent) {
                        consumption.replays.add(new Consumption.Replay(
                                0,
                                event,
                                "",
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
    }

    /** Records the effect of a group request, which it has whatever becomes of the response. */
    public synchronized void onCoordinated(InterceptedRequest request, List<Effect> effects, String rule) {
        String client = client(request);
        String group = Arguments.quoted(request.group());
        if (request.operation() == Operation.JOIN && admit(1)) {
            add(Event.Kind.COORDINATED, client, "joins group " + group);
            consumption.onMember(client, request.group());
        }
        for (Effect effect : effects) {
            if (request.operation() == Operation.COMMIT && effect.error().isEmpty() && admit(1)) {
                int event = add(
                        Event.Kind.COORDINATED,
                        client,
                        "commits offset " + effect.endOffset() + " of " + name(effect) + " for group " + group);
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
            NavigableMap<Integer, String> faults = new TreeMap<>();
            events.stream()
                    .filter(event -> event.kind() == Event.Kind.FAULT)
                    .forEach(fault -> faults.put(fault.id(), fault.text()));
            return new Snapshot(
                    List.copyOf(events), faults, List.copyOf(attempts), consumption.copy(), items <= MAX_ITEMS);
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

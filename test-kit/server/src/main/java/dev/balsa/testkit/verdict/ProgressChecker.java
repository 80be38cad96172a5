package dev.balsa.testkit.verdict;

import dev.balsa.testkit.cluster.Polling;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.verdict.Backlogs.Blocked;
import dev.balsa.testkit.verdict.Backlogs.Place;
import dev.balsa.testkit.verdict.Backlogs.Reader;
import dev.balsa.testkit.verdict.Consumption.GroupPartition;
import dev.balsa.testkit.verdict.Expectations.Name;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Watches readers until they have caught up, or have stopped while records wait. Progress is a higher committed offset,
 * a record that was not fetched before, or one that was not processed before, so a retry loop makes none. An instance
 * serves one wait on one thread.
 */
public final class ProgressChecker {
    public static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);

    static final String COMMIT_NEXT_OFFSET =
            "commit the offset of the last processed record plus one: a committed offset names the next record to read";

    /** How long a reader that has nothing left to process gets to commit. Automatic commits come every 5 s. */
    private static final Duration SETTLE = Duration.ofSeconds(6);

    private static final Duration INTERVAL = Duration.ofMillis(150);
    /** Ends the wait of a verdict for a group whose input keeps growing. */
    private static final Duration MAX_WAIT = Duration.ofMinutes(2);

    /** Longer than the default session and lock. A worker that hangs may renew its locks for ever. */
    private static final Duration MAX_EXPIRY = Duration.ofSeconds(60);

    private static final int REPLAYS_OF_A_LOOP = 3;

    /**
     * What to watch.
     *
     * @param group the only group to watch, or empty for all
     * @param inputs topics that must be read, also without a group
     * @param processed returns what the application has processed so far, or null if that is unknown
     * @param processingGroup returns the group that has processed that, or an empty string for readers without one
     * @param isService whether the application keeps running, so that its commits and transactions can be awaited
     */
    public record Scope(
            String group,
            List<String> inputs,
            Supplier<@Nullable List<Name>> processed,
            Supplier<String> processingGroup,
            RecordId id,
            boolean isService,
            Duration stallTimeout) {
        /** Watches one group, whose list of processed records no longer grows. */
        public static Scope ofGroup(String group, Expectations expectations, Duration stallTimeout) {
            return new Scope(
                    group, List.of(), expectations::processed, () -> group, expectations.id(), false, stallTimeout);
        }
    }

    private final Evidence evidence;
    private final Backlogs backlogs;
    private final Scope scope;
    private long progress = -1;
    private long progressNanos = System.nanoTime();
    private long nextPollNanos = System.nanoTime();
    private Duration longestPause = Duration.ZERO;
    private boolean awaitsCommitAtClose;
    /** The time from which the stall timeout counts. */
    private long stallNanos = System.nanoTime();

    ProgressChecker(Evidence evidence, Backlogs backlogs, Scope scope) {
        this.evidence = evidence;
        this.backlogs = backlogs;
        this.scope = scope;
    }

    /** Returns the findings once they are known. A reader that still advances after two minutes has none. */
    public List<Finding> await() {
        return Polling.within(MAX_WAIT.plus(scope.stallTimeout()), this::poll).orElse(List.of());
    }

    /** Restarts the stall timeout, since the application is starting. */
    public void restartTimeout() {
        stallNanos = System.nanoTime();
    }

    /** The longest time without progress that was followed by progress. */
    public Duration longestPause() {
        return longestPause;
    }

    /** Whether a service was taken to have caught up although its commits have not; see {@link #conclude}. */
    public boolean awaitsCommitAtClose() {
        return awaitsCommitAtClose;
    }

    /** Returns the findings, or nothing while they are not known yet. Cheap if it is called too often. */
    public Optional<List<Finding>> poll() {
        if (System.nanoTime() - nextPollNanos < 0) {
            return Optional.empty();
        }
        Optional<List<Finding>> findings = observe(false);
        nextPollNanos = System.nanoTime() + INTERVAL.toNanos();
        return findings;
    }

    /** Returns the findings for an application that will make no more progress. */
    public List<Finding> conclude() {
        return observe(true).orElseThrow();
    }

    /**
     * Returns a finding if the group has processed all of its input, but has committed only a part. A group without any
     * commit keeps its offsets elsewhere. Call this only after a wait that has ended without findings.
     */
    public Optional<Finding> uncommitted() {
        String group =
                scope.processed().get() == null ? "" : scope.processingGroup().get();
        if (group.isEmpty()) {
            return Optional.empty();
        }
        for (Reader reader : backlogs.readers(group, List.of())) {
            List<Place> places = reader.places().stream()
                    .filter(place -> scope.inputs().contains(place.topic()))
                    .toList();
            List<Place> behind = places.stream()
                    .filter(place -> backlogs.hasRecordFrom(place, place.committed()))
                    .toList();
            if (!reader.isQueue() && reader.commits() && !behind.isEmpty()) {
                return Optional.of(uncommitted(reader, behind.getFirst(), behind.size() < places.size()));
            }
        }
        return Optional.empty();
    }

    private Finding uncommitted(Reader reader, Place place, boolean hasCommittedOthers) {
        return Finding.of(
                Finding.Kind.COMMIT_BEHIND,
                evidence.consumption(seen -> seen.lastReaders.getOrDefault(key(reader, place), "")),
                place.topic(),
                "group " + Arguments.quoted(reader.group()) + " has processed all of " + place.name()
                        + ", which ends at offset " + place.end() + ", but has committed "
                        + (place.committed() < 0 ? "no offset" : "only offset " + place.committed())
                        + ", so each restart or rebalance repeats records",
                "",
                (hasCommittedOthers ? "commit every partition of a batch, and not only that of its last record; " : "")
                        + "commit when the input pauses, or before the consumer closes");
    }

    private Optional<List<Finding>> observe(boolean isFinal) {
        List<Reader> readers = backlogs.readers(scope.group(), scope.inputs());
        List<Name> names = scope.processed().get();
        Set<Name> processed = names == null ? null : Set.copyOf(names);
        long now = System.nanoTime();
        long latest = readers.stream().mapToLong(Reader::progress).sum() + (processed == null ? 0 : processed.size());
        if (latest > progress) {
            longestPause = Collections.max(List.of(longestPause, Duration.ofNanos(now - progressNanos)));
            progress = latest;
            progressNanos = now;
            stallNanos = now;
        } else if (readers.stream().anyMatch(Reader::isWaiting) && now - progressNanos < MAX_EXPIRY.toNanos()) {
            stallNanos = now;
        }
        boolean hasTimedOut =
                isFinal || now - stallNanos >= scope.stallTimeout().toNanos();
        boolean hasSettled = hasTimedOut || now - progressNanos >= SETTLE.toNanos();
        String processingGroup =
                processed == null ? "" : scope.processingGroup().get();
        List<Blocked> blocked = backlogs.blocked(!scope.isService()).stream()
                .filter(each -> scope.isService() || readers.stream().anyMatch(reader -> isHeldBack(reader, each)))
                .toList();
        List<Finding> findings = new ArrayList<>();
        for (Reader reader : readers) {
            Set<Name> own = reader.group().equals(processingGroup) ? processed : null;
            if (!checkReader(reader, own, hasSettled, hasTimedOut, findings)) {
                return Optional.empty();
            }
        }
        if (!blocked.isEmpty() && !hasTimedOut) {
            return Optional.empty();
        }
        if (!blocked.isEmpty()) {
            // Its pending offsets also keep a restarted consumer from starting, so it explains the other stalls.
            findings.removeIf(finding -> finding.kind().equals(Arguments.nameOf(Finding.Kind.STALLED)));
            findings.add(blocked(blocked.getFirst()));
        }
        return Optional.of(findings);
    }

    private static boolean isHeldBack(Reader reader, Blocked blocked) {
        return reader.places().stream()
                .anyMatch(place -> place.topic().equals(blocked.topic())
                        && place.partition() == blocked.partition()
                        && Math.max(place.committed(), place.fetched()) <= blocked.offset());
    }

    /** Returns false if it is too early to tell. */
    private boolean checkReader(
            Reader reader,
            @Nullable Set<Name> processed,
            boolean hasSettled,
            boolean hasTimedOut,
            List<Finding> findings) {
        boolean hasGroup = !reader.group().isEmpty();
        List<Place> behind = reader.places().stream()
                .filter(place -> backlogs.hasRecordFrom(place, hasGroup ? place.committed() : place.fetched()))
                .toList();
        if (behind.isEmpty() && (processed == null || !scope.isService())) {
            return true;
        }
        if (behind.isEmpty() && count(reader.places(), _ -> 0, processed).isEmpty()) {
            return true;
        }
        if (scope.isService() && !hasSettled) {
            return false;
        }
        // Without commits, and without the application's word, a record counts as processed once it is fetched.
        ToLongFunction<Place> from =
                place -> reader.commits() || processed != null ? place.committed() : place.fetched();
        Map<Place, Integer> waiting = count(hasGroup ? behind : reader.places(), from, processed);
        if (isOneBehind(reader, behind)) {
            if ((processed != null && waiting.isEmpty()) ? hasSettled : hasTimedOut) {
                findings.add(commitBehind(reader, behind.getFirst()));
                return true;
            }
            return false;
        }
        if (hasTimedOut && processed == null && mayCommitAtClose(reader, waiting.keySet())) {
            awaitsCommitAtClose = true;
        } else if (!waiting.isEmpty()
                && hasTimedOut
                && !(processed == null && hasOnlyLostCommits(reader, waiting.keySet()))) {
            findings.add(stalled(reader, waiting));
        }
        return waiting.isEmpty() || hasTimedOut;
    }

    private Map<Place, Integer> count(List<Place> places, ToLongFunction<Place> from, @Nullable Set<Name> processed) {
        Map<Place, Integer> counts = new LinkedHashMap<>();
        for (Place place : places) {
            int count = backlogs.countExcept(
                    place, from.applyAsLong(place), scope.id(), Objects.requireNonNullElse(processed, Set.of()));
            if (count > 0) {
                counts.put(place, count);
            }
        }
        return counts;
    }

    private boolean isOneBehind(Reader reader, List<Place> behind) {
        return !behind.isEmpty()
                && !reader.isQueue()
                && behind.stream().allMatch(place -> place.committed() >= 0 && place.committed() == place.end() - 1)
                && evidence.consumption(seen -> seen.commitsOneTooLow(reader.group()));
    }

    /** A consumer that commits after every so many records commits the remainder when it closes. */
    private boolean mayCommitAtClose(Reader reader, Set<Place> places) {
        return scope.isService()
                && !places.isEmpty()
                && !reader.members().isEmpty()
                && evidence.activity().unrecoveredError().isEmpty()
                && places.stream().allMatch(place -> place.fetched() >= place.end());
    }

    /** A consumer need not repeat a commit that a fault has failed, as long as it carries on. */
    private boolean hasOnlyLostCommits(Reader reader, Set<Place> places) {
        return evidence.consumption(seen -> seen.lastFailedCommit >= 0
                && seen.hasCommitAfter(reader.group(), seen.lastFailedCommit)
                && places.stream().allMatch(place -> seen.fetchedEnd(key(reader, place)) >= place.end()));
    }

    private Finding commitBehind(Reader reader, Place place) {
        Optional<Consumption.Commit> last =
                evidence.consumption(seen -> seen.commits.getOrDefault(key(reader, place), List.of()).stream()
                        .reduce((_, next) -> next));
        return new Finding(
                Arguments.nameOf(Finding.Kind.COMMIT_BEHIND),
                last.map(Consumption.Commit::client).orElse(""),
                place.topic(),
                "group " + Arguments.quoted(reader.group()) + " has read " + place.name() + " through offset "
                        + place.committed()
                        + " and committed that same offset, so each restart or rebalance repeats a record",
                "",
                COMMIT_NEXT_OFFSET,
                1,
                last.map(Consumption.Commit::event).stream().toList());
    }

    private Finding stalled(Reader reader, Map<Place, Integer> waiting) {
        Place place = waiting.keySet().iterator().next();
        int count = waiting.values().stream().mapToInt(Integer::intValue).sum();
        Evidence.Snapshot seen = evidence.settle();
        Optional<Activity.ClientError> error = evidence.activity().unrecoveredError();
        String client = error.map(Activity.ClientError::client)
                .orElse(seen.consumption().lastReaders.getOrDefault(key(reader, place), ""));
        StringBuilder message = new StringBuilder(
                        reader.group().isEmpty() ? "the application" : "group " + Arguments.quoted(reader.group()))
                .append(" has stopped with a backlog of " + count + (count == 1 ? " record" : " records"))
                .append(", beginning in " + place.name());
        if (!reader.group().isEmpty() && !reader.isQueue()) {
            message.append(
                    reader.members().isEmpty() ? "; it has no members" : "; its members are " + reader.members());
        }
        error.ifPresent(last -> message.append("; ").append(last.text()).append(", and has not recovered"));
        List<Consumption.Replay> loop = loop(seen, reader, waiting.keySet());
        String remedy = error.map(last -> remedyAfter(last, reader, seen.library(client)))
                .orElse("");
        if (!loop.isEmpty()) {
            message.append("; " + loop.getLast().description() + " " + loop.size() + " times");
            if (remedy.isEmpty()
                    && !isEvicted(
                            seen,
                            reader,
                            loop.getFirst().event(),
                            loop.getLast().event())) {
                remedy =
                        "find in the application's output why it fails at that offset, and move a record that cannot be"
                                + " processed to a dead-letter topic";
            }
        }
        return Finding.of(
                Finding.Kind.STALLED,
                client,
                place.topic(),
                message.toString(),
                seen.faultBefore(Integer.MAX_VALUE, client, place.topic()),
                remedy,
                error.map(Activity.ClientError::event).stream().toArray(Integer[]::new));
    }

    /** A member that joins again without a restart has lost its partitions, which is no fault of the record. */
    private static boolean isEvicted(Evidence.Snapshot seen, Reader reader, int from, int to) {
        return seen.consumption().hasJoinBetween(reader.group(), from, to)
                && seen.events().subList(from, to).stream().noneMatch(event -> event.kind() == Event.Kind.PROCESS);
    }

    /** Returns the repeated reads of one offset of a waiting partition, if there are so many that they form a loop. */
    private static List<Consumption.Replay> loop(Evidence.Snapshot seen, Reader reader, Set<Place> places) {
        Set<GroupPartition> keys =
                places.stream().map(place -> key(reader, place)).collect(Collectors.toSet());
        return seen.consumption().replays.stream()
                .filter(replay -> replay.source() != null && keys.contains(replay.source()))
                .collect(Collectors.groupingBy(Consumption.Replay::description))
                .values()
                .stream()
                .filter(equal -> equal.size() >= REPLAYS_OF_A_LOOP)
                .max(Comparator.comparingInt(List::size))
                .orElse(List.of());
    }

    private static String remedyAfter(Activity.ClientError error, Reader reader, ClientLibrary library) {
        String otherwise = "; or else let the process exit, so that its supervisor restarts it";
        return switch (error.operation()) {
            case COMMIT ->
                (reader.members().isEmpty() ? library.keepPolling() : "handle the error of a commit, and keep polling")
                        + otherwise;
            case PRODUCE -> "handle the error of a send, and replace a producer that has failed for good" + otherwise;
            case END_TRANSACTION ->
                "after a failed commit abort the transaction, and replace a producer that was fenced" + otherwise;
            case FETCH, RECEIVE, ACKNOWLEDGE, HEARTBEAT, JOIN, METADATA -> "";
        };
    }

    private Finding blocked(Blocked blocked) {
        Evidence.Snapshot seen = evidence.settle();
        String id = blocked.transaction().getTransactionalId();
        Optional<Attempt> last = seen.attempts().reversed().stream()
                .filter(attempt -> attempt.transactionalId().equals(id))
                .findFirst();
        boolean isReplaced = last.isPresent()
                && seen.attempts().stream()
                        .anyMatch(other -> other.event() > last.get().event()
                                && !other.transactionalId().isEmpty());
        String client = last.map(Attempt::client).orElse("");
        return Finding.of(
                Finding.Kind.STALLED,
                client,
                blocked.topic(),
                "the open transaction of " + Arguments.quoted(id) + " holds back the read_committed consumers of "
                        + blocked.topic() + "-" + blocked.partition() + " at offset " + blocked.offset()
                        + ", until its timeout of " + blocked.transaction().getTransactionTimeoutMs() + " ms"
                        + evidence.activity()
                                .unrecoveredError()
                                .map(error -> "; " + error.text())
                                .orElse(""),
                seen.faultBefore(Integer.MAX_VALUE, "", ""),
                "commit or abort every transaction, also after an error and when the input pauses. "
                        + (isReplaced ? "Another transactional id has written since: keep" : "Keep")
                        + " transactional.id the same across restarts, so that a new producer aborts the open transaction,"
                        + " or else lower transaction.timeout.ms",
                last.map(Attempt::event).stream().toArray(Integer[]::new));
    }

    private static GroupPartition key(Reader reader, Place place) {
        return new GroupPartition(reader.group(), place.topic(), place.partition());
    }
}

package dev.balsa.testkit.verdict;

import dev.balsa.proto.v1.DescribeGroupResponse;
import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.RebalanceCause;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.testkit.cluster.Groups;
import dev.balsa.testkit.cluster.Topics;
import dev.balsa.testkit.cluster.Topology;
import dev.balsa.testkit.json.ControlException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads the logs and offsets, and runs all checkers on them. Blocking and thread-safe. */
public final class Checkers {
    private static final Set<RebalanceCause> CRASHES = Set.of(
            RebalanceCause.REBALANCE_CAUSE_SESSION_EXPIRED,
            RebalanceCause.REBALANCE_CAUSE_REBALANCE_TIMEOUT,
            RebalanceCause.REBALANCE_CAUSE_STATIC_MEMBER_RETURNED);

    /** A verdict with the events that it refers to, and what the application has derived from the inputs. */
    public record Result(Verdict verdict, List<Event> events, Outputs outputs) {}

    private final Evidence evidence;
    private final Topics topics;
    private final Groups groups;

    public Checkers(Evidence evidence, Topics topics, Groups groups) {
        this.evidence = evidence;
        this.topics = topics;
        this.groups = groups;
    }

    /** Returns a checker for one wait until the readers have caught up. */
    public ProgressChecker progress(ProgressChecker.Scope scope) {
        return new ProgressChecker(evidence, new Backlogs(evidence, topics, groups), scope);
    }

    /**
     * Blocks while a group that the expectations name catches up, and for their stall timeout if it does not.
     *
     * @param others findings that the caller has made
     */
    public Result check(Expectations expectations, List<Finding> others) {
        // Before the logs are read, so that they hold everything that the evidence calls acknowledged.
        Evidence.Snapshot seen = evidence.settle();
        List<Finding> all = new ArrayList<>(others);
        if (!seen.isComplete()) {
            all.add(Finding.of(
                    Finding.Kind.EVIDENCE_INCOMPLETE,
                    "",
                    "",
                    "the test has more than " + Evidence.MAX_ITEMS + " records and requests, so nothing was checked",
                    "",
                    "write fewer records between two resets"));
            return new Result(Verdict.of(all, Set.of(), 0, 0), seen.events(), Outputs.NONE);
        }
        boolean hasTransactions = seen.attempts().stream()
                .anyMatch(attempt -> !attempt.transactionalId().isEmpty());
        Map<String, TopicLog> logs = new TreeMap<>();
        Set<String> existing = Set.copyOf(topics.names());
        Stream.concat(seen.attempts().stream().map(Attempt::topic), expectations.uniqueKeys().stream())
                .distinct()
                .filter(existing::contains)
                .forEach(name -> topics.describe(name)
                        .ifPresent(topic ->
                                logs.put(name, TopicLog.read(topics, topic, expectations.id(), hasTransactions))));
        Findings findings = new Findings();
        checkWrites(seen, logs, expectations, findings);
        List<Expectations.Name> processed = expectations.processed();
        String group =
                processed == null ? expectations.group() : processingGroup(expectations.group(), expectations.inputs());
        int repeats = processed == null ? 0 : checkProcessed(seen, logs, group, expectations, processed, findings);
        if (processed == null && !expectations.inputs().isEmpty()) {
            List<TopicLog> inputs = select(logs, expectations.inputs().stream());
            for (String name : groups.names()) {
                new CommitChecker(seen, name, inputs, List.of(), findings).checkFetched(groups.committed(name));
            }
        }
        new StaleCommitChecker(seen, findings).check();
        // These explain missing output better.
        if (!findings.hasAny(
                Finding.Kind.LOST,
                Finding.Kind.SEND_ERROR_IGNORED,
                Finding.Kind.COMMITTED_UNPROCESSED,
                Finding.Kind.FINISHED_UNPROCESSED)) {
            expectations.outputs().compare(seen, logs, findings);
        }
        // Only now, since the group may commit records meanwhile that are too new to be in the expectations.
        Duration stallTimeout = expectations.stallTimeout();
        if (stallTimeout != null && !group.isEmpty()) {
            if (!groups.shareGroups().contains(group)) {
                var _ = groups.await(group, Duration.ZERO);
            }
            all.addAll(
                    0,
                    progress(ProgressChecker.Scope.ofGroup(group, expectations, stallTimeout))
                            .await());
            seen = evidence.settle();
        }
        all.addAll(0, findings.toList());
        long records = logs.values().stream().flatMap(TopicLog::records).count();
        return new Result(
                Verdict.of(all, expectations.allowed(), repeats, records),
                seen.events(),
                Outputs.of(logs.values(), expectations.inputs()));
    }

    /** Whether the topics have as many records as the outputs. */
    public boolean hasAll(Outputs outputs) {
        return outputs.areIn(
                name -> topics.describe(name).map(topic -> TopicLog.read(topics, topic, RecordId.NONE, true)));
    }

    /** Returns the events without a finding, for a test that could not be checked. */
    public Result timelineOnly() {
        return new Result(
                Verdict.of(List.of(), Set.of(), 0, 0), evidence.settle().events(), Outputs.NONE);
    }

    /** Returns the number of repeats. */
    private int checkProcessed(
            Evidence.Snapshot seen,
            Map<String, TopicLog> logs,
            String group,
            Expectations expectations,
            List<Expectations.Name> processed,
            Findings findings) {
        CommitChecker.Repetition repetition =
                expectations.isExactlyOnce() ? CommitChecker.Repetition.FORBIDDEN : CommitChecker.Repetition.ALLOWED;
        CommitChecker checker;
        if (group.isEmpty()) {
            checker = new CommitChecker(seen, group, select(logs, expectations.inputs().stream()), processed, findings);
            checker.check(Map.of(), repetition);
        } else if (groups.shareGroups().contains(group)) {
            List<Queue> queues = groups.queues(group);
            checker = new CommitChecker(
                    seen, group, select(logs, queues.stream().map(Queue::getTopic)), processed, findings);
            checker.checkQueues(queues, repetition);
        } else {
            boolean mustNotRepeat =
                    !expectations.isExactlyOnce() && isOnlyRebalanced(seen, groups.await(group, Duration.ZERO));
            Map<TopicPartition, Long> committed = groups.committed(group);
            Stream<String> read = Stream.concat(
                    committed.keySet().stream().map(TopicPartition::getTopic),
                    seen.consumption().topicsOf(group).stream());
            checker = new CommitChecker(seen, group, select(logs, read), processed, findings);
            checker.check(committed, mustNotRepeat ? CommitChecker.Repetition.AFTER_REBALANCE : repetition);
        }
        return checker.repeats();
    }

    private static List<TopicLog> select(Map<String, TopicLog> logs, Stream<String> names) {
        return names.distinct()
                .sorted()
                .flatMap(name -> Stream.ofNullable(logs.get(name)))
                .toList();
    }

    private static boolean isOnlyRebalanced(Evidence.Snapshot seen, DescribeGroupResponse group) {
        boolean hasCrashed = group.getHistoryList().stream()
                .flatMap(rebalance -> rebalance.getEventsList().stream())
                .anyMatch(event -> CRASHES.contains(event.getCause()));
        // An application rewinds by itself after it has aborted a transaction.
        return !hasCrashed
                && seen.consumption().transactionalCommits().isEmpty()
                && !seen.consumption().hasDisturbedCommits
                && group.getHistoryCount() > 1;
    }

    private static void checkWrites(
            Evidence.Snapshot seen, Map<String, TopicLog> logs, Expectations expectations, Findings findings) {
        for (String name : expectations.uniqueKeys()) {
            if (!logs.containsKey(name)) {
                throw Topology.unknown("topic", name, List.copyOf(logs.keySet()));
            }
        }
        List<WriteChecker> writes = new ArrayList<>();
        for (TopicLog log : logs.values()) {
            writes.add(new WriteChecker(seen, log, findings));
            writes.getLast().check();
            new OrderChecker(seen, log, findings).check(writes.getLast().sends());
            if (expectations.uniqueKeys().contains(log.name())) {
                writes.getLast().checkUniqueKeys();
            }
        }
        new AbortedOutputChecker(seen, logs.values(), findings).check();
        var errors = new SendErrorChecker(seen, logs.values(), writes, findings);
        List<String> sent = expectations.sent();
        if (sent == null) {
            errors.checkAbandoned();
        } else {
            errors.checkSent(sent);
        }
    }

    /**
     * Returns the group that has processed the records, or an empty string if the inputs are read without a group.
     *
     * @param named the group that the test names, or empty
     * @param inputs the topics that the test kit feeds
     * @throws ControlException if that is not clear
     */
    public String processingGroup(String named, List<String> inputs) {
        if (!named.isEmpty()) {
            return named;
        }
        List<String> names = groups.allNames();
        List<String> readers = names.stream()
                .filter(name -> !evidence.consumption(seen -> seen.isReplaced(name)))
                .filter(name -> !Collections.disjoint(groups.topicsOf(name), inputs))
                .toList();
        List<String> candidates = readers.isEmpty() ? names : readers;
        if (candidates.isEmpty() && !inputs.isEmpty()) {
            return "";
        }
        if (candidates.size() != 1) {
            throw ControlException.invalid(
                    candidates.isEmpty()
                            ? "\"processed\" is compared with the offsets of a group, but there is none; start the consumer first"
                            : "there are groups " + candidates
                                    + "; say in \"group\" (--group) which one has processed the records");
        }
        return candidates.getFirst();
    }
}

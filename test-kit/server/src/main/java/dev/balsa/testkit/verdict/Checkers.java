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

    /** A verdict with the events that it refers to. */
    public record Result(Verdict verdict, List<Event> events) {}

    private final Evidence evidence;
    private final Topics topics;
    private final Groups groups;

    public Checkers(Evidence evidence, Topics topics, Groups groups) {
        this.evidence = evidence;
        this.topics = topics;
        this.groups = groups;
    }

    /** @param others findings about the test itself */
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
            return new Result(Verdict.of(all, 0), seen.events());
        }
        boolean hasTransactions = seen.attempts().stream()
                .anyMatch(attempt -> !attempt.transactionalId().isEmpty());
        Map<String, TopicLog> logs = new TreeMap<>();
        Set<String> existing = Set.copyOf(topics.names());
        Stream.concat(seen.attempts().stream().map(Attempt::topic), expectations.uniqueKeys().stream())
                .distinct()
                .filter(existing::contains)
                .forEach(name -> topics.describe(name)
                        .ifPresent(topic -> logs.put(name, TopicLog.read(topics, topic, hasTransactions))));
        Findings findings = new Findings();
        checkWrites(seen, logs, expectations, findings);
        List<Expectations.Name> processed = expectations.processed();
        if (processed != null) {
            String group = expectations.group().isEmpty() ? onlyGroup() : expectations.group();
            if (groups.shareGroups().contains(group)) {
                List<Queue> queues = groups.queues(group);
                List<TopicLog> read = queues.stream()
                        .flatMap(queue -> Stream.ofNullable(logs.get(queue.getTopic())))
                        .toList();
                new CommitChecker(seen, group, read, processed, findings)
                        .checkQueues(
                                queues,
                                expectations.isExactlyOnce()
                                        ? CommitChecker.Repetition.FORBIDDEN
                                        : CommitChecker.Repetition.ALLOWED);
            } else {
                checkCommits(seen, logs, groups.await(group, Duration.ZERO), expectations, processed, findings);
            }
        }
        all.addAll(0, findings.toList());
        return new Result(
                Verdict.of(
                        all, logs.values().stream().flatMap(TopicLog::records).count()),
                seen.events());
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
            if (expectations.uniqueKeys().contains(log.name())) {
                writes.getLast().checkUniqueKeys();
            }
        }
        var errors = new SendErrorChecker(seen, logs.values(), writes, findings);
        List<String> sent = expectations.sent();
        if (sent == null) {
            errors.checkAbandoned();
        } else {
            errors.checkSent(sent);
        }
    }

    private void checkCommits(
            Evidence.Snapshot seen,
            Map<String, TopicLog> logs,
            DescribeGroupResponse group,
            Expectations expectations,
            List<Expectations.Name> processed,
            Findings findings) {
        Map<TopicPartition, Long> committed = groups.committed(group.getGroup());
        List<TopicLog> read = Stream.concat(
                        committed.keySet().stream().map(TopicPartition::getTopic),
                        seen.consumption().firstFetched.keySet().stream()
                                .filter(key -> key.group().equals(group.getGroup()))
                                .map(Consumption.GroupPartition::topic))
                .distinct()
                .sorted()
                .flatMap(name -> Stream.ofNullable(logs.get(name)))
                .toList();
        boolean hasCrashed = group.getHistoryList().stream()
                .flatMap(rebalance -> rebalance.getEventsList().stream())
                .anyMatch(event -> CRASHES.contains(event.getCause()));
        boolean isOnlyRebalanced =
                !hasCrashed && !seen.consumption().hasDisturbedCommits && group.getHistoryCount() > 1;
        CommitChecker.Repetition repetition = expectations.isExactlyOnce()
                ? CommitChecker.Repetition.FORBIDDEN
                : isOnlyRebalanced ? CommitChecker.Repetition.AFTER_REBALANCE : CommitChecker.Repetition.ALLOWED;
        new CommitChecker(seen, group.getGroup(), read, processed, findings).check(committed, repetition);
    }

    private String onlyGroup() {
        List<String> names = groups.allNames();
        if (names.size() != 1) {
            throw ControlException.invalid(
                    names.isEmpty()
                            ? "\"processed\" is compared with the offsets of a group, but there is none; start the consumer first"
                            : "there are groups " + names + "; say in \"group\" which one has processed the records");
        }
        return names.getFirst();
    }
}

package dev.balsa.testkit.verdict;

import dev.balsa.proto.v1.Queue;
import dev.balsa.proto.v1.TopicPartition;
import dev.balsa.testkit.cluster.Topics;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.json.ControlException;
import dev.balsa.testkit.verdict.Consumption.Commit;
import dev.balsa.testkit.verdict.Consumption.GroupPartition;
import dev.balsa.testkit.verdict.Expectations.Name;
import dev.balsa.testkit.verdict.Finding.Kind;
import dev.balsa.testkit.verdict.Findings.Details;
import dev.balsa.testkit.verdict.TopicLog.Stored;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Compares what a group has committed or finished with the records that its application has processed. */
final class CommitChecker {
    /** Why a record may have been processed twice. */
    enum Repetition {
        /** A crash or a failed commit explains it, as at-least-once delivery allows. */
        ALLOWED,
        /** Partitions only changed hands between live members, which could have committed first. */
        AFTER_REBALANCE,
        /** The test has declared that nothing excuses it. */
        FORBIDDEN
    }

    private final Evidence.Snapshot evidence;
    private final String group;
    private final List<TopicLog> logs;
    private final Findings findings;
    private final Map<Name, Integer> processed = new HashMap<>();
    private final Map<Name, Integer> visible = new HashMap<>();
    /** The names that were processed more often than they are visible, which only an aborted record explains. */
    private final Set<Name> aborted = new HashSet<>();

    /** @param logs the topics that the group has read */
    CommitChecker(Evidence.Snapshot evidence, String group, List<TopicLog> logs, List<Name> names, Findings findings) {
        this.evidence = evidence;
        this.group = group;
        this.logs = logs;
        this.findings = findings;
        names.forEach(name -> processed.merge(name, 1, Integer::sum));
        boolean isAnyKnown = false;
        for (TopicLog log : logs) {
            for (Stored record : log.records().toList()) {
                for (Name name : record.names()) {
                    isAnyKnown |= processed.containsKey(name);
                    visible.merge(name, record.isVisible() ? 1 : 0, Integer::sum);
                }
            }
        }
        boolean hasDeletedTopic = evidence.consumption().lastReaders.keySet().stream()
                .anyMatch(key -> key.group().equals(group)
                        && logs.stream().noneMatch(log -> log.name().equals(key.topic())));
        if (!names.isEmpty() && !isAnyKnown && !hasDeletedTopic && logs.stream().noneMatch(TopicLog::isPruned)) {
            throw ControlException.invalid(
                    "no entry of \"processed\" is the id, the key, the value or the position of a record that group "
                            + Arguments.quoted(group) + " has read from "
                            + logs.stream().map(TopicLog::name).toList()
                            + "; pass whole keys or values, or objects with topic, partition and offset, or name the field or"
                            + " header that holds the ids in \"id\" (--id)");
        }
    }

    /** The number of times that a record was processed again. */
    int repeats() {
        return processed.entrySet().stream()
                .filter(each -> visible.getOrDefault(each.getKey(), 0) > 0 && !aborted.contains(each.getKey()))
                .mapToInt(each -> Math.max(0, each.getValue() - visible.getOrDefault(each.getKey(), 0)))
                .sum();
    }

    void check(Map<TopicPartition, Long> committed, Repetition repetition) {
        compare(repetition, ClientLibrary::readCommitted, (log, record) -> {
            long offset = committed.getOrDefault(Topics.target(log.name(), record.partition()), 0L);
            if (record.offset() < offset) {
                reportSkipped(log, record, offset);
            }
        });
    }

    /** For an application that does not say what it has processed: it cannot have processed what it never fetched. */
    void checkFetched(Map<TopicPartition, Long> committed) {
        for (TopicLog log : logs) {
            log.records().filter(Stored::isVisible).forEach(record -> {
                TopicPartition partition = Topics.target(log.name(), record.partition());
                long offset = committed.getOrDefault(partition, 0L);
                if (record.offset() < offset && !evidence.consumption().wasFetched(partition, record.offset())) {
                    reportSkipped(log, record, offset);
                }
            });
        }
    }

    void checkQueues(List<Queue> queues, Repetition repetition) {
        Map<TopicPartition, Long> starts = new HashMap<>();
        // With a dead-letter topic, a record that is finished without being accepted is not lost.
        queues.stream()
                .filter(queue -> queue.getDeadLetterTopic().isEmpty())
                .forEach(queue -> queue.getPartitionsList()
                        .forEach(each -> starts.put(
                                Topics.target(queue.getTopic(), each.getPartition()), each.getStartOffset())));
        compare(repetition, _ -> "set the group option share.isolation.level=read_committed", (log, record) -> {
            Optional<Commit> accept = evidence.consumption().acceptance(key(log, record), record.offset());
            if (accept.isPresent()
                    || record.offset() < starts.getOrDefault(Topics.target(log.name(), record.partition()), 0L)) {
                reportFinished(log, record, accept);
            }
        });
    }

    private void compare(
            Repetition repetition,
            Function<ClientLibrary, String> isolation,
            BiConsumer<TopicLog, Stored> onUnprocessed) {
        for (TopicLog log : logs) {
            boolean isReadOnce = evidence.consumption().replays.stream()
                    .noneMatch(replay -> replay.input().equals(log.name()));
            log.records()
                    .filter(record -> !record.isVisible())
                    .forEach(record -> checkAborted(log, record, isReadOnce, isolation));
        }
        for (TopicLog log : logs) {
            log.records().filter(Stored::isVisible).forEach(record -> {
                List<Name> names = record.names();
                if (names.stream().noneMatch(processed::containsKey)) {
                    onUnprocessed.accept(log, record);
                } else if (repetition != Repetition.ALLOWED
                        && names.stream().anyMatch(name -> hasSurplus(name) && !aborted.contains(name))) {
                    reportRepeated(log, record, repetition);
                }
            });
        }
    }

    private boolean hasSurplus(Name name) {
        return processed.getOrDefault(name, 0) > visible.getOrDefault(name, 0);
    }

    /** A producer usually repeats an aborted record. Reading that copy twice would explain the surplus too. */
    private void checkAborted(
            TopicLog log, Stored record, boolean isReadOnce, Function<ClientLibrary, String> isolation) {
        boolean isFetchedOnce = isReadOnce
                && evidence.consumption().firstFetched.getOrDefault(key(log, record), Long.MAX_VALUE)
                        <= record.offset();
        List<Name> names = record.names().stream()
                .filter(name -> hasSurplus(name) && (isFetchedOnce || visible.getOrDefault(name, 0) == 0))
                .toList();
        aborted.addAll(names);
        if (!names.isEmpty()) {
            findings.add(
                    Kind.ABORTED_RECORD_PROCESSED,
                    client(log, record),
                    log.name(),
                    () -> new Details(
                            describe(log, record) + " was processed, although its transaction has not committed",
                            evidence.faultBefore(Integer.MAX_VALUE, client(log, record), log.name()),
                            isolation.apply(library(log, record)),
                            List.of()));
        }
    }

    private void reportSkipped(TopicLog log, Stored record, long committed) {
        findings.add(Kind.COMMITTED_UNPROCESSED, client(log, record), log.name(), () -> {
            Optional<Commit> commit = commitPassing(log, record);
            return new Details(
                    "group " + Arguments.quoted(group) + " has committed offset " + committed + ", but never processed "
                            + describe(log, record),
                    faultOf(commit, log, record),
                    remedyForSkip(log, record),
                    commit.map(Commit::event).stream().toList());
        });
    }

    private String remedyForSkip(TopicLog log, Stored record) {
        Consumption consumption = evidence.consumption();
        if (consumption.hasStartedAfter(key(log, record), record.offset())) {
            return "the group had no committed offset, and started after this record; "
                    + library(log, record).startAtEarliest();
        }
        return consumption.wasFetched(Topics.target(log.name(), record.partition()), record.offset())
                ? (processed.isEmpty() ? "the list of processed records is empty; if that is right, " : "")
                        + library(log, record).commitAfterProcessing()
                : "no client has fetched this record; " + library(log, record).resumeAtCommit();
    }

    private void reportFinished(TopicLog log, Stored record, Optional<Commit> accept) {
        findings.add(
                Kind.FINISHED_UNPROCESSED,
                accept.map(Commit::client).orElse(""),
                log.name(),
                () -> new Details(
                        "group " + Arguments.quoted(group) + " has "
                                + (accept.isPresent() ? "accepted " : "dropped or skipped ") + describe(log, record)
                                + ", but never processed it",
                        faultOf(accept, log, record),
                        accept.isPresent()
                                ? "accept a record only after its result is stored, and release it if that fails"
                                : "set the group options errors.deadletterqueue.topic.name, for records that fail, and"
                                        + " share.auto.offset.reset=earliest, for those older than the queue",
                        accept.map(Commit::event).stream().toList()));
    }

    private void reportRepeated(TopicLog log, Stored record, Repetition repetition) {
        findings.add(Kind.PROCESSED_TWICE, client(log, record), log.name(), () -> {
            Optional<Consumption.Replay> replay = evidence.consumption().replays.stream()
                    .filter(each -> key(log, record).equals(each.source()) && each.offset() <= record.offset())
                    .findFirst();
            return new Details(
                    describe(log, record) + " was processed more than once"
                            + replay.map(each -> ": " + each.description()).orElse(""),
                    evidence.faultBefore(
                            replay.map(Consumption.Replay::event).orElse(Integer.MAX_VALUE),
                            client(log, record),
                            log.name()),
                    remedyForRepeat(repetition, replay, library(log, record)),
                    replay.map(each -> List.of(each.since(), each.event())).orElse(List.of()));
        });
    }

    private String remedyForRepeat(Repetition repetition, Optional<Consumption.Replay> replay, ClientLibrary library) {
        Consumption consumption = evidence.consumption();
        if (replay.isPresent() && consumption.commitsOneTooLow(group)) {
            return ProgressChecker.COMMIT_NEXT_OFFSET;
        }
        boolean wasUncommitted = replay.filter(
                        each -> consumption.commits.getOrDefault(each.source(), List.of()).stream()
                                .noneMatch(commit -> commit.event() < each.event() && commit.offset() > each.offset()))
                .isPresent();
        return repetition == Repetition.AFTER_REBALANCE && wasUncommitted && consumption.lastFailedCommit < 0
                ? library.commitOnRevocation()
                : "store the offset together with the result, or make processing idempotent";
    }

    private String faultOf(Optional<Commit> commit, TopicLog log, Stored record) {
        return commit.map(Commit::fault)
                .filter(rule -> !rule.isEmpty())
                .orElseGet(() -> evidence.faultBefore(Integer.MAX_VALUE, client(log, record), log.name()));
    }

    private ClientLibrary library(TopicLog log, Stored record) {
        return evidence.library(client(log, record));
    }

    private Optional<Commit> commitPassing(TopicLog log, Stored record) {
        return evidence.consumption().commits.getOrDefault(key(log, record), List.of()).stream()
                .filter(commit -> commit.offset() > record.offset())
                .findFirst();
    }

    private String client(TopicLog log, Stored record) {
        return evidence.consumption().lastReaders.getOrDefault(key(log, record), "");
    }

    private GroupPartition key(TopicLog log, Stored record) {
        return new GroupPartition(group, log.name(), record.partition());
    }

    private static String describe(TopicLog log, Stored record) {
        return Arguments.quoted(record.preview()) + " at " + log.locate(record);
    }
}

package dev.balsa.testkit.verdict;

import dev.balsa.testkit.verdict.Findings.Details;
import dev.balsa.testkit.verdict.TopicLog.Stored;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds output that was lost with its transaction: the application has committed further input offsets, but has
 * neither written the output again nor read the input again. Its own list of processed records cannot show this.
 */
final class AbortedOutputChecker {
    private final Evidence.Snapshot evidence;
    private final Collection<TopicLog> logs;
    private final Findings findings;

    AbortedOutputChecker(Evidence.Snapshot evidence, Collection<TopicLog> logs, Findings findings) {
        this.evidence = evidence;
        this.logs = logs;
        this.findings = findings;
    }

    void check() {
        // By key and by value, the last write that has committed. A retry may have a new value, and a dead letter a
        // new key.
        Map<Long, Integer> committed = new HashMap<>();
        Map<String, Integer> lastCommitted = new HashMap<>();
        List<WriteChecker.Send> uncommitted = new ArrayList<>();
        for (TopicLog log : logs) {
            for (Attempt attempt : evidence.attempts()) {
                for (int i = 0;
                        log.owns(attempt)
                                && !log.isPruned()
                                && i < attempt.records().size();
                        i++) {
                    Stored stored = log.find(attempt, i);
                    if (stored != null && stored.isVisible()) {
                        committed.merge(stored.content().value(), attempt.event(), Math::max);
                        if (stored.content().hasKey()) {
                            committed.merge(stored.content().key(), attempt.event(), Math::max);
                        }
                        lastCommitted.merge(attempt.transactionalId(), attempt.event(), Math::max);
                    } else if (!attempt.transactionalId().isEmpty()) {
                        uncommitted.add(new WriteChecker.Send(attempt, i));
                    }
                }
            }
        }
        for (WriteChecker.Send send : uncommitted) {
            Attempt attempt = send.attempt();
            Content content = send.record().content();
            // A later committed write of the same id proves that this transaction has ended.
            int next = lastCommitted.getOrDefault(attempt.transactionalId(), -1);
            boolean isWritten = logs.stream()
                            .anyMatch(log ->
                                    log.owns(attempt) && !log.copiesOf(content).isEmpty())
                    || Math.max(committed.getOrDefault(content.key(), -1), committed.getOrDefault(content.value(), -1))
                            > attempt.event();
            if (!isWritten
                    && next > attempt.event()
                    && evidence.consumption().hasCommitAfter("", attempt.event())
                    && !evidence.consumption().hasReplayAfter(attempt.event())) {
                report(send, next);
            }
        }
    }

    /** An abort that no fault has caused may be the application's way to discard invalid input. */
    private void report(WriteChecker.Send send, int next) {
        Attempt attempt = send.attempt();
        if (evidence.faults().lowerKey(next) != null) {
            findings.add(
                    Finding.Kind.COMMITTED_UNPROCESSED,
                    attempt.client(),
                    attempt.topic(),
                    () -> new Details(
                            send.quoted() + " is not in " + attempt.topic()
                                    + ": its transaction was aborted, and later offsets"
                                    + " were committed although its input was not read again",
                            evidence.faultAround(attempt, next),
                            "after an abort, seek the consumer back to the group's committed offsets before it polls again",
                            List.of(attempt.event(), next)));
        }
    }
}

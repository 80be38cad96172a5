package dev.balsa.testkit.verdict;

import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.verdict.Attempt.Outcome;
import dev.balsa.testkit.verdict.Finding.Kind;
import dev.balsa.testkit.verdict.Findings.Details;
import dev.balsa.testkit.verdict.WriteChecker.Send;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Finds records that an application takes for written although their send has failed. */
final class SendErrorChecker {
    static final String COMMIT_AFTER_OUTPUT =
            "commit input offsets only once the output is acknowledged: flush the producer and check its results first";

    private static final String REMEDY =
            "check the result of every send (its future, callback or delivery report), and retry or fail";

    private final Evidence.Snapshot evidence;
    private final Findings findings;
    private final Set<Long> keys = new HashSet<>();
    private final Map<Long, Set<String>> topicsByValue = new HashMap<>();
    private final List<Send> abandoned;
    /** The names of the records that a {@code read_committed} consumer gets. */
    private final Set<Expectations.Name> names = new HashSet<>();

    SendErrorChecker(
            Evidence.Snapshot evidence, Collection<TopicLog> logs, List<WriteChecker> writes, Findings findings) {
        this.evidence = evidence;
        this.findings = findings;
        abandoned = writes.stream().flatMap(WriteChecker::abandoned).toList();
        for (TopicLog log : logs) {
            log.records().filter(TopicLog.Stored::isVisible).forEach(record -> names.addAll(record.names()));
            log.copies().keySet().forEach(content -> add(content, log.name()));
            if (log.isPruned()) {
                evidence.attempts().stream()
                        .filter(attempt -> log.owns(attempt) && attempt.isConfirmed())
                        .forEach(attempt -> attempt.records().forEach(record -> add(record.content(), log.name())));
            }
        }
        // Their topic has been deleted.
        evidence.attempts().stream()
                .filter(attempt -> attempt.isConfirmed() && logs.stream().noneMatch(log -> log.owns(attempt)))
                .forEach(attempt -> attempt.records().forEach(record -> add(record.content(), attempt.topic())));
        // These have a finding of their own.
        writes.forEach(each -> each.lostContents().forEach(content -> add(content, "")));
    }

    private void add(Content content, String topic) {
        keys.add(content.key());
        topicsByValue.computeIfAbsent(content.value(), _ -> new HashSet<>(2)).add(topic);
    }

    /**
     * Without the application's word, every record that it gave up on is suspect, unless its value is in another topic,
     * as a dead-letter record is, or its transaction has failed with it.
     */
    void checkAbandoned() {
        for (Send send : abandoned) {
            Attempt attempt = send.attempt();
            boolean isElsewhere = topicsByValue
                    .getOrDefault(send.record().content().value(), Set.of())
                    .stream()
                    .anyMatch(topic -> !topic.equals(attempt.topic()) && isWrittenAfter(send, topic));
            if ((attempt.outcome() == Outcome.FAILED || attempt.outcome() == Outcome.NO_RESPONSE)
                    && attempt.transactionalId().isEmpty()
                    && !isElsewhere
                    && evidence.consumption().lastKill < attempt.event()
                    && !(evidence.consumption().hasReplayAfter(attempt.event()) && isKeyWrittenAfter(send))
                    && !evidence.faultAround(attempt, Integer.MAX_VALUE).isEmpty()) {
                boolean hasCommitted = evidence.consumption().hasCommitAfter("", attempt.event());
                report(
                        send,
                        "",
                        REMEDY + (hasCommitted ? "; " + COMMIT_AFTER_OUTPUT : "")
                                + ". If the application has reported the failure, pass what it did send as \"sent\"");
            }
        }
    }

    /** An application that reads its input again may derive another value from it, such as one with the time. */
    private boolean isKeyWrittenAfter(Send failed) {
        long key = failed.record().content().key();
        return evidence.attempts().reversed().stream()
                .takeWhile(attempt -> attempt.event() > failed.attempt().event())
                .filter(attempt -> attempt.isConfirmed()
                        && attempt.topic().equals(failed.attempt().topic()))
                .flatMap(attempt -> attempt.records().stream())
                .anyMatch(record -> record.content().key() == key);
    }

    private boolean isWrittenAfter(Send failed, String topic) {
        long value = failed.record().content().value();
        return evidence.attempts().reversed().stream()
                .takeWhile(attempt -> attempt.event() > failed.attempt().event())
                .filter(attempt -> attempt.topic().equals(topic))
                .flatMap(attempt -> attempt.records().stream())
                .anyMatch(record -> record.content().value() == value);
    }

    /** @param sent ids, keys or values that the application has reported as written */
    void checkSent(List<String> sent) {
        Map<Long, Send> byHash = new HashMap<>();
        for (Send send : abandoned) {
            byHash.put(send.record().content().key(), send);
            byHash.put(send.record().content().value(), send);
        }
        for (String text : sent) {
            long hash = Content.hash(text);
            if (keys.contains(hash) || topicsByValue.containsKey(hash) || names.contains(new Expectations.Text(hash))) {
                continue;
            }
            Send send = byHash.get(hash);
            if (send != null) {
                report(send, ", but the application reported it as sent", REMEDY);
            } else {
                findings.add(
                        Kind.SEND_ERROR_IGNORED,
                        "",
                        "",
                        () -> new Details(
                                "the application reported " + Arguments.quoted(text)
                                        + " as sent, but no committed record has that id, key or value",
                                evidence.faultBefore(Integer.MAX_VALUE, "", ""),
                                REMEDY + "; flush the producer, or commit its transaction, before reporting success",
                                List.of()));
            }
        }
    }

    private void report(Send send, String detail, String remedy) {
        Attempt attempt = send.attempt();
        String ofLibrary = attempt.error().contains("NOT_LEADER")
                ? evidence.library(attempt.client()).afterLeaderChange()
                : "";
        findings.add(
                Kind.SEND_ERROR_IGNORED,
                attempt.client(),
                attempt.topic(),
                () -> new Details(
                        send.quoted() + " is not in " + attempt.topic() + ": its send "
                                + (attempt.error().isEmpty() ? "got no response" : "failed with " + attempt.error())
                                + " and was not repeated" + detail,
                        evidence.faultAround(attempt, Integer.MAX_VALUE),
                        remedy + ofLibrary,
                        List.of(attempt.event())));
    }
}

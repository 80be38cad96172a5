package dev.balsa.testkit.verdict;

import dev.balsa.testkit.verdict.Findings.Details;
import dev.balsa.testkit.verdict.TopicLog.Stored;
import dev.balsa.testkit.verdict.WriteChecker.Send;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Finds records of one client and key that a retry has put into the log in another order than that of their first
 * attempts. Records without a key have no order to keep. Transactions are left out, since an abort resets the order.
 */
final class OrderChecker {
    private record Sequence(String client, int partition, long key) {}

    /** One record that the application has sent: its attempts, and the offsets of its copies. */
    private record Written(List<Send> attempts, NavigableSet<Long> offsets) {
        Send first() {
            return attempts.getFirst();
        }

        Attempt lastAttempt() {
            return attempts.getLast().attempt();
        }
    }

    private final Evidence.Snapshot evidence;
    private final TopicLog log;
    private final Findings findings;

    OrderChecker(Evidence.Snapshot evidence, TopicLog log, Findings findings) {
        this.evidence = evidence;
        this.log = log;
        this.findings = findings;
    }

    /** @param sends for each content, its sends in the order of their arrival */
    void check(Collection<List<Send>> sends) {
        Map<Sequence, List<Written>> sequences = new LinkedHashMap<>();
        sends.forEach(equal -> collect(equal, sequences));
        for (List<Written> records : sequences.values()) {
            records.removeIf(record -> record.offsets().isEmpty());
            records.sort(Comparator.comparingInt(
                            (Written record) -> record.first().attempt().event())
                    .thenComparingInt(record -> record.first().index()));
            checkSequence(records);
        }
    }

    /** A send is a retry if the previous equal one has not been acknowledged, and otherwise a new record. */
    private void collect(List<Send> equal, Map<Sequence, List<Written>> sequences) {
        Map<Sequence, Written> unconfirmed = new HashMap<>();
        for (Send send : equal) {
            Attempt attempt = send.attempt();
            if (!send.record().content().hasKey() || !attempt.transactionalId().isEmpty()) {
                continue;
            }
            var sequence = new Sequence(
                    attempt.client(),
                    attempt.partition(),
                    send.record().content().key());
            Written record = unconfirmed.remove(sequence);
            if (record == null || !isRetry(record.lastAttempt(), attempt)) {
                record = new Written(new ArrayList<>(1), new TreeSet<>());
                sequences.computeIfAbsent(sequence, _ -> new ArrayList<>()).add(record);
            }
            record.attempts().add(send);
            Stored stored = log.find(attempt, send.index());
            if (stored != null) {
                record.offsets().add(stored.offset());
            }
            if (!attempt.isConfirmed()) {
                unconfirmed.put(sequence, record);
            }
        }
    }

    /** An application that has read its input again produces new output, which is no retry. */
    private boolean isRetry(Attempt failed, Attempt next) {
        return failed.event() != next.event()
                && failed.outcome() != Attempt.Outcome.ABANDONED
                && evidence.consumption().replays.stream()
                        .noneMatch(replay -> failed.event() < replay.event() && replay.event() < next.event());
    }

    /** Compares the last copies too: after A, B and A again, a reader that keeps the latest value has a stale one. */
    private void checkSequence(List<Written> records) {
        for (int i = 0; i < records.size(); i++) {
            Written retried = records.get(i);
            // Only records that arrived before its last attempt can have overtaken it.
            for (int j = i + 1;
                    j < records.size()
                            && records.get(j).first().attempt().event()
                                    < retried.lastAttempt().event();
                    j++) {
                Written later = records.get(j);
                boolean isFirstLate =
                        retried.offsets().first() > later.offsets().first();
                if (isFirstLate || retried.offsets().last() > later.offsets().last()) {
                    report(
                            retried,
                            isFirstLate
                                    ? retried.offsets().first()
                                    : retried.offsets().last(),
                            later,
                            isFirstLate
                                    ? later.offsets().first()
                                    : later.offsets().last());
                    break;
                }
            }
        }
    }

    private void report(Written retried, long retriedOffset, Written later, long laterOffset) {
        Attempt first = retried.first().attempt();
        findings.add(Finding.Kind.REORDERED, first.client(), log.name(), () -> {
            ClientLibrary library = evidence.library(first.client());
            boolean isNewSend = library.keepsTimestamps()
                    && retried.first().record().timestampMs()
                            != retried.attempts().getLast().record().timestampMs();
            String remedy;
            if (isNewSend) {
                remedy = "the application has sent the record again itself; "
                        + (first.isIdempotent() ? "" : library.idempotence() + ", and ")
                        + "leave retries to the producer, or " + library.sendInTurn();
            } else {
                remedy = first.isIdempotent()
                        ? library.sendInTurn() + "; this idempotent producer does not keep the order of its retries"
                        : library.idempotence();
            }
            return new Details(
                    retried.first().quoted() + " was sent before "
                            + later.first().quoted() + ", but its retry is at "
                            + log.name() + "-" + first.partition() + " offset " + retriedOffset + ", after offset "
                            + laterOffset,
                    evidence.faultAround(first, retried.lastAttempt().event()),
                    remedy,
                    List.of(
                            first.event(),
                            later.first().attempt().event(),
                            retried.lastAttempt().event()));
        });
    }
}

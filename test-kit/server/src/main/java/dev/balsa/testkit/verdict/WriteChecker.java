package dev.balsa.testkit.verdict;

import dev.balsa.testkit.cluster.BrokerRpc;
import dev.balsa.testkit.json.Arguments;
import dev.balsa.testkit.verdict.Attempt.Outcome;
import dev.balsa.testkit.verdict.Finding.Kind;
import dev.balsa.testkit.verdict.Findings.Details;
import dev.balsa.testkit.verdict.TopicLog.Stored;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Compares the attempts to write to one topic with its log. */
final class WriteChecker {
    /** One record of an attempt. */
    record Send(Attempt attempt, int index) {
        Attempt.Sent record() {
            return attempt.records().get(index);
        }

        String quoted() {
            return Arguments.quoted(record().preview());
        }
    }

    private final Evidence.Snapshot evidence;
    private final TopicLog log;
    private final Findings findings;
    private final Map<Content, List<Send>> sends = new LinkedHashMap<>();

    private final Set<Content> reported = new HashSet<>();
    /** By client, its first write to any topic. */
    private final Map<String, Integer> firstEvents = new HashMap<>();

    WriteChecker(Evidence.Snapshot evidence, TopicLog log, Findings findings) {
        this.evidence = evidence;
        this.log = log;
        this.findings = findings;

        for (Attempt attempt : evidence.attempts()) {
            if (!attempt.client().equals(BrokerRpc.CLIENT_ID)) {
                firstEvents.putIfAbsent(attempt.client(), attempt.event());
            }
            for (int i = 0; log.owns(attempt) && i < attempt.records().size(); i++) {
                sends.computeIfAbsent(attempt.records().get(i).content(), _ -> new ArrayList<>(1))
                        .add(new Send(attempt, i));
            }
        }
    }

    /** Finds lost and duplicated records. */
    void check() {
        sends.forEach((content, all) -> {
            checkLost(content, all);
            if (log.copiesOf(content).size() > 1 && !checkRetries(content, all)) {
                checkReplays(content, all);
            }
        });
    }

    private void checkLost(Content content, List<Send> all) {
        Set<List<Long>> positions = new HashSet<>();
        int missing = log.isPruned() ? 0 : all.size() - log.copiesOf(content).size();
        for (Send send : all) {
            Attempt attempt = send.attempt();
            long offset = attempt.baseOffset() + send.index();
            boolean isLost = attempt.acks() == 0
                    ? missing-- > 0
                    : attempt.outcome() == Outcome.ACKNOWLEDGED
                            && positions.add(List.of((long) attempt.partition(), offset, (long) attempt.leaderEpoch()))
                            && log.find(attempt, send.index()) == null
                            && !log.hasRemoved(attempt.partition(), offset);
            if (isLost) {
                reported.add(content);
                findings.add(Kind.LOST, attempt.client(), log.name(), () -> lost(send));
            }
        }
    }

    private Details lost(Send send) {
        Attempt attempt = send.attempt();
        String partition = log.name() + "-" + attempt.partition();
        if (hasReusedSequence(send)) {
            return new Details(
                    send.quoted() + " was acknowledged at " + partition + " offset "
                            + (attempt.baseOffset() + send.index())
                            + " as a retry, since its producer had used the same sequence number for another record",
                    evidence.faultAround(attempt, attempt.event()),
                    evidence.library(attempt.client()).sendInTurn()
                            + ", and replace the producer after a send has failed",
                    List.of(attempt.event()));
        }
        return new Details(
                attempt.acks() == 0
                        ? send.quoted() + " was sent to " + partition + " with acks=0, and is not in the log"
                        : send.quoted() + " was acknowledged at " + partition + " offset "
                                + (attempt.baseOffset() + send.index()) + ", and is gone",
                evidence.faultAround(attempt, Integer.MAX_VALUE),
                attempt.acks() < 0
                        ? "none in the application: acks=all must not lose records, so please report this as a defect of Balsa"
                        : evidence.library(attempt.client()).acksAll() + "; with acks=" + attempt.acks()
                                + " the producer continues before the record is replicated",
                List.of(attempt.event()));
    }

    /** Whether the broker has responded with the offset of a different record that the client had sent before. */
    private boolean hasReusedSequence(Send send) {
        Attempt attempt = send.attempt();
        Stored other = log.partitions().get(attempt.partition()).records().get(attempt.baseOffset() + send.index());
        return attempt.isIdempotent()
                && attempt.leaderEpoch() == 0
                && other != null
                && sends.getOrDefault(other.content(), List.of()).stream()
                        .map(Send::attempt)
                        .anyMatch(earlier ->
                                earlier.client().equals(attempt.client()) && earlier.event() < attempt.event());
    }

    /** A record may be sent twice on purpose, so a copy counts only if it has no acknowledgement of its own. */
    private boolean checkRetries(Content content, List<Send> all) {
        boolean hasSurplus = log.copiesOf(content).size() > confirmedCopies(all);
        Map<String, Send> unconfirmed = new HashMap<>();
        Map<String, Send> latest = new HashMap<>();
        for (Send send : all) {
            String client = send.attempt().client();
            Send first = hasSurplus ? unconfirmed.get(client) : null;
            Send previous = latest.put(client, send);
            if (hasSurplus && previous == null) {
                // An application may retry with a new producer, whose default client id differs.
                first = unconfirmed.values().stream()
                        .filter(earlier -> earlier.attempt().event() < firstEvents.getOrDefault(client, 0))
                        .findFirst()
                        .orElse(null);
            }
            if (first == null && previous != null && isSameBatchAfterFault(previous, send)) {
                first = previous;
            }
            if (first != null && first.attempt().event() != send.attempt().event()) {
                Send original = first;
                findings.add(Kind.DUPLICATED, client, log.name(), () -> duplicated(original, send));
                return true;
            }
            if (!send.attempt().isConfirmed()
                    && (first == null || send.attempt().baseOffset() >= 0)) {
                unconfirmed.put(client, send);
            }
        }
        return false;
    }

    private long confirmedCopies(List<Send> all) {
        return all.stream().filter(send -> send.attempt().acks() == 0).count()
                + all.stream()
                        .filter(send -> send.attempt().outcome() == Outcome.ACKNOWLEDGED)
                        .map(this::stored)
                        .flatMap(Optional::stream)
                        .distinct()
                        .count();
    }

    private Optional<Stored> stored(Send send) {
        return Optional.ofNullable(log.find(send.attempt(), send.index())).filter(Stored::isVisible);
    }

    /** A broker may die between reporting an acknowledgement and sending it. A retry then has the same timestamps. */
    private boolean isSameBatchAfterFault(Send first, Send second) {
        Integer fault = evidence.faults().higherKey(first.attempt().event());
        return !first.attempt().isIdempotent()
                && first.attempt().acks() != 0
                && first.index() == second.index()
                && fault != null
                && fault < second.attempt().event()
                && first.attempt().records().equals(second.attempt().records())
                && stored(first).isPresent()
                && stored(second).isPresent();
    }

    private Details duplicated(Send first, Send retry) {
        return new Details(
                first.quoted() + " is at "
                        + log.locate(log.copiesOf(first.record().content()))
                        + ": it was sent again after an attempt that had been written",
                evidence.faultAround(first.attempt(), retry.attempt().event()),
                remedyForDuplicate(first, retry),
                List.of(first.attempt().event(), retry.attempt().event()));
    }

    private String remedyForDuplicate(Send first, Send retry) {
        ClientLibrary library = evidence.library(retry.attempt().client());
        // A library retries a record with its timestamp, while a new send gets the current time.
        boolean isNewSend = first.record().timestampMs() != retry.record().timestampMs();
        boolean isReadAgain = evidence.consumption().replays.stream()
                .anyMatch(replay -> !replay.input().isEmpty()
                        && first.attempt().event() < replay.event()
                        && replay.event() < retry.attempt().event());
        if (first.attempt().outcome() == Outcome.ABANDONED || (isReadAgain && isNewSend)) {
            return "write the output and commit the input offsets in one transaction, or deduplicate by a record id";
        }
        if (!first.attempt().isIdempotent()) {
            return library.idempotence()
                    + (isNewSend && library.keepsTimestamps() ? ", and leave retries to the producer" : "");
        }
        if (isNewSend && library.keepsTimestamps()) {
            return "leave retries to the producer and raise delivery.timeout.ms: idempotence does not cover a record that"
                    + " the application sends again. If it must, use a transaction or deduplicate by a record id";
        }
        return "the retry had a new producer id or sequence number, so idempotence did not cover it. Do not send a failed"
                + " record again from the application, and " + library.sendInTurn();
    }

    /** Finds a record that was unique until the application repeated the work that had produced it. */
    private void checkReplays(Content content, List<Send> all) {
        Map<Stored, Send> written = new LinkedHashMap<>();
        all.forEach(send -> stored(send).ifPresent(record -> written.putIfAbsent(record, send)));
        if (written.size() < 2) {
            return;
        }
        Iterator<Send> each = written.values().iterator();
        Attempt first = each.next().attempt();
        Attempt second = each.next().attempt();
        boolean isTransactional = !first.transactionalId().isEmpty();
        if (evidence.consumption().isAtomic(first.transactionalId())) {
            checkAtomicReplay(all.getFirst(), first, second);
            return;
        }
        for (Consumption.Replay replay : evidence.consumption().replays) {
            boolean explains =
                    replay.input().isEmpty() ? isTransactional : !replay.input().equals(log.name());
            if (explains
                    && !first.client().equals(BrokerRpc.CLIENT_ID)
                    && replay.since() < first.event()
                    && first.event() < replay.event()
                    && replay.event() < second.event()) {
                findings.add(
                        Kind.OUTPUT_REPEATED,
                        second.client(),
                        log.name(),
                        () -> new Details(
                                all.getFirst().quoted() + " is at " + log.locate(log.copiesOf(content))
                                        + ": it was produced again after " + replay.description(),
                                evidence.faultAround(first, replay.event()),
                                replay.input().isEmpty()
                                        ? "repeat commitTransaction until its outcome is known, and not the transaction"
                                        : "write the output and commit the input offsets in one transaction (transactional.id,"
                                                + " sendOffsetsToTransaction), and read with isolation.level=read_committed",
                                List.of(first.event(), replay.event(), second.event())));
                return;
            }
        }
    }

    /** Equal output of two committed transactions is a repeat only if the second has consumed the first one's input. */
    private void checkAtomicReplay(Send send, Attempt first, Attempt second) {
        Consumption consumption = evidence.consumption();
        List<Consumption.PendingOffset> earlier = consumption.offsetsWith(first);
        List<Consumption.PendingOffset> later = consumption.offsetsWith(second);
        boolean isRewound = earlier.stream()
                .anyMatch(offset -> consumption.replays.stream()
                        .anyMatch(replay -> offset.partition().equals(replay.source())
                                && replay.offset() < offset.commit().offset()
                                && offset.commit().event() < replay.event()
                                && replay.event() < second.event()));
        boolean isOverlapping = !later.isEmpty()
                && Collections.disjoint(earlier, later)
                && later.stream()
                        .allMatch(next -> earlier.stream()
                                .anyMatch(offset -> offset.partition().equals(next.partition())
                                        && next.commit().offset()
                                                <= offset.commit().offset()));
        if (isRewound || isOverlapping) {
            boolean isZombie = !first.transactionalId().equals(second.transactionalId());
            findings.add(
                    Kind.OUTPUT_REPEATED,
                    second.client(),
                    log.name(),
                    () -> new Details(
                            send.quoted() + " is at "
                                    + log.locate(log.copiesOf(send.record().content()))
                                    + ": two committed transactions have consumed the same input",
                            evidence.faultAround(first, second.event()),
                            isZombie
                                    ? "pass the consumer's current group metadata with the offsets of each transaction, so that"
                                            + " an instance that has lost its partitions is fenced (KIP-447)"
                                    : "repeat the commit of a transaction until its outcome is known, and after an abort rewind"
                                            + " to the offsets that the group has committed",
                            List.of(first.event(), second.event())));
        }
    }

    /** Finds keys that occur twice, for records whose values differ each time that they are produced. */
    void checkUniqueKeys() {
        Map<Long, Stored> firstByKey = new HashMap<>();
        log.records()
                .filter(record -> record.isVisible() && record.content().hasKey())
                .forEach(record -> {
                    Stored first = firstByKey.putIfAbsent(record.content().key(), record);
                    List<Send> all = sends.getOrDefault(record.content(), List.of());
                    if (first != null && !all.isEmpty()) {
                        Attempt attempt = all.getLast().attempt();
                        findings.add(
                                Kind.DUPLICATED,
                                attempt.client(),
                                log.name(),
                                () -> new Details(
                                        "the key of " + Arguments.quoted(record.preview()) + " is at "
                                                + log.locate(List.of(first, record)),
                                        evidence.faultBefore(attempt.event(), attempt.client(), log.name()),
                                        (attempt.isIdempotent()
                                                        ? ""
                                                        : evidence.library(attempt.client())
                                                                        .idempotence() + "; ")
                                                + "if the record derives from a consumed one, write it and commit the"
                                                + " input offset in one transaction",
                                        List.of(attempt.event())));
                    }
                });
    }

    /** Returns the records that a fault has kept out of the log, and that their producer did not send again. */
    Stream<Send> abandoned() {
        return sends.entrySet().stream()
                .filter(each -> !log.isPruned()
                        && !reported.contains(each.getKey())
                        && log.copiesOf(each.getKey()).size() <= confirmedCopies(each.getValue()))
                .map(each -> each.getValue().getLast())
                .filter(last -> !last.attempt().isConfirmed());
    }

    /** The sends of each record, in the order of their first attempts. */
    Collection<List<Send>> sends() {
        return sends.values();
    }

    /** The records that were found lost. */
    Set<Content> lostContents() {
        return reported;
    }
}

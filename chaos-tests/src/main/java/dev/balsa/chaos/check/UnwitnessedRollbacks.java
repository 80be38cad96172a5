package dev.balsa.chaos.check;

import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.plan.FaultKind;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * The periods of {@code restore-without-witness} faults, in which the cluster has two conflicting histories and may
 * lose either. This is the only case in which an acknowledged record may be lost.
 */
final class UnwitnessedRollbacks {
    /**
     * Properties of the stored records and the processes. Unlike those of client sessions, they must also hold after a
     * rollback.
     */
    static final Set<Anomaly> CHECKED_AFTERWARDS = Set.of(
            Anomaly.LOST_WRITE,
            Anomaly.UNSEEN,
            Anomaly.LOST_LEADER_WRITE,
            Anomaly.UNREAD,
            Anomaly.DUPLICATE,
            Anomaly.INCONSISTENT_OFFSETS,
            Anomaly.REFUSED_WRITE_SEEN,
            Anomaly.INVENTED_RECORD,
            Anomaly.WEAK_ACKNOWLEDGEMENT,
            Anomaly.MISPLACED_APPEND,
            Anomaly.NONLINEAR_ORDER,
            Anomaly.READ_PAST_HIGH_WATERMARK,
            Anomaly.STALE_END_OFFSET);

    /** Properties that a rollback never excuses. */
    static final Set<Anomaly> CHECKED_THROUGHOUT =
            Set.of(Anomaly.FALSE_HEALTH, Anomaly.UNREPORTED_LOSS, Anomaly.UNEXPECTED_EXIT, Anomaly.SLOW_RECOVERY);

    /** The last line of each period by its first line. Periods do not overlap, because the fault runs alone. */
    private final NavigableMap<Long, Long> periods = new TreeMap<>();

    void add(long line, HistoryEvent.Fault fault) {
        if (!fault.name().equals(FaultKind.RESTORE_WITHOUT_WITNESS.text())) {
            return;
        }
        if (fault.phase() == FaultPhase.BEGIN) {
            periods.put(line, Long.MAX_VALUE);
        } else if (fault.phase() == FaultPhase.HEAL && !periods.isEmpty()) {
            periods.put(periods.lastKey(), line);
        }
    }

    boolean isEmpty() {
        return periods.isEmpty();
    }

    /** Returns the first line of the period that overlaps these lines, if there is one. */
    OptionalLong overlapping(long fromLine, long toLine) {
        Map.Entry<Long, Long> period = periods.floorEntry(toLine);
        return period != null && period.getValue() >= fromLine
                ? OptionalLong.of(period.getKey())
                : OptionalLong.empty();
    }

    /** Returns the history up to the first rollback. */
    History before(History history) {
        return new View(history, sink -> line -> {
            if (line.number() < periods.firstKey()) {
                sink.line(line);
            }
        });
    }

    /** Returns the history in which every operation that succeeded during a rollback has an unknown outcome instead. */
    History masked(History history) {
        return new View(history, sink -> {
            Map<Long, Long> invokedAt = new HashMap<>();
            return line -> {
                HistoryEvent event = line.event();
                if (event instanceof HistoryEvent.Invoked invoked) {
                    invokedAt.put(invoked.operation(), line.number());
                } else if (event instanceof HistoryEvent.Succeeded ok
                        && overlapping(Objects.requireNonNull(invokedAt.remove(ok.operation())), line.number())
                                .isPresent()) {
                    event = new HistoryEvent.Unknown(ok.process(), ok.operation(), ok.function(), "rolled back");
                }
                sink.line(new HistoryLine(line.number(), line.timeNs(), event));
            };
        });
    }

    private record View(History source, UnaryOperator<History.Sink> filter) implements History {
        @Override
        public HistoryHeader header() {
            return source.header();
        }

        @Override
        public void forEach(History.Sink sink) throws IOException {
            source.forEach(filter.apply(sink));
        }
    }
}

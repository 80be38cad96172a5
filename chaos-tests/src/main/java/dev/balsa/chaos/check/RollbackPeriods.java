package dev.balsa.chaos.check;

import dev.balsa.chaos.coverage.Allowance;
import dev.balsa.chaos.coverage.Coverage;
import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryEvent.FaultPhase;
import dev.balsa.chaos.history.HistoryHeader;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import dev.balsa.chaos.plan.FaultKind;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The periods of the faults that {@linkplain FaultKind#rollsBack roll the cluster back}. Whatever was acknowledged in
 * such a period may be lost. Everything before and after it is checked as usual.
 */
final class RollbackPeriods {
    /**
     * The properties that are checked on the whole history, and not on the {@link #masked} one. A forced recovery
     * excuses none of them.
     */
    static final Set<Anomaly> CHECKED_THROUGHOUT = Set.of(
            Anomaly.TWO_LEADERS,
            Anomaly.DUAL_OWNER,
            Anomaly.STALE_COMMIT,
            Anomaly.FALSE_HEALTH,
            Anomaly.UNREPORTED_LOSS,
            Anomaly.UNEXPECTED_EXIT,
            Anomaly.SLOW_RECOVERY);

    /** @param isUnwitnessed whether no operator has declared the loss, so that terms and epochs may repeat */
    record Period(long firstLine, long lastLine, boolean isUnwitnessed) {}

    /** By first line. Periods do not overlap, because these faults run alone. */
    private final NavigableMap<Long, Period> periods = new TreeMap<>();

    /** The line at which a rollback ended, for each client that kept running after it. */
    private final Map<Integer, Long> survivors = new HashMap<>();

    void add(long line, HistoryEvent.Fault fault) {
        FaultKind kind =
                FaultKind.ofText(fault.name()).filter(FaultKind::rollsBack).orElse(null);
        if (kind != null && fault.phase() == FaultPhase.BEGIN) {
            periods.put(line, new Period(line, Long.MAX_VALUE, kind == FaultKind.RESTORE_WITHOUT_WITNESS));
        } else if (kind != null && fault.phase() == FaultPhase.HEAL && !periods.isEmpty()) {
            periods.compute(periods.lastKey(), (first, open) -> new Period(first, line, open.isUnwitnessed()));
        }
    }

    /** @param joinedLine the first line of the process */
    void onInvoked(long line, int process, long joinedLine) {
        overlapping(joinedLine, line)
                .filter(period -> period.lastLine() < line)
                .ifPresent(period -> survivors.putIfAbsent(process, period.lastLine()));
    }

    boolean isEmpty() {
        return periods.isEmpty();
    }

    /** Returns the last period that overlaps these lines. */
    Optional<Period> overlapping(long fromLine, long toLine) {
        return Optional.ofNullable(periods.floorEntry(toLine))
                .map(Map.Entry::getValue)
                .filter(period -> period.lastLine() >= fromLine);
    }

    /** Whether the cluster may have two conflicting histories at this line. */
    boolean isDiverged(long line) {
        return overlapping(line, line).filter(Period::isUnwitnessed).isPresent();
    }

    /** Whether a rollback may have kept only a part of the transaction, or forgotten that it has committed. */
    boolean mayHaveTorn(Transaction transaction) {
        return overlapping(transaction.beginLine(), Math.max(transaction.beginLine(), transaction.committedLine()))
                .isPresent();
    }

    /**
     * Returns the history in which every operation that overlaps a period has an unknown outcome. A client that keeps
     * running afterwards remembers lost state, so only its sends count from then on, and its commits may move back.
     *
     * @param coverage counts the masked operations, once for each pass over the history
     */
    History masked(History history, Coverage coverage) {
        return new History() {
            @Override
            public HistoryHeader header() {
                return history.header();
            }

            @Override
            public void forEach(Sink sink) throws IOException {
                Map<Long, HistoryLine> invocations = new HashMap<>();
                history.forEach(line ->
                        sink.line(new HistoryLine(line.number(), line.timeNs(), mask(line, invocations, coverage))));
            }
        };
    }

    private HistoryEvent mask(HistoryLine line, Map<Long, HistoryLine> invocations, Coverage coverage) {
        switch (line.event()) {
            case HistoryEvent.Invoked(int process, long operation, Request request) -> {
                invocations.put(operation, line);
                if (request instanceof Request.Commit commit
                        && survivors.containsKey(process)
                        && line.number() > periods.firstKey()) {
                    var reset = new Request.Commit(commit.group(), commit.member(), commit.offsets(), true);
                    return new HistoryEvent.Invoked(process, operation, reset);
                }
            }
            case HistoryEvent.Succeeded(int process, long operation, String function, Response _)
            when coverage.allows(Allowance.ROLLED_BACK_OPERATION, isMasked(invocations.remove(operation), line)) -> {
                return new HistoryEvent.Unknown(process, operation, function, "rolled back");
            }
            case HistoryEvent.Rejected(int process, long operation, String function, String _)
            when isMasked(invocations.remove(operation), line) -> {
                return new HistoryEvent.Unknown(process, operation, function, "rolled back");
            }
            default -> {}
        }
        return line.event();
    }

    private boolean isMasked(@Nullable HistoryLine invocation, HistoryLine completion) {
        HistoryEvent.Invoked invoked =
                (HistoryEvent.Invoked) Objects.requireNonNull(invocation).event();
        return overlapping(invocation.number(), completion.number()).isPresent()
                || (invocation.number() > survivors.getOrDefault(invoked.process(), Long.MAX_VALUE)
                        && !(invoked.request() instanceof Request.Send));
    }
}

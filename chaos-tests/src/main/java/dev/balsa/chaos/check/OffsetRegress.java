package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Detects a fetched or committed offset below the one known when the request started, with no reset in between. Commits
 * concurrent with a reset do not raise the known lower bound.
 */
final class OffsetRegress implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.OFFSET_REGRESS);
    private final Map<String, Map<String, State>> groups = new HashMap<>();
    private final Map<Long, Map<String, Seen>> atInvocation = new HashMap<>();

    OffsetRegress(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    /** A lower bound on the committed offset, and the line that established it. */
    private record Floor(long offset, long line) {}

    private record Seen(@Nullable Floor floor, int resets) {}

    private static final class State {
        private @Nullable Floor floor;
        private int resets;
        private int openResets;

        Seen seen() {
            return new Seen(floor, resets);
        }

        void reset(long offset, long line) {
            resets++;
            openResets++;
            Floor before = floor;
            if (before != null && offset < before.offset()) {
                floor = new Floor(offset, line);
            }
        }

        void forget() {
            resets++;
            floor = null;
        }

        void observe(long offset, long line, Seen seen) {
            Floor before = floor;
            if (openResets == 0 && resets == seen.resets() && (before == null || offset > before.offset())) {
                floor = new Floor(offset, line);
            }
        }
    }

    private Map<String, State> partitionsOf(String group) {
        return groups.computeIfAbsent(group, name -> new HashMap<>());
    }

    private State state(String group, String partition) {
        return partitionsOf(group).computeIfAbsent(partition, name -> new State());
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        Map<String, Seen> seen = new HashMap<>();
        if (operation.request() instanceof Request.Commit commit) {
            commit.offsets().forEach((partition, offset) -> {
                State state = state(commit.group(), partition);
                if (commit.isReset()) {
                    state.reset(offset, line.number());
                }
                seen.put(partition, state.seen());
            });
        } else if (operation.request() instanceof Request.Committed committed) {
            partitionsOf(committed.group()).forEach((partition, state) -> seen.put(partition, state.seen()));
        } else {
            return;
        }
        historyIndex.steps().add(seen.size());
        atInvocation.put(operation.number(), seen);
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        Map<String, Seen> seen = atInvocation.remove(operation.number());
        if (seen == null) {
            return;
        }
        if (operation.request() instanceof Request.Commit commit) {
            commit.offsets().forEach((partition, offset) -> {
                State state = state(commit.group(), partition);
                if (commit.isReset()) {
                    state.openResets--;
                } else {
                    check(line, operation, partition, state, seen.getOrDefault(partition, state.seen()), offset);
                }
            });
        } else if (operation.request() instanceof Request.Committed committed
                && response instanceof Response.Offsets offsets) {
            seen.forEach((partition, before) -> check(
                    line,
                    operation,
                    partition,
                    state(committed.group(), partition),
                    before,
                    offsets.offsets().getOrDefault(partition, Response.NONE)));
        }
    }

    private void check(HistoryLine line, Operation operation, String partition, State state, Seen seen, long offset) {
        Floor floor = seen.floor();
        if (floor != null && state.resets == seen.resets()) {
            findings.countCheck();
            if (offset < floor.offset()
                    && operation.request() instanceof Request.Committed committed
                    && historyIndex
                            .expiries()
                            .allowsOffset(committed.group(), partition, floor.offset(), offset, line)) {
                state.forget();
            } else if (offset < floor.offset()) {
                findings.add(
                        "the committed offset of " + partition + " was at least " + floor.offset() + " and is "
                                + (offset == Response.NONE ? "gone" : offset),
                        floor.line(),
                        operation.line(),
                        line.number());
            }
        }
        state.observe(offset, line.number(), seen);
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        atInvocation.remove(operation.number());
        if (operation.request() instanceof Request.Commit commit && commit.isReset()) {
            commit.offsets().keySet().forEach(partition -> state(commit.group(), partition).openResets--);
        }
    }

    @Override
    public void onUnknown(HistoryLine line, Operation operation) {
        // A reset with an unknown outcome stays open, since it may still take effect.
        atInvocation.remove(operation.number());
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no committed offset was known before a later commit or fetch");
    }
}

package dev.balsa.chaos.check;

import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Detects a register history that is not linearizable. Written values are unique, so the check takes O(n log n)
 * (Gibbons and Korach, Testing Shared Memories, 1997). The register must hold a value from the first completion to the
 * last invocation of the operations on that value. These forward zones must not overlap, nor contain another value's
 * zone.
 */
final class NonlinearRegister implements Checker {
    private final HistoryIndex historyIndex;
    private final Findings findings = new Findings(Anomaly.NONLINEAR_REGISTER);
    private final Map<String, Map<Long, Zone>> registers = new HashMap<>();
    /** Sentinel for the value before the first write. */
    private static final long INITIAL = Long.MIN_VALUE;

    NonlinearRegister(HistoryIndex historyIndex) {
        this.historyIndex = historyIndex;
    }

    /** The operations on one value. Line numbers serve as unique timestamps. */
    private static final class Zone {
        private final long value;
        private long writeBegan;
        private long firstEnd = Long.MAX_VALUE;
        private long lastBegin;
        private long firstReadEnd = Long.MAX_VALUE;
        private boolean isRejected;
        private boolean hasWrite;

        Zone(long value) {
            this.value = value;
        }

        boolean isForward() {
            return firstEnd < lastBegin;
        }

        String text() {
            return value == INITIAL ? "the initial value" : "value " + value;
        }
    }

    private Zone zone(String register, long value) {
        return registers.computeIfAbsent(register, name -> new HashMap<>()).computeIfAbsent(value, Zone::new);
    }

    @Override
    public void onInvoked(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Write write) {
            Zone zone = zone(write.register(), write.value());
            zone.hasWrite = true;
            zone.writeBegan = line.number();
            zone.lastBegin = Math.max(zone.lastBegin, line.number());
        }
    }

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (operation.request() instanceof Request.Write write) {
            Zone zone = zone(write.register(), write.value());
            zone.firstEnd = Math.min(zone.firstEnd, line.number());
            findings.countCheck();
        } else if (operation.request() instanceof Request.Read read && response instanceof Response.Value(Long value)) {
            findings.countCheck();
            Zone zone = zone(read.register(), value == null ? INITIAL : value);
            zone.firstEnd = Math.min(zone.firstEnd, line.number());
            zone.firstReadEnd = Math.min(zone.firstReadEnd, line.number());
            zone.lastBegin = Math.max(zone.lastBegin, operation.line());
        }
    }

    @Override
    public void onRejected(HistoryLine line, Operation operation) {
        if (operation.request() instanceof Request.Write write) {
            zone(write.register(), write.value()).isRejected = true;
        }
    }

    @Override
    public Verdict verdict() {
        registers.forEach(this::check);
        return findings.verdict("no register was written or read");
    }

    private void check(String register, Map<Long, Zone> zones) {
        List<Zone> explained = new ArrayList<>();
        for (Zone zone : zones.values()) {
            historyIndex.steps().add(1);
            if (zone.value == INITIAL) {
                zone.firstEnd = 0;
                explained.add(zone);
            } else if (isExplained(register, zone) && zone.firstEnd != Long.MAX_VALUE) {
                explained.add(zone);
            }
        }
        forwardsOverlap(register, explained);
    }

    private boolean isExplained(String register, Zone zone) {
        boolean isRead = zone.firstReadEnd != Long.MAX_VALUE;
        String what = zone.text() + " of " + register;
        if (isRead && !zone.hasWrite) {
            findings.add(what + " was read and never written", zone.firstReadEnd);
        } else if (isRead && zone.isRejected) {
            findings.add(what + " was read although its write was rejected", zone.writeBegan, zone.firstReadEnd);
        } else if (zone.firstReadEnd < zone.writeBegan) {
            findings.add(what + " was read before it was written", zone.firstReadEnd, zone.writeBegan);
        } else {
            return true;
        }
        return false;
    }

    private void forwardsOverlap(String register, List<Zone> zones) {
        List<Zone> forwards =
                new ArrayList<>(zones.stream().filter(Zone::isForward).toList());
        forwards.sort(Comparator.comparingLong(zone -> zone.firstEnd));
        NavigableMap<Long, Zone> byBegin = new TreeMap<>();
        Zone longest = null;
        for (Zone zone : forwards) {
            historyIndex.steps().add(1);
            byBegin.put(zone.firstEnd, zone);
            if (longest != null && zone.firstEnd < longest.lastBegin) {
                conflict(register, longest, zone);
            }
            if (longest == null || zone.lastBegin > longest.lastBegin) {
                longest = zone;
            }
        }
        for (Zone zone : zones) {
            historyIndex.steps().add(1);
            if (!zone.isForward()) {
                Map.Entry<Long, Zone> around = byBegin.lowerEntry(zone.lastBegin);
                if (around != null && zone.firstEnd < around.getValue().lastBegin) {
                    conflict(register, around.getValue(), zone);
                }
            }
        }
    }

    private void conflict(String register, Zone one, Zone other) {
        findings.add(
                register + " had to hold " + one.text() + " from line " + one.firstEnd + " to " + one.lastBegin
                        + ", and " + other.text() + " in between",
                one.firstEnd,
                one.lastBegin,
                other.firstEnd,
                other.lastBegin);
    }
}

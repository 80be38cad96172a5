package dev.balsa.chaos.check;

import dev.balsa.chaos.history.AckLevel;
import dev.balsa.chaos.history.HistoryLine;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Detects a fetch session that keeps responding with neither an error nor a record that is known to be readable. */
final class StalledSession implements Checker {
    /** Exceeds the time for which a lagging or cut-off follower may serve reads. */
    private static final long MAX_STALL_NS = TimeUnit.SECONDS.toNanos(5);

    /** A longer pause between two empty responses may be an outage, and does not count in full. */
    private static final long MAX_PAUSE_NS = TimeUnit.SECONDS.toNanos(1);

    private record View(String partition, boolean readCommitted) {}

    private record Reader(int process, String partition) {}

    private record KnownRecord(long offset, long line) {}

    private record Stall(KnownRecord missing, long lastNs, long totalNs) {}

    private final Findings findings = new Findings(Anomaly.STALLED_SESSION);
    private final Map<View, KnownRecord> latest = new HashMap<>();
    private final Map<Reader, Long> positions = new HashMap<>();
    private final Map<Reader, Stall> stalls = new HashMap<>();

    @Override
    public void onSucceeded(HistoryLine line, Operation operation, Response response) {
        if (operation.request() instanceof Request.Send send
                && response instanceof Response.Sent sent
                && sent.reached() == AckLevel.ALL) {
            observe(new View(send.partition(), false), sent.offsets(), line);
        } else if (operation.request() instanceof Request.Poll poll && response instanceof Response.Polled polled) {
            for (Response.Batch batch : polled.batches()) {
                View view = new View(batch.partition(), poll.readCommitted());
                observe(view, batch.offsets(), line);
                if (poll.session()) {
                    check(new Reader(operation.process(), batch.partition()), view, batch.offsets(), line);
                }
            }
        }
    }

    private void observe(View view, long[] offsets, HistoryLine line) {
        if (offsets.length > 0) {
            latest.merge(
                    view,
                    new KnownRecord(offsets[offsets.length - 1], line.number()),
                    (before, now) -> now.offset() > before.offset() ? now : before);
        }
    }

    private void check(Reader reader, View view, long[] offsets, HistoryLine line) {
        findings.countCheck();
        KnownRecord readable = latest.get(view);
        if (offsets.length > 0) {
            positions.put(reader, offsets[offsets.length - 1] + 1);
            stalls.remove(reader);
        } else if (readable != null && readable.offset() >= positions.getOrDefault(reader, 0L)) {
            Stall stall = stalls.getOrDefault(reader, new Stall(readable, line.timeNs(), 0));
            long totalNs = stall.totalNs() + Math.min(MAX_PAUSE_NS, line.timeNs() - stall.lastNs());
            stalls.put(reader, new Stall(stall.missing(), line.timeNs(), totalNs));
            if (stall.totalNs() < MAX_STALL_NS && totalNs >= MAX_STALL_NS) {
                findings.add(
                        "process " + reader.process() + " kept receiving nothing from " + reader.partition()
                                + " although offset " + stall.missing().offset() + " was readable",
                        stall.missing().line(),
                        line.number());
            }
        }
    }

    @Override
    public Verdict verdict() {
        return findings.verdict("no fetch session was recorded");
    }
}

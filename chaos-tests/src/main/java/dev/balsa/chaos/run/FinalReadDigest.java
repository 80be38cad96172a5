package dev.balsa.chaos.run;

import dev.balsa.chaos.history.History;
import dev.balsa.chaos.history.HistoryEvent;
import dev.balsa.chaos.history.HistoryRecorder;
import dev.balsa.chaos.history.Request;
import dev.balsa.chaos.history.Response;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What a final read of one topic returned, in constant space: a checksum for each partition and isolation level, and
 * the offsets that transactions have committed. Not thread-safe.
 */
final class FinalReadDigest implements HistoryRecorder {
    private record Summary(long records, long lastOffset, long checksum) {
        static final Summary EMPTY = new Summary(0, -1, 0);

        Summary plus(long offset, long value) {
            return new Summary(records + 1, offset, mix(mix(checksum ^ offset) ^ value));
        }

        private static long mix(long bits) {
            return new SplittableRandom(bits).nextLong();
        }
    }

    private final String topic;
    private final @Nullable FinalReadDigest original;
    private final Map<Long, Request> inFlight = new HashMap<>();
    private final Map<String, Summary> partitions = new TreeMap<>();
    private final Map<String, Map<String, Long>> groupOffsets = new TreeMap<>();
    private long nextOperation;

    private FinalReadDigest(String topic, @Nullable FinalReadDigest original) {
        this.topic = topic;
        this.original = original;
    }

    /** Returns the digest of the final read of a history, which the checkers have compared with the writes. */
    static FinalReadDigest of(History history, String topic) throws IOException {
        FinalReadDigest digest = new FinalReadDigest(topic, null);
        boolean[] hasBegun = {false};
        history.forEach(line -> {
            hasBegun[0] |= line.event().equals(new HistoryEvent.PhaseBegan(HistoryEvent.Phase.FINAL_READ));
            if (hasBegun[0]) {
                digest.event(line.event());
            }
        });
        return digest;
    }

    /**
     * Returns a recorder for another read of the topic. It ignores records after the last one of this digest, since a
     * write with an unknown outcome may take effect late.
     */
    FinalReadDigest newRead() {
        return new FinalReadDigest(topic, this);
    }

    @Override
    public long invoked(int process, Request request) {
        inFlight.put(nextOperation, request);
        return nextOperation++;
    }

    @Override
    public void event(HistoryEvent event) {
        switch (event) {
            case HistoryEvent.Invoked invoked -> inFlight.put(invoked.operation(), invoked.request());
            case HistoryEvent.Succeeded ok -> onResponse(inFlight.remove(ok.operation()), ok.response());
            case HistoryEvent.Rejected rejected -> inFlight.remove(rejected.operation());
            case HistoryEvent.Unknown unknown -> inFlight.remove(unknown.operation());
            default -> {}
        }
    }

    private void onResponse(@Nullable Request request, Response response) {
        if (request instanceof Request.Poll poll && response instanceof Response.Polled polled) {
            for (Response.Batch batch : polled.batches()) {
                if (batch.partition()
                        .substring(0, batch.partition().lastIndexOf('-'))
                        .equals(topic)) {
                    add(batch.partition() + (poll.readCommitted() ? " with read_committed" : ""), batch);
                }
            }
        } else if (request instanceof Request.Committed fetch && response instanceof Response.Offsets(var offsets)) {
            groupOffsets.put(fetch.group(), offsets);
        }
    }

    private void add(String subject, Response.Batch batch) {
        long lastOffset =
                original == null ? Long.MAX_VALUE : original.summary(subject).lastOffset();
        Summary summary = summary(subject);
        for (int i = 0; i < batch.offsets().length && batch.offsets()[i] <= lastOffset; i++) {
            summary = summary.plus(batch.offsets()[i], batch.values()[i]);
        }
        partitions.put(subject, summary);
    }

    private Summary summary(String subject) {
        return partitions.getOrDefault(subject, Summary.EMPTY);
    }

    /** Returns the number of records, counted once for each isolation level. */
    long records() {
        return partitions.values().stream().mapToLong(Summary::records).sum();
    }

    /** Describes what a {@linkplain #newRead new read} lacks or has changed. */
    List<String> differences(FinalReadDigest later) {
        List<String> differences = new ArrayList<>();
        partitions.forEach((subject, then) -> {
            Summary now = later.summary(subject);
            if (!now.equals(then)) {
                differences.add(subject + " had " + then.records() + " records up to offset " + then.lastOffset()
                        + ", and now has " + (now.records() == then.records() ? "different ones" : now.records()));
            }
        });
        groupOffsets.forEach((group, then) -> {
            Map<String, Long> now = later.groupOffsets.getOrDefault(group, Map.of());
            if (!now.equals(then)) {
                differences.add("group " + group + " had the offsets " + then + ", and now has " + now);
            }
        });
        return differences;
    }
}

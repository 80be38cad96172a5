package dev.balsa.console;

import dev.balsa.broker.api.admin.ActivityApi;
import dev.balsa.broker.error.FailureException;
import dev.balsa.broker.metadata.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The election timeline. A failed broker causes thousands of elections, so similar ones are merged. */
final class ElectionRoutes {
    private static final long BURST_MS = 2_000;
    private static final int MAX_BURSTS = 1_000;
    private static final int MAX_EXAMPLES = 5;

    /**
     * @param sinceMs the start of the period that the bursts cover
     * @param bursts newest first
     */
    record Timeline(long sinceMs, long nowMs, List<Burst> bursts) {}

    /**
     * The elections with the same outcome within two seconds.
     *
     * @param controller whether they were for the controller quorum
     */
    record Burst(long atMs, boolean controller, int from, int to, int count, List<Example> examples) {}

    record Example(@Nullable PartitionId partition, int term) {}

    private record Outcome(boolean controller, int from, int to) {
        static Outcome of(ActivityApi.Election election) {
            return new Outcome(election.partition() == null, election.previousLeaderId(), election.leaderId());
        }
    }

    private ElectionRoutes() {}

    static Timeline list(Call call) throws FailureException {
        return timeline(call.api().activity().elections(call.context()), System.currentTimeMillis());
    }

    static Timeline timeline(ActivityApi.Elections history, long nowMs) {
        Map<Outcome, List<ActivityApi.Election>> latest = new HashMap<>();
        List<List<ActivityApi.Election>> bursts = new ArrayList<>();
        for (ActivityApi.Election election : history.elections()) {
            List<ActivityApi.Election> burst = latest.get(Outcome.of(election));
            if (burst == null || Math.abs(election.atMs() - burst.getFirst().atMs()) > BURST_MS) {
                burst = new ArrayList<>();
                latest.put(Outcome.of(election), burst);
                bursts.add(burst);
            }
            burst.add(election);
        }
        List<Burst> newest = bursts.reversed().stream()
                .limit(MAX_BURSTS)
                .map(ElectionRoutes::burst)
                .toList();
        return new Timeline(newest.size() < bursts.size() ? newest.getLast().atMs() : history.sinceMs(), nowMs, newest);
    }

    private static Burst burst(List<ActivityApi.Election> elections) {
        Outcome outcome = Outcome.of(elections.getFirst());
        return new Burst(
                elections.getFirst().atMs(),
                outcome.controller(),
                outcome.from(),
                outcome.to(),
                elections.size(),
                elections.stream()
                        .limit(MAX_EXAMPLES)
                        .map(election -> new Example(election.partition(), election.term()))
                        .toList());
    }
}

package dev.balsa.broker.api.admin;

import dev.balsa.broker.api.CommonMessages;
import dev.balsa.broker.metadata.PartitionId;
import dev.balsa.broker.metadata.TopicName;
import dev.balsa.broker.replication.leadership.ElectionCauses;
import dev.balsa.broker.replication.leadership.ElectionHistory.Change;
import dev.balsa.proto.v1.ElectionBurst;
import dev.balsa.proto.v1.ListElectionsResponse;
import dev.balsa.raft.CampaignReason;
import dev.balsa.raft.RaftGroupId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Lists elections. A failed broker causes thousands, so similar ones are merged. */
final class ElectionBursts {
    static final int MAX_BURSTS = 1_000;
    private static final long BURST_MS = 2_000;
    private static final int MAX_EXAMPLES = 5;

    record Election(PartitionId partition, Change change) {
        boolean isController() {
            return change.group().equals(RaftGroupId.METADATA);
        }
    }

    private record Outcome(boolean isController, int from, int to, CampaignReason reason) {}

    private ElectionBursts() {}

    /** @param elections oldest first */
    static ListElectionsResponse of(List<Election> elections, int limit, long sinceMs, long nowMs) {
        Map<Outcome, List<Election>> latest = new HashMap<>();
        List<List<Election>> bursts = new ArrayList<>();
        for (Election election : elections) {
            Change change = election.change();
            var outcome =
                    new Outcome(election.isController(), change.previousLeaderId(), change.leaderId(), change.reason());
            List<Election> burst = latest.get(outcome);
            if (burst == null
                    || Math.abs(change.atMs() - burst.getFirst().change().atMs()) > BURST_MS) {
                burst = new ArrayList<>();
                latest.put(outcome, burst);
                bursts.add(burst);
            }
            burst.add(election);
        }
        List<ElectionBurst> newest = bursts.reversed().stream()
                .limit(limit)
                .map(ElectionBursts::burst)
                .toList();
        return ListElectionsResponse.newBuilder()
                .setSinceMs(newest.size() < bursts.size() ? newest.getLast().getAtMs() : sinceMs)
                .setNowMs(nowMs)
                .addAllBursts(newest)
                .build();
    }

    private static ElectionBurst burst(List<Election> elections) {
        Change first = elections.getFirst().change();
        ElectionBurst.Builder burst = ElectionBurst.newBuilder()
                .setAtMs(first.atMs())
                .setController(elections.getFirst().isController())
                .setPreviousLeaderId(first.previousLeaderId())
                .setLeaderId(first.leaderId())
                .setCause(ElectionCauses.encode(first.reason()))
                .setCount(elections.size());
        elections.stream()
                .sorted(Comparator.comparing(
                        election -> TopicName.isInternal(election.partition().topic())))
                .limit(MAX_EXAMPLES)
                .forEach(election -> burst.addExamplesBuilder()
                        .setTarget(CommonMessages.target(election.partition()))
                        .setLeaderEpoch(election.change().term()));
        return burst.build();
    }
}

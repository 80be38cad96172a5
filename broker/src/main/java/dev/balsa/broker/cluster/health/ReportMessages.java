package dev.balsa.broker.cluster.health;

import dev.balsa.broker.limit.Holding;
import dev.balsa.broker.limit.Limit;
import dev.balsa.broker.limit.LimitUsage;
import dev.balsa.broker.metadata.Ids;
import dev.balsa.broker.partition.common.TieringStatus;
import dev.balsa.broker.replication.time.MajorityClock;
import dev.balsa.proto.internal.v1.GetReportResponse;
import dev.balsa.raft.RaftGroupId;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Converts a {@link BrokerReport} to and from its wire form. */
final class ReportMessages {
    private ReportMessages() {}

    static GetReportResponse encode(BrokerReport report) {
        GetReportResponse.Builder wire = GetReportResponse.newBuilder()
                .setSelf(Ids.toMessage(report.self()))
                .setReady(report.ready())
                .setMetadataVersion(report.metadataVersion())
                .setDiskState(report.disk().state())
                .setDiskStalled(report.disk().stalled())
                .setCorruptRanges(report.disk().corruptRanges())
                .setRepairedRanges(report.disk().repairedRanges())
                .addAllUnreachablePeers(report.unreachablePeers())
                .setClockSkewMs(report.clock().skewMs())
                .setClockJumpMs(report.clock().jumpMs())
                .setClockJumpRemainingMs(report.clock().remainingMs())
                .putAllStoreOptions(report.storeOptions())
                .putAllFacts(report.facts());
        report.problems()
                .forEach(problem -> wire.addProblemsBuilder()
                        .setWarning(problem.isWarning())
                        .setKind(problem.kind())
                        .setBrokerId(problem.brokerId())
                        .setMessage(problem.message()));
        report.limits()
                .forEach(usage -> wire.addLimitsBuilder()
                        .setId(usage.limit().id())
                        .setUsed(usage.used())
                        .setMax(usage.max())
                        .setRejections(usage.rejections())
                        .setEvictions(usage.evictions())
                        .setHolder(usage.largest().holder())
                        .setHolderUsed(usage.largest().used())
                        .setHolderNearShare(usage.largest().isNearShare()));
        report.replicas()
                .forEach((group, replica) -> wire.addReplicas(encode(replica).setGroupId(group.value())));
        return wire.build();
    }

    private static GetReportResponse.Replica.Builder encode(BrokerReport.Replica replica) {
        GetReportResponse.Replica.Builder wire = GetReportResponse.Replica.newBuilder()
                .setLeader(replica.leader())
                .setTerm(replica.term())
                .setCommitIndex(replica.commitIndex())
                .setLogStartOffset(replica.logStartOffset())
                .setHighWatermark(replica.highWatermark())
                .setVoter(replica.voter())
                .setVoters(replica.voters())
                .setSizeBytes(replica.sizeBytes())
                .setWaiting(replica.waiting())
                .setStartsLate(replica.startsLate());
        TieringStatus tiering = replica.tiering();
        if (!tiering.equals(TieringStatus.NONE)) {
            wire.getTieringBuilder()
                    .setRemoteSegments(tiering.remoteSegments())
                    .setRemoteBytes(tiering.remoteBytes())
                    .setLocalStartOffset(tiering.localStartOffset())
                    .setUploadLagBytes(tiering.uploadLagBytes())
                    .setUploadLagMs(tiering.uploadLagMs())
                    .setError(tiering.error().orElse(""));
        }
        if (replica.haltReason() != null) {
            wire.setHaltReason(replica.haltReason());
        }
        for (BrokerReport.Progress progress : replica.progress()) {
            wire.addProgress(GetReportResponse.Progress.newBuilder()
                    .setReplica(Ids.toMessage(progress.replica()))
                    .setVoter(progress.voter())
                    .setResponding(progress.responding())
                    .setCaughtUp(progress.caughtUp())
                    .setMatchIndex(progress.matchIndex())
                    .setLastContactMs(progress.lastContactMs()));
        }
        return wire;
    }

    static BrokerReport decode(GetReportResponse wire) {
        Map<RaftGroupId, BrokerReport.Replica> replicas = new TreeMap<>();
        wire.getReplicasList().forEach(replica -> replicas.put(new RaftGroupId(replica.getGroupId()), decode(replica)));
        return new BrokerReport(
                Ids.replica(wire.getSelf()),
                wire.getReady(),
                wire.getMetadataVersion(),
                new BrokerReport.Disk(
                        wire.getDiskState(), wire.getDiskStalled(), wire.getCorruptRanges(), wire.getRepairedRanges()),
                wire.getUnreachablePeersList(),
                new MajorityClock.Status(wire.getClockSkewMs(), wire.getClockJumpMs(), wire.getClockJumpRemainingMs()),
                wire.getLimitsList().stream()
                        .flatMap(usage -> decode(usage).stream())
                        .toList(),
                wire.getStoreOptionsMap(),
                wire.getFactsMap(),
                wire.getProblemsList().stream().map(ReportMessages::decode).toList(),
                replicas);
    }

    /** Omits a limit that only a newer release knows. */
    private static Optional<LimitUsage> decode(GetReportResponse.Limit wire) {
        return Limit.of(wire.getId())
                .map(limit -> new LimitUsage(
                        limit,
                        wire.getUsed(),
                        wire.getMax(),
                        wire.getRejections(),
                        wire.getEvictions(),
                        new Holding(wire.getHolder(), wire.getHolderUsed(), wire.getHolderNearShare())));
    }

    private static Problem decode(GetReportResponse.Problem wire) {
        return new Problem(
                wire.getWarning() ? Problem.Severity.WARNING : Problem.Severity.ERROR,
                wire.getKind(),
                wire.getBrokerId(),
                wire.getMessage());
    }

    private static BrokerReport.Replica decode(GetReportResponse.Replica wire) {
        return new BrokerReport.Replica(
                wire.getLeader(),
                wire.getTerm(),
                wire.getCommitIndex(),
                wire.getLogStartOffset(),
                wire.getHighWatermark(),
                wire.getVoter(),
                wire.getVoters(),
                wire.getWaiting(),
                wire.hasHaltReason() ? wire.getHaltReason() : null,
                wire.getProgressList().stream().map(ReportMessages::decode).toList(),
                wire.getSizeBytes(),
                wire.hasTiering() ? decode(wire.getTiering()) : TieringStatus.NONE,
                wire.getStartsLate());
    }

    private static TieringStatus decode(GetReportResponse.Tiering wire) {
        return new TieringStatus(
                wire.getRemoteSegments(),
                wire.getRemoteBytes(),
                wire.getLocalStartOffset(),
                wire.getUploadLagBytes(),
                wire.getUploadLagMs(),
                Optional.of(wire.getError()).filter(error -> !error.isEmpty()));
    }

    private static BrokerReport.Progress decode(GetReportResponse.Progress wire) {
        return new BrokerReport.Progress(
                Ids.replica(wire.getReplica()),
                wire.getVoter(),
                wire.getResponding(),
                wire.getCaughtUp(),
                wire.getMatchIndex(),
                wire.getLastContactMs());
    }
}

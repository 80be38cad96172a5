package dev.balsa.broker.mirror;

import dev.balsa.broker.error.Futures;
import dev.balsa.broker.metadata.MetadataSource;
import dev.balsa.broker.peer.PeerCalls;
import dev.balsa.broker.peer.PeerHandlers;
import dev.balsa.proto.internal.v1.MirrorPeerServiceGrpc;
import dev.balsa.proto.internal.v1.PullMirrorReportsRequest;
import dev.balsa.proto.internal.v1.PullMirrorReportsResponse;
import dev.balsa.proto.internal.v1.PushMirrorReportsRequest;
import dev.balsa.proto.internal.v1.PushMirrorReportsResponse;
import dev.balsa.proto.v1.MirrorReport;
import dev.balsa.raft.runtime.MonotonicClock;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.stream.Stream;

/** Gives all brokers the same {@link MirrorReports}, so that health does not depend on which one is asked. */
public final class MirrorPeers {
    private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long PULL_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int MAX_PULL_BYTES = 1 << 20;

    /** The ages of one report differ between brokers by the time of a call, which must not make it look newer. */
    private static final long SAME_REPORT_MS = 2_000;

    private final MirrorReports reports;
    private final MetadataSource metadata;
    private final IntPredicate isLivePeer;
    private final PeerCalls peers;
    private final MonotonicClock clock;

    /** Control thread only. */
    private long nextPullNanos;

    /** @param isLivePeer whether a broker id is that of another broker, which may be running */
    public MirrorPeers(
            MirrorReports reports,
            MetadataSource metadata,
            IntPredicate isLivePeer,
            PeerCalls peers,
            MonotonicClock clock) {
        this.reports = reports;
        this.metadata = metadata;
        this.isLivePeer = isLivePeer;
        this.peers = peers;
        this.clock = clock;
        this.nextPullNanos = clock.nanos();
    }

    /** Serves the calls of other brokers. */
    public void serve(PeerHandlers handlers) {
        handlers.add(MirrorPeerServiceGrpc.getPushMirrorReportsMethod(), (_, request) -> {
            request.getReportsList().forEach(report -> reports.put(report, /* ageMs= */ 0));
            return CompletableFuture.completedFuture(PushMirrorReportsResponse.getDefaultInstance());
        });
        handlers.add(
                MirrorPeerServiceGrpc.getPullMirrorReportsMethod(),
                (_, request) -> CompletableFuture.completedFuture(newer(request)));
    }

    /** Keeps new reports and passes them on. Never fails: a broker that misses them pulls them later. */
    CompletableFuture<?> publish(List<MirrorReport> received) {
        PushMirrorReportsRequest.Builder kept = PushMirrorReportsRequest.newBuilder();
        received.forEach(report -> reports.put(report, /* ageMs= */ 0).ifPresent(kept::addReports));
        PushMirrorReportsRequest request = kept.build();
        return Futures.all(livePeers()
                .filter(_ -> request.getReportsCount() > 0)
                .map(id -> peers.call(id, MirrorPeerServiceGrpc.getPushMirrorReportsMethod(), request, TIMEOUT_NANOS)
                        .handle((_, thrown) -> thrown == null))
                .toList());
    }

    /** Asks the other brokers for the reports that are missing or overdue here. Control thread only. */
    public void tick() {
        if (clock.nanos() - nextPullNanos < 0) {
            return;
        }
        nextPullNanos = clock.nanos() + PULL_INTERVAL_NANOS;
        PullMirrorReportsRequest.Builder wanted = PullMirrorReportsRequest.newBuilder();
        for (MirrorReports.Status status : reports.all()) {
            long ageMs = status.hasReport() ? status.ageMs() : Long.MAX_VALUE;
            if (status.topic().isMirror() && ageMs > MirrorReports.STALE_MS / 2) {
                wanted.putMaxAgesMs(status.topic().id().toString(), ageMs - SAME_REPORT_MS);
            }
        }
        if (wanted.getMaxAgesMsCount() > 0) {
            livePeers().forEach(id -> pull(id, wanted.build()));
        }
    }

    /** A later tick repeats a call that fails. */
    private void pull(int brokerId, PullMirrorReportsRequest request) {
        var _ = peers.call(brokerId, MirrorPeerServiceGrpc.getPullMirrorReportsMethod(), request, TIMEOUT_NANOS)
                .thenAccept(response ->
                        response.getReportsList().forEach(aged -> reports.put(aged.getReport(), aged.getAgeMs())));
    }

    private PullMirrorReportsResponse newer(PullMirrorReportsRequest request) {
        PullMirrorReportsResponse.Builder response = PullMirrorReportsResponse.newBuilder();
        long sizeBytes = 0;
        for (MirrorReports.Status status : reports.all()) {
            long maxAgeMs = request.getMaxAgesMsOrDefault(status.topic().id().toString(), 0);
            if (status.hasReport() && status.ageMs() < maxAgeMs && sizeBytes < MAX_PULL_BYTES) {
                response.addReportsBuilder().setReport(status.report()).setAgeMs(status.ageMs());
                sizeBytes += status.report().getSerializedSize();
            }
        }
        return response.build();
    }

    private Stream<Integer> livePeers() {
        return metadata.image().brokers().keySet().stream().filter(isLivePeer::test);
    }
}

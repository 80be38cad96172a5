package dev.balsa.mirror;

import dev.balsa.proto.v1.MirrorPartition;
import dev.balsa.proto.v1.MirrorReport;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorState;
import dev.balsa.proto.v1.ReportMirrorsRequest;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/** Tells the copy's brokers and the log how the mirror is doing. It waits for no other task. */
final class Reporter {
    private static final int MAX_REQUEST_BYTES = 512 << 10;
    private static final int MAX_TEXT_CHARS = 1_000;

    /** Brokers keep no more details for each topic and state. */
    private static final int MAX_DETAILS = 4;

    /** A wait as short as an election is reported, but not logged. */
    private static final int QUIET_STEPS = 2;

    private record Warnings(List<String> texts, long sinceMs) {}

    private final MirrorContext context;
    private final BatchWriter writer;
    private final Map<String, Warnings> warnings = new TreeMap<>();
    private final Map<Tally.Subject, Tally> tallies = new EnumMap<>(Tally.Subject.class);
    private OptionalLong offsetsCopiedAtMs = OptionalLong.empty();
    private Set<String> logged = Set.of();
    private String lastProgress = "";
    private int stepsWaiting;
    private long progressAtMs;
    private long progressBytes;

    Reporter(MirrorContext context, BatchWriter writer) {
        this.context = context;
        this.writer = writer;
        this.progressAtMs = context.nowMs();
        count(new Assessment(context.settings()));
    }

    /** Replaces the tallies of the kinds of items that were assessed. */
    void count(Assessment assessment) {
        assessment.tallies().forEach(tally -> tallies.put(tally.subject(), tally));
    }

    /** @param atMs see {@link GroupSync#copiedAtMs} */
    void onOffsetsCopied(OptionalLong atMs) {
        offsetsCopiedAtMs = atMs;
    }

    /** Replaces the warnings of one activity. They are reported unless its next rounds succeed. */
    void warn(String activity, List<String> texts) {
        warnings.compute(
                activity,
                (_, old) ->
                        texts.isEmpty() ? null : new Warnings(texts, old == null ? context.nowMs() : old.sinceMs()));
    }

    /** Like {@link #warn}, for causes that do not pass by themselves. */
    void warnAtOnce(String activity, List<String> texts) {
        warnings.compute(
                activity,
                (_, _) -> texts.isEmpty() ? null : new Warnings(texts, context.nowMs() - 2 * context.intervalMs()));
    }

    private List<String> lastingWarnings() {
        return warnings.values().stream()
                .filter(each -> context.nowMs() - each.sinceMs() >= 2 * context.intervalMs())
                .flatMap(each -> each.texts().stream())
                .toList();
    }

    void step() {
        Set<String> lines = new LinkedHashSet<>();
        causes(MirrorState.MIRROR_STATE_STOPPED).forEach(line -> lines.add("stopped: " + line));
        List<String> waiting = causes(MirrorState.MIRROR_STATE_WAITING);
        stepsWaiting = waiting.isEmpty() ? 0 : stepsWaiting + 1;
        if (stepsWaiting > QUIET_STEPS) {
            waiting.stream().limit(MAX_DETAILS).forEach(line -> lines.add("waiting: " + line));
        }
        causes(MirrorState.MIRROR_STATE_SOURCE_WRITTEN).stream()
                .limit(MAX_DETAILS)
                .forEach(line -> lines.add("warning: " + line));
        lastingWarnings().forEach(line -> lines.add("warning: " + line));
        try {
            send();
        } catch (MirrorException e) {
            lines.add("warning: cannot report the mirror's state: " + e.getMessage());
        }
        lines.stream().filter(line -> !logged.contains(line)).forEach(context.log());
        logged = lines;
        logProgress();
    }

    /** Describes the partitions that are in this state. */
    List<String> causes(MirrorState state) {
        Map<PartitionState, String> causes = new TreeMap<>();
        for (PartitionState partition : context.allPartitions()) {
            MirrorPartition report = report(partition);
            if (report.getState() == state) {
                causes.put(partition, report.getDetail());
            }
        }
        return Texts.byCause(causes);
    }

    /** Makes one attempt, and returns the number of reports. */
    int send() {
        String warning = shortened(String.join(". ", lastingWarnings()));
        boolean hasMirrors = !context.activeTopics().isEmpty();
        List<MirrorReport> reports = context.topics().values().stream()
                .filter(topic -> !topic.isPromoted()
                        || topic.lossCause() != null
                        || topic.partitions().stream()
                                .anyMatch(each -> each.source().endOffset() >= 0))
                .map(topic -> report(topic, topic.isPromoted() != hasMirrors ? warning : ownWarning(topic)))
                .toList();
        for (int next = 0; next < reports.size(); ) {
            var request = ReportMirrorsRequest.newBuilder();
            for (int bytes = 0; next < reports.size() && bytes < MAX_REQUEST_BYTES; next++) {
                request.addReports(reports.get(next));
                bytes += reports.get(next).getSerializedSize();
            }
            context.copy().callOnce("", MirrorServiceGrpc.getReportMirrorsMethod(), request.build());
        }
        return reports.size();
    }

    private String ownWarning(TopicState topic) {
        return lastingWarnings().stream()
                .filter(text -> text.startsWith("topic " + topic.name() + ": "))
                .findFirst()
                .map(Reporter::shortened)
                .orElse("");
    }

    private MirrorReport report(TopicState topic, String warning) {
        var report = MirrorReport.newBuilder()
                .setTopicId(topic.copyId())
                .setWarning(warning)
                .setAfterPromotion(topic.isPromoted());
        if (topic.isActive()) {
            offsetsCopiedAtMs.ifPresent(atMs -> report.setOffsetsAgeMs(context.nowMs() - atMs));
            tallies.values().forEach(tally -> report.addTallies(tally.toProto()));
        }
        Map<MirrorState, Integer> counts = new EnumMap<>(MirrorState.class);
        for (PartitionState partition : topic.partitions()) {
            MirrorPartition each = report(partition);
            boolean keepsDetail = counts.merge(each.getState(), 1, Integer::sum) <= MAX_DETAILS;
            report.addPartitions(each.toBuilder().setDetail(keepsDetail ? shortened(each.getDetail()) : ""));
        }
        return report.build();
    }

    private MirrorPartition report(PartitionState partition) {
        if (!partition.topic().isPromoted()) {
            return partition.report(context.nowMs());
        }
        long sourceEndOffset = partition.source().endOffset();
        String written = PromotedTopics.sourceWritten(partition, sourceEndOffset);
        return MirrorPartition.newBuilder()
                .setState(written == null ? MirrorState.MIRROR_STATE_COPYING : MirrorState.MIRROR_STATE_SOURCE_WRITTEN)
                .setDetail(written == null ? "" : written)
                .setEndOffset(partition.promotedEndOffset())
                .setSourceEndOffset(sourceEndOffset)
                .build();
    }

    private static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
    }

    private void logProgress() {
        long elapsedMs = context.nowMs() - progressAtMs;
        if (elapsedMs < Progress.INTERVALS_PER_LINE * context.intervalMs() && !lastProgress.isEmpty()) {
            return;
        }
        List<MirrorPartition> reports = context.allPartitions().stream()
                .filter(each -> !each.topic().isPromoted())
                .map(this::report)
                .toList();
        long copying = reports.stream()
                .filter(each -> each.getState() == MirrorState.MIRROR_STATE_COPYING)
                .count();
        long lag = TopicStatus.lag(reports);
        String progress = String.format(
                Locale.ROOT,
                "copied %d records, %.1f MiB/s; %s %s; %d of %d partitions are copying",
                writer.writtenRecords(),
                (writer.writtenBytes() - progressBytes) * 1_000.0 / Math.max(1, elapsedMs) / (1 << 20),
                copying == reports.size() || lag < 0 ? "lag" : "last known lag",
                lag < 0 ? "unknown" : lag,
                copying,
                reports.size());
        if (reports.isEmpty()) {
            progress = context.topics().isEmpty()
                    ? "no topic is mirrored yet"
                    : "all topics are promoted; watching the source for further writes";
        }
        if (!progress.equals(lastProgress)) {
            context.log().accept(progress);
        }
        lastProgress = progress;
        progressAtMs = context.nowMs();
        progressBytes = writer.writtenBytes();
    }
}

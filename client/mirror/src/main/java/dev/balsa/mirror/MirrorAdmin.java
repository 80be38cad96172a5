package dev.balsa.mirror;

import dev.balsa.proto.v1.ListMirrorsRequest;
import dev.balsa.proto.v1.MirrorServiceGrpc;
import dev.balsa.proto.v1.MirrorTopic;
import dev.balsa.proto.v1.PromoteMirrorsRequest;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** The commands that need no source. They run on a task of the scheduler, and may throw {@link MirrorException}. */
public final class MirrorAdmin {
    private final Tasks tasks;
    private final CopyCluster copy;
    private final MirrorSettings settings;

    public MirrorAdmin(Scheduler scheduler, CopyTransport transport, MirrorSettings settings) {
        this.tasks = new Tasks(scheduler, settings.tuning());
        this.copy = new CopyCluster(tasks, transport, settings.tuning());
        this.settings = settings;
    }

    /** Returns the last reports on the selected topics, by name. Needs no controller quorum. */
    public List<TopicStatus> status() {
        return selected(ListMirrorsRequest.newBuilder().setAllowStale(true))
                .map(TopicStatus::of)
                .toList();
    }

    private Stream<MirrorTopic> selected(ListMirrorsRequest.Builder request) {
        return copy.mirrors(request).values().stream()
                .filter(mirror -> settings.topics().contains(mirror.getTopic()));
    }

    /** Makes the selected mirrors writable as they are, and returns their last known lag. Can be repeated. */
    public Findings forcePromotion() {
        Findings findings = Findings.empty();
        copy.refreshMetadata();
        List<TopicState> topics = selected(ListMirrorsRequest.newBuilder())
                .map(mirror -> new TopicState(mirror, settings.tuning()))
                .toList();
        List<TopicState> mirrors = topics.stream().filter(TopicState::isActive).toList();
        List<String> sources =
                mirrors.stream().map(TopicState::sourceClusterId).distinct().toList();
        // Without a connection, an address does not tell which of them is lost.
        if (sources.size() > 1 && settings.topics().included().isEmpty()) {
            findings.problems()
                    .add("this cluster mirrors several sources (" + String.join(", ", sources)
                            + "); name the topics to promote with --topics");
            return findings.finish(0);
        }
        if (topics.isEmpty()) {
            findings.problems().add("no selected topic is a mirror; see `balsa mirror status`");
        } else if (!mirrors.isEmpty()) {
            var ends = copy.endOffsets(mirrors.stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .toList());
            promote(copy, mirrors, partition -> ends.values().getOrDefault(partition, -1L));
            findings.notes()
                    .add(
                            "the lag is that of the last report, and omits what the source received later; nothing was compared: each partition is a committed prefix of its source, but a transaction across partitions may be partial, and groups may read records again");
        }
        // Also for topics that were promoted already, by a command that may have died just afterwards.
        findings.notes()
                .addAll(new TrailingOffsets(tasks, copy)
                        .raise(topics.stream()
                                .flatMap(topic -> topic.partitions().stream())
                                .toList()));
        for (TopicState topic : topics) {
            TopicStatus status = TopicStatus.of(topic.mirror());
            findings.add(
                    topic.mirror(),
                    topic.isPromoted() ? Findings.Action.ALREADY_PROMOTED : Findings.Action.PROMOTED,
                    status.lagOffsets());
            if (topic.hasStoredDivergence()) {
                findings.notes()
                        .add("topic " + topic.name() + " is an exception, and no prefix of its source: "
                                + topic.mirror().getLink().getDivergence());
            } else if (topic.isActive() && status.state() != TopicStatus.State.COPYING) {
                findings.notes()
                        .add("topic " + topic.name()
                                + " was not being copied, so it may lack more than its last known lag");
            }
        }
        return findings.finish(0);
    }

    static void promote(CopyCluster copy, List<TopicState> topics, Function<PartitionState, Long> endOffset) {
        var request = PromoteMirrorsRequest.newBuilder();
        for (TopicState topic : topics) {
            request.addTopicsBuilder()
                    .setTopic(topic.name())
                    .setTopicId(topic.copyId())
                    .addAllEndOffsets(topic.partitions().stream().map(endOffset).toList());
        }
        copy.call(MirrorServiceGrpc.getPromoteMirrorsMethod(), request.build());
    }
}
